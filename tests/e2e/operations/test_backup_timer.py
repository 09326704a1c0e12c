"""`holdfast backup --rotate`, as holdfast-backup.timer runs it."""
import concurrent.futures
import datetime
import fcntl
import itertools
import json
import pathlib
import re
import shutil
import threading

import pytest

from holdfast import ROOT, run
from media import Media, content, start_media, stored_files, with_media

FILM = content(200_000)


@pytest.fixture
def server(tmp_path):
    one = start_media(tmp_path)
    app = Media(one)
    app.upload("clips.video", "ida", FILM, "1")
    app.client.close()
    yield one
    one.stop()


def rotate(server, *more):
    return json.loads(run("backup", "--rotate", "--json", "--dir", server.dir, *more).stdout)


def failure(server):
    done = run("backup", "--rotate", "--dir", server.dir, check=False)
    assert done.returncode != 0
    return done.stderr


def halves(report):
    return [pathlib.Path(report[name]) for name in ("keys_directory", "directory")]


def age(report, days):
    at = (datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(days)).isoformat()
    for half in halves(report):
        (half / "TIMER").write_text(json.dumps(json.loads((half / "TIMER").read_text()) | {"at": at}))


def doctor(server, name="backup"):
    checks = json.loads(run("doctor", "--dir", server.dir, "--json", check=False).stdout)["checks"]
    return "\n".join(f"{each['grade']} {each['found']} {each.get('mend', '')}" for each in checks if each["check"] == name)


def status(server, party="oracle"):
    return json.loads(server.cli("status", "--json", profile=party).stdout)


def configure(server, section):
    server.stop()
    config = server.dir / "holdfast.yaml"
    config.write_text(config.read_text().partition("\nbackups:")[0] + f"\nbackups: {section}\n")
    server.start()


def reverse(path):
    """Replaces the file, because its hard links must keep their bytes."""
    data = path.read_bytes()
    path.unlink()
    path.write_bytes(data[::-1])


def test_a_backup_restores_and_another_is_due_after_a_restore_or_a_rotation(server):
    assert doctor(server).startswith("BAD none")
    assert "caller.trustee" in server.cli("backup", "--rotate", check=False).stderr
    first = rotate(server, "--if-due")
    assert first["checked"]["files"] == 1 and not rotate(server, "--if-due")["taken"]
    assert status(server)["backup"]["keys"] == first["keys_directory"] and "keys" not in status(server, "treasury")["backup"]
    server.stop()
    assert doctor(server).startswith("BAD the last checked one is under 2 minutes old, on the store's own disk")
    copy = shutil.copytree(server.dir, server.folder / "a-copy")
    former = (server.dir / "data").rename(server.folder / "aside")
    run("restore", first["directory"], "--keys", first["keys_directory"], "--to", server.dir / "data")
    assert Media(server.start().settle()).download("clips.video", "ida", "1").body == FILM
    assert doctor(server, "former store").endswith(f"rm -r {former}")
    assert rotate(server, "--if-due")["taken"]
    server.cli("key", "rotate-root", profile="oracle")
    assert f"rm -r {copy}/data" in doctor(server, "former store")
    age(first, 6)
    report = rotate(server, "--if-due")
    assert report["taken"] and report["pruned"] == list(map(str, halves(first)))


def test_a_rotation_keeps_the_old_root_key_until_its_backups_expire(server):
    def retired():
        return list(server.dir.glob("keys/root.keys.retired-*"))

    first = rotate(server)
    outdated = shutil.copy(server.dir / "keys/root.keys", server.folder / "outdated.keys")
    server.cli("key", "rotate-root", profile="oracle")
    confirm = ("key", "rotate-root", "--dir", server.dir, "--confirm-copy")
    assert "keys.file.other" in run(*confirm, outdated, check=False).stderr and doctor(server, "root keys").startswith("BAD no copy")
    run(*confirm, shutil.copy(server.dir / "keys/root.keys", server.folder / "present.keys"))
    assert doctor(server, "root keys").startswith("ok")

    other = server.moved(server.folder / "elsewhere")
    run("restore", first["directory"], "--keys", first["keys_directory"], "--to", other.dir / "data")
    try:
        assert Media(other.start().settle()).download("clips.video", "ida", "1").body == FILM
    finally:
        other.stop()
    rotate(server)
    assert len(retired()) == 1
    server.cli("key", "rotate-root", "--discard-old", profile="oracle")
    assert retired() == []


def test_a_damaged_manual_backup_fails(server):
    reverse(stored_files(server)[0])
    done = server.cli("backup", server.folder / "records", "--keys", server.folder / "keys", profile="oracle", check=False)
    assert done.returncode == 1 and "failed its check" in done.stderr


def test_the_service_starts_the_timer_unless_it_is_off(server):
    assert re.search(r"(?m)^Wants=.*holdfast-backup\.timer", (ROOT / "packaging/systemd/holdfast.service").read_text())
    configure(server, "{timer: off}")
    assert not rotate(server, "--if-due")["taken"] and doctor(server).startswith("warn none")


def test_only_its_own_backups_expire_and_within_the_agreements_deadline(server):
    first = rotate(server)
    age(first, 3)
    keys, records = halves(first)
    manual = records.with_name("000000-2020-01-01T000000Z")
    server.cli("backup", manual, "--keys", keys.with_name(manual.name), profile="oracle")
    kept = [manual, shutil.copytree(keys, keys.with_name("for-the-court")), shutil.copytree(keys, keys.parents[1] / "holdfast-other" / keys.name)]
    interrupted = [shutil.copytree(keys, keys.with_name(name)) for name in (".unfinished", ".pruned")]
    assert rotate(server, "--if-due")["pruned"] == [] and not any(path.exists() for path in interrupted)
    server.adopt(2, edit=lambda text: with_media(text).replace("\n  account:\n", "\n  account:\n    erase-within: 2d\n"))
    report = rotate(server, "--if-due")
    assert (report["taken"], report["keep"], report["pruned"]) == (False, "2 days", [str(keys), str(records)])
    assert all(path.exists() for path in kept) and not keys.exists()


def test_nothing_good_is_pruned_until_a_backup_passes_its_check(server):
    first, second = rotate(server), rotate(server)
    age(first, 10)
    age(second, 9)
    [upload], table = stored_files(server), next(halves(second)[1].glob("records/*.sst"))
    reverse(upload)
    reverse(table)
    assert "vault.file.damaged" in failure(server) and all(half.exists() for half in halves(first))
    reverse(table)
    assert "vault.file.damaged" in failure(server) and not any(half.exists() for half in halves(first))
    assert all(half.exists() and len(list(half.parent.glob("*-failed"))) == 1 for half in halves(second))
    assert doctor(server).startswith("BAD overdue: the last checked one is 9 days old")
    assert [each["severity"] for each in status(server, "treasury")["attention"] if each["kind"] == "backup.overdue"] == ["warning"]
    reverse(upload)
    assert len(rotate(server, "--if-due")["pruned"]) == 4 and "overdue" not in doctor(server)
    assert "warning" not in [each["severity"] for each in status(server)["attention"] if each["kind"] == "backup.overdue"]
    assert server.verify().returncode == 0


@pytest.mark.full
def test_configured_folders_must_be_mounted_and_former_ones_are_not_forgotten(server):
    local = rotate(server)
    age(local, 3)
    configure(server, "{records: ../b/, keys: ../k, keep: 2d}")
    assert "backup.folder" in failure(server) and doctor(server).startswith("BAD the timer's last run failed")
    for name in "bk":
        (server.folder / name).mkdir()
    remote = rotate(server, "--if-due")
    assert remote["pruned"] == list(map(str, halves(local)))
    disk = (server.folder / "b").rename(server.folder / "unmounted")
    (server.folder / "b").mkdir()
    assert "Mount its disk" in failure(server) and not list((server.folder / "b").iterdir())
    disk.rename(server.folder / "b")
    age(remote, 8)
    configure(server, "{keep: 7d}")
    assert rotate(server)["pruned"] == [] and pathlib.Path(status(server)["backup"]["unpruned"]) in halves(remote)
    assert doctor(server).startswith("BAD an expired backup")
    configure(server, "{timer: off}")
    assert "backup.off" in failure(server) and doctor(server).startswith("warn") and "timer: off" not in doctor(server)


def test_a_second_run_leaves_the_first_alone(server):
    folder = halves(rotate(server))[1].parent
    (folder / ".unfinished").mkdir()
    with open(folder / ".lock") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert "backup.running" in failure(server) and rotate(server, "--if-due") == {"taken": False}
    assert (folder / ".unfinished").exists() and "failed" not in status(server)["backup"]


@pytest.mark.full
def test_uploads_and_erasures_during_a_backup_do_not_fail_its_check(server):
    done = threading.Event()

    def live():
        app = Media(server)
        for number in itertools.count():
            app.upload("clips.video", f"u{number}", b"film", "1")
            app.erase(f"u{number}")
            if done.is_set():
                return number

    with concurrent.futures.ThreadPoolExecutor() as pool:
        load = pool.submit(live)
        try:
            assert rotate(server)["checked"]["files"] >= 1
        finally:
            done.set()
        assert load.result() > 0
