"""The pages for who signs in, in Debian's Chromium: as each party, and as a person."""
import json
import os
import pathlib
import subprocess
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
import packages  # noqa: E402
from browser import CHROMIUM, needs_browser  # noqa: E402
from holdfast import SMALLEST_MODULE, Holdfast, bring_in, disclose, run  # noqa: E402

PASSPHRASE = "correct horse battery staple"
PEOPLE = ("u-1", "u-2", "u-3")
MARKUP = "<img src=x onerror=alert(1)>"
#: JavaScript's own numbers have no such digits.
DIGITS = "9007199254740993"


def with_orders_and_numbers(text):
    last = "      id-number: {type: text, category: user.government_id}\n"
    assert last in text
    return text.replace(last, last + "      customer: {type: integer, category: user.account}\n").rstrip() + "\n  suspend: {signed-by: overseer}\n"


def serial_of(certificate):
    told = subprocess.run(["openssl", "x509", "-noout", "-serial", "-in", certificate], capture_output=True, text=True, check=True).stdout
    return told.strip().split("=")[1]


@pytest.fixture(scope="module")
def given(tmp_path_factory):
    """A server with data, and what a browser needs to be any of its callers."""
    folder = tmp_path_factory.mktemp("signed-in")
    holdfast = Holdfast(folder).start(adopt=False)
    try:
        holdfast.adopt(edit=with_orders_and_numbers)
        app, operator = holdfast.client("app-us"), holdfast.client("bytedance")
        for subject in PEOPLE:
            assert holdfast.deposit(app, subject, name=MARKUP, email=f"{subject}.a-long-address@mail.example.org", customer=int(DIGITS)).status < 300
            assert disclose(operator, "support", subject).status == 200
            holdfast.subject_client(subject)
        bring_in(app, "views", [{"subject": "u-1", "event": str(i), "video": f"v{i}", "watched": "3s", "at": "2026-01-01T00:00:00Z"}
                                for i in range(60)])
        (folder / "ranker.wasm").write_bytes(SMALLEST_MODULE)
        holdfast.cli("module", "submit", holdfast.statement(SMALLEST_MODULE), folder / "ranker.wasm", profile="bytedance")
        run("key", "new", "treasury", "-o", folder / "other.key", "--passphrase", env=dict(os.environ, HOLDFAST_PASSPHRASE=PASSPHRASE))
        spare = holdfast.dir / "clients/spare"
        run("key", "certificate", "--party", "app-us", "--dir", holdfast.dir, "-o", spare)
        yield {
            "digits": DIGITS, "spareSerial": serial_of(f"{spare}.crt"),
            "chromium": CHROMIUM, "url": holdfast.url, "console": holdfast.ready["console_url"], "dir": str(holdfast.dir), "folder": str(folder),
            "dist": str(ROOT / "console/dist"), "markup": MARKUP, "sealedKey": str(folder / "other.key"), "passphrase": PASSPHRASE,
        }
    finally:
        holdfast.stop()


@needs_browser
@pytest.mark.parametrize("part", ["sign-in", "live", "orders", "my-data", "health", "report-page", "modules", "proposals"])
def test_in_a_browser(given, part):
    done = subprocess.run(["node", "--test", "--test-reporter=spec", ROOT / f"tests/console/{part}.test.mjs"], cwd=packages.install(),
                          env=dict(os.environ, CONSOLE_TEST=json.dumps(given)), capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]
