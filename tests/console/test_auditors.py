"""The pages under an agreement that names auditors: for the public, an auditor and a person, and from a mirror."""
import json
import os
import pathlib
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
import packages  # noqa: E402
from browser import CHROMIUM, needs_browser  # noqa: E402
from holdfast import Holdfast, disclose, run  # noqa: E402


def with_auditors(text):
    return text if "\nauditors:" in text else text.rstrip() + "\nauditors: [treasury]\n"


def make_mirrors(holdfast, folder):
    """An honest one, one with a changed private part, and one without the bundle of private parts."""
    run("log", "export", folder / "honest", "--dir", holdfast.dir, "--as", "treasury")
    for name in ("forged", "missing"):
        shutil.copytree(folder / "honest", folder / name)
        [bundle] = [path for path in (folder / name / "private").rglob("*") if path.is_file()]
        if name == "forged":
            bundle.write_bytes(bundle.read_bytes().replace(b'"records":1', b'"records":2', 1))
        else:
            bundle.rename(folder / name / "private/other")


@needs_browser
def test_split_entries_in_a_browser(tmp_path):
    holdfast = Holdfast(tmp_path).start(adopt=False)
    try:
        holdfast.adopt(edit=with_auditors)
        app, operator = holdfast.client("app-us"), holdfast.client("bytedance")
        for subject in ("u-1", "u-2"):
            assert holdfast.deposit(app, subject).status < 300
            assert disclose(operator, "support", subject).status == 200
        assert app.call("GET", "/v1/subjects/u-1/export").status == 200
        make_mirrors(holdfast, tmp_path)
        given = {"chromium": CHROMIUM, "url": holdfast.url, "console": holdfast.ready["console_url"], "dir": str(holdfast.dir),
                 "dist": str(ROOT / "console/dist"), "folder": str(tmp_path)}
        done = subprocess.run(["node", "--test", "--test-reporter=spec", ROOT / "tests/console/auditors.test.mjs"], cwd=packages.install(),
                              env=dict(os.environ, CONSOLE_TEST=json.dumps(given)), capture_output=True, text=True, timeout=600)
        assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]
    finally:
        holdfast.stop()
