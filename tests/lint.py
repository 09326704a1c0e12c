#!/usr/bin/env python3
"""Linters and format checks on new code.

lint.py BUILD [--all] [--seconds N]: BUILD is a configured build folder whose compile_commands.json names each file by itself.

Files are exempt from checks that were added after them. Files in lint-before.txt are not checked at all. Files in
lint-basic.txt get flake8, mypy, eslint and the clang-tidy checks in BASIC_CHECKS. Every other file gets all checks of
.clang-tidy, clang-format, prettier and shellcheck too.

clang-tidy takes about ten seconds a run, most of it for the headers, so it checks the files of one folder together.
Without --all it takes uncommitted files and those of the latest commits, newest first, and starts no folder after N seconds.
BUILD/tidy-passed.txt records the files that passed, by content, so the next run continues with the others.
"""
import argparse
import collections
import functools
import hashlib
import math
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor, as_completed

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.append(str(ROOT / "tests/node"))
import tools  # noqa: E402

BASIC_CHECKS = "-*,bugprone-use-after-move,bugprone-dangling-handle,readability-function-size"
ALIAS = re.compile(r"\bnamespace (\w+) = [\w:]+;|^using [\w:]*::(\w+);", re.MULTILINE)
RECENT_COMMITS = 100
FINDING = re.compile(r"^(?P<path>.+?):\d+:\d+: (?:fatal )?error: .*\[(?P<check>[^][,]+)[^][]*\]$", re.MULTILINE)


def git(*arguments: str) -> list[str]:
    return subprocess.run(["git", *arguments], cwd=ROOT, check=True, capture_output=True, text=True).stdout.splitlines()


def recently_changed(names: list[str]) -> list[str]:
    """The newest change comes first. A file that was only moved has not changed."""
    changes = ("--name-only", "--find-renames=100%", "--diff-filter=AM")
    changed = git("ls-files", "--others", "--exclude-standard") + git("diff", *changes, "HEAD")
    changed += git("log", *changes, "--format=", f"--max-count={RECENT_COMMITS}")
    return [name for name in dict.fromkeys(changed) if name in names]


def new_files() -> list[str]:
    before = set((ROOT / "tests/lint-before.txt").read_text().splitlines())
    listed = git("ls-files", "--cached", "--others", "--exclude-standard")
    return [name for name in listed if name not in before and (ROOT / name).exists()]


def digest(name: str, is_basic: bool) -> str:
    """Covers the checks, the file and the project's headers that it includes directly."""
    text = (ROOT / name).read_text()
    included = re.findall(r'^#include "(.+)"', text, re.MULTILINE)
    headers = [path for header in included for path in (ROOT / "src" / header, ROOT / header) if path.exists()]
    parts = [(ROOT / ".clang-tidy").read_text(), BASIC_CHECKS if is_basic else "", text, *(path.read_text() for path in headers)]
    return hashlib.sha256("\0".join(parts).encode()).hexdigest()[:24]


def run(command: list[str]) -> bool:
    """True if the linter finds nothing that is an error; what it says is shown only then."""
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    if done.returncode != 0:
        print(done.stdout + done.stderr, flush=True)
    return done.returncode == 0


@functools.cache
def gcc_folder() -> pathlib.Path:
    """clang would read the headers of the distribution's GCC, which is older."""
    return pathlib.Path(subprocess.check_output(["g++", "-print-libgcc-file-name"], text=True).strip()).resolve().parent


def tidy_command(name: str, build: str, is_basic: bool, *options: str) -> list[str]:
    # Fuzzers and preloaded libraries are in no build of g++'s that names them. A header gets the flags of a source file near it.
    is_built = name.startswith("src/") and not name.endswith("_fuzz.cc")
    flags = ["-p", build] if is_built else ["--", "-xc++", "-std=c++23", "-Isrc", "-I.", "-isystem/usr/include/p11-kit-1"]
    checks = [f"--checks={BASIC_CHECKS}"] if is_basic else []
    extra = ["--extra-arg=-Wno-unknown-warning-option", f"--extra-arg=--gcc-install-dir={gcc_folder()}"]
    return ["clang-tidy-22", "--quiet", *extra, *checks, *options, name, *flags]


def may_have_unused_alias(text: str) -> bool:
    """clang-tidy reports unused using-declarations and namespace aliases only in the first file of a joint run."""
    code = re.sub(r"//.*|^#include .*", "", text, flags=re.MULTILINE)
    return any(not re.search(rf"(?<![\w:]){alias[1] or alias[2]}\b", code[alias.end():]) for alias in ALIAS.finditer(code))


def suspects(names: list[str], build: str, basic: set[str]) -> list[str]:
    """Checks the files as one translation unit, and returns those with a finding. If they do not compile together, it returns all."""
    shown = "--header-filter=(" + "|".join(map(re.escape, names)) + ")$"
    # bugprone-suspicious-include reports a .cc file in an -include option, but not in a header that the filter hides.
    with tempfile.NamedTemporaryFile("w", suffix=".h") as joined:
        joined.writelines(f'#include "{ROOT / name}"\n' for name in names[1:])
        joined.flush()
        command = tidy_command(names[0], build, basic.issuperset(names), shown, "--extra-arg=-w", f"--extra-arg=-include{joined.name}")
        done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    findings = [(found["path"], found["check"]) for found in FINDING.finditer(done.stdout)]
    if (done.returncode != 0 and not findings) or done.returncode < 0 or any(check == "clang-diagnostic-error" for _, check in findings):
        return names
    return [name for name in names
            if any(path.endswith(name) and (name not in basic or check in BASIC_CHECKS.split(",")) for path, check in findings)]


def tidy(sources: list[str], build: str, basic: set[str], check_all: bool, seconds: float) -> list[bool]:
    """Returns a result for each file that it checked."""
    digests = {name: digest(name, name in basic) for name in sources}
    record, deadline = ROOT / build / "tidy-passed.txt", time.monotonic() + (math.inf if check_all else seconds)
    recorded = set(record.read_text().split()) if record.exists() and not check_all else set()
    clean = {name for name in sources if digests[name] in recorded}
    groups = collections.defaultdict(list)
    for name in sources:
        if name not in clean:
            is_library = name.startswith("src/") and not re.search(r"(_test|_fuzz|_bench|/main|/testing)\.(cc|h)$", name)
            groups[os.path.dirname(name) if is_library else name].append(name)

    def check(names: list[str]) -> list[bool]:
        if time.monotonic() >= deadline:
            return []
        # Only a file's own run can fail it, because files that are joined can disturb each other.
        alone = suspects(names, build, basic) if len(names) > 1 else names
        alone = alone + [name for name in names if may_have_unused_alias((ROOT / name).read_text())]
        return [name not in alone or run(tidy_command(name, build, name in basic)) for name in names]

    results: list[bool] = []
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        started = {pool.submit(check, names): folder for folder, names in groups.items()}
        for count, finished in enumerate(as_completed(started), 1):
            names, good = groups[started[finished]], finished.result()
            if not good:
                continue
            print(f"[{count}/{len(groups)}] clang-tidy {started[finished]}", flush=True)
            results += good
            clean.update(name for name, is_good in zip(names, good) if is_good)
            # An interrupted run keeps what it has found.
            record.write_text("".join(sorted({digests[name] + "\n" for name in clean})))
    if left := sum(map(len, groups.values())) - len(results):
        print(f"clang-tidy left out {left} files with older changes, after {seconds:g} s. Run it again to continue, or set TIDY_SECONDS.")
    return results


def ending(names: list[str], *suffixes: str) -> list[str]:
    return [name for name in names if name.endswith(suffixes)]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    parser.add_argument("--all", action="store_true")
    parser.add_argument("--seconds", type=float, default=120)
    options = parser.parse_args()
    files = new_files()
    basic = set((ROOT / "tests/lint-basic.txt").read_text().splitlines())
    strict = [name for name in files if name not in basic]
    sources = ending(files, ".cc") + ending(strict, ".h")
    good = tidy(sources if options.all else recently_changed(sources), options.build, basic, options.all, options.seconds)
    tidied = len(good)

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
    print(f"clang-tidy on {tidied} files, and {len(good) - tidied} other linters: {good.count(False)} failed")
    return 0 if all(good) else 1


if __name__ == "__main__":
    sys.exit(main())
