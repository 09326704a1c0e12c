#!/usr/bin/env python3
"""Linters and format checks on new code.

lint.py BUILD [--all]: BUILD is a configured build folder whose compile_commands.json names each file by itself.

Files are exempt from checks that were added after them. Files in lint-before.txt are not checked at all. Files in
lint-basic.txt get flake8, mypy, eslint and the clang-tidy checks in BASIC_CHECKS. Every other file gets all checks of
.clang-tidy, clang-format, prettier and shellcheck too.

clang-tidy takes about ten seconds a file, so without --all it checks only the files that changed since the commit in
lint-base.txt, and those that directly include a changed header.
"""
import os
import pathlib
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.append(str(ROOT / "tests/node"))
import tools  # noqa: E402

BASIC_CHECKS = "-*,bugprone-use-after-move,bugprone-dangling-handle,readability-function-size"


def new_files() -> list[str]:
    before = set((ROOT / "tests/lint-before.txt").read_text().splitlines())
    listed = subprocess.run(["git", "ls-files", "--cached", "--others", "--exclude-standard"],
                            cwd=ROOT, check=True, capture_output=True, text=True).stdout.splitlines()
    return [name for name in listed if name not in before and (ROOT / name).exists()]


def changed_since_base() -> set[str] | None:
    """None if every file has to be checked: the clone lacks the base commit, or the checks themselves changed."""
    base = (ROOT / "tests/lint-base.txt").read_text().split()[-1]
    diff = subprocess.run(["git", "diff", "--name-only", base, "--"], cwd=ROOT, capture_output=True, text=True)
    untracked = subprocess.run(["git", "ls-files", "--others", "--exclude-standard"], cwd=ROOT, check=True, capture_output=True, text=True)
    changed = set(diff.stdout.splitlines() + untracked.stdout.splitlines())
    return None if diff.returncode != 0 or ".clang-tidy" in changed else changed


def is_affected(name: str, changed: set[str]) -> bool:
    included = re.findall(r'^#include "(.+)"', (ROOT / name).read_text(), re.MULTILINE)
    return name in changed or any("src/" + header in changed or header in changed for header in included)


def run(command: list[str]) -> bool:
    """True if the linter finds nothing that is an error; what it says is shown only then."""
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    if done.returncode != 0:
        print(done.stdout + done.stderr, flush=True)
    return done.returncode == 0


def tidy(name: str, build: str, basic: bool) -> bool:
    # Fuzzers and preloaded libraries are in no build of g++'s that names them. A header gets the flags of a source file near it.
    is_built = name.startswith("src/") and not name.endswith("_fuzz.cc")
    flags = ["-p", build] if is_built else ["--", "-xc++", "-std=c++20", "-Isrc", "-I.", "-isystem/usr/include/p11-kit-1"]
    checks = [f"--checks={BASIC_CHECKS}"] if basic else []
    # libstdc++ 12's stable_sort calls a deprecated function, which clang reports in the caller. g++ checks our own calls.
    warnings = ["--extra-arg=-Wno-unknown-warning-option", "--extra-arg=-Wno-deprecated-declarations"]
    return run(["clang-tidy-19", "--quiet", *warnings, *checks, name, *flags])


def ending(names: list[str], *suffixes: str) -> list[str]:
    return [name for name in names if name.endswith(suffixes)]


def main() -> int:
    build = sys.argv[1]
    files = new_files()
    basic = set((ROOT / "tests/lint-basic.txt").read_text().splitlines())
    strict = [name for name in files if name not in basic]
    sources = ending(files, ".cc") + ending(strict, ".h")
    changed = None if "--all" in sys.argv else changed_since_base()
    if changed is not None:
        sources = [name for name in sources if is_affected(name, changed)]
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        good = list(pool.map(lambda name: tidy(name, build, name in basic), sources))

    home = tools.install()
    scripts, web = ending(files, ".py"), (".ts", ".tsx", ".mjs")
    linters = [
        (["clang-format", "--dry-run", "--Werror"], ending(strict, ".cc", ".h")),
        (["shellcheck"], ending(strict, ".sh")),
        (["flake8", "--max-line-length", "150"], scripts),
        # Older files that these import are of any type to them.
        (["mypy", "--strict", "--follow-imports=skip"], [name for name in scripts if not name.startswith("tests/")]),
        ([str(home / "node_modules/.bin/eslint"), "--max-warnings=0", "--config", str(home / "eslint.config.mjs")], ending(files, *web)),
        ([str(home / "node_modules/.bin/prettier"), "--check"], ending(strict, *web)),
    ]
    good += [run(command + names) for command, names in linters if names]
    print(f"clang-tidy on {len(sources)} files, and {len(good) - len(sources)} other linters: {good.count(False)} failed")
    return 0 if all(good) else 1


if __name__ == "__main__":
    sys.exit(main())
