"""The examples of docs/develop/http.md, as they stand, against a server that was set up as docs/getting-started.md says."""
import os
import re
import subprocess
import sys

import pytest

from holdfast import BINARY, HANG_SECONDS, ROOT, Holdfast

sys.path.append(str(ROOT / "tests/node"))
import tools  # noqa: E402

PAGE = (ROOT / "docs/develop/http.md").read_text()
URL = "https://127.0.0.1:8443"
CHECKED = "the evidence is about this answer: True"


def as_the_page_says(agreement):
    """With the two lines by which people are found."""
    (lines,) = blocks("yaml")
    find_by, login = (re.search(rf"^ +{name}: .*\n", lines, re.M)[0] for name in ("find-by", "login"))
    return agreement.replace("  views:\n    from:", find_by + "  views:\n    from:").replace("flows:\n", "flows:\n" + login)


@pytest.fixture(scope="module")
def first(tmp_path_factory):
    one = Holdfast(tmp_path_factory.mktemp("first"))
    one.start(adopt=False)
    one.adopt(edit=as_the_page_says)
    yield one
    one.stop()


def blocks(language):
    return re.findall(rf"^```{language}\n(.*?)^```$", PAGE, re.M | re.S)


def play(first, *command):
    environment = dict(os.environ, HOLDFAST_SERVER=first.ready["url"], PATH=f"{BINARY.parent}:{os.environ['PATH']}")
    done = subprocess.run(command, cwd=first.folder, capture_output=True, text=True, timeout=HANG_SECONDS, env=environment)
    assert done.returncode == 0, f"{done.stdout}\n{done.stderr}"
    return done.stdout


def test_curl(first):
    # A ticket waits for somebody who approves it: test_tickets.py.
    commands = "\n".join(each for each in blocks("sh") if "/v1/tickets" not in each)
    script = "set -euo pipefail\n" + commands.replace(URL, first.ready["url"])
    said = play(first, "bash", "-c", script)
    assert '"email":"ada@example.org"' in said and '"code":"vault.subject.unknown"' in said


def test_python(first):
    (code,) = blocks("python")
    assert CHECKED in play(first, "/usr/bin/python3", "-c", code)


def test_typescript(first):
    """Node ignores the types, so the compiler checks them first."""
    modules = tools.install() / "node_modules"
    (code,) = blocks("ts")
    (first.folder / "account.mts").write_text(code)
    play(first, modules / ".bin/tsc", "--strict", "--noEmit", "--skipLibCheck", "--target", "ES2022", "--module", "NodeNext", "--types", "node",
         "--typeRoots", modules / "@types", "account.mts")
    assert CHECKED.replace("True", "true") in play(first, "node", "account.mts")
