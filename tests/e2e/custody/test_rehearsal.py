"""A rehearsed recovery, and the transfer key that changes after it."""
import json
import os
import shutil
import signal
import subprocess

import pytest
from custody.people import audit, outcome
from custody.rig import error_code
from holdfast import BINARY, bring_in, run
from social import App


@pytest.fixture
def scratch(tmp_path):
    (tmp_path / "scratch").mkdir()
    return tmp_path / "scratch"


def key_of(copy):
    return json.loads((copy / "manifest").read_text().splitlines()[1])["key"]


def pieces_of(copy):
    return {path.name for path in copy.glob("large/*/*")}


def logged_results(server):
    bundle = server.client().call("GET", f"/log/tile/entries/000.p/{int(server.client().call('GET', '/log/checkpoint').body.split()[1])}").body
    return [result for result in ("passed", "failed") if f'"result":"{result}"'.encode() in bundle]


def test_a_rehearsal_decrypts_everything_and_replaces_the_transfer_key(old, tmp_path, scratch):
    App(old).erase("late")
    old.cli("backup", tmp_path / "records", "--keys", tmp_path / "keys", profile="oracle")
    copy, order = old.fetch(), old.allow_rehearsal()
    early = run("escrow", "release", copy, "--order", order, "--key", tmp_path / "agent.key", "-o", tmp_path / "share", check=False)
    assert error_code(early) == "escrow.rehearsal.unlogged"
    words = old.rehearsal_words(old.fetch("--log-only"), order, scratch)
    assert error_code(run(*words[:-1], check=False)) == "escrow.shares.few" and logged_results(old) == []
    found = json.loads(run(*words, "--json").stdout)
    assert [found[each] for each in ("people", "records", "files", "lost_files", "without_records")] == [5, 12, 1, 0, 0]
    assert logged_results(old) == ["passed"] and not list(scratch.iterdir())

    before = shutil.copytree(copy, tmp_path / "before")
    App(old).restrict("ben")
    old.fetch("--log-only")
    assert "backup" in old.fetched and key_of(copy) != key_of(before) and not pieces_of(copy) & pieces_of(before)
    old.fetch("--log-only")
    assert "backup" not in old.fetched

    # A crash has interrupted the key change just after the manifest was replaced.
    (copy / f"next-key/{key_of(copy)}").mkdir(parents=True)
    for part in ("log", "private"):
        (copy / part).rename(copy / f"next-key/{key_of(copy)}/{part}")
        shutil.copytree(before / part, copy / part)
    run("escrow", "check", copy)

    old.kill()
    new = old.successor()
    new.sign()
    assert "newer transfer key" in new.recover(before, "--log", copy, check=False).stderr, "the rehearsed backup opens nothing later"
    new.recover(copy, "--log", before)
    shutil.rmtree(old.dir / "data")
    run("restore", tmp_path / "records", "--keys", tmp_path / "keys", "--to", old.dir / "data")
    run("store", "mark-restored", "--log", copy, "--dir", old.dir)
    assert outcome(old.start(), "ben") == "subject.restricted", "the trustee's own backup does"
    assert outcome(old, "ana", "support", "bytedance") == 200 and audit(old).returncode == 0


def test_a_rehearsal_finds_a_file_that_was_damaged_at_the_trustee(old, scratch):
    (stored,) = (old.dir / "data/files").glob("*/*")
    stored.write_bytes(stored.read_bytes()[:-16] + bytes(16))
    order = old.allow_rehearsal()
    run("escrow", "check", copy := old.fetch())
    assert error_code(run(*old.rehearsal_words(copy, order, scratch), check=False)) == "vault.file.damaged"
    assert logged_results(old) == ["failed"] and not list(scratch.iterdir())


@pytest.mark.full
def test_a_rehearsal_counts_the_people_whom_a_restore_has_lost(old, tmp_path, scratch):
    old.cli("backup", tmp_path / "records", "--keys", tmp_path / "keys", profile="oracle")
    assert old.deposit(old.client("app-us"), "newcomer").status == 201
    copy = old.fetch()
    old.kill()
    shutil.rmtree(old.dir / "data")
    run("restore", tmp_path / "records", "--keys", tmp_path / "keys", "--to", old.dir / "data")
    run("store", "mark-restored", "--log", copy, "--dir", old.dir)
    order = old.start().allow_rehearsal()
    assert "1 person has a logged deposit, but no record" in run(*old.rehearsal_words(old.fetch(), order, scratch)).stderr


@pytest.mark.full
def test_a_killed_rehearsal_leaves_nothing_and_its_store_cannot_serve(old, tmp_path, scratch):
    bring_in(old.client("app-us"), "profile", [{"subject": f"p-{n}", "name": "x"} for n in range(5000)])
    order, new = old.allow_rehearsal(), old.successor()
    words = old.rehearsal_words(old.fetch(), order, scratch)
    with subprocess.Popen([BINARY, *words], stdout=subprocess.PIPE, start_new_session=True) as running:
        old.wait_for(lambda: running.poll() is not None or list(scratch.glob("*/data/files")))
        running.send_signal(signal.SIGSTOP)
        try:
            shutil.copytree(next(scratch.glob("*/data")), new.dir / "data", dirs_exist_ok=True)  # as after a power cut
        finally:
            os.killpg(running.pid, signal.SIGKILL)
        running.communicate()
    assert not list(scratch.iterdir()) and "storage.copy" in new.refused_start()
    new.sign()
    assert error_code(new.take_over(check=False)) == "takeover.store"


@pytest.mark.full
def test_a_cancelled_successor_and_a_former_trustee_lose_the_transfer_key(old):
    copy, cancelled = old.fetch(), old.successor("cancelled")
    seen = [pieces_of(copy)]
    cancelled.sign()
    cancelled.take_over("--copy-only")
    old.adopt(2)
    seen.append(pieces_of(old.fetch()))
    new = old.successor()
    new.sign()
    new.take_over()
    seen.append(pieces_of(new.start().fetch(into=copy)))
    assert len(set.union(*seen)) == 6 and run("escrow", "check", copy)
