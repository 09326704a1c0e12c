"""Under an agreement that names auditors, nobody else can link a person's entries. And what a suspended party may do."""
import base64
import hashlib
import json

import pytest
from holdfast import Holdfast, run
from scenario import JSON, Scenario, with_scenario
from test_access import asked

PRIVATE = {"devices", "notices", "records", "size", "subject", "through", "ticket", "use"}


def audited(text):
    return with_scenario(text).replace("parties:\n", "auditors: [treasury]\nparties:\n", 1) + "  suspend: {signed-by: trustee}\n"


@pytest.fixture
def one(tmp_path):
    """A deployment that opts in with its second version."""
    server = Scenario(tmp_path)
    assert server.put("early", email="early@example.org", language="en").status < 300
    server.adopt(2, edit=audited)
    server.auditor = server.client("treasury")
    for name in ("ida", "bo"):
        assert server.put(name, email=f"{name}@example.org", language="en").status < 300
    yield server
    server.stop()


def leaves(one, *arguments):
    return [json.loads(line) for line in run("log", "tail", "-n", "9999", "--dir", one.dir, *arguments).stdout.splitlines()]


def as_auditor(one):
    return "--dir", one.dir, "--as", "treasury"


def commits_to(leaf, part):
    return base64.urlsafe_b64decode(leaf["private"] + "=") == hashlib.sha256(part).digest()


def test_a_receipt_links_no_other_entry(one):
    receipt = one.operator.call("GET", "/v1/flows/parcels/subjects/ida").headers["Holdfast-Receipt"]
    other = one.read("ida").headers["Holdfast-Receipt"]
    one.choose("ida", "marketing", "objected")
    one.erase("ida")
    notice, = one.operator.call("GET", "/v1/notices").json()["notices"]
    assert commits_to(json.loads(notice["entry"]), notice["private"].encode())
    assert one.operator.call("GET", f"/v1/entries/{notice['notice']}/private").body == notice["private"].encode()
    assert one.operator.call("POST", f"/v1/notices/{notice['notice']}/acknowledgement").status == 200

    own = one.operator.call("GET", f"/v1/entries/{receipt}/private")
    assert commits_to(one.operator.call("GET", f"/v1/entries/{receipt}").json(), own.body)
    pseudonym = own.json()["subject"]
    assert pseudonym == notice["pseudonym"] and pseudonym not in json.dumps(leaves(one))
    split = [leaf for leaf in leaves(one) if "private" in leaf]
    assert {leaf["kind"] for leaf in split} == {"deposited", "released", "subject.objected", "erasure.asked", "erasure.done",
                                                "notices.acknowledged"}
    assert not any(PRIVATE & leaf.keys() for leaf in split)
    for path in (f"/v1/entries/{other}/private", "/log/private/entries/000.p/1"):
        assert one.operator.call("GET", path).code == one.trustee.call("GET", path).code == "caller.auditor"
    assert sum(entry.get("subject") == pseudonym for entry in leaves(one, "--as", "treasury")) == 6
    assert one.verify(*as_auditor(one)).stdout.splitlines()[-1].startswith("GOOD")


def test_only_an_auditor_checks_everything(one):
    one.read("ida")
    state = one.folder / "state"
    public = one.verify("--state", state)
    assert public.returncode == 0 and "NOT CHECKED  limits" in public.stdout and "PARTLY CHECKED" in public.stdout
    partly = json.loads(one.verify("--state", state, "--json").stdout)
    assert (partly["verdict"], partly["releases"][0]["releases"], partly["releases"][0]["records"]) == ("partly checked", 1, None)
    whole = json.loads(one.verify("--state", state, "--json", *as_auditor(one)).stdout)
    assert (whole["verdict"], whole["checked_from"], whole["releases"][0]["records"]) == ("good", 0, 1)
    refused = one.verify("--dir", one.dir, "--as", "bytedance")
    assert refused.returncode == 1 and "caller.auditor" in refused.stderr


def test_a_missing_or_changed_private_part_is_a_finding(one):
    mirror = one.folder / "mirror"
    run("log", "export", mirror, *as_auditor(one))
    assert (mirror / "private").stat().st_mode & 0o077 == 0
    assert "GOOD" in one.verify(source=mirror).stdout
    assert "cli.log.mirror.private" in run("log", "export", mirror, "--dir", one.dir, check=False).stderr
    file, = [path for path in (mirror / "private").rglob("*") if path.is_file()]
    file.write_bytes(file.read_bytes().replace(b'"records":1', b'"records":2', 1))
    forged = one.verify(source=mirror)
    assert forged.returncode == 2 and "evidence.private.forged" in forged.stdout
    file.unlink()
    missing = one.verify(source=mirror)
    assert missing.returncode == 2 and "evidence.private.missing" in missing.stdout


def test_private_parts_survive_sealing_a_crash_and_a_restore(one):
    assert one.app.call("PUT", "/v1/subjects/bo/restriction").status == 200
    batch = one.app.call("POST", "/v1/flows/account/batch", '"ida"\n' * 300, {"Content-Type": "application/x-ndjson"})
    assert batch.body.count(b'"receipt"') == 300
    one.kill()
    one.start(adopt=False)
    assert one.read("bo").code == "subject.restricted"
    one.restore(one.backup())
    assert one.read("bo").code == "subject.restricted"
    assert json.loads(one.verify("--json", *as_auditor(one)).stdout)["verdict"] == "good"


def test_an_export_names_every_recipient_and_carries_the_private_parts(one):
    assert one.app.call("POST", "/v1/flows/login/find", json.dumps({"profile.email": "ida@example.org"}), JSON).status == 200
    one.operator.call("GET", "/v1/flows/parcels/subjects/ida")
    one.trustee.call("GET", "/v1/subjects/ida/export")
    one.adopt(3, edit=lambda text: audited(text).replace("operator, country: CN", "operator, country: US"))
    ida = one.subject_client("ida")
    export = ida.call("GET", "/v1/subjects/ida/export").json()
    by_party = {each["to"]: each for each in export["recipients"]}
    assert by_party["app-us"]["gives"] == {"profile": {"language": "clear", "email": "clear"}}
    assert (by_party["oracle"]["channel"], by_party["oracle"]["gives"]["profile"]["name"]) == ("exports", "clear")
    assert (by_party["bytedance"]["countries"], by_party["bytedance"]["abroad"]) == (["CN"], True), "as at the time"
    assert {("audit", "treasury"), ("custody", "oracle"), ("listing", "app-us")} <= {(c["channel"], c.get("to")) for c in export["channels"]}
    assert len(export["entries"]) == 4
    for each in export["entries"]:
        assert commits_to(ida.call("GET", f"/v1/entries/{each['index']}").json(), each["private"].encode())
        assert ida.call("GET", f"/v1/entries/{each['index']}/private").status == 200
        assert one.subject_client("bo").call("GET", f"/v1/entries/{each['index']}/private").status == 403


def test_a_suspended_party_protects_but_neither_weakens_nor_reads(one):
    one.choose("ida", "marketing", "objected")
    assert one.give(one.sign_order("suspend", "app-us")).status < 300
    assert one.app.call("PUT", "/v1/subjects/ida/restriction").status == one.choose("bo", "marketing", "objected").status == 200
    for subject in ("ida", "nobody"):
        assert one.choose(subject, "marketing", "consented").code == "party.suspended"
        for method, path in (("DELETE", "restriction"), ("DELETE", "choices/marketing"), ("GET", "choices"), ("GET", "export")):
            assert one.app.call(method, f"/v1/subjects/{subject}/{path}").code == "party.suspended"
    assert one.app.call("GET", "/v1/collections/profile/subjects").code == "party.suspended"
    one.wait_for(lambda: {leaf.get("operation") for leaf in leaves(one)} >= {"choose", "choices", "export", "list"})
    assert one.verify(*as_auditor(one)).returncode == 0


def test_a_spent_limit_says_the_same_about_everybody_else(tmp_path):
    one = Holdfast(tmp_path, limit="1 subjects per day")
    one.start()
    try:
        app, operator = one.client("app-us"), one.client("bytedance")
        for name in ("counted", "held", "restricted"):
            one.deposit(app, name)
        app.call("PUT", "/v1/subjects/restricted/restriction")
        answers = [operator.call("GET", f"/v1/flows/support/subjects/{name}") for name in ("counted", "held", "restricted", "unknown")]
        assert [answer.status for answer in answers] == [200, 429, 429, 429]
    finally:
        one.stop()


def test_a_notary_in_the_first_quorum_verifies(tmp_path):
    one = Holdfast(tmp_path)
    run("key", "new", "notary", "-o", tmp_path / "notary.key")
    key = run("key", "show", tmp_path / "notary.key").stdout.split()[-1]
    one.start(adopt=False)
    try:
        one.adopt(signers=("bytedance", "oracle", "treasury", "notary"), edit=lambda text: text.replace(
            "collections:", f'  notary: {{role: recipient, country: US, key: "{key}"}}\ncollections:'
        ).replace("trustee, overseer]", "trustee, notary]"))
        assert one.verify("--party", key).returncode == 0
        assert "agreement.key.untrusted" in one.verify().stdout
    finally:
        one.stop()


def test_an_answer_about_past_access_says_when_it_is_partly_checked(one):
    today = leaves(one)[-1]["at"][:10]
    assert "PARTLY CHECKED" in asked(one, today).stdout and json.loads(asked(one, today, "--json").stdout)["partly_checked"]
    whole = json.loads(asked(one, today, "--json", *as_auditor(one)).stdout)
    assert whole["partly_checked"] is False and "PARTLY CHECKED" not in str(whole["notes"])


def test_an_auditors_tail_fetches_each_bundle_once(one):
    def private_requests():
        lines = one.client().call("GET", "/metrics").body.decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith("holdfast_requests_total") and "/log/private/" in line)

    assert one.client("treasury").call("GET", "/v1/status").status == 200  # Its first request logs its certificate.
    assert one.app.call("POST", "/v1/flows/account/batch", '"ida"\n' * 300, {"Content-Type": "application/x-ndjson"}).status == 200
    entries = leaves(one, "--as", "treasury")
    assert sum(entry["kind"] == "released" and "subject" in entry for entry in entries) == 300
    one.wait_for(lambda: private_requests() >= 2)
    assert private_requests() == 2
    assert entries[-100:] == [
        json.loads(line) for line in run("log", "tail", "-n", "100", *as_auditor(one)).stdout.splitlines()]


def test_a_figures_entries_are_one_line_each_for_an_auditor(one):
    receipts = [int(one.operator.call("GET", f"/v1/flows/parcels/subjects/{name}").headers["Holdfast-Receipt"]) for name in ("ida", "bo")]
    parties = [f"--party={key}" for key in one.vkeys.values()]
    printed = run("report", one.evidence_url, *parties, *as_auditor(one), "--entries", "flow:parcels@2").stdout
    lines = [json.loads(line) for line in printed.splitlines()]
    assert lines == [{"index": index, "entry": json.loads(run("log", "entry", index, *as_auditor(one)).stdout)} for index in receipts]
    assert all("subject" in line["entry"] for line in lines)
