"""What keeps an erasure from counting as checked, and who is told about a mapping that misses rows or cannot erase."""
import json

import pytest

from holdfast import Holdfast
from mirroring import ERASE, SETTINGS, Shop, with_shop
from network.test_sign_in import JSON
from postgres import MISSING, Postgres
from workload_api import PROTOCOL, mirror_report

pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")


@pytest.fixture(scope="module")
def postgres():
    with Postgres(SETTINGS) as one:
        yield one


def with_names_and_notes(text):
    text = with_shop(text).replace("about: {type: text, category: user.content.public}", "about: {type: text, category: user.account.username}")
    return text.replace("fields: {at: {type: time,", "fields: {note: {type: text, category: user.content.public}, at: {type: time,")


@pytest.fixture
def shop(postgres, tmp_path):
    with Shop(postgres, Holdfast(tmp_path)) as one:
        one.sql("""UPDATE users SET friend = NULL, about = 'Member ' || id; DELETE FROM follows; DELETE FROM lines;
                   ALTER TABLE orders ADD note text; UPDATE orders SET note = 'Written by user ' || id; GRANT pg_read_all_data TO mirror""")
        one.edit("erasures-per-hour: 3", "erasures-per-hour: 20")
        one.server.adopt(2, edit=with_names_and_notes)
        yield one


def outcome_after(shop, script):
    before = shop.wait()["outcomes"]
    shop.sql(script)
    after = shop.wait(lambda status: sum(status["outcomes"].values()) > sum(before.values()))["outcomes"]
    return next(word for word, count in after.items() if count > before.get(word, 0))


def searched_gaps(shop):
    """How many erasures each gap has lowered, apart from undeclared tables, which lower all."""
    return {gap: count for gap, count in shop.wait()["gaps"].items() if "ignore-tables" not in gap}


def test_names_and_unmapped_ids_are_searched_for(shop):
    shop.sql("""CREATE TABLE pages (title text, cached bytea); CREATE TABLE visits (vi_user int, vi_author int, quota_user int);
                INSERT INTO pages VALUES ('User:Member_1', 'seen by member.2'), ('A rose garden', ''); INSERT INTO visits VALUES (6, 7, 8);
                UPDATE users SET about = (ARRAY['rose', 'Al', 'mira'])[id - 2] WHERE id IN (3, 4, 5)""")
    shop.edit("collections:", "ignore-tables: [visits.quota_user]\ncollections:")
    shop.start().wait()
    shop.sql("UPDATE users SET about = 'Renamed 1' WHERE id = 1")
    assert [outcome_after(shop, f"DELETE FROM users WHERE id = {person}") for person in range(1, 9)] == [
        "residue-found", "residue-found", *["partly-checked"] * 3, "residue-found", "partly-checked", "partly-checked"]
    assert searched_gaps(shop) == {"public.pages.title may have their name or id": 1, "public.visits.vi_author may have their name or id": 1,
                                   "a user name was too short or too common to search for": 1}
    assert shop.sql("SELECT (SELECT count(*) FROM pages), (SELECT count(*) FROM visits)") == "2|1"
    shop.kill()
    assert b"Member" not in b"".join(path.read_bytes() for path in [*shop.state.iterdir(), shop.log])


def test_a_user_name_that_the_mapping_lacks_lowers_the_outcome(postgres, tmp_path):
    with Shop(postgres, Holdfast(tmp_path)) as shop:
        shop.sql("UPDATE users SET friend = NULL; DELETE FROM follows; DELETE FROM lines;"
                 "ALTER TABLE users ADD username text; GRANT pg_read_all_data TO mirror")
        assert outcome_after(shop.start(), "DELETE FROM users WHERE id = 1") == "partly-checked"
        assert set(shop.wait()["gaps"]) == {"public.users.username is not mapped as a user name"}
        shop.kill()
        shop.edit("collections:", "ignore-tables: [users.username]\ncollections:")
        assert outcome_after(shop.start(), "DELETE FROM users WHERE id = 2") == "checked"


def test_the_id_of_a_persons_persona_is_searched_for(shop):
    shop.sql("""ALTER TABLE orders RENAME TO personas; UPDATE personas SET id = id + 100;
                CREATE TABLE entries (en_author int); INSERT INTO entries VALUES (101)""")
    shop.edit("table: orders", "table: personas"), shop.edit("USING orders", "USING personas")
    shop.start().wait()
    assert [outcome_after(shop, f"DELETE FROM users WHERE id = {person}") for person in (1, 2)] == ["partly-checked"] * 2
    assert searched_gaps(shop) == {"public.entries.en_author may have their name or id": 1}


def test_unmapped_text_under_a_deleted_row_lowers_the_outcome(shop):
    shop.sql("""CREATE TABLE order_notes (on_order int, body text); INSERT INTO order_notes VALUES (2, 'Ring twice'), (1, ''), (0, 'A template');
                CREATE TABLE sales_orders (id int PRIMARY KEY); INSERT INTO sales_orders VALUES (50);
                INSERT INTO order_notes VALUES (50, 'Ten crates')""")
    shop.start().wait()
    assert [outcome_after(shop, f"DELETE FROM users WHERE id = {person}") for person in (1, 2)] == ["partly-checked"] * 2
    assert searched_gaps(shop) == {"public.order_notes.on_order names deleted rows, which may have been theirs": 1}
    shop.kill()
    shop.edit("collections:", "ignore-tables: [order_notes, sales_orders]\ncollections:")
    assert outcome_after(shop.start(), "DELETE FROM users WHERE id = 3") == "checked"


def test_a_uuid_is_found_as_a_primary_key_and_as_text(shop):
    shop.sql("""ALTER TABLE users ADD uid uuid; UPDATE users SET uid = md5(id::text)::uuid; CREATE TABLE settings (id uuid PRIMARY KEY, theme text);
                CREATE TABLE audit (entity_id varchar(36)); INSERT INTO settings VALUES (md5('1')::uuid, 'dark');
                INSERT INTO audit VALUES (md5('2')::uuid)""")
    shop.edit("subject: t.id", "subject: t.uid\n    fields: {friend: NULL::text}")
    shop.edit("collections:", "ignore-tables: [settings, audit]\ncollections:")
    shop.sql("DELETE FROM orders")
    shop.start().wait()
    assert [outcome_after(shop, f"DELETE FROM users WHERE id = {person}") for person in (1, 2, 3)] == ["partly-checked", "residue-found", "checked"]


def test_content_that_may_have_been_copied_lowers_the_outcome(shop):
    copy = "INSERT INTO orders SELECT id + 100, {1}, at, note FROM orders WHERE buyer = {0};"
    shop.sql("UPDATE users SET about = 'Ghost' WHERE id = 10")
    shop.start().wait()
    shop.sql(copy.format(8, 9))
    assert outcome_after(shop, "DELETE FROM users WHERE id = 1") == "checked"
    assert outcome_after(shop, f"BEGIN; {copy.format(2, 9)} DELETE FROM users WHERE id = 2; COMMIT") == "partly-checked"
    assert outcome_after(shop, "DELETE FROM users WHERE id = 3") == "checked"
    shop.sql(copy.format(4, 10))
    assert outcome_after(shop, "DELETE FROM users WHERE id = 4") == "partly-checked"


def test_a_wider_mapping_reports_erased_peoples_rows_and_deletes_none(shop):
    orders = "  follows: {table: follows, subject: t.follower, key: t.followed}\n"
    shop.sql("INSERT INTO follows VALUES (1, 2), (77, 2)")
    shop.edit(orders, ""), shop.edit(ERASE, "{sql: DELETE FROM users WHERE id = $1}")
    assert outcome_after(shop.start(), "DELETE FROM users WHERE id = 1") == "partly-checked"
    shop.kill()
    shop.mapping.write_text(shop.mapping.read_text() + orders)
    assert "follows has 1 row under the ids of erased people" in shop.start().wait(lambda status: status["attention"])["attention"][0]
    assert shop.sql("DELETE FROM follows WHERE follower = 1 RETURNING followed") == "2"
    shop.wait(lambda status: not status["attention"])


def test_the_trustee_and_the_operator_see_a_mapping_that_cannot_erase(shop):
    def reported(party):
        return shop.server.client(party).call("GET", "/v1/status").json().get("mirror")

    shop.sql("CREATE TABLE drafts (writer int); GRANT DELETE ON drafts TO mirror")
    shop.edit(ERASE, json.dumps({"sql": ["DELETE FROM orders WHERE buyer = $1", "DELETE FROM drafts WHERE writer = $1",
                                         "DELETE FROM users WHERE id = $1"]}))
    assert shop.start().wait()["attention"] == [] and reported("oracle")["can_erase"]
    shop.sql("ALTER TABLE drafts RENAME writer TO author")
    assert "its statement 2 fails" in shop.wait()["attention"][0]
    shop.erase(1)
    shop.wait(lambda status: status["failed_erasures"] and reported("oracle")["health"]["failed_erasures"])
    assert reported("bytedance") == {"failing": True, "can_erase": False, "failing_statement": 2} and reported("app-us") is None
    shown = shop.server.cli("mirror", "status", profile="oracle", check=False)
    assert shown.returncode == 1 and "its statement 2 fails" in shown.stdout and "failed erasures: 1" in shown.stdout
    shop.sql("ALTER TABLE drafts RENAME author TO writer")
    shop.wait(lambda status: not status["attention"] and status["outcomes"])


def open_findings(shop, party):
    return {each["kind"] for each in shop.server.client(party).call("GET", "/v1/status").json()["attention"] if each["severity"] != "info"}


def test_a_mirror_whose_mapping_is_refused_does_not_look_healthy(shop):
    def shown(*words, profile="oracle"):
        return shop.server.cli(*words, profile=profile, check=False, cwd=shop.server.dir)

    assert "the mirror has not reported" in shown("status").stdout and shown("mirror", "status").returncode == 1
    shop.sql("ALTER TABLE users ALTER about TYPE bytea USING NULL")
    shop.start("--keep-trying")
    failing = shown("mirror", "status", "--wait")
    assert failing.returncode == 1 and "cannot copy the app's data [cli.import.type]" in failing.stdout, shop.log.read_text()
    assert "[cli.import.type]" in shown("status").stdout
    assert "cannot copy the app's data, so" in shown("mirror", "status", profile="bytedance").stdout
    assert all("mirror.failing" in open_findings(shop, party) for party in ("oracle", "bytedance", "treasury"))
    shop.sql("ALTER TABLE users ALTER about TYPE text USING NULL")
    shop.server.wait_for(lambda: "mirror.failing" not in open_findings(shop, "oracle"))
    assert "had copied" in shown("mirror", "status", "--wait").stdout and "ATTENTION" not in shown("status").stdout


def test_a_mirror_chooses_no_text_for_its_failure_and_a_new_attempt_does_not_end_it(shop):
    for report, fault in (({"stopped_by": "ada.example"}, "failing"), ({"copying": True}, "failing"), ({}, None)):
        assert shop.server.client("app-us").call("POST", "/v1/mirror/reports", mirror_report(**report), JSON | PROTOCOL).status == 200
        assert shop.server.client("oracle").call("GET", "/v1/status").json().get("mirror-fault") == fault
        assert ("mirror.failing" in open_findings(shop, "oracle")) == bool(fault)


@pytest.mark.full
def test_a_mirror_that_never_reports_raises_a_finding(shop):
    assert shop.server.cli("mirror", "status", "--wait", profile="oracle", check=False, cwd=shop.server.dir, timeout=150).returncode == 1
    shop.server.wait_for(lambda: "mirror.failing" in open_findings(shop, "oracle"))
