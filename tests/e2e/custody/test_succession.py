"""A new trustee without the old one's help, and a new log key without a new trustee."""
import json
import re
import shutil

from custody.people import audit, export_log, observe, outcome, use_rights_and_limits
from custody.rig import error_code
from holdfast import Client, run
from social import App


def test_the_successor_continues_from_a_backup_and_a_newer_log(old, tmp_path):
    copy = old.fetch()
    old.adopt(2)
    before = observe(use_rights_and_limits(old))
    assert old.deposit(old.client("app-us"), "newcomer").status == 201
    old.stop()  # This logs the refusals that the server has only counted so far.
    audit(old.start(), "--state", tmp_path / "state", check=True)
    old.fetch("--log-only", holder="agent")  # The first use of its certificate is logged after it has read the checkpoint.
    newer = old.fetch("--log-only", holder="agent")
    assert old.fetched["entries"] == old.status()["log"]["entries"]
    old.kill()
    new = old.successor()
    new.sign()
    shares = [new.release(copy, holder, [old.in_force]) for holder in ("treasury", "agent")]
    missing = json.loads(new.recover(copy, "--log", newer, "--json", shares=shares).stdout)["missing_writes"]
    assert [(each["collection"], each["deposited"]) for each in missing] == [("profile", 1)]
    assert observe(new.start()) == before and outcome(new, "newcomer") == "vault.subject.unknown"
    said = audit(new, "--state", tmp_path / "state", check=True).stdout
    assert "newco replaced oracle as the trustee, without a handover" in said and "GAP" not in said
    old.launch().wait_for(lambda: "witness.waiting" in old.events() or old.is_ready())
    assert not old.is_ready()


def test_the_version_declares_what_the_witness_saw_and_the_copy_lacks(old, tmp_path):
    copy, new, (witness,) = old.fetch(), old.successor(), old.witnesses
    audit(use_rights_and_limits(old), "--state", tmp_path / "state", check=True)
    new.sign()
    shares = [new.release(copy, holder) for holder in ("treasury", "agent")]
    refused = new.recover(copy, shares=shares, check=False)
    line = re.search(r'gap: \{from: (\d+), to: \d+, root: "(.*)"\}', refused.stderr)
    assert error_code(refused) == "takeover.gap" and list(line.groups()) == (copy / "log/checkpoint").read_text().splitlines()[1:3]
    new.sign(edit=lambda text: text + line[0].replace(line[2], "A" * 43 + "=") + "\n")
    assert error_code(new.recover(copy, shares=shares, check=False)) == "evidence.gap.wrong"
    new.sign(edit=lambda text: text + line[0] + "\n")
    assert "Keep callers away" in new.recover(copy, shares=shares).stderr
    assert outcome(new.start(), "ana", "support", "bytedance") == 200
    for words in ((), ("--state", tmp_path / "state")):
        assert "GAP" in audit(new, *words, check=True).stdout
    assert json.loads(new.report("--json"))["custody"]["gaps"][0]["from"] == int(line[1])

    assert outcome(old, "ana", "support", "bytedance") == "witness.away"
    witness.stop()
    displaced = old.client().call("GET", "/log/checkpoint").body
    assert Client(witness.start().url, None).call("POST", "/add-checkpoint", b"old 0\n\n" + displaced).status == 403
    new.stop()
    assert outcome(new.start(), "ana", "support", "bytedance") == 200


def test_a_log_with_the_adoption_does_not_make_an_empty_store_complete(old, tmp_path):
    copy, new = old.fetch(), old.successor()
    new.sign()
    new.take_over()
    newer = export_log(new.start(), tmp_path / "newer")
    new.stop()
    shutil.rmtree(new.dir / "data")
    (new.dir / "data").mkdir(mode=0o700)
    (new.dir / "keys/log.key.used").unlink()
    assert [error_code(new.recover(copy, "--log", newer, check=False)) for _ in range(2)] == ["takeover.log"] * 2


def test_the_log_key_changes(old, tmp_path):
    receipt, first_key = tmp_path / "old.tlog-proof", shutil.copy(old.dir / "keys/log.vkey", tmp_path / "first.vkey")
    run("log", "proof", App(old).call("GET", "/v1/flows/account/subjects/ana").headers["Holdfast-Receipt"], "--dir", old.dir, "-o", receipt)
    audit(old, "--state", tmp_path / "state", check=True)
    mirror = export_log(old, tmp_path / "mirror")
    shutil.copytree(mirror, tmp_path / "before")
    old.stop()
    (tmp_path / "log.vkey").write_text(run("key", "new", old.origin, "-o", tmp_path / "log.key").stdout)
    for name in ("log.key", "log.vkey"):
        shutil.move(tmp_path / name, old.dir / "keys" / name)
    assert "evidence.checkpoint.unsigned" in old.refused_start()
    adopt = ("agreement", "adopt", "--offline", "--dir", old.dir)
    assert error_code(run(*adopt, old.signed(2, ["bytedance", "treasury"]), check=False)) == "agreement.quorum"
    run(*adopt, old.signed(2))
    assert outcome(old.start(), "ana", "support", "bytedance") == 200

    export_log(old, mirror)
    for key in (first_key, old.dir / "keys/log.vkey"):
        assert f"key changed to {old.log_key}" in audit(old, "--log-key", key, "--state", tmp_path / "state", check=True).stdout
        for place in (old.evidence_url, mirror):
            old.verify("--log-key", key, "--also", tmp_path / "before", source=place, check=True)
            run("log", "check-receipt", receipt, "--log-key", key, "--log", place)
    assert old.verify("--state", tmp_path / "state", source=tmp_path / "before").returncode != 0, "the state does not go back"
    (mirror / "lineage").unlink()
    assert old.verify(source=mirror).returncode == 3
