"""500 erasures in a store and in one ten times as large, on RocksDB. PEOPLE sets the larger size."""
from typing import Any

from machine import scaled
from ours import Ours

NEEDS = ()
ERASED = 500


def compare_erasures(bench: Any, engine: str, small: Ours, large: Ours) -> None:
    seconds: dict[Ours, list[float]] = {small: [], large: []}
    for ours in seconds:
        ours.erase([f"p{ours.subjects - 1}"])  # flushes what the import left in memory
    for each in bench.rounds(f"{ERASED} erasures of {small.subjects:,} and of {large.subjects:,} people on {engine}"):
        for ours, rounds in seconds.items():
            rounds.append(ours.erase([f"p{each * ERASED + i}" for i in range(ERASED)]))
    bench.table.row(f"erasure_scale_{engine.lower()}", f"{ERASED} erasures of {large.subjects:,} people, {engine}", "s", seconds[large],
                    f"of {small.subjects:,}", seconds[small], reach=1.5, less=True)


def measure(bench: Any) -> None:
    people = scaled(100_000, "PEOPLE", least=6000)
    small, large = (bench.another(f"erasure-{count}", count) for count in (people // 10, people))
    compare_erasures(bench, "RocksDB", small, large)
    small.stop()
    large.stop()
