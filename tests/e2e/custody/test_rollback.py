"""A server does not start from an old copy of its store until the log is complete, or the parties have declared the gap."""
import json
import re
import shutil

import pytest
from custody.people import audit, export_log, observe, outcome, use_rights_and_limits
from custody.rig import TRUSTEE_QUORUM, error_code
from holdfast import SIGNERS, run
from social import App
from witnesses import Witness


def take_snapshot(server):
    server.stop()
    shutil.copytree(server.dir / "data", server.folder / "snapshot")
    server.start()


def roll_back(server):
    server.stop()
    shutil.rmtree(server.dir / "data")
    shutil.copytree(server.folder / "snapshot", server.dir / "data")


def mark_restored(server, *words, **options):
    return run("store", "mark-restored", "--dir", server.dir, *words, **options)


def sign_gap(server, gap, signers=TRUSTEE_QUORUM, name="gap.order"):
    file, words = server.folder / name, (*gap, "--agreement", "us-users", "--reason", "the disk failed")
    file.unlink(missing_ok=True)
    for signer in signers:
        run("store", "declare-gap", *words, "--key", server.folder / f"{signer}.key", "-o", file)
        words = ("--order", file)
    return file


def test_an_older_store_does_not_serve_an_erased_person(old):
    take_snapshot(old)
    App(old).erase("erased")
    old.stop()
    shutil.copytree(old.dir / "data", old.folder / "newest")
    roll_back(old)
    assert "evidence.rollback" in old.refused_start()
    mark_restored(old)
    assert "evidence.rollback" in old.refused_start()
    config = old.dir / "holdfast.yaml"
    listed = config.read_text()
    config.write_text(re.sub(r"(?m)^witnesses:.*\n", "", listed))
    assert "witness.unconfigured" in old.refused_start()
    config.write_text(listed)
    shutil.rmtree(old.dir / "data")
    shutil.move(old.folder / "newest", old.dir / "data")
    assert outcome(old.start(), "erased") == "vault.subject.unknown" and audit(old).returncode == 0


def test_an_unreachable_witness_delays_a_start(old):
    old.stop()
    old.witnesses[0].stop()
    old.launch().wait_for(lambda: "witness.waiting" in old.events())
    assert not old.is_ready() and old.stop() == 0
    old.launch().wait_for(lambda: old.events().count("witness.waiting") == 2)
    old.witnesses[0].start()
    old.wait_for(old.is_ready)
    assert outcome(old, "ana") == 200 and old.status()["rollback-check"]


def test_a_lost_witness_is_replaced_while_the_server_is_stopped(old):
    old.stop()
    lost, other = old.witnesses[0], Witness(old.folder, "other", old.log_key)
    old.others.append(other)
    lost.stop()
    config = old.dir / "holdfast.yaml"
    config.write_text(config.read_text().replace(lost.key, other.key).replace(lost.url, other.url))
    assert "witness.unconfigured" in old.refused_start()
    old.witnesses = [other]
    adopt = ("agreement", "adopt", "--offline", "--dir", old.dir)
    assert error_code(run(*adopt, old.signed(2, ["oracle"]), check=False)) == "agreement.quorum"
    run(*adopt, old.signed(2))
    assert outcome(old.start(), "ana", "support", "bytedance") == 200 and audit(old).returncode == 0


@pytest.mark.parametrize("source", ["mirror", "escrow"])
def test_a_restore_catches_up_from_a_copy_of_the_log(old, tmp_path, source):
    old.cli("backup", tmp_path / "records", "--keys", tmp_path / "keys", profile="oracle")
    stale = export_log(old, tmp_path / "stale")
    old.adopt(2)
    before = observe(use_rights_and_limits(old))
    assert old.deposit(old.client("app-us"), "newcomer").status == 201
    old.stop()  # This logs the refusals that the server has only counted so far.
    audit(old.start(), "--state", tmp_path / "state", check=True)
    copy = export_log(old, tmp_path / "mirror") if source == "mirror" else old.fetch("--log-only")
    run("log", "export", tmp_path / "public", "--log", old.evidence_url)
    old.stop()
    shutil.rmtree(old.dir / "data")
    run("restore", tmp_path / "records", "--keys", tmp_path / "keys", "--to", old.dir / "data")
    assert "evidence.rollback" in old.refused_start()
    adopted = run("agreement", "adopt", old.in_force, "--offline", "--dir", old.dir, check=False)
    assert error_code(adopted) == "evidence.rollback", "its entry would fork the log"
    assert "cannot start yet" in mark_restored(old, "--log", stale).stderr
    assert error_code(mark_restored(old, "--log", tmp_path / "public", check=False)) == "evidence.copy.public"
    missing = json.loads(mark_restored(old, "--log", copy, "--json").stdout)["missing_writes"]
    assert [(each["collection"], each["party"], each["deposited"]) for each in missing] == [("profile", "app-us", 1)]
    assert json.loads(mark_restored(old, "--log", copy, "--json").stdout)["appended"] == 0
    assert observe(old.start()) == before and outcome(old, "newcomer") == "vault.subject.unknown"
    assert old.client().call("GET", "/v1/orders").json()["version"] == 2
    assert "GAP" not in audit(old, "--state", tmp_path / "state", check=True).stdout


def test_a_signed_order_declares_one_gap(old, tmp_path):
    take_snapshot(old)
    audit(use_rights_and_limits(old), "--state", tmp_path / "state", check=True)
    mirror = export_log(old, tmp_path / "mirror")
    roll_back(old)
    first, last, root = gap = re.search(r"declare-gap (\d+) (\d+) (\S+=)", old.refused_start()).groups()
    assert error_code(mark_restored(old, "--order", sign_gap(old, gap, ["oracle"]), check=False)) == "agreement.gap.quorum"
    for wrong in ((int(first) - 1, last, root), (first, last, "A" * 43 + "=")):
        assert error_code(mark_restored(old, "--order", sign_gap(old, wrong), check=False)) == "evidence.gap.wrong"
    assert error_code(mark_restored(old, "--order", sign_gap(old, (first, int(last) - 1, root)), check=False)) == "evidence.rollback"
    signed = sign_gap(old, gap)
    signed.write_bytes(signed.read_bytes().replace(b"\n", b"\r\n"))
    assert "Keep callers away" in mark_restored(old, "--order", signed).stderr
    assert outcome(old.start(), "ana", "support", "bytedance") == 200, "the witness cosigns again"
    for words in ((), ("--state", tmp_path / "state"), ("--state", tmp_path / "state")):
        assert "GAP" in audit(old, *words, check=True).stdout
    for shown in (old.status(), json.loads(old.report("--json"))["custody"]):
        assert [(each["from"], each["to"]) for each in shown["gaps"]] == [(int(first), int(last))]
    day, parties = old.status()["gaps"][0]["at"][:10], (f"--party={old.folder / each}.vkey" for each in SIGNERS)
    assert "note: GAP" in run("agreement", "ask", f"who could have had access on {day}", old.evidence_url, *parties).stdout
    assert "declared gap" in old.cli("log", "export", mirror, profile="treasury", check=False).stderr
    another = sign_gap(old, (first, int(last) + 1, root), name="another.order").read_bytes()
    assert old.client().call("POST", "/v1/orders", another, {"Content-Type": "text/plain"}).code == "order.gap.running"

    App(old).erase("late")
    assert old.status()["log"]["entries"] <= int(last), "the order's numbers would cover this loss too"
    old.stop()
    assert error_code(mark_restored(old, "--log", mirror, check=False)) == "evidence.copy.other"
    old.witnesses[0].stop()
    old.witnesses[0].start()
    roll_back(old)
    mark_restored(old, "--order", signed)
    assert "evidence.rollback" in old.refused_start()


def test_a_version_that_declares_a_gap_marks_the_store_as_restored(old):
    take_snapshot(old)
    App(old).erase("erased")
    roll_back(old)
    first, last, root = re.search(r"declare-gap (\d+) (\d+) (\S+=)", old.refused_start()).groups()
    version = old.signed(2, edit=lambda text: text + f'gap: {{from: {first}, to: {last}, root: "{root}"}}\n')
    run("agreement", "adopt", version, "--offline", "--dir", old.dir)
    said = audit(old.start(), check=True).stdout
    assert "GAP" in said and "RESTORED" in said
