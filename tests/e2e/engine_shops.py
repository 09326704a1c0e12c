"""The shop of mirroring.py on each engine, with one schema and mapping. Both engines read the tests' SQL in the standard's way."""
import contextlib
import subprocess

import mariadb
import postgres
from holdfast import HANG_SECONDS, run
from mirroring import SETTINGS, Shop
from postgres import PASSWORD

SCHEMA = """
CREATE TABLE users (id {serial} PRIMARY KEY, email varchar(99) UNIQUE, about text, friend int, gone bool, is_admin bool NOT NULL DEFAULT false,
                    avatar text);
CREATE TABLE orders (id int PRIMARY KEY, buyer int, at {instant} NULL, FOREIGN KEY (buyer) REFERENCES users (id) ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE "lines" (order_id int, name varchar(99), amount varchar(99), PRIMARY KEY (order_id, name));
CREATE TABLE follows (follower int, followed int, PRIMARY KEY (follower, followed));
INSERT INTO users (email, friend) VALUES {users};
INSERT INTO orders SELECT id, id, '2026-03-01 12:00:00' FROM users;
INSERT INTO "lines" SELECT id, 'tea', id FROM users;
INSERT INTO follows VALUES (1, 2), (2, 1);
"""
USERS = ", ".join(f"('u{n}@example.org', {11 - n})" for n in range(1, 11))
MAPPING = """
ignore-tables: [users.avatar]
erasures-per-hour: 5
collections:
  users:
    table: users
    subject: t.id
    people:
      deleted-when: t.gone
      erase:
        sql:
          - DELETE FROM follows WHERE $1 IN (follower, followed)
          - DELETE FROM "lines" WHERE order_id IN (SELECT id FROM orders WHERE buyer = $1)
          - DELETE FROM users WHERE id = $1
  orders: {table: orders, subject: t.buyer, key: t.id}
  lines:
    table: lines
    joins: {o: {table: orders, on: o.id = t.order_id}}
    subject: o.buyer
    key: t.order_id || ':' || t.name
    fields: {amount: 'CAST(t.amount AS DECIMAL(9))'}
  follows: {table: follows, subject: t.follower, key: t.followed}
"""


class PostgresShop(Shop):
    schema = "public"

    def create(self, server, options):
        self.postgres = self.engine = server
        self.database = server.create()
        self.sql(SCHEMA.format(serial="serial", instant="timestamptz", users=USERS))
        if not server.sql("SELECT 1 FROM pg_roles WHERE rolname = 'mirror'"):
            server.sql(f"CREATE ROLE mirror LOGIN REPLICATION PASSWORD '{PASSWORD}' IN ROLE pg_read_all_data, pg_write_all_data")
        self.sql(f"CREATE PUBLICATION {self.database} FOR TABLE users, orders, lines, follows WITH (publish_via_partition_root)")
        self.mapping.write_text(f"mirror: 1\nsource: {server.url(self.database, 'mirror')}\nname: {self.database}{MAPPING}")

    def sql(self, script):
        return super().sql("SET TimeZone = 'UTC';" + script)

    def client(self):
        return self.engine.psql(self.database)

    def dump(self):
        return subprocess.check_output([self.engine.programs / "pg_dump", self.engine.url(self.database)], text=True, timeout=HANG_SECONDS)

    def reload(self, dump):
        self.remove()
        self.engine.sql(f"DROP DATABASE {self.database} WITH (FORCE); CREATE DATABASE {self.database}")
        self.sql(dump)


class MysqlShop(Shop):
    def create(self, server, options):
        self.engine = server
        self.database = self.schema = server.create(options=options)
        self.user = "mirror_" + self.database
        self.sql(SCHEMA.format(serial="int AUTO_INCREMENT", instant="timestamp", users=USERS))
        self.sql(f"""CREATE USER {self.user} IDENTIFIED BY '{PASSWORD}'; GRANT SELECT, UPDATE, DELETE, ALTER ON {self.database}.* TO {self.user};
                     GRANT PROCESS, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO {self.user}""")
        self.mapping.write_text(f"mirror: 1\nsource: {server.url(self.database, self.user)}{MAPPING}")

    def sql(self, script):
        return self.engine.sql("SET sql_mode = 'ANSI_QUOTES,PIPES_AS_CONCAT', time_zone = '+00:00';" + script, self.database)

    def client(self):
        return self.engine.client(self.database)

    def dump(self):
        # MySQL 9.6 has GTIDs by default, and refuses a dump that names its own.
        command = [f"{mariadb.MYSQL}/mysqldump", "--no-defaults", "--set-gtid-purged=OFF"] if mariadb.MYSQL else ["mariadb-dump", "--no-defaults"]
        return subprocess.check_output([*command, f"--socket={self.engine.socket}", "-uroot", self.database], text=True, timeout=HANG_SECONDS)

    def reload(self, dump):
        self.kill()
        self.sql(dump)

    def remove(self):
        self.kill()
        return run("mirror", "remove", self.mapping)


@contextlib.contextmanager
def open_engine(name):
    """Yields the class of the engine's shop, and a server. MySQL's has settings that the mirror must override."""
    unusual = ("--default-time-zone=+05:30", "--sql-mode=NO_BACKSLASH_ESCAPES,ONLY_FULL_GROUP_BY", "--transaction-isolation=READ-COMMITTED")
    if name == "postgres":
        with postgres.Postgres(SETTINGS) as server:
            yield PostgresShop, server
    else:
        with mariadb.MariaDB(*unusual, *(mariadb.BINARY_LOG if name == "mysql-log" else ())) as server:
            yield MysqlShop, server
