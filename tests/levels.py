#!/usr/bin/env python3
"""Builds and runs one level of the tests with ctest, and ends with the counts and what it left out.

levels.py BUILD quick|more|all [--only AREA,...] [--failed] [--jobs N]

`quick` has the unit tests, the checks of the sources, and the end-to-end tests in quick.txt. `more` has all other tests of the build.
"""
import argparse
import collections
import dataclasses
import json
import os
import pathlib
import re
import subprocess
import sys

import skips

HERE = pathlib.Path(__file__).resolve().parent
PYTEST_COUNTS = re.compile(r"^(?:\d+ \w+(?:, )?)+ in [\d.]+s\b.*$", re.MULTILINE)
GTEST_RESULT = re.compile(r"^\[ +(OK|FAILED|SKIPPED) +\] .* \(\d+ ms\)$", re.MULTILINE)
OUTCOMES = {"OK": "passed", "FAILED": "failed", "SKIPPED": "skipped", "error": "failed", "errors": "failed"}


@dataclasses.dataclass
class Suite:
    """One test of ctest's."""

    name: str
    labels: list[str]
    path: str | None  # The file or folder below tests/ that it runs.

    @property
    def is_unit(self) -> bool:
        return "unit" in self.labels or "plain" in self.labels

    @property
    def area(self) -> str:
        """A library, or a folder of tests/ or tests/e2e/."""
        if self.is_unit:
            return re.sub(r"_\d+$", "", self.name)
        if self.path and not re.fullmatch(r"\w+\.py", self.path):
            return self.path.removeprefix("e2e/").split("/")[0]
        return "fuzz" if "fuzz" in self.labels else "project"


def quick_tests() -> list[str]:
    return [line for line in (HERE / "quick.txt").read_text().splitlines() if line and not line.startswith("#")]


def is_listed(test: str, lines: list[str]) -> bool:
    return test.startswith(tuple(lines))


def belongs_to(suite: Suite, level: str, quick: list[str]) -> bool:
    if "full" in suite.labels and not os.environ.get("HOLDFAST_FULL"):
        return False
    if level == "all":
        return True
    if "pytest" not in suite.labels:
        return ("more" in suite.labels) == (level == "more")
    if level == "more":
        return suite.path not in quick
    return any(line.startswith((f"{suite.path}/", f"{suite.path}::")) or line == suite.path for line in quick)


def suites_of(build: pathlib.Path) -> list[Suite]:
    listed = subprocess.run(["ctest", "--test-dir", build, "--show-only=json-v1"], check=True, capture_output=True, text=True)
    suites = []
    for test in json.loads(listed.stdout)["tests"]:
        labels = next((one["value"] for one in test["properties"] if one["name"] == "LABELS"), [])
        paths = [word.removeprefix(f"{HERE}/") for word in test.get("command", []) if word.startswith(f"{HERE}/") and word[-3:] != ".sh"]
        suites.append(Suite(test["name"], labels, paths[0] if paths else None))
    return suites


def count_results(log: str) -> tuple[collections.Counter[str], list[str]]:
    """Returns the tests by outcome, and the suites that failed. A suite without tests of GoogleTest or pytest counts as one test."""
    counts: collections.Counter[str] = collections.Counter()
    failed = []
    for name, output in re.findall(r"^\d+/\d+ Test: (\S+)$(.*?)^\"\1\" end time", log, re.MULTILINE | re.DOTALL):
        found = collections.Counter(OUTCOMES[result] for result in GTEST_RESULT.findall(output))
        for line in PYTEST_COUNTS.findall(output)[-1:]:
            for number, outcome in re.findall(r"(\d+) (\w+)", line):
                found[OUTCOMES.get(outcome, outcome)] += int(number)
        if not output.rstrip().endswith("Test Passed.") and "Test Pass Reason:" not in output:
            failed.append(name)
            found["failed"] = found["failed"] or 1
        counts += found or collections.Counter(passed=1)
    return counts, failed


def select(options: argparse.Namespace, suites: list[Suite], failures: pathlib.Path) -> list[Suite]:
    if options.failed:
        names = failures.read_text().split() if failures.exists() else []
        suites = [suite for suite in suites if suite.name in names]
        if not suites:
            print("No test has failed since it last ran, so there is nothing to repeat.")
            sys.exit(0)
    if not options.only:
        return suites
    selected = []
    for word in options.only.split(","):
        matches = [suite for suite in suites if word in (suite.area, suite.name) or (word == "unit" and suite.is_unit)]
        if not matches:
            libraries, others = ({suite.area for suite in suites if suite.is_unit == is_unit} for is_unit in (True, False))
            sys.exit(f"ONLY={word} matches no test of this level.\nAreas: {' '.join(sorted(others))}\n"
                     f"Libraries (all of them: unit): {' '.join(sorted(libraries))}")
        selected += [suite for suite in matches if suite not in selected]
    return selected


def targets_of(suites: list[Suite], level: str) -> list[str]:
    """Unit tests need only their own programs."""
    targets = {f"{suite.area}_test" if suite.is_unit else "all" for suite in suites}
    targets |= {"mutants" for suite in suites if suite.name == "negative"}
    return sorted(targets | {"more_tests"} if "all" in targets and level != "quick" else targets)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("level", choices=["quick", "more", "all"])
    parser.add_argument("--only", default="")
    parser.add_argument("--failed", action="store_true")
    parser.add_argument("--jobs", default=str(os.cpu_count()))
    options = parser.parse_args()

    quick, every = quick_tests(), suites_of(options.build)
    for line in quick:
        if not (HERE / line.split("::")[0]).is_file():
            sys.exit(f"tests/quick.txt lists {line}, but there is no such file")
    failures = options.build / f"failed-{options.level}.txt"
    suites = select(options, [suite for suite in every if belongs_to(suite, options.level, quick)], failures)
    if subprocess.run(["cmake", "--build", options.build, "--target", *targets_of(suites, options.level)]).returncode != 0:
        return 1

    names = [suite.name for suite in suites]
    environment = dict(os.environ, MAKEFLAGS="", HOLDFAST_LEVEL="" if options.level == "all" else options.level)
    ran = subprocess.run(["ctest", "--test-dir", options.build, "--output-on-failure", "--no-tests=error", "-j", options.jobs,
                          "-R", f"^({'|'.join(names)})$"], env=environment)
    log = (options.build / "Testing/Temporary/LastTest.log").read_text(errors="replace")
    counts, failed = count_results(log)
    if not counts:
        print("ctest's log has no results, so every suite counts as failed. Another ctest in this build may have replaced the log.")
        failed = names
    earlier = failures.read_text().split() if failures.exists() else []
    failures.write_text("".join(f"{name}\n" for name in failed + [name for name in earlier if name not in names]))

    print()
    has_unexpected_skips = skips.report([log])
    if options.only or options.failed:
        print(f"Left out: the suites that {'ONLY' if options.only else 'FAILED'} does not select")
    elif options.level == "quick":
        unused = [suite for suite in every if suite not in suites]
        print(f"Left out: {len(unused)} suites, and {counts['deselected']} more tests of those that ran\n"
              "  make test-more       the other end-to-end tests, and Ceph\n"
              "  make test-sanitized  the unit tests and network tests under sanitizers, and the fuzzers\n"
              "  make test-full       also fault campaigns, planted bugs, the optimised build, packages, large sizes and Kubernetes")
    if failed:
        print(f"Failed: {' '.join(failed)}\nTo repeat only these, add FAILED=1 to the make command.")
    print(f"{counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped")
    return 1 if ran.returncode != 0 or failed or has_unexpected_skips else 0


if __name__ == "__main__":
    sys.exit(main())
