-- A federated video site: an account points to both its user and its actor, and remote accounts have no user.
CREATE TABLE users (id int PRIMARY KEY, email text, password text);
CREATE TABLE actors (id int PRIMARY KEY, url text);
CREATE TABLE accounts (id int PRIMARY KEY, name text, user_id int REFERENCES users ON DELETE CASCADE,
  actor_id int NOT NULL UNIQUE REFERENCES actors ON DELETE CASCADE);
CREATE TABLE clips (id int PRIMARY KEY, title text, "streamKey" text, actor_id int NOT NULL REFERENCES actors,
  account_id int NOT NULL REFERENCES accounts ON DELETE CASCADE);
CREATE TABLE clip_comments (id int PRIMARY KEY, body text, clip_id int NOT NULL REFERENCES clips ON DELETE CASCADE,
  account_id int REFERENCES accounts ON DELETE CASCADE);
CREATE TABLE complaints (id int PRIMARY KEY, flagged_account_id int REFERENCES accounts ON DELETE SET NULL,
  reporter_account_id int REFERENCES accounts ON DELETE SET NULL);
CREATE TABLE clip_complaints (id int PRIMARY KEY, reason text, clip_id int REFERENCES clips ON DELETE SET NULL,
  complaint_id int NOT NULL REFERENCES complaints ON DELETE CASCADE);
CREATE TABLE follows (id int PRIMARY KEY, target_actor_id int NOT NULL REFERENCES actors ON DELETE CASCADE,
  actor_id int NOT NULL REFERENCES actors ON DELETE CASCADE);
CREATE TABLE portraits (id int PRIMARY KEY, filename text, actor_id int NOT NULL REFERENCES actors);

INSERT INTO users VALUES (1, 'canary1@example.org'), (2, 'canary2@example.org');
INSERT INTO actors VALUES (21, 'canary1'), (22, 'canary2'), (23, 'canary-remote'), (24, NULL);
INSERT INTO accounts VALUES (11, 'Canary', 1, 21), (12, 'Canary', 2, 22), (13, 'Canary', NULL, 23);
INSERT INTO clips VALUES (1, 'canary-clip', 'canary-stream', 24, 11);
INSERT INTO clip_comments VALUES (1, 'canary-comment', 1, 12), (2, 'canary-comment from afar', 1, 13);
INSERT INTO complaints VALUES (1, 11, 12);
INSERT INTO clip_complaints VALUES (1, 'canary-complaint', 1, 1);
INSERT INTO follows VALUES (1, 21, 22), (2, 21, 23);
INSERT INTO portraits VALUES (1, 'canary-portrait', 21);
