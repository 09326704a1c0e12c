"""The console's sources with Node's packages, as its package-lock.json has them, in build/console."""
from __future__ import annotations

import pathlib
import shutil
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/node"))
from tools import install_into  # noqa: E402

SOURCES = ROOT / "console"
FOLDER = ROOT / "build/console"
#: The console imports the client's signed-note code by a relative path, so the copy needs this folder beside it.
CLIENT = "sdk/typescript"
LEFT_OUT = ("node_modules", "dist")


def copy() -> None:
    """Leaves an up-to-date copy alone, because other suites may be reading it."""
    paths = [path for folder in (SOURCES, ROOT / CLIENT) for top in folder.iterdir() if top.name not in LEFT_OUT for path in (top, *top.rglob("*"))]
    state, copied = repr([(path, path.stat().st_ctime_ns) for path in sorted(paths)]), FOLDER / ".copied"
    if copied.exists() and copied.read_text() == state:
        return
    shutil.rmtree(FOLDER / "src", ignore_errors=True)
    shutil.copytree(ROOT / CLIENT, FOLDER.parent / CLIENT, ignore=shutil.ignore_patterns(*LEFT_OUT), dirs_exist_ok=True)
    for path in SOURCES.iterdir():
        if path.name in LEFT_OUT:
            continue
        if path.is_dir():
            shutil.copytree(path, FOLDER / path.name, dirs_exist_ok=True)
        else:
            shutil.copy(path, FOLDER)
    copied.write_text(state)


def install() -> pathlib.Path:
    """The folder with the sources as they are now, and node_modules."""
    return install_into(FOLDER, copy)
