"""Three servers on three OSDs of this machine: reads and deposits at one, two and three of them, the processor time of
each part, and how long nobody answers after the leader is killed. All of it shares the cores, so the times say more than the rates."""
import importlib
import itertools
import pathlib
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from machine import cpu_seconds, scaled
from ours import DEPOSIT, READER, WRITER, Ours, path_of

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tests/rados"))
# Of the tests, which have no types.
Cluster: Any = importlib.import_module("cluster").Cluster
harness: Any = importlib.import_module("servers")

NEEDS = ()
PEOPLE, KILLS = 1000, scaled(50, "KILLS", least=2)
ONE = "one machine with RocksDB"
SERIALS = itertools.count(10**9, 10**9)  # no deposit is like one before


def loopback_bytes() -> int:
    return int(pathlib.Path("/sys/class/net/lo/statistics/tx_bytes").read_text())


def reads_at(bench: Any, ours: Any, server: Any, connections: int) -> Any:
    path, spread = ours.reads_of()
    return ours.load(server.url, path, connections, *spread, "--seconds", str(bench.seconds), profile=READER)


def deposits_at(bench: Any, ours: Any, server: Any, connections: int) -> Any:
    return ours.load(server.url, "/v1/collections/profile/subjects/p{i}", connections, "--method", "PUT", "--body", DEPOSIT, "--range", "0",
                     str(PEOPLE - 1), "--serial", str(next(SERIALS)), "--seconds", str(bench.seconds), profile=WRITER)


def measure_rates(bench: Any, ours: Any, servers: list[Any]) -> None:
    """The callers are spread over the leader and none, one or both of its followers."""
    for name, work, alone in (("reads", reads_at, bench.small().reads), ("deposits", deposits_at, bench.small().deposits)):
        rates: list[list[float]] = [[] for _ in servers]
        beside = []
        for _ in bench.rounds(f"{name} at 1, 2 and 3 servers; and on one machine"):
            beside.append(alone(bench.connections, bench.seconds)["rps"])
            for count, each in enumerate(rates, 1):
                with ThreadPoolExecutor(count) as pool:
                    loads = [pool.submit(work, bench, ours, server, bench.connections) for server in servers[:count]]
                each.append(sum(load.result()["rps"] for load in loads))
        for count, each in enumerate(rates, 1):
            bench.table.row(f"cluster_{name}_{count}", f"{name} on Ceph, {bench.connections} connections each at {count} of 3 servers",
                            f"{name}/s", each, ONE, beside)


def measure_parts(bench: Any, ours: Any, servers: list[Any], ceph: Any) -> None:
    parts = [[server.process.pid] for server in servers] + [[daemon.pid for daemon in ceph.daemons.values()]]

    def counters() -> list[float]:
        return [*(sum(map(cpu_seconds, pids)) * 1e6 for pids in parts), loopback_bytes()]

    alone, spent, lone, writes = [], [], [], []
    for _ in bench.rounds("what a read at a follower costs each part; one client alone; writes to RADOS"):
        alone.append(bench.small().reads(bench.connections, bench.seconds)["cpu_us"])
        before = counters()
        requests = reads_at(bench, ours, servers[1], bench.connections)["requests"]
        spent.append([(now - was) / requests for now, was in zip(counters(), before)])
        lone.append(1e6 / reads_at(bench, ours, servers[1], 1)["rps"])
        told = ceph.rados("-N", "writes", "bench", "2", "write", "-t", "1", "-b", "512", "--no-cleanup")
        writes.append(2e6 * float(told.split("Average Latency(s):")[1].split()[0]))
    leader, follower, other, daemons, moved = map(list, zip(*spent))
    row = bench.table.row
    row("cluster_cpu", "processor time of a governed read on a follower", "µs", follower, ONE, alone, reach=3, less=True)
    row("cluster_cpu_leader", "the leader's for that read", "µs", leader)
    row("cluster_cpu_other", "the other follower's", "µs", other)
    row("cluster_cpu_ceph", "that of Ceph's daemons", "µs", daemons)
    row("cluster_bytes", "bytes that all of them and the caller send for it", "bytes", moved)
    row("cluster_lone", "a release through a follower, one client alone, mean", "µs", lone, "two RADOS writes of 512 B", writes, reach=1.5, less=True)


def measure(bench: Any) -> None:
    ceph = bench.once("ceph", lambda: Cluster(osds=3))
    ours = bench.once("cluster", lambda: Ours(bench.folder / "cluster", bench.build, PEOPLE, config=harness.store_lines(ceph, "bench")))
    servers = harness.Servers(ours.holdfast)
    try:
        settled = servers.settle()
        for server in settled:  # each has opened everybody's key once, as the one machine has
            reads_at(bench, ours, server, bench.connections)
        measure_parts(bench, ours, settled, ceph)
        measure_rates(bench, ours, settled)
        bench.say(f"killing the leader {KILLS} times")
        kills = [harness.read_after_kill(*servers.settle()[:2], path_of(0, "account")) for _ in range(KILLS)]
    finally:
        servers.stop()
        ceph.stop()
    seconds = [took for took, _ in kills]
    bench.table.row("cluster_failover", f"time without an answer after the leader's kill -9, {KILLS} kills", "s", seconds)
    bench.table.row("cluster_failover_p99", "the longest of them", "s", [max(seconds)], reach=3, of="value", less=True)
    bench.table.row("cluster_retries", "most retries that a caller needed", "retries", [max(retries for _, retries in kills)])
