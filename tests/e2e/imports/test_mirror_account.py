"""An erasure is checked only with a complete account, stays true after a rollback, and ends or is reported. It runs on each engine."""
import json
import re
import shutil
import subprocess
import uuid

import pytest

import mariadb
import postgres
from engine_shops import MysqlShop, PostgresShop, open_engine
from holdfast import Holdfast, run
from test_mirror_outcomes import outcome_after
from test_mirror_restore import await_acknowledgements, await_ready

MISSING = postgres.MISSING or mariadb.MISSING
pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")


@pytest.fixture(scope="module", params=["postgres", "mysql"])
def engine(request):
    with open_engine(request.param) as one:
        yield one


@pytest.fixture
def shop(engine, tmp_path):
    with engine[0](engine[1], Holdfast(tmp_path)) as one:
        one.sql('UPDATE users SET friend = NULL; DELETE FROM follows; DELETE FROM "lines"')
        yield one


def findings(shop):
    return {each["kind"] for each in shop.server.client("oracle").call("GET", "/v1/status").json()["attention"] if each["severity"] != "info"}


def ask(shop, *words, profile="oracle"):
    return shop.server.cli("mirror", *words, profile=profile, check=False, cwd=shop.server.dir)


def restart_with(shop, old, new):
    shop.kill()
    shop.edit(old, new)
    return shop.start().wait()


def test_a_new_table_lowers_the_outcome_until_it_is_declared_and_is_still_searched(shop):
    shop.start().wait()
    assert outcome_after(shop, "DELETE FROM users WHERE id = 1") == "checked"
    shop.sql("CREATE TABLE zaehler (ref int, user_id int); INSERT INTO zaehler VALUES (2, 4)")
    assert outcome_after(shop, "DELETE FROM users WHERE id = 2") == "partly-checked"
    assert "ignore-tables: [zaehler]" in run("mirror", "status", shop.mapping, "--wait", check=False).stdout
    assert restart_with(shop, "ignore-tables: [", "ignore-tables: [zaehler, ")["undeclared"] == []
    assert [outcome_after(shop, f"DELETE FROM users WHERE id = {person}") for person in (3, 4)] == ["checked", "residue-found"]


def test_a_new_mirror_waits_for_a_decision_about_uploads(shop):
    shop.edit("ignore-tables: [users.avatar]", "")
    shop.sql("""CREATE TABLE clips (id char(36) PRIMARY KEY); ALTER TABLE users ADD last_video char(36);
                ALTER TABLE users ADD FOREIGN KEY (last_video) REFERENCES clips (id)""")
    refused = shop.server.cli("mirror", "run", shop.mapping, check=False)
    assert refused.returncode == 2 and "ignore-tables: [users.avatar]" in refused.stderr and shop.read(1) == 404


def test_a_new_mirror_creates_no_slot_without_a_limit(tmp_path):
    with postgres.Postgres("wal_level = logical") as server, PostgresShop(server, Holdfast(tmp_path)) as shop:
        assert "ALTER SYSTEM SET max_slot_wal_keep_size" in shop.server.cli("mirror", "run", shop.mapping, check=False).stderr
        assert shop.sql("SELECT count(*) FROM pg_replication_slots") == "0"


def mirror_members(shop):
    if isinstance(shop, PostgresShop):
        shop.sql(f"ALTER PUBLICATION {shop.database} SET TABLE members")
    members = {"table": "members", "subject": "t.id", "fields": {"email": "concat('m', right(concat(t.id), 8), '@example.com')"},
               "people": {"erase": {"sql": "DELETE FROM members WHERE id = $1"}}}
    shop.mapping.write_text(shop.mapping.read_text().partition("ignore-tables")[0] + "erasures-per-hour: 9\n"
                            f"ignore-tables: [users, orders, lines, follows, protokoll]\ncollections:\n  users: {json.dumps(members)}\n")
    shop.start().wait()


def test_a_uuid_is_found_in_json_arrays_and_bytes(shop):
    ids = [str(uuid.UUID(int=n * 0x1234567890abcdef0fedcba98765431)) for n in range(1, 6)]
    is_mysql = isinstance(shop, MysqlShop)
    packed = f"unhex('{uuid.UUID(ids[2]).hex}')" if is_mysql else f"'\\x{uuid.UUID(ids[2]).hex}'"
    shop.sql(f"""CREATE TABLE members (id varchar(36) PRIMARY KEY); INSERT INTO members VALUES {", ".join(f"('{each}')" for each in ids)};
                 CREATE TABLE protokoll (a json, b {"text" if is_mysql else "uuid[]"}, c {"binary(16)" if is_mysql else "bytea"}, d text);
                 INSERT INTO protokoll VALUES ('{{"wer": "{ids[0]}"}}', '{{{ids[1]}}}', {packed}, 'id={uuid.UUID(ids[3]).hex.upper()}')""")
    mirror_members(shop)
    assert [outcome_after(shop, f"DELETE FROM members WHERE id = '{each}'") for each in ids] == ["residue-found"] * 4 + ["checked"]


def test_a_long_number_is_found_in_arrays_and_oddly_named_columns_and_a_short_one_is_not(shop):
    ids = [110_000_000_000_000_001, *(1_100_000_000_000_000_000 + n for n in (2, 3, 4)), 5]
    shop.sql(f"""CREATE TABLE members (id bigint PRIMARY KEY); INSERT INTO members VALUES {", ".join(f"({each})" for each in [*ids, *range(6, 12)])};
                 CREATE TABLE protokoll (wer bigint, member_id bigint, liste {"text" if isinstance(shop, MysqlShop) else "bigint[]"}, anzahl int);
                 INSERT INTO protokoll VALUES ({ids[0]}, {ids[1]}, '{{5,{ids[2]}}}', 5)""")
    mirror_members(shop)
    outcomes = [outcome_after(shop, f"DELETE FROM members WHERE id = {each}") for each in ids]
    assert outcomes == ["partly-checked", "residue-found", "residue-found", "checked", "checked"]


def test_a_reference_that_is_read_through_a_join_is_residue(shop):
    shop.sql("UPDATE users SET friend = 2 WHERE id = 3")
    shop.edit("    people:", "    joins: {f: {table: users, on: f.id = t.friend}}\n    fields: {friend: f.id}\n    people:")
    shop.start().wait()
    assert [outcome_after(shop, f"DELETE FROM users WHERE id = {person}") for person in (1, 2)] == ["checked", "residue-found"]


def test_files_that_the_app_has_moved_do_not_count_as_deleted(shop, tmp_path):
    (uploads := tmp_path / "uploads").mkdir()
    for number in range(1, 11):
        (uploads / f"{number}.png").write_text("")
    shop.sql("UPDATE users SET avatar = id || '.png'")
    shop.edit("collections:", f"stores: {{disk: {{folder: {uploads}}}}}\ncollections:")
    shop.edit("    people:", "    files: {face: {store: disk, path: t.avatar}}\n    people:")
    shop.start().wait()
    assert outcome_after(shop, "DELETE FROM users WHERE id = 1") == "checked"
    (uploads / "v2").mkdir()
    for each in list(uploads.glob("*.png")):
        each.rename(uploads / "v2" / each.name)
    assert outcome_after(shop, "DELETE FROM users WHERE id = 2") == "partly-checked"
    assert "moved its files" in str(shop.wait()["attention"])


def test_an_odd_value_costs_a_person_only_that_value(shop):
    shop.edit("CAST(t.amount AS DECIMAL(9))", "t.amount")
    shop.sql("""INSERT INTO "lines" VALUES (2, 'tea', 'secret'), (3, 'tea', '3')""")
    status = shop.start().wait(lambda status: "without this value" in str(status["rejected"]))
    assert "secret" not in json.dumps(status) and [len(shop.read(person)["lines"]) for person in (2, 3)] == [1, 1]


def test_a_rolled_back_disk_repeats_the_erasures_and_raises_a_finding(shop, tmp_path):
    shop.start().settle()
    shop.kill()
    dump = shop.dump()
    shutil.copytree(shop.state, tmp_path / "earlier")
    shop.start().erase(2)
    await_acknowledgements(shop)
    shop.reload(dump)
    shutil.rmtree(shop.state, ignore_errors=True)
    shutil.copytree(tmp_path / "earlier", shop.state)
    assert 2 in shop.users()
    await_ready(shop.start())
    assert shop.users() == [1, *range(3, 11)] and shop.read(2) == 404
    shop.server.wait_for(lambda: "mirror.rolled-back" in findings(shop))
    assert ask(shop, "confirm", "rolled-back", 1).returncode == 0
    shop.server.wait_for(lambda: "mirror.rolled-back" not in findings(shop))


def test_a_rolled_back_disk_is_noticed_without_an_erasure_and_a_crash_is_not_taken_for_one(shop, tmp_path):
    def copy_disk(sources, targets):
        shop.kill()
        shop.engine.stop()
        for source, target in zip(sources, targets):
            shutil.rmtree(target, ignore_errors=True)
            subprocess.run(["cp", "-a", source, target], check=True)
        shop.engine.start()

    disk, image = (shop.engine.data, shop.state), (tmp_path / "earlier-database", tmp_path / "earlier-state")
    shop.start().settle()
    copy_disk(disk, image)
    shop.sql("INSERT INTO users (email) VALUES ('former@example.org'); INSERT INTO orders (id, buyer) VALUES (11, 11), (12, 1)")
    shop.start().settle()
    shop.kill()
    shop.start().settle()
    copy_disk(image, disk)
    shop.sql("INSERT INTO users (email) VALUES ('next@example.org')")
    await_ready(shop.start())
    assert shop.read(11) == 403
    assert shop.pauses().keys() >= {"rolled-back", "other-people", "missing-rows"}
    shop.server.wait_for(lambda: "mirror.rolled-back" in findings(shop))
    shop.confirm("other-people", 1)
    await_acknowledgements(shop)
    shop.wait(lambda _: shop.read(11) not in (403, 404))
    assert shop.read(11)["users"]["email"] == "next@example.org" and not shop.read(11).get("orders")


def test_an_erasure_by_hand_is_reported_and_listed_for_the_trustee_alone(shop):
    shop.mapping.write_text(re.sub(r"erase:\n.*?\n  orders", "erase: by hand\n  orders", shop.mapping.read_text(), flags=re.S))
    shop.start().wait()
    assert "No erasure waits" in ask(shop, "status", "--erasures").stdout
    token = shop.server.client("oracle").call("DELETE", "/v1/subjects/2").json()["token"]
    shop.server.wait_for(lambda: "erasure.manual" in findings(shop))
    assert shop.server.client().call("GET", f"/v1/erasures/{token}").json()["recipients"][0]["by_hand"]
    shop.server.wait_for(lambda: "users: 1 left" in ask(shop, "status", "--erasures").stdout)
    listed = ask(shop, "status", "--erasures").stdout
    assert re.match(r"2, due .*by hand\n", listed) and "example.org" not in listed
    assert ask(shop, "status", "--erasures", profile="bytedance").returncode == 4
    assert "no erasure waits" in ask(shop, "preview", 3).stderr
    shop.sql("DELETE FROM users WHERE id = 2")
    await_acknowledgements(shop)
    shop.server.wait_for(lambda: "erasure.manual" not in findings(shop))


def test_the_trustee_previews_and_retries_a_failing_erasure(shop):
    shop.sql("CREATE TABLE locks (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES users (id)); INSERT INTO locks VALUES (2)")
    shop.start().wait()
    shop.erase(2)
    shop.server.wait_for(lambda: "erasure.failing" in findings(shop))
    assert "the SQL would fail" in ask(shop, "preview", 2).stdout
    shop.sql("DELETE FROM locks")
    assert "tries again now" in ask(shop, "retry", 2).stdout
    await_acknowledgements(shop)
    assert 2 not in shop.users()
    logged = shop.server.cli("log", "tail", "--json", "-n", 100, profile="oracle").stdout
    assert "erasures-preview" in logged and "erasures-retry" in logged
