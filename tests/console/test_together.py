"""Orders that several parties sign, tickets that one asks of another, and witnesses, each in a browser of its own, in Debian's Chromium."""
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
from holdfast import Holdfast, run  # noqa: E402
from witnesses import Witness, have_shown, witnessed  # noqa: E402


def any_two_order(text):
    flow = ("  rescue:\n    to: bytedance\n    use: essential.service\n    gives: {profile: {language: clear}}\n"
            "    limit: 2 subjects per day\n    by: emergency\n"
            "  desk:\n    to: bytedance\n    use: essential.service\n    gives: {profile: {language: clear}}\n"
            "    by: request\n    approved-by: trustee\n    for-at-most: 4h\n    subjects-at-most: 20\n    erase-within: 14d\n")
    rules = "\n  suspend: {signed-by: any 2}\n  emergency: {signed-by: any 2, for-at-most: 4h}\n"
    return text.replace("flows:\n", "flows:\n" + flow, 1).rstrip() + rules


@pytest.fixture
def given(tmp_path, part):
    holdfast, witnesses = Holdfast(tmp_path), []
    if part == "witnesses":
        log_key = (holdfast.dir / "keys/log.vkey").read_text().strip()
        witnesses = [Witness(tmp_path, name, log_key) for name in ("treasury", "university", "bytedance")]
        have_shown(holdfast, witnesses)
    holdfast.start(adopt=False)
    try:
        holdfast.adopt(edit=lambda text: any_two_order(witnessed(witnesses)(text) if witnesses else text))
        for subject in ("u-2", "u-3"):
            holdfast.deposit(holdfast.client("app-us"), subject)
        run("emergency", "open", "rescue", "--for", "4h", "--purpose", "a person is missing", "--key", tmp_path / "oracle.key",
            "-o", tmp_path / "open.order", "--dir", holdfast.dir)
        yield {"chromium": CHROMIUM, "url": holdfast.url, "console": holdfast.ready["console_url"], "dir": str(holdfast.dir), "folder": str(tmp_path),
               "dist": str(ROOT / "console/dist"), "proof": run("log", "proof", 1, "--dir", holdfast.dir).stdout}
    finally:
        holdfast.stop()
        for witness in witnesses:
            witness.stop()


@needs_browser
@pytest.mark.parametrize("part", ["together", "tickets", "witnesses"])
def test_in_several_browsers(given, part):
    done = subprocess.run(["node", "--test", "--test-reporter=spec", ROOT / f"tests/console/{part}.test.mjs"], cwd=packages.install(),
                          env=dict(os.environ, CONSOLE_TEST=json.dumps(given)), capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]
