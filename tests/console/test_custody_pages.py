"""The console on a log with a planned handover, a succession from escrow with a gap, and a further handover in progress."""
import base64
import json
import os
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
import packages  # noqa: E402
from browser import CHROMIUM, needs_browser  # noqa: E402
from custody.rig import Incumbent  # noqa: E402
from holdfast import run  # noqa: E402


def seen_of(trustee):
    """What a browser would remember of this trustee's log now."""
    size, root = trustee.client().call("GET", "/log/checkpoint").body.decode().splitlines()[1:3]
    return {"key": trustee.log_key, "size": int(size), "root": base64.b64decode(root).hex(), "at": "2026-01-01T00:00:00Z"}


def recover_with_gap(old, copy):
    size, root = (copy / "log/checkpoint").read_text().splitlines()[1:3]
    new = old.successor("harbour")
    new.sign(edit=lambda text: text + f'gap: {{from: {size}, to: {int(size) + 150}, root: "{root}"}}\n')
    new.recover(copy)
    return new.start()


@needs_browser
def test_pages_follow_the_trustees(tmp_path):
    with Incumbent(tmp_path) as first:
        first.start()
        receipt = tmp_path / "old.tlog-proof"
        run("log", "proof", first.deposit(first.client("app-us"), "ana").headers["Holdfast-Receipt"], "--dir", first.dir, "-o", receipt)
        kept, document = seen_of(first), first.status()["hash"]
        second = first.successor()
        second.sign()
        second.take_over()
        copy = second.start().fetch()
        assert second.deposit(second.client("app-us"), "ben").status == 201
        second.wait_for(lambda: seen_of(second)["size"] > int((copy / "log/checkpoint").read_text().splitlines()[1]))
        lost = {**seen_of(second), "documents": [second.status()["hash"], document]}
        second.kill()
        third = recover_with_gap(second, copy)
        third.fetch()
        third.allow_rehearsal()
        fourth = third.successor("keystone")
        fourth.sign()
        fourth.take_over("--copy-only")
        given = {"chromium": CHROMIUM, "url": third.url, "console": third.ready["console_url"], "dir": str(third.dir),
                 "dist": str(ROOT / "console/dist"), "receipt": str(receipt), "kept": kept, "lost": lost}
        done = subprocess.run(["node", "--test", "--test-reporter=spec", ROOT / "tests/console/custody.test.mjs"], cwd=packages.install(),
                              env=dict(os.environ, CONSOLE_TEST=json.dumps(given)), capture_output=True, text=True, timeout=600)
        assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]
