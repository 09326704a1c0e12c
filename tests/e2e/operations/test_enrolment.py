"""Invitations, signing requests, renewals, and the errors for a key of the wrong kind."""
import base64
import concurrent.futures
import hashlib
import json
import os
import re
import shutil
import signal
import textwrap
import time

import pytest

from enrolling import P256, enrolment_body, invitation_members, invite, openssl, signing_request, turn_on_enrolment
from holdfast import SIGNERS, Holdfast, run
from workload_api import with_workload

JSON = {"Content-Type": "application/json"}
RENEWAL = "/v1/certificate/renewal"


def start(folder, adopt=True, more=""):
    """Its port stays the same after a restart, as profiles need."""
    one = Holdfast(folder)
    turn_on_enrolment(one, more)
    return one.keep_port().start(adopt=adopt)


@pytest.fixture
def server(tmp_path):
    one = start(tmp_path)
    yield one
    one.stop()


@pytest.fixture(scope="module")
def common(tmp_path_factory):
    """For the tests that give no orders."""
    one = start(tmp_path_factory.mktemp("enrolment"))
    yield one
    one.stop()


def result(*arguments, **options):
    return json.loads(run(*arguments, "--json", **options).stdout)


def failure(*arguments, **options):
    done = run(*arguments, "--json", check=False, **options)
    assert done.returncode != 0, done.stdout
    return json.loads(done.stderr.splitlines()[-1])["error"]


def enrolled(one, party, directory, *options):
    return result("enrol", invite(one, party, *options), "--dir", directory)


def order(one, *words):
    return run(*words, "--key", one.folder / "oracle.key", "--dir", one.dir)


def may_call(profile):
    return run("agreement", "proposals", "--dir", profile, check=False).returncode == 0


def test_a_party_enrols_with_one_command_and_needs_no_flags_afterwards(common, tmp_path):
    # Only Holdfast's own settings are dropped, so that a preloaded clock or slow disk still applies.
    inherited = {name: value for name, value in os.environ.items() if not name.startswith(("HOLDFAST_", "XDG_"))}
    home = {"env": {**inherited, "HOME": str(tmp_path)}, "cwd": tmp_path}
    invitation = invite(common, "bytedance")
    quoted = "Hello,\r\n" + textwrap.indent(invitation.read_text(), "> ").replace("\n", "\r\n")
    made = result("enrol", "-", input=quoted, **home)
    profile = tmp_path / ".config/holdfast"
    assert sorted(str(path.relative_to(profile)) for path in profile.rglob("*") if path.is_file()) == [
        "clients/bytedance.crt", "clients/bytedance.tls.key", "keys/agreement.signed", "keys/log.vkey", "profile.json",
        "signing/bytedance.signing.key", "tls/ca.crt"]
    stored = (common.dir / "parties/bytedance.vkey").read_text()
    assert stored == run("key", "show", made["signing_key"]).stdout
    assert hashlib.sha256(stored.encode()).hexdigest().startswith(made["fingerprint"].replace(" ", ""))
    assert made["fingerprint"] in run("invite", "--list", "--dir", common.dir).stdout

    assert "bytedance.crt, until" in run("doctor", **home).stdout
    common.deposit(common.client("app-us"), "u-1")
    assert result("get", "support", "u-1", **home)["data"]["profile"]["zip"] == "941"
    on_the_server = b"".join(path.read_bytes() for path in [*common.dir.rglob("*"), common.folder / "server.log"]
                             if path.is_file() and not path.is_relative_to(common.dir / "data"))
    for key in (profile / "clients/bytedance.tls.key", profile / "signing/bytedance.signing.key"):
        assert key.stat().st_mode & 0o077 == 0 and max(key.read_bytes().splitlines(), key=len) not in on_the_server
    assert invitation_members(invitation)["secret"].encode() not in on_the_server

    # The profile was not named, so its CA does not replace the system's for another address.
    assert json.loads((profile / "profile.json").read_text())["server"] == common.url.replace("127.0.0.1", "localhost")
    assert failure("log", "tail", "--log", common.url + "/log", **home)["code"] == "http.tls.untrusted"

    assert failure("enrol", invitation, **home)["code"] == "invitation.used"
    assert failure("enrol", invite(common, "treasury"), **home)["code"] == "cli.enrol.directory"
    old_key = (profile / "clients/bytedance.tls.key").read_text()
    assert result("enrol", invite(common, "bytedance"), **home)["fingerprint"] == made["fingerprint"]
    assert (profile / "clients/bytedance.tls.key").read_text() != old_key and may_call(profile)


def test_an_invitation_works_once_among_concurrent_callers_and_after_a_crash(server, tmp_path):
    invitation = invite(server, "app-us", "--no-signing-key")
    bodies = [enrolment_body(invitation) for _ in range(8)]

    def send(body):
        return server.client().call("POST", "/v1/enrolments", body, JSON)

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        responses = list(pool.map(send, bodies))
    assert sorted(each.status for each in responses) == [201] + [409] * 7
    (winner,) = (index for index, each in enumerate(responses) if each.status == 201)
    server.kill()
    (server.dir / "parties/app-us.crt").unlink()
    server.start()
    assert send(bodies[winner]).json() == responses[winner].json()
    assert (server.dir / "parties/app-us.crt").read_text() == responses[winner].json()["certificate"]
    refused = failure("enrol", invitation, "--dir", tmp_path / "late")
    assert refused["code"] == "invitation.used" and responses[winner].json()["fingerprint"] in refused["detail"]
    assert not list((tmp_path / "late").iterdir())


def test_an_interrupted_enrolment_resumes_with_the_same_keys(common, tmp_path):
    invitation, profile = invite(common, "lab"), tmp_path / "profile"
    profile.mkdir()
    (profile / "keys").write_text("in the way of saving the profile")
    assert failure("enrol", invitation, "--dir", profile)["code"] == "file.io"
    recorded = (common.dir / "parties/lab.vkey").read_text()
    (profile / "keys").unlink()
    assert run("key", "show", result("enrol", invitation, "--dir", profile)["signing_key"]).stdout == recorded


def test_expired_cancelled_and_damaged_invitations_are_refused(common, tmp_path):
    def refusal(invitation):
        return failure("enrol", invitation, "--dir", tmp_path / "profile")["code"]

    replaced, cancelled = invite(common, "late"), invite(common, "late")
    run("invite", "late", "--cancel", "--dir", common.dir)
    assert refusal(replaced) == refusal(cancelled) == "invitation.cancelled"
    expired = invite(common, "late", "--expires", "15m")
    members = invitation_members(expired)
    assert 0 < members["expires"] / 1000 - time.time() <= 900
    record = common.dir / "invitations" / (hashlib.sha256(base64.urlsafe_b64decode(members["secret"] + "=")).hexdigest() + ".json")
    record.write_text(json.dumps({**json.loads(record.read_text()), "expires": members["expires"] - 900_000}))
    assert refusal(expired) == "invitation.expired"
    record.unlink()
    assert refusal(expired) == "invitation.unknown"
    lines = expired.read_text().splitlines(keepends=True)
    expired.write_text("".join(lines[:5] + lines[6:]))
    assert refusal(expired) == "invitation.malformed"
    for wrong in (("--expires", "31d"), ("--expires", "0m"), ("--server", "https://unnamed.example"), ("--server", "http://localhost")):
        assert run("invite", "late", "--dir", common.dir, *wrong, check=False).returncode == 2


def test_an_invitation_pins_its_authority_and_is_off_by_default(common, tmp_path):
    other = Holdfast(tmp_path)
    assert failure("invite", "lab", "--dir", other.dir)["code"] == "cli.invite.off"
    other.start(adopt=False)
    try:
        invitation = invite(common, "lab", "--server", other.url)
        assert failure("enrol", invitation, "--dir", tmp_path / "profile")["code"] == "http.tls.untrusted"
        assert other.client().call("POST", "/v1/enrolments", enrolment_body(invitation), JSON).code == "enrolment.off"
        assert failure("key", "renew", "--dir", other.dir, "--as", "app-us")["code"] == "enrolment.off"
    finally:
        other.stop()


def test_a_refused_request_leaves_the_invitation_open(common, tmp_path):
    invitation = invite(common, "treasury")
    borrowed = {"signing-key": common.vkeys["treasury"], "signature": "A" * 86}
    for more, code in (({}, "enrolment.signing-key"), (borrowed, "enrolment.signing-key"), ({"party": "oracle"}, "enrolment.malformed")):
        assert common.client().call("POST", "/v1/enrolments", enrolment_body(invitation, **more), JSON).code == code
    (common.dir / "tls/ca.key").rename(tmp_path / "ca.key")
    try:
        refused = failure("enrol", invitation, "--dir", tmp_path / "profile", "--signing-key", common.folder / "treasury.key")
        assert refused["code"] == "enrolment.unavailable" and "ca.key" not in str(refused)
    finally:
        (tmp_path / "ca.key").rename(common.dir / "tls/ca.key")
    run("enrol", invitation, "--dir", tmp_path / "profile", "--signing-key", common.folder / "treasury.key")
    assert (common.dir / "parties/treasury.vkey").read_text().strip() == common.vkeys["treasury"]
    run("suspend", "app-us", "--agreement", "us-users", "-o", tmp_path / "order", "--dir", tmp_path / "profile")
    assert "— treasury " in (tmp_path / "order").read_text()


def test_a_revocation_covers_every_renewal_and_open_invitations(server, tmp_path):
    for revoked in range(3):
        generations = [tmp_path / f"{revoked}-{each}" for each in range(3)]
        enrolled(server, "app-us", generations[0], "--no-signing-key")
        for before, after in zip(generations, generations[1:]):
            shutil.copytree(before, after)
            assert result("key", "renew", "--force", "--dir", after)["renewed"]
        serials = [openssl("x509", "-noout", "-serial", "-in", each / "clients/app-us.crt").decode().strip()[7:] for each in generations]
        assert len(set(serials)) == 3 and all(map(may_call, generations))
        assert "is mistyped" in order(server, "revoke", "--certificate", serials[revoked][:-1]).stderr
        assert "is mistyped" not in order(server, "revoke", "--certificate", serials[revoked]).stderr
        assert not any(map(may_call, generations))

    shutil.copy(server.dir / "clients/app-us.crt", tmp_path / "original.crt")
    server.cli("key", "renew", "--force")
    order(server, "revoke", "--certificate", tmp_path / "original.crt")
    assert failure("key", "renew", "--force", "--dir", server.dir, "--as", "app-us")["code"] == "http.tls.refused"

    # The order is signed first and delivered after a renewal.
    enrolled(server, "app-us", tmp_path / "stolen", "--no-signing-key")
    pending = invite(server, "app-us", "--no-signing-key")
    order(server, "revoke", "app-us", "-o", tmp_path / "order")
    run("key", "renew", "--force", "--dir", tmp_path / "stolen")
    run("revoke", "--order", tmp_path / "order", "--dir", server.dir)
    assert not may_call(tmp_path / "stolen")
    assert failure("enrol", pending, "--dir", tmp_path / "new")["code"] == "invitation.revoked"
    enrolled(server, "app-us", tmp_path / "new", "--no-signing-key")
    assert may_call(tmp_path / "new")


def test_suspended_unknown_and_confined_callers_get_no_certificate(server, tmp_path):
    enrolled(server, "stranger", tmp_path / "stranger")
    assert failure("key", "renew", "--force", "--dir", tmp_path / "stranger")["code"] == "caller.party"
    assert server.subject_client("u-1").call("POST", RENEWAL).code == "caller.party"

    enrolled(server, "site-us", tmp_path / "gateway", "--gateway")
    server.adopt(2, edit=with_workload)
    assert failure("enrol", invite(server, "site-us"), "--dir", tmp_path / "site")["code"] == "caller.confined"
    assert result("key", "renew", "--force", "--dir", tmp_path / "gateway")["renewed"]
    shutil.copy(tmp_path / "gateway/clients/gateway-site-us.crt", server.dir / "clients")
    shutil.copy(tmp_path / "gateway/clients/gateway-site-us.tls.key", server.dir / "clients/gateway-site-us.key")
    assert server.client("gateway-site-us").call("POST", RENEWAL).code == "caller.workload"

    order(server, "suspend", "bytedance")
    assert failure("key", "renew", "--force", "--dir", server.dir, "--as", "bytedance")["code"] == "party.suspended"
    assert failure("enrol", invite(server, "bytedance"), "--dir", tmp_path / "suspended")["code"] == "party.suspended"
    assert server.verify().returncode == 0


def test_renewal_waits_until_it_is_due_and_follows_a_new_authority(server, tmp_path):
    profile = tmp_path / "profile"
    made = enrolled(server, "app-us", profile, "--no-signing-key", "--days", "30")
    assert result("key", "renew", "--dir", profile) == {"certificate": made["certificate"], "renewed": False, "expires": made["expires"]}

    # A certificate of 30 days, of which 25 have passed.
    (tmp_path / "index").touch()
    (tmp_path / "ca.cnf").write_text(f"[ca]\ndefault_ca=d\n[d]\ndatabase={tmp_path}/index\nnew_certs_dir={tmp_path}\nrand_serial=yes\n"
                                     "default_md=sha256\npolicy=p\ncopy_extensions=copy\n[p]\ncommonName=supplied\n")
    name = "subjectAltName=URI:spiffe://holdfast.example/party/app-us"
    (tmp_path / "old.csr").write_text(signing_request(tmp_path / "old.key", *P256, "-addext", name))
    begin, end = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + days * 86400)) for days in (-25, 5))
    openssl("ca", "-batch", "-config", tmp_path / "ca.cnf", "-cert", server.dir / "tls/ca.crt", "-keyfile", server.dir / "tls/ca.key",
            "-startdate", begin, "-enddate", end, "-in", tmp_path / "old.csr", "-out", tmp_path / "old.crt")
    files = ("--cert", tmp_path / "old.crt", "--key", tmp_path / "old.key", "--dir", server.dir)
    renewals = [result("key", "renew", *files, *force) for force in ((), (), ("--force",))]
    assert [each["renewed"] for each in renewals] == [True, False, True]
    assert all(made["expires"] <= each["expires"] < time.strftime("%FT%T", time.gmtime(time.time() + 30 * 86400 + 2)) for each in renewals)

    pending = invite(server, "lab")
    run("key", "authority", "--dir", server.dir)
    server.process.send_signal(signal.SIGHUP)
    server.wait_for(lambda: run("agreement", "proposals", "--dir", server.dir, "--as", "oracle", check=False).returncode == 0)
    assert failure("enrol", pending, "--dir", tmp_path / "lab")["code"] == "invitation.authority"
    assert result("key", "renew", "--dir", profile)["renewed"] and not result("key", "renew", "--dir", profile)["renewed"]
    assert (profile / "tls/ca.crt").read_text() == (server.dir / "tls/ca.crt").read_text()


def test_the_first_agreement_is_signed_through_the_server_and_needs_the_trustee(tmp_path):
    one = start(tmp_path, adopt=False, more=", trustee-key: ../oracle.vkey")
    try:
        draft = tmp_path / "draft.yaml"
        draft.write_text(one.agreement())
        enrolled(one, "stranger", tmp_path / "stranger")
        assert failure("agreement", "propose", draft, "--dir", tmp_path / "stranger")["code"] == "caller.party"
        proposal = json.loads(one.cli("agreement", "propose", draft, "--json", profile="bytedance").stdout)["id"]
        assert result("agreement", "proposals", "--dir", tmp_path / "stranger") == {"proposals": []}
        assert one.subject_client("oracle").call("GET", f"/v1/proposals/{proposal}").status == 404

        run("key", "new", "oracle", "-o", tmp_path / "false.key")
        forged = tmp_path / "forged.signed"
        forged.write_text(one.agreement().replace(one.vkeys["oracle"], run("key", "show", tmp_path / "false.key").stdout.strip()))
        for key in ("false", "bytedance", "treasury"):
            run("agreement", "sign", forged, "--key", tmp_path / f"{key}.key")
        assert failure("agreement", "adopt", forged, "--dir", one.dir, "--as", "bytedance")["code"] == "agreement.first.trustee"

        # A profile keeps the signers' keys of the first agreement that it signed.
        profile = tmp_path / "treasury"
        enrolled(one, "treasury", profile, "--no-signing-key")
        (profile / "keys/first-signers.vkeys").write_text(one.vkeys["oracle"] + "\n")
        again = failure("agreement", "proposals", "--dir", profile, "--sign", tmp_path / "treasury.key", "--yes")
        assert again["code"] == "cli.agreement.first.other"

        sign = ("agreement", "proposals", "--adopt", "--dir", one.dir, "--sign")
        assert failure(*sign, tmp_path / "oracle.key", "--as", "oracle", input="yes\n")["code"] == "cli.agreement.unconfirmed"
        states = [result(*sign, tmp_path / f"{name}.key", "--as", name, "--yes") for name in ("oracle", "treasury", "bytedance")]
        assert [each.get("signed-by") for each in states] == [["oracle"], ["oracle", "treasury"], None] and states[2]["receipt"] == 0
    finally:
        one.stop()


def test_a_profile_remembers_what_it_has_verified(server, tmp_path):
    enrolled(server, "treasury", tmp_path / "overseer", "--no-signing-key")
    profile = ("--dir", tmp_path / "overseer", *(word for name in SIGNERS for word in ("--party", tmp_path / f"{name}.vkey")))
    server.stop()
    shutil.copytree(server.dir / "data", tmp_path / "snapshot")
    app = server.start().client("app-us")
    for subject in "ida", "cem", "lea":
        server.deposit(app, subject)
    assert "GOOD" in run("verify", *profile).stdout
    server.stop()
    shutil.rmtree(server.dir / "data")
    (tmp_path / "snapshot").rename(server.dir / "data")
    server.start()
    for command in "verify", "report":
        done = run(command, *profile, check=False)
        assert done.returncode == 3 and "evidence.rollback" in done.stdout + done.stderr


def certify(one, folder, request):
    (folder / "request").write_bytes(request)
    return run("key", "certificate", "--party", "app-us", "--csr", folder / "request", "--dir", one.dir, "-o", folder / "app", "--json", check=False)


@pytest.mark.parametrize("kind", [P256, ("-newkey", "ed25519"), ("-newkey", "rsa:2048")], ids=["p256", "ed25519", "rsa"])
def test_a_signing_request_gives_only_its_key(common, tmp_path, kind):
    request = signing_request(tmp_path / "own.key", *kind, "-addext", "basicConstraints=CA:TRUE",
                              "-addext", "subjectAltName=DNS:localhost,URI:spiffe://holdfast.example/party/oracle")
    der = base64.b64decode("".join(request.splitlines()[1:-1]))
    digest = hashlib.sha256(openssl("pkey", "-in", tmp_path / "own.key", "-pubout", "-outform", "DER")).hexdigest()
    for saved in (request.encode(), der, request.replace("\n", "\r\n").encode("utf-16"), request.encode("utf-8-sig").strip(),
                  request.replace("CERTIFICATE", "NEW CERTIFICATE").encode(), ("Here it is: " + request.replace("\n", " ")).encode()):
        assert json.loads(certify(common, tmp_path, saved).stdout)["public_key_sha256"] == digest
    text = openssl("x509", "-noout", "-text", "-in", tmp_path / "app.crt").decode()
    assert "CA:FALSE" in text and "/party/app-us" in text and "oracle" not in text and "localhost" not in text
    run("agreement", "proposals", "--dir", common.dir, "--cert", tmp_path / "app.crt", "--key", tmp_path / "own.key")
    assert not (tmp_path / "app.key").exists()


def test_weak_forged_and_ambiguous_signing_requests_are_refused(common, tmp_path):
    key = tmp_path / "own.key"
    weak = [signing_request(key, *kind) for kind in (("-newkey", "rsa:1024"), (*P256[:3], "ec_paramgen_curve:P-192"),
                                                     (*P256, "-pkeyopt", "ec_param_enc:explicit"))]
    good = signing_request(key)
    forged = base64.b64decode("".join(good.splitlines()[1:-1])).replace(b"oracle", b"forged")
    for request, code in (*((each.encode(), "weak") for each in weak), (forged, "signature"), ((key.read_text() + good).encode(), "private"),
                          ((good * 2).encode(), "malformed"), (good[:200].encode(), "malformed"), (b"", "malformed")):
        assert json.loads(certify(common, tmp_path, request).stderr)["error"]["code"] == f"certificate.request.{code}"
    assert not (tmp_path / "app.crt").exists()
    (tmp_path / "request").write_text(good)
    assert failure("key", "certificate", "--party", "app-us", "--csr", tmp_path / "request", "--dir", common.dir)["code"] == "cli.file.exists"


def test_a_key_of_the_wrong_kind_is_named(common, tmp_path):
    tls, certificate = common.dir / "clients/oracle.key", common.dir / "clients/oracle.crt"
    signing, public, draft = common.folder / "oracle.key", common.folder / "oracle.vkey", common.folder / "agreement-1.yaml"
    status = ("status", "--dir", common.dir)
    for command, kind in (
            ((*status, "--cert", certificate, "--key", signing), "a private signing key"),
            ((*status, "--cert", tls, "--key", tls), "a private TLS key"),
            ((*status, "--as", "oracle", "--ca", public), "the public half of a signing key"),
            (("agreement", "sign", draft, "-o", tmp_path / "signed", "--key", tls), "a private TLS key"),
            (("suspend", "app-us", "--dir", common.dir, "--key", certificate), "a TLS certificate"),
            (("key", "show", tls), "a private TLS key"),
            (("key", "show", common.dir / "keys/root.keys"), "the server's root keys"),
            (("verify", common.evidence_url, "--party", tls), "a private TLS key"),
            (("report", common.evidence_url, "--party", certificate), "a TLS certificate"),
            (("key", "certificate", "--party", "lab", "--dir", common.dir, "--csr", signing), "a private signing key"),
            (("enrol", tls, "--dir", tmp_path), "a private TLS key")):
        assert failure(*command)["detail"].startswith(f"this is {kind}"), command


def test_doctor_advises_a_renewal_only_while_it_can_work(common, tmp_path):
    made = enrolled(common, "bytedance", tmp_path / "profile")
    request = tmp_path / "request.csr"
    openssl("req", "-new", "-key", made["tls_key"], "-subj", "/CN=bytedance", "-out", request)

    def advice(days):
        openssl("x509", "-req", "-in", request, "-signkey", made["tls_key"], "-days", days, "-out", made["certificate"])
        checks = json.loads(run("doctor", "--dir", tmp_path / "profile", "--json", check=False).stdout)["checks"]
        return next(each["mend"] for each in checks if each["check"] == "client certificate")

    assert "key renew" in advice(5)
    expired = advice(0)
    assert "key renew" not in expired and "new invitation" in expired and f"--dir {tmp_path}/profile" in expired
    enrolled(common, "bytedance", tmp_path / "profile")
    assert may_call(tmp_path / "profile")


def test_a_console_link_that_opens_only_on_the_server_comes_with_a_warning(server, tmp_path):
    enrolled(server, "treasury", tmp_path / "profile")
    remote = run("console", "--dir", tmp_path / "profile")
    assert remote.stdout.startswith("http://127.0.0.1:") and "only on the server's own machine" in remote.stderr
    assert server.cli("console", profile="treasury").stderr == ""
    server.stop()
    config = server.dir / "holdfast.yaml"
    public = 'console: {listen: "127.0.0.1:0", url: "https://console.example"}\n'
    config.write_text(re.sub(r"^console:.*\n(?: .*\n)*", public, config.read_text(), flags=re.M))
    server.start()
    remote = run("console", "--dir", tmp_path / "profile")
    assert remote.stdout.startswith("https://console.example/") and remote.stderr == ""
