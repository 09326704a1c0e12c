"""Snapshots under runc: saving, restoring on another machine, and a handover. Shell scripts stand in for a database and a mirror."""
import contextlib
import os
import re
import shutil
import sqlite3
import subprocess
import sys

import pytest

from holdfast import ROOT
from snapshot_rig import Machine, SnapshotTrustee, put, service, sh, tree
from workload_rig import Image, Site, descendants, needs_root, program_of, wait_until

pytestmark = needs_root


CONTAINERS = {
    "web": service("trap 'echo last >>/db/rows; exit' TERM; httpd -p 8000 -h /www", secrets=["key", "token"],
                   volumes={"/www": "uploads", "/db": "database", "/cache": "cache"}),
    "db": service("usleep 200000; touch /tmp/listens", volumes={"/db": "database", "/cache": "cache"}),
    "storage": service("httpd -p 9000 -h /www"),
    "mirror": service("true", user="app", volumes={"/state": "mirror", "/cache": "cache"})}
# The tests steer these commands by files in the volume that is not saved.
VOLUMES = {
    "database": {"container": "db", "save": sh("[ ! -e /cache/script ] || . /cache/script; cat /db/rows"),
                 "restore-when": ["test", "-e", "/tmp/listens"],
                 "restore": sh("test -e /tmp/listens; cat >>/db/rows; while [ -e /cache/slow ]; do usleep 20000; done")},
    "uploads": "files", "cache": "none",
    "mirror": {"container": "mirror", "save": ["wget", "-qO-", "http://storage:9000/"], "needs": ["storage"], "restore-to": "own/state.db",
               "ready": sh("echo erasing; test ! -e /cache/erasing; test -w /state/own/state.db")}}


@pytest.fixture
def old(tmp_path):
    Image().save(tmp_path / "web.tar")
    with SnapshotTrustee(tmp_path) as trustee:
        yield trustee


def start_first(old, **changes):
    old.release(containers=CONTAINERS, volumes=VOLUMES | changes)
    put(old.folder / "state-one/workloads/site/secrets", {"key": "first", "token": "t0ken"})
    one = Machine(old, "one", ("--image", old.folder / "web.tar")).says("web: up").says("db: up")
    put(one.volumes, {"database/rows": "mira\n", "uploads/index.html": "Zoë"})
    return one


def test_signers_see_how_each_volume_is_saved(old):
    listed = {name: VOLUMES[name] for name in ("mirror", "uploads", "cache")}
    assert "no snapshot would have these volumes: database." in old.submit(False, containers=CONTAINERS, volumes=listed).stderr
    old.submit(containers=CONTAINERS, volumes=listed | {"database": "none"})
    shown = " ".join(old.cli("workload", "show", "site", profile="treasury").stdout.split())
    assert "needs storage restore-to own/state.db" in shown and "volume uploads: saved as files not saved cache, database" in shown
    for volumes, cause in (({"uplods": "files"}, "no container has"), ({"uploads": None}, "how the volume is saved"),
                           ({"mirror": VOLUMES["mirror"] | {"restore-to": "../x"}}, "relative to the volume"),
                           ({"mirror": VOLUMES["mirror"] | {"needs": ["minio"]}}, "must name containers"),
                           ({"database": VOLUMES["database"] | {"restore-when": []}}, "pg_isready")):
        assert cause in old.submit(False, containers=CONTAINERS, volumes=volumes).stderr


def test_another_machine_restores_everything_although_it_is_killed_twice(old):
    one = start_first(old)
    uploads = one.volumes / "uploads"
    put(uploads, {"東" * 80 + "/line\nbreak": "x" * 300_000, "--remove-files": ""})
    (uploads / "large").unlink()  # The image has it.
    (uploads / "outside").symlink_to(old.folder / "web.tar")
    os.link(uploads / "index.html", uploads / "same")
    os.chown(uploads / "same", 3_000_000, 77)
    os.mkfifo(uploads / "pipe", 0o600)
    dump = "mira\n" * 1_000_000
    put(one.volumes, {"database/rows": dump})
    snapshot = old.snapshot()
    assert snapshot and one.stop() == 0, one.printed() + one.logged()
    shutil.rmtree(one.volumes / "database")
    assert "volume 'database'" in Machine(old, "one", ()).fails("workload.restore.exists")

    own = old.folder / "state-two/workloads/site"
    put(own, {"secrets/key": "second", "volumes/cache/slow": "", "volumes/cache/erasing": ""})
    two = Machine(old, "two", ()).says("keeping secret 'key'").says("db: up")
    rows = two.volumes / "database/rows"
    wait_until(lambda: rows.exists() and rows.read_text(), two.logged)
    assert "web: up" not in two.logged()
    two.kill()
    (two.volumes / "cache/slow").unlink()
    two = Machine(old, "two", ()).says("discarding").says("web: up").says("[ready mirror] erasing")
    two.kill()
    two = Machine(old, "two", ()).says("waiting until volume 'mirror'").says("destination 'mail' is closed")
    assert two.page() is None and [each["restored"] for each in old.snapshots()] == [False]
    (two.volumes / "cache/erasing").unlink()
    assert two.says("port 'web' is open again").page() == "Zoë" and old.snapshots()[-1]["restored"]
    assert tree(two.volumes / "uploads") == tree(uploads) and rows.stat().st_size == len(dump)
    assert [(own / name).read_text() for name in ("secrets/key", "secrets/token", "volumes/mirror/own/state.db")] == ["second", "t0ken", "hello\n"]

    newer = old.snapshot()
    assert f"--restore {newer} for" in Machine(old, "three", ()).fails("workload.restore.ambiguous")
    Machine(old, "three", ("--restore", 9999)).fails("workload.restore.unknown")
    Machine(old, "one", ("--restore", newer)).fails("workload.restore.exists")
    assert "another machine has continued" in Machine(old, "one", ()).fails("workload.restore.exists")
    (old.folder / "state-four/workloads/site/volumes/uploads").mkdir(parents=True)
    Machine(old, "four", ()).fails("workload.restore.exists")
    old.release(containers=CONTAINERS, volumes=VOLUMES | {"database": "files"})
    old.cli("workload", "release", "site", "--unrehearsed", profile="oracle")
    Machine(old, "three", ("--restore", snapshot)).fails("workload.restore.release")
    Site.assert_good(old)


@pytest.mark.full
def test_commands_are_confined_and_a_failed_snapshot_disturbs_nothing(old):
    one = start_first(old, database=VOLUMES["database"] | {"timeout": 3})
    put(one.volumes, {"cache/script": """facts() { grep -E '^(Cap|Seccomp:|NoNewPrivs|Uid)' /proc/$1/status; cat /proc/$1/cgroup
                                                   for each in net user mnt pid; do readlink /proc/$1/ns/$each; done; }
                                         test "$(facts $$)" = "$(facts 1)" """})
    good = old.snapshot()
    assert good, one.logged()
    for script, cause in (("echo half; echo mira@example.org >&2; exit 77", "'save' failed"), ("exit 0", "'save' printed nothing"),
                          ("/bin/usleep 99000000 | cat", "[workload.command.timeout]")):
        put(one.volumes, {"cache/script": script})
        assert old.snapshot() is None and one.says(cause)
    assert "/bin/usleep" not in map(program_of, descendants(one.process.pid))
    (one.volumes / "cache/script").unlink()
    assert "mira" not in one.printed() and "mira@example.org" in one.logged()
    assert [each["snapshot"] for each in old.snapshots()] == [good] and one.page() == "Zoë" and one.logged().count(": up") == 4


@pytest.mark.parametrize("journal", ["wal", "delete"])
def test_a_sqlite_database_in_use_is_saved_with_its_committed_rows(old, journal):
    old.release(containers={"web": service("httpd -p 8000 -h /www", volumes={"/www": "uploads"})}, volumes={"uploads": "files"})
    one = Machine(old, "one", ("--image", old.folder / "web.tar")).says("web: up")
    with contextlib.closing(sqlite3.connect(one.volumes / "uploads/app.db")) as live:
        live.executescript(f"PRAGMA journal_mode = {journal}; PRAGMA cache_size = 1; CREATE TABLE notes (body); INSERT INTO notes VALUES ('kept')")
        live.executemany("INSERT INTO notes VALUES (?)", [("uncommitted" * 999,)] * 99)
        assert old.snapshot() and one.stop() == 0
    two = Machine(old, "two", ()).says("restored snapshot")
    with contextlib.closing(sqlite3.connect(two.volumes / "uploads/app.db")) as restored:
        assert restored.execute("SELECT body FROM notes").fetchall() == [("kept",)]


def test_a_release_must_say_how_each_volume_is_saved(old):
    refused = old.submit(check=False, containers={"web": CONTAINERS["web"]}, volumes={"uploads": "files", "cache": "none"})
    assert refused.returncode != 0 and "these volumes: database." in refused.stderr


@pytest.mark.parametrize("restarts", [pytest.param(False, marks=pytest.mark.full), True])
def test_a_handover_loses_no_write_and_deletes_only_what_moved(old, restarts):
    one, new = start_first(old), old.successor()
    new.sign()
    put(one.volumes, {"cache/script": "exit 1"})
    assert "workload.snapshot.failed" in new.take_over(check=False).stderr
    assert one.says("port 'web' is open again").page() == "Zoë"
    (one.volumes / "cache/script").unlink()
    new.take_over()
    last = re.search(r"saved snapshot (\d+), the last", one.says(", the last").printed())[1]
    assert one.page() is None and not descendants(one.process.pid)
    if restarts:
        one.kill()
        one = Machine(old, "one", ()).says("has been handed over")
    two = Machine(new.start(), "two", ()).says("port 'web' is open again")
    assert two.page() == "Zoë" and (two.volumes / "database/rows").read_text() == "mira\nlast\nlast\n"
    assert "on one: database, mirror, uploads. They remain" in new.take_over("--confirm").stdout
    assert (one.volumes / "database/rows").exists()
    assert "has deleted them" in new.take_over("--confirm", "--delete-volumes").stdout and old.ask_for_deletion(last)
    assert one.says("remain: cache").process.wait(60) == 0 and [each.name for each in one.volumes.glob("[a-z]*")] == ["cache"]


@pytest.mark.full
def test_two_machines_do_not_continue_the_same_data_by_accident(old):
    one = start_first(old)
    assert old.snapshot() and "still runs" in Machine(old, "two", ()).fails("workload.restore.ambiguous")
    one.stop()
    Machine(old, "two", ()).says("restored snapshot")
    assert "another machine has continued" in Machine(old, "one", ()).fails("workload.restore.exists")


@pytest.mark.full
def test_a_failed_restore_starts_no_app_and_can_be_declined(old):
    one = start_first(old, database=VOLUMES["database"] | {"restore": sh("cat >/db/rows; exit 1")})
    assert old.snapshot() and one.stop() == 0
    two = Machine(old, "two", ())
    assert two.fails("workload.command.failed") and "web: up" not in two.logged()
    two = Machine(old, "two", ("--restore", "none")).says("web: up")
    assert "abandoning the restore" in two.printed() and (two.volumes / "database/rows").read_text() == "mira\n"


@pytest.mark.full
def test_postgresql_is_saved_as_files_in_a_pause_and_on_schedule_by_its_dump(tmp_path):
    sys.path.append(str(ROOT / "examples/workload"))
    import oci_image
    layer = oci_image.package_layer(["postgresql", "dash", "coreutils"], without=["libllvm*", "libz3*", "locales", "libc-l10n"])
    oci_image.write_layout(tmp_path / "image", [layer], {"User": "app", "StopSignal": "SIGINT", "Env": ["PGDATA=/db/data", "PGDATABASE=postgres"]})

    def tool(script):
        return sh(f"PATH=$(echo /usr/lib/postgresql/*/bin):$PATH; export PGHOST=localhost; {script}")
    count = "create table if not exists starts (); insert into starts default values; select count(*) from starts"
    containers = {"db": {"image": "image", "volumes": {"/db": "database"},
                         "command": tool("[ -e $PGDATA ] || initdb --no-sync; exec postgres -k /tmp -c jit=off")},
                  "web": service("httpd -p 8000"),
                  "app": {"image": "image", "restart": "on-failure", "command": tool(f"psql -qtAc '{count}'")}}
    with SnapshotTrustee(tmp_path) as old:
        web = Image().save(tmp_path / "web.tar")
        old.release(containers=containers, volumes={"database": "files"})
        one = Machine(old, "one", ("--image", tmp_path / "image", "--image", web)).says("app: 1\n")
        assert old.snapshot() and "is proven" in old.test().stdout and one.says("[test] 2\n")
        old.release(containers=containers, volumes={"database": {
            "container": "db", "save": tool("pg_dump --clean --if-exists"), "restore-when": tool("pg_isready"),
            "restore": tool("psql -q -v ON_ERROR_STOP=1 --single-transaction -f -")}})
        with pytest.raises(subprocess.TimeoutExpired):
            one.process.wait(55)  # The first snapshot is due a minute after the start.
        wait_until(lambda: old.snapshots()[0]["version"] == 2)
        assert one.stop() == 0
        Machine(old, "two", ()).says("app: 2\n")
