"""Today's program opens the store, the mirror's state and the escrow copy in each custody-*.tar.xz."""
import datetime
import json

import pytest

import stored
from holdfast import run
from postgres import MISSING
from since_a6c20e88 import Custodian, answers, answers_after_writes, customers, mirror, notices, send_batch, verify
from test_released import ceph, less, name_of, needs_clock, unpack  # noqa: F401

pytestmark = needs_clock


@pytest.fixture(params=sorted(stored.HERE.glob("custody-*.tar.xz")), ids=name_of)
def one(request, monkeypatch):
    """Idempotency keys last a day, so the programs run an hour after the archive was written."""
    unpacked = unpack(request.param, request, Custodian)
    manifest = json.loads((unpacked.folder / "escrow/manifest").read_text().splitlines()[1])
    stored.set_clock(monkeypatch, unpacked.folder, datetime.datetime.fromisoformat(manifest["at"]).timestamp() + 3600)
    return unpacked


def check(server, expected, folder):
    """Compares the responses, and verifies the log from its start and from where the overseer left it."""
    now = answers(server) | answers_after_writes(server)
    for question in expected.keys() - {"verify"}:
        assert less(now[question], expected[question]) == expected[question], question
    verify(server, folder / "first-log.vkey")
    verify(server, folder / "first-log.vkey", "--state", folder / "verify.state")


def test_a_batch_is_not_applied_again_and_every_response_is_as_it_was(one):
    assert send_batch(one.start()) == one.expected["batch"]["sent again"]
    check(one, one.expected["store"], one.folder)


@pytest.mark.skipif(MISSING is not None, reason=MISSING or "")
def test_the_mirror_resumes_with_a_restored_database(one):
    """In the database, c-1 has a new name. The vault erased c-2 while the mirror was down, and c-3 before that."""
    shop = one.start().client("shop")
    with mirror(one, "Ida Stone") as (postgres, wait_for):
        def has_caught_up():
            # Erasures wait for a confirmation after a database is replaced.
            run("mirror", "confirm", "requests", 1, "--state", one.folder / "mirror-state", check=False)
            # The notice about u-5 stays, because the mirror has never seen that person.
            return "Stone" in str(customers(shop)) and notices(shop) < 2

        wait_for(has_caught_up)
        in_app = postgres.sql("SELECT count(*) FROM customers WHERE id = 'c-2'")
        assert {"vault": customers(shop), "c-2 in the app": in_app, "notices": notices(shop)} == one.expected["mirror"]


def test_a_successor_recovers_the_escrow_copy(one, request):
    new, copy = one.successor(parties=("app-us", "bytedance", "treasury")), one.folder / "escrow"
    request.addfinalizer(new.stop)
    new.sign()
    run("escrow", "check", copy, "--key", one.folder / "treasury.key")
    new.recover(copy, shares=[new.release(copy, holder) for holder in ("bytedance", "treasury")])
    check(new.start(), one.expected["escrow"], one.folder)


@pytest.mark.full
def test_the_escrow_copy_can_be_fetched_onto_before_and_after_its_key_changes(one, request):
    copy = one.start().fetch("--log-only", into=one.folder / "escrow")
    assert "backup" not in one.fetched
    one.fetch(into=copy)
    one.kill()
    new = one.successor(parties=("app-us", "bytedance", "treasury"))
    request.addfinalizer(new.stop)
    new.sign()
    new.recover(copy, shares=[new.release(copy, holder) for holder in ("bytedance", "treasury")])
    run("escrow", "check", new.start().fetch("--log-only", into=copy), "--key", new.folder / "newco.key")
