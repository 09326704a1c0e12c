"""Every output has the same list of findings."""
import contextlib
import html
import json
import os
import re
import sys
from unittest import mock

import findings_rig
import watch_rig
from holdfast import ROOT

sys.path.append(str(ROOT / "tests/console"))
import findings_stage  # noqa: E402


def attention(server, party):
    """Without the revisions, which only a status has."""
    listed = server.client(party).call("GET", "/v1/status").json()["attention"]
    return [{name: value for name, value in each.items() if name != "revision"} for each in listed]


def check_outputs(stage):
    server, listed = stage.server, attention(stage.server, "treasury")
    kinds = {each["kind"] for each in listed}
    assert stage.kinds <= kinds and bool(kinds) == bool(stage.kinds)
    assert len({each["id"] for each in listed}) == len(listed) and findings_rig.FREE_TEXT not in str(listed)
    logged = [each for each in listed if each["kind"] != "proposal.waiting"]
    as_auditor = ("--dir", server.dir, "--as", "treasury")
    resumed = (*as_auditor, "--state", server.folder / "verify.state")
    with mock.patch.dict(os.environ, stage.env):
        assert json.loads(server.verify(*resumed, "--json", check=True).stdout)["attention"] == logged
        assert json.loads(server.report(*as_auditor, "--json"))["attention"] == logged
        verified, page = server.verify(*resumed, check=True).stdout, server.report(*as_auditor)
        status = server.cli("status", profile="treasury").stdout
    for text in (verified, status, html.unescape(page)):
        assert [each["text"] for each in logged if each["text"] not in text] == []
    verdict = verified.splitlines()[-1]
    assert verdict.startswith("GOOD") and ("need attention" in verdict) == bool(listed)
    # A stage has no running mirror, and `status` gives no all-clear for one that has not reported.
    is_silent = "ATTENTION: the mirror has not reported" in status
    assert status.startswith("No finding needs attention") == (not listed and not is_silent)


def check_operator(server):
    """It gets what the public log shows, and the counts of notices, which are public too."""
    def without(findings, *prefixes):
        return [each for each in findings if not each["kind"].startswith(prefixes)]

    status, public = server.client("bytedance").call("GET", "/v1/status").json(), json.loads(server.verify("--json").stdout)["attention"]
    assert status["attention-partial"] and "unknown.private" in [each["kind"] for each in public]
    assert without(attention(server, "bytedance"), "erasure.overdue", "proposal.") == without(public, "unknown.private")
    assert [each["entries"] for each in status["attention"] if each["kind"] == "erasure.overdue"] == [[]]
    assert {"proposal.waiting", "agreement.ending"} <= {each["kind"] for each in status["attention"] if "bytedance" in each["parties"]}


def test_each_kind_reaches_every_output(tmp_path):
    with contextlib.closing(findings_rig.stages(tmp_path)) as stages, watch_rig.stage_check(tmp_path) as check_mailbox:
        for stage in stages:
            check_outputs(stage)
            check_mailbox(stage)
            if stage.kinds == findings_rig.BUSY:
                check_operator(stage.server)
            findings_stage.check(stage)


def test_the_manual_lists_every_kind():
    sources = "".join(file.read_text() for file in (ROOT / "src/ledger/findings").glob("*.cc") if not file.stem.endswith("_test"))
    section = (ROOT / "docs/oversee/watch.md").read_text().split("\n## Findings\n")[1]
    manual = set(re.findall(r"^\| `([a-z.]+\.[a-z]+)`", section, re.M))
    assert set(re.findall(r'"([a-z]+\.[a-z]+)"', sources)) == manual
    unstaged = {kind for kind in manual - findings_rig.KINDS if not kind.startswith("unknown.")}
    assert unstaged == {"agreement.undecided", "erasure.unfinished", "recovery.unsettled",
                        "backup.overdue", "mirror.failing", "certificate.expiring", "snapshot.lost", "snapshot.untested",
                        "staff.admitted", "staff.unticketed", "staff.unconfirmed", "staff.unwatched",
                        "upgrade.failed", "upgrade.held", "upgrade.unrehearsed", "code.read", "workload.degraded"}
