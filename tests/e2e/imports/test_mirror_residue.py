"""The search for residue: column types, privileges, bad bytes and migrations."""
import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from holdfast import Holdfast
from mirroring import SETTINGS, Shop
from postgres import MISSING, Postgres

pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")


@pytest.fixture(scope="module")
def shared_shop(tmp_path_factory):
    server, options = Holdfast(tmp_path_factory.mktemp("residue")), "TEMPLATE template0 ENCODING 'SQL_ASCII' LOCALE 'C'"
    with Postgres(SETTINGS) as postgres, Shop(postgres, server, options) as one:
        one.sql("UPDATE users SET about = '+14155552671' WHERE id = 1; ALTER ROLE mirror SET log_statement = 'all'")
        one.edit("    subject: t.id\n", "    subject: t.id\n    distinctive: [t.email, t.about]\n")
        yield one


@pytest.fixture
def shop(shared_shop):
    shared_shop.sql("DROP SCHEMA IF EXISTS s, closed CASCADE; CREATE SCHEMA s; GRANT USAGE ON SCHEMA s TO mirror")
    return shared_shop


def search(shop):
    shown = json.loads(shop.server.cli("mirror", "preview", 1, shop.mapping, "--residue", "--json").stdout)
    return {f"{each['table']}.{each['column']}": each["rows"] for each in shown["residue"] if not each["mapped"]}, shown["unsearched"]


def test_every_kind_of_text_is_searched_and_no_value_reaches_the_database(shop):
    shop.sql(r"""
        SET search_path = s; CREATE EXTENSION citext; CREATE EXTENSION hstore; CREATE DOMAIN list AS citext[]; CREATE DOMAIN nested AS list;
        CREATE TABLE "A b" ("T" text, v varchar(40), c char(40), i citext, j json, b jsonb[], x xml, h hstore, d nested, near text);
        INSERT INTO "A b" VALUES (E'caf\xe9\tu1@example.org', '(415) 555-2671', '?to=u1%40example.org', 'U1@Example.org',
            '"u1\u0040example.org"', ARRAY['"Hi\nu1@example.org"'::jsonb], '<to>u1@example.org</to>', 'to=>u1@example.org',
            '{u1@example.org,u1@example.org}', 'lu1@example.org u1@example.org.uk');
        CREATE TABLE parts (n int, t text) PARTITION BY LIST (n);
        CREATE TABLE part_1 PARTITION OF parts FOR VALUES IN (1); CREATE TABLE part_2 PARTITION OF parts DEFAULT;
        INSERT INTO parts SELECT id, 'u1@example.org' FROM public.users;
        CREATE TABLE parent (t text); CREATE TABLE child () INHERITS (parent); INSERT INTO child VALUES ('u1@example.org');
        CREATE MATERIALIZED VIEW stored AS TABLE child; CREATE MATERIALIZED VIEW unfilled AS TABLE child WITH NO DATA;
        CREATE VIEW shown AS TABLE child; GRANT SELECT ON ALL TABLES IN SCHEMA s TO mirror""")
    assert search(shop) == ({**{f's."A b".{column}': 1 for column in "Tvcijbxhd"}, "s.parts.t": 10, "s.child.t": 1, "s.stored.t": 1}, [])
    log = (shop.postgres.folder / "log").read_text()
    assert "s.stored" in log and "example.org" not in log and "5552671" not in log


def test_what_the_role_cannot_read_is_listed(shop):
    shop.sql("""
        SET search_path = s; CREATE TABLE denied AS SELECT email FROM public.users; CREATE TABLE numbers (n int);
        CREATE TABLE half AS SELECT email, email AS secret FROM denied; GRANT SELECT (email) ON half TO mirror;
        CREATE TABLE guarded AS TABLE denied; ALTER TABLE guarded ENABLE ROW LEVEL SECURITY;
        CREATE SCHEMA closed; CREATE TABLE closed.mails AS TABLE denied;
        CREATE TABLE parts (t text) PARTITION BY LIST (t); CREATE TABLE part PARTITION OF parts DEFAULT; INSERT INTO parts TABLE denied;
        GRANT SELECT ON guarded, closed.mails, parts TO mirror""")
    assert search(shop) == ({"s.half.email": 1, "s.parts.t": 1}, ["closed.mails", "s.denied", "s.guarded", "s.half.secret"])


def test_a_migration_during_the_search_loses_no_match(shop):
    shop.sql("""CREATE TABLE s.first AS SELECT email FROM users; CREATE TABLE s.renamed AS TABLE s.first;
                CREATE TABLE s.dropped AS TABLE s.first; GRANT SELECT ON ALL TABLES IN SCHEMA s TO mirror""")
    with ThreadPoolExecutor() as pool:
        migration = pool.submit(shop.sql, """
            BEGIN; ALTER TABLE s.renamed RENAME email TO address;
            CREATE TABLE s.moved AS TABLE s.dropped; GRANT SELECT ON s.moved TO mirror; DROP TABLE s.dropped;
            DO $$BEGIN WHILE NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted) LOOP PERFORM pg_sleep(0.01); END LOOP; END$$; COMMIT""")
        shop.server.wait_for(lambda: shop.sql("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"))
        assert search(shop) == ({"s.first.email": 1, "s.renamed.address": 1, "s.moved.email": 1}, [])
        migration.result()


def test_a_link_is_an_orphan_only_if_no_table_of_that_name_has_its_row(shop):
    shop.sql("".join(f"""CREATE TABLE s.{tenant}_orders (id int PRIMARY KEY); INSERT INTO s.{tenant}_orders VALUES ({row});
                         CREATE TABLE s.{tenant}_notes (order_id int, body text); INSERT INTO s.{tenant}_notes VALUES ({link}, 'Hello');"""
                     for tenant, row, link in (("a", 21, 24), ("b", 22, 22), ("c", 23, 99), ("d", 24, 2)))
             + "GRANT SELECT ON ALL TABLES IN SCHEMA s TO mirror")
    shop.start().wait()
    shop.sql("DELETE FROM follows; DELETE FROM lines WHERE order_id = 9; UPDATE users SET friend = NULL; DELETE FROM users WHERE id = 9")
    gaps = shop.wait(lambda status: status["outcomes"])["gaps"]
    assert [gap.split()[0] for gap in gaps if "names deleted rows" in gap] == ["s.c_notes.order_id"]
