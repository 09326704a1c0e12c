-- In the style of Mastodon: an account is the person, and a user is its login.
CREATE TABLE accounts (id bigint PRIMARY KEY, username varchar NOT NULL, domain varchar, private_key text, note text, display_name varchar,
  fields jsonb, moved_to_account_id bigint REFERENCES accounts ON DELETE SET NULL);
CREATE TABLE users (id bigserial PRIMARY KEY, account_id bigint NOT NULL REFERENCES accounts ON DELETE CASCADE, email varchar NOT NULL,
  encrypted_password varchar NOT NULL, otp_secret varchar, otp_backup_codes varchar[], locale varchar, sign_up_ip inet);
CREATE TABLE statuses (id bigint PRIMARY KEY, account_id bigint NOT NULL REFERENCES accounts ON DELETE CASCADE, text text NOT NULL,
  in_reply_to_id bigint REFERENCES statuses, in_reply_to_account_id bigint REFERENCES accounts ON DELETE SET NULL, media_ids bigint[]);
CREATE TABLE follows (id bigserial PRIMARY KEY, target_account_id bigint NOT NULL REFERENCES accounts ON DELETE CASCADE,
  account_id bigint NOT NULL REFERENCES accounts ON DELETE CASCADE);
CREATE TABLE blocks (id bigserial PRIMARY KEY, account_id bigint NOT NULL REFERENCES accounts ON DELETE CASCADE,
  target_account_id bigint NOT NULL REFERENCES accounts ON DELETE CASCADE, uri varchar);
CREATE TABLE tags (id bigserial PRIMARY KEY, name varchar NOT NULL);
CREATE TABLE statuses_tags (status_id bigint NOT NULL REFERENCES statuses, tag_id bigint NOT NULL REFERENCES tags, PRIMARY KEY (tag_id, status_id));
CREATE TABLE oauth_access_tokens (id bigserial PRIMARY KEY, token varchar NOT NULL UNIQUE, scopes varchar,
  resource_owner_id bigint REFERENCES users ON DELETE CASCADE);
CREATE MATERIALIZED VIEW account_summaries AS SELECT id AS account_id FROM accounts;

INSERT INTO accounts VALUES (109000000000000001, 'canary1', NULL, 'canary-key', 'canary', 'Canary', '[]', 109000000000000002),
  (109000000000000002, 'canary2', 'example.org', NULL, '', '', NULL, NULL);
INSERT INTO users VALUES (5, 109000000000000001, 'canary1@example.org', '$2a$12$canarycanarycanarycanary', 'canary-otp', '{canary-code}', 'de', '192.0.2.1');
INSERT INTO statuses VALUES (1, 109000000000000002, 'canary', NULL, NULL, NULL), (2, 109000000000000001, 'canary', 1, 109000000000000002, '{1,2}');
INSERT INTO follows VALUES (1, 109000000000000002, 109000000000000001);
INSERT INTO blocks VALUES (1, 109000000000000001, 109000000000000002, 'canary-block');
INSERT INTO tags VALUES (1, 'cats');
INSERT INTO statuses_tags VALUES (2, 1);
INSERT INTO oauth_access_tokens VALUES (1, 'canary-oauth', 'read', 5), (2, 'canary-application', 'read', NULL);
