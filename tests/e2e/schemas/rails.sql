-- In the style of a Rails application with Devise, which declares no foreign keys. An account is an organisation here.
CREATE TABLE schema_migrations (version varchar PRIMARY KEY);
CREATE TABLE accounts (id bigserial PRIMARY KEY, name varchar, billing_email varchar);
CREATE TABLE users (id bigserial PRIMARY KEY, account_id bigint NOT NULL, email varchar NOT NULL UNIQUE, encrypted_password varchar NOT NULL,
  reset_password_token varchar, reset_password_sent_at timestamp, sign_in_count integer NOT NULL, current_sign_in_ip inet, unconfirmed_email varchar,
  invited_by_id bigint, stripe_customer_id varchar, legacy varchar, created_at timestamp(6) NOT NULL);
CREATE TABLE roles (id bigserial PRIMARY KEY, name varchar);
CREATE TABLE roles_users (role_id bigint NOT NULL, user_id bigint NOT NULL);
CREATE TABLE posts (id bigserial PRIMARY KEY, author_id bigint, title varchar, body text, tags varchar[], created_at timestamp(6));
CREATE TABLE comments (id bigserial PRIMARY KEY, user_id bigint, commentable_type varchar, commentable_id bigint, body text);
CREATE TABLE messages (id bigserial PRIMARY KEY, sender_id bigint NOT NULL, recipient_id bigint NOT NULL, subject varchar, body text);
CREATE TABLE active_storage_attachments (id bigserial PRIMARY KEY, name varchar, record_type varchar, record_id bigint);

INSERT INTO accounts VALUES (1, 'Canary Ltd', 'canary@example.org');
INSERT INTO users VALUES
  (1, 1, 'canary1@example.org', '$2a$12$canarycanarycanarycanary', 'canary-reset', '2026-01-01 10:00', 3, '2001:db8::1', NULL, 2, 'cus_canary',
   '$2a$10$canaryoldcanaryoldcanary', '2025-01-01 10:00'),
  (2, 1, 'canary2@example.org', '$2a$12$canarycanarycanarycanar2', NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, '2025-01-02 10:00');
INSERT INTO roles VALUES (1, 'admin');
INSERT INTO roles_users VALUES (1, 1);
INSERT INTO posts VALUES (1, 1, 'Canary', E'canary\r\n\tbody', '{a,"b c"}', '2025-02-01 10:00'), (2, NULL, 'Nobody''s', '', NULL, NULL);
-- User 99 was deleted, and must not come back as a subject.
INSERT INTO comments VALUES (1, 2, 'Post', 1, 'canary'), (2, 1, 'Post', 1, 'canary'), (3, 99, 'Post', 1, 'canary');
INSERT INTO messages VALUES (1, 1, 2, 'Canary', 'canary');
