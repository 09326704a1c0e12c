"""Work in a mirrored app that must not repeat for each person or table. Times are CPU seconds of the mirror, the server and the database."""
import contextlib
import importlib
import json
import os
import pathlib
import re
from collections.abc import Iterator
from typing import Any

from machine import scaled
from rows.mirror import SETTINGS, mirroring
from rows.mirror_copy import cpu_until_ready, seconds_until, status
from rows.postgres_import import Postgres
from rows.snapshot_costs import cpu_seconds

harness: Any = importlib.import_module("holdfast")  # Of the tests, which have no types.
mariadb: Any = importlib.import_module("mariadb")

NEEDS = ("postgresql-15", "mariadb-server-core", "mariadb-client")
PEOPLE = scaled(50_000, "BATCH_PEOPLE", least=2500)
MEMBERS, TABLES, LEAVING = PEOPLE // 10, scaled(1200, "BATCH_TABLES"), 100
WORDPRESS = pathlib.Path(__file__).parents[2] / "examples/wordpress"
SHOP = """
CREATE TABLE users (id int PRIMARY KEY, email varchar(99), about text);
CREATE TABLE orders (id int PRIMARY KEY, buyer int, at {instant} NULL, scans text); CREATE INDEX by_buyer ON orders (buyer);
INSERT INTO users SELECT seq, concat('u', seq, '@example.org'), 'Hello' FROM {numbers};
INSERT INTO orders SELECT seq, seq, '2026-03-01 12:00:00', concat('["', seq, '-s.jpg", "', seq, '-m.jpg"]') FROM {numbers};
"""
SHOP_MAPPING = """
ignore-tables: [orders.scans]
collections:
  users: {table: users, subject: t.id, people: {erase: {sql: [DELETE FROM orders WHERE buyer = $1, DELETE FROM users WHERE id = $1]}}}
  orders: {table: orders, subject: t.buyer, key: t.id}
"""
# The columns that the mapping reads, with WordPress's indexes. A member has a post, its revision, a picture in three sizes, and two comments.
SITE = """
CREATE TABLE wp_users (ID bigint unsigned PRIMARY KEY, user_login varchar(60), user_nicename varchar(50), display_name varchar(250),
  user_email varchar(100), user_url varchar(100), KEY (user_login), KEY (user_nicename), KEY (user_email));
CREATE TABLE wp_usermeta (umeta_id serial, user_id bigint unsigned, meta_key varchar(255), meta_value longtext, KEY (user_id), KEY (meta_key(191)));
CREATE TABLE wp_posts (ID serial, post_author bigint unsigned, post_parent bigint unsigned, post_type varchar(20), post_status varchar(20),
  post_title text, post_content longtext, post_excerpt text, KEY (post_type, post_status, ID), KEY (post_parent), KEY (post_author));
CREATE TABLE wp_postmeta (meta_id serial, post_id bigint unsigned, meta_key varchar(255), meta_value longtext, KEY (post_id), KEY (meta_key(191)));
CREATE TABLE wp_comments (comment_ID serial, user_id bigint unsigned, comment_author tinytext, comment_author_email varchar(100),
  comment_author_url varchar(200), comment_author_IP varchar(100), comment_agent varchar(255), comment_content text, KEY (comment_author_email(10)));
CREATE TABLE wp_commentmeta (meta_id serial, comment_id bigint unsigned, meta_key varchar(255), meta_value longtext, KEY (comment_id));
CREATE TABLE wp_term_taxonomy (term_taxonomy_id serial, count bigint);
CREATE TABLE wp_term_relationships (object_id bigint unsigned, term_taxonomy_id bigint unsigned, PRIMARY KEY (object_id, term_taxonomy_id),
  KEY (term_taxonomy_id));
INSERT INTO wp_users SELECT seq, concat('member', seq), concat('member', seq), concat('Member ', seq), concat('u', seq, '@example.org'), ''
  FROM seq_1_to_MEMBERS;
INSERT INTO wp_usermeta SELECT NULL, ID, 'wp_capabilities', 'a:1:{s:6:"author";b:1;}' FROM wp_users;
INSERT INTO wp_usermeta SELECT NULL, ID, 'description', 'Hello' FROM wp_users;
INSERT INTO wp_posts SELECT 3 * ID + seq, ID, IF(seq, 3 * ID, 0), ELT(seq + 1, 'post', 'revision', 'attachment'), IF(seq, 'inherit', 'publish'),
  'A title', REPEAT('Some words. ', 20), '' FROM wp_users, seq_0_to_2;
INSERT INTO wp_postmeta SELECT NULL, ID, '_edit_last', post_author FROM wp_posts WHERE post_type <> 'attachment';
INSERT INTO wp_postmeta SELECT NULL, ID, '_wp_attached_file', concat('2026/', post_author, '.jpg') FROM wp_posts WHERE post_type = 'attachment';
INSERT INTO wp_postmeta SELECT NULL, ID, '_wp_attachment_metadata', REPLACE(REPLACE(
  'a:1:{s:5:"sizes";a:2:{s:5:"small";a:1:{s:4:"file";s:#:"?-s.jpg";}s:6:"medium";a:1:{s:4:"file";s:#:"?-m.jpg";}}}',
  '?', post_author), '#', length(post_author) + 6) FROM wp_posts WHERE post_type = 'attachment';
INSERT INTO wp_comments SELECT NULL, ID, display_name, user_email, '', '192.0.2.1', 'Firefox', 'Well said.' FROM wp_users, seq_1_to_2;
INSERT INTO wp_commentmeta SELECT NULL, comment_ID, 'rating', '5' FROM wp_comments WHERE comment_ID % 4 = 0;
INSERT INTO wp_term_relationships SELECT ID, 1 + post_author % 50 FROM wp_posts WHERE post_type = 'post';
INSERT INTO wp_term_taxonomy SELECT term_taxonomy_id, count(*) FROM wp_term_relationships GROUP BY 1;
ANALYZE TABLE wp_users, wp_usermeta, wp_posts, wp_postmeta, wp_comments, wp_commentmeta, wp_term_relationships;
""".replace("MEMBERS", str(MEMBERS))


@contextlib.contextmanager
def mirrored(folder: pathlib.Path, engine: Any, schema: str, mapping: str, edit: Any = mirroring.with_shop) -> Iterator[Any]:
    """Yields a mirror that has not started."""
    folder.mkdir()
    server = harness.Holdfast(folder).start(adopt=False)
    app = mirroring.Mirror(server, folder / "mirror.yaml")
    try:
        server.adopt(edit=edit)
        app.postgres, app.database = engine, engine.create(schema)
        app.mapping.write_text(f"mirror: 1\nsource: {engine.url(app.database)}\nname: {app.database}\nerasures-per-hour: 1000\n{mapping}")
        yield app
    finally:
        app.kill()
        server.stop()


def shop_sql(engine: Any, people: int) -> str:
    if isinstance(engine, Postgres):
        return SHOP.format(instant="timestamptz", numbers=f"generate_series(1, {people}) seq") + "VACUUM ANALYZE;"
    return SHOP.format(instant="timestamp", numbers=f"seq_1_to_{people}") + "ANALYZE TABLE users, orders;"


def write_files(folder: pathlib.Path, people: int, endings: tuple[str, ...]) -> None:
    folder.mkdir(parents=True)
    for person in range(1, people + 1):
        for ending in endings:
            (folder / f"{person}{ending}").touch()


def erasure_cpu(app: Any, people: range) -> float:
    """From the request until the mirror has checked them all. The mirror's restart ends the rest after an earlier search."""
    app.kill()
    cpu_until_ready(app)
    ended, ids = sum(status(app)["outcomes"].values()), app.mapping.with_name("leaving.txt")
    ids.write_text("".join(f"{person}\n" for person in people))
    pids = (app.process.pid, app.server.process.pid, app.postgres.process.pid)
    before = cpu_seconds(*pids)
    app.server.cli("erase", "--from", ids, "--yes", profile="oracle")
    seconds_until(app, lambda: sum(status(app)["outcomes"].values()) == ended + len(people))
    assert "not-checked" not in status(app)["outcomes"], status(app)
    return float(cpu_seconds(*pids) - before)


def measure_erasures(bench: Any, name: str, what: str, app: Any, people: int) -> None:
    """The people are spread over the table."""
    bench.say(f"erasures in {what}")
    erasure_cpu(app, range(people, people + 1))  # The first one also pays for what the first copy has left to do.
    one, many = erasure_cpu(app, range(1, 2)), erasure_cpu(app, range(2, people, people // LEAVING)[:LEAVING])
    bench.table.row(f"mirror_erase_{name}", f"erasing {LEAVING} of {people:,} people in {what}", "CPU s", [many], "erasing one", [one], reach=3,
                    less=True)


def measure_shop(bench: Any, name: str, what: str, engine: Any) -> None:
    with mirrored(bench.folder / f"batch-{name}", engine, shop_sql(engine, PEOPLE), SHOP_MAPPING) as app:
        bench.table.row(f"mirror_first_{name}", f"the first copy of {PEOPLE:,} people with two rows each from {what}", "CPU s",
                        [cpu_until_ready(app)], less=True)
        measure_erasures(bench, name, what, app, PEOPLE)


def measure_lists(bench: Any, postgres: Any) -> None:
    people, uploads = PEOPLE // 2, bench.folder / "batch-uploads"
    write_files(uploads, people, ("-s.jpg", "-m.jpg"))
    mapping = SHOP_MAPPING.replace("ignore-tables: [orders.scans]", f"stores: {{disk: {{folder: {uploads}}}}}").replace(
        "key: t.id}", "key: t.id, files: {scans: {store: disk, list: t.scans}}}")
    with mirrored(bench.folder / "batch-lists", postgres, shop_sql(postgres, people), mapping) as app:
        measure_erasures(bench, "lists", "PostgreSQL with a file list each", app, people)
    assert len(list(uploads.iterdir())) == 2 * (people - LEAVING - 2)


def with_wordpress(text: str) -> str:
    """The tests' agreement has a collection 'profile' too."""
    collections = (WORDPRESS / "agreement.yaml").read_text().partition("\ncollections:")[2].partition("\nworkloads:")[0]
    collections = collections.replace("wordpress-us", "app-us").replace("  profile:", "  settings:")
    return str(mirroring.with_mirror(text)).replace("\nflows:\n", collections + "\nflows:\n")


def measure_wordpress(bench: Any, server: Any) -> None:
    uploads = bench.folder / "batch-media"
    write_files(uploads / "2026", MEMBERS, (".jpg", "-s.jpg", "-m.jpg"))
    mapping = re.sub(r"(?m)^(mirror|source):.*|, copy-to: content", "", (WORDPRESS / "mirror.yaml").read_text())
    mapping = mapping.replace("/var/lib/wordpress/wp-content/uploads", str(uploads)).replace("  profile:", "  settings:")
    with mirrored(bench.folder / "batch-wordpress", server, SITE, mapping, with_wordpress) as app:
        measure_erasures(bench, "wordpress", "the WordPress example", app, MEMBERS)
        left = MEMBERS - LEAVING - 2
        assert server.sql("SELECT sum(count), (SELECT count(*) FROM wp_postmeta) FROM wp_term_taxonomy", app.database) == f"{left}|{4 * left}"
    assert len(list((uploads / "2026").iterdir())) == 3 * left


def search_cpu(bench: Any, postgres: Any, tables: int) -> float:
    """Each table has a text, and links to the orders and to its predecessor without foreign keys."""
    names = ["".join(chr(97 + number // 26 ** place % 26) for place in range(3)) + "x" for number in range(tables)]
    schema = shop_sql(postgres, 10) + "".join(
        f"CREATE TABLE {name}s (id int PRIMARY KEY, order_id int, {earlier}_id int, body text); INSERT INTO {name}s VALUES (1, 2, 1, 'Hello');"
        for name, earlier in zip(names, ["size", *names]))
    with mirrored(bench.folder / f"batch-{tables}", postgres, schema + "ANALYZE;", SHOP_MAPPING) as app:
        before, own = cpu_seconds(postgres.process.pid), os.times()
        shown = json.loads(app.server.cli("mirror", "preview", 1, app.mapping, "--residue", "--json").stdout)
        assert not shown["unsearched"], shown
        return float(cpu_seconds(postgres.process.pid) - before + sum(os.times()[2:4]) - sum(own[2:4]))


def measure(bench: Any) -> None:
    with Postgres(SETTINGS) as postgres:
        measure_shop(bench, "postgres", "PostgreSQL", postgres)
        measure_lists(bench, postgres)
        many, few = (search_cpu(bench, postgres, tables) for tables in (TABLES, TABLES // 10))
        bench.table.row("mirror_residue_tables", f"a search for residue in {TABLES:,} tables", "CPU s", [many], f"in {TABLES // 10:,}", [few],
                        reach=12, less=True)
    with mariadb.MariaDB("--innodb-buffer-pool-size=256M") as server:
        measure_shop(bench, "mariadb", "MariaDB", server)
        measure_wordpress(bench, server)
