-- In the style of a Django project.
CREATE TABLE django_migrations (id bigserial PRIMARY KEY, app varchar(255) NOT NULL, name varchar(255) NOT NULL, applied timestamptz NOT NULL);
CREATE TABLE django_session (session_key varchar(40) PRIMARY KEY, session_data text NOT NULL, expire_date timestamptz NOT NULL);
CREATE TABLE auth_group (id serial PRIMARY KEY, name varchar(150) NOT NULL UNIQUE);
CREATE TABLE auth_user (id serial PRIMARY KEY, password varchar(128) NOT NULL, last_login timestamptz, is_superuser boolean NOT NULL,
  username varchar(150) NOT NULL UNIQUE, first_name varchar(150) NOT NULL, last_name varchar(150) NOT NULL, email varchar(254) NOT NULL,
  is_staff boolean NOT NULL, is_active boolean NOT NULL, date_joined timestamptz NOT NULL);
CREATE TABLE auth_user_groups (id bigserial PRIMARY KEY, user_id integer NOT NULL REFERENCES auth_user, group_id integer NOT NULL REFERENCES auth_group,
  UNIQUE (user_id, group_id));
CREATE TABLE authtoken_token (key varchar(40) PRIMARY KEY, created timestamptz NOT NULL, user_id integer NOT NULL UNIQUE REFERENCES auth_user);
CREATE TABLE shop_customer (id bigserial PRIMARY KEY, user_id integer NOT NULL UNIQUE REFERENCES auth_user, phone varchar(20), birth_date date,
  religion varchar(20), shoe_size integer, notes text);
CREATE TABLE shop_product (id bigserial PRIMARY KEY, name varchar(80) NOT NULL, updated_by_id integer REFERENCES auth_user);
CREATE TABLE shop_order (id uuid PRIMARY KEY, customer_id bigint NOT NULL REFERENCES shop_customer, approved_by_id integer REFERENCES auth_user,
  status varchar(10) NOT NULL, total numeric(10, 2) NOT NULL, shipping_name varchar(80), shipping_address text, client_ip inet);
CREATE TABLE shop_orderitem (id bigserial PRIMARY KEY, order_id uuid NOT NULL REFERENCES shop_order, product_id bigint NOT NULL REFERENCES shop_product,
  quantity integer NOT NULL);

INSERT INTO auth_group VALUES (1, 'editors');
INSERT INTO auth_user VALUES
  (1, 'pbkdf2_sha256$600000$canary$aGFzaGhhc2hoYXNo', now(), true, 'canary1', 'Canary', 'One', 'canary1@example.org', true, true, now()),
  (2, 'pbkdf2_sha256$600000$canary$b3RoZXJvdGhlcg', NULL, false, 'canary2', '', '', '', false, true, now());
INSERT INTO auth_user_groups VALUES (1, 1, 1);
INSERT INTO authtoken_token VALUES ('canary-token-9944b09199c62bcf', now(), 2);
INSERT INTO shop_customer VALUES (7, 2, '+49 30 1234567', '1990-04-01', 'canary-faith', 42, E'canary\r\nnote');
INSERT INTO shop_product VALUES (1, 'Kettle', 1);
INSERT INTO shop_order VALUES ('a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', 7, 1, 'paid', 19.90, 'Canary Two', 'Canary Road 1', '192.0.2.7');
INSERT INTO shop_orderitem VALUES (1, 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', 1, 2);
