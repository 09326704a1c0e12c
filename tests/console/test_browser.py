"""The console as the built server gives it out, in Debian's Chromium; and beside mirrors of its log, one of them forged."""
import functools
import http.server
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import threading

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
import packages  # noqa: E402
from browser import CHROMIUM, needs_browser  # noqa: E402
from holdfast import Holdfast, disclose, run  # noqa: E402

MARKUP = "<img src=x onerror=alert(1)>"


class Quiet(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


@pytest.fixture
def publish():
    """Gives a folder out as any static server would."""
    servers = []

    def start(folder):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Quiet, directory=str(folder)))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        servers.append(server)
        return f"http://127.0.0.1:{server.server_port}/"
    yield start
    for server in servers:
        server.shutdown()


def root_of(holdfast):
    return holdfast.evidence_url.removesuffix("log")


def forge(mirror):
    """One release in the clear where it was a token; answers the entry's index."""
    for bundle in sorted((mirror / "tile/entries").glob("**/*")):
        if bundle.is_file() and b'"email":"token"' in bundle.read_bytes():
            bytes_ = bundle.read_bytes()
            at = bytes_.index(b'"email":"token"')
            bundle.write_bytes(bytes_.replace(b'"email":"token"', b'"email":"clear"', 1))
            return len(re.findall(rb'"agreement":\d+,"at":', bytes_[:at])) - 1
    raise AssertionError("nothing to forge")


@needs_browser
def test_the_console_in_a_browser(tmp_path, publish):
    (tmp_path / "used").mkdir()
    (tmp_path / "empty").mkdir()
    used, empty = Holdfast(tmp_path / "used"), Holdfast(tmp_path / "empty")
    empty.start(adopt=False)
    used.start(adopt=False)
    try:
        used.adopt(edit=lambda text: text.replace("parties:\n", f"parties:  # {MARKUP}\n", 1))
        app, operator = used.client("app-us"), used.client("bytedance")
        answers = {}
        for subject in ("u-1", "u-2", "u-3"):
            assert used.deposit(app, subject).status < 300
            answer = disclose(operator, "support", subject)
            assert answer.status == 200
            answers[answer.headers["Holdfast-Receipt"]] = answer
        first = min(answers, key=int)
        second = str(int(first) + 1)
        (tmp_path / "body.json").write_bytes(answers[first].body)
        assert disclose(operator, "account", "u-1").status == 403
        for _ in range(260):  # so that what is forged is not in the newest tile, which the page looks at first
            assert disclose(app, "account", "u-1").status == 200
        log = ("--dir", used.dir)
        for index in (first, second):
            run("log", "proof", index, "-o", tmp_path / f"{index}.tlog-proof", *log)
            (tmp_path / f"{index}.entry").write_text(run("log", "entry", index, *log).stdout)

        site = tmp_path / "site"
        shutil.copytree(ROOT / "console/dist", site)
        run("log", "export", site / "log", *log)
        shutil.copy(used.dir / "keys/log.vkey", site / "log")
        forged = forge(site / "log")
        judged = used.verify(source=site / "log")
        assert judged.returncode != 0 and f"entry {forged}" in judged.stdout + judged.stderr  # the program finds the same

        given = {
            "chromium": CHROMIUM, "honest": root_of(used), "empty": root_of(empty),
            "emptyConsole": empty.ready["console_url"], "forged": publish(site), "forgedEntry": forged,
            "markup": MARKUP, "keys": list(used.vkeys.values()), "otherKey": empty.vkeys["treasury"],
            "receipt": str(tmp_path / f"{first}.tlog-proof"), "otherReceipt": str(tmp_path / f"{second}.tlog-proof"), "numbers": [first, second],
            "payload": str(tmp_path / "body.json"), "salt": answers[first].headers["Holdfast-Salt"],
            "entry": str(tmp_path / f"{first}.entry"), "otherEntry": str(tmp_path / f"{second}.entry"),
        }
        home = packages.install()
        done = subprocess.run(["node", "--test", "--test-reporter=spec", ROOT / "tests/console/browser.test.mjs"], cwd=home,
                              env=dict(os.environ, CONSOLE_TEST=json.dumps(given)), capture_output=True, text=True, timeout=600)
        assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]
    finally:
        used.stop()
        empty.stop()
