"""A subject's export from a small log and from one ten times as large. The subject has the same entries in both."""
import os
import re
import statistics
import time
from typing import Any

from machine import scaled
from ours import READER, WRITER

NEEDS = ()
SMALL = 1_000_000 if os.environ.get("FULL") == "1" else scaled(100_000)
PEOPLE = scaled(10_000)
OWN_ENTRIES = 20  # of each measured subject, spread evenly over the log
MEASURED = 20  # subjects of one round; each is exported once, because an export adds an entry about its subject


def measure(bench: Any) -> None:
    measured = [[f"p{PEOPLE + each * MEASURED + i}" for i in range(MEASURED)] for each in range(bench.round_count)]
    servers = []
    try:
        for entries in (SMALL, 10 * SMALL):
            bench.say(f"filling a log up to {entries:,} entries")
            servers.append(bench.another(f"export-{entries}", PEOPLE + MEASURED * len(measured)))
            fill(servers[-1], entries, [subject for subjects in measured for subject in subjects])
        small, large = zip(*(export_ms(servers, measured[each]) for each in bench.rounds("export")))
        bench.table.row("export_growth", f"export of a subject with {OWN_ENTRIES} entries, {10 * SMALL:,} in the log", "ms", large,
                        peer=f"{SMALL:,} in the log", peers=small, reach=1.3, stretch=1.1, less=True)
    finally:
        for ours in servers:
            ours.stop()


def fill(ours: Any, entries: int, measured: list[str]) -> None:
    others = [f"p{i}" for i in range(PEOPLE)]
    for step in range(1, OWN_ENTRIES + 1):
        ours.batch(measured)
        while (missing := entries * step // OWN_ENTRIES - ours.entries()) > 0:
            ours.batch(others[:missing])
    client = ours.client(READER)
    ours.holdfast.wait_for(lambda: int(re.findall(rb'"subject_index_unindexed"} (\d+)', client.call("GET", "/metrics").body)[0]) <= 256)


def export_ms(servers: list[Any], subjects: list[str]) -> list[float]:
    """The median time on each server. The servers alternate, so that noise affects both alike."""
    clients = [ours.client(WRITER) for ours in servers]
    times: list[list[float]] = [[] for _ in servers]
    for client in clients:
        client.call("GET", "/healthz")  # the handshake is not timed
    for subject in subjects:
        for client, taken in zip(clients, times):
            begun = time.perf_counter()
            answer = client.call("GET", f"/v1/subjects/{subject}/export")
            taken.append((time.perf_counter() - begun) * 1e3)
            if answer.status != 200 or sum(each["times"] for each in answer.json()["recipients"]) != OWN_ENTRIES:
                raise SystemExit(f"bench: the export of {subject} is wrong: {answer.status} {answer.body[:500].decode()}")
    return [statistics.median(taken) for taken in times]
