"""Signing in to the console at its own address: by key, by link and out again, and everybody who may not."""
import html
import json
import re
import shutil
import socket
import subprocess
import sys
import urllib.error
import urllib.parse
import urllib.request

import pytest

from holdfast import HANG_SECONDS, ROOT, Client, Holdfast, run
from webdriver import CHROMEDRIVER, Browser as Window

sys.path.append(str(ROOT / "tests/node"))
from tools import install  # noqa: E402

TEXT = {"Content-Type": "text/plain"}
JSON = {"Content-Type": "application/json"}
OWN = {"Holdfast-Console": "1"}


class Browser:
    """What a browser does with cookies, and its page with the header."""

    def __init__(self, server):
        self.client, self.cookies = Client(server.ready["console_url"], None), {}

    def call(self, method, path, body=None, headers=None, own=True):
        sent = {**(OWN if own else {}), **(headers or {})}
        if self.cookies:
            sent["Cookie"] = "; ".join(f"{name}={value}" for name, value in self.cookies.items())
        answer = self.client.call(method, path, body.encode() if isinstance(body, str) else body, sent)
        for cookie in answer.headers.get_all("Set-Cookie", []):
            name, value = cookie.split(";")[0].split("=", 1)
            assert "; Path=/; HttpOnly; SameSite=" + ("Lax" if name.endswith("-openid") else "Strict") in cookie
            self.cookies[name] = value
            if "Max-Age=0" in cookie:
                del self.cookies[name]
        return answer

    def enter(self, url):
        return self.call("POST", "/console-api/enter", json.dumps({"link": url.split("#/enter/")[1]}), JSON)

    def session(self, **options):
        return self.call("GET", "/console-api/session", **options).json()


def link(client, path="/v1/console/links"):
    answer = client.call("POST", path)
    assert answer.status == 201, answer.body
    return answer.json()["url"]


def answered(server, browser, party="treasury", key=None):
    """The challenge, signed by holdfast's own way of signing notes: a key file's Ed25519."""
    challenge = browser.call("POST", "/console-api/challenge", json.dumps({"party": party}), JSON)
    assert challenge.status == 200, challenge.body
    assert challenge.json()["keys"] == [server.vkeys[party]]
    return signed(challenge.json()["text"], server.folder / f"{key or party}.key")


def signed(text, key_file):
    return subprocess.run(["/usr/bin/python3", "-c", SIGN, str(key_file)], input=text, capture_output=True, text=True, check=True).stdout


SIGN = """
import base64, sys
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
_, _, name, key_id, seed = open(sys.argv[1]).read().strip().split("+", 4)
whole = sys.stdin.read()
text, mark, lines = whole.partition("\\n\\n\\u2014 ")
text = text + "\\n" if mark else whole
signature = Ed25519PrivateKey.from_private_bytes(base64.b64decode(seed)[1:]).sign(text.encode())
print(text + "\\n" + ("\\u2014 " + lines if mark else "") + "\\u2014 " + name + " " + base64.b64encode(bytes.fromhex(key_id) + signature).decode())
"""


def newest(server, kind="session.opened"):
    return [line for line in map(json.loads, run("log", "tail", "--count", "20", "--dir", server.dir).stdout.splitlines())
            if line.get("entry", line)["kind"] == kind][-1]


def test_nobody_is_signed_in_at_first(shared):
    here = Browser(shared).session()
    assert here == {"sign-in": {"url": shared.ready["console_url"], "here": True, "oidc": None}}
    elsewhere = Client(shared.evidence_url, None).call("GET", "/console-api/session").json()
    assert elsewhere["sign-in"] == {**here["sign-in"], "here": False}
    by_certificate = shared.client("treasury").call("GET", "/console-api/session").json()
    assert (by_certificate["party"], by_certificate["roles"], by_certificate["serves-subjects"]) == ("treasury", ["overseer"], False)
    assert "until" not in by_certificate


@pytest.mark.parametrize("order", ["suspend", "revoke"])
def test_an_order_ends_the_links_and_sessions_that_lead_around_it(tmp_path, order):
    one = Holdfast(tmp_path).start(adopt=False)
    try:
        one.adopt(edit=lambda text: text + "  suspend: {signed-by: overseer}\n")
        app, for_ana = one.client("app-us"), "/v1/subjects/ana/links"
        one.deposit(app, "ana")
        party, person, renewed, by_session, herself = (Browser(one) for _ in range(5))
        assert party.enter(link(app)).status == 200
        for browser, asker in ((person, app), (renewed, person), (by_session, party), (herself, one.subject_client("ana"))):
            assert browser.enter(link(asker, for_ana)).status == 200
        unused = link(app, for_ana)
        run(order, "app-us", "--key", tmp_path / "treasury.key", "--dir", one.dir)
        assert [each.call("GET", "/v1/subjects/ana/export").status for each in (person, renewed, by_session, herself)] == [401, 401, 401, 200]
        assert Browser(one).enter(unused).code == "console.link"
        assert party.call("POST", for_ana).code == {"suspend": "party.suspended", "revoke": "session.none"}[order]
        assert one.verify().returncode == 0
    finally:
        one.stop()


def test_a_party_signs_in_with_its_key(shared):
    browser = Browser(shared)
    answer = browser.call("POST", "/console-api/sign-in", answered(shared, browser), TEXT)
    assert answer.status == 200, answer.body
    said = answer.json()
    assert (said["party"], said["roles"]) == ("treasury", ["overseer"]) and said["until"]
    assert browser.session() == said
    entry = newest(shared)
    assert (entry["party"], entry["how"], entry["until"]) == ("treasury", "key", said["until"])
    status = browser.call("GET", "/v1/status")
    assert status.status == 200 and "agreement" in status.json()
    assert browser.call("POST", "/console-api/sign-out").status == 204
    assert not browser.cookies and "party" not in browser.session()


def test_only_the_party_s_own_key_signs_it_in_and_once(shared):
    browser = Browser(shared)
    wrong = browser.call("POST", "/console-api/sign-in", answered(shared, browser, key="bytedance"), TEXT)
    assert (wrong.status, wrong.code) == (403, "session.key")
    note = answered(shared, browser)
    assert browser.call("POST", "/console-api/sign-in", note, TEXT).status == 200
    again = Browser(shared).call("POST", "/console-api/sign-in", note, TEXT)
    assert (again.status, again.code) == (401, "session.challenge")
    forged = signed("Holdfast console: sign in\nparty: treasury\nuntil: 2099-01-01T00:00:00.000Z\nmac: AAAA\n", shared.folder / "treasury.key")
    assert Browser(shared).call("POST", "/console-api/sign-in", forged, TEXT).code == "session.challenge"
    for party, code in (("app-us", "session.party"), ("nobody", "session.party")):
        answer = browser.call("POST", "/console-api/challenge", json.dumps({"party": party}), JSON)
        assert (answer.status, answer.code) == (403, code), party


def test_a_link_signs_in_once(shared):
    url = link(shared.client("bytedance"))
    assert url.startswith(shared.ready["console_url"] + "#/enter/")
    browser = Browser(shared)
    assert browser.enter(url).json()["party"] == "bytedance"
    assert newest(shared)["how"] == "certificate"
    second = Browser(shared)
    stolen = second.enter(url)
    assert (stolen.status, stolen.code) == (404, "console.link") and not second.cookies
    assert second.enter("x#/enter/" + "A" * 43).code == "console.link"
    # A session's own link goes no further than the session.
    copy = Browser(shared)
    assert copy.enter(link(browser)).json()["until"][:19] <= browser.session()["until"][:19]


def test_a_person_sees_their_own_page_and_nobody_else_s(shared):
    app = shared.client("app-us")
    for subject in ("ana", "ben"):
        assert shared.deposit(app, subject).status == 201
    person = Browser(shared)
    said = person.enter(link(app, "/v1/subjects/ana/links")).json()
    assert said["subject"] == "ana" and "party" not in said
    entry = newest(shared)
    assert (entry["party"], entry["how"]) == ("app-us", "link") and '"ana"' not in json.dumps(entry)
    assert person.call("GET", "/v1/subjects/ana/export").json()["subject"] == "ana"
    assert person.call("GET", "/v1/subjects/ben/export").code == "caller.subject"
    assert person.call("POST", "/v1/subjects/ben/links").code == "caller.subject"
    assert person.call("GET", "/v1/status").status == 403
    assert app.call("POST", "/v1/subjects/nobody-known/links").status == 404
    refused = shared.client("bytedance").call("POST", "/v1/subjects/ana/links")
    assert (refused.status, refused.code) == (403, "caller.serves")
    # What a party sees here is what its flows give it, as with its certificate.
    operator = Browser(shared)
    operator.enter(link(shared.client("bytedance")))
    assert operator.call("GET", "/v1/subjects/ana/export").code == "caller.serves"
    assert operator.call("GET", "/v1/flows/account/subjects/ana").status == 403


def test_another_site_s_page_can_do_nothing(shared):
    """A browser sends cookies by itself, and never this header for another site's page."""
    browser = Browser(shared)
    browser.enter(link(shared.client("oracle")))
    for method, path in (("GET", "/v1/status"), ("GET", "/v1/agreement"), ("POST", "/v1/console/links"), ("DELETE", "/v1/subjects/ana")):
        answer = browser.call(method, path, own=False)
        assert (answer.status, answer.code) == (401, "session.none"), path
    assert "party" not in browser.session(own=False)
    for path, kind in (("sign-in", TEXT), ("enter", JSON), ("sign-out", {}), ("challenge", JSON)):
        answer = browser.call("POST", f"/console-api/{path}", "{}", {**kind, "Sec-Fetch-Site": "cross-site"}, own=False)
        assert (answer.status, answer.code) == (403, "session.header"), path
    asked = {"Origin": "http://elsewhere.example", "Access-Control-Request-Headers": "holdfast-console"}
    preflight = browser.call("OPTIONS", "/v1/status", headers=asked)
    assert preflight.status == 405 and not [name for name in preflight.headers if name.lower().startswith("access-control")]
    assert browser.session()["party"] == "oracle"


def test_head_tells_and_does_nothing(shared):
    browser = Browser(shared)
    browser.enter(link(shared.client("treasury")))
    assert browser.call("HEAD", "/console-api/session").status == 200
    assert browser.call("HEAD", "/v1/status").status == 405
    assert browser.call("HEAD", "/console-api/enter").status == 405


def test_the_address_has_the_pages_and_the_evidence_and_its_figures_are_for_who_is_signed_in(shared):
    browser = Browser(shared)
    page = browser.call("GET", "/", headers={"Accept": "text/html"})
    assert page.status == 200 and "default-src 'none'" in page.headers["Content-Security-Policy"]
    assert browser.call("GET", "/log/checkpoint").status == 200
    assert browser.call("GET", "/metrics").code == "session.none"
    assert Client(shared.evidence_url, None).call("POST", "/console-api/enter").status == 404


def test_who_signs_in_too_often_loses_the_oldest_session(shared):
    first, party = Browser(shared), shared.client("oracle")
    first.enter(link(party))
    for _ in range(16):
        assert "party" in first.session()
        assert Browser(shared).enter(link(party)).status == 200
    assert "party" not in first.session()
    assert first.call("GET", "/v1/status").code == "session.none"


@pytest.mark.skipif(not CHROMEDRIVER, reason="needs chromium-driver")
def test_a_browser_takes_the_session(shared, tmp_path):
    """Over plain HTTP on this machine too, where browsers are choosy about cookies."""
    window = Window(tmp_path)
    try:
        window.open(link(shared.client("treasury")))
        asked = "return fetch('/v1/status', {headers: arguments[0]}).then(answer => answer.status)"
        window.wait(lambda: window.run(asked, OWN) == 200, "the link should sign in")
        assert window.run(asked, {}) == 401
        assert window.run("return document.cookie") == "" and "enter" not in window.run("return location.hash")
        window.shows("treasury")
    finally:
        window.close()


def test_sessions_end_with_the_key_and_with_the_server(holdfast):
    by_key, by_certificate = Browser(holdfast), Browser(holdfast)
    assert by_key.call("POST", "/console-api/sign-in", answered(holdfast, by_key), TEXT).status == 200
    by_certificate.enter(link(holdfast.client("treasury")))
    person, app = Browser(holdfast), holdfast.client("app-us")
    holdfast.deposit(app, "ana")
    person.enter(link(app, "/v1/subjects/ana/links"))
    assert person.session()["subject"] == "ana"
    # The overseer takes another key, which the others and its old one agree to; app-us serves nobody any more.
    run("key", "new", "treasury", "-o", holdfast.folder / "other.key")
    other = run("key", "show", holdfast.folder / "other.key").stdout.strip().splitlines()[-1]
    text = holdfast.agreement(2).replace(holdfast.vkeys["treasury"], other).replace("served-by: [app-us, oracle]", "served-by: [oracle]")
    for key in ("bytedance", "oracle", "treasury"):
        text = signed(text, holdfast.folder / f"{key}.key")
    adopted = holdfast.client("oracle").call("POST", "/v1/agreement", text.encode(), TEXT)
    assert adopted.status == 201, adopted.body
    assert by_key.call("GET", "/v1/status").code == person.call("GET", "/v1/subjects/ana/export").code == "session.none"
    assert by_certificate.session()["party"] == "treasury"
    holdfast.stop()
    holdfast.start()
    after = Browser(holdfast)
    after.cookies = {f"holdfast-{after.client.port}": value for value in by_certificate.cookies.values()}
    assert after.call("GET", "/v1/status").code == "session.none"
    assert holdfast.verify().returncode == 0


def test_nobody_signs_in_before_an_agreement(tmp_path):
    one = Holdfast(tmp_path).start(adopt=False)
    try:
        answer = Browser(one).call("POST", "/console-api/challenge", '{"party": "treasury"}', JSON)
        assert (answer.status, answer.code) == (503, "agreement.none")
        assert one.client("oracle").call("POST", "/v1/console/links").code == "agreement.none"
    finally:
        one.stop()


def test_a_server_without_the_section_says_how(tmp_path):
    one = Holdfast(tmp_path)
    config = one.dir / "holdfast.yaml"
    config.write_text("\n".join(line for line in config.read_text().splitlines() if not line.startswith("console:")) + "\n")
    one.start()
    try:
        assert Client(one.evidence_url, None).call("GET", "/console-api/session").json() == {"sign-in": None}
        answer = one.client("oracle").call("POST", "/v1/console/links")
        assert (answer.status, answer.code) == (501, "session.off")
    finally:
        one.stop()


@pytest.mark.parametrize("section, said", [
    ("{listen: 0.0.0.0:0}", "config.value"),
    ("{listen: 127.0.0.1:0, url: http://console.example}", "config.value"),
    ("{listen: 127.0.0.1:0, url: https://console.example/path}", "config.value"),
    ("{listen: 127.0.0.1:0, tls: {certificate: a}}", "config.key.missing"),
])
def test_what_would_send_secrets_in_clear_is_no_configuration(tmp_path, section, said):
    run("init", tmp_path / "hf", "--console-listen", "off")
    with open(tmp_path / "hf/holdfast.yaml", "a") as config:
        config.write(f"console: {section}\n")
    assert f"[{said}]" in run("serve", "--dir", tmp_path / "hf", check=False).stderr


@pytest.fixture(scope="module")
def issuer():
    """oidc-provider from npm, on loopback: people log in as whoever they say."""
    home = install()
    shutil.copy(ROOT / "tests/node/openid-issuer.mjs", home)
    process = subprocess.Popen(["node", "openid-issuer.mjs"], cwd=home, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                               stderr=subprocess.DEVNULL, text=True)
    url = process.stdout.readline().strip()
    assert url.startswith("http://127.0.0.1:"), "the issuer did not start"

    def register(**client):
        process.stdin.write(json.dumps(client) + "\n")
        process.stdin.flush()
        while (said := process.stdout.readline()) != "ready\n":  # between what the provider says of itself
            assert said, "the issuer ended"
    yield url, register
    process.stdin.close()
    process.wait(timeout=HANG_SECONDS)
    process.stdout.close()


class NoRedirect(urllib.request.HTTPRedirectHandler):
    def redirect_request(self, *_):
        return None


def log_in(url, login, home):
    """Through the issuer's pages as a browser goes: by its forms, to where it sends the browser back."""
    opener, body = urllib.request.build_opener(urllib.request.HTTPCookieProcessor(), NoRedirect), None
    while not url.startswith(home):
        try:
            with opener.open(url, body, timeout=HANG_SECONDS) as answer:
                page = answer.read().decode()
        except urllib.error.HTTPError as error:
            assert error.code in (302, 303), error.read()[:500]
            url, body = urllib.parse.urljoin(url, error.headers["Location"]), None
            continue
        url = urllib.parse.urljoin(url, html.unescape(re.search(r'<form[^>]*action="([^"]+)"', page)[1]))
        prompt = re.search(r'name="prompt" value="(\w+)"', page)[1]
        body = urllib.parse.urlencode({"prompt": prompt, "login": login, "password": "any"}).encode()
    return "/" + url.removeprefix(home)


@pytest.fixture(scope="module")
def with_issuer(tmp_path_factory, issuer):
    one = Holdfast(tmp_path_factory.mktemp("openid"))
    config = one.dir / "holdfast.yaml"
    secret = one.dir / "keys/openid.secret"
    secret.write_text("a secret: of + and %\n")
    secret.chmod(0o600)
    section = ('console: {listen: "127.0.0.1:0", sign-in: '
               f'{{issuer: "{issuer[0]}", client-id: holdfast console, client-secret: {secret}, name: The App}}}}')
    config.write_text(re.sub(r"(?m)^console: .*$", lambda _: section, config.read_text()))
    one.start()
    assert one.deposit(one.client("app-us"), "ana").status == 201
    yield one
    one.stop()


@pytest.mark.parametrize("algorithm", ["RS256", "ES256"])
def test_a_person_signs_in_by_openid_connect(with_issuer, issuer, algorithm):
    one, home = with_issuer, with_issuer.ready["console_url"]
    issuer[1](redirect=home + "console-api/oidc/back", algorithm=algorithm)
    person = Browser(one)
    assert person.session()["sign-in"]["oidc"] == {"name": "The App"}
    set_out = person.call("GET", "/console-api/oidc", own=False)
    assert set_out.status == 302, set_out.body
    assert "code_challenge_method=S256" in set_out.headers["Location"] and set_out.headers["Location"].startswith(issuer[0])
    back = log_in(set_out.headers["Location"], "ana", home)

    other = Browser(one).call("GET", back, own=False)  # somebody who is sent another's way back
    assert other.headers["Location"] == "/#/sign-in?failed=openid.state" and len(other.headers.get_all("Set-Cookie")) == 1
    arrived = person.call("GET", back, own=False)
    assert (arrived.status, arrived.headers["Location"]) == (302, "/#/my-data")
    assert person.session()["subject"] == "ana"
    assert (newest(one)["party"], newest(one)["how"]) == ("subject", "openid")
    assert person.call("GET", "/v1/subjects/ana/export").status == 200

    stranger = Browser(one)
    way = log_in(stranger.call("GET", "/console-api/oidc", own=False).headers["Location"], "not known here", home)
    assert stranger.call("GET", way, own=False).headers["Location"] == "/#/sign-in?failed=vault.subject.unknown"
    # Who says no at the issuer comes back with that.
    state = urllib.parse.parse_qs(urllib.parse.urlsplit(stranger.call("GET", "/console-api/oidc", own=False).headers["Location"]).query)["state"][0]
    refused = stranger.call("GET", f"/console-api/oidc/back?error=access_denied&state={state}", own=False)
    assert refused.headers["Location"] == "/#/sign-in?failed=openid.refused"
    assert one.verify().returncode == 0


def test_an_issuer_that_is_away_is_told(tmp_path):
    one = Holdfast(tmp_path)
    config = one.dir / "holdfast.yaml"
    with socket.socket() as nobody:  # bound, and not listening
        nobody.bind(("127.0.0.1", 0))
        section = f'console: {{listen: "127.0.0.1:0", sign-in: {{issuer: "http://127.0.0.1:{nobody.getsockname()[1]}", client-id: x}}}}'
        config.write_text(re.sub(r"(?m)^console: .*$", lambda _: section, config.read_text()))
        one.start()
        try:
            answer = Browser(one).call("GET", "/console-api/oidc", own=False)
            assert (answer.status, answer.headers["Location"]) == (302, "/#/sign-in?failed=openid.issuer")
        finally:
            one.stop()
    assert "openid.issuer" in (one.folder / "server.log").read_text()
