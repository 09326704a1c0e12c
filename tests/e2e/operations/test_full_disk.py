"""Each service outlasts a full disk without a restart, and tells systemd what it waits for."""
import contextlib
import http.client
import itertools
import json
import os
import socket
import subprocess
import threading

import pytest

from custody.rig import Incumbent
from disk_image import mounted
from holdfast import Holdfast, disclose, run
from mirroring import SETTINGS, Shop
from postgres import MISSING, Postgres
from snapshot_rig import Machine, SnapshotTrustee, service
from watch_rig import Watcher
from workload_rig import Image, Site, needs_root, wait_until

pytestmark = needs_root


class Manager:
    """Receives the status of the processes that start within `starting`, as systemd would."""

    def __init__(self):
        self.status, self.socket = "", socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.socket.bind("")
        threading.Thread(target=self.receive, daemon=True).start()

    def receive(self):
        while message := self.socket.recv(4096).decode():
            if message.startswith("STATUS="):
                self.status = message.removeprefix("STATUS=")

    @contextlib.contextmanager
    def starting(self):
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("NOTIFY_SOCKET", "@" + self.socket.getsockname()[1:].decode())
            yield

    def shows(self, text):
        wait_until(lambda: text in self.status if text else not self.status, lambda: f"'{text}', not '{self.status}'")


@contextlib.contextmanager
def own_disk(folder):
    """Moves the folder's contents to a disk of their own."""
    folder.mkdir(exist_ok=True)
    subprocess.run(["sh", "-ec", 'mount -t tmpfs -o size=128m disk "$0"; cp -a . "$0"', folder], cwd=folder, check=True)
    try:
        yield folder
    finally:
        subprocess.run(["umount", "--lazy", folder], check=True)


@contextlib.contextmanager
def full(folder, left=0):
    with open(folder / "filler", "wb") as filler:
        os.unlink(filler.name)
        size = 0
        for step in 1 << 24, 1 << 18, 1 << 10:
            with contextlib.suppress(OSError):
                while True:
                    os.posix_fallocate(filler.fileno(), size, step)
                    size += step
        filler.truncate(size - left)
        yield


def deposit(server, subject):
    with contextlib.suppress(OSError, http.client.HTTPException):
        return server.deposit(server.client("app-us"), subject).status in (200, 201)


@pytest.mark.parametrize("part", [".", pytest.param("data/log", marks=pytest.mark.full)])
def test_the_server_resumes_and_has_every_acknowledged_write(tmp_path, part):
    manager = Manager()
    with Incumbent(tmp_path, limit="1000000 subjects per day") as server:
        server.start().stop()
        with own_disk(server.dir / part) as disk:
            with full(disk):
                assert run("serve", "--dir", server.dir, check=False).returncode == 3
                with manager.starting():
                    server.launch()
                manager.shows("waiting for disk space")
            server.wait_for(server.is_ready)
            assert server.events().count("waiting for disk space") == 1 and deposit(server, "first")
            with full(disk):
                app = server.client("app-us")
                stored = list(itertools.takewhile(
                    lambda id: server.deposit(app, id, name="x" * 900).status == 201
                    and (part == "." or app.call("GET", f"/v1/subjects/{id}/export").status == 200),
                    map(str, range(100_000))))
                manager.shows("waiting for disk space")
                assert app.call("GET", "/readyz").status == 503
            server.wait_for(lambda: deposit(server, "later") and not manager.status)
            app = server.client("app-us")
            assert stored and {app.call("GET", f"/v1/subjects/{id}/export").status for id in stored[-20:]} == {200}
            server.verify(check=True)


def test_a_person_whose_erasure_was_not_written_is_not_called_erased(tmp_path):
    """A mirror takes that answer for a removal that is done."""
    with Incumbent(tmp_path, limit="1000000 subjects per day") as server:
        server.start().stop()
        with own_disk(server.dir / "data/keys") as disk:
            people = [str(number) for number in range(40)]
            assert server.start() and all(deposit(server, id) for id in people)
            app = server.client("app-us")
            with full(disk):
                failed = [id for id in people if app.call("DELETE", f"/v1/subjects/{id}").status == 503]
                line = json.dumps({"op": "merge", "collection": "profile", "subject": failed[-1], "fields": {"name": None}}) + "\n"
                answer = app.call("POST", "/v1/writes", line, {"Content-Type": "application/x-ndjson"})
                assert b"storage." in answer.body, answer.body
                answer = app.call("PATCH", "/v1/collections/profile/import", f"subject,name\n{failed[-1]},Ada\n", {"Content-Type": "text/csv"})
                assert answer.status == 503 and b"storage." in answer.body, answer.body
            server.wait_for(lambda: deposit(server, "later"))


@pytest.mark.full
@pytest.mark.parametrize("is_first", [True, False])
def test_a_start_that_runs_out_of_room_does_no_damage(tmp_path, is_first):
    with Incumbent(tmp_path) as server, own_disk(server.dir) as disk:
        if not is_first:
            assert deposit(server.start(), "una")
            server.kill()
        for blocks in 0, 1, 2, 3, 5, 8, 12, 20, 48, 160, 320:
            with full(disk, left=4096 * blocks):
                server.launch()
                wait_until(lambda: server.process.poll() is not None or server.is_ready())
                assert server.process.poll() in (None, 3), (blocks, server.events()[-500:])
                server.kill()
        assert deposit(server.start(), "later")
        assert is_first or disclose(server.client("bytedance"), "support", "una").status == 200
        server.verify(check=True)


@pytest.mark.full
@pytest.mark.parametrize("kind", ["ext4", "btrfs"])
def test_the_gateway_waits_and_starts_the_containers_that_a_full_disk_ended(tmp_path, kind):
    manager = Manager()
    Image().save(tmp_path / "web.tar")
    writes = "httpd -p 8000 -h /www; echo up; until [ -e /db/calm ]; do sleep 0.1; head -c 65536 /dev/zero >>/db/rows; done"
    latches = "head -c 65536 /dev/zero >>/db/checks || touch /tmp/broken; [ ! -e /tmp/broken ]"
    check = {"command": ["sh", "-c", f"[ -e /db/calm ] && exit; {latches}"], "interval": "1s", "retries": 1}
    containers = {"web": service(writes, volumes={"/db": "db"}, restart="no"),
                  "latch": service("rm -f /tmp/broken", volumes={"/db": "db"}, restart="no", healthcheck=check)}
    with mounted(tmp_path / "state-one", kind, "400M") as disk, SnapshotTrustee(tmp_path) as trustee:
        trustee.stop()
        with manager.starting():
            one = Machine(trustee, "one", ())
        manager.shows("waiting for the server")
        trustee.start()
        manager.shows("waiting for a release")
        trustee.release(containers=containers, volumes={"db": "files"})
        manager.shows("waiting for an image")
        with full(disk, left=1 << 20):
            (one.state / "workloads/site/inbox/web.tar").symlink_to(tmp_path / "web.tar")
            manager.shows("waiting for disk space")
        assert one.fails("workload.interrupted").count("waiting for a release") == 1
        with manager.starting():
            one = Machine(trustee, "one", ())
        one.says("web: up").says("latch: [healthy]")
        with full(disk):
            manager.shows("waiting for disk space")
            one.says("container 'web' has failed")
            # A full Btrfs cannot append even one line to the containers' log.
            wait_until(lambda: any(each["state"] == "unhealthy" for each in Site.listed(trustee)["instances"][-1]["containers"]), one.logged)
        wait_until(lambda: one.page() == "hello\n" and one.logged().count("latch: [healthy]") == 2, one.logged)
        manager.shows("")
        (one.volumes / "db/calm").touch()
        assert trustee.snapshot()
        trustee.stop()
        manager.shows("waiting for the server")


@pytest.mark.full
@pytest.mark.skipif(MISSING is not None, reason=MISSING or "")
def test_the_mirror_catches_up(tmp_path):
    manager = Manager()
    with Postgres(SETTINGS) as postgres, Shop(postgres, Holdfast(tmp_path)) as shop, own_disk(shop.state) as disk:
        with manager.starting():
            shop.start()
        shop.settle()
        with full(disk, left=16384):
            shop.sql("INSERT INTO users SELECT n, n || '@example.org' FROM generate_series(100, 1000) n;"
                     "DELETE FROM lines WHERE order_id = 5; DELETE FROM users WHERE id = 5")
            manager.shows("waiting for disk space")
        shop.settle()
        assert shop.read(5) == 404 and shop.read(1000) != 404
        manager.shows("")
        shop.server.stop()
        manager.shows("waiting for the server")
        shop.server.start()


@pytest.mark.full
def test_the_watcher_the_witness_and_the_escrow_copy_continue(tmp_path):
    manager = Manager()
    with own_disk(tmp_path / "notary") as disk, Incumbent(tmp_path, witnesses=["notary"]) as server:
        server.witnesses[0].stop()
        with manager.starting():
            server.witnesses[0].start()
        assert deposit(server.start(), "una")
        with full(disk):
            assert disclose(server.client("bytedance"), "support", "una").status == 503
            manager.shows("waiting for disk space")
        server.wait_for(lambda: disclose(server.client("bytedance"), "support", "una").status == 200)
        manager.shows("")
        assert (tmp_path / "notary.log").read_text().count("not cosigned") == 1

        with own_disk(tmp_path / "overseer") as disk:
            with manager.starting(), Watcher(server, disk / "watch").running("--interval", "1s"):
                with full(disk):
                    manager.shows("waiting for disk space")
                manager.shows("")
            codes = set()
            for blocks in 0, 2, 4, 6, 8, 12:
                for copy in disk / f"first-{blocks}", disk / "copy":
                    with full(disk, left=4096 * blocks):
                        codes.add(server.cli("escrow", "fetch", copy, profile="treasury", check=False).returncode)
                    run("escrow", "check", server.fetch(into=copy))
            assert codes - {0} == {3}
