-- In the style of Northwind: text ids, nullable foreign keys and composite keys.
CREATE TABLE customers (customer_id varchar(5) PRIMARY KEY, company_name varchar(40) NOT NULL, contact_name varchar(30), contact_title varchar(30),
  address varchar(60), city varchar(15), region varchar(15), postal_code varchar(10), country varchar(15), phone varchar(24), fax varchar(24));
CREATE TABLE employees (employee_id smallint PRIMARY KEY, last_name varchar(20) NOT NULL, first_name varchar(10) NOT NULL, title varchar(30),
  title_of_courtesy varchar(25), birth_date date, hire_date date, home_phone varchar(24), extension varchar(4), photo bytea, notes text,
  reports_to smallint REFERENCES employees, photo_path varchar(255));
CREATE TABLE territories (territory_id varchar(20) PRIMARY KEY, territory_description varchar(60) NOT NULL);
CREATE TABLE employee_territories (employee_id smallint NOT NULL REFERENCES employees, territory_id varchar(20) NOT NULL REFERENCES territories,
  PRIMARY KEY (employee_id, territory_id));
CREATE TABLE suppliers (supplier_id smallint PRIMARY KEY, company_name varchar(40) NOT NULL, contact_name varchar(30), phone varchar(24));
CREATE TABLE products (product_id smallint PRIMARY KEY, product_name varchar(40) NOT NULL, supplier_id smallint REFERENCES suppliers);
CREATE TABLE orders (order_id smallint PRIMARY KEY, customer_id varchar(5) REFERENCES customers, employee_id smallint REFERENCES employees,
  order_date date, freight real, ship_name varchar(40), ship_address varchar(60), ship_region varchar(15));
CREATE TABLE order_details (order_id smallint NOT NULL REFERENCES orders, product_id smallint NOT NULL REFERENCES products, unit_price real NOT NULL,
  quantity smallint NOT NULL, PRIMARY KEY (order_id, product_id));

INSERT INTO customers VALUES ('KANAR', 'Canary GmbH', 'Canary Buyer', 'Owner', 'Canary Str. 57', 'Berlin', NULL, '12209', 'Germany', '030-0074321', NULL);
INSERT INTO employees VALUES (1, 'Canary', 'Nancy', 'Sales', 'Ms.', '1948-12-08', '1992-05-01', '555-9857', '5467', '\x', 'canary', 2, NULL),
  (2, 'Canary', 'Andrew', 'Head', 'Dr.', '1952-02-19', '1992-08-14', '555-9482', '3457', '\x', 'canary', NULL, NULL);
INSERT INTO territories VALUES ('01581', 'West');
INSERT INTO employee_territories VALUES (1, '01581');
INSERT INTO suppliers VALUES (1, 'Tea Ltd', 'Canary Supplier', '555-2222');
INSERT INTO products VALUES (1, 'Tea', 1), (2, 'Syrup', 1);
INSERT INTO orders VALUES (10248, 'KANAR', 1, '1996-07-04', 32.38, 'Canary Buyer', 'Canary Str. 57', NULL), (10249, NULL, 1, NULL, NULL, NULL, NULL, NULL);
INSERT INTO order_details VALUES (10248, 1, 14, 12), (10248, 2, 9.8, 10), (10249, 1, 14, 1);
