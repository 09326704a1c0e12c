"""holdfast mirror: following a database, pauses, erasure in both directions, and changes of either side."""
import json
import os
import random
import re
import shutil
import signal
import subprocess
import time

import pytest
import yaml

from holdfast import ROOT, Holdfast, run
from mirroring import ERASE, SETTINGS, Shop, app_endpoint, with_shop
from postgres import MISSING, PASSWORD, Postgres

pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")


@pytest.fixture(scope="module")
def postgres():
    with Postgres(SETTINGS + "wal_sender_timeout = 3s") as one:
        yield one


@pytest.fixture
def shop(postgres, tmp_path):
    with Shop(postgres, Holdfast(tmp_path)) as one:
        yield one


def on_disk(shop):
    return b"".join(path.read_bytes() for path in [*shop.state.glob("state.db*"), shop.log])


def test_changes_arrive_through_joins_keys_and_swaps(shop):
    shop.sql("UPDATE users SET about = repeat('Zoë \"東\",\n', 1000) WHERE id = 3")
    shop.start().settle()
    assert shop.read(1) == {"users": {"email": "u1@example.org", "friend": "10"}, "orders": [{"at": "2026-03-01T12:00:00.000Z"}],
                            "lines": [{"amount": 1}], "follows": [{"followed": "2"}]}
    pseudonym = shop.pseudonym(6)
    shop.sql(r"""UPDATE users SET email = 'u' || 3 - id || '@example.org' WHERE id < 3;
                 UPDATE users SET id = 30 WHERE id = 3;
                 UPDATE orders SET buyer = 5 WHERE id = 4;
                 UPDATE lines SET region = 1, name = E'a\\"b{,' WHERE order_id = 5;
                 INSERT INTO follows VALUES (1, 20), (20, 1);
                 BEGIN; DELETE FROM users WHERE id = 6; INSERT INTO users VALUES (6, 'again@example.org'); COMMIT;""")
    assert shop.settle()["rows_without_person"] == 2
    assert shop.read(1)["users"]["email"] == "u2@example.org" and shop.read(30)["users"]["about"] == 'Zoë "東",\n' * 1000
    assert (shop.read(3), shop.read(20), shop.read(4)["lines"], len(shop.read(5)["lines"]), shop.pseudonym(6)) == (404, 404, [], 2, pseudonym)
    shop.sql("INSERT INTO users VALUES (20); UPDATE users SET gone = true WHERE id = 2")
    shop.settle()
    assert shop.read(1)["follows"] == [{"followed": "20"}] and shop.read(2) == 404
    shop.wait(lambda status: [each["rows"] for each in status["erasures"]] == [{"users": 1, "orders": 1, "lines": 1, "follows": 2}])
    assert shop.notices() == 1
    shop.sql("UPDATE users SET gone = false WHERE id = 2")
    shop.settle()
    assert shop.read(2)["lines"] == [{"amount": 2}], "the app's own deletion did not come back as an erasure"
    shop.wait(lambda _: shop.notices() == 0)
    assert not re.search(f"example.org|Zoë|{PASSWORD}".encode(), on_disk(shop))

    shop.server.client("app-us").call("PUT", "/v1/collections/users/subjects/1", '{"about": "x", "friend": "10"}',
                                      {"Content-Type": "application/json"})
    shop.server.client("app-us").call("PUT", "/v1/collections/lines/subjects/1/records/x", '{"amount": 1}', {"Content-Type": "application/json"})
    assert shop.differences("--repair") == [("users", "1", ["email", "about"]), ("lines", "1", "only in the vault")]
    shop.settle()
    alerts = yaml.safe_load((ROOT / "packaging/prometheus/mirror-alerts.yaml").read_text())["groups"][0]["rules"]
    assert all(re.search(r"holdfast_\w+", alert["expr"])[0] + "{" in (shop.state / "metrics.prom").read_text() for alert in alerts)


def test_a_collection_with_a_parent_is_refused(shop):
    parent = "  lines: {parent: {collection: orders, field: amount, same-subject: true}, from"
    shop.server.adopt(2, edit=lambda text: with_shop(text).replace("  lines: {from", parent))
    refused = shop.server.cli("mirror", "run", shop.mapping, check=False)
    assert refused.returncode == 2 and "ON DELETE CASCADE" in refused.stderr and shop.read(1) == 404


def test_a_bad_row_is_listed_without_its_value_and_stops_nothing(shop):
    shop.sql("UPDATE lines SET amount = 'secret' WHERE order_id = 1; UPDATE orders SET at = 'infinity' WHERE id = 2")
    shop.start().wait()
    shop.sql("UPDATE users SET email = 'U4@example.org' WHERE id = 3; UPDATE lines SET amount = 77 WHERE order_id > 1")
    status = shop.wait()
    assert sorted((each["table"], each["key"], each["code"]) for each in status["rejected"]) == [
        ("lines", "1,tea,0", "cli.postgres.value"), ("orders", "2", "cli.import.date"), ("users", "3", "vault.find.taken")]
    shown = run("mirror", "status", shop.mapping, check=False)
    assert shown.returncode == 1 and "lines (1,tea,0)" in shown.stdout and "secret" not in shown.stdout
    assert shop.read(9)["lines"] == [{"amount": 77}]
    shop.sql("DELETE FROM lines WHERE order_id = 1; UPDATE orders SET at = NULL; UPDATE users SET email = NULL WHERE id = 4")
    shop.settle()


def test_a_bad_row_of_a_polled_table_is_listed_too(shop):
    def rejected():
        return sorted(each["key"] for each in shop.wait()["rejected"])

    shop.sql("CREATE VIEW all_lines AS TABLE lines; GRANT SELECT ON all_lines TO mirror; UPDATE lines SET amount = 'secret' WHERE order_id = 1")
    shop.edit("table: lines", "table: all_lines")
    shop.start()
    assert rejected() == ["1,1:tea"]
    shop.sql("UPDATE lines SET amount = 'secret' WHERE order_id = 2; UPDATE lines SET amount = 77 WHERE order_id > 2")
    assert rejected() == ["1,1:tea", "2,2:tea"] and [shop.read(n)["lines"] for n in (1, 2, 3)] == [[], [{"amount": 2}], [{"amount": 77}]]
    assert sorted(shop.differences()) == [("lines", "1", "only in the database"), ("lines", "2", "differs")]
    assert "DROP TABLE ONLY lines;" in str(shop.wait()["warnings"])
    shop.erase(5)
    shop.wait(lambda _: shop.notices() == 0)
    shop.sql("INSERT INTO lines SELECT 3, n, 'secret' FROM generate_series(1, 9) n")
    shop.wait(lambda status: "SQLSTATE 22P02" in str(status["problems"]))
    shop.sql("DELETE FROM lines WHERE order_id = 1; UPDATE lines SET amount = 2")
    shop.settle()
    assert b"secret" not in on_disk(shop)


@pytest.mark.parametrize("clock", ["true", "age(date '2000-01-01') IS NOT NULL"], ids=["followed", "polled"])
def test_an_erasure_waits_for_a_bad_row_and_a_filter_erases_nobody_unconfirmed(shop, clock):
    shop.sql("ALTER TABLE orders DROP CONSTRAINT orders_buyer_fkey; UPDATE lines SET amount = 'secret' WHERE order_id = 5")
    shop.edit("    subject: t.id\n", f"    subject: t.id\n    where: t.email IS NOT NULL AND {clock}\n    fields: {{about: t.about::int::text}}\n")
    shop.edit(ERASE, "{sql: DELETE FROM users WHERE id = $1}")
    shop.edit("    subject: o.buyer\n", f"    subject: o.buyer\n    where: ({clock})\n")
    assert ("depends on the time" in str(shop.start().wait()["warnings"])) == (clock != "true")
    shop.erase(5)
    shop.wait(lambda status: [sorted(each["tables"]) for each in status["erasures"]] == [["lines", "orders"]])
    pseudonym = shop.pseudonym(3)
    shop.sql("DELETE FROM orders WHERE id = 5; UPDATE users SET gone = true, about = 'deleted' WHERE id = 4;"
             "UPDATE users SET email = NULL, about = 'hidden' WHERE id = 3; DELETE FROM lines WHERE order_id = 5")
    assert shop.pauses() == {"missing-people": 1} and shop.read(4) == 404
    shop.sql("UPDATE users SET email = 'back@example.org', about = '1' WHERE id = 3")
    shop.settle()
    assert shop.pseudonym(3) == pseudonym


def test_a_burst_and_a_truncate_wait_for_confirmation(shop):
    shop.start().wait()
    shop.sql("DELETE FROM users WHERE id > 5; UPDATE users SET about = 'goes on'")
    assert shop.pauses() == {"deletions": 5} and shop.read(1)["users"]["about"] == "goes on" and shop.read(9)["lines"] == [{"amount": 9}]
    assert "more than you confirmed" in shop.confirm("deletions", 4, check=False).stderr
    shop.sql("INSERT INTO users VALUES (6, 'saved@example.org')")
    shop.confirm("deletions", 5)
    shop.settle()
    assert shop.read(9) == 404
    shop.sql("TRUNCATE lines_0")  # No event reports this.
    assert shop.pauses() == {"missing-rows": 5} and "lines was compared again" in shop.wait()["last_copy"]
    shop.confirm("missing-rows", 5)
    shop.kill()
    shop.sql("UPDATE users SET about = 'late'; TRUNCATE users CASCADE; INSERT INTO users SELECT n, n || '@example.org' FROM generate_series(1, 5) n")
    assert shop.start().pauses() == {"missing-people": 1, "missing-rows": 5} and shop.read(6) != 404
    shop.confirm("missing-people", 1)
    shop.confirm("missing-rows", 5)
    shop.settle()
    shop.kill()
    shop.edit("deleted-when: t.gone", "deleted-when: t.id = 1")
    shop.sql("UPDATE users SET about = 'logged in'")
    assert shop.start().pauses() == {"missing-people": 1}, "an update does not vouch for a wrong mapping"


def test_an_erasure_reaches_the_app_and_stale_rows_do_not_undo_it(shop):
    shop.sql("INSERT INTO users VALUES (7654321, 'x@example.org'); INSERT INTO orders VALUES (11, 7654321)")
    shop.start().wait()
    shop.kill()
    assert "follows through its mirror" in shop.server.cli("erase", 7654321, "--yes").stderr
    shop.sql("UPDATE users SET about = 'stale'; CREATE TABLE blocker (who int REFERENCES users); INSERT INTO blocker VALUES (7654321)")
    assert [each["waiting"] for each in json.loads(shop.server.report("--json"))["notices"]] == [1]
    shop.start().wait(lambda status: "foreign key" in str(status["erasures"]))
    assert shop.read(7654321) == 404 and shop.notices() == 1
    shop.sql("DROP TABLE blocker")
    shop.settle()
    assert shop.users() == list(range(1, 11)) and shop.notices() == 0 and b"7654321" not in on_disk(shop)
    shop.sql("INSERT INTO users VALUES (7654321, 'x@example.org')")
    assert shop.pauses() == {"returned": 1} and shop.read(7654321) == 404
    shop.confirm("returned", 1)
    shop.settle()

    shop.kill()
    shop.erase(1, 2, 3, 4)
    shop.server.deposit(shop.server.client("app-us"), "stranger")
    shop.erase("stranger")
    assert shop.start().pauses() == {"requests": 4, "strangers": 1} and len(shop.users()) == 11
    shop.confirm("requests", 4)
    shop.confirm("strangers", 1)
    shop.settle()
    assert shop.users()[0] == 5 and shop.notices() == 0
    shop.kill()
    shutil.rmtree(shop.state)
    shop.start().wait(lambda status: "first-copy" in status["pauses"])
    shop.confirm("first-copy", 1)
    shop.settle()


def test_an_endpoint_erases_and_the_notice_waits_for_the_rows(shop, tmp_path):
    calls = []

    def respond(request):
        calls.append((request.path, request.headers["Authorization"], request.body))
        return 503 if len(calls) == 1 else 202

    with app_endpoint(respond) as url:
        (tmp_path / "token").write_text("sesame\r\n")
        shop.edit(ERASE,
                  f"{{url: '{url}/users/{{id}}', token-file: {tmp_path}/token}}\n    anonymised-when: t.email IS NULL")
        shop.start().wait()
        shop.erase(5)
        shop.wait(lambda status: "waiting for the app" in str(status["erasures"]))
    assert calls == [("/users/5", "Bearer sesame", {"id": "5"})] * 2
    shop.sql("UPDATE users SET gone = true WHERE id = 5; UPDATE orders SET buyer = NULL WHERE buyer = 5")
    shop.wait(lambda status: status["erasures"][0]["tables"] == ["users"])
    assert shop.notices() == 1
    shop.sql("UPDATE users SET email = NULL WHERE id = 5")
    shop.settle()
    assert shop.notices() == 0


def test_a_legal_hold_keeps_the_rows_of_a_deleted_person_and_its_end_is_no_request(shop):
    hold = "orders: {legal-hold: {basis: legal claims, for: 180d, reason: Orders are evidence.}, from:"
    shop.server.adopt(2, edit=lambda text: with_shop(text).replace("orders: {from:", hold))
    shop.start().wait()
    shop.sql("DELETE FROM users WHERE id = 3")
    shop.settle()
    assert "1 hold.placed" in shop.server.verify().stdout
    app = shop.server.client("app-us")
    [kept] = app.call("DELETE", "/v1/subjects/4").json()["kept"]
    removal = app.call("DELETE", f"/v1/collections/orders/subjects/{kept['hold']}/records/4")
    shop.server.stop()
    app = shop.server.start().client("app-us")  # The sweep at the start ends the empty hold.
    later = [int(removal.headers["Holdfast-Receipt"]) + step for step in range(12)]
    shop.server.wait_for(lambda: any(app.call("GET", f"/v1/entries/{index}").json().get("cause") == "hold" for index in later))
    shop.settle()


def test_a_restore_of_the_vault_erases_nobody_in_the_app_and_revives_nobody(shop, tmp_path):
    shop.start().wait()
    shop.server.cli("backup", tmp_path / "old", "--keys", tmp_path / "keys", profile="oracle")
    shop.sql("INSERT INTO users VALUES (11, 'new@example.org')")
    shop.wait()
    pseudonym = shop.pseudonym(11)
    shop.server.cli("backup", tmp_path / "records", "--keys", tmp_path / "newer-keys", profile="oracle")
    shop.erase(1)
    shop.sql("DELETE FROM users WHERE id = 2; DELETE FROM orders WHERE id = 3; UPDATE users SET about = 'later'")
    shop.settle()
    shop.kill()
    shop.restore(tmp_path / "records", tmp_path / "keys")
    [notice] = shop.server.client("app-us").call("GET", "/v1/notices").json()["notices"]
    assert notice["pseudonym"] == pseudonym and json.loads(notice["entry"])["cause"] == "restore" and shop.read(1) != 404
    app = shop.server.client("app-us")
    assert app.call("POST", "/v1/collections/users/sync", json.dumps([pseudonym]), {"Content-Type": "application/json"}).json() == {}
    shop.start().settle()
    assert shop.users() == list(range(3, 12)) and (shop.read(1), shop.read(2), shop.read(11)["users"]["about"]) == (404, 404, "later")


def test_a_lost_slot_and_a_restored_database_lead_to_a_comparison(shop, postgres):
    shop.start().wait()
    assert "a mirror is using this slot" in run("mirror", "remove", shop.mapping, check=False).stderr
    assert "DROP PUBLICATION" in shop.remove().stderr
    postgres.sql(f"CREATE DATABASE earlier TEMPLATE {shop.database}")
    shop.sql("DELETE FROM users WHERE id = 10; UPDATE users SET about = 'unseen'")
    assert shop.start().pauses() == {"missing-people": 1} and "the slot was lost" in shop.wait()["last_copy"]
    shop.confirm("missing-people", 1)
    shop.sql("INSERT INTO users VALUES (11, 'new@example.org')")
    shop.settle()
    shop.remove()
    postgres.sql(f"DROP DATABASE {shop.database}; ALTER DATABASE earlier RENAME TO {shop.database}")
    assert shop.start().pauses() == {"missing-people": 1, "returned": 1}
    assert shop.read(10) == 404 and "about" not in shop.read(1)["users"]


def test_a_promoted_standby_that_was_behind_revives_nobody_and_erases_nobody(tmp_path):
    with Postgres(SETTINGS) as postgres, Shop(postgres, Holdfast(tmp_path)) as shop:
        shop.start().wait()
        standby = postgres.make_standby()
        shop.erase(1)
        shop.sql("INSERT INTO users VALUES (11, 'new@example.org'); UPDATE users SET about = 'lost'")
        shop.settle()
        postgres.kill()
        postgres.data = standby
        postgres.start()
        shop.wait(lambda status: "This server is a standby" in str(status["problems"]))
        postgres.sql("SELECT pg_promote()")
        assert shop.pauses() == {"missing-people": 1, "returned": 1}
        assert shop.read(1) == 404 and shop.read(11) != 404 and "about" not in shop.read(2)["users"]


@pytest.mark.parametrize("ignored", ["", "options, replication"])
def test_a_pooler_is_refused_and_its_sessions_stay_as_they_were(shop, postgres, ignored):
    with postgres.pooler("mirror", f"ignore_startup_parameters = {ignored}") as port:
        shop.edit(f":{postgres.port}/", f":{port}/")
        for command in ("run", "compare"):
            refused = shop.server.cli("mirror", command, shop.mapping, check=False)
            assert refused.returncode == 2 and "connection pooler" in refused.stderr
        assert postgres.sql(f"\\c {shop.database} mirror 127.0.0.1 {port}\nUPDATE users SET about = 'written'; SHOW row_security") == "on"


def test_migrations_new_versions_restrictions_and_suspensions(shop):
    shop.start().wait()
    shop.sql("ALTER TABLE users ADD city text DEFAULT 'Ulm'; ALTER TABLE orders ALTER id TYPE bigint")
    assert "new column public.users.city" in str(shop.settle()["warnings"])
    shop.server.adopt(2, edit=lambda text: with_shop(text).replace("about: clear", "about: clear, city: clear").replace(
        "      about:", "      city: {type: text, category: user.content.public}\n      about:"))
    assert shop.settle()["warnings"] == [] and shop.read(1)["users"]["city"] == "Ulm"

    shop.sql("ALTER TABLE lines RENAME amount TO quantity")
    shop.wait(lambda status: "amount does not exist" in str(status["problems"]))
    shop.sql("UPDATE lines SET quantity = 0; UPDATE users SET city = 'Bonn'")
    shop.server.wait_for(lambda: shop.read(1)["users"]["city"] == "Bonn")
    shop.sql("ALTER TABLE lines RENAME quantity TO amount; ALTER TABLE users ENABLE ROW LEVEL SECURITY; UPDATE users SET city = 'Jena'")
    shop.wait(lambda status: "BYPASSRLS" in str(status["problems"]))
    shop.sql("ALTER TABLE users DISABLE ROW LEVEL SECURITY; CREATE TABLE f (LIKE follows INCLUDING ALL); INSERT INTO f VALUES (1, 2), (2, 1), (3, 1);"
             "GRANT ALL ON f TO mirror; BEGIN; DROP TABLE follows; ALTER TABLE f RENAME TO follows; COMMIT")
    assert "ADD TABLE public.follows" in str(shop.settle()["warnings"])

    shop.server.cli("restrict", 1)
    shop.sql("UPDATE users SET city = 'Kiel'")
    shop.settle()
    assert shop.read(1) == 403
    shop.server.cli("suspend", "app-us", "--key", shop.server.folder / "treasury.key", profile="treasury")
    shop.erase(1)
    shop.wait(lambda _: shop.notices() == 0)
    assert 1 not in shop.users() and shop.server.cli("mirror", "compare", shop.mapping, check=False).returncode == 4


def test_the_printed_statements_suffice_and_never_break_the_app(shop):
    def failure(**options):
        done = shop.server.cli("mirror", "run", shop.mapping, check=False, **options)
        assert done.returncode in (2, 4) and PASSWORD not in done.stderr
        return done.stderr

    assert "collection.party" in failure(profile="oracle")
    shop.sql(f"DROP PUBLICATION {shop.database}; CREATE ROLE plain LOGIN PASSWORD '{PASSWORD}';"
             "ALTER TABLE follows DROP CONSTRAINT follows_pkey, ADD PRIMARY KEY (follower, followed) DEFERRABLE, REPLICA IDENTITY DEFAULT")
    shop.edit("//mirror:", "//plain:")
    shop.sql("".join(line + "\n" for line in failure().splitlines() if line.startswith(("ALTER", "CREATE", "GRANT"))))
    shop.edit(ERASE, "{sql: delete from orders where buyer = $1}")
    assert "what 'erase' needs" in failure()
    shop.edit(" where buyer = $1", "")
    assert "would affect everybody" in failure()
    shop.edit("{sql: delete from orders}", ERASE)
    shop.mapping.write_bytes(b"\xef\xbb\xbf" + shop.mapping.read_bytes().replace(b"\n", b"\r\n"))
    shop.start().wait()
    assert shop.log.read_text().index("follows: read in full") < shop.log.read_text().index("copying")
    with subprocess.Popen(shop.postgres.psql(shop.database), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as slow:
        print("BEGIN; UPDATE follows SET followed = 3 WHERE follower = 1; SELECT 1;", file=slow.stdin, flush=True)
        slow.stdout.readline()
        shop.wait(), shop.wait()
        slow.communicate("COMMIT;")
    shop.settle()
    assert shop.read(1)["follows"] == [{"followed": "3"}]


def test_the_slot_advances_only_behind_the_vault_and_a_commit_is_read_once_it_is_visible(shop, postgres):
    def is_confirmed(position):
        return shop.sql(f"SELECT confirmed_flush_lsn >= '{position}' FROM pg_replication_slots WHERE slot_name = '{shop.database}'") == "t"

    shop.start().wait()
    elsewhere = postgres.sql("CREATE TABLE elsewhere (); SELECT pg_current_wal_flush_lsn()")
    shop.server.wait_for(lambda: is_confirmed(elsewhere))
    shop.server.process.send_signal(signal.SIGSTOP)
    try:
        position, begun = shop.sql("UPDATE users SET about = 'slow'; SELECT pg_current_wal_flush_lsn(), extract(epoch FROM now())").split("|")
        shop.server.wait_for(lambda: shop.sql(f"SELECT 1 FROM pg_stat_replication WHERE reply_time > to_timestamp({begun} + 4)"))
        assert not is_confirmed(position)
    finally:
        shop.server.process.send_signal(signal.SIGCONT)
    postgres.sql("ALTER SYSTEM SET synchronous_standby_names = absent; SELECT pg_reload_conf()")
    shop.server.wait_for(lambda: postgres.sql("SHOW synchronous_standby_names; CHECKPOINT; CHECKPOINT") == "absent")
    with subprocess.Popen([*postgres.psql(shop.database), "-c", "UPDATE users SET about = 'late'"]):
        try:
            shop.server.wait_for(lambda: "synchronous standby" in (shop.state / "status.json").read_text())
        finally:
            postgres.sql("ALTER SYSTEM RESET synchronous_standby_names; SELECT pg_reload_conf()")
    shop.settle()


@pytest.mark.parametrize("victim", ["nobody", "mirror", "server"])
def test_a_backlog_is_read_while_a_batch_is_in_flight_and_a_kill_then_loses_nothing(shop, victim):
    # The read of an amount leaves a lock that shows it, and waits while the test has that lock.
    # On a busy machine that can outlast the mirror's lock timeout, and the mirror cannot start again while the server is stopped.
    shop.sql("CREATE FUNCTION traced(n int) RETURNS int LANGUAGE sql SET lock_timeout = 0 AS 'SELECT n FROM pg_advisory_lock_shared(n)'")
    shop.edit("t.amount::int", "traced(t.amount::int)")
    shop.start().wait()
    try:
        with subprocess.Popen(shop.postgres.psql(shop.database), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as gate:
            print("SELECT 1 FROM pg_advisory_lock(100);", file=gate.stdin, flush=True)
            gate.stdout.readline()
            position = shop.sql("BEGIN; UPDATE lines SET amount = 100 WHERE order_id <= 3; DELETE FROM lines WHERE order_id = 4;"
                                "SELECT pg_current_wal_insert_lsn(); COMMIT")
            shop.server.wait_for(lambda: shop.sql("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'advisory'"))
            shop.server.process.send_signal(signal.SIGSTOP)
        churn = "BEGIN; INSERT INTO follows SELECT 0, generate_series(1, 8200); DELETE FROM follows WHERE follower = 0; COMMIT;"
        shop.sql("UPDATE lines SET amount = 200 WHERE order_id = 2; DELETE FROM lines WHERE order_id = 3;"
                 "INSERT INTO lines VALUES (4, 'tea', 300);" + 2 * churn)
        shop.server.wait_for(lambda: shop.sql("SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND objid = 200"))
        read_at = shop.sql("SELECT extract(epoch FROM now())")
        shop.server.wait_for(lambda: shop.sql(f"SELECT 1 FROM pg_stat_replication WHERE reply_time > to_timestamp({read_at})"))
        assert shop.sql(f"SELECT confirmed_flush_lsn <= '{position}' FROM pg_replication_slots WHERE slot_name = '{shop.database}'") == "t"
        killed = {"mirror": shop, "server": shop.server}.get(victim)
        if killed:
            killed.kill()
            killed.start()
    finally:
        shop.server.process.send_signal(signal.SIGCONT)
    shop.settle()
    assert [[line["amount"] for line in shop.read(subject).get("lines", [])] for subject in range(1, 6)] == [[100], [200], [], [300], [5]]


def test_every_party_can_see_what_the_mirror_means_and_only_it_gets_digests(shop):
    shop.start().wait()
    said = "Reads there are not logged"
    answer = run("agreement", "ask", "can bytedance learn user.name", shop.server.folder / "agreement-1.yaml", check=False).stdout
    assert said in answer and "covers only the vault" in answer.splitlines()[0]
    assert said in shop.server.report("--json") and said in shop.server.cli("export", 1).stdout
    other, app = shop.server.client("oracle"), shop.server.client("app-us")
    assert other.call("GET", "/v1/collections/profile/subjects?with=records").code == "caller.mirror"
    assert other.call("POST", "/v1/collections/profile/sync", '{"1": null}', {"Content-Type": "application/json"}).code == "caller.mirror"
    shop.kill()
    pseudonym = shop.pseudonym(1)
    shop.erase(1)
    shop.server.deposit(other, "1")
    stale = app.call("PATCH", "/v1/collections/users/import", f"subject,about\n{pseudonym} 1,x\n",
                     {"Content-Type": "text/csv", "Holdfast-Sync": "mirror"})
    assert stale.json()["absent_lines"] == [2]
    assert app.call("POST", "/v1/collections/users/sync", json.dumps({"1": pseudonym}), {"Content-Type": "application/json"}).json() == {"1": None}


def random_statement(chance):
    """People up to 10 stay. Those above come and go, and can return."""
    anybody, other, order = chance.randint(1, 30), chance.randint(1, 30), chance.randint(1, 60)
    guest, number = chance.randint(11, 30), chance.randrange(10**6)
    return chance.choice([
        f"INSERT INTO users VALUES ({guest}, 'g{number}@example.org', NULL, {other})",
        f"DELETE FROM users WHERE id = {guest}",
        f"UPDATE users SET gone = {number % 3 == 0} WHERE id = {guest}",
        f"UPDATE users SET id = {chance.randint(11, 30)} WHERE id = {guest}",
        f"UPDATE users SET about = '{number % 2}', friend = {other} WHERE id = {anybody}",
        f"UPDATE users u SET email = o.email FROM users o WHERE u.id + o.id = {anybody + other} AND u.id IN ({anybody}, {other})",
        f"DELETE FROM users WHERE id = {anybody}; INSERT INTO users VALUES ({anybody}, 'r{number}@example.org')",
        *[f"INSERT INTO orders VALUES ({order}, {anybody}, now()) ON CONFLICT (id) DO UPDATE SET buyer = {anybody}"] * 3,
        f"UPDATE orders SET id = {other} WHERE id = {order}",
        f"DELETE FROM lines WHERE order_id = {order}; INSERT INTO lines SELECT {order}, n, {number} FROM generate_series(1, {other}) n",
        f"UPDATE lines SET region = 1 - region, amount = {number % 2} WHERE order_id = {order}",
        f"INSERT INTO follows VALUES ({anybody}, {other})",
        f"DELETE FROM follows WHERE follower = {anybody}"])


def test_random_changes_survive_kills_of_any_side(shop, postgres):
    chance = random.Random(int(os.environ.get("HOLDFAST_SEED", "1")))
    shop.edit("erasures-per-hour: 3", "erasures-per-hour: 100000")
    shop.start().wait()
    pseudonyms = [shop.pseudonym(subject) for subject in range(1, 11)]
    for kill in range(1, 1 + (200 if os.environ.get("HOLDFAST_FULL") else 5)):
        shop.sql(f"INSERT INTO users VALUES ({1000 + kill}, 'leaver{kill}@example.org')")
        shop.wait()
        script = "".join(f"DO $$BEGIN {random_statement(chance)}; EXCEPTION WHEN integrity_constraint_violation THEN END$$;\n" for _ in range(40))
        with subprocess.Popen(postgres.psql(shop.database), stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as app:
            app.stdin.write(script)
            app.stdin.close()
            shop.erase(1000 + kill)
            time.sleep(chance.random() / 10)  # This chooses the moment of the kill.
            victim = (shop, shop.server, shop, postgres, shop)[kill % 5]
            victim.kill()
        victim.start()
        if kill % 5 == 0:
            shop.settle()
    assert [shop.pseudonym(subject) for subject in range(1, 11)] == pseudonyms and max(shop.users()) <= 30
    shop.sql("DELETE FROM follows; DELETE FROM lines; DELETE FROM users WHERE gone")
    shop.wait(lambda _: shop.notices() == 0)


@pytest.mark.full
def test_a_kill_within_a_large_transaction_loses_nothing_and_erases_nobody(shop):
    shop.start().wait()
    pseudonym = shop.pseudonym(2)
    shop.sql("BEGIN; DELETE FROM users WHERE id = 2; INSERT INTO orders SELECT n, 1, now() FROM generate_series(100, 150000) n;"
             "INSERT INTO users VALUES (2, 'again@example.org'); COMMIT")
    shop.server.wait_for(lambda: shop.server.client("app-us").call("GET", "/v1/flows/shop/subjects/1/records/orders/100").status == 200)
    shop.kill()
    shop.start().settle()
    assert shop.pseudonym(2) == pseudonym
