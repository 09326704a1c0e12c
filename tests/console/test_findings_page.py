"""The Findings page in Chromium: its one sentence and its buttons. findings_stage.py checks each kind of finding."""
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
from browser import needs_browser  # noqa: E402
from findings_stage import run_in_browser  # noqa: E402
from holdfast import BINARY, Holdfast  # noqa: E402

FLOWS = """flows:
  desk: {to: bytedance, use: essential.service, gives: {profile: {language: clear}},
         by: request, approved-by: overseer, for-at-most: 4h, subjects-at-most: 20}
  rescue: {to: bytedance, use: essential.service, gives: {profile: {birthdate: clear, email: token}}, limit: 20 subjects per day, by: emergency}
"""
ORDERS = "\n  emergency: {signed-by: trustee, for-at-most: 4h}\n  suspend: {signed-by: overseer}\n"


@needs_browser
def test_findings_in_a_browser(tmp_path):
    server = Holdfast(tmp_path).start(adopt=False)
    try:
        server.adopt(edit=lambda text: text.replace("flows:\n", FLOWS, 1).rstrip() + ORDERS)
        assert server.deposit(server.client("app-us"), "u-1").status < 300
        run_in_browser("findings.test.mjs", server, binary=str(BINARY))
    finally:
        server.stop()
