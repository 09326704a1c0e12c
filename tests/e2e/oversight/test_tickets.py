"""A flow that gives by request alone: each ticket is asked for with a purpose, approved by another, and for so many people."""
import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from holdfast import Holdfast, disclose, run

PURPOSE = "a login that is lost"


def with_desk(text):
    flow = ("  desk:\n    to: bytedance\n    use: essential.service\n    gives: {profile: {language: clear}}\n"
            "    by: request\n    approved-by: trustee\n    for-at-most: 4h\n    subjects-at-most: 20\n")
    return text.replace("flows:\n", "flows:\n" + flow, 1)


@pytest.fixture
def one(tmp_path):
    it = Holdfast(tmp_path)
    it.start(adopt=False)
    it.adopt(edit=with_desk)
    it.adopted = True
    for subject in ("ana", "ben", "eve"):
        it.deposit(it.client("app-us"), subject)
    yield it
    it.stop()


def ask(one, *words):
    asked = one.cli("ticket", "ask", "desk", "--purpose", PURPOSE, *words, "--json", profile="bytedance")
    return json.loads(asked.stdout)["ticket"]


def answer(one, *words, key="oracle"):
    """Without a certificate, at the address of the evidence; the code where it is refused."""
    done = run("ticket", *words, "--key", one.folder / f"{key}.key", "--server", one.evidence_url, "--json", check=False)
    return json.loads(done.stdout) if done.returncode == 0 else json.loads(done.stderr)["error"]["code"]


def read(client, subject, ticket):
    return client.call("GET", f"/v1/flows/desk/subjects/{subject}", None, {"Holdfast-Ticket": str(ticket)})


def tickets(one):
    return json.loads(run("ticket", "list", "--server", one.evidence_url, "--json").stdout)["tickets"]


def test_one_asks_another_approves_and_each_release_bears_the_ticket(one):
    operator = one.client("bytedance")
    refused = disclose(operator, "desk", "ana")
    assert (refused.status, refused.code) == (403, "ticket.missing") and "holdfast ticket ask desk" in refused.json()["detail"]
    assert disclose(operator, "desk", "nobody").code == "ticket.missing", "who is there is not told either"
    ticket = ask(one, "--for", "2h", "--subjects", "2")
    assert read(operator, "ana", ticket).code == "ticket.waits"
    waiting = one.client("treasury").call("GET", "/v1/status").json()["tickets"]
    assert [(each["ticket"], each["state"], each["purpose"], each["approver"]) for each in waiting] == [
        (ticket, "waiting", PURPOSE, "oracle")]
    assert PURPOSE in one.cli("status", profile="bytedance").stdout and f"{ticket} desk: waiting for oracle" in one.cli("ticket", "list").stdout
    assert answer(one, "approve", ticket, key="bytedance") == "ticket.approver"
    assert answer(one, "approve", ticket, "--subjects", "3") == "ticket.large"
    assert answer(one, "approve", ticket)["says"] == f"approve ticket {ticket} of flow desk with 2 subjects for 2h"
    assert read(operator, "ana", ticket).json() == {"profile": {"language": "en"}}
    assert json.loads(one.cli("get", "desk", "ana", "--ticket", ticket, "--json", profile="bytedance").stdout)["subject"] == "ana"
    one.kill()  # what was counted is counted after any crash
    one.start()
    operator = one.client("bytedance")
    assert read(operator, "ben", ticket).status == 200
    spent = read(operator, "eve", ticket)
    assert (spent.status, spent.code) == (403, "ticket.spent") and read(operator, "ben", ticket).status == 200
    assert one.cli("ticket", "end", ticket, profile="bytedance").returncode == 0
    assert read(operator, "ana", ticket).code == "ticket.ended"

    assert [(each["state"], each["counted"], each["ended-by"]) for each in tickets(one)] == [("ended", 2, "bytedance")]
    checked = json.loads(one.verify("--json").stdout)
    assert checked["findings"] == [], checked["findings"]
    reported = json.loads(one.report("--json"))["tickets"]
    assert [(each["ticket"], each["purpose"], each["state"], each["subjects"], each["signed_by"]) for each in reported] == [
        (ticket, PURPOSE, "ended", 2, ["oracle"])]
    assert PURPOSE in one.report()


def test_readers_at_once_get_no_more_than_was_agreed(one):
    ticket = ask(one, "--subjects", "1")
    assert answer(one, "approve", ticket)["receipt"]

    def status(subject):
        return read(one.client("bytedance"), subject, ticket).status

    with ThreadPoolExecutor(6) as readers:
        answers = list(readers.map(status, ["ana", "ben", "eve"] * 4))
    assert sorted(answers) == [200] * 4 + [403] * 8
    lines = one.client("bytedance").call("POST", "/v1/flows/desk/batch", '"ana"\n"ben"\n"eve"\n',
                                         {"Content-Type": "application/x-ndjson", "Holdfast-Ticket": str(ticket)}).lines()
    assert sorted(line["error"]["code"] if "error" in line else "" for line in lines) == ["", "ticket.spent", "ticket.spent"]


def test_who_asks_sees_the_refusal_and_too_much_is_not_asked_for(one):
    ticket = ask(one)
    assert answer(one, "refuse", ticket) == "order.malformed", "a refusal has its reason"
    assert answer(one, "refuse", ticket, "--reason", "who called?")["says"] == f"refuse ticket {ticket} of flow desk"
    assert [(each["state"], each["reason"]) for each in tickets(one)] == [("refused", "who called?")]
    refused = read(one.client("bytedance"), "ana", ticket)
    assert refused.code == "ticket.refused" and "who called?" in refused.json()["detail"]
    for words, code in [(["--subjects", "21"], "ticket.large"), (["--for", "5h"], "ticket.large"), (["--for", "soon"], "request.json")]:
        failed = one.cli("ticket", "ask", "desk", "--purpose", PURPOSE, *words, "--json", profile="bytedance", check=False)
        assert json.loads(failed.stderr)["error"]["code"] == code, words
    failed = one.cli("ticket", "ask", "support", "--purpose", PURPOSE, "--json", profile="bytedance", check=False)
    assert json.loads(failed.stderr)["error"]["code"] == "ticket.needless"


def test_the_analysis_says_that_somebody_grants_it_case_by_case(one):
    draft = one.folder / "agreement-1.yaml"
    asked = run("agreement", "ask", "can bytedance learn user.demographic.language by desk", draft).stdout
    assert "by flow 'desk' by request" in asked and "each approved by oracle, for at most 20 subjects and 4 hours" in asked
    open_to_all = one.folder / "open.yaml"
    terms = "    by: request\n    approved-by: trustee\n    for-at-most: 4h\n    subjects-at-most: 20\n"
    open_to_all.write_text(draft.read_text().replace(terms, ""))
    compared = run("agreement", "diff", draft, open_to_all, check=False)
    assert compared.returncode == 1 and "flow 'desk' gives always; before: only by request" in compared.stdout
