"""`save: mysql`, with a real server under an entry point like the official images'."""
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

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
CREATE DATABASE `Zoë db`; CREATE TABLE `Zoë db`.`-a``b` (n int) ENGINE=MyISAM; INSERT INTO `Zoë db`.`-a``b` VALUES (1); CREATE DATABASE unused;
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
# A table with a FLOAT is not read by the dump program, so it has a column of each kind.
WALLETS = r"""SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO';
CREATE TABLE `wallet's` (id int PRIMARY KEY AUTO_INCREMENT, balance float, d double, n decimal(30,10), b bit(9), e enum('2','1'), s set('a','b'),
  y year, at timestamp(3) NULL, day date, t text, l varchar(9) CHARACTER SET latin1, u char(4) CHARACTER SET utf16, photo longblob, j json, p point,
  hidden int INVISIBLE, twice int AS (2 * hidden) /*M!, address inet6 */);
INSERT INTO `wallet's` (id, balance, d, n, b, e, s, y, at, day, t, l, u, photo, j, p, hidden /*M!, address */) VALUES (0, 12345.67, 0.1e0 + 0.2e0,
  1.5, 257, '1', 'a,b', 2001, '2020-01-01 01:02:03.456', '0000-00-00', 'Zoë 🙂 ''),(;\r\n\\', 'é', 'é', x'00ffc327e25c0d0a1a', '{"a": "é🙂"}',
  point(1, 2), 7 /*M!, '::1' */);
INSERT INTO `wallet's` (id, balance, photo) VALUES (1, NULL, NULL), (2, 3.402823466e38, ''), (3, 1e-45, repeat(x'00', 10000000));
CREATE TABLE places (latitude float) ENGINE=MyISAM; INSERT INTO places VALUES (52.520045);
CREATE TRIGGER zeroed BEFORE INSERT ON places FOR EACH ROW SET NEW.latitude = 0;"""
WALLET_VALUES = """SELECT id, balance + 0e0, d, n, b + 0, e, s, y, at, day, hex(t), hex(l), hex(u), crc32(photo), j, hex(p), twice /*M!, address */
FROM `wallet's`; SELECT latitude + 0e0 FROM places; SELECT trigger_name FROM information_schema.triggers WHERE trigger_schema = 'shop'"""
FORMER = """CREATE USER web@localhost; GRANT ALL ON * TO web@localhost;
CREATE TABLE orders (id int); INSERT INTO orders VALUES (1), (2); CREATE TABLE changes (id int);
CREATE DEFINER = web@localhost TRIGGER noted AFTER INSERT ON orders FOR EACH ROW INSERT INTO changes VALUES (NEW.id);
CREATE DEFINER = web@localhost FUNCTION answer() RETURNS int DETERMINISTIC RETURN 42; CREATE VIEW answers AS SELECT answer() FROM changes;
ALTER DATABASE CHARACTER SET utf8mb4"""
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
    assert sql(one, "SELECT count(*) FROM information_schema.processlist WHERE info LIKE 'DO sleep(10%'") == ["0"]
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
    sql(one, "CREATE TABLE wallets (balance float); INSERT INTO wallets VALUES (12345.67)", "shop", "$MYSQL_PASSWORD")
    assert trustee.snapshot() and "and is proven" in trustee.test().stdout, one.printed() + one.logged()
    sql(one, "DROP TABLE wallets;" + SHOP, "shop", "$MYSQL_PASSWORD")
    assert trustee.snapshot() and "and is proven" in trustee.test().stdout, one.printed() + one.logged()
    sql(one, "CREATE VIEW by_root AS SELECT 1", password="random")
    assert is_marked(trustee) and one.says("could not restore").says("another definer: by_root")
    sql(one, "DROP VIEW by_root; CREATE DATABASE billing; CREATE TABLE billing.invoices (n int)", password="random")
    assert is_marked(trustee) and one.says("has tables that the app's account cannot read")


def test_floats_come_back_exactly_and_a_broken_view_or_a_query_limit_stops_nothing(trustee):
    one = start(trustee, WITH_ROOT).says("web: up")
    sql(one, WALLETS + """CREATE TABLE users (name text, nick text); CREATE VIEW report AS SELECT nick FROM users; ALTER TABLE users DROP nick;
        INSERT INTO users SELECT repeat('x', 60000) FROM information_schema.collations LIMIT 200""")
    saved = sql(one, WALLET_VALUES)
    sql(one, "SET GLOBAL max_execution_time = 1, GLOBAL sql_select_limit = 2" if MYSQL else "SET GLOBAL max_statement_time = 0.1")
    good = trustee.snapshot()
    assert good and "and is proven" in trustee.test().stdout, one.printed() + one.logged()
    assert one.says("a broken view or table is not saved: shop.report") and one.stop() == 0
    two = Machine(trustee, "two", ("--restore", good)).says("restored snapshot")
    assert "12345.669921875" in saved and sql(two, WALLET_VALUES) == saved and sql(two, "SELECT count(*) FROM users") == ["200"]


def test_a_long_query_makes_the_snapshot_block_nobody_for_long_and_rounds_nothing(trustee):
    one = start(trustee, WITH_ROOT).says("web: up")
    sql(one, SHOP + WALLETS + """INSERT INTO orders VALUES (1); CREATE TABLE wallets (balance float); INSERT INTO wallets VALUES (12345.67);
        CREATE TABLE notes (text text, order_id int, FOREIGN KEY (order_id) REFERENCES orders (id)); INSERT INTO notes VALUES ('Zoë', 1);
        CREATE TRIGGER emptied BEFORE INSERT ON notes FOR EACH ROW SET NEW.text = ''""")
    values = WALLET_VALUES + " ORDER BY 1; SELECT balance + 0e0 FROM wallets; SELECT * FROM notes, totals; SELECT count(*) FROM products"
    saved = sql(one, values)
    assert trustee.snapshot()
    running = "FROM information_schema.processlist WHERE info LIKE '%sleep(90) %' AND id <> connection_id()"
    with ThreadPoolExecutor() as pool:
        for slow in "SELECT sleep(90) FROM orders", "UPDATE wallets SET balance = sleep(90) + 1":
            pool.submit(sql, one, slow)
        wait_until(lambda: len(sql(one, f"SELECT id {running}")) == 2, one.logged)
        taken, longest = pool.submit(trustee.snapshot), 0
        while not taken.done():
            began = time.monotonic()
            sql(one, "UPDATE orders SET id = 3 WHERE id = 2; SELECT * FROM orders")
            longest = max(longest, time.monotonic() - began)
        sql(one, "".join(f"KILL {each};" for each in sql(one, f"SELECT id {running}")))
    assert taken.result() and longest < 15 and "and is proven" in trustee.test().stdout, one.printed() + one.logged()
    assert one.stop() == 0
    assert sql(Machine(trustee, "two", ("--restore", taken.result())).says("restored snapshot"), values) == saved


@pytest.mark.parametrize("engine", ["InnoDB", "MyISAM"])
def test_floats_are_exact_beside_tables_that_are_too_large_to_lock(trustee, engine):
    one = start(trustee, WITH_ROOT).says("web: up")
    sql(one, f"""CREATE TABLE wallets (balance float) ENGINE={engine}; INSERT INTO wallets VALUES (12345.67); CREATE TABLE orders SELECT 1 AS id;
        CREATE TABLE photos (photo longblob) ENGINE=MyISAM;
        INSERT INTO photos SELECT repeat('x', 1000000) FROM information_schema.collations LIMIT 140""")
    assert trustee.snapshot() and "and is proven" in trustee.test().stdout, one.printed() + one.logged()
    one.stop()
    (one.volumes / "database/shop/orders.ibd").unlink()
    one = Machine(trustee, "one", ("--secrets", trustee.folder / "secrets"))
    wait_until(lambda: one.logged().count("web: up") == 2, one.printed)
    assert sql(one, "SELECT count(*) FROM wallets") == ["1"]
    assert is_marked(trustee) and one.says("a broken view or table is not saved: shop.orders"), one.printed() + one.logged()


@pytest.mark.skipif(bool(MYSQL), reason="only MariaDB has system versioning")
def test_floats_are_exact_in_a_tables_history(trustee):
    one = start(trustee, WITH_ROOT).says("web: up")
    sql(one, """CREATE TABLE wallets (balance float) WITH SYSTEM VERSIONING; CREATE TABLE fees (fee float, since timestamp(6) AS ROW START,
        till timestamp(6) AS ROW END, PERIOD FOR SYSTEM_TIME (since, till)) WITH SYSTEM VERSIONING;
        INSERT INTO wallets VALUES (12345.67); INSERT INTO fees (fee) VALUES (12345.67); UPDATE wallets SET balance = 1; DELETE FROM fees""")
    values = """SELECT balance + 0e0, row_start, row_end FROM wallets FOR SYSTEM_TIME ALL ORDER BY 2;
        SELECT fee + 0e0, since, till FROM fees FOR SYSTEM_TIME ALL; SELECT * FROM wallets"""
    saved, good = sql(one, values), trustee.snapshot()
    assert good and "and is proven" in trustee.test().stdout and one.stop() == 0, one.printed() + one.logged()
    assert saved.count("12345.669921875") == 2 and sql(Machine(trustee, "two", ("--restore", good)).says("restored snapshot"), values) == saved


def test_a_dump_of_another_database_is_loaded_into_the_apps(trustee):
    with MariaDB() as old, open(trustee.folder / "old.sql", "w") as out:
        name = old.create(FORMER, "CHARACTER SET latin1")
        print("/*!999999\\- enable the sandbox mode */\n/*M!999999\\- enable the sandbox mode */", file=out, flush=True)
        subprocess.run([CLIENT + ("dump" if MYSQL else "-dump"), "--no-defaults", f"--socket={old.socket}", "-uroot", "--routines", name],
                       stdout=out, check=True)
    one = start(trustee, WITH_ROOT, "--load", f"database={trustee.folder}/old.sql").says("loaded the existing data")
    written = sql(one, "INSERT INTO orders VALUES (3); SELECT id FROM orders; SELECT * FROM answers", "shop", "$MYSQL_PASSWORD")
    assert written == ["1", "2", "3", "42"] and one.says("the definer `web`@`localhost` becomes `shop`@`%`")
    assert trustee.snapshot() and "and is proven" in trustee.test().stdout, one.printed() + one.logged()


def test_a_server_whose_data_is_elsewhere_is_not_saved(trustee):
    stray = {"image": "db", "environment": WITH_ROOT, "files": {"/run/secrets/root": {"secret": "root"}},
             "command": ["docker-entrypoint.sh", "mysqld", "--port=3307"], "volumes": {"/var/lib/mysql": "stray", "/backup": "database:ro"}}
    volumes = {"database": {"save": "mysql", "container": "stray", "timeout": 5}, "stray": "none"}
    one = start(trustee, WITH_ROOT, stray=stray, volumes=volumes).says("web: up")
    wait_until(lambda: not trustee.snapshot() and "which is not in this volume" in one.logged(), one.logged)
