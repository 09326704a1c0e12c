"""Batches of events against single deposits, at one server on three OSDs. With AGAINST, a program without batches runs only the deposits."""
from typing import Any

from events import NDJSON, Events, add_history
from machine import cpu_seconds, scaled
from ours import WRITER, Ours
from rows.cluster import Cluster, harness

NEEDS = ()
PEOPLE = scaled(10_000, "CEPH_WRITE_PEOPLE")


def measure(bench: Any) -> None:
    ceph = bench.once("ceph-writes", lambda: Cluster(osds=3))
    ours = bench.once("leader", lambda: Ours(bench.folder / "leader", bench.build, PEOPLE, config=harness.store_lines(ceph, "bench")))
    has_batches = ours.client(WRITER).call("POST", "/v1/writes", "", NDJSON).status == 200
    events, single, batched, of_ceph = Events(ours, PEOPLE), [], [], []

    def ceph_seconds() -> float:
        return float(sum(cpu_seconds(daemon.pid) for daemon in ceph.daemons.values()))

    ours.batch(events.subjects)  # Both kinds of write then find the keys in the cache.
    for _ in bench.rounds("single deposits on Ceph"):
        single.append(ours.deposits(bench.connections, bench.seconds))
    # The batches come last, because the work that they leave to Ceph would slow down the deposits.
    bench.next_round()
    if has_batches:
        add_history(ours, events.subjects)
    for _ in bench.rounds("batches on Ceph") if has_batches else ():
        before = ceph_seconds()
        batched.append(events.send(events.addition, bench.seconds, settles=False))
        of_ceph.append((ceph_seconds() - before) * 1e6 / batched[-1].count)
    ours.stop()
    ceph.stop()
    rates, costs, row = [each["rps"] for each in single], [each["cpu_us"] for each in single], bench.table.row
    row("ceph_deposit", f"single deposits on Ceph, {bench.connections} connections", "deposits/s", rates)
    row("ceph_deposit_cpu", "the leader's CPU time for each", "µs", costs)
    if has_batches:
        row("ceph_writes", f"events for random people among {PEOPLE:,} with history on Ceph", "events/s", [each.rate for each in batched],
            "single deposits", rates)
        row("ceph_writes_cpu", "the leader's CPU time for each", "µs", [each.cpu_us for each in batched], "a single deposit", costs)
        row("ceph_writes_osds", "that of Ceph's daemons", "µs", of_ceph)
