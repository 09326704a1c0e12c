"""Today's program opens the store, the escrow copy, the workload's snapshot and the states of the mirror and watcher in each operations-*.tar.xz."""
import datetime
import json
import platform

import pytest

import stored
from holdfast import run
from postgres import MISSING
from since_304db488 import (Operated, answers, answers_after_writes, approve_as_staff, erasure_progress, restore_workload, resume_mirror,
                            resume_watcher, send_batch)
from since_a6c20e88 import verify
from test_released import ceph, less, name_of, needs_clock, unpack  # noqa: F401
from workload_rig import needs_root

pytestmark = needs_clock
ARCHIVES = sorted(stored.HERE.glob("operations-*.tar.xz"))
on_both_engines = pytest.mark.parametrize("archive", ARCHIVES, ids=name_of)
on_ceph_only_in_full = pytest.mark.parametrize(
    "archive", [pytest.param(each, marks=[pytest.mark.full] if stored.is_of_ceph(each) else []) for each in ARCHIVES], ids=name_of)
from_escrow_only_in_full = pytest.mark.parametrize("source", ["store", pytest.param("escrow", marks=pytest.mark.full)])


@pytest.fixture
def one(archive, request, monkeypatch):
    """Idempotency keys, tickets and delegations expire, so the programs run an hour after the archive was written."""
    unpacked = unpack(archive, request, Operated)
    manifest = json.loads((unpacked.folder / "overseer/escrow/manifest").read_text().splitlines()[1])
    stored.set_clock(monkeypatch, unpacked.folder, datetime.datetime.fromisoformat(manifest["at"]).timestamp() + 3600)
    return unpacked


@pytest.fixture
def server(one, source, request):
    """The server on the archive's store, or a successor that has recovered its escrow copy."""
    if source == "store":
        return one.start()
    new, copy = one.successor(parties=("app-us", "bytedance", "treasury", "shop")), one.folder / "overseer/escrow"
    request.addfinalizer(new.stop)
    new.sign()
    run("escrow", "check", copy, "--key", one.folder / "treasury.key")
    new.recover(copy, shares=[new.release(copy, holder) for holder in ("bytedance", "treasury")])
    return new.start()


def compare(now, expected):
    for question, answer in now.items():
        assert less(answer, expected[question]) == expected[question], question


def check(server, one, expected):
    """Resumes the watcher, compares the responses, and verifies the log from its start and from where the overseer left it."""
    messages = resume_watcher(server, one.folder)
    assert {name: messages.pop(name, None) for name in expected["undelivered message"]} == expected["undelivered message"]
    repeated_or_false = ("watch.", "staff.", "suspension.", "release.")
    assert [kind for kinds in messages.values() for kind in kinds if kind.startswith(repeated_or_false)] == []
    compare(answers(server, one.given) | answers_after_writes(server) | approve_as_staff(server, one.folder), expected)
    verify(server, one.folder / "first-log.vkey")
    verify(server, one.folder / "first-log.vkey", "--state", one.folder / "overseer/verify.state")


@on_both_engines
def test_rows_receipts_and_delegations_are_as_they_were_and_the_overseer_resumes(one):
    expected = one.expected["store"]
    compare(send_batch(one.start()), expected)
    assert erasure_progress(one, one.given["tokens"]["c-3"], "outcome") == expected["outcome"]
    check(one, one, expected)
    assert "Ana Ruiz" in one.cli("staff", "list", profile="treasury").stdout
    one.cli("get", "desk", "head", "--ticket", one.given["ticket"], profile="bytedance")  # Bo approved it before the revocation.
    run("escrow", "check", one.fetch(into=one.folder / "overseer/escrow"), "--key", one.folder / "treasury.key")


@on_ceph_only_in_full
@pytest.mark.parametrize("source", ["escrow"])
def test_a_successor_recovers_the_escrow_copy(one, server):
    check(server, one, one.expected["escrow"])


@needs_root
@pytest.mark.skipif(MISSING is not None, reason=MISSING or "")
@on_ceph_only_in_full
@from_escrow_only_in_full
def test_the_mirror_resumes_with_a_restored_database(one, server, source):
    """A successor has only the output of `mirror save`."""
    # 0.5.0 gave the former c-4's record to whoever had her id.
    expected = one.expected[source] | {"mirrored": one.expected[source]["mirrored"] | {"c-4": [403, "subject.withheld"]}}
    compare(resume_mirror(server, one.folder / ("mirror-state" if source == "store" else "mirror-saved")), expected)


@needs_root
@pytest.mark.skipif(platform.machine() != "x86_64", reason="the snapshot's image is for amd64")
@on_ceph_only_in_full
@from_escrow_only_in_full
def test_a_new_machine_restores_the_workload(one, server, source):
    restored = restore_workload(server)
    assert restored == {name: one.expected[source][name] for name in restored}
