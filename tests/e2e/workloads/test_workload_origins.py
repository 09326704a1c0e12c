"""HTTPS ports and their origins in the agreement, the gateway's policy and the evidence. No container or nginx runs here."""
import json
import time

import pytest

from holdfast import Holdfast, run
from workload_api import SECTION, Gateway, approve, with_workload

CDN = "https://cdn.example"
ORIGIN = f"          {CDN}: {{to: cdn, use: essential.service}}\n"
HOSTS = "        hosts: [git.example]\n"
MAPS = "          https://maps.example:8443: {to: mailer, use: functional}\n"
HTTPS = f"      https:\n{HOSTS}        origins:\n{MAPS}{ORIGIN}"
PORT = f"    web:\n      port: 8000\n      to: subjects\n      limit: 1MiB per address and hour\n{HTTPS}"
REPORT_ONLY = (HOSTS, HOSTS + "        report-only: true\n")
ISOLATED = (HOSTS, HOSTS + "        isolated: true\n")
LINKS = (HOSTS, HOSTS + "        external-links: true\n")
APPS = (HOSTS, HOSTS + "        app-redirects: [loopback, App.Shop://]\n")


def with_port(old="", new=""):
    assert old in PORT
    port = "".join("  " + line for line in PORT.replace(old, new).splitlines(keepends=True))
    section = SECTION.split("      web:")[0] + port
    return lambda text: with_workload(text, section).replace("\nparties:\n", "\nparties:\n  cdn: {role: recipient, country: IE}\n", 1)


@pytest.fixture(scope="module")
def document(tmp_path_factory):
    server = Holdfast(tmp_path_factory.mktemp("origins"))

    def write(*change, name="agreement.yaml"):
        path = server.folder / name
        path.write_text(server.agreement(edit=with_port(*change)))
        return path

    return write


def agreement(*words):
    done = run("agreement", *words, "--json", check=False)
    return done.returncode, json.loads(done.stdout)


@pytest.mark.parametrize("typed, read", [
    ("HTTPS://CDN.Example:443/", CDN), ("https://localhost:08443", "https://localhost:8443"),
    ("https://127.0.0.2:9000/", "https://127.0.0.2:9000"), ("https://git.example:8443", "https://git.example:8443")])
def test_an_origin_is_read_as_a_browser_writes_it(document, typed, read):
    https = agreement("show", document(CDN, typed))[1]["workloads"][0]["ports"][0]["https"]
    assert https["origins"][1] == {"origin": read, "to": "cdn", "use": "essential.service"}


@pytest.mark.parametrize("old, new, advice", [
    (CDN, "cdn.example", "start it with https://"), (CDN, "http://cdn.example", "unencrypted"), (CDN, "wss://cdn.example", "WebSockets"),
    (CDN, CDN + "/a.js?key=secret", "omit the path"), (CDN, "https://me:secret@cdn.example", "omit the user name"),
    (CDN, "https://*.example", "list each name"), (CDN, "https://bücher.example", "xn--"), (CDN, CDN + ".", "last dot"),
    (CDN, "'https://[2001:db8::1]'", "IPv6"), (CDN, CDN + ":65979", "1 to 65535"), (CDN, CDN + ":0", "1 to 65535"),
    (CDN, "https://", "one DNS name"), (CDN, CDN + "; img-src", "one DNS name"), (CDN, "https://127.1", "one DNS name"),
    (CDN, "https://MAPS.example:8443/", "already lists"), (CDN, "https://git.example/", "own hosts"),
    (MAPS + ORIGIN, f"          - {CDN}\n", "each origin with its party"), ("to: cdn", "to: subjects", "not a party"),
    pytest.param(ORIGIN, "".join(ORIGIN.replace("cdn.", f"c{i}.") for i in range(32)), "at most 32", id="many-origins"),
    pytest.param("git.example", ", ".join(f"h{i}.example" for i in range(17)), "at most 16", id="many-hosts"),
    ("git.example", "https://git.example", "only the name"), ("git.example", "git.example:443", "only the name"),
    ("git.example", "'*.example'", "list each name"), ("git.example", "192.0.2.1", "write a DNS name"),
    ("git.example", "git.example, GIT.example", "already in this list"), ("git.example", "", "empty"), (HOSTS, "", "no 'hosts'"),
    *((HOSTS, f"{HOSTS}        app-redirects: [{target}]\n", advice) for target, advice in [
        ("app.shop://secret", "only the app's scheme"), (CDN, "under 'origins'"), ("http://127.0.0.1:80", "write 'loopback'"),
        ("intent://", "opens web pages"), ("a://, 'A:'", "already in this list")]),
    (HTTPS, "      https: true\n", "a mapping with hosts"), (HOSTS, HOSTS + "        report-only: yes\n", "true or false"),
    (HTTPS, HTTPS + "      proxy-protocol: true\n", "remove 'proxy-protocol'"), (HTTPS, HTTPS + "  collects: nothing\n", "user.device.ip_address")])
def test_a_mistake_is_refused_with_advice(document, old, new, advice):
    code, told = agreement("check", document(old, new))
    [finding] = told["findings"]
    assert code == 1 and advice in finding["detail"] and "secret" not in finding["detail"]


def test_an_origin_counts_as_a_destination(document):
    path = document()
    for category in ("user.name", "user.device.ip_address"):
        code, told = agreement("ask", f"can IE learn {category}", path)
        assert code == 0 and f"by origin {CDN} of port 'web' of workload 'site'" in told["sentence"]
        assert CDN in path.read_text().splitlines()[told["path"][0]["line"] - 1]
    for form in ([], ["--md"], ["--html"], ["--svg"]):
        shown = run("agreement", "show", path, *form).stdout.replace("<wbr/>", "")
        assert all(text in shown for text in (CDN, "no byte limit", "HTTPS for git.example")), form
    path.write_text(path.read_text() + "until: 2090-01-01\n")
    assert agreement("ask", "can IE learn user.name on 2090-01-02", path)[0] == 1
    code, told = agreement("check", document("to: cdn", "to: bytedance"))
    assert code == 1 and f"origin {CDN}" in told["findings"][0]["detail"]


def test_ask_assures_only_an_enforced_border_and_states_its_limits(document):
    def ask(*change):
        code, told = agreement("ask", "can FR learn user.name", document(*change))
        assert code == 1
        return "\n".join([told["sentence"], *told["notes"]])

    told = ask()
    for text in ("tells browsers to contact only git.example, https://maps", "without Connection-Allowlist", "Phone apps get nothing",
                 "links to unlisted sites break", "connect as a user", "open or cached", "the DNS of git.example"):
        assert text in told
    assert "lacks 'isolated: true'" in told and "is not isolated" in told.splitlines()[0]
    told = ask(*ISOLATED)
    assert "is isolated" in told and "can still set a cookie for a parent domain" in told and "not isolated" not in told
    assert "may redirect (app.shop://, loopback)" in ask(*APPS)
    assert "is isolated" not in ask(HOSTS, ISOLATED[1] + "        report-only: true\n")
    for change, reason in ((REPORT_ONLY, "it is report-only"), ((HTTPS, ""), "it lacks 'https'")):
        told = ask(*change)
        assert f"no border in the browser, because {reason}" in told and "tells browsers" not in told
        assert "contact no" in told.splitlines()[0]
    for change, expected in (((), False), (REPORT_ONLY, True), (LINKS, True)):
        [way] = agreement("ask", "can IE learn user.name", document(*change))[1]["ways"]
        assert {item["while_suspended"] for item in way["carries"]} == {expected}


@pytest.mark.parametrize("change, forward, backward", [
    (REPORT_ONLY, {"widens"}, {"narrows"}), (ISOLATED, {"narrows"}, {"widens"}), (APPS, {"widens"}, {"narrows"}),
    (LINKS, {"widens"}, {"narrows"}), (("git.example", "git.example, www.example"), {"widens"}, {"narrows"}),
    ((ORIGIN, ORIGIN + ORIGIN.replace("cdn.", "img.")), {"opens"}, {"closes"}),
    (("8443: {to: mailer", "8443: {to: cdn"), {"opens", "closes"}, {"opens", "closes"}),
    (("use: functional", "use: analytics"), {"opens", "closes"}, {"opens", "closes"}),
    ((HTTPS, "      proxy-protocol: true\n"), {"widens", "closes", "alters"}, {"narrows", "opens"}),
    ((HTTPS, HTTPS.replace(MAPS + ORIGIN, ORIGIN + MAPS).replace(CDN, CDN + ":443/").replace("git", "Git")), set(), set())])
def test_diff_reports_each_change_to_the_border(document, change, forward, backward):
    before, after = document(), document(*change, name="after.yaml")
    for pair, kinds in (((before, after), forward), ((after, before), backward)):
        code, told = agreement("diff", *pair)
        assert {each["kind"] for each in told["changes"] if "waive" not in each["text"]} == kinds and code == bool(kinds & {"opens", "widens"})


def test_no_answer_lets_a_prohibition_cover_external_links(document):
    path = document(*LINKS)
    told = run("agreement", "check", path).stdout
    assert "abroad: the external links of port 'web' of workload 'site' can carry any data to any country, despite any prohibition" in told
    assert "prohibition (line" in told and "contact only" not in told and "confine scripts, images, frames, forms and requests" in told
    assert "which may link to any site, put no data into those links" in agreement("ask", "can FR learn user.name", path)[1]["sentence"]
    assert agreement("show", path)[1]["workloads"][0]["ports"][0]["https"]["external_links"]
    for form in ([], ["--md"], ["--html"]):
        assert "with links to any site" in run("agreement", "show", path, *form).stdout
    assert "They do not cover external links" in run("agreement", "show", path, "--html").stdout
    unlisted = agreement("diff", path, document(ORIGIN, "        external-links: true\n", name="after.yaml"))[1]
    assert any("external links still reach it" in each["text"] for each in unlisted["changes"])
    assert "external links" not in run("agreement", "check", document(HOSTS, HOSTS + "        external-links: false\n")).stdout


def test_unlisting_an_origin_of_a_report_only_port_is_no_restriction(document):
    code, told = agreement("diff", document(*REPORT_ONLY), document(ORIGIN, "        report-only: true\n", name="after.yaml"))
    assert code == 1 and "unlisted but not blocked" in told["changes"][0]["text"]


def test_check_warns_of_a_host_that_is_another_partys_destination(document):
    path = document("git.example", "mail.example.com")
    for port, warns in ((587, False), (443, True)):
        path.write_text(path.read_text().replace("port: 587", f"port: {port}"))
        assert any("move it from 'hosts'" in note for note in agreement("check", path)[1]["notes"]) == warns


def test_the_policy_follows_suspensions(holdfast):
    def state():
        port = gateway.endpoints()["web"]
        return not port["closed"], [origin == CDN for origin in port["browser"]["origins"]]

    holdfast.adopt(2, edit=with_port())
    gateway = Gateway(holdfast)
    gateway.start(approve(holdfast))
    assert state() == (True, [False, True])
    holdfast.cli("suspend", "cdn", "--key", holdfast.folder / "oracle.key", profile="oracle")
    assert state() == (True, [False])
    [closed] = [line for line in holdfast.cli("workload", "list", profile="bytedance").stdout.splitlines() if "CLOSED" in line]
    assert CDN in closed
    holdfast.adopt(3, edit=with_port(*REPORT_ONLY))
    assert "NOT BLOCKED" in holdfast.cli("workload", "list", profile="bytedance").stdout
    holdfast.cli("suspend", "site-us", "--key", holdfast.folder / "oracle.key", profile="oracle")
    assert state() == (False, [])
    keys = [word for party in ("bytedance", "oracle", "treasury") for word in ("--party", holdfast.folder / f"{party}.vkey")]
    told = agreement("ask", time.strftime("who could have had access on %Y-%m-%d?", time.gmtime()), holdfast.evidence_url, *keys)[1]
    assert [span["open"] for span in told["ways"] if span.get("origin") == CDN] == [False, True, False, True, False]


def test_the_evidence_and_an_export_name_a_former_origin_and_imply_no_count(holdfast):
    holdfast.deposit(holdfast.client("app-us"), "u-1")
    holdfast.adopt(2, edit=with_port())
    holdfast.adopt(3, edit=with_port(ORIGIN, ""))
    held = json.loads(holdfast.cli("export", "u-1", "--json", profile="oracle").stdout)
    assert held["workloads"][0]["destinations"][-1] == {
        "channel": "browser-origin", "name": "web", "address": CDN, "to": "cdn", "countries": ["IE"], "abroad": True,
        "use": "essential.service", "in-force": False}
    assert [each["to"] for each in held["channels"] if each["channel"] == "browser-origin" and each["abroad"]] == ["cdn"]
    assert "reveals your IP address" in holdfast.cli("export", "u-1", "--html", profile="oracle").stdout
    assert {"workload": "site", "origin": CDN, "to": "cdn"} in json.loads(holdfast.verify("--json").stdout)["workloads"]["origins"]
    page = holdfast.report()
    assert all(text in page for text in (CDN, "send data to IE, US", "figures in this report omit it", "not countable"))
    assert "Nothing was released" not in page
