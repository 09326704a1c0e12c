"""holdfast import from a live PostgreSQL: values, repeated runs, erased people, failures and passwords."""
import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess

import pytest

from holdfast import BINARY, HANG_SECONDS, Holdfast, disclose, run
from postgres import CHINOOK, MISSING, PASSWORD, Postgres
from test_import_references import with_members

pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")

TYPES = {"txt": "text", "raw": "raw text", "int": "integer", "dec": "decimal", "flt": "float", "flag": "boolean", "day": "date",
         "at": "time", "span": "duration", "blob": "bytes", "tags": "list of text", "doc": "json"}
PEOPLE = """CREATE TABLE profile (subject text PRIMARY KEY, name text, zip text);
            CREATE TABLE views (subject text, event int, video text, at timestamptz);"""


def with_all_types(text):
    fields = "".join(f"      {name}: {{type: {kind}, category: user.content.public}}\n" for name, kind in TYPES.items())
    gives = ", ".join(f"{name}: clear" for name in TYPES)
    text = with_members(text)
    text = text.replace("flows:\n", "  notes:\n    from: [app-us]\n    key: id\n    keep: 5y\n    fields:\n"
                                    "      about: {sees: all, type: subject, category: user.social, on-erasure: blank}\n"
                                    "      body: {type: text, category: user.content.public}\nflows:\n")
    return text.replace("flows:\n", f"  typed:\n    from: [app-us]\n    keep: 5y\n    fields:\n{fields}flows:\n"
                                    f"  typed:\n    to: app-us\n    use: essential.service\n    gives: {{typed: {{{gives}}}}}\n")


@pytest.fixture(scope="module")
def postgres():
    # Defaults that would each change how a value is written.
    with Postgres("DateStyle = 'German, DMY'\nTimeZone = 'Asia/Kolkata'\nextra_float_digits = -3\nbytea_output = escape\n"
                  "IntervalStyle = sql_standard\nclient_encoding = LATIN1") as one:
        yield one


@contextlib.contextmanager
def new_server(folder):
    one = Holdfast(folder).start(adopt=False)
    try:
        one.adopt(edit=with_all_types)
        one.adopted = True
        yield one
    finally:
        one.stop()


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with new_server(tmp_path_factory.mktemp("holdfast")) as one:
        yield one


class Job:
    """A database and a state folder of the test's own."""

    def __init__(self, server, postgres, folder):
        self.server, self.postgres, self.state, self.database = server, postgres, folder / "state", postgres.create(PEOPLE)
        self.url = postgres.url(self.database)

    def sql(self, script):
        return self.postgres.sql(script, self.database)

    def words(self, collection, *options, url=None):
        return ["import", collection, url or self.url, "--state", self.state, "--first-run", "--dir", self.server.dir, "--as", "app-us", *options]

    def run(self, collection, *options, code=0, url=None, **more):
        done = run(*self.words(collection, "--json", *options, url=url), check=False, **more)
        assert done.returncode == code, done.stdout + done.stderr
        assert PASSWORD not in done.stdout + done.stderr
        return {**json.loads(done.stdout or "{}"), **(json.loads(done.stderr.splitlines()[-1]) if '{"error"' in done.stderr else {})}

    def read(self, subject, flow="account", collection="profile"):
        answer = disclose(self.server.client("app-us"), flow, subject)
        return answer.json()[collection] if answer.status == 200 else answer.status

    def erase(self, subject):
        self.server.cli("erase", subject, "--yes")


@pytest.fixture
def job(server, postgres, tmp_path):
    return Job(server, postgres, tmp_path)


def counts(summary, *names):
    return tuple(summary[name] for name in names)


def test_values_are_read_by_their_types(job):
    job.sql("CREATE TYPE mood AS ENUM ('ok'); CREATE DOMAIN amount AS numeric(38, 20);")
    cases = [
        ("txt", "''", ""), ("txt", "NULL::text", None), ("txt", "'NULL'", "NULL"), ("txt", r"'\N'", r"\N"), ("txt", "'''02134'", "'02134"),
        ("txt", "'ab'::char(5)", "ab"), ("txt", "' Zoë \"東\", '::varchar", ' Zoë "東", '), ("txt", "'ok'::mood", "ok"), ("txt", "true", "true"),
        ("txt", "'A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11'::uuid", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"), ("txt", "'10.0.0.1'::inet", "10.0.0.1"),
        ("raw", r"E'a\tb\r\n\\\b'", "a\tb\r\n\\\b"), ("int", "(-9223372036854775808)::bigint", -2**63), ("int", "12.000", 12),
        ("dec", "1.234::amount", "1.234"), ("dec", "1234567.5::money", "1234567.5"), ("dec", "1e-7::float8", "0.0000001"),
        ("flt", "0.1::float8 + 0.2", 0.1 + 0.2), ("flag", "false", False), ("flag", "1", True),
        ("day", "'1790-04-01'::date", "1790-04-01"), ("day", "'1962-02-18'::timestamp", "1962-02-18"),
        ("day", "'1990-04-01 00:00+02'::timestamptz", "1990-04-01"), ("day", "'14 March 1990'", "1990-03-14"),
        ("at", "'2026-01-02 03:04:05.678901+01'::timestamptz", "2026-01-02T02:04:05.678Z"),
        ("at", "'2026-07-02 03:04:05'::timestamp", "2026-07-02T01:04:05.000Z"), ("span", "'1 day 1.5 seconds'::interval", 86401.5),
        ("blob", r"'\x00ff'::bytea", "AP8="), ("blob", "''::bytea", ""), ("tags", "ARRAY['a,b', 'NULL', '', '\"']", ["a,b", "NULL", "", '"']),
        ("tags", "'{}'::int[]", []), ("doc", "'{\"a\": [1, null]}'::jsonb", {"a": [1, None]}), ("doc", "'null'::json", None),
        ("doc", "ARRAY[[1, 2], [3, NULL]]", [[1, 2], [3, None]]),
    ]
    # One row takes the next case of every field.
    by_field = {name: [case for case in cases if case[0] == name] for name in TYPES}
    for number in range(max(map(len, by_field.values()))):
        row = [each[number] for each in by_field.values() if number < len(each)] + ([] if number < 2 else [("int", "7", 7)])
        columns = ", ".join(f'{sql} AS "{name}"' for name, sql, _ in row)
        job.run("typed", "--query", f"SELECT 'Total {number}' AS subject, {columns} -- a comment", "--timezone", "Europe/Berlin")
        stored = job.read(f"Total {number}", "typed", "typed")
        assert {name: stored.get(name) for name, _, _ in row} == {name: value for name, _, value in row}


def test_values_that_do_not_fit_are_rejected_with_their_place(job, tmp_path):
    job.sql("""CREATE TABLE typed (subject text, "dec" numeric, flt float8, day timestamp, at timestamptz, span interval, tags text[]);
               INSERT INTO typed (subject, "dec") VALUES ('b1', 'NaN'), ('b2', 1e30), (NULL, 1), ('fine', 1), ('fine', 2);
               INSERT INTO typed (subject, flt, day, at, span) VALUES ('b3', 'Infinity', '2020-01-01 10:00', 'infinity', '1 month');
               INSERT INTO typed (subject, day, tags) VALUES ('b4', '0044-03-15 BC', NULL), ('b5', NULL, '{a,NULL}');""")
    for options in (["--dry-run"], []):
        summary = job.run("typed", "--rejects", tmp_path / "rejects", *options, code=1)
        assert counts(summary, "rows", "accepted", "rejected") == (8, 1, 7) and summary["source"]["counts_match"]
        rejects = [json.loads(line) for line in (tmp_path / "rejects").read_text().splitlines()]
        found = {(job.sql(f"SELECT subject FROM typed WHERE ctid = '{each['ctid']}'"), each["field"]) for each in rejects}
        assert found == {("b1", "dec"), ("b2", "dec"), ("", "subject"), ("fine", "subject"), ("b3", "flt"), ("b3", "day"), ("b3", "at"),
                         ("b3", "span"), ("b4", "day"), ("b5", "tags")}
        assert job.state.exists() == (not options)
    job.sql("""UPDATE typed SET "dec" = 3 WHERE subject = 'b2'""")
    assert counts(job.run("typed", code=1), "accepted", "unchanged", "rejected") == (1, 1, 6)


@pytest.mark.parametrize("query, code", [
    ("SELECT 1 AS subject, localtimestamp AS at", "cli.import.timezone"), ("SELECT 1 AS subject, '1'::bytea AS txt", "cli.import.type"),
    ("SELECT 1 AS id", "cli.import.column"), ("SELECT 1 AS subject, 2 AS other", "cli.import.field"),
    ("SELECT 1 AS subject; COMMIT; DROP TABLE profile", "cli.postgres.query"), ("DELETE FROM profile RETURNING subject", "cli.postgres.query"),
    ("SELECT 1 AS subject, name::int AS int FROM profile", "cli.postgres.value")])
def test_an_unfit_query_is_refused(job, query, code):
    job.sql("INSERT INTO profile VALUES ('q1', 'Confidential')")
    error = job.run("typed", "--query", query, code=2)["error"]
    assert error["code"] == code and "Confidential" not in str(error)
    assert job.sql("SELECT count(*) FROM profile") == "1"


def test_other_encodings(job):
    script = r"CREATE TABLE profile (subject text, name text); INSERT INTO profile VALUES ('latin', E'Zo\xeb')"
    latin, undeclared = (job.postgres.url(job.postgres.create(script, f"ENCODING '{name}' LOCALE 'C' TEMPLATE template0"))
                         for name in ("LATIN1", "SQL_ASCII"))
    assert job.run("profile", url=latin)["created"] == 1 and job.read("latin")["name"] == "Zoë"
    advice = job.run("profile", url=undeclared, code=2)["error"]["detail"].split("as in ")[1]
    assert job.run("profile", "--query", f"SELECT subject, {advice} AS name FROM profile", url=undeclared)["unchanged"] == 1


def test_a_database_on_another_host_needs_tls(job):
    remote = job.url.replace("127.0.0.1", "0.0.0.0")  # Linux connects this to loopback, but its name does not say so.
    assert "sslmode=disable" in job.run("profile", url=remote, code=3)["error"]["detail"]
    assert job.run("profile", url=remote + "?sslmode=disable")["rows"] == 0


def test_another_run_sends_only_changes(job):
    job.sql("""INSERT INTO profile VALUES ('c1', 'Ann', '1'), ('c2', 'Bob', '2'), ('c3', 'Cy', '3');
               INSERT INTO views VALUES ('c1', 1, 'a', now()), ('c1', 2, 'b', NULL);""")
    assert job.run("profile")["created"] == 3 and job.run("views")["created"] == 2
    job.server.deposit(job.server.client("app-us"), "c1", name="Corrected")
    again = job.run("profile")
    assert counts(again, "accepted", "unchanged") == (0, 3) and again["source"]["skipped"] == 3
    job.sql("""UPDATE profile SET zip = NULL WHERE subject = 'c2'; DELETE FROM profile WHERE subject = 'c3'; INSERT INTO profile VALUES ('c4', 'Di');
               UPDATE views SET video = 'z', at = NULL WHERE event = 1;""")
    changed = job.run("profile", code=1)
    assert counts(changed, "created", "changed", "unchanged", "emptied") == (1, 1, 1, 1) and changed["source"]["deleted"] == 1
    assert [job.read(subject)["name"] for subject in ("c1", "c2", "c3", "c4")] == ["Corrected", "Bob", "Cy", "Di"]
    assert job.read("c2").get("zip") is None and job.run("profile", code=1)["source"]["deleted"] == 0
    assert counts(job.run("views"), "changed", "unchanged", "emptied") == (1, 1, 1)
    assert sorted((view["video"], view.get("at")) for view in job.read("c1", "history", "views")) == [("b", None), ("z", None)]
    assert counts(job.run("profile", "--full", code=1), "changed", "unchanged") == (1, 2) and job.read("c1")["name"] == "Ann"


def test_a_refused_change_does_not_hold_up_the_subjects_other_rows(job):
    job.sql("""INSERT INTO profile VALUES ('n1', 'Ann'); CREATE TABLE notes (subject text, id int, about text, body text);
               INSERT INTO notes VALUES ('n1', 1, NULL, 'a'), ('n1', 2, NULL, 'b');""")
    assert job.run("profile")["created"] == 1 and job.run("notes")["created"] == 2
    job.sql("""UPDATE notes SET about = 'nobody' WHERE id = 1; UPDATE notes SET body = 'c' WHERE id = 2;
               INSERT INTO notes VALUES ('n1', 3, NULL, 'd');""")
    assert counts(job.run("notes", code=1), "created", "changed", "rejected") == (1, 1, 1)


def test_erased_people_stay_erased_and_restricted_people_restricted(job):
    job.sql("INSERT INTO profile VALUES ('erased-1', 'Ann'), ('restricted-1', 'Bob'), ('erased-early', 'Cy')")
    job.server.deposit(job.server.client("app-us"), "erased-early")
    job.erase("erased-early")
    assert counts(job.run("profile"), "created", "erased") == (2, 1)
    job.erase("erased-1")
    job.server.cli("restrict", "restricted-1")
    job.sql("UPDATE profile SET zip = '1'; INSERT INTO views VALUES ('erased-1 ', 1, 'a')")
    assert counts(job.run("profile"), "changed", "erased", "rejected") == (1, 2, 0)
    assert job.run("views")["erased"] == 1 and job.run("profile", "--full")["erased"] == 2
    assert [job.read(subject) for subject in ("erased-1", "erased-early", "restricted-1")] == [404, 404, 403]

    state = b"".join(path.read_bytes() + path.name.encode() for path in job.state.rglob("*") if path.is_file())
    assert not any(word in state for word in (b"erased-1", b"Ann", b"profile", PASSWORD.encode()))
    assert all(path.stat().st_mode & 0o077 == 0 for path in job.state.rglob("*"))

    elsewhere = ["import", "profile", job.url, "--state", job.state.parent / "empty"]
    assert "cli.import.state.missing" in job.server.cli(*elsewhere, check=False).stderr
    assert "vault.subject.unknown" in job.server.cli(*elsewhere, "--if-exists", check=False).stderr
    assert "cli.import.state.missing" in job.server.cli(*elsewhere, check=False).stderr
    assert job.run("profile", "--recreate")["created"] == 2 and job.read("erased-1")["name"] == "Ann"

    subjects = next(job.state.glob("*/subjects"))
    subjects.write_bytes(subjects.read_bytes()[:40] + b"damage" + subjects.read_bytes()[46:])
    assert job.run("profile", code=1)["error"]["code"] == "cli.import.state.damaged"


def test_after_a_restore_lost_rows_are_sent_again(postgres, tmp_path):
    with new_server(tmp_path) as server:
        job = Job(server, postgres, tmp_path)
        job.sql("INSERT INTO profile VALUES ('r1', 'Old')")
        job.run("profile")
        places = json.dumps({"directory": str(tmp_path / "records"), "keys_directory": str(tmp_path / "keys")})
        assert server.client("oracle").call("POST", "/v1/backup", places, {"Content-Type": "application/json"}).status == 204
        job.sql("UPDATE profile SET name = 'New'; INSERT INTO profile VALUES ('r2', 'Erased later')")
        job.run("profile")
        job.erase("r2")
        server.stop()
        shutil.rmtree(server.dir / "data")
        run("restore", tmp_path / "records", "--keys", tmp_path / "keys", "--to", server.dir / "data")
        server.start().settle()
        summary = job.run("profile", code=1)
        assert summary["changed"] == 1 and [error["code"] for error in summary["errors"]] == ["cli.import.doubtful"]
        assert job.read("r1")["name"] == "New" and job.read("r2") == 404

        # A new agreement version keeps the state, unless it changes the type of an imported field.
        job.sql("DELETE FROM profile WHERE subject = 'r2'")
        server.adopt(2, edit=with_all_types)
        assert job.run("profile")["source"]["skipped"] == 1
        server.adopt(3, edit=lambda text: with_all_types(text).replace("name: {type: text", "name: {type: raw text"))
        assert job.run("profile")["source"]["skipped"] == 0


def test_views_partitions_quoted_names_and_row_security(job):
    job.sql(f"""CREATE SCHEMA "Sales Dept";
        CREATE TABLE "Sales Dept"."Peo""ple" ("Id" int, "Full, Name" text, secret text) PARTITION BY HASH ("Id");
        CREATE TABLE part0 PARTITION OF "Sales Dept"."Peo""ple" FOR VALUES WITH (MODULUS 2, REMAINDER 0);
        CREATE TABLE part1 PARTITION OF "Sales Dept"."Peo""ple" FOR VALUES WITH (MODULUS 2, REMAINDER 1);
        INSERT INTO "Sales Dept"."Peo""ple" SELECT i, 'n' || i FROM generate_series(9001, 9010) i;
        CREATE MATERIALIZED VIEW frozen AS TABLE "Sales Dept"."Peo""ple"; CREATE VIEW live AS TABLE frozen;
        CREATE ROLE reader LOGIN PASSWORD '{PASSWORD}'; GRANT USAGE ON SCHEMA "Sales Dept" TO reader;
        GRANT SELECT ("Id", "Full, Name") ON "Sales Dept"."Peo""ple" TO reader;
        ALTER TABLE "Sales Dept"."Peo""ple" ENABLE ROW LEVEL SECURITY; CREATE POLICY few ON "Sales Dept"."Peo""ple" USING ("Id" < 9004);""")
    mapping = ["--subject", "id", "--map", "name=Full, Name"]
    for table in ('"Sales Dept"."Peo""ple"', 'Sales Dept.Peo"ple', "frozen", "public.live"):
        assert job.run("profile", "--table", table, *mapping)["rows"] == 10
    assert job.read("9007")["name"] == "n9007"
    assert "did you mean 'frozen'" in job.run("profile", "--table", "frozn", code=5)["error"]["detail"]
    reader, table = job.postgres.url(job.database, "reader"), ["--table", '"Sales Dept"."Peo""ple"', *mapping]
    assert job.run("profile", *table, url=reader, code=4)["error"]["code"] == "cli.postgres.row_security"
    assert job.run("profile", *table, "--row-security", url=reader, code=1)["rows"] == 3
    assert job.run("profile", url=reader, code=4)["error"]["code"] == "cli.postgres.denied"


def test_a_view_shows_what_it_shows_in_psql(job):
    job.sql("""CREATE TABLE typed AS SELECT '1990-04-01 00:00+05:30'::timestamptz AS subject, 'x' AS txt;
               CREATE VIEW shown AS SELECT subject, subject::date AS day, subject AS at, '\\x01ff'::bytea AS blob,
                   concat_ws(' / ', subject, interval '1 day', '\\x01'::bytea) AS txt FROM typed;""")
    expected = {"day": "1990-04-01", "at": "1990-03-31T18:30:00.000Z", "blob": "Af8=", "txt": job.sql("SELECT txt FROM shown")}
    assert expected["txt"].startswith("01.04.1990") and job.run("typed")["created"] == 1
    for source in (["--table", "shown"], ["--query", "TABLE shown", "--timezone", "UTC"]):
        assert job.run("typed", *source)["created"] == 0, "a time gives the same id in a table and in a view"
        stored = job.read("1990-03-31 18:30:00+00", "typed", "typed")
        assert {name: stored[name] for name in expected} == expected


def test_large_objects_are_read_or_rejected(job):
    job.sql("""CREATE DOMAIN lo AS oid; CREATE TABLE typed (subject text, raw lo, blob oid, doc oid);
               INSERT INTO typed VALUES ('lo1', lo_from_bytea(0, 'I keep bees.'), lo_from_bytea(0, '\\x00ff'), lo_from_bytea(0, '[1]')),
                   ('lo2', NULL, NULL, NULL), ('lo3', 7, NULL, NULL), ('lo4', lo_from_bytea(0, '\\xff'), NULL, NULL),
                   ('lo5', lo_from_bytea(0, repeat('x', 70000)::bytea), NULL, NULL);
               CREATE VIEW through AS TABLE typed;""")
    for source in ([], ["--table", "through"], ["--query", "TABLE typed"]):
        assert [error["code"] for error in job.run("typed", *source, code=1)["errors"]] == ["cli.import.large_object"] * 3
        stored = job.read("lo1", "typed", "typed")
        assert (stored["raw"], stored["blob"], stored["doc"]) == ("I keep bees.", "AP8=", [1])
    for column in ("blob AS int", "ARRAY[raw] AS tags"):
        assert "large objects" in job.run("typed", "--query", f"SELECT subject, {column} FROM typed", code=2)["error"]["detail"]
    assert "large objects" in job.run("typed", "--query", "SELECT 'lo6' AS subject, blob::text AS txt FROM typed LIMIT 1")["warnings"][0]


MIGRATIONS = {"rewrite": "ALTER TABLE part ALTER n TYPE bigint",
              "swap": "CREATE TABLE copy AS TABLE part; DROP TABLE part; ALTER TABLE copy RENAME TO part",
              "partition": "TRUNCATE leaf; INSERT INTO leaf VALUES ('w1', 'Ann')"}


@pytest.mark.parametrize("migration, source", [
    ("rewrite", ["--query", "SELECT subject, name FROM profile JOIN part USING (name)"]), ("rewrite", ["--table", "hidden"]),
    ("swap", ["--query", "SELECT 'w1' AS subject, name FROM part"]), ("partition", ["--query", "TABLE whole"])])
def test_a_table_that_is_rewritten_as_the_import_starts_is_read_whole(job, migration, source):
    job.sql("""INSERT INTO profile VALUES ('w1', 'Ann'); CREATE TABLE part AS SELECT 'Ann' AS name, 1 AS n;
               CREATE FUNCTION names() RETURNS SETOF text STABLE LANGUAGE plpgsql AS 'BEGIN RETURN QUERY SELECT name FROM part; END';
               CREATE VIEW hidden AS SELECT 'w1' AS subject, name FROM names() name;
               CREATE TABLE whole (subject text, name text) PARTITION BY LIST (name); CREATE TABLE leaf PARTITION OF whole DEFAULT;""")
    with subprocess.Popen(job.postgres.psql(job.database), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as migrating:
        print(f"BEGIN; {MIGRATIONS[migration]}; SELECT 1;", file=migrating.stdin, flush=True)
        migrating.stdout.readline()
        process = subprocess.Popen([BINARY, *job.words("profile", *source)], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        job.server.wait_for(lambda: job.sql("SELECT count(*) FROM pg_locks WHERE NOT granted") == "1")
        print("COMMIT;", file=migrating.stdin, flush=True)
    out, err = process.communicate(timeout=HANG_SECONDS)
    assert process.returncode == 0 and "source: 1 row" in out, out + err


def test_people_who_reference_each_other(job):
    job.sql("""CREATE TABLE members (subject text, name text, partner text);
               INSERT INTO members VALUES ('p1', 'A', 'p2 '), (U&'\\202Ap2\\202C', 'B', 'p1'),
                   ('p3', 'C', 'p4'), ('p4', 'D', 'p0'), ('p5', 'E', ' ');""")
    summary = job.run("members", code=1)
    assert counts(summary, "created", "rejected") == (3, 2) and summary["source"]["counts_match"] and "invisible" in summary["notes"][0]
    assert [job.read(one, "site", "members")["partner"] for one in ("p1", "p2")] == ["p2", "p1"] and job.read("p4", "site", "members") == 404
    job.sql("INSERT INTO members VALUES ('p0', 'F', 'p3')")
    assert counts(job.run("members"), "created", "unchanged") == (3, 3)
    job.erase("p2")
    job.sql("UPDATE members SET name = 'G' WHERE name IN ('A', 'B')")
    assert counts(job.run("members"), "erased", "changed") == (1, 1) and job.read("p2", "site", "members") == 404
    assert job.read("p1", "site", "members") == {"name": "G"}


def test_a_query_whose_rows_vary_fails_the_count(job):
    job.sql("CREATE FUNCTION runs() RETURNS int AS $$ SELECT length(set_config('my.runs', concat(current_setting('my.runs', true), 'x'), true)) $$"
            " LANGUAGE sql")
    summary = job.run("profile", "--query", "SELECT 'v' || i AS subject, 'x' AS name FROM generate_series(1, runs()) i", code=1)
    assert summary["error"]["code"] == "cli.import.count" and not summary["source"]["counts_match"]


@contextlib.contextmanager
def paused_import(job, prefix):
    """Yields an import whose first chunk is stored, and whose query waits for a lock at row 9,000. Then releases the lock."""
    job.sql(f"INSERT INTO views SELECT '{prefix}' || i % 10, i, repeat('v', 50) FROM generate_series(1, 10000) i")
    query = ("SELECT subject, event, video || CASE WHEN event = 9000 AND current_query() LIKE 'COPY%' "
             "THEN pg_advisory_xact_lock_shared(1)::text ELSE '' END AS video FROM views")
    with subprocess.Popen(job.postgres.psql(job.database), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as holder:
        print("SELECT pg_advisory_lock(1);", file=holder.stdin, flush=True)
        holder.stdout.readline()
        process = subprocess.Popen([BINARY, *job.words("views", "--query", query)], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        try:
            job.server.wait_for(lambda: process.poll() is not None or job.read(f"{prefix}1", "history", "views") != 404)
            assert process.poll() is None, process.communicate()
            yield process, ["views", "--query", query]
        except BaseException:
            process.kill()
            raise


def test_changes_during_the_import_are_not_seen_and_an_erasure_holds(job):
    with paused_import(job, "s") as (process, _):
        assert PASSWORD not in pathlib.Path(f"/proc/{process.pid}/cmdline").read_text()
        job.sql("DELETE FROM views WHERE event > 9500")
        job.erase("s1")
    out, err = process.communicate(timeout=HANG_SECONDS)
    assert process.returncode == 0 and "source: 10,000 rows" in out and "180 of erased people" in out, out + err
    assert job.read("s1", "history", "views") == 404


@pytest.mark.parametrize("how", ["connection", "signal"])
def test_an_interrupted_import_continues(job, how):
    with paused_import(job, how) as (process, again):
        if how == "signal":
            process.send_signal(signal.SIGINT)
        else:
            job.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'holdfast'")
        _, err = process.communicate(timeout=HANG_SECONDS)
    assert process.returncode == (-signal.SIGINT if how == "signal" else 3) and "run the same command to continue it" in err, err
    job.erase(f"{how}1")
    summary = job.run(*again)
    assert summary["rejected"] == 0 and 0 < summary["accepted"] < 1800 and summary["erased"] > 0 and summary["source"]["counts_match"]
    assert job.read(f"{how}1", "history", "views") == 404


def test_the_password_can_come_from_the_environment_or_a_file(job, tmp_path):
    url, file = job.postgres.url(job.database, password=None), tmp_path / "pgpass"
    environment = {"PATH": os.environ["PATH"], "PGPASSFILE": str(file)}
    assert job.run("profile", url=url, code=4, env=environment)["error"]["code"] == "cli.postgres.login"
    job.run("profile", url=url, env={**environment, "PGPASSWORD": PASSWORD})
    file.write_text(f"127.0.0.1:*:*:postgres:{PASSWORD}\n")
    file.chmod(0o600)
    job.run("profile", url=url, env=environment)
    assert "SSL" in job.run("profile", url=url + "?sslmode=require", code=3, env=environment)["error"]["detail"]


def test_no_error_shows_a_password(server, postgres):
    host = f"127.0.0.1:{postgres.port}"
    urls = [f"postgres://postgres:{password}@{host}/postgres" for password in ("HEADTAIL", "HEAD@TAIL", "HEAD/TAIL", "HEAD%zzTAIL", "HEAD?a=TAIL")]
    urls += [f"postgres://{host}/postgres?password=HEAD&TAIL", f"postgres://{host}?password=HEAD@TAIL", "postgres://postgres:HEADTAIL/db",
             f"postgres://{host}/postgres&password=HEADTAIL", f"postgres:/u:HEADTAIL@{host}/db", f"jdbc:postgresql://{host}/db?password=HEADTAIL",
             f"postgresql+psycopg2://u:HEADTAIL@{host}/db", "host=127.0.0.1 password=HEADTAIL"]
    lines = [["profile", url] for url in urls]
    lines += [[urls[0], "profile"], [urls[0], urls[0]], ["profile", "x", urls[0]], ["profile", f"--url={urls[0]}"]]
    for line in lines:
        done = server.cli("import", *line, "--dry-run", check=False)
        assert done.returncode != 0 and "HEAD" not in done.stdout + done.stderr and "TAIL" not in done.stdout + done.stderr, line


@pytest.mark.skipif(not CHINOOK.exists(), reason="the folder of third parties' data is not here")
def test_chinook(job):
    url = job.postgres.url(job.postgres.load_chinook())
    customers = ["--table", "customer", "--subject", "customer_id", "--map", "name=first_name,email,zip=postal_code"]
    assert job.run("profile", *customers, url=url)["created"] == 59
    assert job.run("profile", *customers, url=url)["unchanged"] == 59
    assert job.read("1") == {"name": "Luís", "email": "luisg@embraer.com.br", "zip": "12227-000"}
    assert job.run("profile", "--table", "employee", "--subject", "email", "--map", "birthdate=birth_date", url=url)["created"] == 8
    assert job.read("andrew@chinookcorp.com")["birthdate"] == "1962-02-18"
    query = ("SELECT customer_id AS subject, invoice_line_id AS event, name AS video, invoice_date AS at "
             "FROM invoice_line JOIN invoice USING (invoice_id) JOIN track USING (track_id);")
    assert job.run("views", "--query", query, "--timezone", "UTC", url=url)["created"] == 2240
    assert job.server.verify().returncode == 0


def test_deleted_rows_are_named_until_they_are_removed(job):
    job.sql("INSERT INTO profile VALUES ('gone-1', 'Ann'), ('gone-2', 'Bob'), ('stays', 'Cy'), ('asked', 'Di');"
            "CREATE TABLE notes AS SELECT * FROM (VALUES ('stays', 1, 'asked', 'a'), ('stays', 2, NULL, 'b')) n (subject, id, about, body)")
    job.run("profile"), job.run("notes")
    job.erase("asked")
    job.sql("DELETE FROM profile WHERE subject LIKE 'gone%'; DELETE FROM notes WHERE id = 2; UPDATE notes SET body = 'c'")
    notes = job.run("notes", "--delete", 1)
    assert (notes["changed"], notes["source"]["stale"], notes["source"]["removed"]) == (1, [["stays", "2"]], 1)
    summary = job.run("profile", code=1)
    assert sorted(summary["source"]["stale"]) == [["gone-1", ""], ["gone-2", ""]] and "1 unchanged row is of people" in str(summary["warnings"])
    assert job.run("profile", "--people", "--delete", 1, code=1)["error"]["code"] == "cli.import.deletions" and job.read("gone-1") != 404
    assert job.run("profile", "--people", "--delete", 2)["source"]["removed"] == 2
    assert (job.read("gone-1"), job.read("stays")["name"], job.run("profile")["source"]["stale"]) == (404, "Cy", [])
    job.sql("UPDATE notes SET about = 'never-imported'")
    assert job.run("notes", code=1)["rejected"] == 1
