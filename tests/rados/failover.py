"""Three servers on Ceph under load, one fault a run, judged as the campaign of one machine is (tests/fault/judge.py).

    failover.py [--runs N] [--seed N] [--only KIND,KIND] [--cuts]

With --cuts it also cuts links. For that it needs root and nftables, and moves into a network namespace of its own.
"""
import argparse
import collections
import contextlib
import json
import os
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.parse
from unittest import mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "fault"))
import campaign  # noqa: E402
import judge  # noqa: E402
from cluster import Cluster  # noqa: E402
from holdfast import HANG_SECONDS, Holdfast  # noqa: E402
from servers import Servers, listed, use  # noqa: E402

OF_SERVERS = ("kill_leader", "stop_leader", "stall_leader", "kill_follower", "stall_follower", "kill_all")
OF_OSDS = ("kill_osd", "stall_osd")
OF_LINKS = ("cut_leader", "cut_follower", "cut_between")
OF_THE_REST = ("clocks_apart", "full_pool")
RUNS_A_STORE = 10  # then the day's limits have long been spent
FIRST_GROUP = 47000  # each server runs in a group of its own, by which nftables knows its packets


class Failover:
    def __init__(self, folder, ceph, seed, takeover=None, cuts=False):
        self.ceph, self.seed, self.cuts, self.choose = ceph, seed, cuts, random.Random(seed)
        self.ahead = set()  # The servers with these numbers run with a clock that is ahead.
        first = use(Holdfast(folder), ceph, f"failover-{seed}", takeover)
        self.start(first, 0)
        first.adopt(edit=lambda _: judge.agreement(first, 1))
        self.servers, self.memory, self.loads = Servers(first, start=self.start), judge.Memory(), []

    def start(self, server, number):
        self.ahead.discard(number)
        own = os.getgid()
        os.setgid(FIRST_GROUP + number if self.cuts else own)
        try:
            server.start(adopt=False)
        finally:
            os.setgid(own)

    def run(self, kind):
        leader, *followers = self.servers.settle()
        known = set(self.memory.subjects)
        # Any takeover by such a server lets the links of uploads expire, also in a later run.
        self.memory.clips.may_expire = bool(self.ahead)
        self.work(self.servers)
        getattr(self, kind)(leader, self.choose.choice(followers))
        self.finish()
        self.wait_for_erasures()
        old = self.choose.sample(sorted(known), min(len(known), 10))
        # Through any server: each has its own state of `verify`, and all must see one log.
        return judge.judge(self.choose.choice(self.servers.settle()), self.memory, [*sorted(set(self.memory.subjects) - known), *old])

    def work(self, servers):
        """Starts callers on these, and goes on when each has had some answers or was cut off."""
        steps = self.choose.randrange(3, 20)
        new = [judge.Load(server, self.memory, self.seed, len(self.loads) + i, 300) for i, server in enumerate(servers)]
        self.loads += new
        for load in new:
            load.start()
        servers[0].wait_for(lambda: all(load.count >= steps or not load.is_alive() for load in new))

    def finish(self):
        for load in self.loads:
            load.stop.set()
        for load in self.loads:
            load.join(HANG_SECONDS)
            assert not load.is_alive(), "a caller waits for ever"

    def wait_for_erasures(self):
        """The leader finishes a failed erasure by itself, and the judge must not read the person meanwhile."""
        leader = self.servers.settle()[0]
        with contextlib.closing(leader.client("oracle")) as trustee:
            leader.wait_for(lambda: b'"erasures_unfinished"} 0\n' in trustee.call("GET", "/metrics").body)

    @contextlib.contextmanager
    def takeover(self, follower):
        """What is done inside makes another server lead; then callers go on."""
        def elections():
            return said(follower, '"cluster.leading"') + said(follower, '"cluster.following"')
        before = elections()
        yield
        follower.wait_for(lambda: elections() > before)
        self.work([follower])

    def kill_leader(self, leader, follower):
        with self.takeover(follower):
            leader.kill()

    def stop_leader(self, leader, follower):
        with self.takeover(follower):
            assert leader.stop() == 0

    def stall_leader(self, leader, follower):
        """It wakes up with requests under way, and takes itself for the leader."""
        with self.takeover(follower):
            leader.process.send_signal(signal.SIGSTOP)
        leader.process.send_signal(signal.SIGCONT)
        self.work([leader])

    def kill_follower(self, leader, follower):
        follower.kill()
        self.work([leader])

    def stall_follower(self, leader, follower):
        """It wakes up with requests under way, and an old state."""
        follower.process.send_signal(signal.SIGSTOP)
        self.work([leader])
        follower.process.send_signal(signal.SIGCONT)
        self.work([follower])

    def clocks_apart(self, leader, follower):
        """Both followers' clocks are up to two hours ahead, each by another time. One takes over, and is followed by one that is behind."""
        self.memory.clips.may_expire = True
        for number, server in enumerate(self.servers):
            if server is leader:
                continue
            server.kill()
            control = campaign.Control(server.folder / "control")
            control[campaign.CLOCK_MS] = self.choose.randrange(2 * campaign.HOUR_MS)
            with mock.patch.dict(os.environ, LD_PRELOAD=str(campaign.LIBRARY), HOLDFAST_FAULT_CONTROL=str(server.folder / "control"),
                                 HOLDFAST_FAULT_DATA=str(server.dir / "data")):
                self.start(server, number)
            assert control[campaign.LOADED]
            self.ahead.add(number)
        self.work(self.servers.settle())
        self.kill_leader(*self.servers.settle()[:2])
        self.work(self.servers.settle())

    def full_pool(self, leader, follower):
        """Without a manager Ceph heeds no quota, so every OSD is told that it is full."""
        def inject(state):
            for number in range(3):
                self.ceph.ceph("daemon", self.ceph.home / f"osd.{number}.asok", "injectfull", state)
        before = sum(said(server, "storage.full") for server in self.servers)
        inject("full")
        try:
            follower.wait_for(lambda: sum(said(server, "storage.full") for server in self.servers) > before)
        finally:
            inject("none")
        self.finish()
        self.work(self.servers.settle())

    def kill_all(self, leader, follower):
        for server in self.servers:
            server.kill()
        self.start(follower, self.servers.index(follower))
        self.work([follower])

    def kill_osd(self, leader, follower):
        number = str(self.choose.randrange(3))
        self.ceph.kill_osd(number)
        self.work([follower])
        self.ceph.begin("ceph-osd", number)
        self.finish()
        self.ceph.wait_until_clean()

    def stall_osd(self, leader, follower):
        osd = self.ceph.daemons[f"ceph-osd.{self.choose.randrange(3)}"]
        osd.send_signal(signal.SIGSTOP)
        time.sleep(self.choose.uniform(0.5, 3))  # the fault itself
        osd.send_signal(signal.SIGCONT)
        self.work([follower])
        self.finish()
        self.ceph.wait_until_clean()

    def cut(self, server, other=None):
        """Its callers still reach it. It reaches nobody, or all but the port that `other` has for followers. None: all links are whole again."""
        rules = "flush ruleset\n"
        if server:
            ports = ", ".join(str(urllib.parse.urlsplit(url).port) for url in (server.url, server.evidence_url))
            which = f"dport {peers_port(other)}" if other else f"sport != {{ {ports} }}"
            rule = f"meta skgid {FIRST_GROUP + self.servers.index(server)} tcp {which} drop"
            rules += f"table inet cut {{\nchain out {{\ntype filter hook output priority 0\n{rule}\n}}\n}}\n"
        assert self.cuts, "only in a network namespace of its own"
        subprocess.run(["nft", "-f", "-"], input=rules, text=True, check=True)

    def cut_leader(self, leader, follower):
        with self.takeover(follower):
            self.cut(leader)
        self.cut(None)

    def cut_follower(self, leader, follower):
        self.cut(follower)
        self.work([leader])
        self.cut(None)

    def cut_between(self, leader, follower):
        """As by a firewall: the follower goes on by passing its callers on. A write that it gave up must not arrive after a newer one."""
        before, stuck, direct = said(follower, '"cluster.unlinked"'), follower.client("app-us"), leader.client("app-us")
        assert put_zip(stuck, "11111").status < 300
        self.cut(follower, leader)
        with contextlib.suppress(*judge.CUT):
            put_zip(stuck, "22222")
        follower.wait_for(lambda: said(follower, '"cluster.unlinked"') > before)
        assert listed(follower) and put_zip(direct, "33333").status < 300
        self.work([follower, leader])
        self.cut(None)
        leader.wait_for(lambda: not closed_with_unsent_bytes())
        if put_zip(direct, "33333").json()["outcome"] != "unchanged":
            self.memory.wrong("a write without a response has replaced a later one that was acknowledged")


def put_zip(client, code):
    record = json.dumps({"name": "late", "email": "late@example.org", "zip": code})
    return client.call("PUT", "/v1/collections/profile/subjects/late", record, {"Content-Type": "application/json"}, retry=False)


def closed_with_unsent_bytes():
    return subprocess.run(["ss", "-Htn", "state", "fin-wait-1"], capture_output=True, text=True, check=True).stdout


def said(server, words):
    return (server.folder / "server.log").read_text().count(words)


def peers_port(server):
    sockets = subprocess.run(["ss", "-Hltnp"], capture_output=True, text=True, check=True).stdout.splitlines()
    ports = {int(line.split()[3].rsplit(":", 1)[1]) for line in sockets if f"pid={server.process.pid}," in line}
    known = {urllib.parse.urlsplit(url).port for url in (server.url, server.evidence_url)}
    return "{ " + ", ".join(map(str, ports - known)) + " }"


def enter_own_network():
    if "HOLDFAST_OUTER_NETWORK" not in os.environ:
        os.environ["HOLDFAST_OUTER_NETWORK"] = os.readlink("/proc/self/ns/net")
        os.execvp("unshare", ["unshare", "--net", sys.executable, *sys.argv])
    assert os.environ["HOLDFAST_OUTER_NETWORK"] != os.readlink("/proc/self/ns/net")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=200)
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    parser.add_argument("--only", type=lambda text: text.split(","))
    parser.add_argument("--cuts", action="store_true")
    options = parser.parse_args()
    if options.cuts:
        enter_own_network()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    kinds = options.only or OF_SERVERS + OF_OSDS + OF_THE_REST + (OF_LINKS if options.cuts else ())
    done, ceph = collections.Counter(), Cluster(osds=3)
    try:
        for first in range(0, options.runs, RUNS_A_STORE):
            folder = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-failover-"))
            one = Failover(folder, ceph, f"{options.seed}-{first}", cuts=options.cuts)
            try:
                for number in range(first, min(first + RUNS_A_STORE, options.runs)):
                    kind, begun = kinds[number % len(kinds)], time.monotonic()
                    findings = one.run(kind)
                    done[kind] += 1
                    print(f"run {number + 1}: {kind}, {time.monotonic() - begun:.1f} s", *findings, sep="\nFOUND ", flush=True)
                    if findings:
                        return f"seed {options.seed}; the servers' folders are kept in {folder}"
            finally:
                one.servers.stop()
            done.update(requests=one.memory.asked, releases=len(one.memory.releases))
            shutil.rmtree(folder)
    finally:
        ceph.stop()
    print(f"seed {options.seed}, no findings:", ", ".join(f"{count} {what}" for what, count in done.items()))
    return 0


if __name__ == "__main__":
    sys.exit(main())
