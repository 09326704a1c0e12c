"""What signers cannot undo, and what they see of tickets and orders, in Chromium. With HOLDFAST_SHOTS=FOLDER, it also saves screenshots."""
import os
import pathlib
import sys
from unittest import mock

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests" / folder) for folder in ("e2e", "e2e/workloads", "console")]
from browser import needs_browser  # noqa: E402
from findings_rig import must, past_clock, post  # noqa: E402
from findings_stage import run_in_browser  # noqa: E402
from holdfast import Holdfast, run  # noqa: E402
from test_staff_port import DESK, Desk  # noqa: E402
from workload_api import LOGS, SECTION, Gateway, Release, approve, with_workload  # noqa: E402
from workload_rig import needs_root  # noqa: E402

pytestmark = needs_browser
RESCUE = "  rescue: {to: bytedance, use: essential.service, gives: {profile: {language: clear}}, limit: 2 subjects per day, by: emergency}\n"


def terms(snapshots="{keep: 30d}"):
    def edit(text):
        text = with_workload(text, f"{SECTION}{LOGS.replace('4h', '8h')}    snapshots: {snapshots}\n").replace("\nflows:\n", "\nflows:\n" + RESCUE)
        return text.replace("{role: overseer,", "{role: overseer, may-delegate: [read],") + "  emergency: {signed-by: any 2, for-at-most: 4h}\n"
    return edit


def order(server, party, *words):
    run(*words, "--key", server.folder / f"{party}.key", "--dir", server.dir)


def ask(server, purpose, is_approved=False):
    ticket = post(server, "mailer", "/v1/tickets", flow="site", purpose=purpose, engineer="employee 4711")["ticket"]
    if is_approved:
        order(server, "oracle", "ticket", "approve", ticket)
    return ticket


@pytest.fixture
def server(tmp_path):
    """Three days ago it saved a snapshot and approved a ticket."""
    past = past_clock(tmp_path)
    with mock.patch.dict(os.environ, past):
        holdfast = Holdfast(tmp_path)
    try:
        with mock.patch.dict(os.environ, past):
            holdfast.start(adopt=False).adopt(edit=terms())
            run("key", "certificate", "--party", "mailer", "--dir", holdfast.dir)
            holdfast.release, gateway = approve(holdfast), Gateway(holdfast)
            must(gateway.start(holdfast.release))
            gateway.save(b"old rows")
            ask(holdfast, "ran out", is_approved=True)
        gateway.client.close()
        holdfast.stop()
        holdfast.start(adopt=False).cli("clock", "confirm", "--yes", profile="oracle")
        yield holdfast
    finally:
        holdfast.stop()


def refusal_of(server, snapshots):
    return run("agreement", "adopt", server.signed(2, edit=terms(snapshots)), "--dir", server.dir, "--as", "oracle", check=False).stderr


def test_final_actions(server):
    assert "destroys 1 of 1 snapshot of workload 'site'" in refusal_of(server, "{keep: 2d, keep-last: true}"), "it was saved without that term"
    gateway = Gateway(server)
    must(gateway.start(server.release))
    gateway.save(b"new rows")
    gateway.client.close()
    assert "destroys 1 of 2 snapshots of workload 'site'" in refusal_of(server, "{keep: 2d}")
    ask(server, "slow pages")
    ask(server, "outlives the agreement", is_approved=True)
    must(server.client("mailer").call("DELETE", f"/v1/tickets/{ask(server, 'by mistake')}"))
    order(server, "oracle", "suspend", "mailer", "-o", server.folder / "whole.order")
    proposed = Release(server, 2)
    must(proposed.submit())
    key = run("key", "new", "staff@treasury", "-o", server.folder / "staff.key").stdout.strip()
    order(server, "treasury", "staff", "delegate", key, "--name", "analyst", "--powers", "read", "--until", "30d")
    note = server.signed(2, signers=("bytedance", "oracle"), edit=terms("{keep: 2d}")).read_bytes()
    proposal = must(server.client("bytedance").call("POST", "/v1/proposals", note, {"Content-Type": "text/plain"}))["id"]
    run_in_browser("final-actions.test.mjs", server, running=server.release.hash, proposed=proposed.hash, proposal=proposal)
    server.wait_for(lambda: len(must(server.client("oracle").call("GET", "/v1/workloads/site/snapshots"))["snapshots"]) == 1)


@needs_root
def test_the_staff_ports_link_with_a_real_gateway(tmp_path):
    with Desk(tmp_path) as desk:
        ticket = desk.ticket()
        desk.link(ticket)  # This waits until the gateway has reported its port.
        desk.app.pages["/"] = 200, [("Content-Type", "text/html")], b"<!DOCTYPE html><title>Desk</title><h1>Moderation queue</h1>"
        run_in_browser("staff-link.test.mjs", desk.site, flags=["--no-proxy-server", f"--host-resolver-rules=MAP {DESK} 127.0.0.1"])
        assert [each["result"] for each in desk.sign_ins(ticket)] == ["signed-in"]
