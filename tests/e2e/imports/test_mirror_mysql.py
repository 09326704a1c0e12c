"""What MySQL and MariaDB do differently, and what the mirror does about it."""
import contextlib
import json
import re
import shutil
import subprocess

import pytest

from engine_shops import MysqlShop
from holdfast import BINARY, HANG_SECONDS, Holdfast, run
from mariadb import BINARY_LOG, MISSING, MYSQL, MariaDB
from mirroring import with_shop
from postgres import PASSWORD
from test_mirror_outcomes import outcome_after
from test_mirror_restore import await_acknowledgements

pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")


@pytest.fixture(scope="module")
def server():
    with MariaDB() as one:
        yield one


@pytest.fixture
def shop(server, tmp_path):
    with MysqlShop(server, Holdfast(tmp_path)) as one:
        yield one


def refusal(shop):
    done = shop.server.cli("mirror", "run", shop.mapping, check=False)
    assert done.returncode != 0 and PASSWORD not in done.stderr
    return done.stderr


def session_of(shop, condition):
    return shop.sql(f"SELECT id FROM information_schema.processlist WHERE user = '{shop.user}' AND {condition} ORDER BY 1 DESC LIMIT 1")


def without_rollback(shop, storage):
    shop.sql(f"""CREATE TABLE copy ENGINE = {storage} SELECT * FROM orders; DROP TABLE orders; ALTER TABLE copy ADD PRIMARY KEY (id), RENAME orders;
                 ALTER TABLE users ENGINE = {storage}; ALTER TABLE follows ENGINE = {storage}; GRANT TRIGGER ON {shop.database}.* TO {shop.user}""")
    shop.edit("          - DELETE FROM users", "          - DELETE FROM orders WHERE buyer = $1\n          - DELETE FROM users")


def map_staff(shop, *statements):
    """People with texts for ids, in a table of their own."""
    shop.sql("CREATE TABLE staff (id varchar(20) COLLATE utf8mb4_0900_bin PRIMARY KEY)" if MYSQL
             else "CREATE TABLE staff (id varchar(20) COLLATE utf8mb4_nopad_bin PRIMARY KEY)")
    head = shop.mapping.read_text().partition("collections:")[0]
    shop.mapping.write_text(head + "collections:\n  users: " + json.dumps(
        {"table": "staff", "subject": "t.id", "fields": {"about": "t.id"},
         "people": {"erase": {"sql": [*statements, "DELETE FROM staff WHERE id = $1"]}}}))


@pytest.mark.parametrize("condition", ["user_id = $1", "$1 IN (user_id)"])
@pytest.mark.parametrize("index", ["", ", KEY (user_id)"])
def test_a_text_id_deletes_no_row_with_a_number(shop, condition, index):
    map_staff(shop, f"DELETE FROM comments WHERE {condition}")
    shop.sql(f"""INSERT INTO staff VALUES ('employee-3'), ('2abc');
                 CREATE TABLE comments (id int PRIMARY KEY, user_id int{index}); INSERT INTO comments VALUES (1, 0), (2, 2)""")
    shop.start().wait()
    shop.erase("employee-3", "2abc")
    shop.wait(lambda status: status["failed_erasures"] + sum(status["outcomes"].values()) == 2)
    assert shop.sql("SELECT count(*) FROM comments") == "2" and "employee-3" not in shop.log.read_text()


@pytest.mark.parametrize("condition", ["author = $1", "$1 IN (author)"])
def test_a_collation_merges_no_two_people(shop, condition):
    map_staff(shop, f"DELETE FROM posts WHERE {condition}")
    shop.mapping.write_text(shop.mapping.read_text() + "\n  orders: {table: posts, subject: t.author, key: t.id}")
    shop.sql("""INSERT INTO staff VALUES ('zoe'), ('ZOE'), ('zoë'), ('zoe🌷');
                CREATE TABLE posts (id int AUTO_INCREMENT PRIMARY KEY, author varchar(20) CHARACTER SET utf8mb4 COLLATE utf8mb4_unicode_520_ci,
                                    at timestamp NULL, KEY (author));
                INSERT INTO posts (author) SELECT id FROM staff; INSERT INTO posts (author) VALUES ('zoe ')""")
    shop.start().wait()
    shop.erase("zoe")
    await_acknowledgements(shop)
    assert sorted(shop.sql("SELECT author || '.' FROM posts").split("\n")) == ["ZOE.", "zoe .", "zoe🌷.", "zoë."]
    assert len(shop.read("ZOE")["orders"]) == 1


@pytest.mark.parametrize("storage", ["MyISAM"] if MYSQL else ["MyISAM", "Aria"])
def test_sql_erases_in_tables_that_ignore_a_rollback_and_a_preview_changes_nothing(shop, storage):
    without_rollback(shop, storage)
    previewed = run("mirror", "preview", 1, shop.mapping).stdout
    assert "deleted  1 row of this person; key 1" in previewed and shop.users()[0] == 1 and shop.sql("SELECT count(*) FROM follows") == "2"
    shop.start().wait()
    shop.erase(1)
    await_acknowledgements(shop)
    assert shop.users() == list(range(2, 11)) and shop.sql('SELECT min(buyer), (SELECT min(order_id) FROM "lines") FROM orders') == "2|2"


def test_sql_that_would_remove_somebody_else_without_a_rollback_does_not_begin(shop):
    without_rollback(shop, "MyISAM")
    shop.edit("DELETE FROM users WHERE id = $1", "DELETE FROM users WHERE id = $1 OR friend = $1")
    shop.start().wait()
    shop.erase(1)
    shop.wait(lambda status: "would also remove 1 other person" in str(status["erasures"]))
    assert shop.users() == list(range(1, 11)) and shop.sql("SELECT count(*) FROM follows") == "2"


def test_only_a_trigger_that_writes_such_a_table_stops_an_erasure(shop):
    shop.sql(f"CREATE TABLE cache (id int) ENGINE = MEMORY; GRANT TRIGGER ON {shop.database}.* TO {shop.user}")
    shop.start().wait()
    shop.erase(1)
    await_acknowledgements(shop)
    shop.sql("CREATE TRIGGER forget AFTER DELETE ON users FOR EACH ROW DELETE FROM cache")
    shop.erase(2)
    shop.wait(lambda status: "ignores ROLLBACK" in str(status["erasures"]) and "ignores ROLLBACK" in str(status["attention"]))
    assert shop.users()[0] == 2


def test_text_that_is_not_unicode_is_read_as_the_mapping_says(shop):
    shop.sql("ALTER TABLE users MODIFY about text CHARACTER SET latin1; UPDATE users SET about = CAST('Zoë' AS BINARY)")
    assert "about is not Unicode" in str(shop.start().wait()["warnings"])
    shop.kill()
    shop.edit("    people:", "    fields: {about: CONVERT(CAST(t.about AS BINARY) USING utf8mb4)}\n    people:")
    assert "not Unicode" not in str(shop.start().settle()["warnings"]) and shop.read(1)["users"]["about"] == "Zoë"


def test_an_account_that_is_being_restored_keeps_its_rows(shop):
    shop.edit("      erase:", """      clean-up: DELETE FROM `lines` WHERE order_id = $1\n      erase:""")
    shop.start().wait()
    shop.kill()
    shop.sql("UPDATE users SET gone = true WHERE id = 3")
    with subprocess.Popen(shop.client(), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as app:
        print("BEGIN; UPDATE users SET gone = false WHERE id = 3; SELECT 1;", file=app.stdin, flush=True)
        app.stdout.readline()
        shop.start().wait(lambda status: "Lock wait" in str(status["erasures"]))
        app.communicate("COMMIT;")
    shop.settle()
    assert shop.read(3)["lines"] == [{"amount": 3}]


@contextlib.contextmanager
def slow_comparison(shop):
    """Yields a running `compare`, whose read of the users takes minutes."""
    shop.edit("    people:", "    fields: {about: 'CAST(SLEEP(t.id * 10) AS CHAR)'}\n    people:")
    command = [BINARY, "mirror", "compare", shop.mapping, "--dir", shop.server.dir, "--as", "app-us"]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as compare:
        try:
            shop.server.wait_for(lambda: session_of(shop, "state = 'User sleep'"))
            yield compare
        finally:
            compare.kill()


@pytest.mark.parametrize("statement", ["ALTER TABLE users ADD city text", "UPDATE users SET gone = false"])
def test_a_slow_read_gives_way_to_a_migration_and_to_a_writer_of_myisam(shop, statement):
    shop.sql("DROP TABLE orders; CREATE TABLE orders (id int PRIMARY KEY, buyer int); ALTER TABLE users ENGINE = MyISAM")
    with slow_comparison(shop) as compare:
        shop.sql("SET lock_wait_timeout = 30;" + statement)
        assert compare.wait(HANG_SECONDS) != 0 and "gave way" in compare.stderr.read()


def test_zero_dates_are_null_and_delete_nobody(shop):
    shop.sql("""ALTER TABLE users ADD closed datetime NOT NULL DEFAULT '0000-00-00 00:00:00', ADD left_at datetime;
                UPDATE orders SET at = '0000-00-00 00:00:00' WHERE id = 1""")
    shop.edit("t.gone", "t.closed IS NOT NULL")
    assert "test it as in t.closed > '1000-01-01'" in refusal(shop)
    shop.edit("t.closed IS NOT NULL", "t.left_at IS NOT NULL")
    shop.start().settle()
    assert shop.read(1)["orders"] == [{}]
    shop.sql("UPDATE users SET left_at = '0000-00-00' WHERE id = 2")
    shop.wait(lambda status: "zero date" in str(status["problems"]) and status["activity"] != "reconnecting")
    shop.kill()
    shop.edit("t.left_at IS NOT NULL", "t.left_at > '1000-01-01'")
    shop.start().settle()
    assert shop.read(2)["users"]["email"] == "u2@example.org"


def test_types_and_keys_arrive_as_they_are_stored(shop):
    fields = {"big": "text", "price": "decimal", "ratio": "float", "flag": "boolean", "bits": "integer", "born": "date", "seen": "time",
              "paid": "time", "data": "json", "raw": "bytes", "kind": "text", "latin": "text"}
    terms = ", ".join(f"{name}: {{type: {kind}, category: user.content.public}}" for name, kind in fields.items())
    shop.server.adopt(2, edit=lambda text: with_shop(text).replace("{at: {type: time, category: user.content.public}}", f"{{{terms}}}")
                      .replace("orders: {at: clear}", "orders: {" + ", ".join(f"{name}: clear" for name in fields) + "}"))
    shop.sql("""CREATE TABLE `odd-name` (id binary(2), day date, buyer bigint unsigned, big bigint unsigned, price decimal(9, 2),
                  ratio double, flag bool,
                  bits bit(10), born date, seen datetime(3), paid_at timestamp NULL, data json, raw blob, kind enum('a', 'b'),
                  latin varchar(9) CHARACTER SET latin1, PRIMARY KEY (day, id));
                INSERT INTO `odd-name` VALUES (x'5c00', '2026-01-01', 1, 18446744073709551615, 1.50, 1e-7, true, b'1000000001', '1990-02-03',
                  '2026-07-01 12:00:00.250', '2026-07-01 12:00:00', '{"a": [1]}', x'00ff', 'b', 'Zoë');
                INSERT INTO `odd-name` (id, day, buyer) VALUES (x'ff09', '0000-00-00', 2)""")
    shop.edit("orders: {table: orders, subject: t.buyer, key: t.id}",
              "orders: {table: odd-name, subject: t.buyer, key: t.id, fields: {paid: t.paid_at, bits: t.bits}}")
    shop.edit("erasures-per-hour", "timezone: Europe/Berlin\nerasures-per-hour")
    assert "convert it, as in HEX(t.id)" in refusal(shop)
    shop.edit("key: t.id, fields", "key: HEX(t.id), fields")
    shop.start().settle()
    assert shop.read(1)["orders"] == [{
        "big": "18446744073709551615", "price": "1.5", "ratio": 1e-7, "flag": True, "bits": 513, "born": "1990-02-03",
        "seen": "2026-07-01T10:00:00.250Z",
        "paid": "2026-07-01T12:00:00.000Z", "data": {"a": [1]}, "raw": "AP8=", "kind": "b", "latin": "Zoë"}]
    shop.sql("UPDATE `odd-name` SET latin = 'ZOE' WHERE buyer = 1; DELETE FROM `odd-name` WHERE buyer = 2")
    shop.settle()
    assert (shop.read(1)["orders"][0]["latin"], shop.read(2)["orders"]) == ("ZOE", [])


def test_views_and_tables_without_a_key_are_read_in_full(shop):
    shop.sql("CREATE VIEW paid AS SELECT * FROM orders; ALTER TABLE follows DROP PRIMARY KEY")
    shop.edit("orders: {table: orders", "orders: {table: paid")
    assert "no checksum covers the table: it is a view" in str(shop.start().settle()["warnings"])
    shop.erase(1)
    await_acknowledgements(shop)
    assert shop.users()[0] == 2 and shop.read(2)["follows"] == []


@pytest.mark.parametrize("key", ["n", "'k' || n"])
def test_a_poll_finds_changes_in_every_range_of_a_large_table(shop, key):
    shop.sql(f"""CREATE TABLE many (id {'int' if key == 'n' else 'varchar(9)'} PRIMARY KEY, n int, buyer int, at timestamp NULL);
                 INSERT INTO many SELECT {key}, n, 1 + abs(n) % 10, NULL FROM (
                   SELECT a.id + 10 * b.id + 100 * c.id + 1000 * d.id - 6000 AS n FROM users a, users b, users c, users d) numbers WHERE n <> 0""")
    shop.edit("orders: {table: orders", "orders: {table: many")
    shop.start().wait()
    shop.sql("DELETE FROM many WHERE n % 999 = 0 OR n BETWEEN 1000 AND 3000; UPDATE many SET at = '2026-01-01' WHERE n % 777 = 1")
    shop.settle()


@pytest.mark.parametrize("table", ["usuários", "用户-list"])
def test_a_truncated_table_erases_nobody_whatever_its_name(shop, table):
    map_staff(shop)
    shop.sql(f"RENAME TABLE staff TO `{table}`; INSERT INTO `{table}` VALUES ('a'), ('b')")
    shop.mapping.write_text(shop.mapping.read_text().replace('"staff"', f'"`{table}`"').replace("FROM staff", f"FROM `{table}`"))
    assert "cannot tell a TRUNCATE" not in str(shop.start().wait())
    shop.sql(f"TRUNCATE `{table}`")
    assert shop.pauses() == {"missing-people": 2}


def test_a_restart_and_a_lower_counter_make_a_missing_person_wait(tmp_path):
    with MariaDB() as own, MysqlShop(own, Holdfast(tmp_path)) as shop:
        shop.start().wait()
        own.stop()
        shutil.copytree(own.data, own.folder / "older")
        own.start()
        shop.wait(lambda status: "server was restarted" in status["last_copy"] and not status["problems"])
        shop.sql("INSERT INTO users (email) VALUES ('later@example.org')")
        shop.settle()
        own.stop()
        shutil.rmtree(own.data)
        (own.folder / "older").rename(own.data)
        own.start()
        assert shop.pauses() == {"missing-people": 1} and shop.read(11) == 403
        shop.confirm("missing-people", 1)
        shop.settle()
        shop.kill()
        shop.sql("UPDATE users SET friend = NULL; DELETE FROM users WHERE id = 10; ALTER TABLE users AUTO_INCREMENT = 1")
        assert shop.start().pauses()["missing-people"] == 1


@pytest.mark.full
def test_a_comparison_that_a_suspension_has_stopped_ends_after_it(tmp_path):
    def order(verb):
        shop.server.cli(verb, "app-us", "--key", shop.server.folder / "treasury.key", profile="treasury")

    with MariaDB() as own, MysqlShop(own, Holdfast(tmp_path)) as shop:
        shop.start().wait()
        own.stop()
        order("suspend")
        own.start()
        shop.wait(lambda status: status["restoring"] and "may have records that the database lacks" in str(status["warnings"]))
        order("resume")
        shop.wait(lambda status: not status["restoring"] and "may have records" not in str(status["warnings"]))


def test_the_printed_grants_suffice_and_hidden_tables_lower_the_outcome(shop):
    shop.sql(f"DROP USER {shop.user}")
    created = re.findall(r"^(?:CREATE|GRANT) .*;", refusal(shop), re.M)
    shop.sql(created[0].replace("…", PASSWORD) + f"GRANT SELECT ON users TO {shop.user}")
    assert re.findall(r"^GRANT .*;", refusal(shop), re.M) == created[1:]
    shop.sql("".join(created[1:]) + """UPDATE users SET friend = NULL; DELETE FROM follows; DELETE FROM "lines" """)
    assert outcome_after(shop.start(), "DELETE FROM users WHERE id = 1") == "checked"
    shop.sql("".join(f"GRANT SELECT ON `{table}` TO {shop.user};" for table in ("orders", "lines", "follows"))
             + f"REVOKE SELECT ON {shop.database}.* FROM {shop.user}")
    assert outcome_after(shop, "DELETE FROM users WHERE id = 2") == "partly-checked"


def test_a_replica_is_refused(shop):
    shop.sql("SET GLOBAL read_only = ON")
    try:
        assert "Name the primary" in refusal(shop)
    finally:
        shop.sql("SET GLOBAL read_only = OFF")


@pytest.mark.skipif(bool(MYSQL), reason="only MariaDB has system-versioned tables")
def test_the_history_of_a_versioned_table_is_searched(shop):
    shop.sql("""UPDATE users SET friend = NULL; DELETE FROM "lines";
                CREATE TABLE mails (id int PRIMARY KEY, body text) WITH SYSTEM VERSIONING; INSERT INTO mails VALUES (1, 'u5@example.org')""")
    assert outcome_after(shop.start(), "DELETE FROM mails; DELETE FROM users WHERE id = 5") == "residue-found"


def make_certificate(folder, name):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost",
                    "-keyout", folder / f"{name}.key", "-out", folder / f"{name}.pem"], check=True, capture_output=True)
    return folder / f"{name}.pem"


def trusting(authority):
    """A command prefix under which the system's authorities are one file, as in the image of a confined mirror."""
    return ("unshare", "--map-root-user", "--mount", "sh", "-ec",
            'mount -t tmpfs none /etc/ssl/certs; cp "$0" /etc/ssl/certs/ca-certificates.crt; exec "$@"', authority)


def test_tls_sockets_and_password_files(tmp_path, monkeypatch):
    def connects(url, *wrapper):
        (tmp_path / "mirror.yaml").write_text(f"mirror: 1\nsource: {url}\n"
                                              "collections: {users: {table: u, subject: t.id, people: {erase: by hand}}}")
        done = subprocess.run([*wrapper, BINARY, "mirror", "preview", "1", tmp_path / "mirror.yaml"], capture_output=True, text=True,
                              timeout=HANG_SECONDS, check=False)
        assert PASSWORD not in done.stdout + done.stderr
        return done.returncode == 0 or re.search(r"cli\.mysql\.(\w+)", done.stderr)[1]

    own, other = make_certificate(tmp_path, "own"), make_certificate(tmp_path, "other")
    (tmp_path / "password").write_text(f"\ufeff{PASSWORD}\r\n")
    monkeypatch.setenv("HOME", str(tmp_path))
    with MariaDB(f"--ssl-cert={own}", f"--ssl-key={own.with_suffix('.key')}") as server:
        name = server.create(f"""CREATE TABLE u (id int PRIMARY KEY); INSERT INTO u VALUES (1);
                                 CREATE USER secure IDENTIFIED BY '{PASSWORD}' REQUIRE SSL; GRANT SELECT ON *.* TO secure""")
        url = server.url(name, "secure").replace("127.0.0.1", "localhost")
        assert connects(server.url(name) + "?ssl-mode=disabled") is True
        assert [connects(url + query) for query in ("", "?ssl-mode=REQUIRED", f"?ssl-ca={own}", f"?ssl-ca={other}", "?ssl-mode=verify_identity",
                                                    "?ssl-mode=disabled", "?sslmode=require")] == [True, True, True, "connect", "connect", "login",
                                                                                                   "url"]
        assert [connects(url + "?ssl-mode=verify_identity", *trusting(authority)) for authority in (own, other)] == [True, "connect"]
        # This is 127.0.0.1, under whose usual spelling libmariadb 3.4 checks no name.
        assert connects(url.replace("localhost", "127.1") + f"?ssl-ca={own}") == "connect"
        bare = server.url(name, password=None).replace("mysql:", "mariadb:")
        assert (connects(bare), connects(f"{bare}?password-file={tmp_path}/password")) == ("login", True)
        assert connects(f"mysql://root@localhost/{name}?socket={server.socket}") is True
        (tmp_path / ".my.cnf").write_text(f"[client]\npassword = {PASSWORD}\n")
        assert connects(bare) is True
        server.stop()
        server.options = ["--tls-version="] if MYSQL else ["--skip-ssl"]
        server.start()
        # After the restart MySQL has no cached hash. It refuses the clear password of a client that believes it has TLS.
        assert [connects(bare + query) for query in ("?ssl-mode=required", f"?ssl-ca={own}", "")] == ["connect", "connect", True]


COLUMNS = ("a tinyint DEFAULT -1, b mediumint DEFAULT 5, c decimal(22, 7) DEFAULT 1.5, d float DEFAULT 1, e double DEFAULT 1, f bit(9) DEFAULT 1,"
           "g date DEFAULT '2026-01-01', h time(3) DEFAULT '1:00', i datetime(6) DEFAULT '2026-01-01', j timestamp(1) NULL DEFAULT '2026-01-01',"
           "k year DEFAULT 2026, l char(3) DEFAULT 'x', m char(200) DEFAULT 'x', n varchar(300) DEFAULT 'x', o binary(2) DEFAULT 'x',"
           "p enum('x', 'y') DEFAULT 'y', q set('x', 'y') DEFAULT 'y', r tinytext DEFAULT ('x'), s longblob DEFAULT ('x'), u json DEFAULT ('[]'),"
           "v point DEFAULT (POINT(1, 2)), w int")


@pytest.mark.parametrize("image", ["FULL", "MINIMAL"])
def test_the_binary_log_delivers_without_a_poll_and_its_loss_loses_nothing(tmp_path, image):
    def arrives(script, check):
        shop.sql(script)
        shop.server.wait_for(check)

    with MariaDB(*BINARY_LOG, f"--binlog-row-image={image}") as own, MysqlShop(own, Holdfast(tmp_path)) as shop:
        shop.sql(f"CREATE TABLE wide ({COLUMNS}, buyer int, at timestamp NULL, id bigint, name varchar(9), PRIMARY KEY (name, id))")
        shop.edit("orders: {table: orders, subject: t.buyer, key: t.id}", "orders: {table: wide, subject: t.buyer, key: t.name || t.id}")
        shop.edit("erasures-per-hour", "poll-seconds: 100000\nerasures-per-hour")
        shop.sql(f"REVOKE REPLICATION SLAVE ON *.* FROM {shop.user}")
        grant = re.search("GRANT REPLICATION.*;", shop.start().wait()["warnings"][0])[0]
        shop.kill()
        shop.sql(grant)
        polled_at = shop.start().wait()["current_at_ms"]
        arrives("INSERT INTO wide (buyer, id, name) VALUES (1, -5, 'a'), (1, 6, 'b')", lambda: len(shop.read(1)["orders"]) == 2)
        arrives("UPDATE wide SET id = id + 100, buyer = 2", lambda: (len(shop.read(1)["orders"]), len(shop.read(2)["orders"])) == (0, 2))
        arrives("DELETE FROM wide WHERE id = 95", lambda: len(shop.read(2)["orders"]) == 1)
        status = json.loads(run("mirror", "status", shop.mapping, "--json").stdout)
        assert status["current_at_ms"] < polled_at + 1500 and status["poll_ms"] >= 100_000_000
        arrives("INSERT INTO wide (buyer, id, name) VALUES (3, 1, 'é')", lambda: shop.read(3)["orders"])
        reader = session_of(shop, "command LIKE 'Binlog%'")
        arrives(f"KILL {reader}; DELETE FROM wide", lambda: not shop.read(3)["orders"])
        shop.settle()
