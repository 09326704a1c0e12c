"""500 erasures in a store and in one ten times as large, on both engines. PEOPLE and CEPH_PEOPLE set the larger size."""
import importlib
import os
import pathlib
import sys
from typing import Any

from ours import Ours

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tests/rados"))
# Of the tests, which have no types.
Cluster: Any = importlib.import_module("cluster").Cluster
harness: Any = importlib.import_module("servers")

NEEDS = ()
ERASED = 500


def measure_engine(bench: Any, engine: str, setting: str, configs: list[str]) -> None:
    most = int(os.environ.get(setting, "100000"))
    sizes = (most // 10, most)
    names = [f"erasure-{engine.lower()}-{people}" for people in sizes]
    servers = [bench.once(name, lambda: Ours(bench.folder / name, bench.build, people, config=config))
               for name, people, config in zip(names, sizes, configs)]
    small: list[float] = []
    large: list[float] = []
    for ours in servers:
        ours.erase([f"p{ours.subjects - 1}"])  # flushes what the import left in memory
    for each in bench.rounds(f"{ERASED} erasures of {sizes[0]:,} and of {sizes[1]:,} people on {engine}"):
        for ours, seconds in zip(servers, (small, large)):
            seconds.append(ours.erase([f"p{each * ERASED + i}" for i in range(ERASED)]))
    for ours in servers:
        ours.stop()
    bench.table.row(f"erasure_scale_{engine.lower()}", f"{ERASED} erasures of {sizes[1]:,} people, {engine}", "s", large,
                    f"of {sizes[0]:,}", small, reach=1.5, less=True)


def measure(bench: Any) -> None:
    measure_engine(bench, "RocksDB", "PEOPLE", ["", ""])
    ceph = Cluster(disk_bytes=32 << 30, cache_bytes=3 << 30)
    try:
        measure_engine(bench, "Ceph", "CEPH_PEOPLE", [harness.store_lines(ceph, name) for name in ("small", "large")])
    finally:
        ceph.stop()
