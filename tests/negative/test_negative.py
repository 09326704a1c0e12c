"""The drill finds every bug that was put in, by what the server does; and nothing in the true binary, by the same seed."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import pytest

import drill
import exits
from leaks.search import Search, build_module
from workload_rig import needs_root
from worlds.pair import Pair

SEED = int(os.environ.get("HOLDFAST_SEED", "1"))
FOLDER = pathlib.Path(os.environ.get("HOLDFAST_MUTANTS", drill.e2e.ROOT / "build/quick/tests/negative/bin"))
NAMES = os.environ.get("HOLDFAST_MUTANT_NAMES", ",".join(sorted(p.stem for p in drill.HERE.glob("*.patch")))).split(",")
#: The bugs that the search for leaks must find, each with the checks that must report it. The drill finds the others.
LEAKS = {"record-keys-bypass-prohibitions": {"ask", "check", "report"}, "export-not-a-disclosure": {"report", "export"}}
#: tests/e2e/reads/test_leaks.py runs this seed on the true binary. Its agreement has record keys with a category and several depositors.
LEAK_SEED = 0
#: The bugs that the two-world test must find, each with a seed whose agreement has that channel.
DIFFERENCES = {"hidden-reference-not-a-channel": 40, "writes-confirm-only-unique-values": 9}
#: The bugs that a random life must find, each with the rule that it breaks and the events that show it.
LIVES = {"doubted-id-not-withheld": (1, "sign-up calm lose-machine:oldest sign-up@1"),
         "erasure-not-repeated": (2, "erase:my-data calm lose-machine:oldest"),
         "finished-task-forgotten": (3, "kill:gateway"),
         "expiry-frees-shared-pieces": (4, "pass-minutes:70 calm pass-minutes:70"),
         "killed-container-not-restarted": (5, "kill:web"),
         "gap-misplaced": (6, "lose-store:gap write@2 write@1"),
         "view-after-pause": (7, "snapshot:scan calm lose-machine:newest"),
         "files-after-mirror": (2, "snapshot:scan calm erase:my-data calm lose-machine:newest"),
         "unconfirmed-end-stays-open": (8, "amend:staff calm ticket:stall")}
#: These take longest, and `make test-more` runs another bug against the same search or step.
SLOW = {"retention-skipped", "export-not-a-disclosure", "writes-confirm-only-unique-values"}


def for_each(names):
    return pytest.mark.parametrize("name", [pytest.param(name, marks=[pytest.mark.full] if name in SLOW else []) for name in names])


@pytest.fixture(scope="session")
def template():
    with tempfile.TemporaryDirectory(prefix="holdfast-negative-") as folder:
        one = drill.judge.installation(pathlib.Path(folder))
        yield one


def test_nothing_is_found_in_the_true_binary(template, tmp_path):
    step, findings = drill.drill(template, tmp_path, drill.e2e.BINARY, SEED)
    assert not findings, f"seed {SEED}, step {step}: {findings}"


@for_each(name for name in NAMES if name not in {**LEAKS, **DIFFERENCES, **LIVES})
def test_a_bug_is_found(template, tmp_path, name):
    step, findings = drill.drill(template, tmp_path, FOLDER / f"holdfast_{name}", SEED)
    print(f"seed {SEED}, found by {step}: {findings[:3]}")
    assert findings, f"seed {SEED}: the drill does not see {name}"


@for_each(LEAKS)
def test_a_leak_is_found(tmp_path, monkeypatch, name):
    """These bugs are in the analysis and the report too, so every command is the mutant's. It looks for its worker beside itself."""
    shutil.copy(FOLDER / f"holdfast_{name}", tmp_path / "holdfast")
    (tmp_path / "holdfast-sealed-worker").symlink_to(drill.e2e.BINARY.with_name("holdfast-sealed-worker"))
    monkeypatch.setattr(drill.e2e, "BINARY", tmp_path / "holdfast")
    faults = Search(tmp_path, LEAK_SEED, build_module(tmp_path)).run()
    print(*{fault.split(":")[0]: fault for fault in faults}.values(), sep="\n")
    assert {fault.split(":")[0] for fault in faults} == LEAKS[name], faults[:20]


@for_each(DIFFERENCES)
def test_a_difference_between_two_worlds_is_found(tmp_path, name):
    for folder in ("installation", "true", "bug"):
        (tmp_path / folder).mkdir()
    installation = drill.e2e.Holdfast(tmp_path / "installation")
    assert Pair(installation, tmp_path / "true", DIFFERENCES[name]).find_leak() is None
    assert Pair(installation, tmp_path / "bug", DIFFERENCES[name], FOLDER / f"holdfast_{name}").find_leak()


@needs_root
@for_each(LIVES)
def test_a_life_breaks_the_rule(tmp_path, name):
    def play(binary):
        return subprocess.run([sys.executable, drill.HERE.parent / "fault/life/lives.py", "--seed=2", "--no-crowd", "--patience=40",
                               "--keep", tmp_path, "--play", *events.split()],
                              env=os.environ | {"HOLDFAST_BINARY": str(binary)}, stdout=subprocess.PIPE, text=True).stdout

    rule, events = LIVES[name]
    shutil.copy(FOLDER / f"holdfast_{name}", tmp_path / "holdfast")
    (tmp_path / "holdfast-sealed-worker").symlink_to(drill.e2e.BINARY.with_name("holdfast-sealed-worker"))
    print(said := play(tmp_path / "holdfast"))
    assert f"  rule {rule}: " in said and f"--seed 2 --no-crowd --play {events}" in said and (tmp_path / "life-2/life.log").exists()
    assert "0 of 1 lives failed" in play(drill.e2e.BINARY)


@pytest.fixture(scope="session")
def with_every_exit():
    with tempfile.TemporaryDirectory(prefix="holdfast-exits-") as folder:
        yield exits.installation(pathlib.Path(folder))


@pytest.mark.parametrize("kind", exits.KINDS)
def test_each_kind_of_exit_waits_for_its_entry(with_every_exit, tmp_path, kind):
    """One bug in the one exit must show at every kind, which also proves that none has a way of its own."""
    assert not exits.responds_without_disk(with_every_exit, tmp_path / "true", drill.e2e.BINARY, kind)
    assert exits.responds_without_disk(with_every_exit, tmp_path / "bug", FOLDER / "holdfast_release-before-record", kind)


def test_an_escrow_backup_waits_for_its_entry(with_every_exit, tmp_path):
    assert not exits.responds_without_disk(with_every_exit, tmp_path / "true", drill.e2e.BINARY, "escrow")


def test_every_patch_is_tried():
    """A patch that is in no line of CMakeLists.txt would prove nothing."""
    assert sorted(NAMES) == sorted(path.stem for path in drill.HERE.glob("*.patch"))
