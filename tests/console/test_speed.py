"""The console's first load, its check of a long log, and its lists, timed in Debian's Chromium."""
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


@needs_browser
@pytest.mark.parametrize("short, long", [(2_000, 30_000), pytest.param(100_000, 1_000_000, marks=pytest.mark.full)])
def test_it_is_quick(short, long):
    given = {"chromium": CHROMIUM, "dist": str(ROOT / "console/dist"), "shortEntries": short, "longEntries": long}
    done = subprocess.run(["node", "--test", "--test-reporter=spec", ROOT / "tests/console/speed.test.mjs"], cwd=packages.install(),
                          env=dict(os.environ, CONSOLE_TEST=json.dumps(given)), capture_output=True, text=True, timeout=600)
    print(done.stdout)  # the figures
    assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]
