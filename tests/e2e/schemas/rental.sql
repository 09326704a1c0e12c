-- In the style of Pagila: people point to their addresses, and only the partitions of the payments have foreign keys.
CREATE DOMAIN year AS integer CHECK (VALUE > 1900);
CREATE TABLE city (city_id serial PRIMARY KEY, city text NOT NULL);
CREATE TABLE address (address_id serial PRIMARY KEY, address text NOT NULL, district text, city_id integer NOT NULL REFERENCES city, postal_code text, phone text);
CREATE TABLE store (store_id serial PRIMARY KEY, manager_staff_id integer NOT NULL, address_id integer NOT NULL REFERENCES address);
CREATE TABLE staff (staff_id serial PRIMARY KEY, first_name text NOT NULL, last_name text NOT NULL, address_id integer NOT NULL REFERENCES address,
  store_id integer NOT NULL REFERENCES store, username text NOT NULL, password text, picture bytea);
CREATE TABLE customer (customer_id serial PRIMARY KEY, store_id integer NOT NULL REFERENCES store, first_name text NOT NULL, last_name text NOT NULL,
  email text, address_id integer NOT NULL REFERENCES address, activebool boolean NOT NULL, create_date date NOT NULL);
CREATE TABLE film (film_id serial PRIMARY KEY, title text NOT NULL, release_year year, fulltext tsvector);
CREATE TABLE inventory (inventory_id serial PRIMARY KEY, film_id integer NOT NULL REFERENCES film, store_id integer NOT NULL REFERENCES store);
CREATE TABLE rental (rental_id serial PRIMARY KEY, rental_period tsrange, inventory_id integer NOT NULL REFERENCES inventory,
  customer_id integer NOT NULL REFERENCES customer, staff_id integer NOT NULL REFERENCES staff);
CREATE TABLE payment (payment_id serial, customer_id integer NOT NULL, staff_id integer NOT NULL, rental_id integer NOT NULL, amount numeric(5, 2) NOT NULL,
  payment_date timestamptz NOT NULL, PRIMARY KEY (payment_date, payment_id)) PARTITION BY RANGE (payment_date);
CREATE TABLE payment_2025 PARTITION OF payment FOR VALUES FROM ('2025-01-01') TO ('2026-01-01');
CREATE TABLE payment_2026 PARTITION OF payment FOR VALUES FROM ('2026-01-01') TO ('2027-01-01');
ALTER TABLE payment_2025 ADD FOREIGN KEY (customer_id) REFERENCES customer, ADD FOREIGN KEY (staff_id) REFERENCES staff, ADD FOREIGN KEY (rental_id) REFERENCES rental;
CREATE VIEW customer_list AS SELECT first_name, last_name FROM customer;

INSERT INTO city VALUES (1, 'Canaryville');
INSERT INTO address VALUES (1, 'Canary Road 1', 'Canary', 1, '01234', '555'), (2, 'Canary Road 2', '', 1, '', ''), (3, 'Store Road 3', '', 1, '', '');
INSERT INTO store VALUES (1, 1, 3);
INSERT INTO staff VALUES (1, 'Canary', 'Clerk', 2, 1, 'canary', 'canary-8cb2237d0679ca88', '\x89504e47');
INSERT INTO customer VALUES (1, 1, 'Canary', 'Renter', 'canary@example.org', 1, true, '2025-02-14');
INSERT INTO film VALUES (1, 'Film', 2006, 'film');
INSERT INTO inventory VALUES (1, 1, 1);
INSERT INTO rental VALUES (1, '[2025-05-24,2025-05-26)', 1, 1, 1);
INSERT INTO payment VALUES (1, 1, 1, 1, 2.99, '2025-05-25 11:30+00'), (2, 1, 1, 1, 0.99, '2026-05-25 11:30+00');
