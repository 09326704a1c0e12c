"""Signing in with a client certificate, in Debian's Chromium: the certificate lies in the NSS database of a home of the test's own, and a
policy has the browser show it unasked. The browser reads policies under /etc alone, so it gets a view of that of its own."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
import packages  # noqa: E402
from browser import FULL_CHROMIUM, needs_browser  # noqa: E402
from holdfast import Holdfast  # noqa: E402

POLICIES = pathlib.Path("/etc/chromium")
needs_tools = pytest.mark.skipif(not shutil.which("certutil") or os.geteuid() != 0 or not POLICIES.is_dir(),
                                 reason="it needs certutil (libnss3-tools), and root for a view of /etc/chromium of its own")


def database(home, holdfast, party):
    """A home whose browser knows the party's certificate, and trusts the server's authority."""
    folder = home / ".pki/nssdb"
    folder.mkdir(parents=True)
    own, bundle = holdfast.dir / f"clients/{party}", home / "own.p12"

    def tool(*command):
        subprocess.run([str(part) for part in command], check=True, capture_output=True)
    tool("openssl", "pkcs12", "-export", "-in", f"{own}.crt", "-inkey", f"{own}.key", "-name", party, "-passout", "pass:", "-out", bundle)
    tool("certutil", "-N", "-d", f"sql:{folder}", "--empty-password")
    tool("pk12util", "-i", bundle, "-d", f"sql:{folder}", "-W", "")
    tool("certutil", "-A", "-d", f"sql:{folder}", "-n", "authority", "-t", "C,,", "-i", holdfast.dir / "tls/ca.crt")


def test_trustee_and_overseer_are_told_when_the_console_s_own_certificate_ends(tmp_path):
    own, key = tmp_path / "console.crt", tmp_path / "console.key"

    def issue(days):
        """Answers its last day."""
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", key, "-out", own,
                        "-days", str(days), "-subj", "/CN=localhost"], check=True, capture_output=True)
        key.chmod(0o600)
        end = subprocess.run(["openssl", "x509", "-in", own, "-noout", "-enddate", "-dateopt", "iso_8601"],
                             check=True, capture_output=True, text=True).stdout
        return end.split("=")[1][:10]

    end = issue(5)
    holdfast = Holdfast(tmp_path / "hf")
    config = holdfast.dir / "holdfast.yaml"
    section = f'console: {{listen: "127.0.0.1:0", tls: {{certificate: "{own}", key: "{key}"}}}}'
    config.write_text(re.sub(r"(?m)^console: .*$", lambda _: section, config.read_text()))
    holdfast.start()
    try:
        def told(party):
            return holdfast.client(party).call("GET", "/console-api/session").json().get("certificate-until", "")[:10]

        assert [told(party) for party in ("oracle", "treasury", "bytedance")] == [end, end, ""]
        renewed = issue(50)
        holdfast.wait_for(lambda: told("oracle") == renewed)
    finally:
        holdfast.stop()


@needs_browser
@needs_tools
def test_a_certificate_is_enough(tmp_path):
    home, policies = tmp_path / "home", tmp_path / "chromium"
    holdfast = Holdfast(tmp_path / "hf").start()
    try:
        database(home, holdfast, "treasury")
        shutil.copytree(POLICIES, policies)
        (policies / "policies/managed").mkdir(parents=True, exist_ok=True)
        choice = json.dumps({"pattern": holdfast.url, "filter": {}})
        (policies / "policies/managed/certificate.json").write_text(json.dumps({"AutoSelectCertificateForUrls": [choice]}))
        given = {"chromium": FULL_CHROMIUM, "url": f"{holdfast.url}/", "home": str(home), "profile": str(tmp_path / "profile")}
        # The mount is seen by these processes alone, and goes with them.
        command = 'mount --bind "$1" /etc/chromium && shift && exec "$@"'
        done = subprocess.run(["unshare", "--mount", "sh", "-c", command, "sh", str(policies), "node", "--test", "--test-reporter=spec",
                               str(ROOT / "tests/console/certificate.test.mjs")], cwd=packages.install(),
                              env=dict(os.environ, CONSOLE_TEST=json.dumps(given)), capture_output=True, text=True, timeout=300)
        assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]
    finally:
        holdfast.stop()
