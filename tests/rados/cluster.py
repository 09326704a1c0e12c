"""A Ceph cluster of its own for a test: real daemons on loopback, small, and gone with whoever started it.

    cluster.py [--osds N] COMMAND...    runs the command; HOLDFAST_CEPH names the folder, with ceph.conf in it

The daemons lie on a disk, for BlueStore wants direct access. They need Debian's ceph-mon, ceph-osd and ceph-common.
"""
import argparse
import atexit
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import uuid

READY_SECONDS = 300  # what takes longer hangs, on a busy machine too
POOL = "holdfast"
CONF = """[global]
fsid = {fsid}
mon host = v2:127.0.0.1:{port}
public addr = 127.0.0.1
cluster addr = 127.0.0.1
auth cluster required = none
auth service required = none
auth client required = none
run dir = {home}
admin socket = {home}/$name.asok
pid file = {home}/$name.pid
log file = {home}/$name.log
mon data = {home}/mon
# A disk that is nearly full of other things is no reason to stop a test.
mon data avail crit = 1
mon data avail warn = 1
mon allow pool size one = true
# A node that dies is missed within seconds.
mon osd min down reporters = 1
osd heartbeat interval = 1
osd heartbeat grace = {grace}
osd data = {home}/osd$id
osd objectstore = bluestore
bluestore block size = {disk_bytes}
bluestore cache autotune = false
bluestore cache size = {cache_bytes}
osd op num shards = 2
osd pool default size = {copies}
osd pool default min size = 1
osd pool default pg autoscale mode = off
osd crush chooseleaf type = 0
"""


def free_port() -> int:
    """Stays reserved for the monitor, which binds it seconds later with SO_REUSEADDR."""
    reservation = socket.socket()
    atexit.register(reservation.close)
    reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reservation.bind(("127.0.0.1", 0))
    return int(reservation.getsockname()[1])


class Cluster:
    def __init__(self, osds: int = 1, disk_bytes: int = 4 << 30, cache_bytes: int = 32 << 20) -> None:
        self.cache_bytes = cache_bytes  # of each OSD; the default keeps a test's daemons at some hundred megabytes
        self.disk_bytes = disk_bytes  # of each OSD, as a sparse file
        place = "/var/tmp" if os.access("/var/tmp", os.W_OK) else None
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-ceph-", dir=place))
        self.conf = self.home / "ceph.conf"
        self.daemons: dict[str, subprocess.Popen[bytes]] = {}
        try:
            self.start(osds)
        except BaseException:
            self.stop()
            raise

    def start(self, osds: int) -> None:
        fsid, port = str(uuid.uuid4()), free_port()
        # Read leases last a part of the grace. A lone OSD that stood still for longer may never answer again.
        self.conf.write_text(CONF.format(fsid=fsid, port=port, home=self.home, copies=osds, disk_bytes=self.disk_bytes,
                                         cache_bytes=self.cache_bytes, grace=4 if osds > 1 else 600))
        (self.home / "mon").mkdir()
        monitors = self.home / "monitors"
        self.run("monmaptool", "--create", "--fsid", fsid, "--addv", "a", f"[v2:127.0.0.1:{port}]", monitors)
        self.run("ceph-mon", "-c", self.conf, "--mkfs", "-i", "a", "--monmap", monitors)
        self.begin("ceph-mon", "a")
        for number in range(osds):
            identity = str(uuid.uuid4())
            (self.home / f"osd{number}").mkdir()
            self.ceph("osd", "new", identity)
            self.run("ceph-osd", "-c", self.conf, "-i", number, "--mkfs", "--osd-uuid", identity)
            self.begin("ceph-osd", str(number))
        self.ceph("osd", "pool", "create", POOL, "8", "8")
        self.wait_until_served()

    def wait_until_served(self) -> None:
        end = time.monotonic() + READY_SECONDS
        while subprocess.run(["timeout", "5", "rados", "-c", self.conf, "-p", POOL, "put", "ready", "/dev/null"],
                             capture_output=True, check=False).returncode != 0:
            if time.monotonic() > end:
                raise TimeoutError(f"the pool does not answer; see {self.home}/*.log")
            time.sleep(0.1)

    def begin(self, program: str, name: str) -> None:
        """In the foreground, so that it is ours to end; the kernel ends it when this process is killed."""
        self.daemons[f"{program}.{name}"] = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", program, "-f", "-c", self.conf, "-i", name],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def kill_osd(self, number: str) -> None:
        self.daemons[f"ceph-osd.{number}"].kill()
        self.daemons[f"ceph-osd.{number}"].wait()

    def wait_until_clean(self) -> None:
        """Until every copy is whole again. There is no manager that knows it, so each placement group is asked."""
        end = time.monotonic() + READY_SECONDS
        for group in range(8):
            while '"state": "active+clean' not in subprocess.run(["timeout", "10", "ceph", "-c", self.conf, "pg", f"1.{group}", "query"],
                                                                 capture_output=True, text=True, check=False).stdout[:300]:
                if time.monotonic() > end:
                    raise TimeoutError(f"the pool does not recover; see {self.home}/*.log")
                time.sleep(0.5)

    def signal_osds(self, number: signal.Signals) -> None:
        for name, daemon in self.daemons.items():
            if name.startswith("ceph-osd"):
                daemon.send_signal(number)

    def run(self, *arguments: object) -> str:
        return subprocess.run([str(word) for word in arguments], check=True, timeout=READY_SECONDS, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout

    def ceph(self, *arguments: object) -> str:
        return self.run("ceph", "-c", self.conf, *arguments)

    def rados(self, *arguments: object) -> str:
        return self.run("rados", "-c", self.conf, "-p", POOL, *arguments)

    def stop(self) -> None:
        for daemon in self.daemons.values():
            daemon.kill()
            daemon.wait()
        shutil.rmtree(self.home, ignore_errors=True)


def main() -> int:
    parser = argparse.ArgumentParser(description="Runs a command beside a Ceph cluster of its own.")
    parser.add_argument("--osds", type=int, default=1)
    parser.add_argument("command", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    cluster = Cluster(options.osds)
    try:
        return subprocess.run(options.command, check=False, env={**os.environ, "HOLDFAST_CEPH": str(cluster.home)}).returncode
    finally:
        cluster.stop()


if __name__ == "__main__":
    sys.exit(main())
