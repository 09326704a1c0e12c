"""What differs if HOLDFAST_LIFE_ENGINE=mariadb makes the first database a MariaDB. The second stays a PostgreSQL."""
import os
import subprocess

ENGINE = os.environ.get("HOLDFAST_LIFE_ENGINE", "postgresql")
IS_CHOSEN = {"postgresql": False, "mariadb": True}[ENGINE]
PROGRAMS = ["/usr/sbin/mariadbd", "/usr/bin/mariadb", "/usr/bin/mariadb-dump", "/usr/bin/stat"] if IS_CHOSEN else []
SCHEMA = """CREATE DATABASE app;
USE app;
CREATE TABLE users (id serial PRIMARY KEY, login varchar(99) UNIQUE, email text, verified bool DEFAULT true, is_admin bool DEFAULT false);
CREATE TABLE posts (id serial PRIMARY KEY, author bigint unsigned REFERENCES users (id) ON DELETE CASCADE, body text);
CREATE TABLE uploads (id serial PRIMARY KEY, owner bigint unsigned REFERENCES users (id) ON DELETE CASCADE, name text);
CREATE TABLE scans (id serial PRIMARY KEY, owner bigint unsigned REFERENCES users (id) ON DELETE CASCADE, name text, place text);
CREATE TABLE counter AS SELECT 0 AS id;
CREATE TABLE migrations (code int, run text);
DROP DATABASE sys;
DELETE FROM mysql.proc;
"""
OPTIONS = ["--no-defaults", "--innodb-log-file-size=4M", "--innodb-log-buffer-size=2M", "--innodb-buffer-pool-size=16M", "--innodb-use-native-aio=0",
           "--innodb-data-file-path=ibdata1:5M:autoextend", "--innodb-autoextend-increment=1", "--innodb-flush-log-at-trx-commit=2",
           "--innodb-temp-data-file-path=ibtmp1:5M:autoextend", "--innodb-flush-method=fsync", "--character-set-server=utf8mb4",
           "--skip-name-resolve"]
SOCKET = "/dev/shm/mysql.sock"
ENVIRONMENT = {"MARIADB_ALLOW_EMPTY_ROOT_PASSWORD": "1", "MYSQL_UNIX_PORT": SOCKET}
SQL_COMMAND = ["mariadb", "-u", "root", "-N", "app", "-e"]


def command(data):
    return ["mariadbd", *OPTIONS, f"--datadir={data}", "--tmpdir=/dev/shm", f"--socket={SOCKET}"]


def create(data):
    options = [*OPTIONS, f"--datadir={data}", "--user=root"]
    subprocess.run(["mariadb-install-db", *options, "--skip-test-db", "--auth-root-authentication-method=normal"], check=True, capture_output=True)
    subprocess.run([PROGRAMS[0], *options, "--bootstrap"], input=SCHEMA, text=True, check=True, capture_output=True)
