"""An analyst who has only a browser, in Chromium. With HOLDFAST_SHOTS=FOLDER, it also saves screenshots."""
import json
import os
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests" / folder) for folder in ("e2e", "e2e/oversight", "e2e/network", "console")]
import packages  # noqa: E402
from browser import CHROMIUM, needs_browser  # noqa: E402
from scenario import Scenario  # noqa: E402
from test_staff import order, with_staff  # noqa: E402


@needs_browser
def test_staff_in_a_browser(tmp_path):
    one = Scenario(tmp_path)
    try:
        one.adopt(2, edit=lambda text: with_staff(text).replace("suspend: {signed-by: overseer}", "suspend: {signed-by: any 2}"))
        order(one, "emergency", "open", "rescue", "--for", "1h", "--purpose", "a flood", key="oracle")
        order(one, "emergency", "close", "rescue", key="oracle")
        given = {"chromium": CHROMIUM, "url": one.url, "console": one.ready["console_url"], "dir": str(one.dir),
                 "dist": str(ROOT / "console/dist"), "folder": str(tmp_path), "ticket": one.ask_ticket().json()["ticket"]}
        done = subprocess.run(["node", "--test", "--test-reporter=spec", ROOT / "tests/console/staff.test.mjs"], cwd=packages.install(),
                              env=dict(os.environ, CONSOLE_TEST=json.dumps(given)), capture_output=True, text=True, timeout=600)
        assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]
        assert one.verify("--dir", one.dir, "--as", "treasury").returncode == 0
    finally:
        one.stop()
