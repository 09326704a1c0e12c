"""What the server does with workloads' snapshots. A client in the test makes the gateway's calls."""
import json
import os
import shutil
from datetime import UTC, datetime, timedelta

import pytest

from custody.rig import Incumbent
from custody.snapshot_routes import with_snapshots
from holdfast import disclose, run
from workload_api import JSON, SNAPSHOTS, Gateway, approve

ROWS, PICTURE = b"a row about ida" * 100, os.urandom(100_000)


@pytest.fixture
def gateway(tmp_path):
    with Incumbent(tmp_path, edit=with_snapshots) as old:
        one = Gateway(old.start())
        one.start(approve(old))
        yield one
        one.client.close()


def stored_files(server):
    return sorted((server.dir / "data/files").glob("*/*"))


def restore(gateway, records, keys):
    server = gateway.server
    gateway.client.close()
    server.stop()
    shutil.rmtree(server.dir / "data")
    run("restore", server.folder / records, "--keys", server.folder / f"{keys}-keys", "--to", server.dir / "data")
    server.start(adopt=False).settle()
    gateway.reconnect()


def test_only_the_unsuspended_gateway_reads_a_snapshot(gateway):
    server, snapshot = gateway.server, gateway.save(ROWS, PICTURE, ROWS)
    assert gateway.read_snapshot(snapshot).body == ROWS + PICTURE + ROWS
    assert not any(ROWS[:15] in each.read_bytes() for each in stored_files(server))
    for party in ("oracle", "treasury", "bytedance", gateway.profile):  # The last is the workload itself, without the gateway's proof.
        assert server.client(party).call("GET", f"/v1/workloads/site/snapshots/{snapshot}?part=volume/data&from=0").status == 403
        assert (server.client(party).call("GET", "/v1/workloads/site/snapshots").status == 200) == (party == "oracle")
    run("suspend", "site-us", "--key", server.folder / "oracle.key", "--dir", server.dir)
    assert gateway.read_snapshot(gateway.save(ROWS)).status == 403
    assert "GOOD" in server.verify("--dir", server.dir, "--as", "treasury").stdout


def test_intact_pieces_are_reused_and_a_failure_keeps_the_previous_snapshot(gateway):
    server, first = gateway.server, gateway.save(ROWS, PICTURE)
    before = stored_files(server)
    gateway.save(b"half a dump", PICTURE, result="failed")
    server.wait_for(lambda: stored_files(server) == before)
    assert gateway.read_snapshot(first).body == ROWS + PICTURE
    picture = max(before, key=os.path.getsize)
    picture.write_bytes(picture.read_bytes()[::-1])
    gateway.send_pieces(0)
    assert gateway.send_pieces(1, ROWS, PICTURE, b"new", with_bytes=False).json() == {"needed": [1, 2]}
    assert gateway.end_snapshot("saved").code == "workload.snapshot.interrupted"
    assert gateway.read_snapshot(gateway.save(ROWS, PICTURE)).body == ROWS + PICTURE


def test_a_snapshot_that_has_ended_is_unreadable_in_backups_of_the_records(gateway):
    server, snapshot = gateway.server, gateway.save(ROWS)
    server.cli("backup", server.folder / "monday", "--keys", server.folder / "monday-keys", profile="oracle")
    server.adopt(2, "--yes", edit=lambda text: text.replace(SNAPSHOTS, "    snapshots: none\n"))
    server.wait_for(lambda: not stored_files(server))
    server.cli("backup", server.folder / "friday", "--keys", server.folder / "friday-keys", profile="oracle")
    restore(gateway, "monday", "friday")
    assert gateway.read_snapshot(snapshot).status == 404
    restore(gateway, "monday", "monday")
    assert gateway.read_snapshot(snapshot).body == ROWS


def test_a_receipt_says_when_the_last_snapshot_with_the_person_ends(gateway):
    def until():
        [row] = server.client().call("GET", f"/v1/erasures/{erased['token']}").json()["snapshots"]
        return row.get("until")

    server = gateway.server
    server.adopt(2, edit=lambda text: text.replace("{keep: 7d}", "{every: 5m, keep: 7d, keep-last: true}")
                 .replace("site-account: {", "site-account: {erase-within: 30d, "))
    gateway.policy()
    assert server.deposit(server.client("app-us"), "ida").status in (200, 201)
    assert disclose(gateway.client, "site-account", "ida").status == 200
    gateway.save(ROWS)
    erased = json.loads(server.cli("erase", "ida", "--yes", "--json").stdout)
    gateway.save(ROWS)
    assert until() is None, "the app still has her"
    days = {str((datetime.now(UTC) + timedelta(7)).date())}
    assert gateway.client.call("POST", f"/v1/notices/{erased['done']}/acknowledgement").json()["acknowledged"] == 1
    assert until() is None and "not known yet" in server.cli("notices", "progress", erased["token"]).stdout
    gateway.save(PICTURE)
    assert until() in days | {str((datetime.now(UTC) + timedelta(7)).date())}


def test_a_new_version_decides_about_snapshots(gateway):
    for term, advice in (("", "snapshots: none"), ("    snapshots: {every: 4m, keep: 7d}\n", "at least 5m")):
        (gateway.server.folder / "next.yaml").write_text(gateway.server.agreement(2).replace(SNAPSHOTS, term))
        checked = run("agreement", "check", gateway.server.folder / "next.yaml", check=False)
        assert checked.returncode != 0 and advice in checked.stdout + checked.stderr


def test_the_backup_timer_decrypts_snapshots(gateway):
    gateway.save(ROWS, PICTURE)
    assert "1 snapshot " in gateway.server.cli("backup", "--rotate", profile="oracle").stdout
    picture = max(stored_files(gateway.server), key=os.path.getsize)
    picture.write_bytes(picture.read_bytes()[::-1])
    assert "vault.file.damaged" in gateway.server.cli("backup", "--rotate", profile="oracle", check=False).stderr


def test_a_successor_recovers_a_snapshot_from_escrow(gateway):
    snapshot, new = gateway.save(ROWS, PICTURE), gateway.server.successor()
    new.sign()
    new.recover(gateway.server.fetch())
    assert Gateway(new.start()).read_snapshot(snapshot).body == ROWS + PICTURE


def test_a_handover_stops_the_server_only_after_a_final_snapshot(gateway):
    new = gateway.server.successor()
    successor = gateway.server.client("newco")
    successor.call("POST", "/v1/handover", json.dumps({"agreement": new.sign().read_text(), "url": new.address}), JSON)

    def stop():
        gateway.policy()
        return successor.call("POST", "/v1/handover/stop")

    gateway.save(b"too early", result="final")
    assert stop().json()["saving"] == ["site on machine-1"]
    gateway.save(result="failed")
    assert stop().code == "workload.snapshot.failed"
    assert gateway.policy().json()["snapshot"] == "none"
    assert stop().json()["saving"] and gateway.policy().json()["snapshot"] == "final"
    snapshot = gateway.save(ROWS, result="final")
    assert gateway.policy().json()["snapshot"] == "frozen"
    assert "saving" not in stop().json()
    gateway.client.close()
    successor.close()
    gateway.server.wait_for(lambda: new.take_over(check=False).returncode == 0)
    assert Gateway(new.start()).read_snapshot(snapshot).body == ROWS
