"""The mirror on a restored or another database: `save`, `ready`, and ids that go to other people."""
import json
import shutil
import subprocess

import pytest

from holdfast import BINARY, HANG_SECONDS, Holdfast, run
from mirroring import ERASE, SETTINGS, Shop, app_endpoint, with_shop
from network.test_sign_in import JSON, Browser, link
from postgres import MISSING, Postgres
from workload_api import PROTOCOL, mirror_report

pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")


@pytest.fixture(scope="module")
def postgres():
    with Postgres(SETTINGS) as one:
        yield one


@pytest.fixture
def shop(postgres, tmp_path):
    with Shop(postgres, Holdfast(tmp_path)) as one:
        yield one


def dump(shop):
    return subprocess.check_output([shop.postgres.programs / "pg_dump", shop.postgres.url(shop.database)], text=True, timeout=HANG_SECONDS)


def save(shop):
    return subprocess.check_output([BINARY, "mirror", "save", "--state", shop.state], timeout=HANG_SECONDS)


def restore(shop, script, state=None):
    """Loads a dump into a new database, and leaves the mirror stopped."""
    shop.remove()
    shop.postgres.sql(f"DROP DATABASE {shop.database} WITH (FORCE); CREATE DATABASE {shop.database}")
    shop.sql(script)
    if state:
        put_state(shop, state)


def put_state(shop, state):
    shutil.rmtree(shop.state)
    shop.state.mkdir()
    (shop.state / "state.db").write_bytes(state)


def awaited(shop):
    done = run("mirror", "ready", "--state", shop.state, "--json", check=False)
    waits = json.loads(done.stdout)["waits_for"]
    assert done.returncode == (1 if waits else 0)
    return waits


def await_ready(shop):
    shop.wait(lambda _: not awaited(shop))


def await_acknowledgements(shop):
    shop.wait(lambda status: not status["pending_erasures"] and shop.notices() == 0)


def findings(shop):
    listed = shop.server.client("treasury").call("GET", "/v1/status").json()["attention"]
    return {each["kind"] for each in listed if each["severity"] != "info"}


def test_lost_accounts_are_withheld_until_the_trustee_decides_through_the_server(shop):
    server = shop.server
    shop.start().wait()
    backup = dump(shop), save(shop)
    shop.sql("INSERT INTO users VALUES (11, 'former@example.org'), (12, 'back@example.org')")
    shop.wait()
    browser = Browser(server)
    browser.enter(link(server.client("app-us"), "/v1/subjects/11/links"))
    assert browser.call("GET", "/v1/subjects/11/export").status == 200
    restore(shop, *backup)
    await_ready(shop.start())
    shop.kill()
    assert browser.call("GET", "/v1/subjects/11/export").status == 401
    server.stop()
    app = server.start().client("app-us")
    for method, path in (("GET", "export"), ("GET", "export.zip"), ("GET", "choices"), ("POST", "links"), ("DELETE", "restriction")):
        assert app.call(method, f"/v1/subjects/11/{path}").code == "subject.withheld", path
    assert server.subject_client("11").call("DELETE", "/v1/subjects/11").code == "subject.withheld"
    assert shop.read(11) == shop.read(12) == 403 and shop.read(10)["users"] and findings(shop) == {"mirror.paused", "mirror.withholding"}

    shop.sql("INSERT INTO users VALUES (11, 'next@example.org'), (12, 'back@example.org')")
    assert shop.start().pauses() == {"same-people": 1, "other-people": 1}
    assert shop.read(11) == 403 and shop.read(12)["users"]["email"] == "back@example.org"
    assert "holdfast mirror confirm other-people 1 --dir" in server.cli("mirror", "status", profile="oracle", check=False).stdout
    assert "caller.trustee" in server.cli("mirror", "confirm", "other-people", 1, profile="app-us", check=False).stderr
    server.cli("mirror", "confirm", "other-people", 1, profile="oracle")
    await_acknowledgements(shop)
    shop.settle()
    assert shop.read(11)["users"]["email"] == "next@example.org" and findings(shop) == {"erasure.unchecked"}


def test_somebody_who_got_an_erased_persons_id_after_the_snapshot_is_withheld(shop):
    shop.sql("INSERT INTO users VALUES (11, 'first@example.org')")
    shop.start().wait()
    backup = dump(shop), save(shop)
    shop.sql("DELETE FROM users WHERE id = 11")
    shop.wait(lambda status: status["outcomes"] and shop.notices() == 0)
    shop.sql("INSERT INTO users VALUES (11, 'second@example.org')")
    shop.wait(lambda _: shop.read(11) != 404)
    restore(shop, *backup)
    await_ready(shop.start())
    assert 11 not in shop.users() and shop.read(11) == 403
    shop.sql("INSERT INTO users VALUES (11, 'third@example.org')")
    assert shop.pauses() == {"same-people": 1, "other-people": 1} and shop.read(11) == 403
    shop.confirm("other-people", 1)
    await_acknowledgements(shop)
    shop.settle()
    assert shop.read(11)["users"]["email"] == "third@example.org"


def test_a_list_of_withheld_people_applies_with_its_last_page(shop):
    def withheld_after(**page):
        assert shop.server.client("app-us").call("POST", "/v1/mirror/reports", mirror_report(withheld=page), JSON | PROTOCOL).status == 200
        return [person for person in range(1, 5) if shop.read(person) == 403]

    shop.sql("INSERT INTO users SELECT generate_series(11, 2100)")
    shop.start().wait()
    shop.sql("TRUNCATE users CASCADE")
    shop.wait(lambda status: "missing-people" in status["pauses"])
    shop.kill()
    assert shop.server.client("oracle").call("GET", "/v1/status").json()["mirror"]["withheld"] == 2100
    assert withheld_after(ids=["1", "nobody", ""], more=True) == [1, 2, 3, 4]
    assert withheld_after(ids=["2"], offset=3) == [1, 2]
    assert withheld_after(ids=["3"], partial=True) == [1, 2, 3]
    assert withheld_after(ids=[]) == []


def test_a_failing_erasure_and_a_returned_person_are_findings_while_they_last(shop):
    shop.sql("UPDATE users SET friend = NULL")
    shop.start().wait()
    script = dump(shop)
    shop.sql("REVOKE DELETE ON users FROM mirror")
    shop.erase(5)
    shop.wait(lambda _: findings(shop) == {"erasure.failing"} and "an erasure has failed" in shop.log.read_text())
    shop.sql("GRANT DELETE ON users TO mirror")
    await_acknowledgements(shop)
    assert not findings(shop)
    restore(shop, script)
    assert shop.start().pauses() == {"returned": 1} and findings(shop) == {"erasure.returned"}
    assert "holdfast mirror confirm returned 1 --as" in run("mirror", "ready", "--state", shop.state, check=False).stdout
    shop.sql("DELETE FROM lines WHERE order_id = 5; DELETE FROM users WHERE id = 5")
    await_ready(shop)
    assert not findings(shop)


def test_every_erasure_since_a_snapshot_runs_again_before_the_app_is_ready(shop, tmp_path):
    shop.sql("""ALTER TABLE users ALTER id ADD GENERATED BY DEFAULT AS IDENTITY (START 11); GRANT UPDATE ON SEQUENCE users_id_seq TO mirror;
                UPDATE users SET email = NULL WHERE id IN (4, 9)""")
    shop.edit("      erase:", "      clean-up: DELETE FROM lines WHERE order_id = $1\n      erase:")
    shop.start().wait()
    script = dump(shop)
    shop.erase(3)
    shop.sql("DELETE FROM users WHERE id = 4; UPDATE users SET email = 'moved@example.org' WHERE id = 10; UPDATE users SET about = 'later'")
    await_acknowledgements(shop)
    state, pseudonyms = save(shop), [shop.pseudonym(person) for person in (9, 10)]
    assert b"example.org" not in state and not list(shop.state.glob("state.saved*"))
    shop.erase(5)
    shop.sql("INSERT INTO users (email) VALUES ('joined@example.org'); DELETE FROM users WHERE id = 6")
    await_acknowledgements(shop)
    shop.server.cli("backup", tmp_path / "records", "--keys", tmp_path / "keys", profile="oracle")
    shop.erase(7)
    shop.sql("DELETE FROM users WHERE id = 8")
    await_acknowledgements(shop)
    restore(shop, script, state)
    shop.erase(1)
    shop.server.cli("log", "export", tmp_path / "log")
    shop.restore(tmp_path / "records", tmp_path / "keys", tmp_path / "log")

    assert awaited(shop) == ["the mirror to start"] and len(shop.users()) == 10
    await_ready(shop.start())
    assert shop.users() == [2, 9, 10] and shop.sql("SELECT count(*) FROM lines") == "3"
    assert {shop.read(person) for person in (1, 3, 4, 5, 6, 7, 8)} == {404} and shop.notices() == 0
    assert [shop.pseudonym(person) for person in (9, 10)] == pseudonyms
    assert shop.sql("INSERT INTO users (email) VALUES ('new@example.org') RETURNING id") == "12"
    assert shop.pauses() == {"missing-people": 1} and shop.read(11) == 403
    shop.kill()
    assert "not running" in awaited(shop)[0] and "not running" in run("mirror", "save", shop.mapping, check=False).stderr


def test_a_database_from_its_files_loses_erased_people_and_their_uploads_again(shop, tmp_path):
    uploads, postgres = tmp_path / "uploads", shop.postgres
    uploads.mkdir()
    for person in range(1, 11):
        (uploads / str(person)).touch()
    shop.edit("collections:\n  users:\n", f"stores: {{disk: {{folder: {uploads}}}}}\ncollections:\n  users:\n"
              "    files: {avatar: {store: disk, path: t.id::text}}\n")
    shop.start().wait()
    postgres.kill()
    for folder in (postgres.data, uploads):
        subprocess.run(["cp", "-a", folder, f"{folder}.copy"], check=True)
    postgres.start()
    (uploads / "11").touch()
    shop.sql("INSERT INTO users VALUES (11, 'late@example.org')")
    shop.erase(3)
    await_acknowledgements(shop)
    state = save(shop)
    shop.erase(5)
    await_acknowledgements(shop)
    shop.kill()
    postgres.kill()
    for folder in (postgres.data, uploads):
        shutil.rmtree(folder)
        shutil.move(f"{folder}.copy", folder)
    postgres.start()
    put_state(shop, state)
    assert len(shop.users()) == 10 and shop.sql("SELECT slot_name FROM pg_replication_slots") == shop.database
    await_ready(shop.start())
    assert shop.users() == sorted(int(each.name) for each in uploads.iterdir()) == [1, 2, 4, 6, 7, 8, 9, 10]
    assert shop.pauses() == {"missing-people": 1}


def test_an_erasure_during_an_announced_snapshot_leaves_no_orphan_after_the_restore(shop, tmp_path):
    uploads = tmp_path / "uploads"
    uploads.mkdir()
    for name in ("kept", "orphan"):
        (uploads / name).touch()
    shop.sql("UPDATE users SET about = 'kept' WHERE id = 4; UPDATE users SET about = 'orphan' WHERE id = 3")
    shop.edit("collections:\n  users:\n", f"stores: {{disk: {{folder: {uploads}}}}}\ncollections:\n  users:\n"
              "    files: {avatar: {store: disk, path: t.about}}\n")
    shop.start().wait()
    (shop.state / "snapshot.request").touch()
    shop.erase(3)
    shop.wait(lambda _: 3 not in shop.users())
    for _ in range(10):  # Each wait would advance the erasure by a step.
        assert shop.wait()["pending_erasures"] == 1
    backup = dump(shop), save(shop)
    (shop.state / "snapshot.request").unlink()
    await_acknowledgements(shop)
    restore(shop, *backup)
    (uploads / "orphan").touch(exist_ok=False)
    await_ready(shop.start())
    assert [each.name for each in uploads.iterdir()] == ["kept"]


def test_the_state_of_a_mirror_that_still_waited_for_a_table_is_restored_as_a_new_one(shop):
    shop.sql("ALTER TABLE follows RENAME TO later")
    shop.start("--keep-trying").wait(lambda status: "follows" in str(status["problems"]))
    state = save(shop)
    shop.sql("ALTER TABLE later RENAME TO follows")
    script = dump(shop)
    shop.wait()
    shop.erase(3)
    await_acknowledgements(shop)
    restore(shop, script, state)
    shop.start().wait(lambda status: "first-copy" in status["pauses"])
    assert awaited(shop) and shop.read(3) == 404


def test_no_migration_stops_a_save_and_its_restore_waits_only_for_erasures(shop):
    shop.start().wait()
    shop.sql("ALTER TABLE lines RENAME amount TO total; INSERT INTO users VALUES (11, 'late@example.org')")
    script, state = dump(shop), save(shop)
    restore(shop, script, state)
    await_ready(shop.start())
    shop.erase(11)
    restore(shop, script, state)
    shop.start().wait(lambda status: status["problems"] and not status["copying"])
    assert "lines" in awaited(shop)[0]
    shop.kill()
    shop.edit("t.amount", "t.total")
    await_ready(shop.start())
    assert 11 not in shop.users()
    for migration in ("ALTER TABLE users DROP about", "DROP TABLE follows", f"DROP PUBLICATION {shop.database}"):
        shop.sql(migration)
        assert save(shop).startswith(b"SQLite")


@pytest.mark.full
def test_a_state_is_saved_while_the_app_is_stopped_and_its_erasures_keep_the_next_app_closed(shop):
    erasable = set()

    def respond(request):
        if request.body["id"] not in erasable:
            return 503
        shop.sql("DELETE FROM lines WHERE order_id = {id}; DELETE FROM users WHERE id = {id}".format(**request.body))
        return 200

    with app_endpoint(respond) as url:
        shop.edit(ERASE, f"{{url: '{url}'}}")
        shop.start().wait()
        shop.erase(5, 6)
        restore(shop, dump(shop), save(shop))
        shop.start().wait(lambda status: status["failed_erasures"] == 2)
        assert awaited(shop) == ["2 erasures to finish in the app"]
        erasable.add("5")
        shop.wait(lambda _: awaited(shop) == ["1 erasure to finish in the app"])
        assert shop.pauses() == {"unfinished": 1}
        shop.confirm("unfinished", 1)
        await_ready(shop)
        assert 5 not in shop.users() and shop.notices() == 1


def test_a_reused_id_joins_no_former_subject_and_passes_no_erasure(shop):
    shop.start().wait()
    script = dump(shop)
    shop.sql("INSERT INTO users SELECT n, 'former' || n || '@example.org' FROM generate_series(11, 13) n; INSERT INTO orders VALUES (11, 11, now())")
    shop.wait()
    pseudonym = shop.pseudonym(11)
    restore(shop, script)
    shop.sql("INSERT INTO users VALUES (11, 'early@example.org'); INSERT INTO orders VALUES (11, 11), (12, 11)")
    assert shop.start().pauses() == {"missing-people": 2, "same-people": 1, "other-people": 1}
    shop.sql("INSERT INTO users VALUES (12, 'late@example.org'), (13, 'brief@example.org'); UPDATE users SET friend = 11 WHERE id = 1")
    assert shop.pauses() == {"same-people": 3, "other-people": 3} and "friend" not in shop.read(1)["users"]
    shop.sql("DELETE FROM users WHERE id = 13")
    shop.erase(12)
    shop.wait(lambda status: "may be another person's" in str(status["erasures"]))
    assert shop.pauses() == {"missing-people": 1, "same-people": 2, "other-people": 2}
    assert [shop.read(person) for person in (11, 13)] == [403, 403]
    shop.confirm("other-people", 2)
    shop.confirm("missing-people", 1)
    await_acknowledgements(shop)
    shop.settle()
    assert shop.users()[-2:] == [11, 12] and shop.pseudonym(11) != pseudonym and shop.read(12)["users"]["email"] == "late@example.org"


def test_a_new_state_recognises_people_by_the_vaults_records(shop):
    shop.start().wait()
    pseudonym = shop.pseudonym(3)
    shop.remove()
    shutil.rmtree(shop.state)
    shop.sql("UPDATE users SET about = 'changed'; UPDATE users SET email = 'who@example.org' WHERE id = 3; INSERT INTO orders VALUES (11, 3)")
    assert shop.start().pauses() == {"same-people": 1, "other-people": 1}
    assert shop.read(3) == 403 and shop.read(4)["users"]["about"] == "changed"
    shop.confirm("same-people", 1)
    shop.settle()
    assert shop.pseudonym(3) == pseudonym


def test_a_lost_persons_id_is_withheld_also_if_other_parties_deposit_people(shop):
    shop.server.adopt(2, edit=lambda text: with_shop(text).replace("  users:\n    from: [app-us]", "  users:\n    from: [app-us, oracle]"))
    shop.start().wait()
    script, state = dump(shop), save(shop)
    shop.sql("INSERT INTO users VALUES (11, 'lea@example.org'), (12, 'cem@example.org'); INSERT INTO orders VALUES (11, 11, now())")
    shop.settle()
    restore(shop, script, state)
    await_ready(shop.start())
    assert shop.read(11) == 403 and shop.read(12)["users"]
    shop.sql("INSERT INTO users VALUES (12, 'noa@example.org')")
    assert shop.pauses()["other-people"] == 1 and shop.read(12) == 403
