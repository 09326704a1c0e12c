"""The files that the program carries are what the console's sources make, and the compiler is content with these."""
import os
import pathlib
import re
import subprocess
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
import entry_kinds  # noqa: E402
import packages  # noqa: E402
from holdfast import BINARY  # noqa: E402

FIRST_LOAD_BYTES_MAX = 250_000


def files_of(folder):
    return {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def test_the_built_files_are_what_the_sources_make():
    home = packages.install()
    done = subprocess.run(["npm", "run", "build"], cwd=home, capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stdout + done.stderr
    made, kept = files_of(home / "dist"), files_of(ROOT / "console/dist")
    assert made.keys() == kept.keys(), "run `npm run build` in console/, and commit console/dist"
    assert [name for name in made if made[name] != kept[name]] == []


def test_the_tables_of_entry_kinds_are_what_the_servers_sources_make():
    made = entry_kinds.generate(entry_kinds.HEADER.read_text(), entry_kinds.SOURCE.read_text())
    assert entry_kinds.TABLES.read_text() == made, "run `python3 tests/console/entry_kinds.py --write`"


def test_no_page_is_left_half_made():
    """Vite marks each import() and takes the marks out last; one that stays breaks the page that it fetches."""
    assert [name for name, text in files_of(ROOT / "console/dist").items() if b"__VITE" in text] == []


def test_each_refusal_that_it_explains_is_one_of_the_servers():
    remedies = (ROOT / "console/src/text/session-en.ts").read_text().split("  remedies: {")[1].split("\n  },")[0]
    codes, listed = re.findall(r'^ +"([a-z.-]+)":', remedies, re.M), (ROOT / "docs/reference/errors.md").read_text()
    assert codes and [code for code in codes if f"| `{code}` |" not in listed] == []


def test_a_first_visit_is_light():
    files = files_of(ROOT / "console/dist")
    # What the page names, the worker that reads the log, the texts of one language, and the pages that are fetched ahead; the rest comes when it
    # is opened.
    parts = re.compile(r"/(worker|fr|border|agreement|evidence)-")
    first = [text for name, text in files.items() if name == "index.html" or name.encode() in files["index.html"] or parts.search(name)]
    assert len(first) == 11
    compressed = subprocess.run(["gzip", "-9c"], input=b"".join(first), capture_output=True, check=True)
    assert len(compressed.stdout) <= FIRST_LOAD_BYTES_MAX


@pytest.mark.parametrize("part", ["log", "border", "asked", "text"])
def test_its_parts(part):
    done = subprocess.run(["node", "--test", "--test-reporter=spec", ROOT / f"tests/console/{part}.test.mjs"], cwd=packages.install(),
                          env=dict(os.environ, HOLDFAST_BINARY=str(BINARY)), capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stdout[-6000:]
