"""`holdfast console --save`: the page that an overseer keeps, opened from disk in Debian's Chromium."""
import functools
import http.server
import json
import os
import pathlib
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
from test_browser import forge  # noqa: E402


class Closed(http.server.SimpleHTTPRequestHandler):
    """Gives a folder out to pages of its own."""

    def log_message(self, *_):
        pass


class Open(Closed):
    """And to those from anywhere."""

    def end_headers(self):
        self.send_header("Access-Control-Allow-Origin", "*")
        super().end_headers()


@pytest.fixture
def publish():
    servers = []

    def start(folder, handler):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(handler, directory=str(folder)))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        servers.append(server)
        return f"http://127.0.0.1:{server.server_port}/"
    yield start
    for server in servers:
        server.shutdown()


def test_it_is_written_where_one_says(tmp_path):
    file = tmp_path / "verifier.html"
    assert "verifier.html" in run("console", "--save", file).stdout
    no_analyses = b'<script type="application/json" id="analyses">{}</script>'
    assert file.read_bytes().replace(no_analyses, b"") == (ROOT / "console/dist/verifier.html").read_bytes()
    assert json.loads(run("console", "--save", file, "--json").stdout)["bytes"] == file.stat().st_size
    assert run("console", "--save", tmp_path, check=False).returncode != 0
    assert run("console", "--save", file, "--subject", "u-1", check=False).returncode != 0


@needs_browser
def test_it_checks_a_log_from_disk(tmp_path, publish):
    holdfast = Holdfast(tmp_path / "hf").start()
    try:
        app, operator = holdfast.client("app-us"), holdfast.client("bytedance")
        for subject in ("u-1", "u-2", "u-3"):
            assert holdfast.deposit(app, subject).status < 300
            assert disclose(operator, "support", subject).status == 200
        log = ("--dir", holdfast.dir)
        mirror, forged = tmp_path / "site/log", tmp_path / "forged"
        run("log", "export", mirror, *log)
        assert not (mirror / "log.vkey").exists()  # the page finds the key in the agreement
        shutil.copytree(mirror, forged)
        run("log", "proof", "3", "-o", tmp_path / "3.tlog-proof", *log)
        for index in ("3", "4"):
            (tmp_path / f"{index}.entry").write_text(run("log", "entry", index, *log).stdout)
        run("console", "--save", tmp_path / "verifier.html", "--log", mirror)
        given = {
            "chromium": CHROMIUM, "verifier": str(tmp_path / "verifier.html"), "mirror": str(mirror),
            "forged": str(forged), "forgedEntry": forge(forged),
            "open": publish(tmp_path / "site", Open), "closed": publish(tmp_path / "site", Closed), "receipt": str(tmp_path / "3.tlog-proof"),
            "entry": str(tmp_path / "3.entry"), "otherEntry": str(tmp_path / "4.entry"), "key": str(holdfast.dir / "keys/log.vkey"),
        }
    finally:
        holdfast.stop()
    done = subprocess.run(["node", "--test", "--test-reporter=spec", ROOT / "tests/console/verifier.test.mjs"], cwd=packages.install(),
                          env=dict(os.environ, CONSOLE_TEST=json.dumps(given)), capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]
