"""A large store on one OSD of this machine: its import, its largest RADOS object, and erasures. CEPH_PEOPLE sets its size."""
import contextlib
import importlib
import pathlib
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any

from machine import scaled
from ours import Ours
from rows.erasure_scale import compare_erasures

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tests/rados"))
# Of the tests, which have no types.
cluster: Any = importlib.import_module("cluster")
harness: Any = importlib.import_module("servers")

NEEDS = ()
PEOPLE = scaled(100_000, "CEPH_PEOPLE", least=6000)
NAMESPACE = "import"
RATE_OF_9BC4785 = 750  # the best that it reached without a lookup index
KEYS_WARNING, BYTES_WARNING = 200_000, 1 << 30
WEIGHT_MAX, PAGE, LEAVES = 32_768, 1024, 65_536  # as in src/storage/rados and src/vault


def with_lookup(text: str) -> str:
    return text.replace("  views:\n    from:", "    find-by: {email: {as: email, unique: true}}\n  views:\n    from:")


def may_be_large(name: str) -> bool:
    """Listings, drawers and key tree leaves fill evenly, so a few of each are enough. A subject's locker has two items."""
    if name.startswith(("lockers/", "drawer/")):
        return name.endswith(("/00", "/80"))
    if name.startswith("locker/"):
        return name.split("/")[2].startswith("0" * (3 if name.startswith("locker/t/") else 30))
    return not name.startswith("blob/")


def omap_size(ceph: Any, name: str) -> tuple[int, int]:
    """The number of keys, and the bytes of the values."""
    dump = subprocess.run(["rados", "-c", ceph.conf, "-p", cluster.POOL, "-N", NAMESPACE, "listomapvals", name], capture_output=True, check=False)
    if dump.returncode != 0 and b"No such file" not in dump.stderr:  # a part may have been split since it was listed
        raise SystemExit(f"bench: {dump.stderr.decode()}")
    sizes = [int(line.split(b"(")[1].split()[0]) for line in dump.stdout.splitlines() if line.startswith(b"value (")]
    return len(sizes), sum(sizes)


def calculated_keys(people: int, lookups: int) -> int:
    """The largest of a full part, a key tree leaf and the index's directory, whose parts are at least three eighths full."""
    return max(2 * WEIGHT_MAX + PAGE, people // LEAVES, 2 * people * lookups // (WEIGHT_MAX * 3 // 4))


@contextlib.contextmanager
def own_store(bench: Any, name: str, people: int) -> Iterator[tuple[Any, Ours]]:
    """Each store has its own OSD. In a shared one, the large store would slow the small one too, and hide the growth."""
    with contextlib.ExitStack() as stack:
        ceph = cluster.Cluster(disk_bytes=32 << 30, cache_bytes=3 << 30)
        stack.callback(ceph.stop)
        ours = bench.once(name, lambda: Ours(bench.folder / name, bench.build, people, with_lookup, harness.store_lines(ceph, NAMESPACE)))
        stack.callback(ours.stop)
        yield ceph, ours


def measure_import(bench: Any, ours: Ours) -> None:
    rates, step = [], PEOPLE // bench.round_count
    for each in bench.rounds(f"import of {step:,} people into Ceph"):
        begun = time.perf_counter()
        ours.import_people(each * step, (each + 1) * step)
        rates.append(step / (time.perf_counter() - begun))
        bench.say(f"{ours.subjects:,} people are stored; {rates[-1]:,.0f} a second in this round")
    bench.table.row("ceph_import", f"import of {ours.subjects:,} people into Ceph, with a unique lookup", "people/s", rates,
                    reach=3 * RATE_OF_9BC4785, stretch=10 * RATE_OF_9BC4785, of="value")


def measure_objects(bench: Any, ceph: Any) -> None:
    bench.say("measuring the largest RADOS objects")
    sizes = [omap_size(ceph, name) for name in ceph.rados("-N", NAMESPACE, "ls").split() if may_be_large(name)]
    row = bench.table.row
    row("ceph_object_keys", "most omap keys in one object after it", "keys", [max(keys for keys, _ in sizes)],
        reach=KEYS_WARNING, of="value", less=True)
    row("ceph_object_bytes", "most bytes of omap values in one object after it", "bytes", [max(size for _, size in sizes)],
        reach=BYTES_WARNING, of="value", less=True)
    row("ceph_object_keys_200m", "most omap keys in one object, calculated for 200 million people and four lookups", "keys",
        [calculated_keys(200_000_000, 4)], reach=KEYS_WARNING, of="value", less=True)


def measure(bench: Any) -> None:
    with own_store(bench, "ceph-large", 0) as (ceph, large):
        measure_import(bench, large)
        measure_objects(bench, ceph)
        with own_store(bench, "ceph-small", large.subjects // 10) as (_, small):
            compare_erasures(bench, "Ceph", small, large)
