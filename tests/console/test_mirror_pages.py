"""The pages under an agreement with a mirror."""
import json
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
from browser import CHROMIUM, needs_browser  # noqa: E402
from holdfast import Holdfast  # noqa: E402
from mirroring import with_mirror  # noqa: E402
from test_data_model import node  # noqa: E402


@needs_browser
def test_the_pages_say_what_a_mirror_leaves_out(tmp_path):
    holdfast = Holdfast(tmp_path).start(adopt=False)
    try:
        holdfast.adopt(edit=with_mirror)
        holdfast.deposit(holdfast.client("app-us"), "u-1")
        given = {"chromium": CHROMIUM, "url": holdfast.url, "console": holdfast.ready["console_url"], "dir": str(holdfast.dir),
                 "dist": str(ROOT / "console/dist")}
        node("--test", "--test-reporter=spec", ROOT / "tests/console/mirror.test.mjs", CONSOLE_TEST=json.dumps(given))
    finally:
        holdfast.stop()
