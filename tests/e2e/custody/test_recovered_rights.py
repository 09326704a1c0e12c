"""Rights that are in a recovered log, but newer than the backup."""
import json
import shutil

import pytest

from custody.people import audit, export_log, outcome, with_everything
from custody.rig import Incumbent, error_code
from holdfast import RECREATE, run
from social import App

QUEUED = [{"subject": subject, "op": "merge", "collection": "profile", "fields": {"language": "de"}} for subject in ("ana", "ben")]
REQUESTS = {"erasure": ("DELETE", "/v1/subjects/cem"), "objection": ("PUT", "/v1/subjects/cem/choices/marketing.advertising", {"choice": "objected"})}


def join(server, *subjects):
    app = App(server)
    for subject in subjects:
        assert server.deposit(app.client, subject, RECREATE).status == 201
        app.put("posts", subject, subject, tags=["cats"], created="2026-01-01T00:00:00Z")
    return app


@pytest.fixture
def old(tmp_path):
    with Incumbent(tmp_path, edit=with_everything) as one:
        join(one.start(), "ana", "ben")
        yield one


def recover(old, copy, name="newco"):
    old.fetch("--log-only")
    old.kill()
    new = old.successor(name)
    new.sign()
    assert "holdfast store settle" in new.recover(copy).stdout
    return new.start()


def severities(server):
    return [each["severity"] for each in server.status()["attention"] if each["kind"] == "recovery.unsettled"]


def test_people_outside_the_backup_are_withheld_until_the_trustee_settles(old):
    copy = old.fetch()
    receipt = int(join(old, "cem").call("PUT", "/v1/subjects/cem/restriction").headers["Holdfast-Receipt"])
    new = recover(old, copy)
    app = join(new, "cem", "dan")
    app.put("follows", "ana", "1", followed="dan")
    assert [outcome(new, each) for each in ("ana", "cem", "dan")] == [200, "recovery.unsettled", "recovery.unsettled"]
    assert sorted(app.found("posts.by-tag", {"tags": "cats"})) == [("ana", "ana"), ("ben", "ben")] and app.rows("follows", "ana") == []
    assert app.call("POST", "/v1/flows/login/find", {"profile.email": "dan@example.org"}, status=404).code == "vault.find.none"
    assert "holdfast store settle" in new.cli("status", profile="newco").stdout and "entries" not in new.status()["recovery"]
    assert "holdfast store settle" in run("doctor", "--dir", new.dir, check=False).stdout

    new = recover(new, new.fetch(), "thirdco")
    assert outcome(new, "dan") == "recovery.unsettled"
    assert new.client(new.name).call("GET", "/v1/status").json()["recovery"]["entries"] == [receipt]
    assert error_code(new.cli("store", "settle", check=False)) == "caller.trustee"
    assert severities(new) == ["warning"]
    App(new).restrict("cem")
    assert [json.loads(new.cli("store", "settle", "--json", profile=new.name).stdout)["settled"] for _ in range(2)] == [True, False]
    assert [outcome(new, each) for each in ("cem", "dan")] == ["subject.restricted", 200] and severities(new) == ["info"]
    new.stop()
    assert outcome(new.start(), "dan") == 200 and "1 recovery.settled" in audit(new, check=True).stdout


@pytest.mark.parametrize("right", ["erasure", pytest.param("objection", marks=pytest.mark.full)])
def test_a_log_that_is_appended_to_a_backup_withholds_them_too(old, tmp_path, right):
    old.cli("backup", tmp_path / "records", "--keys", tmp_path / "keys", profile="oracle")
    join(old, "cem").call(*REQUESTS[right])
    log = export_log(old, tmp_path / "log")
    old.stop()
    shutil.rmtree(old.dir / "data")
    run("restore", tmp_path / "records", "--keys", tmp_path / "keys", "--to", old.dir / "data")
    for _ in range(2):
        run("store", "mark-restored", "--dir", old.dir, "--log", log)
    join(old.start(), "cem")
    assert [outcome(old, each) for each in ("ana", "cem")] == [200, "recovery.unsettled"] and old.status()["recovery"]["unmatched"] == 1


def test_repeated_writes_revive_nobody_and_matched_rights_withhold_nobody(old):
    copy = old.fetch()
    app = join(old, "cem")
    app.stream(QUEUED, "queue-7")
    app.erase("ana")
    app.restrict("ben")
    app.restrict("cem")
    app.restrict("cem", False)
    new = recover(old, copy)
    new.stop()
    app = join(new.start(), "cem")
    assert [line.get("error", {}).get("code") for line in app.stream(QUEUED, "queue-7")] == ["subject.erased", None]
    imported = app.client.call("POST", "/v1/collections/profile/import", "subject,zip\nana,10001\n", {"Content-Type": "text/csv"})
    assert imported.json()["rejected"] == 1
    assert app.call("PUT", "/v1/collections/profile/subjects/ana", {"zip": "10001"}, {"Idempotency-Key": "8"}, status=409).code == "subject.erased"
    assert [outcome(new, each) for each in ("ana", "ben", "cem")] == ["vault.subject.unknown", "subject.restricted", 200]
    assert not any("error" in line for line in join(new, "ana").stream(QUEUED, "queue-9")), "she has signed up again"
