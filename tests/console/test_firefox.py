"""The console's main paths in Debian's Firefox, by WebDriver BiDi. Puppeteer drives it, because Playwright needs a command that it lacks."""
import pathlib
import shutil
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
from findings_stage import run_in_browser  # noqa: E402
from holdfast import Holdfast, disclose  # noqa: E402

FIREFOX = shutil.which("firefox-esr")


@pytest.mark.full
@pytest.mark.skipif(FIREFOX is None, reason="there is no firefox-esr here")
def test_the_main_paths_in_firefox(tmp_path):
    server = Holdfast(tmp_path).start()
    try:
        app = server.client("app-us")
        assert server.deposit(app, "u-1", name="Zoë Firefox").status < 300
        assert disclose(server.client("bytedance"), "support", "u-1").status == 200
        run_in_browser("firefox.test.mjs", server, firefox=FIREFOX, link=app.call("POST", "/v1/subjects/u-1/links").json()["url"])
    finally:
        server.stop()
