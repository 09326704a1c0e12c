"""Checks in Chromium that the console shows the findings of one stage of tests/e2e/findings_rig.py."""
import json
import os
import subprocess

import packages
from browser import CHROMIUM


def run_in_browser(script, server, **more):
    given = {"chromium": CHROMIUM, "url": server.url, "console": server.ready["console_url"], "dir": str(server.dir),
             "folder": str(server.folder), "dist": str(packages.SOURCES / "dist"), **more}
    done = subprocess.run(["node", "--test", "--test-reporter=spec", packages.ROOT / "tests/console" / script], cwd=packages.install(),
                          env=dict(os.environ, CONSOLE_TEST=json.dumps(given)), capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]


def check(stage):
    if stage.kinds and CHROMIUM:
        overseer = stage.server.client("treasury")
        run_in_browser("finding-kinds.test.mjs", stage.server, kinds=sorted(stage.kinds),
                       link=overseer.call("POST", "/v1/console/links").json()["url"], status=overseer.call("GET", "/v1/status").json())
