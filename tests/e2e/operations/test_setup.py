"""`init` and `enrol` as they set a machine up, where no systemd runs their units. tests/packaging/check_guide.py has the units."""
import json
import os
import socket
import subprocess
import time

import pytest

from acme_rig import Pebble
from enrolling import invite, turn_on_enrolment
from holdfast import BINARY, HANG_SECONDS, Holdfast, free_port, run
from https_rig import Certificates
from mail_rig import Mailbox
from short_certificates import expiry

pytestmark = pytest.mark.skipif(os.path.exists("/run/systemd/system"), reason="it would start this machine's units")


class Trustee:
    def __init__(self, folder):
        self.dir, self.console_port = folder / "hf", free_port()
        self.environment = os.environ | {"HOLDFAST_DIR": str(self.dir)}
        self.addresses = ("--listen", f"127.0.0.1:{free_port()}", "--evidence-listen", "off", "--console-listen", f"127.0.0.1:{self.console_port}")

    def __call__(self, *words, **options):
        return run(*words, env=self.environment, stdin=subprocess.DEVNULL, **options)

    def init(self, *words, host="hf.example", **options):
        return self("init", "--trustee", "custodian", "--invite", "company", "--host", host, "--backups", "none", *self.addresses, *words, **options)


def wait_until(condition):
    deadline = time.monotonic() + HANG_SECONDS
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def test_init_lists_its_changes_and_can_be_repeated(tmp_path):
    trustee = Trustee(tmp_path)
    asked = trustee.init(check=False)
    assert "cli.setup.unconfirmed" in asked.stderr and "accept the terms of acme-v02.api.letsencrypt.org" in asked.stderr
    assert not trustee.dir.exists()
    assert "--acme" in trustee.init("--acme", "http://ca.example", "--yes", check=False).stderr and not trustee.dir.exists()

    done = trustee.init("--acme", "off", "--yes", host="HF.example")
    assert f"holdfast serve --dir {trustee.dir}" in done.stderr and "company.invitation" in done.stdout
    config = (trustee.dir / "holdfast.yaml").read_text()
    assert "origin: hf.example/evidence" in config and f"https://hf.example:{trustee.console_port}" in config
    files = {path: path.read_bytes() for path in trustee.dir.rglob("*") if path.is_file()}
    assert "company was invited before" in trustee.init("--acme", "off").stdout
    assert {path: path.read_bytes() for path in files} == files
    assert "cli.init.exists" in trustee.init("--acme", "off", "--yes", host="other.example", check=False).stderr


def test_certbot_gets_and_renews_the_certificate_of_my_data(tmp_path):
    trustee, certificates = Trustee(tmp_path), Certificates(tmp_path)
    certificates.issue("localhost")
    trustee.environment["REQUESTS_CA_BUNDLE"] = str(certificates.ca)
    with Pebble(tmp_path, certificates) as pebble:
        assert "key certificate --public" in trustee.init("--acme", pebble.url, "--yes").stderr
        with open(trustee.dir / "acme/cli.ini", "a") as settings:
            settings.write(f"http-01-port = {pebble.challenge_port}\nhttp-01-address = 127.0.0.1\n")

        def is_trusted():
            try:
                plain = socket.create_connection(("127.0.0.1", trustee.console_port))
                with pebble.browser_context().wrap_socket(plain, server_hostname="hf.example"):
                    return True
            except OSError:
                return False

        with subprocess.Popen([BINARY, "serve"], env=trustee.environment, stdout=subprocess.DEVNULL) as server:
            try:
                wait_until((trustee.dir / "ready.json").exists)
                failed = trustee("key", "certificate", "--public", check=False)
                assert failed.returncode == 3 and "hf.example" in failed.stderr and "certificate.acme" in failed.stderr
                assert not is_trusted()
                pebble.point("hf.example")
                assert trustee("key", "certificate", "--public").stdout == "hf.example: issued\n"
                wait_until(is_trusted)
            finally:
                server.terminate()
        assert "not due" in trustee("key", "certificate", "--public").stdout and pebble.issued() == 1

        # A certificate near its end stands in for the passing of time.
        certificates.issue("hf.example", at="80 days ago")
        for source, name in ((certificates.cert, "fullchain"), (certificates.cert, "cert"), (certificates.key, "privkey")):
            (trustee.dir / f"acme/live/console/{name}.pem").write_bytes(source.read_bytes())
        before = (trustee.dir / "tls/console.crt").read_text()
        assert json.loads(trustee("key", "certificate", "--public", "--json").stdout)["console"]["renewed"]
        assert pebble.issued() == 2 and (trustee.dir / "tls/console.crt").read_text() not in (before, certificates.cert.read_text())


def test_a_certificate_of_ones_own_is_left_alone(tmp_path):
    trustee, certificates = Trustee(tmp_path), Certificates(tmp_path)
    trustee.init("--acme", "https://localhost:1/dir", "--yes")
    certificates.issue("hf.example")
    (trustee.dir / "tls/console.crt").write_bytes(certificates.cert.read_bytes())
    trustee("key", "certificate", "--public")
    assert (trustee.dir / "tls/console.crt").read_bytes() == certificates.cert.read_bytes()


@pytest.fixture
def server(tmp_path):
    one = Holdfast(tmp_path)
    turn_on_enrolment(one)
    one.start()
    yield one
    one.stop()


def test_enrol_tests_the_mail_and_can_be_repeated(server, tmp_path):
    file, profile = invite(server, "treasury"), tmp_path / "profile"

    def enrol(*words):
        return run("enrol", file, "--dir", profile, "--mail-to", "duty@treasury.example", *words, check=False, stdin=subprocess.DEVNULL)

    assert "cli.watch.smtp" in enrol("--yes").stderr and not profile.exists()
    with Mailbox(tmp_path, tls=None) as relay:
        relay.reply = "550 No"
        words = ("--smtp", f"smtp://127.0.0.1:{relay.port}", "--yes")
        refused = enrol(*words)
        assert "Enrolled as treasury" in refused.stdout and "mail.rejected" in refused.stderr
        relay.reply = None
        done = enrol(*words)
        assert done.returncode == 0 and "holdfast watch" in done.stderr and "--copy log" in done.stderr
        assert relay.next().recipients == ["duty@treasury.example"]
    assert run("escrow", "fetch", tmp_path / "escrow", "--check-keyholder", "--dir", profile, check=False).returncode == 1
    assert '"refus' not in run("log", "tail", "--dir", server.dir).stdout


def test_a_command_renews_a_profile_that_is_a_month_old(server, tmp_path):
    profile = tmp_path / "profile"
    run("enrol", invite(server, "treasury"), "--dir", profile)
    certificate = profile / "clients/treasury.crt"
    first = certificate.read_text()
    run("status", "--dir", profile)
    assert certificate.read_text() == first
    subprocess.run(["faketime", "+31 days", BINARY, "status", "--dir", profile], check=True, capture_output=True)
    assert certificate.read_text() != first and expiry(certificate) > time.time() + 364 * 86400


def test_the_watcher_keeps_a_copy_of_the_log(server, tmp_path):
    keys = [word for party in ("bytedance", "oracle", "treasury") for word in ("--party", server.folder / f"{party}.vkey")]
    words = ["watch", server.url + "/log", *keys, "--as", "treasury", "--dir", server.dir, "--state", tmp_path / "state", "--copy", tmp_path / "copy"]

    def copied():
        checkpoint = tmp_path / "copy/checkpoint"
        return int(checkpoint.read_text().splitlines()[1]) if checkpoint.exists() else 0

    with subprocess.Popen([BINARY, *words, "--interval", "1s"], stdout=subprocess.DEVNULL) as watcher:
        try:
            wait_until(copied)
            size = copied()
            server.deposit(server.client("app-us"), "u1")
            wait_until(lambda: copied() > size)
        finally:
            watcher.terminate()
    assert server.verify(source=tmp_path / "copy").returncode == 0
