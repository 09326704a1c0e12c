"""One disk image that two machines attach in turn. tests/fault/life moves a mirrored app's disk."""
import concurrent.futures
import http.client
import itertools
import shutil
import signal
import subprocess
import threading

import pytest

from disk_image import cut_power, mounted
from snapshot_rig import Machine, SnapshotTrustee, service
from workload_rig import Image, needs_root, wait_until

pytestmark = needs_root

WRITE = b'#!/bin/sh\necho "$QUERY_STRING" >>/data/rows && sync /data/rows /data && printf "\\r\\nstored"\n'


class Pair:
    """Both machines run the same command, apart from their names."""

    def __init__(self, trustee, disk):
        self.trustee, self.disk, self.image = trustee, disk, disk.with_suffix(".image")
        self.rows, self.numbers = disk / "state/workloads/site/volumes/data/rows", itertools.count()
        Image({"www/cgi-bin/write": WRITE}).save(trustee.folder / "web.tar")
        trustee.release(containers={"web": service("httpd -p 8000 -h /www", volumes={"/data": "data"})}, volumes={"data": "files"})

    def start(self, name, *options, state=None):
        return Machine(self.trustee, name, ("--image", self.trustee.folder / "web.tar", *options), state=state or self.disk / "state")

    def write(self, machine):
        """The row, if it was acknowledged."""
        row = str(next(self.numbers))
        try:
            return row if machine.page(f"/cgi-bin/write?{row}") == "stored" else None
        except (http.client.HTTPException, OSError):
            return None

    def serves(self, machine):
        return wait_until(lambda: self.write(machine.says("is published")), machine.printed)

    def detach(self):
        wait_until(lambda: subprocess.run(["umount", self.disk], capture_output=True).returncode == 0, lambda: "the containers to end")

    def attach(self):
        # A mount namespace that began meanwhile keeps the former loop device, whose dead file system `mount` would reuse for the same file.
        subprocess.run(["cp", "--sparse=always", self.image, moved := self.disk.with_suffix(".moved")], check=True)
        moved.replace(self.image)
        subprocess.run(["mount", "-o", "loop", self.image, self.disk], check=True)

    def instances(self):
        listed = self.trustee.client("oracle").call("GET", "/v1/workloads").json()["workloads"][0]
        return {each["machine"]: each["state"] for each in listed["instances"]}


@pytest.fixture
def pair(tmp_path):
    with mounted(tmp_path / "disk", "ext4", "1G") as disk, SnapshotTrustee(tmp_path) as trustee:
        yield Pair(trustee, disk)


@pytest.mark.parametrize("moves", [1, pytest.param(20, marks=pytest.mark.full)])
def test_a_move_after_a_power_cut_loses_no_acknowledged_write(pair, moves):
    def keep_writing():
        while not ended.is_set():
            acknowledged.add(pair.write(machine))

    machine, name, spare = pair.start("one"), "one", "two"
    acknowledged = {pair.serves(machine)}
    assert pair.trustee.snapshot()
    for move in range(moves):
        ended, enough = threading.Event(), len(acknowledged) + 20
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writers = [pool.submit(keep_writing) for _ in range(3)]
            try:
                assert move % 3 != 1 or pair.trustee.snapshot()
                wait_until(lambda: len(acknowledged) > enough, machine.printed)
                cut_power(pair.disk)
                machine.kill()
            finally:
                ended.set()
        assert not any(each.result() for each in writers)
        pair.detach()
        name, spare = spare, name
        assert str(pair.disk) in pair.start(name).fails("workload.volumes.unmounted")
        assert not list(pair.disk.iterdir())
        pair.attach()
        machine = pair.start(name).says(f"continuing with the volumes of machine '{spare}'")
        acknowledged.add(pair.serves(machine))
        assert acknowledged - {None} <= set(pair.rows.read_text().replace("\0", "\n").split())
        assert "restoring" not in machine.printed() and pair.instances() == {name: "running", spare: "stopped"}


@pytest.mark.full
def test_the_former_machine_is_fenced_and_a_copy_fences_nobody(pair):
    one, copy = pair.start("one"), pair.trustee.folder / "copy"
    pair.serves(one)
    assert pair.trustee.snapshot()
    subprocess.run(["cp", "-a", pair.disk / "state", copy], check=True)
    assert "attached twice or is a copy" in pair.start("two", state=copy).fails("workload.running")
    pair.serves(one)
    one.process.send_signal(signal.SIGSTOP)
    try:
        pair.serves(pair.start("two", state=copy))
    finally:
        one.process.send_signal(signal.SIGCONT)
    wait_until(lambda: one.process.poll() is not None, one.printed)
    for name in "one", "three":
        assert "another machine has continued" in pair.start(name).fails("workload.restore.exists")


@pytest.mark.full
def test_a_lost_disk_is_restored_only_on_request_and_then_stays_replaced(pair):
    one = pair.start("one")
    row = pair.serves(one)
    snapshot = pair.trustee.snapshot()
    assert one.stop() == 0
    two = pair.start("two")
    pair.serves(two)
    assert two.stop() == 0
    pair.detach()
    try:
        assert "--restore NUMBER" in pair.start("one").fails("workload.volumes.unmounted")
        assert pair.start("one", "--restore", snapshot).says("restored snapshot").stop() == 0
        assert pair.rows.read_text().split()[-1] == row
        assert pair.start("one").says("the gateway is open").stop() == 0
        shutil.rmtree(pair.disk / "state")
    finally:
        pair.attach()
    assert "another machine has continued" in pair.start("three").fails("workload.restore.exists")


@pytest.mark.full
def test_a_move_keeps_a_suspension_and_needs_no_snapshots(pair):
    trustee = pair.trustee
    trustee.edit = lambda text, edit=trustee.edit: edit(text).replace("{every: 1d, keep: 7d}", "none")
    trustee.adopt(2, "--yes")
    one = pair.start("one")
    row = pair.serves(one)
    trustee.cli("suspend", "site-us", "--key", trustee.folder / "oracle.key", profile="oracle")
    one.kill()
    pair.detach()
    pair.start("two").fails("workload.volumes.unmounted")
    pair.attach()
    two = pair.start("two").says("continuing with the volumes of machine 'one'").says("suspended")
    assert row in pair.rows.read_text().split() and pair.instances()["one"] == "stopped", two.printed()
