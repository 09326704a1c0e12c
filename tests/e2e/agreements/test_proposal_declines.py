"""A party declines a proposal with a reason, which the other parties see."""
import json

import pytest
from holdfast import Holdfast, run

TEXT, JSON = {"Content-Type": "text/plain"}, {"Content-Type": "application/json"}


def with_quorum(quorum):
    def edit(text):
        return text.replace("agreement: {signed-by: [operator, trustee, overseer]}", f"agreement: {{signed-by: {quorum}}}").rstrip() + (
            "\n  suspend: {signed-by: overseer}\n  lost-key: {signed-by: any 2}\n")
    return edit


def propose(holdfast, text):
    made = holdfast.client("bytedance").call("POST", "/v1/proposals", text.encode(), TEXT)
    assert made.status == 201, made.body
    return f"/v1/proposals/{made.json()['id']}"


def decline(holdfast, party, path, reason="The limit is too high"):
    return holdfast.client(party).call("POST", f"{path}/declines", json.dumps({"reason": reason}), JSON)


def reasons(proposal):
    return {one["party"]: one["reason"] for one in proposal["declined"]}


@pytest.fixture
def unstarted(tmp_path):
    holdfast = Holdfast(tmp_path).start(adopt=False)
    yield holdfast
    holdfast.stop()


def test_a_decline_survives_a_kill_and_only_its_party_withdraws_it(holdfast):
    path = propose(holdfast, holdfast.agreement(2))
    for party in ("oracle", "treasury"):  # A party's first request logs its certificate.
        assert holdfast.client(party).call("GET", path).status == 200
    size = holdfast.client("oracle").call("GET", "/log/checkpoint").body
    told = decline(holdfast, "treasury", path).json()
    assert (reasons(told), told["blocked"], told["complete"]) == ({"treasury": "The limit is too high"}, True, False)
    assert holdfast.client("oracle").call("GET", "/log/checkpoint").body == size
    holdfast.kill()
    holdfast.start(adopt=False)
    operator = holdfast.client("bytedance")
    assert operator.call("GET", "/v1/proposals").json() == {"proposals": [told]}
    assert operator.call("POST", "/v1/proposals", holdfast.agreement(2), TEXT).json() == told

    note = holdfast.signed(2, signers=("treasury",)).read_bytes()
    passed_on = operator.call("POST", f"{path}/signatures", note, TEXT).json()
    assert (passed_on["signed-by"], list(reasons(passed_on)), passed_on["blocked"]) == (["treasury"], ["treasury"], False)
    assert holdfast.client("treasury").call("POST", f"{path}/signatures", note, TEXT).json()["declined"] == []
    assert decline(holdfast, "treasury", path).code == "proposal.decline.signed"
    holdfast.adopt(2)
    assert decline(holdfast, "oracle", path).code == "agreement.version.stale"


def test_a_decline_is_no_veto(unstarted):
    edit = with_quorum("any 2")
    unstarted.adopt(edit=edit)
    path = propose(unstarted, unstarted.agreement(2, edit))
    run("suspend", "bytedance", "--key", unstarted.folder / "treasury.key", "--dir", unstarted.dir)
    assert not decline(unstarted, "treasury", path).json()["blocked"]
    assert decline(unstarted, "bytedance", path).json()["blocked"]  # A suspended party can sign, so it can decline.
    note = unstarted.signed(2, signers=("bytedance", "oracle"), edit=edit).read_bytes()
    told = unstarted.client("bytedance").call("POST", f"{path}/signatures", note, TEXT).json()
    assert (told["complete"], list(reasons(told))) == (True, ["treasury"])
    adopted = unstarted.cli("agreement", "proposals", "--adopt", profile="oracle")
    assert "adopted" in adopted.stdout and "declined by treasury" in adopted.stderr


def test_a_party_can_object_to_the_replacement_of_its_key(unstarted):
    edit = with_quorum("[operator, trustee]")
    unstarted.adopt(edit=edit)
    assert decline(unstarted, "treasury", propose(unstarted, unstarted.agreement(2, edit))).code == "proposal.decline.party"
    fresh = run("key", "new", "treasury", "-o", unstarted.folder / "new.key").stdout.strip()
    path = propose(unstarted, unstarted.agreement(2, edit).replace(unstarted.vkeys["treasury"], fresh))
    told = decline(unstarted, "treasury", path, "We have not lost our key").json()
    assert (reasons(told), told["blocked"]) == ({"treasury": "We have not lost our key"}, False)


def test_reasons_and_callers_are_checked(shared):
    path = propose(shared, shared.agreement(2))
    for reason in ("", "  ", "two\nlines", "\x1b[2J", "turned \u202e", "é" * 251):
        assert decline(shared, "oracle", path, reason).code == "proposal.reason"
    assert decline(shared, "oracle", path, "x" * 5000).status == 413
    for body in ("{", "{}", '{"reason": 1}', '{"reason": "a", "reason": "b"}', '{"reason": "a", "party": "treasury"}'):
        assert shared.client("oracle").call("POST", f"{path}/declines", body, JSON).code == "request.json"
    assert decline(shared, "app-us", path).code == "proposal.decline.party"
    assert shared.subject_client("someone").call("POST", f"{path}/declines", '{"reason": "no"}', JSON).code == "caller.party"
    assert decline(shared, "oracle", f"/v1/proposals/{'0' * 64}").code == "proposal.unknown"
    for reason in [*"123456789", "é" * 250, "é" * 250]:  # A repeated reason does not count.
        assert reasons(decline(shared, "oracle", path, reason).json()) == {"oracle": reason}
    assert decline(shared, "oracle", path, "once more").code == "proposal.decline.many"
    assert shared.client("bytedance").call("DELETE", path).status == 204
    assert shared.client("bytedance").call("GET", "/v1/proposals").json() == {"proposals": []}


def test_on_the_command_line(shared):
    def proposals(party, *options):
        return shared.cli("agreement", "proposals", *options, profile=party, check=False)

    propose(shared, shared.agreement(2))
    for options in (["--decline"], ["--reason", "no"], ["--decline", "--reason", ""], ["--decline", "--reason", "no", "--withdraw"]):
        assert proposals("treasury", *options).returncode == 2
    assert proposals("treasury", "--decline", "--reason", "Too much for “support”").returncode == 0
    listed = proposals("bytedance").stdout
    assert "declined by treasury on 20" in listed and ": Too much for “support”\n" in listed and "cannot be adopted" in listed
    assert "declined by treasury" in proposals("oracle", "-o", shared.folder / "next.txt").stderr
    assert "declined" not in proposals("treasury", "--sign", shared.folder / "treasury.key").stdout
