"""What people chose about uses of their data: flows keep to it from the answer on, and the evidence shows that they did."""
import json

import pytest

from holdfast import RECREATE, Holdfast, bring_in, disclose, run

JSON = {"Content-Type": "application/json"}
PEOPLE = 300
FIND_BY = "      id-number: {type: text, category: user.government_id}\n"
FLOWS = """flows:
  letters: {to: app-us, use: marketing.communications.email, basis: consent, gives: {profile: {email: clear}}}
  login: {to: app-us, use: marketing.communications.email, basis: consent, gives: {profile: {language: clear}}, finds: profile.email}
  tax: {to: app-us, use: essential.service, basis: legal obligation, gives: {profile: {name: clear}}}
  own: {to: subject via app-us, use: essential.service, gives: {profile: {name: clear}}}
  sums: {to: bytedance, use: functional.service.improve, aggregate: {from: views, by: [], measure: {views: count},
         privacy: {epsilon: 20, delta: 1e-6, per: year, contributions: 1}}}
"""


def with_choices(text):
    return text.replace(FIND_BY, FIND_BY + "    find-by: {email: email}\n").replace("flows:\n", FLOWS)


@pytest.fixture(scope="module")
def one(tmp_path_factory):
    """A server that its tests share; each works on subjects of its own."""
    it = Holdfast(tmp_path_factory.mktemp("holdfast"))
    it.start(adopt=False)
    it.adopt(edit=with_choices)
    it.adopted = True
    yield it
    it.stop()


def choose(client, subject, use, choice):
    return client.call("PUT", f"/v1/subjects/{subject}/choices/{use}", json.dumps({"choice": choice}), JSON)


def codes(client, subject, *flows):
    """What comes of a read by each: "" when it is answered."""
    answers = [disclose(client, flow, subject) for flow in flows]
    return ["" if answer.status == 200 else answer.code for answer in answers]


def test_who_objects_is_left_alone(one):
    app, me = one.client("app-us"), one.subject_client("ana")
    one.deposit(app, "ana")
    assert codes(app, "ana", "account", "tax", "own") == ["", "", ""]
    answer = choose(me, "ana", "essential", "objected")
    assert answer.status == 200, answer.body
    entry = app.call("GET", f"/v1/entries/{answer.json()['receipt']}").json()
    assert (entry["kind"], entry["use"], entry["party"]) == ("subject.objected", "essential", "subject")
    assert set(entry) == {"agreement", "at", "kind", "party", "subject", "use"} and entry["subject"] != "ana"
    assert codes(app, "ana", "account", "tax", "own") == ["subject.objected", "", ""]
    refused = disclose(app, "account", "ana")
    assert refused.status == 403 and "essential.service" in refused.json()["detail"]
    assert codes(one.client("bytedance"), "ana", "support") == ["subject.objected"]
    assert app.call("GET", "/v1/subjects/ana/choices").json() == {"choices": {"essential": "objected"}}
    assert app.call("DELETE", "/v1/subjects/ana/choices/essential").status == 200
    assert codes(app, "ana", "account") == [""]


def test_a_flow_that_needs_consent_gives_only_who_consented(one):
    app = one.client("app-us")
    for subject in ("ben", "bea"):
        one.deposit(app, subject)
    assert choose(app, "ben", "marketing.communications", "consented").status == 200
    answer = app.call("POST", "/v1/flows/letters/batch", '"ben"\n"bea"\n', {"Content-Type": "application/x-ndjson"})
    ben, bea = answer.lines()
    assert ben["data"] == {"profile": {"email": "ben@example.org"}} and bea["error"]["code"] == "subject.unconsented"

    def find(subject):
        return app.call("POST", "/v1/flows/login/find", json.dumps({"profile.email": f"{subject}@example.org"}), JSON)

    assert find("ben").json()["subject"] == "ben"
    assert (find("bea").status, find("bea").code) == (404, "vault.find.none"), "as if there were nobody"
    assert find("nobody").code == "vault.find.none"
    choose(app, "ben", "marketing", "objected")
    assert codes(app, "ben", "letters") == ["subject.unconsented"], "an objection ends the consent beneath it"


def test_sums_leave_out_who_objected(one):
    app = one.client("app-us")
    bring_in(app, "views", [{"subject": f"p{i}", "event": "e", "video": "v"} for i in range(PEOPLE)])
    for i in range(PEOPLE // 2):
        assert choose(app, f"p{i}", "functional", "objected").status == 200
    (total,) = one.client("bytedance").call("GET", "/v1/flows/sums/aggregate").json()["groups"]
    assert abs(total["views"] - PEOPLE / 2) < 30


def test_choices_outlive_a_stop_and_a_kill_and_end_with_the_person(one):
    app = one.client("app-us")
    one.deposit(app, "cleo")
    assert choose(app, "cleo", "marketing", "consented").status == 200
    assert choose(app, "cleo", "essential", "objected").status == 200
    for end in (one.kill, one.stop):
        end()
        one.start()
        assert codes(one.client("app-us"), "cleo", "letters", "account") == ["", "subject.objected"]
    app = one.client("app-us")
    told = app.call("GET", "/v1/subjects/cleo/export").json()["choices"]
    assert [(each["use"], each["choice"]) for each in told] == [("essential", "objected"), ("marketing", "consented")]
    assert all(each["since"].endswith("Z") for each in told)
    page = one.folder / "cleo.html"
    one.cli("export", "cleo", "--html", "-o", page)
    assert "Your choices" in page.read_text()
    assert app.call("DELETE", "/v1/subjects/cleo").status == 200
    one.deposit(app, "cleo", RECREATE)
    assert app.call("GET", "/v1/subjects/cleo/choices").json() == {"choices": {}}
    assert codes(app, "cleo", "letters", "account") == ["subject.unconsented", ""]


@pytest.mark.parametrize("use, body, status, code", [
    ("spying", '{"choice":"objected"}', 404, "choice.use.unknown"),
    ("ana%40example.org", '{"choice":"objected"}', 404, "choice.use.unknown"),
    ("marketing", '{"choice":"maybe"}', 400, "choice.value"),
    ("marketing", '{"choice":"objected","choice":"consented"}', 400, "choice.value"),
    ("marketing", "objected", 400, "choice.value"),
    ("marketing", '{"choice":"' + "x" * 2000 + '"}', 413, "request.body.large"),
])
def test_what_is_no_choice_changes_nothing(one, use, body, status, code):
    app = one.client("app-us")
    one.deposit(app, "dora")
    answer = app.call("PUT", f"/v1/subjects/dora/choices/{use}", body, JSON)
    assert (answer.status, answer.code) == (status, code)
    assert app.call("GET", "/v1/subjects/dora/choices").json() == {"choices": {}}


def test_only_the_subject_and_who_serves_them_choose_and_see(one):
    one.deposit(one.client("app-us"), "emil")
    for client, code in ((one.client("bytedance"), "caller.serves"), (one.subject_client("fred"), "caller.subject")):
        assert choose(client, "emil", "marketing", "consented").code == code
        assert client.call("GET", "/v1/subjects/emil/choices").code == code
        assert client.call("DELETE", "/v1/subjects/emil/choices/marketing").code == code


def test_the_command_line_and_what_outsiders_are_told(one):
    one.deposit(one.client("app-us"), "gil")
    assert one.cli("choices", "gil").stdout == "no choices are recorded\n"
    assert "entry" in one.cli("choices", "gil", "marketing", "--object").stdout
    assert json.loads(one.cli("choices", "gil", "--json").stdout) == {"choices": {"marketing": "objected"}}
    one.cli("choices", "gil", "marketing", "--withdraw")
    for words in (("marketing",), ("--object",), ("marketing", "--object", "--consent")):
        assert "cli.choice" in one.cli("choices", "gil", *words, check=False).stderr
    checked = json.loads(one.verify("--json").stdout)
    assert (checked["verdict"], checked["releases_against_choices"]) == ("good", 0)
    assert checked["entries"]["subject.objected"] > 0 and checked["entries"]["choice.withdrawn"] > 0
    assert "0 releases in breach of them" in one.verify().stdout
    report = json.loads(one.report("--json"))
    assert report["rights"]["objections"]["from"]["entries"] == checked["entries"]["subject.objected"]
    assert any(refusal["reason"] == "subject.objected" for refusal in report["refusals"])


def test_the_agreement_tells_who_must_consent(one, tmp_path):
    draft, other = tmp_path / "draft.yaml", tmp_path / "other.yaml"
    text = one.agreement(2, with_choices)
    draft.write_text(text)
    other.write_text(text.replace("basis: consent", "basis: contract"))
    assert "covers only people who consented (basis 'consent')" in run("agreement", "show", draft).stdout
    asked = run("agreement", "ask", "can app-us learn user.contact.email by letters?", draft)
    assert "with the person's consent" in asked.stdout
    changes = run("agreement", "diff", draft, other, check=False)
    assert changes.returncode == 1 and "flow 'letters' covers everyone except people who objected" in changes.stdout


def test_a_withdrawal_stops_the_flow_or_is_refused(one):
    app, mail = one.client("app-us"), "marketing.communications.email"
    for subject, use in (("narrow", mail), ("broad", "marketing")):
        one.deposit(app, subject)
        choose(app, subject, use, "consented")
    choose(app, "narrow", "marketing.advertising", "objected")
    printed = one.cli("choices", "narrow", "marketing", "--withdraw").stdout
    assert disclose(app, "letters", "narrow").code == "subject.unconsented" and "still in force: objected to marketing.advertising" in printed
    repeated = one.cli("choices", "narrow", "marketing", "--withdraw").stdout
    assert "marketing: withdrawn" in printed and "marketing: there was nothing to withdraw" in repeated and "still in force" in repeated
    assert app.call("DELETE", "/v1/subjects/narrow/choices/marketing").json()["withdrawn"] is False
    refused = one.cli("choices", "broad", mail, "--withdraw", check=False)
    assert refused.returncode != 0 and "consent to 'marketing' covers this use" in refused.stderr and not refused.stdout
    choose(app, "broad", mail, "objected")
    assert disclose(app, "letters", "broad").code == "subject.unconsented"
    assert app.call("DELETE", f"/v1/subjects/broad/choices/{mail}").status == 200, "this withdraws the objection"
    assert disclose(app, "letters", "broad").status == 200


def test_a_suppression_list_covers_people_who_have_no_record_yet(scenario):
    def suppress(ids, **headers):
        return scenario.app.call("POST", "/v1/objections/marketing", ids, {"Content-Type": "application/x-ndjson", **headers}).lines()

    scenario.put("held", email="held@example.org")
    scenario.choose("held", "marketing.communications.email", "consented")
    first = suppress('"held"\n"later"\n""\n', **{"Idempotency-Key": "list"})
    assert [line.get("held") for line in first] == [True, False, None] and first[2]["error"]["code"] == "vault.subject.id"
    assert suppress('"held"\n') == [{"subject": "held", "held": True}], "nothing is recorded twice"
    assert suppress('"typo"\n', **{"If-Match": "*"})[0]["error"]["code"] == "vault.subject.unknown"
    assert scenario.read("later").status == 404 and scenario.put("later", {"If-Match": "*"}, language="en").status == 412
    assert scenario.app.call("GET", "/v1/subjects/later/choices").json() == {"choices": {"marketing": "objected"}}
    scenario.restore(scenario.backup())
    assert scenario.put("later", email="later@example.org").status == 201
    assert [scenario.read("later", "offers").code, scenario.read("held", "letters").code] == ["subject.objected", "subject.unconsented"]
    scenario.choose("held", "marketing", "consented")
    assert suppress('"held"\n"later"\n', **{"Idempotency-Key": "list"}) == first[:2] and scenario.read("held", "letters").status == 200
    ids = scenario.folder / "ids.csv"
    ids.write_bytes(b"\xef\xbb\xbfCustomer ID\r\nheld\r\nnever\r\n")
    done = scenario.cli("suppress", "marketing", "--from", ids)
    assert "2 objections to marketing in force, 1 of them without a record yet" in done.stderr and len(done.stdout.splitlines()) == 2
    for text, said in (("held@example.org\n", "cli.suppress.addresses"), ("'held\n", "differs by an apostrophe")):
        missed = scenario.cli("suppress", "marketing", "--from", "-", input=text, check=False)
        assert missed.returncode != 0 and said in missed.stderr
    assert scenario.app.call("GET", "/v1/subjects/held%40example.org/choices").status == 404, "the list was refused before it was sent"
    assert "cli.erase.doubt" in scenario.cli("erase", "'held", "--yes", check=False).stderr
    assert scenario.erase("never").json()["held"] is False and scenario.app.call("GET", "/v1/subjects/never/choices").status == 404
    assert scenario.verify().returncode == 0
