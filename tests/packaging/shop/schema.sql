CREATE TABLE IF NOT EXISTS users (id serial PRIMARY KEY, email text UNIQUE NOT NULL, email_verified boolean NOT NULL DEFAULT false, avatar text,
    is_admin boolean NOT NULL DEFAULT false);
CREATE TABLE IF NOT EXISTS orders (id serial PRIMARY KEY, user_id integer NOT NULL REFERENCES users, city text);
