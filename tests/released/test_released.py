"""What users stored with an earlier release: today's program opens it whole, and goes on with it."""
import json
import os

import pytest

import stored
import campaign
import since_9bc4785
import since_c2018bee
import workload_api
from cluster import Cluster
from custody.rig import Trustee
from holdfast import BINARY, SIGNERS, disclose, run
from media import Media
from since_9bc4785 import find, send

STORES = sorted(stored.HERE.glob("store-*.tar.xz"))
SINCE_9BC4785 = [archive for archive in STORES if "f29a0b8" not in archive.name]
needs_clock = pytest.mark.skipif(not stored.CLOCK_LIBRARY.exists(), reason="built without faulty_fs")


def name_of(archive):
    return archive.name.split(".")[0]


@pytest.fixture(scope="module")
def ceph():
    if not (BINARY.parent / "libholdfast-rados.so").exists():
        pytest.skip("built without librados-dev")
    cluster = Cluster()
    yield cluster
    cluster.stop()


def unpack(archive, request, kind=stored.Stored):
    it = kind(archive, request.getfixturevalue("tmp_path_factory").mktemp("released"))
    if stored.is_of_ceph(archive):
        it.load_into(request.getfixturevalue("ceph"))
    request.addfinalizer(it.stop)
    return it


@pytest.fixture(scope="module", params=STORES, ids=name_of)
def one(request):
    """The server on that store. Its tests run in their order here: those that write come last."""
    it = unpack(request.param, request)
    stored.issue_certificates(it)  # Those of that time have expired, or will.
    it.start()
    it.cli("clock", "confirm", "--yes", profile="oracle")  # The store has lain still since its release, and that gets longer each day.
    return it


def less(now, then):
    """Of today's answer what that of then has: an answer may say more than it did, and nothing else."""
    if isinstance(now, dict) and isinstance(then, dict):
        return {key: less(now[key], value) for key, value in then.items() if key in now}
    if isinstance(now, list) and isinstance(then, list) and len(now) == len(then):
        return [less(*pair) for pair in zip(now, then)]
    return now


def test_every_answer_is_as_it_was(one):
    now, then = stored.answers(one, one.told), one.told["answers"]
    for question in then:
        assert less(now[question], then[question]) == then[question], question


def test_the_log_is_as_it_was_and_goes_on(one):
    assert stored.entries(one, len(one.told["entries"])) == one.told["entries"]
    one.verify_on()


def use_etags(one):
    app, etags = one.client("app-us"), one.told["etags"]

    def write(method, subject, etag):
        answer = send(app, method, f"/v1/collections/contact/subjects/{subject}", {"orders": 100}, **{"If-Match": etags[etag]})
        return answer.status if answer.status < 300 else answer.code

    assert write("PUT", "p06", "stale") == "vault.record.version"
    assert write("PUT", "p03", "partial") == "record.unseen"
    for current in (("PUT", "p06", "whole"), ("PATCH", "p03", "partial"), ("PATCH", "p02", "deposited")):
        assert [write(*current), write(*current)] == [200, "vault.record.version"], current


def change_what_9bc4785_added(one):
    app, operator = one.client("app-us"), one.client("bytedance")
    find(one, "handle", "İpek")  # The index is complete from here on.
    for field, taken in zip(("email", "phone", "handle"), since_9bc4785.CONTACTS["p00"]):
        assert send(app, "PUT", "/v1/collections/contact/subjects/new", {field: taken}).code == "vault.find.taken", field
    assert send(app, "PUT", "/v1/collections/contact/subjects/new", {"email": "erased@bücher.example"}).status == 201
    assert send(app, "PATCH", "/v1/collections/contact/subjects/p01", {"handle": "Gasse"}).status == 200
    assert send(app, "DELETE", "/v1/subjects/p02/choices/functional").status == 200
    (notice,) = one.told["answers"]["notices"]
    assert send(operator, "POST", f"/v1/notices/{notice['notice']}/acknowledgement").json()["acknowledged"] == 1
    assert send(operator, "DELETE", f"/v1/tickets/{one.told['tickets']['open']}").status == 200
    asked = send(operator, "POST", "/v1/tickets", {"flow": "desk", "purpose": "today", "subjects": 1})
    assert asked.json()["ticket"] > max(one.told["tickets"].values())
    one.cli("resume", "--flow", "offers", "--key", one.folder / "treasury.key")


def check_those_changes(one):
    app = one.client("app-us")
    for field, value, subject in (("email", "erased@bücher.example", "new"), ("handle", "gasse", "p01"), ("handle", "İpek", "p00")):
        assert find(one, field, value)["subject"] == subject
    assert find(one, "handle", "Straße") == find(one, "email", "zoe@example.org") == "vault.find.none"
    assert [disclose(app, flow, subject).status for flow, subject in (("survey", "p02"), ("offers", "p00"), ("newsletter", "p00"))] == [200] * 3
    assert disclose(app, "newsletter", "p01").code == "subject.unconsented"
    assert len(send(one.client("bytedance"), "GET", "/v1/notices").json()["notices"]) == 1, "only that of p07"


def change_what_c2018bee_added(one):
    app = Media(one)
    assert app.row("PUT", "follows", "p01", "again", {"followed": "p00"}, status=409).code == "vault.find.taken"
    app.upload("posts.video", "p02", b"today", "p")
    held = next(report for report in one.told["answers"]["queue"] if "erased_subject" in report)
    app.row("DELETE", "reports", held["subject"], held["key"])
    gateway, release = workload_api.Gateway(one), workload_api.Release(one)
    assert release.hash == one.told["release"] and gateway.start(release).status == 201, "the release is still in force"
    assert gateway.stop().status < 300


def check_what_c2018bee_added(one):
    """p04 is no longer restricted, p05 has returned, and p07 is erased."""
    app = Media(one)
    assert app.download("posts.video", "p02", "p", "social").body == b"today"
    assert app.download("posts.video", "p04", "p", "social").body == since_c2018bee.VIDEOS["p04"]
    queue = since_c2018bee.query(one, "moderation", {"index": "reports.queue"})
    assert [(report["subject"], "held_until" in report) for report in queue] == [("p01", True), ("p04", False), ("p02", True)]
    assert app.count("follows.followers", {"followed": ["p00", "p05", "p07"]}) == [5, 0, 0]
    assert "mentions" not in app.get("posts", "p06", "p").json()["fields"]


def test_it_is_written_to_and_opens_again(one):
    if one.is_since_c2018bee:
        change_what_c2018bee_added(one)
    if one.is_since_9bc4785:
        use_etags(one)
        change_what_9bc4785_added(one)
    app, other = one.client("app-us"), one.told["subjects"][0]
    for subject in ("new", one.told["erased"], other):
        answer = app.call("PUT", f"/v1/collections/profile/subjects/{subject}", json.dumps({"name": f"{subject} today"}),
                          {"Content-Type": "application/json"})
        assert answer.status in (200, 201), answer.body
    assert app.call("DELETE", f"/v1/subjects/{one.told['restricted']}/restriction").status in (200, 204)
    assert disclose(app, "account", one.told["restricted"]).json()["profile"]["email"]
    one.cli("erase", "p07", "--yes")
    assert "to decide" in run("doctor", "--dir", one.dir, check=False, env=os.environ | one.environment).stdout
    one.adopt(3, edit=lambda text: stored.decided(one.edit(text)))
    one.stop()
    one.start()
    app = one.client("app-us")
    for subject in ("new", one.told["erased"], other):
        assert disclose(app, "account", subject).json()["profile"]["name"] == f"{subject} today"
    assert disclose(app, "account", "p07").status == 404
    if one.is_since_9bc4785:
        check_those_changes(one)
    if one.is_since_c2018bee:
        check_what_c2018bee_added(one)
    one.verify_on()


def use_link_and_upload(one):
    """Both were made before the upgrade, and have not expired yet."""
    app, content = Media(one), since_c2018bee.UNFINISHED
    assert app.browser.call("GET", one.told["link"]).body == since_c2018bee.VIDEOS["p00"]
    offset = app.offset(one.told["upload"])
    assert offset == 1500 and app.send(one.told["upload"], offset, content[offset:]).status == 204
    assert app.download("posts.video", "p01", "later", "social").body == content


@needs_clock
@pytest.mark.parametrize("archive", SINCE_9BC4785, ids=name_of)
def test_a_retry_across_the_upgrade_deposits_nothing(archive, request, monkeypatch):
    """Idempotency keys last a day, so the server's clock is set to a minute after the release stopped."""
    one = unpack(archive, request)
    control = stored.set_clock(monkeypatch, one.folder, one.told["stopped"] + 60)
    one.start()
    assert control[campaign.LOADED]
    *retries, of_erased = since_9bc4785.repeat_keyed(one)
    then = one.told["keyed"][:-1]
    assert less([[answer.status, answer.json()] for answer in retries], then) == then
    assert of_erased.code == "idempotency.erased"
    app = one.client("app-us")
    method, path, key, _ = since_9bc4785.KEYED[0]
    assert send(app, method, path, {"orders": 3}, **{"Idempotency-Key": key}).code == "idempotency.reused"
    assert disclose(app, "card", "p08").json() == one.told["answers"]["card p08"]
    assert disclose(app, "card", one.told["erased"]).status == 404
    if one.is_since_c2018bee:
        use_link_and_upload(one)


class Outgoing(Trustee, stored.Stored):
    """A released store as the old trustee of a handover."""

    name, witnesses = "oracle", ()

    def agreement(self, version=1, edit=str):
        return edit(super().agreement(version, self.edit))


@pytest.mark.full
@pytest.mark.parametrize("archive", [each for each in STORES if not stored.is_of_ceph(each)], ids=name_of)
def test_a_successor_gives_the_same_answers(archive, tmp_path, request):
    old = Outgoing(archive, tmp_path)
    request.addfinalizer(old.stop)
    old.others, old.version, old.in_force = [], 2, old.signed(2)
    stored.issue_certificates(old)
    old.start().cli("clock", "confirm", "--yes", profile="oracle")
    new = old.successor()
    request.addfinalizer(new.stop)
    new.sign(SIGNERS, edit=stored.waived)
    new.take_over()
    now, then = stored.answers(new.start(), old.told), old.told["answers"]
    # Every new version ends the open tickets.
    assert now.get("desk p00 by the open ticket", "ticket.ended") == "ticket.ended"
    then = {question: answer for question, answer in then.items() if "ticket" not in question}
    assert less(now, then) == then
    new.verify("--state", old.folder / stored.STATE, "--dir", new.dir, "--as", "treasury", check=True)
