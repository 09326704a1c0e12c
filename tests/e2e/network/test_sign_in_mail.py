"""Sign-in by a mailed code, through a real SMTP server. mail_codes_test.cc has the lifetimes and limits."""
import errno
import hashlib
import json

import pytest
from holdfast import RECREATE, ROOT, Holdfast, run
from mail_rig import Mailbox
from mailed_codes import JSON, RELAY, Visitor, code_in, configure, serving, set_address, with_codes
from oversight import test_staff as staff
from worlds.pair import campaign


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with serving(tmp_path_factory.mktemp("codes")) as server:
        yield server
        assert server.mailbox.taken == len(server.mailbox.mails), "a mail left that no test expected"
        assert "GOOD" in server.verify("--dir", server.dir, "--as", "treasury", check=True).stdout
    logged = (server.folder / "server.log").read_text()
    assert "example.org" not in logged.lower() and not [mail for mail in server.mailbox.mails if code_in(mail) in logged]


def person(site, name, verified=True):
    set_address(site.client("app-us"), name, f"{name}@example.org", verified)
    return Visitor(site, f"{name}@example.org")


def session_and_code(site, name):
    """A signed-in browser, and a function that enters a pending code in another one."""
    other = Visitor(site, f"{name}@example.org")
    code = other.receive_code(site.mailbox)
    return Visitor(site, other.address).sign_in(site.mailbox), lambda: other.enter_code(code)


def assert_gets_no_mail(site, visitor):
    """No mail leaves for an entry that names nobody."""
    auditor = site.client("treasury")
    auditor.call("GET", "/v1/status")
    first = int(auditor.call("GET", "/log/checkpoint").body.split()[1])
    assert visitor.request_code().status == 202

    def new_entries():
        last = int(auditor.call("GET", "/log/checkpoint").body.split()[1])
        return [index for index in range(first, last) if auditor.call("GET", f"/v1/entries/{index}").json()["kind"] == "sign-in.mailed"]

    site.wait_for(new_entries)
    assert auditor.call("GET", f"/v1/entries/{new_entries()[0]}/private").json()["subject"] == "A" * 22


def test_only_accounts_that_verified_an_address_count(site):
    app, visitor = site.client("app-us"), person(site, "uwe", verified=False)
    set_address(app, "uwe-2", "Uwe@example.org")
    visitor.sign_in(site.mailbox)
    assert [visitor.call("GET", f"/v1/subjects/{name}/export").status for name in ("uwe", "uwe-2")] == [403, 200]
    assert_gets_no_mail(site, person(site, "uwe"))


def test_a_person_signs_in_once_in_the_browser_that_asked(site):
    set_address(site.client("app-us"), "zoe", "Zoe.K@Example.org")
    phone, other = Visitor(site, " zoe.k @EXAMPLE.org "), Visitor(site, "Zoe.K@Example.org")
    assert phone.session()["sign-in"]["mail"] and phone.request_code("fr").json() == {"seconds": 900}
    mail = site.mailbox.next()
    assert mail.recipients == ["Zoe.K@Example.org"] and mail["Subject"] == "Votre code de connexion à Mes données"
    assert site.ready["console_url"] in mail.text
    code = code_in(mail)
    assert other.enter_code(code).code == "sign-in.expired" and phone.enter_code("0000-0000").code == "sign-in.code"
    assert phone.enter_code(code.lower().replace("-", " ")).json()["subject"] == "zoe"
    assert phone.enter_code(code).code == "sign-in.expired"

    export = phone.call("GET", "/v1/subjects/zoe/export").json()
    assert [(each["to"], each["channel"], each["gives"], each["abroad"], each["times"]) for each in export["recipients"]] == [
        (RELAY, "sign-in-mail", {"login": {"address": "clear"}}, True, 1)]
    assert {each["to"] for each in export["channels"] if each["channel"] == "mailed-code"} == {RELAY, "app-us"}
    assert phone.call("GET", "/v1/subjects/ana/export").status == 403


def test_malformed_requests_are_refused(site):
    for address in ("", "ana", "ana@example.org, ben@example.org", "ana@example.org\r\nBcc: ben@example.org"):
        assert Visitor(site, address).request_code().code == "sign-in.address", address
    visitor = Visitor(site, "")
    for path in ("/console-api/mail", "/console-api/mail/code"):
        assert visitor.call("POST", path, '{"address": 1}', JSON).code == "request.json"
        assert visitor.call("POST", path, "{}", JSON, own=False).code == "session.header"
        assert site.client("app-us").call("POST", path, "{}", JSON).status == 404


def test_a_restricted_person_can_lift_the_restriction_and_erase_themselves(site):
    person(site, "rita")
    assert site.client("app-us").call("PUT", "/v1/subjects/rita/restriction").status < 300
    session, enter = session_and_code(site, "rita")
    assert session.call("DELETE", "/v1/subjects/rita/restriction").status < 300
    assert session.call("DELETE", "/v1/subjects/rita").status < 300
    assert session.session()["subject"] == "rita" and enter().code == "sign-in.expired"
    assert_gets_no_mail(site, session)
    site.deposit(site.client("app-us"), "rita", RECREATE)
    person(site, "rita")
    assert "subject" not in session.session()


@pytest.mark.parametrize("name, address, verified", [("mo", "new@example.org", True), ("una", "una@example.org", False)])
def test_a_changed_address_or_mark_ends_codes_and_sessions(site, name, address, verified):
    person(site, name)
    session, enter = session_and_code(site, name)
    set_address(site.client("app-us"), name, address, verified)
    assert "subject" not in session.session() and enter().code == "sign-in.expired"
    assert_gets_no_mail(site, session)


@pytest.mark.parametrize("party", [RELAY, "app-us"])
def test_a_suspension_ends_codes_sessions_and_their_links_for_good(site, party):
    name = f"before-{party}"
    person(site, name)
    session, enter = session_and_code(site, name)
    link = session.call("POST", f"/v1/subjects/{name}/export/link").json()["path"]
    stranger = Visitor(site, "stranger@example.org")
    assert stranger.call("GET", link).status == 200
    run("suspend", party, "--key", site.folder / "treasury.key", "--dir", site.dir)
    refusals = [each.request_code() for each in (stranger, Visitor(site, session.address))]
    run("resume", party, "--key", site.folder / "treasury.key", "--dir", site.dir)
    assert refusals[0].code == "party.suspended" and refusals[0].body == refusals[1].body
    assert "subject" not in session.session() and enter().code == "sign-in.expired" and stranger.call("GET", link).status == 404
    session.sign_in(site.mailbox)


def test_only_the_trustee_sees_a_failed_delivery(site):
    def metrics(party="oracle"):
        return site.client(party).call("GET", "/metrics").body.decode()

    visitor, site.mailbox.reply = person(site, "fay"), "550 fay@example.org is unknown"
    assert visitor.request_code().status == 202
    site.wait_for(lambda: 'holdfast_sign_in_mails_total{result="failed"} 1' in metrics())
    site.mailbox.reply = None
    assert "sign_in_mails" not in metrics(None) + metrics("bytedance")
    staff.delegate(site, powers="read", party="oracle")
    assert b"sign_in_mails" not in staff.sign_in(site, "oracle").call("GET", "/metrics").body
    site.wait_for(lambda: "sign-in.mail.failed" in (site.folder / "server.log").read_text())
    assert "failures since the start or the last mail: 1" in run("doctor", "--dir", site.dir, check=False).stdout
    visitor.sign_in(site.mailbox)
    site.wait_for(lambda: "holdfast_sign_in_mails_failing 0" in metrics())


def test_a_time_is_a_mark_and_a_new_version_or_a_restart_ends_all(tmp_path):
    with serving(tmp_path, mark="time") as site:
        for name, mark in (("null", None), ("epoch", "1970-01-01T00:00:00Z")):
            assert_gets_no_mail(site, person(site, name, mark))
        person(site, "tim", "2026-01-01T00:00:00Z")
        session, enter = session_and_code(site, "tim")
        counts = [json.loads(site.report("--json", *who))["disclosures"][0]["from"]["entries"]
                  for who in ((), ("--dir", site.dir, "--as", "treasury"))]
        assert counts == [4, 2]
        site.adopt(2, edit=lambda text: with_codes(text, site.mailbox.port, mark="time"))
        assert "subject" not in session.session() and enter().code == "sign-in.expired"

        code = session.receive_code(site.mailbox)
        assert Visitor(site, "pending@example.org").request_code().status == 202 and site.stop() == 0
        again = Visitor(site.start(adopt=False), session.address)
        again.cookies = {f"holdfast-{again.client.port}-mail": session.cookies[f"holdfast-{session.client.port}-mail"]}
        assert again.enter_code(code).code == "sign-in.expired"
        site.adopt(3)
        assert again.request_code().code == "sign-in.undeclared" and "mail" not in again.session()["sign-in"]


def test_no_mail_leaves_unless_its_entry_is_on_disk(tmp_path):
    for name in ("original", "copy"):
        (tmp_path / name).mkdir()
    with Mailbox(tmp_path) as mailbox:
        server = campaign.Server(Holdfast(tmp_path / "original"), tmp_path / "copy")
        configure(server, mailbox)
        try:
            server.start().adopt(edit=lambda text: with_codes(text, mailbox.port))
            visitor = person(server, "ana").sign_in(mailbox)
            assert server.client("oracle").call("GET", "/log/checkpoint").status == 200
            server.control.arm(campaign.SYNC, 1, campaign.FAIL_FOREVER, errno.EIO)
            assert visitor.request_code().status == 202
            server.wait_for(lambda: "sign-in.mail.failed" in (server.folder / "server.log").read_text() or len(mailbox.mails) > 1)
            assert len(mailbox.mails) == 1
        finally:
            server.kill()


def test_the_analysis_shows_who_can_sign_in(site, tmp_path):
    def agreement(*words):
        done = run("agreement", *words, check=False)
        return " ".join((done.stdout + done.stderr).split())

    granted, changed = site.folder / "agreement-1.yaml", tmp_path / "changed.yaml"
    answer = agreement("ask", "why can IE learn user.government_id", granted)
    assert answer.startswith("Yes") and "because it carries their sign-in codes" in answer
    assert "carrying sign-in mail" in agreement("ask", f"what can {RELAY} learn", granted)
    assert "because it writes login.address" in agreement("show", granted)
    assert "because its workload 'gitea' writes account.email" in agreement("show", ROOT / "examples/gitea/agreement.yaml")
    changed.write_text(with_codes(site.agreement(2), 25))
    assert "receives login.address at 127.0.0.1, port 25," in agreement("diff", granted, changed)
    changed.write_text(with_codes(site.agreement(), 25, writer="bytedance"))
    assert "because it writes login.address, to which sign-in codes go, and so can learn profile.name" in agreement("check", changed)
    for pack, version in (("us-28cfr202", 1), ("us-28cfr202@3", 3)):
        digest = hashlib.sha256((ROOT / f"rules/{pack}.yaml").read_bytes()).hexdigest()
        text = with_codes(site.agreement(), 25).replace("country: IE", "country: RU")
        changed.write_text(f"{text}under: [{{rules: us-28cfr202@{version}, sha256: {digest}}}]\n")
        findings = agreement("check", changed, "--rules", ROOT / "rules")
        assert f"'{RELAY}' receives login.address" in findings and "agreement.rules.broken" in findings
