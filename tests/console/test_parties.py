"""Legal names, totals by country, the badges and declining, in Chromium. With HOLDFAST_SHOTS=FOLDER, it also saves screenshots."""
import json
import os
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
import packages  # noqa: E402
from browser import CHROMIUM, needs_browser  # noqa: E402
from holdfast import SMALLEST_MODULE, Holdfast, run  # noqa: E402
from named_parties import FIRST_NAME, MARKUP, SCRIPT, add_history, named  # noqa: E402
from test_report import told_by_program  # noqa: E402

FLOWS = """flows:
  desk: {to: bytedance, use: essential.service, gives: {profile: {language: clear}},
         by: request, approved-by: trustee, for-at-most: 4h, subjects-at-most: 20}
  rescue: {to: bytedance, use: essential.service, gives: {profile: {language: clear}}, limit: 20 subjects per day, by: emergency}
"""


def with_work_for_the_trustee(text):
    text = text.replace("module: {signed-by: [operator, overseer]", "module: {signed-by: [operator, trustee]")
    return text.replace("flows:\n", FLOWS, 1).rstrip() + "\n  emergency: {signed-by: overseer, for-at-most: 4h}\n"


@needs_browser
def test_parties_in_a_browser(tmp_path):
    holdfast = Holdfast(tmp_path).start(adopt=False)
    try:
        add_history(holdfast, with_work_for_the_trustee)
        overseer = ("--key", tmp_path / "treasury.key", "--dir", holdfast.dir)
        run("emergency", "open", "rescue", "--for", "1h", "--purpose", "a flood", *overseer)
        run("emergency", "close", "rescue", *overseer)
        (tmp_path / "ranker.wasm").write_bytes(SMALLEST_MODULE)
        holdfast.cli("module", "submit", holdfast.statement(SMALLEST_MODULE), tmp_path / "ranker.wasm", profile="bytedance")
        given = {"chromium": CHROMIUM, "url": holdfast.url, "console": holdfast.ready["console_url"], "dir": str(holdfast.dir),
                 "dist": str(ROOT / "console/dist"), "folder": str(tmp_path), "markup": MARKUP, "firstName": FIRST_NAME, "script": SCRIPT,
                 "countries": told_by_program(holdfast)["countries"],
                 "next": holdfast.agreement(3, lambda text: with_work_for_the_trustee(named("Example Video GmbH")(text)))}
        done = subprocess.run(["node", "--test", "--test-reporter=spec", ROOT / "tests/console/parties.test.mjs"], cwd=packages.install(),
                              env=dict(os.environ, CONSOLE_TEST=json.dumps(given)), capture_output=True, text=True, timeout=600)
        assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]
    finally:
        holdfast.stop()
