-- Several schemas, a composite id, unusual types, and names that mean something to YAML, SQL or a shell.
CREATE SCHEMA "Verkäufe";
CREATE SCHEMA archive;
CREATE DOMAIN mail AS text;
CREATE DOMAIN required_mail AS mail NOT NULL;
CREATE TYPE size AS (width integer, height integer);
CREATE TABLE "Verkäufe"."Kunden" (mandant integer, "Kundennummer" integer, "Vorname" text, "Nachname" text, "Straße" text, "Erreichbar unter" required_mail,
  "Name, voll" text, "no" boolean, "2fa" boolean, "氏名" text, "a: b # c" text, "it's $(touch pwned) ""x""" text, U&"line\000Abreak" text, "order" integer,
  "Werber" integer, PRIMARY KEY (mandant, "Kundennummer"), FOREIGN KEY (mandant, "Werber") REFERENCES "Verkäufe"."Kunden");
CREATE TABLE "Verkäufe"."order" (mandant integer NOT NULL, "Kundennummer" integer NOT NULL, "Nr" integer PRIMARY KEY, huge numeric, wait interval, term interval,
  matrix integer[][], labels text[], box size, price money, ends date, at time, FOREIGN KEY (mandant, "Kundennummer") REFERENCES "Verkäufe"."Kunden");
CREATE TABLE archive."order" (mandant integer NOT NULL, "Kundennummer" integer NOT NULL, payload json, seen timestamptz,
  FOREIGN KEY (mandant, "Kundennummer") REFERENCES "Verkäufe"."Kunden");
CREATE TABLE archive.U&"evil\000Aflows: {}" (id integer);

INSERT INTO "Verkäufe"."Kunden" VALUES (1, 1, 'Canary', 'Müller', 'Canaryweg 1', 'canary1@example.org', 'Canary', true, false, 'canary', 'canary', 'canary', 'canary', 1, 2),
  (1, 2, 'Canary', 'Meier', NULL, 'canary2@example.org', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
  (2, 1, 'Canary', 'Schulz', NULL, 'canary3@example.org', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO "Verkäufe"."order" VALUES (1, 1, 1, 123456789012345678901234567890, '90 seconds', '1 month', '{{1,2},{3,4}}', '{a,NULL}', (1, 2), 12.5, 'infinity', '10:00');
INSERT INTO archive."order" VALUES (1, 1, '{"canary": true}', '2025-01-01 10:00+00'), (1, 1, NULL, '2025-01-02 10:00+00');
