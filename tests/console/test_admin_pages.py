"""The administrators of a confined app, in the console, the report, `verify`, `watch` and a person's export. Clients make the calls
of the gateway and the mirror, so no containers run."""
import html
import json
import pathlib
import re
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
from browser import needs_browser  # noqa: E402
from findings_stage import run_in_browser  # noqa: E402
from holdfast import SIGNERS, Holdfast, run  # noqa: E402
from watch_rig import Watcher  # noqa: E402
from workload_api import JSON, PROTOCOL, Gateway, approve, rights_report, with_workload  # noqa: E402

MARKUP = "<img src=x onerror=alert(1)>"
PUBLIC = """workloads:
  site:
    runs-as: site-us
    snapshots: none
    ports:
      web: {port: 8000, to: subjects, limit: 100MiB per address and hour, https: {hosts: [app.example], isolated: true, staff-paths: [/Admin/]}}
"""
STAFF = """      desk: {port: 8000, to: staff, limit: 100MiB per address and hour, https: {hosts: [desk.example], isolated: true}}
    staff: {to: [support-ie], use: essential.service, approved-by: trustee, for-at-most: 8h, rights: mirror, except: [7], confirm-within: 5m}
"""


def terms(section):
    def edit(text):
        if "staff:" not in section:  # The waiver gives the operator all data, which the prohibitions forbid.
            text = re.sub(r"(?s)prohibitions:.*?(?=changes:)", "", text).replace("waivers: [", "waivers: [{of: staff, reason: Not yet.}, ")
        text = with_workload(text, section).replace("\nparties:\n", "\nparties:\n  support-ie: {role: recipient, country: IE}\n", 1)
        return text.replace("served-by: [app-us, oracle]", "served-by: [app-us, oracle], mirrored-by: {party: app-us, erase-within: 1d}")
    return edit


def report_rights(server, holders, until):
    """Plays a mirror whose app has these administrators, until `until(response)` holds."""
    mirror, last = server.client("app-us"), {}

    def report():
        last.update(mirror.call("POST", "/v1/mirror/rights", rights_report(holders, last.get("round", "")), JSON | PROTOCOL).json())
        return until(last)
    server.wait_for(report)


def is_settled(response):
    return not response["check"] and not response["revoke"]


@pytest.fixture
def server(tmp_path):
    holdfast = Holdfast(tmp_path).start(adopt=False)
    try:
        holdfast.adopt(edit=terms(PUBLIC))
        for subject in ("u-1", "12", "13"):
            assert holdfast.deposit(holdfast.client("app-us"), subject).status < 300
        run("key", "certificate", "--party", "support-ie", "--dir", holdfast.dir)
        yield holdfast
    finally:
        holdfast.stop()


def adopt_staff(server):
    server.adopt(2, edit=terms(PUBLIC + STAFF))
    report_rights(server, ["7"], is_settled)


def text_of(page):
    return " ".join(html.unescape(re.sub(r"(?s)<style.*?</style>|<[^>]+>", " ", page)).split())


def audit(server, command, *more):
    keys = [word for name in SIGNERS for word in ("--party", server.vkeys[name])]
    return run(command, f"{server.url}/log", *keys, "--as", "treasury", "--dir", server.dir, *more).stdout


def test_the_commands_state_the_gap_and_then_who_had_rights(server, tmp_path):
    def export(*more):
        return run("export", "u-1", "--as", "app-us", "--dir", server.dir, *more).stdout

    gateway = Gateway(server)
    assert gateway.start(approve(server)).status == 201
    assert "site, administrators: they need no ticket" in audit(server, "verify")
    assert json.loads(export("--json"))["staff-access"] == [{"workload": "site", "by": "unrecorded"}]
    assert "The app's administrators can read your data from any country" in text_of(export("--html"))

    adopt_staff(server)
    wanted = {"flow": "site", "purpose": "spam wave", "engineer": "employee 4711", "account": "12"}
    ticket = server.client("support-ie").call("POST", "/v1/tickets", json.dumps(wanted), JSON).json()["ticket"]
    run("ticket", "approve", ticket, "--key", server.folder / "oracle.key", "--dir", server.dir)
    report_rights(server, ["7", "12", "13"], lambda response: response["revoke"] == ["13"])
    report_rights(server, ["7", "12"], is_settled)
    assert gateway.report(desk={"connections": 2, "sent": 9000}).status < 300

    summary = audit(server, "verify")
    assert "staff: 1 grant of rights, 0 sign-ins to a staff port; 1 account found with rights but no ticket" in summary
    assert "port desk (8000) to staff" in summary and "need no ticket" not in summary
    held = json.loads(export("--json"))
    assert [(one["by"], one.get("to"), "last-day" in one) for one in held["staff-access"]] == [
        ("unrecorded", None, True), ("ticket", "support-ie", True), ("unticketed", None, True)]
    assert [one["channel"] for one in held["workloads"][0]["destinations"]] == ["workload-staff", "administrators"] and "employee" not in str(held)
    assert re.search(r"Staff of support-ie \(IE, abroad\) could see your data (on|from) \d{4}-", text_of(export("--html")))
    assert "employee 4711" in audit(server, "report", "--json") and "employee 4711" not in server.report("--json")

    watcher = Watcher(server, tmp_path / "watch")
    assert "staff.unticketed" in watcher.once().stdout
    metrics = watcher.metrics()
    assert [metrics[f"open_staff_findings staff.{kind}"] for kind in ("admitted", "unticketed", "unconfirmed", "unwatched")] == [1, 1, 0, 0]


@needs_browser
def test_in_a_browser(server):
    run_in_browser("admin-gap.test.mjs", server)
    adopt_staff(server)
    run_in_browser("admins.test.mjs", server, markup=MARKUP)
    saved, expected = json.loads((server.folder / "report.json").read_text()), json.loads(audit(server, "report", "--json"))
    for member in ("tickets", "rights_checks", "uncounted_administrators"):
        assert saved[member] == expected[member]
