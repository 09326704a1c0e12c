"""The program's report and the console, which shows the program's analysis, must both give the reasons in tests/cases/abroad.yaml."""
import json
import os
import pathlib
import shutil
import subprocess
import sys

import pytest
import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
import packages  # noqa: E402
from holdfast import run  # noqa: E402
from test_verdicts import WRITER  # noqa: E402

TABLE = yaml.load((ROOT / "tests/cases/abroad.yaml").read_text(), yaml.SafeLoader)
#: The first of these that a sentence of the program's report contains names its reason.
REASONS = {"UTC, the administrators": "former administrators", "the administrators": "administrators", "lacks 'isolated'": "pages",
           "has 'external-links'": "links", "administers workload": "staff", "had a ticket": "ticket", "without a ticket": "unticketed"}


def case_text(log):
    """In the format of tests/cases/evidence/README.md."""
    lines, version = ["history: admins", "leave out: everything", "passes"], 0
    for place, item in enumerate(log):
        if isinstance(item, str):
            entry = TABLE["entries"][item]
        else:
            version += 1
            edits = {old: new for name in item for old, new in TABLE["edits"][name].items()}
            entry = {"kind": "agreement.adopted", "party": "oak", "version": version, "agreement": version, "signed_by": ["acme", "oak", "treasury"],
                     "document": {"file": "admins.yaml", "with": edits}, "at": "+1m" if place else "2026-11-23T09:00:00.000Z"}
        lines.append(f"add: {item if item == 'asked' else f'entry-{place}'} {json.dumps({'at': '+1m', **entry})}")
    return "\n".join(lines) + "\n"


@pytest.fixture(scope="module")
def answers(tmp_path_factory):
    """For each case: where its log is, its period, and the console's answer."""
    cases, logs = tmp_path_factory.mktemp("cases") / "evidence", tmp_path_factory.mktemp("logs")
    shutil.copytree(ROOT / "tests/cases/evidence", cases, ignore=shutil.ignore_patterns("*.case"))
    asked = []
    for number, case in enumerate(TABLE["cases"]):
        (cases / f"{number}.case").write_text(case_text(case["log"]))
        asked.append({"folder": str(logs / f"{number}/log"), **{name: str(case[name]) for name in ("from", "to") if name in case}})
    subprocess.run([WRITER, cases, logs], check=True, timeout=600)
    for number in range(len(asked)):
        run("console", "--save", logs / f"{number}/saved.html", "--log", logs / f"{number}/log")
    done = subprocess.run(["node", ROOT / "tests/console/abroad.mjs"], cwd=packages.install(), env=dict(os.environ, ABROAD_CASES=json.dumps(asked)),
                          capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stderr[-4000:]
    return list(zip(asked, json.loads(done.stdout), strict=True))


@pytest.mark.parametrize("number", range(len(TABLE["cases"])), ids=[case["name"] for case in TABLE["cases"]])
def test_both_give_the_reasons_of_the_table(answers, number):
    expected, (asked, console) = TABLE["cases"][number]["reasons"], answers[number]
    verdict = json.loads((pathlib.Path(asked["folder"]).parent / "verdict.json").read_text())
    assert verdict["findings"] == []
    options = [word for key in verdict["parties"] for word in ("--party", key)]
    options += [word for name in ("from", "to") if name in asked for word in (f"--{name}", asked[name])]
    report = json.loads(run("report", asked["folder"], "--json", *options).stdout)
    program = [next((reason for words, reason in REASONS.items() if words in line), line) for line in report.get("possible_transfers", [])]
    assert sorted(program) == sorted(console["reasons"]) == sorted(expected)
    assert console["verdict"] == ("possible" if expected else "unrecorded")
    for member in ("tickets", "rights_checks", "uncounted_administrators"):
        assert console["told"].get(member) == report.get(member)
