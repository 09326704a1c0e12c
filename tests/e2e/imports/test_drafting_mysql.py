"""Drafts from MySQL and MariaDB, and runs what was drafted."""
import json
import re

import pytest
import yaml

import engines
from engines import after_erasure, drafted_statements
from holdfast import run
from mariadb import MariaDB
from postgres import PASSWORD, Postgres
from random_schema import Schema
from test_drafting_into import AGREEMENT

pytestmark = engines.needs("mysql")
SHOP = """
SET sql_mode = '';
CREATE TABLE addresses (id int PRIMARY KEY, street text, replaces int, FOREIGN KEY (replaces) REFERENCES addresses (id));
CREATE TABLE users (ID bigint unsigned PRIMARY KEY, email varchar(99) UNIQUE, `key` text, is_admin tinyint(1), level tinyint(1), newsletter bit(1),
                    role enum('member', 'admin'), settings json, born date, huge bigint unsigned, deleted_at datetime NOT NULL,
                    seen_at timestamp NULL, avatar text, invited_by bigint unsigned, billing_address_id int, shipping_address_id int,
                    FOREIGN KEY (invited_by) REFERENCES users (ID), FOREIGN KEY (billing_address_id) REFERENCES addresses (id),
                    FOREIGN KEY (shipping_address_id) REFERENCES addresses (id));
CREATE TABLE `order` (id binary(2) PRIMARY KEY, user_id bigint unsigned NOT NULL, FOREIGN KEY (user_id) REFERENCES users (ID));
CREATE TABLE payments (id int PRIMARY KEY, user_id bigint unsigned NOT NULL, order_id binary(2) NOT NULL,
                       FOREIGN KEY (user_id) REFERENCES users (ID), FOREIGN KEY (order_id) REFERENCES `order` (id));
CREATE TABLE comments (id int PRIMARY KEY, user_id bigint unsigned NOT NULL, parent_id int,
                       FOREIGN KEY (user_id) REFERENCES users (ID), FOREIGN KEY (parent_id) REFERENCES comments (id));
CREATE TABLE logins (user_id bigint unsigned, `at``x` datetime, ip varchar(40) CHARSET latin1,
                     FOREIGN KEY (user_id) REFERENCES users (ID) ON DELETE SET NULL);
CREATE VIEW names AS SELECT email FROM users;
INSERT INTO addresses VALUES (1, 'Own Road', NULL), (2, 'Shared Road', NULL);
INSERT INTO users VALUES (1, 'ida@example.org', 'k', 1, 3, 1, 'admin', '{}', '1990-00-00', 18446744073709551615, 0, NULL, '/a/ida.png', NULL, 1, 2),
                         (2, 'cem@example.org', 'k', 0, 1, 0, 'member', '{}', NULL, 1, 0, '2026-01-01', NULL, 1, 2, 2);
INSERT INTO `order` VALUES (0xff01, 1), (0xff02, 2);
INSERT INTO payments VALUES (1, 1, 0xff01), (2, 2, 0xff02);
INSERT INTO comments VALUES (1, 1, NULL), (2, 1, 1), (3, 2, 2);
INSERT INTO logins VALUES (1, 0, '198.51.100.1');
"""


@pytest.fixture(scope="module")
def server():
    with MariaDB() as one:
        one.sql(f"CREATE USER reader@'%' IDENTIFIED BY '{PASSWORD}'")
        yield one


@pytest.fixture(scope="module")
def postgres():
    with Postgres() as one:
        yield one


def draft(url, folder, *options):
    """Returns the output and the mapping's collections."""
    done = run("agreement", "new", url, "--country", "DE", "--force", *options, cwd=folder)
    assert PASSWORD not in done.stdout + done.stderr + "".join(each.read_text() for each in folder.glob("*.yaml"))
    return done.stdout, yaml.safe_load((folder / "mirror.yaml").read_text())["collections"]


def test_a_reader_gets_types_keys_and_an_erasure_in_the_order_of_the_foreign_keys(server, tmp_path):
    database = server.create(SHOP)
    server.sql(f"GRANT SELECT ON {database}.* TO reader@'%'")
    output, mapped = draft(server.url(database, "reader"), tmp_path, "--json")
    shown = json.loads(output)
    assert shown["imports"] == [] and shown["coverage"]["not_examined"] == ["names"]
    types = {name: field["type"] for name, field in shown["collections"][0]["fields"].items()}
    assert types.items() >= {"is_admin": "boolean", "level": "integer", "newsletter": "boolean", "role": "text", "settings": "json", "born": "text",
                             "huge": "text", "deleted_at": "time", "seen_at": "time", "invited_by": "subject"}.items()
    assert "find-by: {email: exact}" in (tmp_path / "agreement.yaml").read_text()
    text = (tmp_path / "mirror.yaml").read_text()
    assert "t.deleted_at > '1000-01-01'" in text and "The schema resets logins.user_id" in text

    def values(expression, table):
        return after_erasure(server, database, [], 1, f"SELECT {expression} FROM {table} t").split()

    assert values(mapped["order"]["key"], mapped["order"]["table"]) == ["ff01", "ff02"]
    assert len(values(mapped["logins"]["key"], "logins")[0]) == 32
    assert values(re.search(r'avatar: .*path: "(.*)"', text)[1], "users") == ["a/ida.png", "NULL"]
    staff = mapped["users"]["people"]["staff"]
    assert values(staff["when"], "users") == ["1", "0"]
    assert after_erasure(server, database, [staff["revoke"]], 1, "SELECT is_admin, role FROM users").split() == ["0|member"] * 2
    left = after_erasure(server, database, drafted_statements(tmp_path), 1, """SELECT ID, invited_by FROM users; SELECT street FROM addresses;
                         SELECT hex(id) FROM `order`; SELECT id FROM payments; SELECT id, parent_id FROM comments""")
    assert left.splitlines() == ["2|NULL", "Shared Road", "FF02", "2", "3|NULL"]


def test_the_mirror_copies_every_drafted_type_and_runs_the_erasure(server, tmp_path):
    database = server.create(SHOP)
    draft(server.url(database), tmp_path, "--app", "app-us", "--erase", "users.avatar=unrelated")
    with engines.running_mirror(server, database, tmp_path) as mirror:
        mirror.settle()
        client = mirror.server.client("app-us")
        export = client.call("GET", "/v1/subjects/1/export").body.decode()
        assert all(value in export for value in ("18446744073709551615", "1990-00-00", "Own Road", "ff01", "198.51.100.1"))
        assert client.call("DELETE", "/v1/subjects/1").status == 200
        mirror.wait(lambda status: status["outcomes"])
        assert server.sql("SELECT ID FROM users; SELECT street FROM addresses", database).splitlines() == ["2", "Shared Road"]


def test_the_mirror_copies_the_texts_of_binary_tables(server, tmp_path):
    database = server.create("""
        CREATE TABLE users (id int PRIMARY KEY, email varbinary(99), kind enum('BITMAP', 'AUDIO'), flags set('red', 'blue'),
                            actor_name varbinary(99), email_authenticated binary(14)) CHARSET binary;
        INSERT INTO users VALUES (1, 'ida@example.org', 'BITMAP', 'red,blue', 'Ida Berg', '20260102030405'),
                                 (2, 'cem@example.org', NULL, NULL, 'Cem', NULL)""")
    draft(server.url(database), tmp_path, "--app", "app-us")
    with engines.running_mirror(server, database, tmp_path) as mirror:
        mirror.settle()
        export = mirror.server.client("app-us").call("GET", "/v1/subjects/1/export").body.decode()
        assert all(value in export for value in ("ida@example.org", "BITMAP", "red,blue", "Ida Berg", "2026-01-02T03:04:05"))


def test_a_text_is_not_compared_with_a_number_and_binary_ids_are_hexadecimal(server, tmp_path):
    database = server.create("""
        CREATE TABLE users (id int PRIMARY KEY, email text); INSERT INTO users VALUES (0, 'a@example.org'), (2, 'b@example.org');
        CREATE TABLE notes (id int PRIMARY KEY, writer varchar(9)); INSERT INTO notes VALUES (1, '0'), (2, 'guest'), (3, '2'), (4, '2abc')""")
    draft(server.url(database), tmp_path, "--owner", "notes.writer=users.id")
    for person, left in ((0, "2 3 4"), (2, "1 2 4")):
        assert after_erasure(server, database, drafted_statements(tmp_path), person, "SELECT id FROM notes").split() == left.split()
    database = server.create("""
        CREATE TABLE users (id binary(2) PRIMARY KEY, email text); INSERT INTO users VALUES (0xab01, 'a@example.org'), (0xab02, 'b@example.org');
        CREATE TABLE posts (id int PRIMARY KEY, user_id binary(2) NOT NULL, FOREIGN KEY (user_id) REFERENCES users (id));
        INSERT INTO posts VALUES (1, 0xab01), (2, 0xab02)""")
    assert draft(server.url(database), tmp_path)[1]["posts"]["subject"] == "lower(hex(t.user_id))"
    assert after_erasure(server, database, drafted_statements(tmp_path), "ab01", "SELECT id FROM posts") == "2"


def test_an_id_that_ignores_case_is_read_from_the_table_of_people(server, tmp_path):
    database = server.create("""
        CREATE TABLE users (login varchar(9) PRIMARY KEY, email text); INSERT INTO users VALUES ('ida', 'a@example.org');
        CREATE TABLE posts (id int PRIMARY KEY, user_login varchar(9), FOREIGN KEY (user_login) REFERENCES users (login));
        INSERT INTO posts VALUES (1, 'IDA')""")
    assert draft(server.url(database), tmp_path)[1]["posts"]["subject"] == "t1.login"


def test_the_answers_give_the_sql_and_only_they_declare_a_table_unrelated(server, tmp_path):
    database = server.create("""
        CREATE TABLE users (id int PRIMARY KEY, email text) ENGINE = MyISAM; CREATE TABLE counters (n int); CREATE TABLE settings (n int);
        CREATE TABLE posts (id int PRIMARY KEY, user_id int, body text); CREATE TABLE comments (id int PRIMARY KEY, user_id int NOT NULL, body text);
        CREATE TABLE invoices (id int PRIMARY KEY, user_id int, total int); INSERT INTO users VALUES (7, 'a@example.org'), (8, 'b@example.org');
        INSERT INTO posts VALUES (1, 7, 'a'), (2, 8, 'b'); INSERT INTO comments SELECT * FROM posts; INSERT INTO invoices VALUES (1, 7, 5)""")
    output, mapped = draft(server.url(database), tmp_path)
    assert "--erase TABLE=delete" in output and mapped["invoices"]["after-erasure"] == "undecided"
    assert "decide what an erasure does" in run("mirror", "preview", 7, cwd=tmp_path, check=False).stderr
    (tmp_path / "answers").write_bytes(b"\xef\xbb\xbf# Mine\r\nposts = delete\r\n\r\ncomments=detach\r\ninvoices=keep\r\n")
    _, mapped = draft(server.url(database), tmp_path, "--erase", "answers", "--erase", "counters=unrelated")
    assert [mapped[name].get("after-erasure") for name in ("posts", "comments", "invoices")] == [None, "kept", "kept"]
    assert yaml.safe_load((tmp_path / "mirror.yaml").read_text())["ignore-tables"] == ["counters"]
    left = "SELECT group_concat(user_id) FROM posts UNION ALL SELECT min(user_id) FROM comments UNION ALL SELECT user_id FROM invoices"
    assert after_erasure(server, database, drafted_statements(tmp_path), 7, left).split() == ["8", "0", "7"]
    wrong = run("agreement", "new", server.url(database), "--country", "DE", "--force", "--erase", "posts=drop", cwd=tmp_path, check=False)
    assert wrong.returncode == 2 and "expected TABLE=delete" in wrong.stderr


def test_text_that_is_not_unicode_needs_an_answer_and_names_in_bytes_are_text(server, tmp_path):
    url = server.url(server.create("CREATE TABLE users (id int PRIMARY KEY, email varbinary(99), city text CHARSET latin1)"))
    assert "users.city: not Unicode" in draft(url, tmp_path)[0]
    output, mapped = draft(url, tmp_path, "--encoding", "utf-8")
    assert "not Unicode" not in output
    assert mapped["users"]["fields"] == {name: f"convert(cast(t.{name} as binary) using utf8mb4)" for name in ("email", "city")}


def test_import_and_its_options_are_refused_without_the_password(server, tmp_path):
    url = server.url(server.create("CREATE TABLE users (id int PRIMARY KEY, email text)"))
    new = ("agreement", "new", "--country", "DE")
    for words, advice in ((("import", "users", url), "holdfast mirror run"), ((*new, url, "--script", "x.sh"), "--script: omit"),
                          ((*new, url, "--schema", "x"), "--schema: omit"), ((*new, url, "a.csv"), "one postgres:// or mysql:// URL"),
                          ((*new, url.replace("root", "nobody")), "cli.mysql.login"), ((*new, url + "?tls=1"), "cli.mysql.url")):
        done = run(*words, cwd=tmp_path, check=False)
        assert done.returncode != 0 and advice in done.stderr and PASSWORD not in done.stdout + done.stderr, done.stderr
    assert not list(tmp_path.iterdir())


def test_a_confined_apps_mapping_names_its_container(server, tmp_path):
    database = server.create("CREATE TABLE users (id int PRIMARY KEY, email text, is_admin bool)")
    (tmp_path / "agreement.yaml").write_text(AGREEMENT)
    run("agreement", "new", server.url(database), "--into", "agreement.yaml", "--container", "db", cwd=tmp_path)
    assert yaml.safe_load((tmp_path / "mirror.yaml").read_text())["source"] == f"mysql://db/{database}"
    assert "UPDATE users t SET is_admin = 0 WHERE t.id = $1" in (tmp_path / "mirror.yaml").read_text()


def test_every_key_word_of_the_server_can_name_a_column(server, tmp_path):
    words = sorted({word.lower() for word in server.sql("SELECT word FROM information_schema.keywords").split() if word.isidentifier()} - {"id"})
    tables = (f"CREATE TABLE part{at} (id int PRIMARY KEY, user_id int, {', '.join(f'`{word}` tinyint' for word in words[at:at + 190])});"
              for at in range(0, len(words), 190))
    database = server.create("CREATE TABLE users (id int PRIMARY KEY, email text);" + "".join(tables))
    mapped = draft(server.url(database), tmp_path)[1]
    # A table's name is quoted by the same rule, and has no dot before it.
    names = {sql.removeprefix("t.") for each in mapped.values() for sql in each["fields"].values()}
    assert len(names) > len(words)
    server.sql("".join(f"DROP TEMPORARY TABLE IF EXISTS {name};" for name in names), database)


@engines.needs("postgres")
@pytest.mark.parametrize("seed", engines.seeds(3))
def test_an_erasure_that_works_in_postgresql_leaves_the_same_rows(server, postgres, tmp_path, seed):
    schema, outcomes = Schema(seed), []
    everything = ";".join(f"SELECT * FROM {table.name}" for table in schema.tables)
    for engine in (postgres, server):
        database = engine.create(schema.sql(engine is server))
        draft(engine.url(database), tmp_path)
        outcomes.append([])
        for statements in (drafted_statements(tmp_path), drafted_statements(tmp_path, uncomment=True)):
            for person in schema.people.rows:
                try:
                    left = after_erasure(engine, database, statements, person.values["id"], everything)
                    outcomes[-1].append(set(left.replace("NULL", "").splitlines()))
                except AssertionError as error:
                    assert "foreign key" in str(error)
                    outcomes[-1].append(None)
    for expected, found in zip(*outcomes):
        assert expected is None or found == expected, f"see {tmp_path}"
