"""`save: mysql`, with a real server under an entry point like the official images'."""
import subprocess

import pytest

import mariadb_image
from holdfast import run
from mariadb import CLIENT, MYSQL, MariaDB
from snapshot_rig import Machine, SnapshotTrustee, put, service, sh
from workload_rig import Image, Site, needs_root, wait_until

pytestmark = [needs_root, pytest.mark.full]
PASSWORD = "t7/Kq made$up"
ACCOUNT = {"MYSQL_USER": "shop", "MYSQL_PASSWORD": {"secret": "app"}, "MYSQL_DATABASE": "shop"}
WITH_ROOT = {**ACCOUNT, "MYSQL_ROOT_PASSWORD_FILE": "/run/secrets/root"}
SHOP = """CREATE TABLE orders (id int PRIMARY KEY AUTO_INCREMENT); CREATE TABLE `order lines` (order_id int) ENGINE=MyISAM;
CREATE TABLE products (text text) ENGINE=MyISAM; INSERT INTO products SELECT repeat('x', 2000) FROM information_schema.collations;
CREATE VIEW totals AS SELECT (SELECT count(*) FROM orders) AS orders, count(*) AS `lines` FROM `order lines`;"""
OBJECTS = r"""CREATE TABLE notes (text text, photo longblob, twice int AS (2 * length(text)));
INSERT INTO notes (text, photo) VALUES ('Zoë 🙂 ''),(;\n\\', repeat(x'00', 10000000));
CREATE DATABASE `Zoë db`; CREATE TABLE `Zoë db`.`-a``b` ENGINE=MyISAM SELECT 1 AS n; CREATE DATABASE unused;
CREATE TABLE log (n int);
CREATE TRIGGER logged AFTER INSERT ON notes FOR EACH ROW
INSERT INTO `log` VALUES (1);
CREATE FUNCTION answer() RETURNS int DETERMINISTIC RETURN 42;
CREATE TABLE ticks (n int); CREATE EVENT tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO ticks VALUES (1);
CREATE ROLE readers; GRANT SELECT ON shop.notes TO readers;
CREATE USER reporter IDENTIFIED BY 'made-up'; GRANT readers TO reporter; SET DEFAULT ROLE readers /*M! FOR */ /*!80000 TO */ reporter;
CREATE TABLE gone (n int); GRANT SELECT ON shop.gone TO reporter; DROP TABLE gone;
DROP USER installer; DROP DATABASE installed;
""" + ("" if MYSQL else """CREATE TABLE prices (n int) WITH SYSTEM VERSIONING; INSERT INTO prices VALUES (1); UPDATE prices SET n = 2;
CREATE SEQUENCE numbers; CREATE TABLE carts ENGINE=Aria SELECT 1 AS n;""")
# The app writes an order before its line, so at one instant the lines are as many or one fewer.
ORDERS = (f"export MYSQL_PWD=$PASSWORD; (while sleep 1; do [ ! -e /www/go ] || yes 'INSERT INTO orders VALUES (NULL); "
          f"INSERT INTO `order lines` VALUES (1); DO sleep(0.01);' | {mariadb_image.CLIENT} -h 127.0.0.1 -u shop shop || :; done) & :")


@pytest.fixture
def trustee(tmp_path):
    Image().save(tmp_path / "web.tar")
    mariadb_image.write_image(tmp_path / "db")
    put(tmp_path, {"secrets/root": PASSWORD + "\n", "secrets/app": "made-up-4711"})
    with SnapshotTrustee(tmp_path) as one:
        yield one


def start(trustee, environment, *options, volumes=None, **others):
    db = {"image": "db", "command": ["docker-entrypoint.sh", "mysqld", "--event-scheduler=ON"], "environment": environment,
          "volumes": {"/var/lib/mysql": "database"}, "files": {"/run/secrets/root": {"secret": "root"}}}
    trustee.release(containers={"web": service("httpd -p 8000 -h /www"), "db": db, **others}, volumes=volumes or {"database": "mysql"})
    folder = trustee.folder
    return Machine(trustee, "one", ("--image", folder / "web.tar", "--image", folder / "db", "--secrets", folder / "secrets", *options))


def sql(machine, text, user="root", password="$(cat /run/secrets/root)"):
    client = f"{mariadb_image.CLIENT} -h 127.0.0.1 -u {user} -N --default-character-set=utf8mb4 shop"
    script = f"export MYSQL_PWD={password}; until {client} -e 'DO 0' 2>/dev/null; do sleep 0.2; done; {client}"
    words = ["workload", "exec", "site", "db", "--state", machine.state, "--dir", machine.trustee.dir, "--as", "oracle", "--"]
    return run(*words, *sh(script), input=text).stdout.split()


def is_marked(trustee):
    return "workload.snapshot.marked" in trustee.cli("workload", "snapshot", "site", profile="oracle", check=False).stderr


def test_a_busy_server_is_saved_at_one_instant_with_its_accounts_and_proven(trustee):
    app = service(ORDERS, image="db", environment={"PASSWORD": {"secret": "app"}}, volumes={"/www": "cache"})
    one = start(trustee, {**WITH_ROOT, "INIT_SQL": "CREATE USER installer; CREATE DATABASE installed"}, app=app,
                volumes={"database": "mysql", "cache": "none"}).says("web: up")
    sql(one, SHOP + OBJECTS)
    put(one.volumes, {"cache/go": ""})
    wait_until(lambda: int(sql(one, "SELECT orders FROM totals")[0]) > 0, one.logged)
    good = trustee.snapshot()
    assert good and trustee.snapshots()[0]["gaps"] == ["omitted/cache"], one.printed() + one.logged()
    assert "pausing the app" not in one.printed() and "and is proven" in trustee.test().stdout, one.printed() + one.logged()
    assert sql(one, "SELECT count(*) FROM information_schema.processlist WHERE info LIKE 'DO sleep(60%'") == ["0"]
    one.stop()
    two = Machine(trustee, "two", ("--restore", good)).says("restored snapshot")
    orders, lines = map(int, sql(two, "SELECT * FROM totals"))
    assert lines > 0 and orders - lines in (0, 1)
    assert sql(two, "SELECT twice, length(photo) FROM notes", "reporter", "made-up") == ["34", "10000000"]
    assert sql(two, "INSERT INTO notes (text) VALUES (''); SELECT count(*), answer() FROM log", "shop", "$MYSQL_PASSWORD") == ["1", "42"]
    assert sql(two, "SELECT @@event_scheduler, @@max_allowed_packet < 1e9; SELECT event_name FROM information_schema.events") == ["ON", "1", "tick"]
    assert not sql(two, "SHOW DATABASES LIKE 'installed'; SELECT user FROM mysql.user WHERE user = 'installer'")
    assert "made$up" not in one.logged() + two.logged()
    Site.assert_good(trustee)


def test_without_roots_password_the_apps_account_saves_what_it_can_prove(trustee):
    one = start(trustee, {**ACCOUNT, "MYSQL_RANDOM_ROOT_PASSWORD": "1"}).says("web: up")
    sql(one, SHOP, "shop", "$MYSQL_PASSWORD")
    assert trustee.snapshot() and "and is proven" in trustee.test().stdout, one.printed() + one.logged()
    sql(one, "CREATE VIEW by_root AS SELECT 1", password="random")
    assert is_marked(trustee) and one.says("could not restore").says("another definer: by_root")
    sql(one, "DROP VIEW by_root; CREATE DATABASE billing; CREATE TABLE billing.invoices (n int)", password="random")
    assert is_marked(trustee) and one.says("has tables that the app's account cannot read")


def test_a_dump_of_another_database_is_loaded_into_the_apps(trustee):
    with MariaDB() as old, open(trustee.folder / "old.sql", "w") as out:
        name = old.create("CREATE TABLE orders (id int); INSERT INTO orders VALUES (1), (2)")
        subprocess.run([CLIENT + ("dump" if MYSQL else "-dump"), "--no-defaults", f"--socket={old.socket}", "-uroot", name], stdout=out, check=True)
    one = start(trustee, WITH_ROOT, "--load", f"database={trustee.folder}/old.sql").says("loaded the existing data")
    assert sql(one, "SELECT id FROM orders") == ["1", "2"]
    assert trustee.snapshot() and "and is proven" in trustee.test().stdout, one.printed() + one.logged()


def test_a_server_whose_data_is_elsewhere_is_not_saved(trustee):
    stray = {"image": "db", "environment": WITH_ROOT, "files": {"/run/secrets/root": {"secret": "root"}},
             "command": ["docker-entrypoint.sh", "mysqld", "--port=3307"], "volumes": {"/var/lib/mysql": "stray", "/backup": "database:ro"}}
    one = start(trustee, WITH_ROOT, stray=stray, volumes={"database": {"save": "mysql", "container": "stray", "timeout": 5}}).says("web: up")
    wait_until(lambda: not trustee.snapshot() and "which is not in this volume" in one.logged(), one.logged)
