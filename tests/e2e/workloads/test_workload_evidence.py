"""`verify`, `log`, `report` and `ask` on the log of tests/cases/evidence/workloads.history. No container runs."""
import json
import pathlib
import shutil
import subprocess

import pytest

from holdfast import BINARY, run

CASES = pathlib.Path(__file__).resolve().parents[2] / "cases/evidence"
WRITER = BINARY.parents[1] / "tests/write_evidence_cases"


@pytest.fixture(scope="module")
def logs(tmp_path_factory):
    """A folder with an auditor's mirror in audit/log, and a public one in public/log."""
    assert WRITER.exists(), "build the target write_evidence_cases first"
    cases, out = tmp_path_factory.mktemp("cases"), tmp_path_factory.mktemp("logs")
    shutil.copytree(CASES, cases, ignore=shutil.ignore_patterns("*.case"), dirs_exist_ok=True)
    (cases / "audit.case").write_text("history: workloads\npasses\n")
    (cases / "public.case").write_text("history: workloads\nwithout private parts\npasses\n")
    subprocess.run([WRITER, cases, out], check=True, timeout=120)
    return out


def check(logs, command, log, *more):
    keys = json.loads((logs / "audit/verdict.json").read_text())["parties"]
    return run(*command, logs / log, *(word for key in keys for word in ("--party", key)), *more).stdout


def test_verify_lists_what_workloads_sent(logs):
    text = check(logs, ["verify"], "audit/log")
    assert "web, destination mail (smtp.mailer.example:587) to mailer" in text and "4 blocked attempts" in text and "GOOD" in text
    assert "logs totals once a minute" in text
    workloads = json.loads(check(logs, ["verify"], "audit/log", "--json"))["workloads"]
    assert [(row["to"], row["connections"], row["sent_bytes"]) for row in workloads["destinations"] + workloads["ports"]] == [
        ("mailer", 3, 500000), ("bank", 1, 1200), ("subjects", 40, 3000000)]
    assert workloads["blocked_attempts"] == 4
    assert "workloads" not in json.loads(check(logs, ["verify"], "honest/log", "--json"))


def test_verify_without_private_parts_shows_connections_only(logs):
    text = check(logs, ["verify"], "public/log")
    assert "3 connections; bytes are private" in text and "their number is private" in text and "NOT CHECKED  the byte limits" in text
    workloads = json.loads(check(logs, ["verify"], "public/log", "--json"))["workloads"]
    assert [(row["connections"], row["sent_bytes"]) for row in workloads["destinations"] + workloads["ports"]] == [(3, None), (1, None), (None, None)]
    assert (workloads["blocked_attempts"], workloads["blocked_entries"]) == (None, 1)


def test_a_resumed_run_says_that_it_counts_only_new_entries(logs, tmp_path):
    check(logs, ["verify"], "audit/log", "--state", tmp_path / "state")
    resumed = check(logs, ["verify"], "audit/log", "--state", tmp_path / "state")
    assert "Workloads, in the entries that this run checked:\n    no connections" in resumed


def test_a_mirror_has_the_statements_and_private_parts(logs, tmp_path):
    run("log", "export", tmp_path / "mirror", "--log", logs / "audit/log")
    assert json.loads(check(logs, ["verify"], tmp_path / "mirror", "--json"))["verdict"] == "good"
    for log, attempts in ((tmp_path / "mirror", ["dns telemetry.example", "tcp 192.0.2.1:443"]), (logs / "public/log", None)):
        entries = [json.loads(line) for line in run("log", "tail", "-n", "100", "--log", log).stdout.splitlines()]
        assert [entry.get("attempts") for entry in entries if entry["kind"] == "workload.blocked"] == [attempts]


def test_the_report_and_the_answer_on_access_name_the_destinations(logs):
    report = json.loads(check(logs, ["report"], "audit/log", "--json"))
    assert [(row["party"]["name"], row["abroad"]) for row in report["recipients"]] == [("bank", True), ("mailer", False)]
    answer = check(logs, ["agreement", "ask", "who could have had access on 2026-11-23?"], "audit/log")
    assert "could be released to bank, mailer" in answer and "by destination mail of workload web" in answer and "OPEN, 2 connections" in answer
