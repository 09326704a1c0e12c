"""`make demo-gitea`, with and without the clean-up. The demo checks each of its steps; this adds what it shows, and the exact leftovers."""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile

import pytest

from gitea_demo import Demo
from gitea_images import HERE
from gitea_search import search
from guides.test_demo_workload import processes_with
from holdfast import BINARY, HANG_SECONDS, ROOT
from my_data_page import assert_brief

LEFT_BY_GITEA = {
    "S3, current objects": {"video in comment", "video in guest issue"},
    "S3, old versions": {"deleted video", "video in own issue"},
    "folder /data/avatars": {"first avatar", "hash of address"},
    "table public.action": {"draft of comment", "title of guest issue"},
    "table public.attachment": {"name of video in comment", "name of video in guest issue"},
    "table public.issue": {"guest issue", "title of guest issue"},
    "table public.issue_content_history": {"guest issue"},
}


@pytest.fixture
def demo():
    with tempfile.TemporaryDirectory(prefix="holdfast-gitea-") as folder, contextlib.ExitStack() as cleanup:
        yield Demo(pathlib.Path(BINARY).resolve(), pathlib.Path(folder).resolve(), cleanup)


def test_nothing_stays_with_the_examples_mapping(tmp_path_factory):
    temporary = tmp_path_factory.mktemp("t")  # Chromium's sockets need a short path.
    environment = os.environ | {"TMPDIR": str(temporary), "KEEP": "1", "CLEAN_UP": "", "PYTHONPATH": str(ROOT / "examples/workload")}
    with subprocess.Popen([sys.executable, "-Bu", ROOT / "examples/gitea/gitea_demo.py", BINARY], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, env=environment) as process:
        try:
            shown = ""
            while "Ctrl-C" not in shown:
                line = process.stdout.readline()
                assert line, "the demo ended early"
                print(line, end="", flush=True)
                shown += line
            url, authority = re.search(r"Gitea +(https:\S+), with a certificate from (.+)", shown).groups()
            assert b"own-issue" in subprocess.check_output(["curl", "-fsS", "--noproxy", "*", "--cacert", authority, f"{url}/priya/clips/issues"])
        finally:
            process.send_signal(signal.SIGINT)
            rest = process.communicate(timeout=HANG_SECONDS)[0]
    assert process.returncode == 0, rest
    for expected in ("loaded the existing data", "keeper is refused priya's address", "Your sign-in code is",
                     "her avatar and her 3 videos", "finds nothing of mira", "finds nothing of noah", "a search found no more",
                     "priya's 6 texts and 4 files", "gitea-us claims: 2 checked\n", "GOOD"):
        assert expected in shown
    assert len(re.findall(r"files/\S+(avatar\.png|mira-name-of-video\S+\.mp4)\n", shown)) == 4
    assert not list(temporary.glob("holdfast-*"))
    assert not [command for command in processes_with(f"TMPDIR={temporary}") if b"chrom" not in command]


def test_leftovers_are_reported_until_a_release_switches_the_clean_up_on(demo, tmp_path):
    demo.set_up(cleans_up=False)
    demo.require_tickets()
    preview = demo.site.execute("mirror", "holdfast", "mirror", "preview", demo.mira.id, "--residue")
    assert b"public.action, content" in preview  # Her address is in the JSON that describes a push.
    demo.export()
    demo.browser.call("POST", "/refresh", {})
    print("My data:", assert_brief(demo.browser, tmp_path))
    demo.erase()
    demo.expect_leftovers_reported()

    assert search(demo.site, demo.mira, demo.noah) == [LEFT_BY_GITEA] * 2
    rows = {"public.action": 2, "public.attachment": 2, "public.issue": 1, "public.issue_content_history": 2}
    reported = {each["subject"]: (each["rows"], each["files"]) for each in demo.site.mirror_status()["erasures"]}
    assert reported == {person.id: (rows, {"attachments": 4, "avatars": 2}) for person in (demo.mira, demo.noah)}
    assert "gitea-us claims: 2 incomplete\n" in demo.site.deployment.verify()

    shutil.copy(HERE / "mirror.yaml", demo.site.folder)
    demo.site.release()
    demo.site.wait_for_release()
    demo.expect_nothing_left()
    demo.verify()
