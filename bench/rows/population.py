"""A read, a login and an erasure on one machine, at one population and at ten times that. PEOPLE sets the larger one."""
import random
import statistics
import time
from typing import Any

from machine import disk_bytes, memory_mb, scaled
from ours import READER, WRITER, path_of
from rows.app import with_lookup

NEEDS = ()
PEOPLE = scaled(100_000, "PEOPLE")
SIZES = (PEOPLE // 10, PEOPLE)
REQUESTS = {"read": 2000, "login": 2000, "erasure": 10}  # in each round
JSON = {"Content-Type": "application/json"}


def request_of(work: str, number: int) -> tuple[Any, ...]:
    if work == "read":
        return "GET", path_of(number)
    if work == "login":
        return "POST", "/v1/flows/login/find", f'{{"profile.email":"person{number}@example.org"}}', JSON
    return "DELETE", f"/v1/subjects/p{number}"


def median_ms(ours: Any, work: str, numbers: list[int]) -> float:
    client, took = ours.client(READER if work == "read" else WRITER), []
    for number in numbers:
        begun = time.perf_counter()
        response = client.call(*request_of(work, number))
        took.append((time.perf_counter() - begun) * 1e3)
        if response.status != 200:
            raise SystemExit(f"bench: the {work} of p{number} returned {response.status}: {response.body[:300]!r}")
    client.close()
    return statistics.median(took)


def measure(bench: Any) -> None:
    bench.say(f"importing {SIZES[0]:,} and {SIZES[1]:,} people")
    servers = [bench.another(f"population-{people}", people, with_lookup) for people in SIZES]
    # Nobody is asked for twice, so no request finds its subject in a cache.
    count = min(SIZES[0] // bench.round_count // 3, max(REQUESTS.values()))
    unused = [random.Random(1).sample(range(people), 3 * count * bench.round_count) for people in SIZES]
    medians: dict[str, tuple[list[float], list[float]]] = {work: ([], []) for work in REQUESTS}
    for _ in bench.rounds("reads, logins and erasures of one client"):
        for work, most in REQUESTS.items():
            for ours, numbers, of_size in zip(servers, unused, medians[work]):
                of_size.append(median_ms(ours, work, [numbers.pop() for _ in range(min(count, most))]))
    row, large = bench.table.row, servers[1]
    for work, (of_small, of_large) in medians.items():
        row(f"population_{work}", f"{work} among {SIZES[1]:,} people, p50", "ms", of_large, f"{SIZES[0]:,} people", of_small, reach=1.5, less=True)
    row("population_memory", f"peak memory with {SIZES[1]:,} people", "MB", [memory_mb(large.pid)[1]], reach=2000, of="value", less=True)
    for part in ("records", "keys", "log"):
        row(f"population_{part}_bytes", f"{part}/ on disk per person", "bytes", [disk_bytes(large.holdfast.dir / "data" / part) / SIZES[1]])
    for ours in servers:
        ours.stop()
