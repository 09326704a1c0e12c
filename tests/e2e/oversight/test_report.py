"""The report of a period, from a real server's evidence: its figures, its page, the way back to the entries."""
import json
import xml.etree.ElementTree as ElementTree

import pytest

from browser import PHONE, needs_browser, width_on_a_phone
from holdfast import Client, Holdfast, bring_in, disclose, run

JSON = {"Content-Type": "application/json"}


@pytest.fixture
def used(holdfast):
    app, operator = holdfast.client("app-us"), holdfast.client("bytedance")
    for i in range(12):
        holdfast.deposit(app, f"s{i}")
        disclose(app, "account", f"s{i}")
    for i in range(5):
        disclose(operator, "support", f"s{i}")
        disclose(operator, "support", f"s{i}")
    disclose(operator, "account", "s1")
    app.call("DELETE", "/v1/subjects/s3")
    return holdfast


def report(used, *more, check=True, source=None):
    parties = [word for name in used.vkeys for word in ("--party", used.vkeys[name])]
    return run("report", source or used.evidence_url, *parties, *more, check=check)


def test_the_figures_are_those_of_the_log(used):
    told = json.loads(report(used, "--json").stdout)
    assert told["evidence"]["verdict"] == "good"
    flows = {flow["flow"]: flow for flow in told["flows"]}
    assert flows["support"]["releases"] == 10 and flows["support"]["subjects"] == 5
    assert flows["account"]["releases"] == 12 and flows["account"]["to"] == "app-us"
    abroad = told["recipients"][0]
    assert abroad["abroad"] and abroad["party"]["name"] == "bytedance" and abroad["party"]["countries"] == ["CN"]
    summary = report(used, "--json").stderr
    assert "1 request refused" in summary and "recipient abroad: bytedance (CN)" in summary and "abroad: app-us" not in summary
    refused = [r for r in told["refusals"] if r["party"]["name"] == "bytedance"]
    assert len(refused) == 1 and refused[0]["requests"] == 1 and refused[0]["flow"] == "account"
    erasure = told["rights"]["erasures"][0]
    assert erasure["done_entry"] > erasure["asked_entry"] and erasure["took_ms"] >= 0
    adopted = [c for c in told["changes"] if c["kind"] == "agreement.adopted"]
    assert len(adopted) == 1 and len(adopted[0]["signed_by"]) == 3 and adopted[0]["right"]
    text = json.dumps(told)
    for i in range(12):
        assert f'"s{i}"' not in text


def test_a_figure_leads_back_to_its_entries(used):
    flow = next(f for f in json.loads(report(used, "--json").stdout)["flows"] if f["flow"] == "support")
    figure = flow["from"]["figure"]
    lines = [json.loads(line) for line in report(used, "--entries", figure).stdout.splitlines()]
    indexes = [i for first, last in flow["from"]["runs"] for i in range(first, last + 1)]
    assert [line["index"] for line in lines] == indexes and len(indexes) == flow["from"]["entries"] == 10
    for line in lines:
        assert line["entry"]["kind"] == "released" and line["entry"]["flow"] == "support"
        assert json.loads(run("log", "entry", line["index"], "--dir", used.dir).stdout) == line["entry"]
    unknown = report(used, "--entries", "flow:suport@1", check=False)
    assert unknown.returncode == 1 and "report.figure.unknown" in unknown.stderr


def test_the_page_is_one_sound_file_and_the_same_from_url_and_folder(used, tmp_path):
    out = tmp_path / "report.html"
    # Without the log's key the page would be the same; from a folder as well as from the server.
    assert report(used, "-o", out).returncode == 0
    page = out.read_text()
    ElementTree.fromstring(page.split("\n", 1)[1])
    assert "<script" not in page and "Content-Security-Policy" in page and "Verified." in page
    mirror = tmp_path / "mirror"
    run("log", "export", mirror, "--dir", used.dir)
    assert report(used, source=mirror).stdout == page


@needs_browser
def test_the_page_fits_on_a_phone(used, tmp_path):
    page = tmp_path / "report.html"
    report(used, "-o", page)
    assert width_on_a_phone(tmp_path, page) == PHONE


def test_a_forged_log_gives_a_report_that_says_so_and_another_log_none(used, tmp_path):
    mirror = tmp_path / "mirror"
    run("log", "export", mirror, "--dir", used.dir)
    bundle = next((mirror / "tile/entries").rglob("*p/*"))
    bundle.write_bytes(bundle.read_bytes().replace(b'"email":"token"', b'"email":"clear"', 1))
    forged = report(used, "-o", tmp_path / "forged.html", source=mirror, check=False)
    assert forged.returncode == 2 and "evidence.entry.forged" in (tmp_path / "forged.html").read_text()
    note = (mirror / "checkpoint").read_text()
    (mirror / "checkpoint").write_text(note.replace("\n\n", "\n", 1).replace("\n— ", "\n\n— ", 1)[:-8] + "AAAAAA==\n")
    other = report(used, "-o", tmp_path / "none.html", source=mirror, check=False)
    assert other.returncode in (1, 3) and not (tmp_path / "none.html").exists()


def test_a_period_is_whole_days_and_must_be_one(used):
    told = json.loads(report(used, "--json", "--from", "2001-01-01", "--to", "2001-12-31").stdout)
    assert told["flows"] == [] and told["period"]["entries"] == 0 and told["period"]["covered"] is False
    assert told["period"]["until"] == "2002-01-01T00:00:00.000Z"
    for wrong in (["--from", ""], ["--to", ""], ["--from", "yesterday"], ["--from", "2026-02-30"], ["--from", "2002-01-01", "--to", "2001-01-01"]):
        out = report(used, *wrong, check=False)
        assert out.returncode == 1 and out.stdout == "" and "report" in out.stderr


@pytest.mark.parametrize("period, why", [
    (("--from", "2090-01-01"), "before the period begins"),
    (("--to", "2001-12-31"), "after the period ends"),
])
def test_a_period_that_the_evidence_says_nothing_of_is_told(used, period, why):
    done = report(used, *period)
    assert "No evidence of this period." in done.stdout and why in done.stdout and "Verified." not in done.stdout
    assert "NO EVIDENCE OF THIS PERIOD" in done.stderr and why in done.stderr
    assert json.loads(report(used, "--json").stdout)["period"]["covered"] is True


def test_the_last_entrys_time_is_told_also_when_nothing_new_came(used, tmp_path):
    first = json.loads(used.verify("--state", tmp_path / "state", "--json").stdout)
    again = json.loads(used.verify("--state", tmp_path / "state", "--json").stdout)
    assert again["checked_from"] == again["log"]["size"] == first["log"]["size"]
    assert again["newest_entry"] == first["newest_entry"] != None
    assert f"newest entry: {first['newest_entry']}" in used.verify("--state", tmp_path / "state").stdout


def test_what_the_wrong_keys_make_of_a_log_is_told_in_two_lines(used):
    words = ("--party", used.vkeys["oracle"], "--log-key", used.dir / "keys/log.vkey")
    done = run("verify", used.evidence_url, *words, check=False)
    wrong = [line for line in done.stdout.splitlines() if line.startswith("WRONG")]
    assert done.returncode == 2 and len(wrong) == 2, done.stdout
    assert "agreement.key.untrusted" in wrong[0] and "agreement.none" in wrong[1] and "entries could not be" in wrong[1]
    done = run("report", used.evidence_url, *words, check=False)
    assert done.returncode == 2 and done.stderr.count("WRONG") == 2, done.stderr


def test_a_subject_that_was_refused_is_no_party(used):
    used.subject_client("s1").call("GET", "/v1/flows/support/subjects/s1")
    told = json.loads(report(used, "--json").stdout)
    assert {"name": "subject"} in [refusal["party"] for refusal in told["refusals"]]
    page = report(used).stdout
    assert "a subject, not a party" in page and "not in the agreement" not in page


def test_a_size_that_is_not_true_is_no_log(used, tmp_path):
    mirror = tmp_path / "mirror"
    run("log", "export", mirror, "--dir", used.dir)
    note = (mirror / "checkpoint").read_text().split("\n")
    size = int(note[1])
    for other in (size - 1, size + 1, size + 1000):
        (mirror / "checkpoint").write_text("\n".join([note[0], str(other), *note[2:]]))
        for log_key in ((), ("--log-key", used.dir / "keys/log.vkey")):
            out = report(used, *log_key, source=mirror, check=False)
            assert out.returncode == 3 and out.stdout == "" and "evidence.checkpoint.signature" in out.stderr
            assert used.verify(*log_key, source=mirror).returncode == 3


def told_by(server, *more):
    return json.loads(report(server, "--json", *more).stdout)


def open_link(server, party, subject):
    link = server.client(party).call("POST", f"/v1/subjects/{subject}/links").json()["url"].split("#/enter/")[1]
    entered = Client(server.ready["console_url"], None).call(
        "POST", "/console-api/enter", json.dumps({"link": link}), {**JSON, "Holdfast-Console": "1"})
    assert entered.status == 200


def with_auditors(text):
    desk = ("  desk: {to: bytedance, use: essential.service, gives: {profile: {language: clear}}, by: request,\n"
            "         approved-by: trustee, for-at-most: 4h, subjects-at-most: 20, erase-within: 14d}\n")
    return text.replace("flows:\n", "flows:\n" + desk, 1) + "auditors: [treasury]\n"


@pytest.fixture(scope="module")
def audited(tmp_path_factory):
    """One release under version 1, which has no auditors, and everything else under version 2, which has."""
    server = Holdfast(tmp_path_factory.mktemp("audited")).start()
    try:
        app, operator = server.client("app-us"), server.client("bytedance")
        server.deposit(app, "s0")
        disclose(operator, "support", "s0")
        server.adopt(2, edit=with_auditors)
        wanted = json.dumps({"flow": "desk", "purpose": "a lost login", "subjects": 5})
        for subject in ("s1", "s2"):
            server.deposit(app, subject)
            assert disclose(operator, "support", subject).status == 200
            ticket = str(operator.call("POST", "/v1/tickets", wanted, JSON).json()["ticket"])
            run("ticket", "approve", ticket, "--key", server.folder / "oracle.key", "--dir", server.dir)
            assert operator.call("GET", f"/v1/flows/desk/subjects/{subject}", headers={"Holdfast-Ticket": ticket}).status == 200
        assert app.call("GET", "/v1/subjects/s1/export").status == 200
        open_link(server, "app-us", "s2")
        assert app.call("DELETE", "/v1/subjects/s1").status == 200
        [notice] = operator.call("GET", "/v1/notices").json()["notices"]
        assert operator.call("POST", f"/v1/notices/{notice['notice']}/acknowledgement").status == 200
        assert app.call("DELETE", "/v1/subjects/s2").status == 200
        yield server
    finally:
        server.stop()


def differences(public, audit, path=""):
    if isinstance(public, dict) and isinstance(audit, dict) and public.keys() == audit.keys():
        return [found for name in public for found in differences(public[name], audit[name], f"{path}.{name}")]
    if isinstance(public, list) and isinstance(audit, list) and len(public) == len(audit):
        return [found for pair in zip(public, audit) for found in differences(*pair, path)]
    return [] if public == audit else [(path, public)]


def test_without_private_parts_each_figure_is_the_auditors_or_null(audited):
    public, audit = told_by(audited), told_by(audited, "--as", "treasury", "--dir", audited.dir)
    assert (public["evidence"]["verdict"], audit["evidence"]["verdict"]) == ("partly checked", "good")
    assert len(public["evidence"]["not_checked"]) == 6 and audit["evidence"]["not_checked"] == []
    found = differences(public, audit)
    assert {path for path, value in found if value is not None} == {".evidence.verdict", ".evidence.not_checked", ".changes.what", ".attention"}
    assert {".limits", ".notices", ".tickets.subjects", ".rights.erasures", ".recipients.subjects"} <= {path for path, _ in found}
    for told, subjects in ((public, [1, None]), (audit, [1, 2])):
        assert [flow["subjects"] for flow in told["flows"] if flow["flow"] == "support"] == subjects
    assert len(audit["rights"]["erasures"]) == 2 and audit["notices"][0]["waiting"] == 1


def test_a_partial_page_says_what_is_not_known(audited):
    done = report(audited)
    ElementTree.fromstring(done.stdout.split("\n", 1)[1])
    assert "Partly checked." in done.stdout and "PARTLY CHECKED" in done.stderr and "<li>limits on subjects" in done.stdout
    for wrong in ("Verified.", "No limit was used", "0 records", "0 B", "0 of 5", "not completed by the end"):
        assert wrong not in done.stdout
    page = report(audited, "--as", "treasury", "--dir", audited.dir).stdout
    assert "Verified." in page and "not known" not in page


def test_access_by_tickets_is_counted_without_private_parts(audited):
    parties = [word for key in audited.vkeys.values() for word in ("--party", key)]
    day = told_by(audited)["period"]["evidence_until"][:10]
    expected = sum(flow["releases_by_day"].get(day, 0) for flow in told_by(audited)["flows"] if flow["flow"] == "desk")
    told = json.loads(run("agreement", "ask", f"who had access on {day}?", audited.evidence_url, *parties, "--json").stdout)
    assert sum(way["releases"] for way in told["ways"] if way["flow"] == "desk") == expected


def test_a_new_version_does_not_rewrite_the_past(holdfast):
    app, operator = holdfast.client("app-us"), holdfast.client("bytedance")
    holdfast.deposit(app, "s1")
    for version in (2, 3):
        assert disclose(operator, "support", "s1").status == 200 and disclose(operator, "account", "s1").status == 403
        holdfast.adopt(version, edit=lambda text: text.replace("operator, country: CN", "operator, country: US"))
    told = told_by(holdfast)
    assert [(one["party"]["countries"], one["abroad"], one["releases"]) for one in told["recipients"]] == [(["CN"], True, 1), (["US"], False, 1)]
    assert [one["party"]["countries"] for one in told["refusals"]] == [["CN"], ["US"]]
    assert told["home"] == "US"


def test_exports_links_lookups_and_pages_are_disclosures(holdfast):
    def edit(text):
        text = text.replace("[app-us, oracle]}", "[app-us, desk]}").replace("collections:", "  desk: {role: recipient, country: IN}\ncollections:")
        text = text.replace("  views:\n", "    find-by: {email: email}\n  views:\n", 1)
        login = "  login: {to: treasury, use: essential.service, gives: {profile: {language: clear}}, finds: profile.email}\n"
        return text.replace("flows:\n", "flows:\n" + login)

    holdfast.adopt(2, edit=edit)
    run("key", "certificate", "--party", "desk", "--dir", holdfast.dir, "-o", holdfast.dir / "clients/desk")
    app = holdfast.client("app-us")
    for subject in ("s1", "s2"):
        holdfast.deposit(app, subject)
    bring_in(app, "views", [{"subject": "s1", "event": "e1", "video": "v"}])
    assert holdfast.client("desk").call("GET", "/v1/subjects/s1/export").status == 200
    open_link(holdfast, "desk", "s2")
    assert holdfast.client("treasury").call("POST", "/v1/flows/login/find", '{"profile.email": "s1@example.org"}', JSON).status == 200
    assert app.call("GET", "/v1/flows/history/subjects/s1/records/views").status == 200
    told = told_by(holdfast)
    reached = {(one["party"]["name"], each["category"]): each for one in told["recipients"] for each in one["categories"]}
    assert told["recipients"][0]["party"]["name"] == "desk" and told["recipients"][0]["abroad"]
    assert reached["desk", "user.government_id"] == {
        "category": "user.government_id", "forms": ["clear"], "subjects": 2, "releases": 2, "figures": ["exports:desk@2", "link:desk@2"]}
    assert reached["treasury", "user.contact.email"]["forms"] == ["clear"]
    [page] = [one for one in told["disclosures"] if one["channel"] == "page"]
    assert [one["name"] for one in page["learned"]] == ["views.event (the record key)", "the deposit times of views"]
    assert len(report(holdfast, "--entries", page["from"]["figure"]).stdout.splitlines()) == 1
    others = {(one["to"], one["flow"] or one["channel"]): one for one in json.loads(holdfast.verify("--json").stdout)["other_disclosures"]}
    assert others.keys() == {("desk", "exports"), ("desk", "link"), ("treasury", "login"), ("app-us", "history")}
    assert others["treasury", "login"]["learned"] == ["profile.email"]
    assert "to desk, 1 time under version 2: everything about a person (exports)" in holdfast.verify().stdout
    choices = {one["party"]["name"]: one["agreements"] for one in told["channels"] if one["channel"] == "choices"}
    assert choices == {"app-us": [1, 2], "oracle": [1], "desk": [2]}
    text = report(holdfast).stdout
    ElementTree.fromstring(text.split("\n", 1)[1])
    assert "Links to My data" in text and "Lookups by flow login" in text and "lifts restrictions (version 2)" in text


def test_custody_abroad_is_shown(holdfast):
    assert "Custody is abroad" not in report(holdfast).stdout
    holdfast.adopt(2, edit=lambda text: text.replace("trustee, country: US", "trustee, country: CH"))
    assert "Custody is abroad.</b> The trustee, oracle, counts as in CH" in report(holdfast).stdout


def test_a_region_is_home_and_a_safeguard_is_declared_not_proven(tmp_path):
    def in_europe(text):
        text = text.replace("subjects: {country: US,", "subjects: {country: DE, region: EU,").replace("country: US", "country: NL")
        return text.replace("operator, country: CN,", "operator, country: CN, safeguard: standard-contractual-clauses,")

    one = Holdfast(tmp_path).start(adopt=False)
    try:
        one.adopt(edit=in_europe)
        one.deposit(one.client("app-us"), "ana")
        assert disclose(one.client("app-us"), "account", "ana").status == disclose(one.client("bytedance"), "support", "ana").status == 200
        recipients = {each["party"]["name"]: each for each in json.loads(report(one, "--json").stdout)["recipients"]}
        assert [(recipients[name]["party"]["countries"], recipients[name]["abroad"]) for name in ("app-us", "bytedance")] == [
            (["NL"], False), (["CN"], True)]
        assert recipients["bytedance"]["party"]["safeguard"] == "standard-contractual-clauses" and "safeguard" not in recipients["app-us"]["party"]
        report(one, "-o", tmp_path / "report.html")
        page, declared = (tmp_path / "report.html").read_text(), "safeguard: standard-contractual-clauses (declared, not proven)"
        assert declared in page and "home region EU" in page and "▲ CN" in page and "▲ NL" not in page and "Custody is abroad" not in page
        assert declared in run("agreement", "show", tmp_path / "agreement-1.signed").stdout
    finally:
        one.stop()
