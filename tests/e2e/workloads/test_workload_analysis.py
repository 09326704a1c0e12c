"""Workloads in ask, check, diff, show, a person's export and `holdfast dev`. No container runs here."""
import json
import re
import xml.etree.ElementTree as ElementTree

import pytest

from holdfast import NO_ADMINISTRATORS, Holdfast, run
from test_dev import ANY_PORT, PEOPLE, TEMPLATE, flow, start, typed  # noqa: F401

MAIL = "      mail: {host: mail.example, port: 587, protocol: smtp, party: mailer, use: essential.service.notifications, limit: 10MiB per day}\n"
WORKLOADS = f"""auditors: [treasury]
workloads:
  site:
    runs-as: app-us
    snapshots: none
    collects: [user.contact.phone_number]
    destinations:
{MAIL}    ports:
      web: {{port: 8000, to: subjects, limit: 100MiB per address and hour}}
{NO_ADMINISTRATORS}"""


def confined(text):
    return text.replace("collections:\n", "  mailer: {role: recipient, country: IE}\ncollections:\n") + WORKLOADS


LOGS = "    logs: {to: [helper], use: essential.service.operations, approved-by: trustee, for-at-most: 4h}\n"
KUBERNETES = "    runs-on: kubernetes\n"


def cluster(text):
    text = confined(text).replace("  mailer: {", "  helper: {role: recipient, country: CA}\n  mailer: {")
    return text.replace("collects: [", "collects: [user.device, ") + KUBERNETES + LOGS


def without_vault(text):
    return re.sub(r"(?s)collections:\n.*?(?=prohibitions:)", "", confined(text))


@pytest.fixture(scope="module")
def document(tmp_path_factory):
    server = Holdfast(tmp_path_factory.mktemp("workloads"))

    def write(edit=confined, name="agreement.yaml"):
        path = server.folder / name
        path.write_text(server.agreement(edit=edit))
        return path

    return write


def agreement(*words):
    done = run("agreement", *words, "--json", check=False)
    return done.returncode, json.loads(done.stdout)


def test_ask_names_the_destination_and_says_what_a_no_rests_on(document):
    path = document()
    code, told = agreement("ask", "can IE learn user.name", path)
    assert code == 0 and "by destination 'mail' (mail.example:587) of workload 'site'" in told["sentence"]
    assert path.read_text().splitlines()[told["path"][0]["line"] - 1] == MAIL.rstrip()
    code, told = agreement("ask", "can CN learn user.name", path)
    assert code == 1 and "rests on the operator's word that port 'web'" in told["sentence"]
    assert any(note.startswith("Holdfast enforces that workload 'site' connects only") for note in told["notes"])


def test_check_states_the_assurances_and_refuses_a_prohibited_destination(document):
    code, told = agreement("check", document())
    assert code == 0 and any("collects only user.contact.phone_number" in note for note in told["notes"])
    code, told = agreement("check", document(lambda text: confined(text).replace("party: mailer", "party: bytedance")))
    assert code == 1 and "destination 'mail'" in told["findings"][0]["detail"]
    for old, new, hint in (("port: 8000", "port: 65002", "the gateway uses ports"), ("10MiB", "10MB", "KiB, MiB")):
        code, told = agreement("check", document(lambda text: confined(text).replace(old, new)))
        assert code == 1 and hint in told["findings"][0]["detail"]


def test_diff_fails_for_a_new_host_and_passes_for_a_lower_limit(document):
    before = document()
    moved = document(lambda text: confined(text).replace("mail.example", "post.example"), "moved.yaml")
    code, told = agreement("diff", before, moved)
    assert code == 1 and [change["kind"] for change in told["changes"]] == ["opens"]
    lower = document(lambda text: confined(text).replace("10MiB", "1MiB"), "lower.yaml")
    code, told = agreement("diff", before, lower)
    assert code == 0 and [change["kind"] for change in told["changes"]] == ["tightens"]


@pytest.mark.parametrize("edit", [confined, without_vault])
def test_every_form_of_show_has_the_workload(document, edit):
    path = document(edit)
    for form in ([], ["--md"], ["--html"], ["--svg"]):
        shown = run("agreement", "show", path, *form).stdout.replace("<wbr/>", "")
        for text in ("mail.example:587", "10MiB per day", "8000, from any address"):
            assert text in shown, (form, text)
        if form == ["--svg"]:
            drawn = {each.text for each in ElementTree.fromstring(shown).findall(".//{*}text")}
            assert {"▲ any country", "on the operator's word", "limit 100MiB per address and hour"} <= drawn
            assert "as app-us" in drawn
        else:
            assert "serves only subjects" in shown
    told = agreement("show", path)[1]
    assert told["workloads"][0].pop("staff")["rights"] == "none" and told["workloads"] == [{
        "name": "site", "runs_as": "app-us", "collects": ["user.contact.phone_number"],
        "destinations": [{"name": "mail", "host": "mail.example", "port": 587, "protocol": "smtp", "party": "mailer",
                          "use": "essential.service.notifications", "limit": "10MiB per day"}],
        "ports": [{"name": "web", "port": 8000, "to": "subjects", "from": [], "limit": "100MiB per address and hour"}]}]
    assert {each["enforced"] for each in told["assurances"]} == {True, False}


def test_an_agreement_without_collections_or_flows_works_in_the_other_commands(document):
    path = document(without_vault)
    assert agreement("check", path)[0] == 0
    assert {finding["code"] for finding in agreement("check", path, "--strict")[1]["findings"]} == {"analysis.prohibition.idle"}
    assert "user.contact.phone_number in the clear" in agreement("ask", "what can mailer learn", path)[1]["sentence"]
    assert "'mailer'" in agreement("ask", "who can learn user.contact", path)[1]["sentence"]
    assert agreement("diff", path, path)[1]["changes"] == []
    assert agreement("diff", path, document(name="full.yaml"))[1]["opens"]
    compile(run("agreement", "types", path, "--python").stdout, "types.py", "exec")
    assert "export interface Flows {\n}" in run("agreement", "types", path, "--ts").stdout


def test_ask_names_a_reader_of_logs_and_what_a_cluster_rests_on(document):
    path = document(cluster)
    code, told = agreement("ask", "can CA learn user.name", path)
    assert code == 0 and "by the output of workload 'site' under a ticket" in told["sentence"]
    assert [way["needs_ticket"] for way in told["ways"]] == [True]
    code, told = agreement("ask", "can CN learn user.name", path)
    assert code == 1 and "second route out of workload 'site' rests on the trustee" in told["sentence"]
    assert "status words" in told["sentence"] and "status words" not in agreement("ask", "can FR learn user.name", path)[1]["sentence"]
    notes = "\n".join(told["notes"])
    assert "Pods of earlier releases run" in notes and "enforces that the gateway of workload 'site' connects only" in notes
    assert "enforces that workload" not in notes
    expired = document(lambda text: cluster(text) + "until: 2090-01-01\n")
    assert agreement("ask", "can CA learn user.name on 2090-01-02", expired)[0] == 1


@pytest.mark.parametrize("old, new, forward, backward", [
    (KUBERNETES, "", "tightens", "loosens"),
    (LOGS, "", "closes", "opens"),
    (LOGS, LOGS.replace("4h", "8h"), "loosens", "tightens"),
    (LOGS, LOGS.replace("trustee", "overseer"), "alters", "alters"),
    ("port: 8000,", "port: 8000, proxy-protocol: true,", "widens", "narrows")])
def test_diff_reports_the_terms_of_a_cluster(document, old, new, forward, backward):
    before, after = document(cluster), document(lambda text: cluster(text).replace(old, new), "after.yaml")
    for pair, kind in (((before, after), forward), ((after, before), backward)):
        assert {change["kind"] for change in agreement("diff", *pair)[1]["changes"]} == {kind}


def test_diff_compares_a_rule_for_workloads_with_the_rule_for_modules(document):
    before = document()
    same = document(lambda text: re.sub(r"(?m)^  module:(.*)", r"\g<0>\n  workload:\1", confined(text)), "same.yaml")
    assert "workload" in agreement("show", same)[1]["changes"]
    assert agreement("diff", before, same)[1]["changes"] == agreement("diff", same, before)[1]["changes"] == []
    fewer = document(lambda text: confined(text).replace("changes:\n", "changes:\n  workload: {signed-by: operator}\n"), "fewer.yaml")
    for pair in ((before, fewer), (fewer, before)):
        [change] = agreement("diff", *pair)[1]["changes"]
        assert change["text"].startswith("a workload must be signed by") and "possible" not in change["text"]


def test_show_has_the_terms_of_a_cluster(document):
    path = document(lambda text: cluster(text).replace("port: 8000,", "port: 8000, proxy-protocol: true,"))
    for form in ([], ["--md"], ["--html"]):
        shown = run("agreement", "show", path, *form).stdout
        for text in ("on Kubernetes", "with the PROXY protocol", "approved by oracle", "4 hours per ticket"):
            assert text in shown, (form, text)
    assert "site: logs by ticket" in run("agreement", "show", path, "--svg").stdout
    [site] = agreement("show", path)[1]["workloads"]
    assert site["runs_on"] == "kubernetes" and site["ports"][0]["proxy_protocol"]
    assert site["logs"] == {"to": ["helper"], "use": "essential.service.operations", "approved_by": "oracle", "at_most_s": 4 * 3600}


def test_an_export_lists_the_readers_of_logs(holdfast):
    holdfast.deposit(holdfast.client("app-us"), "u-1")
    holdfast.adopt(2, edit=cluster)
    [site] = json.loads(holdfast.cli("export", "u-1", "--json", profile="oracle").stdout)["workloads"]
    assert site["destinations"][1:2] == [{"channel": "workload-logs", "name": "logs", "to": "helper", "countries": ["CA"], "abroad": True,
                                         "use": "essential.service.operations", "in-force": True}]
    assert "can read the application's logs" in holdfast.cli("export", "u-1", "--html", profile="oracle").stdout


def test_an_export_lists_the_destinations_of_all_versions(holdfast):
    def export():
        return json.loads(holdfast.cli("export", "u-1", "--json", profile="oracle").stdout)

    holdfast.deposit(holdfast.client("app-us"), "u-1")
    assert "workloads" not in export()
    holdfast.adopt(2, edit=confined)
    holdfast.adopt(3, edit=lambda text: confined(text).replace("mail.example", "post.example"))
    [site] = export()["workloads"]
    assert [(each["address"], each["to"], each["abroad"], each["in-force"]) for each in site["destinations"] if "address" in each] == [
        ("post.example:587", "mailer", True, True), ("mail.example:587", "mailer", True, False)]
    assert site["in-force"] and "profile.email" in site["may-hold"] and "own database" in site["erasure"]
    holdfast.adopt(4)
    [site] = export()["workloads"]
    assert not site["in-force"] and {each["in-force"] for each in site["destinations"]} == {False}
    page = holdfast.cli("export", "u-1", "--html", profile="oracle").stdout
    assert "mail.example:587" in page and "Erasure in the vault does not reach" in page and "The application “site”" in page


def test_dev_keeps_working_when_a_party_becomes_confined_and_free_again(tmp_path, start):  # noqa: F811
    (tmp_path / "people.csv").write_text(PEOPLE)
    path = tmp_path / "agreement.yaml"
    path.write_text(confined(TEMPLATE))
    dev = start("agreement.yaml", "--data", "people.csv", *ANY_PORT)
    for following in (TEMPLATE, confined(TEMPLATE), None):
        account = flow(dev.told(), "account")
        assert typed(account["curl"])["profile"]["name"] == typed(account["get"])["profile"]["name"] == "Zoë Müller"
        if following:
            path.write_text(following)


def test_dev_starts_without_collections_or_flows(tmp_path, start):  # noqa: F811
    (tmp_path / "agreement.yaml").write_text(without_vault(TEMPLATE))
    told = start("agreement.yaml", *ANY_PORT).told()
    assert told["ok"] and told["flows"] == []
