"""The configurations of docs/operate/sign-in.md against mocks of their providers, and what a wrong one does."""
import concurrent.futures
import contextlib
import html
import json
import re
import time
import urllib.parse

import pytest
import yaml
from cryptography.hazmat.primitives import serialization

from holdfast import ROOT, Client, Holdfast, run
from issuers import Apple, Entra, Google, Keycloak
from test_sign_in import Browser, link
from webdriver import CHROMEDRIVER, Browser as Window

HEADINGS = {Google: "Google", Entra: "Microsoft Entra ID", Apple: "Apple", Keycloak: "Keycloak"}
IN, UNVERIFIED = "/#/my-data", "/#/sign-in?failed=openid.claim"


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    one = Holdfast(tmp_path_factory.mktemp("providers")).start()
    assert one.deposit(one.client("app-us"), "ana").status == 201
    one.stop()
    return one


def configure(server, section):
    config = server.dir / "holdfast.yaml"
    line = "console: " + json.dumps({"listen": "127.0.0.1:0", "sign-in": section})
    config.write_text(re.sub(r"(?m)^console: .*$", lambda _: line, config.read_text()))
    (server.folder / "server.log").write_text("")


@contextlib.contextmanager
def serving(server, provider, secret=None, **changes):
    """Runs the server with the manual's configuration. Only the issuer's host is replaced."""
    page = (ROOT / "docs/operate/sign-in.md").read_text().split(f"\n### {HEADINGS[provider]}\n")[1]
    section = yaml.safe_load(page.split("```")[1].removeprefix("yaml"))["sign-in"]
    issuer = provider(urllib.parse.urlsplit(section["issuer"]).path, section["client-id"])
    file = server.dir / section.get("client-secret", section.get("client-key"))
    if provider is Apple:
        file.write_bytes(Apple.client_key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()))
    else:
        file.write_bytes(f"\ufeff{secret or issuer.secret}\r\n".encode())  # as an editor on Windows saves it
    file.chmod(0o600)
    configure(server, {**section, "issuer": issuer.url, **changes})
    try:
        server.start(adopt=False)
        yield issuer
    finally:
        issuer.close()
        server.stop()


def way_back(person, issuer):
    """Visits the issuer, and returns the path at which the browser comes back by GET."""
    there = person.call("GET", "/console-api/oidc", own=False).headers["Location"]
    answer = Client(issuer.home, None).call("GET", there.removeprefix(issuer.home))
    if answer.status == 302:
        return "/" + answer.headers["Location"].split("/", 3)[3]
    fields = {name: html.unescape(value) for name, value in re.findall(r'name="(\w+)" value="([^"]*)"', answer.body.decode())}
    posted = person.client.call("POST", "/console-api/oidc/back", urllib.parse.urlencode(fields),  # cross-site, so without cookies
                                {"Content-Type": "application/x-www-form-urlencoded", "Sec-Fetch-Site": "cross-site"})
    assert posted.status == 303 and "Set-Cookie" not in posted.headers and "unsigned" not in posted.headers["Location"]
    return posted.headers["Location"]


def sign_in(server, issuer, **user):
    issuer.user, person = user, Browser(server)
    page = person.call("GET", way_back(person, issuer), own=False).headers["Location"]
    assert person.call("GET", "/v1/subjects/ana/export").status == (200 if page == IN else 401)
    return page


def logged(server, level):
    lines = [json.loads(line) for line in (server.folder / "server.log").read_text().splitlines() if line.startswith("{")]
    return "\n".join(line["what"] for line in lines if line["level"] == level and line.get("event", "").startswith("openid."))


@pytest.mark.parametrize("provider, claim", [(Google, "sub"), (Entra, "oid"), (Apple, "sub"), (Keycloak, "sub")])
def test_the_documented_configuration_signs_in(server, provider, claim):
    with serving(server, provider) as issuer:
        assert sign_in(server, issuer, **{claim: "ana"}) == IN
        assert sign_in(server, issuer, **{claim: "ben"}, preferred_username="ana") == "/#/sign-in?failed=vault.subject.unknown"
        stolen = way_back(Browser(server), issuer)
        assert Browser(server).call("GET", stolen, own=False).headers["Location"] == "/#/sign-in?failed=openid.state"
        assert logged(server, "warn") == logged(server, "error") == ""


@pytest.mark.parametrize("provider, claim, proof, yes, no", [
    (Google, "email", "email_verified", True, False), (Apple, "email", "email_verified", "true", "false"),
    (Entra, "email", "xms_edov", True, False), (Keycloak, "phone_number", "phone_number_verified", True, False)])
def test_an_address_or_number_counts_only_when_verified(server, provider, claim, proof, yes, no):
    with serving(server, provider, subject=claim) as issuer:
        assert [sign_in(server, issuer, **{claim: "ana"}, **said) for said in ({proof: yes}, {proof: no}, {})] == [IN, UNVERIFIED, UNVERIFIED]
        assert f"{claim}_verified" in logged(server, "warn")


def test_a_custom_claim_comes_with_its_scope(server):
    with serving(server, Keycloak, subject="app_user_id", scope="openid app-id") as issuer:
        assert sign_in(server, issuer, app_user_id="ana") == IN
        assert "users cannot set it" in logged(server, "warn")


def test_a_claim_that_users_set_turns_only_this_sign_in_off(server):
    with serving(server, Keycloak, subject="preferred_username"):
        assert "set 'subject' to sub" in logged(server, "error")
        person = Browser(server)
        assert person.call("GET", "/console-api/oidc", own=False).headers["Location"] == "/#/sign-in?failed=openid.subject"
        assert person.enter(link(server.client("app-us"), "/v1/subjects/ana/links")).json()["subject"] == "ana"


@pytest.mark.parametrize("provider, wrong", [(Entra, {"secret": "mistyped"}), (Keycloak, {"secret": "mistyped"}), (Apple, {"team-id": "OTHER"})])
def test_wrong_credentials_are_logged_without_the_secret(server, provider, wrong):
    with serving(server, provider, **wrong) as issuer:
        assert sign_in(server, issuer, sub="ana", oid="ana") == "/#/sign-in?failed=openid.code"
        assert provider.wrong_client[1] in logged(server, "error") and "'client-secret'" in logged(server, "error")
        assert not re.search("mistyped|eyJ", (server.folder / "server.log").read_text())


@pytest.mark.parametrize("keys, said", [
    ({"scope": "profile"}, "config.value"), ({"response-mode": "fragment"}, "config.value"), ({"client-key": "k"}, "config.key.missing"),
    ({"client-key": "keys/log.key", "key-id": "k", "team-id": "t"}, "openid.client-key")])
def test_a_wrong_section_is_explained(server, keys, said):
    configure(server, {"issuer": "http://127.0.0.1:1", "client-id": "x", **keys})
    assert f"[{said}]" in run("serve", "--dir", server.dir, check=False).stderr


def test_a_discovery_document_that_hangs_queues_nobody(server):
    def set_out(_):
        return Browser(server).call("GET", "/console-api/oidc", own=False).headers["Location"]

    with serving(server, Google) as issuer, concurrent.futures.ThreadPoolExecutor(8) as pool:
        issuer.stalls, begun = True, time.monotonic()
        waiting = [pool.submit(set_out, n) for n in range(8)]
        server.wait_for(lambda: len(issuer.stalled) == 8)
        issuer.stalls = False
        assert sign_in(server, issuer, sub="ana") == IN and not any(each.done() for each in waiting)
        assert {each.result() for each in waiting} == {"/#/sign-in?failed=openid.issuer"}
        assert time.monotonic() - begun < 10, "they share the five seconds"


@pytest.mark.skipif(not CHROMEDRIVER, reason="needs chromium-driver")
def test_a_browser_keeps_its_state_through_a_cross_site_post(server, tmp_path):
    with serving(server, Apple) as issuer, contextlib.closing(Window(tmp_path)) as window:
        issuer.user = {"sub": "ana"}
        window.open(server.ready["console_url"] + "console-api/oidc")
        window.wait(lambda: window.run("return location.hash") == "#/my-data", "the form should sign in")
        assert window.run("return fetch('/v1/subjects/ana/export', {headers: {'Holdfast-Console': '1'}}).then(answer => answer.status)") == 200
