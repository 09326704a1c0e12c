"""The outcomes of erasure notices, and the receipt with which a person follows them."""
import base64
import json
import re

import pytest

from holdfast import RECREATE, disclose, run
from mirroring import with_mirror
from scenario import JSON, NDJSON, with_scenario


def mirrored(text):
    return with_mirror(with_scenario(text)) + "  suspend: {signed-by: overseer}\n"


@pytest.fixture
def one(scenario):
    scenario.adopt(2, edit=mirrored)
    for subject in ("ana", "ben", "eve"):
        scenario.put(subject, language="en")
    scenario.pseudonym = disclose(scenario.operator, "parcels", "ana").headers["Holdfast-Pseudonym"]
    return scenario


def report(one, outcome, *erasures):
    return one.app.call("POST", "/v1/notices/outcomes", json.dumps({"outcome": outcome, "notices": [each["done"] for each in erasures]}), JSON)


def follow(one, token):
    return one.client().call("GET", f"/v1/erasures/{token}")


def progress(one, erasure):
    return {each["party"]: (each["finished"], each.get("outcome")) for each in follow(one, erasure["token"]).json()["recipients"]}


def test_a_stuck_erasure_does_not_hold_up_later_ones(one):
    one.cli("restrict", "ana")
    ana, ben, eve = one.app.call("POST", "/v1/erasures", '"ana"\n"ben"\n"eve"\n', NDJSON).lines()
    assert progress(one, ana) == {"app-us": (False, None), "bytedance": (False, None)}
    run("suspend", "app-us", "--key", one.folder / "treasury.key", "--server", one.evidence_url)
    assert report(one, "incomplete", ana).json()["recorded"] == report(one, "residue-found", ben).json()["recorded"] == 1
    assert report(one, "incomplete", ana).json() == report(one, "checked", ben).json() == {"recorded": 0}
    assert report(one, "checked", ben, eve).json()["recorded"] == 1
    for end in (one.kill, one.stop):
        end()
        one.start()
        assert [progress(one, each) for each in (ben, eve)] == [{"app-us": (True, "residue-found")}, {"app-us": (True, "checked")}]
        assert progress(one, ana) == {"app-us": (False, "incomplete"), "bytedance": (False, None)}
    assert "app-us (the app): NOT FINISHED" in one.cli("notices", "progress", ana["token"]).stdout
    state = ("--state", one.folder / "state")
    for text in (one.verify(*state, check=True).stdout, one.cli("status", profile="treasury").stdout, one.report()):
        assert "1 checked, 1 residue found, 1 incomplete" in text and "own claim" in text and "git history" in text

    one.adopt(3, edit=with_scenario)  # The duty and the receipt outlast the mirror.
    for party in (one.app, one.operator):
        assert party.call("POST", f"/v1/notices/{ana['done']}/acknowledgement").json()["acknowledged"] == 1
    assert progress(one, ana) == {"app-us": (True, "not-checked"), "bytedance": (True, None)}
    assert follow(one, ana["token"]).json()["recipients"][0]["app"]
    for told in (one.verify(*state, "--json", check=True).stdout, one.report("--json"), one.client().call("GET", "/v1/orders").body):
        [claimed] = json.loads(told)["erasure_outcomes"]
        assert claimed["counts"] == {"checked": 1, "residue-found": 1, "partly-checked": 0, "not-checked": 1, "incomplete": 0}


def test_bad_input_is_refused_and_nothing_public_links_the_person(one):
    one.adopt(3, edit=lambda text: mirrored(text) + "auditors: [treasury]\n")
    ana, retried = (one.erase("ana", {"Idempotency-Key": "once"}).json() for _ in range(2))
    token, done = ana["token"], ana["done"]
    assert retried["token"] == token
    for notices in ([], [done, done], [done + 1, done], [str(done)], [-1], [done + 0.5], list(range(501)), done):
        assert one.app.call("POST", "/v1/notices/outcomes", json.dumps({"outcome": "checked", "notices": notices}), JSON).status == 400
    for body in ("", "[]", '{"outcome":"incomplete","outcome":"checked","notices":[%d]}' % done):
        assert one.app.call("POST", "/v1/notices/outcomes", body, JSON).status == 400
    for wrong in (done, one.pseudonym, "e", token[:-1], token + ".", "e" + token[:0:-1], ".".join([token] * 33)):
        assert follow(one, wrong).code == "erasure.token.unknown"

    receipt = report(one, "checked", ana).json()["receipt"]
    assert set(one.operator.call("GET", f"/v1/entries/{receipt}").json()) == {"agreement", "at", "kind", "outcome", "party", "private"}
    assert progress(one, ana)["app-us"] == (True, "checked")
    assert base64.urlsafe_b64decode(one.pseudonym + "==")[:8] not in base64.urlsafe_b64decode(token[1:] + "==")
    assert set(follow(one, token).json()) == {"erased", "id_refused_until", "legal_hold", "recipients"}
    assert not re.search(rb"\d:\d\d", follow(one, token).body), "a time of day would identify the entry"
    assert token not in (one.folder / "server.log").read_text()
    assert json.loads(one.verify("--json", check=True).stdout)["erasure_outcomes"] is None
    assert "checked, as claimed by app-us" in one.report() and "git history" in one.report()


def test_a_receipt_claims_nothing_that_a_restore_has_lost(one):
    ana = one.erase("ana").json()
    backup = one.backup()
    one.restore(backup)
    ben = one.erase("ben").json()
    assert report(one, "checked", ana, ben).code == "notice.stale"
    one.app.call("GET", "/v1/notices")
    assert report(one, "checked", ana, ben).json()["recorded"] == 2
    one.restore(backup)
    assert follow(one, ben["token"]).code == "erasure.token.restored"
    assert one.erase("eve").json()["done"] == ben["done"], "another erasure has the index now"
    assert follow(one, ben["token"]).code == "erasure.token.restored"
    assert progress(one, ana)["app-us"] == (False, None)


def test_one_receipt_covers_all_spellings_of_an_id(one):
    def by_command():
        return one.cli("erase", "zo\u00e9", "--yes").stdout.split()[-1]

    def with_a_key():
        return one.erase("zo%C3%A9", {"Idempotency-Key": "once", "Holdfast-Subject-Ids": "as-written"}).json()["token"]

    for erase in (by_command, with_a_key):
        for spelling in ("zo%C3%A9", "zoe%CC%81"):
            one.put(spelling, RECREATE, language="fr")
        erasure = {"token": erase()}
        first, last = ({"done": each["notice"]} for each in one.app.call("GET", "/v1/notices").json()["notices"])
        report(one, "checked", last)
        assert progress(one, erasure) == {"app-us": (False, None)}
        report(one, "residue-found", first)
        assert progress(one, erasure) == {"app-us": (True, "residue-found")}
