"""Uploaded files that the disk has lost: at a start, in doctor, in backups and copies, and in a person's archive."""
import json
import os
import shutil
import zipfile

import pytest

from holdfast import run
from media import Media, content, start_media, stored_files

DATA = content(200_000)


@pytest.fixture
def server(tmp_path):
    one = start_media(tmp_path)
    yield one
    one.stop()


def upload(server, key, data=DATA):
    """Returns the path of the encrypted bytes."""
    before, app = set(stored_files(server)), Media(server)
    app.upload("clips.video", "ida", data, key, name=f"{key}.mp4")
    app.client.close()
    [path] = set(stored_files(server)) - before
    return path


def doctor_finds(server):
    checks = json.loads(run("doctor", "--dir", server.dir, "--json", check=False).stdout)["checks"]
    return "".join(each["found"] for each in checks if (each["check"], each["grade"]) == ("uploaded files", "BAD"))


def back_up(server, name):
    return server.cli("backup", server.folder / name, "--keys", server.folder / f"{name}-keys", profile="oracle", check=False)


def reports(done, text):
    return done.returncode == 1 and "vault.files.missing" in done.stderr and text in done.stderr


def test_the_server_does_not_start_without_the_disk_of_its_files(server):
    upload(server, "1")
    server.stop()
    files = server.dir / "data/files"
    files.rename(server.folder / "disk")
    for leave in (lambda: None, lambda: files.symlink_to(server.folder / "absent"),
                  lambda: files.unlink() or (files / "lost+found").mkdir(parents=True)):
        leave()
        assert reports(run("serve", "--dir", server.dir, check=False), f"{files}: uploaded files are missing or truncated: 1 of 1")
    assert "1 of 1" in doctor_finds(server)
    shutil.rmtree(files)
    files.symlink_to(server.folder / "disk")
    assert doctor_finds(server) == ""
    assert back_up(server.start(), "mounted").returncode == 0

    files.unlink()
    assert reports(back_up(server, "unmounted"), "1 of 1")
    server.stop()
    run("repair", "--dir", server.dir, "--yes")
    assert Media(server.start()).download("clips.video", "ida", "1", status=500).code == "vault.file.damaged"


def test_lost_and_truncated_files_are_reported_until_the_loss_is_accepted(server):
    lost, truncated, _, _ = upload(server, "lost"), upload(server, "truncated"), upload(server, "intact"), upload(server, "empty", b"")
    Media(server).create_upload("clips.video", "ida", 9, "unfinished")
    lost.unlink()
    os.truncate(truncated, truncated.stat().st_size - 1)
    server.wait_for(lambda: doctor_finds(server) == "missing or truncated: 2")
    assert "files.unavailable" in (server.folder / "server.log").read_text()
    assert reports(back_up(server, "partial"), "2 of 4")
    server.stop()
    assert reports(run("store", "copy", "--from", server.dir, "--to", server.folder / "copy", check=False), "Nothing was copied")
    shutil.rmtree(server.dir / "data")
    restored = run("restore", server.folder / "partial", "--keys", server.folder / "partial-keys", "--to", server.dir / "data", check=False)
    assert reports(restored, "2 of 4")
    assert Media(server.start().settle()).download("clips.video", "ida", "intact").body == DATA
    server.stop()

    trial = run("repair", "--dir", server.dir, check=False)
    assert (trial.returncode, sorted(line.split()[-1] for line in trial.stdout.splitlines())) == (2, sorted([lost.name, truncated.name]))
    assert "2 of 4" in doctor_finds(server)
    run("repair", "--dir", server.dir, "--yes")
    run("store", "copy", "--from", server.dir, "--to", server.folder / "copy")
    assert back_up(server.start(), "accepted").returncode == 0 and doctor_finds(server) == ""
    upload(server, "later").unlink()
    assert reports(back_up(server, "later"), "1 of 5")


def flip(path, offset):
    with open(path, "r+b") as file:
        byte = os.pread(file.fileno(), 1, offset)
        os.pwrite(file.fileno(), bytes([byte[0] ^ 1]), offset)


def test_an_archive_has_the_intact_files_and_names_the_others(server):
    large, out = content(18 << 20), server.folder / "ida.zip"
    upload(server, "lost").unlink()
    os.truncate(upload(server, "truncated"), 70_000)
    flip(upload(server, "flipped"), 100_000)
    flip(upload(server, "large", large), 17 << 20)
    upload(server, "intact")
    done = server.cli("export", "ida", "--zip", "-o", out, check=False)
    assert (done.returncode, done.stdout) == (1, "") and "cli.export.incomplete" in done.stderr
    with zipfile.ZipFile(out) as archive:
        assert archive.namelist() == ["export.json", "files/clips/4-large.mp4", "files/clips/5-intact.mp4", "missing-files.txt"]
        assert archive.read("files/clips/5-intact.mp4") == DATA
        *missing, damaged = archive.read("missing-files.txt").decode().split("\n\n")[1].splitlines()
        assert missing == [f"files/clips/{name}.mp4: missing from this archive" for name in ("1-lost", "2-truncated", "3-flipped")]
        intact_bytes = int(damaged.removeprefix("files/clips/4-large.mp4: damaged. Its first ").split()[0])
        assert intact_bytes > 16 << 20 and archive.read("files/clips/4-large.mp4") == large[:intact_bytes].ljust(len(large), b"\0")

    broken = server.cli("file", "get", "watch", "clips.video", "ida", "--record", "large", "-o", server.folder / "large", check=False)
    assert broken.returncode != 0 and "damaged" in broken.stderr and "certificate" not in broken.stderr
    Media(server).upload("members.avatar", "ben", b"x", name="missing-files.txt")
    server.cli("export", "ben", "--zip", "-o", out)
