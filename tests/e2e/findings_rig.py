"""Stages each kind of finding on real servers: `for stage in stages(folder): …`.

The first stage is quiet, and runs three days in the past, so that deadlines can pass. The others use the real clock.
A server completes erasures when it starts, so only the unit tests have `erasure.unfinished`.
"""
import dataclasses
import datetime
import hashlib
import json
import os
import sys
from unittest import mock

import pytest

from custody.rig import Incumbent, Trustee
from holdfast import ROOT, disclose, run
from workload_api import JSON, KUBERNETES, PROTOCOL, SECTION, SERVICE, SNAPSHOTS, Gateway, Release, approve, mirror_report, with_workload

sys.path.append(str(ROOT / "tests/fault"))
import campaign  # noqa: E402

#: Text that parties and the workload choose. No finding may contain it.
FREE_TEXT = "free-text.example"
LATE = {"agreement.adopted", "agreement.ended", "flow.ended", "release.new", "erasure.overdue", "escrow.overdue", "snapshot.overdue",
        "snapshot.expiring"}
BUSY = {"agreement.ending", "flow.ending", "key.replaced", "emergency.open", "emergency.unreviewed", "emergency.reviewed", "ticket.waiting",
        "proposal.waiting", "release.waiting", "suspension.ordered", "suspension.lifted", "certificate.revoked", "erasure.incomplete",
        "erasure.residue", "refusals.burst", "limit.near", "limit.reached", "limit.refused", "workload.blocked", "border.failed",
        "snapshot.failed", "snapshot.restored", "rehearsal.allowed", "rehearsal.failed", "handover.started", "staff.delegated",
        "snapshot.missed", "snapshot.unrestorable", "erasure.unchecked", "erasure.failing", "erasure.returned", "mirror.paused",
        "mirror.withholding", "erasure.manual", "mirror.rolled-back", "workload.exec", "workload.load"}
RECOVERED = {"trustee.changed", "log.rekeyed", "log.restored", "log.gap"}
KINDS = LATE | BUSY | RECOVERED

FLOWS = """flows:
  rescue: {to: bytedance, use: essential.service, gives: {profile: {language: clear}}, limit: 9 subjects per day, by: emergency}
  survey: {to: bytedance, use: essential.service, gives: {profile: {language: clear}}, limit: 10 records per day}
  desk: {to: bytedance, use: essential.service, gives: {profile: {language: clear}},
         by: request, approved-by: overseer, for-at-most: 4h, subjects-at-most: 20}
"""
RULES = "  emergency: {signed-by: any 2, for-at-most: 4h}\n  suspend: {signed-by: overseer}\n  lost-key: {signed-by: [operator, trustee, overseer]}\n"


@dataclasses.dataclass
class Stage:
    server: Trustee
    kinds: set  # the kinds that are new in this stage
    env: dict  # the whole environment for a program that needs the server's clock


def terms(days_left=None):
    def edit(text):
        text = with_workload(text.replace("flows:\n", FLOWS, 1) + RULES, SECTION.replace("1MiB per day", "1MiB per month") + KUBERNETES + SNAPSHOTS)
        text = text.replace(SNAPSHOTS, SNAPSHOTS.replace("7d", "5d"))
        text = text.replace("served-by: [app-us, oracle]", "served-by: [app-us, oracle], mirrored-by: {party: app-us, erase-within: 1d}")
        text = text.replace("{role: overseer,", "{role: overseer, may-delegate: [read, suspend],")
        if days_left is None:
            return text
        day = today + datetime.timedelta(days_left)
        return text.replace("\nparties:\n", f"\nuntil: {day}\nparties:\n").replace("  history:\n", f"  history:\n    until: {day}\n")
    today = datetime.datetime.now(datetime.timezone.utc).date()
    return edit


def past_clock(folder, milliseconds=3 * 24 * campaign.HOUR_MS):
    if not campaign.LIBRARY.exists():
        pytest.skip("needs the target faulty_fs, which sets the clock")
    campaign.Control(folder / "control")[campaign.CLOCK_MS] = -milliseconds
    return dict(os.environ, LD_PRELOAD=f"{os.environ.get('LD_PRELOAD', '')} {campaign.LIBRARY}",
                HOLDFAST_FAULT_CONTROL=str(folder / "control"), HOLDFAST_FAULT_DATA="/none")


def must(answer):
    assert answer.status < 300, answer.body
    return answer.json() if answer.body else None


def post(server, party, path, **body):
    return must(server.client(party).call("POST", path, json.dumps(body), JSON))


def order(server, signer, *words):
    run(*words, "--key", server.folder / f"{signer}.key", "--server", server.evidence_url)


def give_orders(server):
    for state in ("reviewed", "unreviewed", "open"):
        file = server.folder / f"{state}.order"
        order(server, "bytedance", "emergency", "open", "rescue", "--for", "4h", "--purpose", f"{state} {FREE_TEXT}", "-o", file)
        order(server, "oracle", "emergency", "open", "--order", file)
        must(disclose(server.client("bytedance"), "rescue", "ana"))
        if state != "open":
            order(server, "oracle", "emergency", "close", "rescue")
        if state == "reviewed":
            order(server, "treasury", "emergency", "review", "rescue", "--statement", FREE_TEXT)
    for words in (("suspend", "app-us"), ("resume", "app-us"), ("suspend", "mailer"), ("revoke", "mailer")):
        order(server, "treasury", *words)
    key = run("key", "new", "staff@treasury", "-o", server.folder / "staff.key").stdout.strip()
    order(server, "treasury", "staff", "delegate", key, "--name", FREE_TEXT, "--powers", "read,suspend", "--until", "30d")
    server.cli("ticket", "ask", "desk", "--purpose", FREE_TEXT, profile="bytedance")


def be_refused(server):
    operator = server.client("bytedance")
    assert [disclose(operator, "support", subject).status for subject in ("ana", "ben")] == [200, 429]
    assert {disclose(operator, "survey", "ana").status for _ in range(9)} == {200}
    assert {disclose(operator, "account", "ana").status for _ in range(50)} == {403}
    # The server logs repeated refusals once a second.
    server.wait_for(lambda: any(each["values"].get("count") == "50" for each in server.status()["attention"]))


def trouble_workload(server, gateway):
    gateway.reconnect()
    gateway.policy()
    must(gateway.connect(1_000_000))
    must(gateway.report({f"dns {FREE_TEXT}": 7}))
    snapshot = gateway.save(b"rows")
    must(gateway.call("POST", f"{gateway.path}/snapshots", {"restored": snapshot}))
    must(gateway.call("POST", f"{gateway.path}/snapshots", {"result": "failed", "snapshot": snapshot, "untested": ["vault"], "is_proven": False}))
    must(gateway.start(approve(server, 2, objects=[SERVICE])))
    gateway.save(b"rows", result="failed")
    post(server, "oracle", "/v1/workloads/site/checks", listener="192.0.2.7:4444", findings=[FREE_TEXT])
    for operation in ("exec", "load"):
        post(server, "oracle", "/v1/workloads/site/accesses", operation=operation, machine="machine-1", digest="0" * 64)
    must(Release(server, 3, objects=[SERVICE]).submit())


def start_handover(old):
    old.fetch()
    allowed = hashlib.sha256(old.allow_rehearsal().read_bytes().rpartition(b"\n\n")[0] + b"\n").hexdigest()
    post(old, "agent", "/v1/escrow/rehearsals", order=allowed, backup=old.fetched["backup"], result="failed")
    new = old.successor()
    post(old, "newco", "/v1/handover", agreement=new.sign().read_text(), url=new.address)
    return new


def recover_with_gap(old, new):
    copy = old.fetch()
    old.stop()
    size, root = (copy / "log/checkpoint").read_text().splitlines()[1:3]
    new.sign(edit=lambda text: text + f'gap: {{from: {size}, to: {int(size) + 5}, root: "{root}"}}\n')
    new.recover(copy)


def stages(folder, prepare=lambda server: None):
    """`prepare` can change each server's configuration before its first start."""
    past = past_clock(folder)
    with mock.patch.dict(os.environ, past):
        old = Incumbent(folder, edit=terms(), limit="1 subjects per year")
    with old:
        with mock.patch.dict(os.environ, past):
            prepare(old)
            app = old.start().client("app-us")
        for subject in ("ana", "ben", "eve", "joe", "kim", "lou"):
            must(old.deposit(app, subject))
            must(disclose(app, "account", subject))
        yield Stage(old, set(), past)

        with mock.patch.dict(os.environ, past):
            old.edit = terms(-1)
            old.adopt(2)
            gateway = Gateway(old)
            must(gateway.start(approve(old, objects=[SERVICE])))
            gateway.save(b"rows")
        erasures = [must(app.call("DELETE", f"/v1/subjects/{subject}"))["done"] for subject in ("eve", "joe", "kim")]
        old.stop()
        old.start().cli("clock", "confirm", "--yes", profile="oracle")
        yield Stage(old, LATE, dict(os.environ))

        for ending in ("key", "vkey"):
            (old.folder / f"agent.{ending}").unlink()
        old.new_signing_key("agent")
        old.edit = terms(10)
        old.adopt(3)
        trouble_workload(old, gateway)
        be_refused(old)
        give_orders(old)
        for outcome, erasure in zip(("incomplete", "residue-found", "not-checked"), erasures):
            post(old, "app-us", "/v1/notices/outcomes", outcome=outcome, notices=[erasure])
        report = mirror_report(pauses={"returned": 1, "missing-people": 1, "by-hand": 1, "rolled-back": 1}, failing=True, withheld={"ids": ["lou"]})
        must(old.client("app-us").call("POST", "/v1/mirror/reports", report, JSON | PROTOCOL))
        must(old.client("bytedance").call("POST", "/v1/proposals", old.agreement(4), {"Content-Type": "text/plain"}))
        new = start_handover(old)
        yield Stage(old, BUSY, dict(os.environ))

        recover_with_gap(old, new)
        prepare(new)
        yield Stage(new.start(), RECOVERED, dict(os.environ))
