"""Certificates as SPIFFE has them, what is said before they end, and one authority after another."""
import json
import shutil
import signal
import ssl
import subprocess

import pytest
from holdfast import Client, disclose, run
from test_hostile_tls import issue, lasting


def openssl(*arguments):
    return subprocess.run(["openssl", *map(str, arguments)], check=True, capture_output=True, text=True).stdout


def end_authority(tls):
    """The same authority, and it has ended."""
    openssl("x509", "-in", tls / "ca.crt", "-signkey", tls / "ca.key", *lasting(-1), "-out", tls / "ended")
    (tls / "ended").replace(tls / "ca.crt")


def end_server_certificate(tls, folder):
    (folder / "extensions").write_text("subjectAltName=DNS:localhost,IP:127.0.0.1\n")
    openssl("req", "-new", "-key", tls / "server.key", "-subj", "/CN=localhost", "-out", folder / "csr")
    openssl("x509", "-req", "-in", folder / "csr", "-CA", tls / "ca.crt", "-CAkey", tls / "ca.key", "-set_serial", 7,
            "-extfile", folder / "extensions", *lasting(-1), "-out", tls / "server.crt")


def caller(holdfast, folder, profile="app-us"):
    """With the files that were handed out to it, as they lie in `folder`."""
    context = ssl.create_default_context(cafile=str(folder / "ca.crt"))
    context.load_cert_chain(str(folder / f"{profile}.crt"), str(folder / f"{profile}.key"))
    return Client(holdfast.url, context)


def hand_out(holdfast, folder, profile="app-us"):
    folder.mkdir()
    for file in (holdfast.dir / "tls/ca.crt", holdfast.dir / f"clients/{profile}.crt", holdfast.dir / f"clients/{profile}.key"):
        shutil.copy(file, folder)
    return folder


def reload(holdfast):
    """SIGHUP, and waits until it has been heeded."""
    log = holdfast.folder / "server.log"
    before = log.read_text().count("tls.reload")
    holdfast.process.send_signal(signal.SIGHUP)
    holdfast.wait_for(lambda: log.read_text().count("tls.reload") > before)


@pytest.fixture
def talking(holdfast):
    """Its log says when it has read certificates."""
    holdfast.stop()
    with open(holdfast.dir / "holdfast.yaml", "a") as config:
        config.write("log-level: info\n")
    holdfast.start(adopt=False)
    return holdfast


def test_a_callers_certificate_is_an_x509_svid(shared, tmp_path):
    """X509-SVID 2 to 4, SPIFFE-ID 2.2."""
    run("key", "certificate", "--subject", "ana@x.org", "--dir", shared.dir, "-o", tmp_path / "ana")
    for file, uri in ((shared.dir / "clients/app-us.crt", "URI:spiffe://holdfast.example/party/app-us"),
                      (tmp_path / "ana.crt", "URI:spiffe://holdfast.example/subject/base64url/YW5hQHgub3Jn")):
        text = openssl("x509", "-in", file, "-noout", "-text")
        lines = [line.strip() for line in text.splitlines()]
        assert lines[lines.index("X509v3 Subject Alternative Name:") + 1] == uri
        assert lines[lines.index("X509v3 Basic Constraints: critical") + 1] == "CA:FALSE"
        assert lines[lines.index("X509v3 Key Usage: critical") + 1] == "Digital Signature"
        purposes = lines[lines.index("X509v3 Extended Key Usage:") + 1]
        assert purposes == "TLS Web Server Authentication, TLS Web Client Authentication"
    authority = openssl("x509", "-in", shared.dir / "tls/ca.crt", "-noout", "-text")
    assert "URI:spiffe://holdfast.example\n" in authority and "Certificate Sign, CRL Sign" in authority


def test_whoever_has_a_certificate_of_before_is_the_same_person(shared, tmp_path):
    app = shared.client("app-us")
    answer = app.call("PUT", "/v1/collections/profile/subjects/ana%40x.org", '{"zip":"94105"}', {"Content-Type": "application/json"})
    assert answer.status == 201
    shared_context = issue(shared, tmp_path, "old", "URI:spiffe://holdfast.example/subject/ana%40x.org", 2)
    run("key", "certificate", "--subject", "ana@x.org", "--dir", shared.dir, "-o", tmp_path / "new")
    shutil.copy(shared.dir / "tls/ca.crt", tmp_path)
    for one in (Client(shared.url, shared_context), caller(shared, tmp_path, "new")):
        export = one.call("GET", "/v1/subjects/ana%40x.org/export")
        assert export.status == 200 and b"94105" in export.body


def test_a_new_host_name_keeps_the_local_ones(talking):
    issued = json.loads(run("key", "certificate", "--server", "--host", "vault.example", "--dir", talking.dir, "--json").stdout)
    assert issued["hosts"] == ["vault.example", "localhost", "127.0.0.1"]
    reload(talking)
    assert talking.cli("status", profile="oracle").returncode == 0


def test_a_server_certificate_that_ended_is_said_to_have_ended(talking):
    status = json.loads(talking.cli("status", "--json", profile="oracle").stdout)
    assert "warnings" not in status and status["certificates"]["server-until"] < status["certificates"]["authority-until"]
    run("key", "certificate", "--server", "--days", "20", "--dir", talking.dir)
    reload(talking)
    (warning,) = json.loads(talking.cli("status", "--json", profile="oracle").stdout)["warnings"]
    assert warning.startswith("the server's certificate expires on 20") and "holdfast key certificate --server" in warning
    assert warning in talking.cli("status", profile="oracle").stdout

    tls = talking.dir / "tls"
    end_server_certificate(tls, talking.folder)
    talking.stop()
    talking.start(adopt=False)
    talking.wait_for(lambda: "the server's certificate expired on 20" in (talking.folder / "server.log").read_text())
    told = talking.cli("status", profile="oracle", check=False)
    assert told.returncode == 4 and "[http.tls.expired]" in told.stderr, told.stderr
    assert "the server's certificate expired on 20" in told.stderr and "holdfast key certificate --server" in told.stderr
    doctor = run("doctor", "--dir", talking.dir, check=False).stdout
    assert "holdfast key certificate --server" in doctor and "give the server a certificate" not in doctor

    run("key", "certificate", "--server", "--dir", talking.dir)
    reload(talking)
    assert talking.cli("status", profile="oracle").returncode == 0


def test_a_new_authority_takes_over_while_all_go_on(talking, tmp_path):
    talking.deposit(talking.client("app-us"), "a1")
    old = hand_out(talking, tmp_path / "old")
    told = json.loads(run("key", "authority", "--dir", talking.dir, "--json").stdout)
    assert str(talking.dir / "clients/app-us.crt") in told["callers"] and len(told["callers"]) == 4 and not told["left"]
    assert told["old_until"] < told["until"]
    new = hand_out(talking, tmp_path / "new")
    assert (new / "app-us.key").read_bytes() == (old / "app-us.key").read_bytes()
    reload(talking)
    mixed = tmp_path / "mixed"  # has the new certificate, and not yet the new authority
    shutil.copytree(new, mixed)
    shutil.copy(old / "ca.crt", mixed)
    run("key", "certificate", "--server", "--dir", talking.dir)  # what comes later keeps to it
    for again in (False, True):
        for folder in (old, new, mixed):
            assert disclose(caller(talking, folder), "account", "a1").status == 200, (folder, again)
        reload(talking)
    assert talking.cli("status", profile="oracle").returncode == 0
    assert run("verify", talking.url + "/log", "--ca", old / "ca.crt",
               *[word for name in talking.vkeys for word in ("--party", talking.folder / f"{name}.vkey")]).returncode == 0

    run("key", "authority", "--dir", talking.dir)  # and once more, within the overlap
    reload(talking)
    for folder in (old, new, mixed):
        assert disclose(caller(talking, folder), "account", "a1").status == 200, folder


def test_revoked_certificates_stay_revoked_under_a_new_authority(talking):
    talking.deposit(talking.client("app-us"), "a1")
    revoke = ("revoke", "--key", talking.folder / "oracle.key", "--dir", talking.dir)
    for file in ("ca.crt", "server.crt"):
        assert "cli.order.certificate" in run(*revoke, "--certificate", talking.dir / "tls" / file, check=False).stderr
    for file in ("mistyped.crt", "holdfast.yaml"):
        for command in ("revoke", "suspend", "resume"):
            done = run(command, *revoke[1:], "--certificate", talking.dir / file, check=False)
            assert f"{file}: this is neither a readable certificate" in done.stderr and ("No such file" in done.stderr) == (file == "mistyped.crt")
    run(*revoke, "app-us")
    run(*revoke, "--certificate", "/dev/stdin", input=(talking.dir / "clients/bytedance.crt").read_text())
    run("key", "authority", "--dir", talking.dir)
    reload(talking)
    assert talking.cli("status", profile="oracle").returncode == 0
    for party, flow in (("app-us", "account"), ("bytedance", "support")):
        assert "revoked" in talking.cli("get", flow, "a1", profile=party, check=False).stderr, party


def test_revoking_a_certificate_of_another_server_warns(talking, tmp_path):
    run("init", tmp_path / "other", "--party", "app-us")
    revoke = ("revoke", "--key", talking.folder / "oracle.key", "--dir", talking.dir, "--certificate")
    assert "has no effect" in run(*revoke, tmp_path / "other/clients/app-us.crt").stderr
    assert run(*revoke, talking.dir / "clients/app-us.crt").stderr == ""


def test_a_stolen_authority_is_replaced_at_once(talking, tmp_path):
    talking.deposit(talking.client("app-us"), "a1")
    old = hand_out(talking, tmp_path / "old")
    (talking.dir / "tls/ca.key").rename(tmp_path / "lost.key")
    refused = run("key", "authority", "--dir", talking.dir, check=False)
    assert refused.returncode != 0 and "--overlap 0" in refused.stderr
    assert (talking.dir / "tls/ca.crt").read_bytes() == (old / "ca.crt").read_bytes()
    told = run("key", "authority", "--overlap", "0", "--dir", talking.dir).stdout
    assert "are no longer accepted" in told and "kill -HUP" in told
    reload(talking)
    assert disclose(talking.client("app-us"), "account", "a1").status == 200
    shutil.copy(talking.dir / "tls/ca.crt", old)  # it comes to know the server; the server does not know it
    with pytest.raises((ssl.SSLError, ConnectionError)):
        disclose(caller(talking, old), "account", "a1")


def test_an_authority_that_ended_is_followed_by_another(talking, tmp_path):
    talking.deposit(talking.client("app-us"), "a1")
    talking.stop()
    end_authority(talking.dir / "tls")
    talking.start(adopt=False)
    talking.wait_for(lambda: "the client certificate authority expired on 20" in (talking.folder / "server.log").read_text())
    told = talking.cli("status", profile="oracle", check=False)
    assert "[http.tls.expired]" in told.stderr and "holdfast key authority" in told.stderr, told.stderr
    doctor = run("doctor", "--dir", talking.dir, check=False)
    assert doctor.returncode == 1 and "holdfast key authority" in doctor.stdout
    told = run("key", "authority", "--dir", talking.dir).stdout
    assert "clients/app-us.crt" in told and "are no longer accepted" in told
    reload(talking)
    assert talking.cli("status", profile="oracle").returncode == 0
    assert disclose(talking.client("app-us"), "account", "a1").status == 200
    assert talking.verify().returncode == 0
