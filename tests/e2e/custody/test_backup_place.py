"""The backup that leaves the machine, and the restore of a lost machine from it."""
import concurrent.futures
import contextlib
import copy
import hashlib
import http.server
import itertools
import json
import os
import pty
import re
import select
import shutil
import subprocess
import threading
import urllib.parse

import pytest

from custody.people import LIMIT, MARKER, add_people, audit, export_log, observe, outcome, use_rights_and_limits, with_everything
from custody.rig import Incumbent, error_code
from custody.snapshot_routes import with_snapshots
from holdfast import BINARY, HANG_SECONDS, Holdfast, bring_in, free_port, run
from imports import test_mirror_restore as mirrored
from media import Media
from mirroring import SETTINGS, Shop
from postgres import MISSING, Postgres
from workload_api import Gateway, approve


def set_place(server, *words, place=None, **options):
    (server.folder / "place").mkdir(exist_ok=True)
    server.place = place or server.folder / "place"
    return run("backup", "--place", server.place, "--recovery-key", server.folder / "recovery", "--same-disk", "--yes", "--dir", server.dir,
               *words, **options)


def back_up(server):
    return json.loads(run("backup", "--dir", server.dir, "--json").stdout)


def objects(server, kind=""):
    return sorted((server.folder / "place").glob(f"holdfast-backup-*/{kind}*-*"))


def log_size(server):
    return int(server.client().call("GET", "/log/checkpoint").body.split(b"\n")[1])


def await_log(server):
    size = log_size(server)
    server.wait_for(lambda: any(int(parts[3]) >= size and int(parts[5]) == each.stat().st_size
                                for each in objects(server, "log") for parts in [each.name.split("-")]))


def restore(old, *words, name="new", **options):
    """Returns the new machine, which is not started. Its `said` is the finished command."""
    new = copy.copy(old)
    new.dir, new.process = old.folder / name, None
    old.others.append(new)
    new.said = run("restore", old.place, "--dir", new.dir, "--recovery-key", old.folder / "recovery", "--yes", *words, **options)
    return new


def findings(server):
    return {each["kind"] for each in server.status()["attention"]}


def doctor_line(server):
    return next(each for each in run("doctor", "--dir", server.dir, check=False).stdout.splitlines() if each.split()[1:2] == ["backup"])


@pytest.fixture
def old(tmp_path):
    """A running trustee with the people of people.py, and their backup."""
    with Incumbent(tmp_path, edit=with_everything, limit=LIMIT) as one:
        set_place(one)
        back_up(add_people(one.start()))
        yield one


def test_a_lost_machine_comes_back_with_the_erasures_and_orders_since_its_backup(old):
    (old.dir / "acme/live").mkdir(parents=True)
    (old.dir / "acme/live/cert.pem").symlink_to("../../tls/server.crt")
    (old.dir / "uploads").mkdir()
    (old.dir / "uploads/dump").write_text("rows")
    shutil.copy(old.folder / "treasury.key", old.dir / "own.key")
    back_up(old)
    assert old.deposit(old.client("app-us"), "newcomer").status == 201
    before = observe(use_rights_and_limits(old))
    Media(old).erase("late")
    await_log(old)
    old.kill()
    key = (old.folder / "recovery").read_text().strip()
    assert not any(key.encode() in each.read_bytes() for each in old.dir.rglob("*") if each.is_file())
    for clear in (MARKER, "erasure", "PRIVATE", "oracle"):
        assert not any(clear.encode() in each.read_bytes() for each in objects(old))

    new = restore(old)
    assert "profile by app-us" in new.said.stdout and "own.key: it is a signing key" in new.said.stdout
    assert "holdfast store settle" in new.said.stdout and "the server was not started" in new.said.stderr
    assert (new.dir / "acme/live/cert.pem").readlink() == (old.dir / "acme/live/cert.pem").readlink()
    assert not {"own.key", "uploads", ".restoring"} & set(os.listdir(new.dir))
    kept = objects(old)
    assert outcome(new.start(), "ana") == "recovery.unsettled"
    assert error_code(run("backup", "--dir", new.dir, check=False)) == "recovery.unsettled" and objects(old) == kept
    assert observe(new.settle()) == before and outcome(new, "late") == "vault.subject.unknown"
    assert audit(new, source=new.url + "/log").returncode == 0
    assert back_up(new)["bytes"] < 1 << 20  # The video is not sent again.
    assert "so it stays" in restore(old).said.stderr

    # The lost machine returns, and must not touch its successor's backup.
    kept = objects(old, "backup") + objects(old, "pack")
    assert error_code(run("backup", "--dir", old.start().dir, check=False)) == "backup.place.taken"
    assert "backup.overdue" in findings(old) and all(each.exists() for each in kept)


@pytest.mark.full
def test_the_trustee_or_an_auditors_copy_ends_the_doubt(old):
    Media(old).erase("erased")
    await_log(old)
    shutil.copytree(old.place, old.folder / "earlier")
    Media(old).restrict("restricted")
    newer = export_log(old, old.folder / "copy")
    old.kill()
    shutil.copytree(old.folder / "earlier", old.folder / "unchanged")
    old.place = old.folder / "earlier"
    assert json.loads(restore(old, "--json", name="audited").said.stdout)["unsettled"]
    audited = restore(old, "--log", newer, name="audited").start()
    assert [outcome(audited, each) for each in ("ana", "erased", "restricted")] == [200, "vault.subject.unknown", "subject.restricted"]
    old.place = old.folder / "unchanged"
    accepted = restore(old, "--accept-loss", "--json", name="accepted").start()
    size = json.loads(accepted.said.stdout)["entries"]
    assert [outcome(accepted, each) for each in ("ana", "erased")] == [200, "vault.subject.unknown"]
    assert any(
        b"recovery.settled" in accepted.client("treasury").call("GET", f"/v1/entries/{index}").body for index in range(size, log_size(accepted)))


@pytest.mark.full
def test_witnesses_confirm_the_end_of_the_log_or_refuse_it(tmp_path):
    with Incumbent(tmp_path, ["notary"]) as old:
        set_place(old)
        assert old.start().deposit(old.client("app-us"), "ana").status == 201
        back_up(old)
        shutil.copytree(old.place, tmp_path / "earlier")
        assert outcome(old, "ana", "support", "bytedance") == 200
        back_up(old)
        old.kill()
        current, old.place = old.place, tmp_path / "earlier"
        assert error_code(restore(old, "--accept-loss", name="behind", check=False).said) == "evidence.rollback"
        old.place = current
        assert outcome(restore(old).start(), "ana") == 200


@pytest.mark.full
def test_old_keys_go_and_a_rotated_root_key_follows(old):
    former = objects(old, "backup")
    old.cli("key", "rotate-root", "--discard-old", profile="oracle")
    old.wait_for(lambda: not (old.dir / "keys/root.keys.uncopied").exists())
    assert len(objects(old, "backup")) == 1 and objects(old, "backup") != former
    old.kill()
    assert outcome(restore(old, "--accept-loss").start(), "ana") == 200


def test_a_place_that_is_not_mounted_raises_a_finding_and_stops_nothing(old):
    old.place.rename(old.folder / "disk")
    old.place.mkdir()
    Media(old).erase("erased")
    old.wait_for(lambda: "backup.overdue" in findings(old))
    assert outcome(old, "ana") == 200 and doctor_line(old).startswith("BAD")
    assert error_code(run("backup", "--dir", old.dir, check=False)) == "backup.place.missing" and not os.listdir(old.place)
    (old.folder / "disk").rename(old.place)
    old.wait_for(lambda: not old.status()["backup"]["place"]["overdue"])
    assert "the one at the place is under 2 minutes old" in doctor_line(old)


@pytest.mark.full
def test_damage_is_found_and_an_interrupted_restore_continues(old):
    old.stop()
    check = ["restore", old.place, "--check", "--recovery-key", old.folder / "recovery"]
    assert "is whole" in run(*check).stdout
    pack = max(objects(old, "pack"), key=lambda each: each.stat().st_size)
    whole = pack.read_bytes()
    pack.write_bytes(whole[:3 << 20] + bytes(8) + whole[(3 << 20) + 8:])
    assert pack.name in run(*check, check=False).stderr
    failed = restore(old, check=False)
    assert error_code(failed.said) == "backup.place.damaged" and "storage.copy" in failed.refused_start()
    pack.write_bytes(whole)
    # An upload that was cut short hides no backup.
    pack.with_name("backup-0-900-901-1-5000").write_bytes(b"cut")
    new = restore(old, "--accept-loss").start()
    assert outcome(new, "ana") == 200
    pack.unlink()
    back_up(new)
    assert "is whole" in run(*check).stdout and len(objects(old, "backup")) == 1


@pytest.mark.full
def test_a_damaged_store_is_replaced_on_the_same_machine(old):
    old.stop()
    shutil.copytree(old.place, old.folder / "earlier")
    Media(old.start()).restrict("restricted")
    old.stop()
    (old.dir / "data").rename(old.dir / "data.old")
    old.place = old.folder / "earlier"
    assert outcome(restore(old, name="hf").start(), "restricted") == "subject.restricted"


@pytest.mark.full
def test_backups_under_load_restore_every_person_and_erasure(old):
    written, done = [], threading.Event()

    def load():
        app = Media(old)
        for number in itertools.takewhile(lambda _: not done.is_set(), itertools.count()):
            assert old.deposit(app.client, f"u{number}").status == 201
            if number % 3 == 0:
                app.erase(f"u{number}")
            written.append(number)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        loading = pool.submit(load)
        old.wait_for(lambda: len(written) > 20 or loading.done())
        for _ in range(3):
            saved = list(written)
            back_up(old)
        Media(old).erase("u1")
        await_log(old)
        done.set()
        loading.result()
    old.kill()
    new = restore(old, "--accept-loss").start().settle()
    assert [each for each in saved if outcome(new, f"u{each}") == 200] == [each for each in saved if each % 3 and each != 1]
    assert audit(new, source=new.url + "/log").returncode == 0


@pytest.mark.full
@pytest.mark.skipif(MISSING is not None, reason=MISSING or "")
def test_an_app_from_an_earlier_dump_erases_its_members_again(tmp_path):
    server = Holdfast(tmp_path)
    set_place(server)
    with Postgres(SETTINGS) as postgres, Shop(postgres, server) as shop:
        shop.start().wait()
        script, state = mirrored.dump(shop), mirrored.save(shop)
        back_up(server)
        shop.erase(1)
        shop.sql("DELETE FROM users WHERE id = 2")
        shop.settle()
        await_log(server)
        mirrored.restore(shop, script, state)
        server.kill()
        shutil.rmtree(server.dir)
        run("restore", server.place, "--dir", server.dir, "--recovery-key", tmp_path / "recovery", "--yes", "--accept-loss")
        server.start()
        mirrored.await_ready(shop.start())
        assert shop.users() == list(range(3, 11)) and (shop.read(1), shop.read(2)) == (404, 404)


def test_a_backup_follows_each_snapshot(tmp_path):
    with Incumbent(tmp_path, edit=with_snapshots) as old:
        set_place(old)
        gateway = Gateway(old.start())
        gateway.start(approve(old))
        back_up(old)
        saved = gateway.save(b"rows")
        gateway.client.close()
        old.wait_for(lambda: [int(each.name.split("-")[2]) > saved for each in objects(old, "backup")] == [True])
        old.kill()
        new = restore(old, "--accept-loss")
        assert "site: what the app wrote after its snapshot" in new.said.stdout
        [snapshot] = new.start().status()["snapshots"]
        assert snapshot["snapshot"] == saved and not snapshot.keys() & {"lost", "in-doubt"}


@pytest.mark.full
def test_a_backup_after_one_percent_has_changed_is_a_tenth_of_the_first(tmp_path):
    def rows(numbers, name):
        return [{"subject": f"u{n}", "name": name * 30, "email": f"u{n}@example.org", "zip": "94105", "birthdate": "1990-04-01", "language": "en"}
                for n in numbers]

    people = int(os.environ.get("HOLDFAST_BACKUP_PEOPLE", 10_000))
    with Incumbent(tmp_path) as server:
        bring_in(server.start().client("app-us"), "profile", rows(range(people), "first"))
        server.stop()
        set_place(server)
        server.start().wait_for(lambda: "taken" in server.status()["backup"]["place"])
        first = {each: each.stat().st_size for each in objects(server)}
        bring_in(server.client("app-us"), "profile", rows(range(0, people, 100), "second"))
        keys = back_up(server)["key_bytes"]
        second = sum(each.stat().st_size for each in objects(server) if each not in first)
        print(sum(first.values()), second, keys, (second - keys) / (sum(first.values()) - keys))
        assert second - keys <= 0.1 * (sum(first.values()) - keys)


def test_mistakes_are_refused_before_anything_changes(tmp_path):
    with Incumbent(tmp_path) as server:
        settings, key = (server.dir / "holdfast.yaml").read_text(), ["--recovery-key", tmp_path / "recovery"]
        for words, code in (([tmp_path / "absent", *key], "backup.place.address"), (["sftp://u:hunter2@127.0.0.1/x", *key], "backup.place.address"),
                            ([server.dir / "tls", *key], "backup.place.address"), (["/usr/share", *key], "backup.place.same-disk"),
                            (["s3://bucket/x"], "cli.usage"), (["s3://bucket/x", "--recovery-key", server.dir / "key"], "cli.usage")):
            done = run("backup", "--yes", "--dir", server.dir, "--place", *words, check=False, stdin=subprocess.DEVNULL)
            assert f"[{code}]" in done.stderr and "hunter2" not in done.stderr
        assert (server.dir / "holdfast.yaml").read_text() == settings and not (tmp_path / "recovery").exists()
        assert error_code(run("backup", "--dir", server.start().dir, check=False)) == "backup.place.none"


@pytest.mark.full
def test_two_installations_share_a_place(old):
    (old.folder / "other").mkdir()
    with Incumbent(old.folder / "other") as other:
        shutil.copy(old.folder / "recovery", other.folder)
        assert error_code(set_place(other, place=old.place, check=False)) == "backup.place.taken"
        (other.folder / "recovery").unlink()
        with open(other.dir / "holdfast.yaml", "a") as settings:
            settings.write("backups:\n  keep: 2d  # ours\n")
        set_place(other, place=old.place)
        back_up(other.start())
        assert len(objects(old, "backup")) == 2 and "  keep: 2d  # ours\n" in (other.dir / "holdfast.yaml").read_text()
        assert error_code(restore(old, name="other/hf", check=False).said) == "restore.installation.other"
    old.kill()
    assert outcome(restore(old, "--accept-loss").start(), "ana") == 200


def converse(words, *steps):
    """Runs a command on a terminal. Each step is a prompt, and a function from the output so far to the answer."""
    pid, terminal = pty.fork()
    if pid == 0:
        os.execv(BINARY, [str(each) for each in (BINARY, *words)])
    shown, answered = "", 0
    with contextlib.suppress(OSError), open(terminal, "r+b", buffering=0) as file:
        for prompt, answer in (*steps, ("\0", None)):
            while prompt not in shown[answered:]:
                assert select.select([file], [], [], HANG_SECONDS)[0], shown
                shown += file.read(4096).decode(errors="replace")
            answered = len(shown)
            file.write(answer(shown).encode() + b"\n")
    assert os.waitpid(pid, 0)[1] == 0, shown
    return shown


@contextlib.contextmanager
def sftp_server(folder, port, host_key):
    settings = {"RCLONE_USER": "holdfast", "RCLONE_PASS": "open sesame", "HOME": str(folder.parent)}
    words = ["serve", "sftp", folder, f"--addr=127.0.0.1:{port}", f"--key={host_key}", "--dir-cache-time=0"]
    process = subprocess.Popen([shutil.which("rclone"), *words], env=settings, stderr=subprocess.PIPE)
    try:
        while b"listening" not in (line := process.stderr.readline()):
            assert line
        yield
    finally:
        process.kill()
        process.wait()


def test_sftp_with_questions_on_a_terminal(tmp_path):
    for name in ("host", "other"):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tmp_path / name], check=True)
    fingerprint = subprocess.run(["ssh-keygen", "-lf", tmp_path / "host.pub"], capture_output=True, text=True, check=True).stdout.split()[1]
    (tmp_path / "place").mkdir()
    port = free_port()
    place = f"sftp://holdfast@127.0.0.1:{port}/shop"
    access = ((fingerprint, lambda _: "yes"), ("Password", lambda _: "open sesame"))

    def key_in(shown):
        return re.search(r"recovery key: +(\S+)", shown)[1]

    with Incumbent(tmp_path) as old:
        with sftp_server(tmp_path / "place", port, tmp_path / "host"):
            assert "[backup.place.host-key]" in set_place(old, "--host-key", "SHA256:other", place=place, check=False).stderr
            shown = converse(["backup", "--place", place, "--dir", old.dir], ("Continue?", lambda _: "yes"), *access,
                             ("Type it", lambda shown: key_in(shown)[:-1]), ("Type it", lambda shown: key_in(shown).lower().replace("-", " ")))
            assert "typing error" in shown and "open sesame" not in shown
            assert old.start().deposit(old.client("app-us"), "ana").status == 201
            back_up(old)
        with sftp_server(tmp_path / "place", port, tmp_path / "other"):
            assert "key mismatch" in run("backup", "--dir", old.dir, check=False).stderr
        old.kill()
        assert "open sesame" not in old.events()
        shutil.rmtree(old.dir)
        with sftp_server(tmp_path / "place", port, tmp_path / "host"):
            converse(["restore", place, "--dir", old.dir, "--yes"], ("Recovery key", lambda _: key_in(shown)), *access, ("Accept", lambda _: "yes"))
            assert outcome(old.start(), "ana") == 200 and back_up(old)["place"] == place


class Bucket(http.server.BaseHTTPRequestHandler):
    """As much of S3 as rclone uses. The server's `quota` is in bytes."""

    def log_message(self, *_):
        pass

    def answer(self, key, query, body):
        stored = self.server.stored
        if "KEYID/" not in self.headers.get("Authorization", "") + query.get("X-Amz-Credential", ""):
            return 403, b""
        if self.command == "PUT" and len(body) + sum(map(len, list(stored.values()))) > self.server.quota:
            return 403, b"<Error><Code>QuotaExceeded</Code></Error>"
        if self.command == "PUT":
            stored[key] = body
        if not key:
            listed = "".join(f"<Contents><Key>{name}</Key><Size>{len(content)}</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>"
                             for name, content in sorted(stored.items()) if name.startswith(query["prefix"]))
            return 200, f"<ListBucketResult>{listed}</ListBucketResult>".encode()
        if self.command == "DELETE":
            stored.pop(key, None)
            return 204, b""
        return (200, b"" if self.command == "PUT" else stored[key]) if key in stored else (404, b"")

    def respond(self):
        url = urllib.parse.urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, content = self.answer(url.path.removeprefix("/bucket")[1:], dict(urllib.parse.parse_qsl(url.query)), body)
        self.send_response(status)
        self.send_header("Content-Length", len(content))
        self.send_header("ETag", f'"{hashlib.md5(body or content).hexdigest()}"')
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else content)

    do_GET = do_HEAD = do_PUT = do_DELETE = respond


@pytest.mark.full
def test_a_full_bucket_keeps_the_last_backup(tmp_path):
    credentials = tmp_path / "credentials"
    credentials.write_text("export AWS_ACCESS_KEY_ID=KEYID\r\nexport AWS_SECRET_ACCESS_KEY='se/cret'\r\n")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Bucket) as s3, Incumbent(tmp_path, edit=with_everything) as old:
        s3.stored, s3.quota = {}, 1 << 20
        threading.Thread(target=s3.serve_forever, daemon=True).start()
        set_place(old, "--credentials", credentials, place=f"s3://bucket/shop?endpoint=http://127.0.0.1:{s3.server_port}")
        assert old.start().deposit(old.client("app-us"), "first").status == 201
        back_up(old)
        add_people(old)
        assert "QuotaExceeded" in run("backup", "--dir", old.dir, check=False).stderr and "backup.overdue" in findings(old)
        assert outcome(old, "ana") == 200
        old.kill()
        new = restore(old, "--credentials", credentials, "--accept-loss").start()
        assert outcome(new, "first") == 200 and back_up(new) and "se/cret" not in new.events()
        new.stop()
        s3.shutdown()
