"""Drafts from databases without foreign keys. engines.py says how to select the random schemas."""
import json
import os
import pty
import re
import subprocess

import pytest
import yaml

import engines
from holdfast import BINARY, HANG_SECONDS, run
from mirroring import draft_with_owners
from postgres import MISSING, PASSWORD, Postgres
from random_schema import MARKER, SchemaWithoutKeys

pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")
WIKI = """
CREATE TABLE "user" (user_id int PRIMARY KEY, user_name text UNIQUE, user_email text NOT NULL);
CREATE TABLE persona (persona_id int PRIMARY KEY, persona_user int UNIQUE);
CREATE TABLE entry (en_id int PRIMARY KEY, en_persona int NOT NULL, en_text text);
CREATE TABLE remark (re_id int PRIMARY KEY, re_author int NOT NULL, re_text text);
CREATE TABLE page (page_id int PRIMARY KEY, page_title text);
CREATE TABLE activity (ac_id int PRIMARY KEY, ac_type int, ac_ip text);
CREATE TABLE statistics (st_id int PRIMARY KEY, st_users int, creator int);
INSERT INTO "user" SELECT n, 'Member ' || n, CASE WHEN n > 1 THEN 'm' || n || '@example.org' ELSE '' END FROM generate_series(1, 300) n;
INSERT INTO persona SELECT n + 1, n FROM generate_series(1, 300) n;
INSERT INTO entry SELECT n, n + 1, 'text' FROM generate_series(1, 300) n;
INSERT INTO remark SELECT n, n + 1, 'text' FROM generate_series(1, 50) n;
INSERT INTO page VALUES (1, 'Welcome'), (2, 'User:Member_250/Notes');
INSERT INTO activity VALUES (1, 1, '198.51.100.1');
INSERT INTO statistics VALUES (1, 300, 1);
"""


@pytest.fixture(scope="module")
def postgres():
    with Postgres() as one:
        yield one


@pytest.fixture(scope="module")
def engine(request):
    with engines.start(request.param) as one:
        yield one


@pytest.fixture(autouse=True)
def password(monkeypatch):
    monkeypatch.setenv("PGPASSWORD", PASSWORD)


def draft(postgres, database, folder, *owners, check=True):
    options = [word for owner in owners for word in ("--owner", owner)]
    return run("agreement", "new", postgres.url(database), "--country", "DE", "--force", "--json", *options, cwd=folder, check=check)


def deleted_tables(folder):
    return set(re.findall(r"DELETE FROM public.\"?(\w+)", " ".join(engines.drafted_statements(folder))))


def test_prefixed_links_are_followed_and_the_rest_is_listed(postgres, tmp_path):
    shown = json.loads(draft(postgres, postgres.create(WIKI), tmp_path).stdout)
    assert shown["coverage"] == {"mapped": ["entry", "persona", "user"], "possibly_personal": ["activity", "page", "remark"],
                                 "unrelated": ["statistics"], "not_examined": []}
    reasons = {each["where"]: each["reason"] for each in shown["left_out"]}
    assert "persona.persona_id (50 of 50 sampled values) or user.user_id (50 of 50" in reasons["remark"]
    assert "ac_ip" in reasons["activity"] and "page_title" in reasons["page"]
    assert "user_email" in re.search(r"find-by: .*", (tmp_path / "agreement.yaml").read_text())[0]
    assert deleted_tables(tmp_path) == {"user"}


def test_a_doubtful_owner_deletes_nothing_until_its_target_is_named(postgres, tmp_path):
    database = postgres.create(WIKI)
    draft(postgres, database, tmp_path, "persona.persona_user", "entry.en_persona", "remark.re_author")
    assert deleted_tables(tmp_path) == {"user", "persona", "entry"}
    draft(postgres, database, tmp_path, "persona.persona_user", "remark.re_author=persona.persona_id")
    assert deleted_tables(tmp_path) == {"user", "persona", "remark"}
    postgres.sql("DELETE FROM persona WHERE persona_id = 7", database)
    for options in ((), ("--no-sample",)):
        run("agreement", "new", postgres.url(database), "--country", "DE", "--force", "--owner", "remark.re_author", *options, cwd=tmp_path)
        assert deleted_tables(tmp_path) == {"user"}
    postgres.sql("INSERT INTO persona VALUES (7, 6); INSERT INTO remark VALUES (51, 301, 'text')", database)
    refused = draft(postgres, database, tmp_path, "remark.re_author", check=False)
    assert refused.returncode == 2 and "persona.persona_id (51 of 51" in refused.stdout + refused.stderr


def test_a_ticket_can_be_its_creators_rather_than_its_owners(postgres, tmp_path):
    database = postgres.create("""
        CREATE TABLE users (id int PRIMARY KEY, email text, creator int); INSERT INTO users VALUES (1, 'a@example.org', 1), (2, 'b@example.org', 1);
        CREATE TABLE tickets (id int PRIMARY KEY, owner int NOT NULL, creator int NOT NULL); INSERT INTO tickets VALUES (1, 1, 2)""")
    assert "If they belong to the person in creator" in draft(postgres, database, tmp_path).stdout
    draft(postgres, database, tmp_path, "tickets.creator")
    assert "DELETE FROM public.tickets t WHERE t.creator = $1" in " ".join(engines.drafted_statements(tmp_path))


def test_a_vote_is_its_voters_and_a_missing_link_is_not_stated_as_a_fact(postgres, tmp_path):
    shown = json.loads(draft(postgres, postgres.create("""
        CREATE TABLE users (id int PRIMARY KEY, email text); INSERT INTO users VALUES (1, 'a@example.org'), (2, 'b@example.org');
        CREATE TABLE topics (id int PRIMARY KEY, user_id int); INSERT INTO topics VALUES (1, 1);
        CREATE TABLE poll_votes (topic_id int, choice int, vote_user_id int); INSERT INTO poll_votes VALUES (1, 1, 2);
        CREATE TABLE newsletter (id int PRIMARY KEY, contact_email text)"""), tmp_path).stdout)
    assert yaml.safe_load((tmp_path / "mirror.yaml").read_text())["collections"]["poll_votes"]["subject"] == "t.vote_user_id"
    assert deleted_tables(tmp_path) == {"users"}
    assert [each["reason"].split(",")[0] for each in shown["left_out"]] == ["the draft found no link to a person"]


def test_a_terminal_is_asked_about_a_doubtful_link(postgres, tmp_path):
    keyboard, terminal = pty.openpty()
    os.write(keyboard, b"7\n1\n" + b"\n" * 9)  # The tables' fates and the parties' countries stay blank.
    parties = "--country DE --operator company --trustee custodian --overseer auditor --owner persona.persona_user".split()
    asked = subprocess.run([BINARY, "agreement", "new", postgres.url(postgres.create(WIKI)), *parties], cwd=tmp_path, stdin=terminal,
                           capture_output=True, text=True, timeout=HANG_SECONDS)
    os.close(keyboard), os.close(terminal)
    assert "1  persona.persona_id, which has 50 of 50" in asked.stderr and "one of the numbers" in asked.stderr
    assert "Coverage of 7 tables: 4 mapped, 2 possibly personal, 1 apparently unrelated." in asked.stdout
    assert deleted_tables(tmp_path) == {"user", "persona", "remark"}


@engines.on_each_engine
def test_no_drafted_statement_deletes_another_persons_row(engine, tmp_path, seed):
    schema = SchemaWithoutKeys(seed)
    database = engine.create(schema.sql(engines.is_mysql(engine)))
    draft_with_owners(engine.url(database), tmp_path, schema.owner_options())
    everything = ";".join(f"SELECT * FROM {table.name}" for table in schema.tables)
    for person in schema.people.rows:
        left = set(MARKER.findall(engines.after_erasure(engine, database, engines.drafted_statements(tmp_path), person.values["id"], everything)))
        gone = {row for row in schema.rows if row.marker not in left}
        assert person in gone and not {row for row in gone if person not in row.people()}, f"see {tmp_path}"
