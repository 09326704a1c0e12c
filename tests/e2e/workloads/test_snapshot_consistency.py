"""Snapshots of files that change, on Btrfs, before a release and ahead of a handover, and the test of a snapshot."""
import contextlib
import json
import os
import random
import shutil
import subprocess
import threading
import time

import pytest

from disk_image import mounted
from holdfast import BINARY, run
from snapshot_rig import Machine, SnapshotTrustee, put, service, sh, tree
from workload_rig import Image, Site, needs_root, wait_until

pytestmark = needs_root
# The tests steer the dump by a script in a volume that is not saved.
DUMP = {"container": "web", "save": sh("[ ! -e /cache/script ] || . /cache/script; echo rows"), "restore-to": "dump"}


@pytest.fixture
def old(tmp_path):
    Image().save(tmp_path / "web.tar")
    with SnapshotTrustee(tmp_path) as trustee:
        yield trustee


def release(old, script="true", database=DUMP, **others):
    web = service(f"{script}; httpd -p 8000 -h /www", volumes={"/www": "uploads", "/db": "database", "/cache": "cache"})
    old.release(containers={"web": web, **others}, volumes={"database": database, "uploads": "files", "cache": "none"})


def start(old, *arguments, **options):
    release(old, *arguments, **options)
    return Machine(old, "one", ("--image", old.folder / "web.tar")).says("web: up")


def ask(old, *options):
    return old.cli("workload", "snapshot", "site", *options, profile="oracle", check=False)


def go_ahead(old):
    old.cli("workload", "release", "site", "--unrehearsed", profile="oracle")


def copies(machine):
    return list(machine.volumes.glob(".copy-*"))


@contextlib.contextmanager
def repeated(step):
    done = threading.Event()

    def repeat():
        while not done.wait(0.001):
            step()
    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


def change_at_random(root, chance, steps):
    """Few names, so that a file often takes the place of a folder or a link."""
    for _ in range(steps):
        paths = sorted(root.rglob("*"))
        folder = chance.choice([root, *(each for each in paths if each.is_dir())])
        new, known = folder / chance.choice(["a", "b", "-c", "d\\n e", "f\ng", "東" * 40, "\udcff"]), chance.choice(paths)
        content = chance.randbytes(chance.choice([0, 9, 9, 20_000, 300_000]))

        def rewrite_unnoticeably():
            before = known.stat()
            known.write_bytes(chance.randbytes(before.st_size))
            os.utime(known, ns=(before.st_atime_ns, before.st_mtime_ns))
        with contextlib.suppress(OSError):
            chance.choice([new.mkdir, new.mkdir, *[lambda: new.write_bytes(content)] * 3, lambda: known.rename(new), known.unlink,
                           lambda: new.symlink_to("../no/where"), lambda: os.link(known, new, follow_symlinks=False), lambda: shutil.rmtree(new),
                           lambda: os.lchown(known, 7, 8), lambda: known.chmod(0o750), rewrite_unnoticeably,
                           lambda: os.utime(known, (-5, -5))])()


@pytest.mark.parametrize("seed", [1, *(pytest.param(each, marks=pytest.mark.full) for each in range(2, 6))])
def test_a_copy_that_is_restored_ahead_gets_every_later_change(old, seed):
    one, new, chance = start(old), old.successor(), random.Random(seed)
    put(one.volumes / "uploads", {"kept": "k" * 50_000, "erased/cv": "Mira", "changing/file": ""} | {f"changing/{n}": "x" for n in range(20)})
    change_at_random(one.volumes / "uploads/changing", chance, 300)
    assert old.snapshot(), one.printed() + one.logged()
    new.sign()
    Machine(new, "two", ("--restore", "ahead"), sh('echo cut | "$0" "$@"')).fails("workload.restore.stream")
    os.mkfifo(pipe := old.folder / "pipe")
    two = Machine(new, "two", ("--restore", "ahead"), sh(f'exec "$0" "$@" <{pipe}'))
    with open(pipe, "wb") as output:
        subprocess.run([BINARY, *new.takeover_words(), "--copy-only", "--restore-ahead", "site"], stdout=output, check=True)
    kept = (copies(two.says("restored ahead"))[0] / "volumes/uploads/kept").stat()
    shutil.rmtree(one.volumes / "uploads/erased")
    change_at_random(one.volumes / "uploads/changing", chance, 100)
    new.take_over()
    new.start()
    assert tree(two.says("restored snapshot").volumes / "uploads") == tree(one.volumes / "uploads")
    assert (two.volumes / "uploads/kept").stat().st_ctime_ns == kept.st_ctime_ns and not copies(two)


def test_a_copy_that_is_restored_ahead_ends_at_keep(old):
    frames = b"holdfast volumes 1 site", int(time.time() * 1000).to_bytes(8, "big"), b""
    (old.folder / "stream").write_bytes(b"".join(len(each).to_bytes(4, "big") + each for each in frames))
    two = Machine(old.successor(), "two", ("--restore", "ahead"), sh(f'exec "$0" "$@" <{old.folder}/stream'))
    assert not copies(two.says("restored ahead").says("its snapshot has expired"))


@pytest.mark.full
def test_existing_volumes_move_to_btrfs(old):
    one = start(old)
    assert old.snapshot() and one.stop() == 0
    former = one.state.rename(old.folder / "former")
    with mounted(one.state, "btrfs", "300M"):
        one.volumes.parent.mkdir(parents=True)
        subprocess.run(sh(f"btrfs subvolume create {one.volumes}; cp -aT {former} {one.state}"), check=True)
        one = Machine(old, "one", ()).says("starting the containers")
        assert old.snapshot() and one.says("paused the containers").stop() == 0


def test_files_that_never_settle_are_marked_but_uploads_and_caches_are_normal(old):
    one = start(old)
    uploads, numbers = one.volumes / "uploads", iter(range(1, 10**6))
    put(uploads, {"counter": "0" * 50_000, "session": "", "cache/0": "", "recipes.db": "SQLite format 3\0", "recipes.db-wal": ""})

    def upload():
        number = next(numbers)
        put(uploads, {f"new/{number}": "photo", f"cache/{number}": "", "session": ""})
        (uploads / f"cache/{number - 1}").unlink()
    with repeated(upload):
        good = old.snapshot()
    with repeated((uploads / "counter").touch):
        assert "workload.snapshot.marked" in ask(old).stderr
    marked, _ = old.snapshots()
    assert marked["marked"] and "MARKED" in ask(old, "--list").stdout and "counter" in one.logged() and "counter" not in one.printed()
    one.stop()
    Machine(old, "two", ()).says("skipping the marked").says(f"restored snapshot {good}").stop()
    Machine(old, "three", ("--restore", marked["snapshot"])).says("files may be missing").says("restored snapshot")
    Site.assert_good(old)


def test_a_folder_that_is_renamed_after_the_dump_has_the_same_name_in_both(old):
    one = start(old)
    put(one.volumes, {"uploads/people/ida/photo": "", "cache/script": "cd /www/people; ls; [ ! -e ida ] || mv ida voss"})
    assert old.snapshot() and one.stop() == 0
    two = Machine(old, "two", ()).says("restored snapshot")
    assert (two.volumes / "database/dump").read_text() == "voss\nrows\n" and (two.volumes / "uploads/people/voss/photo").exists()


def test_on_btrfs_all_volumes_are_of_one_moment_and_no_copy_outlives_a_kill(old):
    with mounted(old.folder / "state-one", "btrfs", "300M"):
        count = "exec 3<>/db/app.db; n=0; while :; do n=$((n + 1)); touch /www/$n.jpg; echo $n >&3; usleep 2000; done"
        web = service(f"[ -e /db/app.db ] || ({count}) & true", volumes={"/www": "uploads", "/db": "database", "/cache": "cache", "/state": "state"})
        # A volume with `ready` is saved while the copy exists.
        old.release(containers={"web": web}, volumes={"database": "files", "uploads": "files", "cache": "none", "state": DUMP | {"ready": ["true"]}})
        one = Machine(old, "one", ("--image", old.folder / "web.tar")).says("web: up")
        assert old.snapshot() and one.says("paused the containers") and not copies(one), one.printed()
        put(one.volumes, {"cache/script": "while :; do sleep 1; done"})
        old.client("oracle").call("POST", "/v1/workloads/site/snapshots")
        wait_until(lambda: one.printed().count("paused the containers") == 2 and copies(one), one.printed)
        one.kill()
        wait_until(lambda: not copies(one))
    two = Machine(old, "two", ("--restore", old.snapshots()[0]["snapshot"])).says("restored snapshot")
    rows = len((two.volumes / "database/app.db").read_text().split())
    assert 0 < rows <= len(list(two.volumes.glob("uploads/*.jpg"))) <= rows + 1


def test_on_btrfs_a_mirror_is_told_of_the_snapshot_until_its_state_is_saved(old):
    with mounted(old.folder / "state-one", "btrfs", "300M"):
        one = start(old, "touch /db/status.json", database=DUMP | {"ready": ["true"]})
        for script, is_saved in (("test -e /db/snapshot.request", True), ("exit 1", False)):
            put(one.volumes, {"cache/script": script})
            assert bool(old.snapshot()) == is_saved and not (one.volumes / "database/snapshot.request").exists()
        one.stop()


def test_a_release_has_a_snapshot_before_it_and_none_during_its_migration(old):
    one = start(old)
    assert old.snapshot()
    put(one.volumes, {"uploads/balance": "5", "cache/live": ""})
    migration = "echo -n 00 >>/www/balance; echo begun; until [ -e /www/go ] || [ ! -e /cache/live ]; do usleep 20000; done"
    release(old, migrate={"image": "web.tar", "restart": "on-failure", "volumes": {"/www": "uploads", "/cache": "cache"}, "command": sh(migration)})
    one.says("migrate: begun")
    old.client("oracle").call("POST", "/v1/workloads/site/snapshots")
    one.says("waits until the release's migration")
    before, _, _ = old.snapshots()
    put(one.volumes, {"uploads/go": ""})
    wait_until(lambda: [each["version"] for each in old.snapshots()] == [2, 1, 1, 1], one.printed)

    put(one.volumes, {"cache/script": "exit 1"})
    release(old, "echo back")
    one.says("version 3 waits, and the earlier release keeps serving")
    assert "web: back" not in one.logged() and one.page("/balance") == "500"
    go_ahead(old)
    one.says("web: back")
    assert wait_until(lambda: one.page("/balance"), one.printed) == "500"
    assert "snapshot.missed" in old.cli("status", profile="treasury", check=False).stdout
    one.stop()
    one.volumes.rename(one.volumes.with_name("volumes.old"))
    release(old)
    assert "version 3 would start on this data" in Machine(old, "one", ("--restore", before["snapshot"])).fails("workload.restore.release")
    go_ahead(old)
    assert Machine(old, "one", ("--restore", before["snapshot"])).says("port 'web' is open again").page("/balance") == "5"
    Site.assert_good(old)


def test_neither_a_suspension_nor_a_withdrawal_waits_for_the_snapshot_before_a_release(old):
    one = start(old)
    assert old.snapshot()
    put(one.volumes, {"cache/script": "touch /cache/dumping; /bin/usleep 250000000"})
    release(old, "echo second")
    wait_until((one.volumes / "cache/dumping").exists, one.printed)
    assert one.page() == "hello\n"
    run("suspend", "site-us", "--key", old.folder / "oracle.key", "--dir", old.dir)
    one.says("port 'web' is closed")
    go_ahead(old)
    old.cli("workload", "withdraw", "site", "--release", 1, profile="treasury")
    one.says("web: second")
    Site.assert_good(old)


def test_a_release_that_came_while_no_gateway_ran_has_a_snapshot_before_it(old):
    one = start(old, database="files")
    assert old.snapshot() and one.stop() == 0
    release(old, "echo second", database="files")
    Machine(old, "one", ()).says("web: second")
    assert [each["version"] for each in old.snapshots()] == [1, 1, 1]


def test_a_test_starts_the_app_on_a_copy_and_it_and_a_successor_find_a_damaged_piece(old):
    one = start(old, "echo start >>/www/starts")
    assert "workload.snapshot.untestable" in ask(old, "--test").stderr
    (one.volumes / "uploads/photo").write_bytes(os.urandom(123_000))
    snapshot = old.snapshot()
    assert json.loads(ask(old, "--test", "--json").stdout or "{}").get("tests") == [
        {"machine": "one", "snapshot": snapshot, "result": "passed", "untested": ["vault", "destinations", "ports"]}], one.printed()
    assert "web: [test] up" in one.logged() and one.page("/starts") == "start\n" and not copies(one)
    assert not old.snapshots()[0]["restored"] and "passed" in old.cli("status", profile="treasury").stdout

    piece = min((old.dir / "data/files").glob("*/*"), key=lambda each: abs(each.stat().st_size - 124_000))
    piece.write_bytes(piece.read_bytes()[::-1])
    assert "[workload.snapshot.test]" in ask(old, "--test").stderr and one.says("vault.file.damaged")
    Site.assert_good(old)
    new = old.successor()
    new.sign()
    assert "[takeover.snapshot]" in new.take_over(check=False).stderr and one.page() == "hello\n"
    assert ask(old, "--check-pieces").returncode == 0
    assert f"snapshot {snapshot} of 'site' is damaged" in new.take_over().stderr


@pytest.mark.full
def test_an_open_file_that_rests_is_saved_and_a_path_that_is_too_long_marks_the_snapshot(old):
    one = start(old, "exec 3<>/www/bolt.db")
    assert old.snapshot()
    subprocess.run(["mkdir", "-p", ("x" * 240 + "/") * 18], cwd=one.volumes / "uploads", check=True)
    assert "workload.snapshot.marked" in ask(old).stderr and one.says("[workload.snapshot.path]").says("too long to save: ./xxx")


@pytest.mark.full
def test_a_test_needs_room_fails_if_the_app_does_and_leaves_nothing_after_a_kill(old):
    with mounted(old.folder / "state-one", "ext4", "200M") as disk:
        one = start(old, "test ! -e /www/poison")
        put(one.volumes, {"uploads/poison": ""})
        assert old.snapshot()
        subprocess.run(["fallocate", "--length", str(shutil.disk_usage(disk).free - (5 << 20)), disk / "filler"], check=True)
        assert "workload.snapshot.untestable" in ask(old, "--test").stderr and one.says("[workload.snapshot.room]")
        (disk / "filler").unlink()
        assert "[workload.snapshot.test]" in ask(old, "--test").stderr and one.says("keeps exiting")
        old.client("oracle").call("POST", "/v1/workloads/site/snapshots?check=restore")
        wait_until(lambda: list(one.volumes.glob(".copy-*/volumes/uploads/poison")), one.printed)
        one.kill()
        wait_until(lambda: not copies(one))
