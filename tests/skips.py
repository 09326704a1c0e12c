#!/usr/bin/env python3
"""Prints every skipped test with its reason. In CI, fails on a reason that allowed-skips.txt does not list.

skips.py BUILD...: the build folders in which ctest has just run.
"""
import os
import pathlib
import re
import sys

ALLOWED = pathlib.Path(__file__).with_name("allowed-skips.txt")
PYTEST = re.compile(r"^SKIPPED \[\d+\] (?:\S*/)?(?P<test>\S+?): (?P<reason>.*)$", re.MULTILINE)
GTEST = re.compile(r": Skipped\n(?P<reason>.*)\n+\[  SKIPPED \] (?P<test>[^\s,]+)")


def skips_in(log: str) -> list[tuple[str, str]]:
    return [(found["test"], found["reason"]) for pattern in (PYTEST, GTEST) for found in pattern.finditer(log)]


def report(logs: list[str]) -> bool:
    """True if the skips must fail the run."""
    allowed = tuple(line for line in ALLOWED.read_text().splitlines() if line and not line.startswith("#"))
    skips = sorted({skip for log in logs for skip in skips_in(log)})
    unexpected = [skip for skip in skips if not skip[1].startswith(allowed)]
    print(f"Skipped: {len(skips)}, of which {len(unexpected)} unexpected")
    for test, reason in skips:
        print(f"  {test}: {reason}" + ("" if reason.startswith(allowed) else f" (not in tests/{ALLOWED.name})"))
    return bool(unexpected and os.environ.get("CI"))


if __name__ == "__main__":
    sys.exit(report([pathlib.Path(build, "Testing/Temporary/LastTest.log").read_text(errors="replace") for build in sys.argv[1:]]))
