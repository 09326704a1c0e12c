"""Closed ports, snapshots, tickets and acknowledged findings, by the API, the command line and the console. Clients make the calls of
the gateway and the mirror, so no containers run."""
import hashlib
import json
import os
import pathlib
import sys
from unittest import mock

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
from browser import needs_browser  # noqa: E402
from findings_rig import must, past_clock, post  # noqa: E402
from findings_stage import run_in_browser  # noqa: E402
from holdfast import Holdfast, run  # noqa: E402
from test_admin_pages import PUBLIC, STAFF, audit, is_settled, report_rights, terms  # noqa: E402
from workload_api import JSON, PROTOCOL, Gateway, Release, approve, container, mirror_report  # noqa: E402

SECTION = (PUBLIC + STAFF).replace("snapshots: none", "snapshots: {keep: 7d}").replace("confirm-within: 5m", "confirm-within: 1m")
NOTE = "Müller called <b>the operator</b>"


def mirror(server, **report):
    must(server.client("app-us").call("POST", "/v1/mirror/reports", mirror_report(**report), JSON | PROTOCOL))


def finding(server, party, kind):
    listed = server.client(party).call("GET", "/v1/status").json()["attention"]
    (found,) = [each for each in listed if each["kind"] == kind and each["severity"] != "info"]
    return found


def status(server, party, *words):
    return server.cli("status", *words, profile=party, check=False)


def add_history(server):
    """A ticket with rights has ended, and the mirror has not revoked them. Another ticket waits, and so does a release."""
    server.start(adopt=False).adopt(edit=terms(SECTION))
    must(server.deposit(server.client("app-us"), "12"))
    run("key", "certificate", "--party", "support-ie", "--dir", server.dir)
    gateway = Gateway(server)
    must(gateway.start(approve(server)))
    snapshot = gateway.save(b"rows")
    must(gateway.call("POST", f"{gateway.path}/snapshots", {"result": "passed", "snapshot": snapshot, "untested": [], "is_proven": True}))
    report_rights(server, ["7"], is_settled)
    ticket = post(server, "support-ie", "/v1/tickets", flow="site", purpose="spam wave", engineer="employee 4711", account="12")["ticket"]
    run("ticket", "approve", ticket, "--key", server.folder / "oracle.key", "--dir", server.dir)
    report_rights(server, ["7", "12"], is_settled)
    must(server.client("oracle").call("DELETE", f"/v1/tickets/{ticket}"))
    post(server, "support-ie", "/v1/tickets", flow="site", purpose="monthly figures", engineer="employee 815")
    server.proposed = Release(server, 2, [container(secrets=["TOKEN"], secret_commitments={"TOKEN": "5e" * 32})])
    must(server.proposed.submit())
    return gateway


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    folder = tmp_path_factory.mktemp("attention")
    past = past_clock(folder, milliseconds=120_000)
    with mock.patch.dict(os.environ, past):
        holdfast = Holdfast(folder)
    try:
        with mock.patch.dict(os.environ, past):
            holdfast.gateway = add_history(holdfast)
        holdfast.stop()
        yield holdfast.start(adopt=False)
    finally:
        holdfast.stop()


def test_an_acknowledgement_is_private_lasts_and_changes_no_verdict(server):
    def verdict():
        told = json.loads(audit(server, "verify", "--json"))
        return told["findings"], [each for each in told["attention"] if each["kind"] == "mirror.failing"]

    mirror(server, stopped_by="cli.import.type")
    before = verdict()
    done = status(server, "oracle", "--acknowledge", "mirror.failing", "--note", NOTE, "--json")
    assert done.returncode == 0, done.stderr
    stored = json.loads(done.stdout)
    entry = server.client("bytedance").call("GET", f"/v1/entries/{stored['receipt']}").json()
    assert (entry["party"], entry["operation"], entry["count"]) == ("oracle", "condition-acknowledged", 0)
    assert entry["reason"] == hashlib.sha256(bytes.fromhex(stored["salt"]) + f"{stored['id']}\n{NOTE}".encode()).hexdigest()
    assert verdict() == before and before[1]

    server.stop()
    server.start(adopt=False)
    first = finding(server, "oracle", "mirror.failing")
    assert first["acknowledged"] == stored
    needed, acknowledged = status(server, "oracle").stdout.split("Acknowledged by this party")
    assert "[mirror.failing]" not in needed and f"[mirror.failing] Note: {NOTE}" in acknowledged
    for other in ("treasury", "bytedance"):
        assert "acknowledged" not in finding(server, other, "mirror.failing") and "Müller" not in status(server, other).stdout

    def again(note, revision=first["revision"]):
        return server.client("oracle").call("POST", "/v1/status", json.dumps({"revision": revision, "note": note}), JSON)
    assert again(NOTE).json() == stored
    assert server.subject_client("12").call("POST", "/v1/status", "{}", JSON).status == 403
    assert [again(note).code for note in ("another", " ", "a\nb", "x" * 1001)] == ["finding.acknowledged"] + ["finding.note"] * 3
    assert "ticket.waiting:" in status(server, "oracle", "--acknowledge", "nothing", "--note", "x").stderr

    mirror(server)
    mirror(server, stopped_by="cli.import.type")
    assert "acknowledged" not in finding(server, "oracle", "mirror.failing") and again(NOTE).code == "finding.changed"


def test_a_gateway_reports_closed_ports_in_fixed_words(server):
    gateway = server.gateway
    gateway.reconnect()
    assert gateway.policy(closed_ports={"web": "ada@example.org"}).status == 400
    must(gateway.policy(closed_ports={"web": "restore", "ada": "https"}))
    assert server.client("treasury").call("GET", "/v1/workloads/site/activity").json()["instances"][0]["closed_ports"] == {"web": "restore"}
    must(gateway.policy(closed_ports={"web": "restore"}))
    assert "port web: CLOSED (restore)" in server.cli("workload", "list", profile="oracle").stdout
    assert "CLOSED (restore)" not in server.cli("workload", "list", profile="bytedance").stdout


@needs_browser
def test_in_a_browser(server):
    mirror(server, stopped_by="cli.import.type")
    gateway = server.gateway
    run_in_browser("attention.test.mjs", server, note=NOTE, proposed=server.proposed.hash, protocol=str(ROOT / "src/protocol/gateway.h"),
                   gateway={"profile": gateway.profile, "path": gateway.path, "headers": JSON | gateway.proof, "state": gateway.state()})
