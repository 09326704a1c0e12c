"""`verify`, `log`, `report` and `ask` on the histories with workloads in tests/cases/evidence. No container runs."""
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
    (cases / "cluster.case").write_text("history: kubernetes\npasses\n")
    (cases / "public-cluster.case").write_text("history: kubernetes\nwithout private parts\npasses\n")
    (cases / "snapshots.case").write_text("history: snapshots\npasses\n")
    (cases / "public-late.case").write_text('history: snapshots\nwithout private parts\nadd: late {"like":"unsaved","at":"+7d"}\npasses\n')
    images = [f"image-{number}" for number in range(256)]
    release = {"hash": "manifests of web " + " ".join(images)}
    changes = {"submitted": release, "shown": release, "released": release, "east": {**release, "images": [f"hash of {each}" for each in images]}}
    (cases / "large.case").write_text("history: kubernetes\npasses\n" + "".join(f"change: {name} {json.dumps(to)}\n" for name, to in changes.items()))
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


@pytest.mark.parametrize("log, size", [("cluster/log", 4500), ("public-cluster/log", None)])
def test_a_reader_of_logs_is_a_recipient(logs, log, size):
    report = json.loads(check(logs, ["report"], log, "--json"))
    for told in (report, json.loads(check(logs, ["verify"], log, "--json"))):
        assert [(row["to"], row["reads"], row["sent_bytes"]) for row in told["workloads"]["logs"]] == [("support", 2, size)]
        assert told["workloads"]["destinations"] == []
    assert [(row["party"]["name"], row["abroad"], row["subjects"]) for row in report["recipients"]] == [("support", True, None)]
    assert [(row["reads"], row["by"]) for row in report["workloads"]["output_reads"]] == [(3, ["oak", "support"])]
    assert [(row["workload"], row["reads"], row["subjects"]) for row in report["tickets"]] == [("web", 2, None)]
    page = check(logs, ["report"], log)
    assert "2 reads of the workload" in page and "of 0 subjects" not in page and "employee 4711" not in page + json.dumps(report)


@pytest.mark.parametrize("log", ["cluster/log", "public-cluster/log"])
def test_access_to_logs_lasts_as_long_as_the_ticket(logs, log):
    answer = check(logs, ["agreement", "ask", "who could have had access on 2026-11-23?"], log)
    support, vendor = (next(part for part in answer.split("\n\n") if part.startswith(party)) for party in ("support (IE)", "vendor (US)"))
    assert "09:12:00 to 10:12:00  OPEN, 2 reads" in support and support.count("OPEN") == 1 and "errors since version 1" in support
    assert "no ticket was open" in vendor and "OPEN" not in vendor


def test_a_failed_check_of_a_cluster_is_shown(logs):
    assert "2 checks of a cluster's border by the trustee; 1 FAILED" in check(logs, ["verify"], "public-cluster/log")
    changes = json.loads(check(logs, ["report"], "cluster/log", "--json"))["changes"]
    assert [row["what"] for row in changes if row["kind"] == "workload.checked"] == [
        "web: failed; 1 finding in the entry's private part", "web: passed"]


def test_the_report_lists_all_images_of_the_largest_release(logs):
    [start] = json.loads(check(logs, ["report"], "large/log", "--json"))["workloads"]["starts"]
    assert start["right"] and len(set(start["images"])) == 256


def test_verify_and_the_report_show_failed_and_overdue_snapshots(logs):
    for log, is_late in (("snapshots/log", False), ("public-late/log", True)):
        (last,) = json.loads(check(logs, ["verify"], log, "--json"))["custody"]["snapshots"]
        assert [last[name] for name in ("snapshot", "restored-snapshot", "failing", "overdue", "expired")] == [6, 7, True, is_late, is_late]
        assert [last["test"][name] for name in ("snapshot", "result", "untested")] == [6, "passed", ["vault", "ports"]]
        for command in ("verify", "report"):
            text = check(logs, [command], log)
            assert "the last attempt FAILED" in text and "snapshot 7 was restored" in text and ("the next is OVERDUE" in text) == is_late
            assert "the test of snapshot 6 passed" in text and "(not tested: vault, ports)" in text
