"""Parties who sit apart sign one text on the server; drafts are checked and asked about there, and kept nowhere."""
import json

import pytest
from holdfast import run

TEXT, JSON = {"Content-Type": "text/plain"}, {"Content-Type": "application/json"}


@pytest.fixture(scope="module")
def parties(shared):
    return {name: shared.client(name) for name in ("oracle", "bytedance", "treasury", "app-us")}


def stricter(text):
    return text.replace("limit: 200 subjects per day", "limit: 100 subjects per day")


def sign(shared, note, name):
    """As the party would at home: fetched, signed, sent back."""
    path = shared.folder / "fetched.txt"
    path.write_bytes(note)
    (shared.folder / "fetched.signed").unlink(missing_ok=True)
    run("agreement", "sign", path, "--key", shared.folder / f"{name}.key", "-o", shared.folder / "fetched.signed")
    return (shared.folder / "fetched.signed").read_bytes()


def test_a_proposal_is_signed_by_each_and_comes_into_force(shared, parties):
    draft = shared.agreement(2, stricter)
    made = parties["bytedance"].call("POST", "/v1/proposals", draft.encode(), TEXT)
    assert made.status == 201, made.body
    told = made.json()
    path = f"/v1/proposals/{told['id']}"
    assert (told["version"], told["by"], told["signed-by"], told["complete"]) == (2, "bytedance", [], False)
    assert set(told["to-sign"]) == {"bytedance", "oracle", "treasury"} and "signed by nobody" in told["missing"]
    assert parties["treasury"].call("GET", path).body == draft.encode()

    for count, name in enumerate(("treasury", "oracle", "bytedance"), 1):
        note = sign(shared, parties[name].call("GET", path).body, name)
        for _ in range(2):  # a second time changes nothing
            told = parties[name].call("POST", path + "/signatures", note, TEXT).json()
            assert len(told["signed-by"]) == count and name not in told["to-sign"]
    assert told["complete"] and told["to-sign"] == [] and "missing" not in told
    whole = parties["oracle"].call("GET", path).body
    assert parties["oracle"].call("POST", "/v1/agreement", whole, TEXT).status == 201
    assert parties["oracle"].call("GET", "/v1/proposals").json() == {"proposals": []}


def test_what_is_no_proposal_is_refused(shared, parties):
    treasury, now = parties["treasury"], parties["oracle"].call("GET", "/v1/status").json()["version"]
    wrong = treasury.call("POST", "/v1/proposals", shared.agreement(now + 1).replace("token", "tokin").encode(), TEXT)
    assert wrong.status == 400 and wrong.json()["where"]
    assert treasury.call("POST", "/v1/proposals", shared.agreement(now + 7).encode(), TEXT).code == "agreement.version.stale"
    made = treasury.call("POST", "/v1/proposals", shared.agreement(now + 1, lambda text: text + "# other\n").encode(), TEXT).json()
    path = f"/v1/proposals/{made['id']}"
    other = sign(shared, shared.agreement(now + 1).encode(), "oracle")
    assert treasury.call("POST", path + "/signatures", other, TEXT).code == "agreement.document.other"
    note = sign(shared, treasury.call("GET", path).body, "oracle")
    forged = note[:-8] + b"AAAA" + note[-4:]
    assert treasury.call("POST", path + "/signatures", forged, TEXT).code == "note.signature.wrong"
    assert parties["bytedance"].call("DELETE", path).code == "proposal.other"
    for id in ("0" * 64, "../x", made["id"].upper()):
        assert treasury.call("GET", f"/v1/proposals/{id}").status == 404
    assert shared.subject_client("someone").call("GET", path).code == "caller.party"
    assert treasury.call("DELETE", path).status == 204 and treasury.call("GET", path).code == "proposal.unknown"


def test_what_was_overtaken_is_no_proposal_any_more(holdfast):
    bytedance = holdfast.client("bytedance")
    path = f"/v1/proposals/{bytedance.call('POST', '/v1/proposals', holdfast.agreement(2), TEXT).json()['id']}"
    unsigned = bytedance.call("POST", path + "/signatures", holdfast.agreement(2), TEXT)
    assert unsigned.code == "proposal.signature" and "agreement sign" in unsigned.json()["detail"]
    cut = bytedance.call("POST", "/v1/proposals", holdfast.agreement(2).replace("\n", " ").rstrip(), TEXT)
    assert cut.status == 400 and "--data-binary" in cut.json()["detail"]
    note = sign(holdfast, bytedance.call("GET", path).body, "oracle")
    holdfast.adopt(2)
    holdfast.adopt(3)
    assert bytedance.call("GET", "/v1/proposals").json() == {"proposals": []}
    assert bytedance.call("POST", path + "/signatures", note, TEXT).code == "agreement.version.stale"


def test_signatures_outlive_a_kill(holdfast):
    bytedance = holdfast.client("bytedance")
    made = bytedance.call("POST", "/v1/proposals", holdfast.agreement(2).encode(), TEXT).json()
    path = f"/v1/proposals/{made['id']}"
    note = sign(holdfast, bytedance.call("GET", path).body, "oracle")
    assert bytedance.call("POST", path + "/signatures", note, TEXT).json()["signed-by"] == ["oracle"]
    holdfast.kill()
    holdfast.start()
    assert holdfast.client("treasury").call("GET", "/v1/proposals").json()["proposals"][0]["signed-by"] == ["oracle"]


def test_a_draft_is_checked_and_held_against_what_is_in_force(shared, parties):
    treasury = parties["treasury"]
    good = treasury.call("POST", "/v1/drafts/check", shared.agreement(9, lambda t: t.replace("zip: first 3", "zip: clear")).encode(), TEXT).json()
    assert good["opens"] and any(change["kind"] == "widens" and change["line"] for change in good["changes"])
    wrong = treasury.call("POST", "/v1/drafts/check", b"agreement: x\nversion: one\n", TEXT).json()
    assert not wrong["ok"] and {"code", "line", "column", "detail"} <= wrong["findings"][0].keys()


def test_questions_complete_while_one_types(parties):
    def ask(question, **more):
        return parties["treasury"].call("POST", "/v1/drafts/ask", json.dumps({"question": question, **more}), JSON)
    assert ask("can by").json() == {"completions": ["can bytedance"]}
    assert "who can learn user as" in ask("who can learn user ").json()["completions"]
    assert "who can learn user.contact.email" in ask("who can learn user.contact.").json()["completions"]
    answer = ask("can bytedance learn user.contact.email as clear").json()
    assert answer["answer"] is False and "bytedance" in answer["sentence"]
    assert ask("how so").code == "analysis.question.malformed"
    assert parties["treasury"].call("POST", "/v1/drafts/ask", "[]", JSON).code == "draft.question"
    assert ask("who can learn user", draft="version: 1").status == 400
