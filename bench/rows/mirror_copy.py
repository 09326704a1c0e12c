"""The mirror's copy of a large table: its CPU time by the number of people, what waits for it, and the start from a saved state.

MIRROR_AGAINST names a commit or a program, whose start from a saved state is measured too. The subject's column has no index."""
import contextlib
import importlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

import against
from machine import scaled
from rows.mirror import SETTINGS, mirroring
from rows.postgres_import import Postgres
from rows.snapshot_costs import cpu_seconds

harness: Any = importlib.import_module("holdfast")  # Of the tests, which have no types.

NEEDS = ("postgresql-15",)
ROWS = scaled(1_000_000, "MIRROR_ROWS")


@contextlib.contextmanager
def large_shop(folder: pathlib.Path, people: int) -> Iterator[Any]:
    with tempfile.TemporaryDirectory(dir=folder) as own, Postgres(SETTINGS) as postgres:
        with mirroring.Shop(postgres, harness.Holdfast(pathlib.Path(own))) as shop:
            shop.sql(f"""SET session_replication_role = replica; INSERT INTO users SELECT n, NULL, n FROM generate_series(11, {people}) n;
                         INSERT INTO orders SELECT n, 1 + n * 7919::bigint % {people}, now() FROM generate_series(11, {ROWS}) n; VACUUM ANALYZE""")
            yield shop


def status(shop: Any) -> Any:
    path = shop.state / "status.json"
    return json.loads(path.read_text()) if path.exists() else {}


def seconds_until(shop: Any, condition: Callable[[], object]) -> float:
    begun = time.monotonic()
    while not condition():
        assert shop.process.poll() is None and time.monotonic() < begun + 1800, shop.log.read_text()
        time.sleep(0.2)
    return time.monotonic() - begun


def cpu_until_ready(shop: Any) -> float:
    """Of the mirror, the server and PostgreSQL, from the mirror's start."""
    others, begun = (shop.server.process.pid, shop.postgres.process.pid), time.time() * 1000
    before = cpu_seconds(*others)
    shop.start()
    seconds_until(shop, lambda: status(shop).get("current_at_ms", 0) > begun and not status(shop)["restoring"])
    assert not status(shop)["rejected_rows"] and not status(shop)["pauses"], status(shop)
    return cpu_seconds(shop.process.pid, *others) - before


def cpu_from_saved_state(shop: Any) -> float:
    saved = subprocess.check_output([harness.BINARY, "mirror", "save", "--state", shop.state])
    shop.kill()
    shutil.rmtree(shop.state)
    shop.state.mkdir()
    (shop.state / "state.db").write_bytes(saved)
    return cpu_until_ready(shop)


def delay_during_copy(shop: Any) -> float:
    """Until a change and an erasure in each direction have arrived, while a new mapping has all orders sent again."""
    shop.kill()
    copies = shop.log.read_text().count("copying orders")
    shop.edit("subject: t.buyer,", "subject: t.buyer, fields: {at: t.at + interval '1s'},")
    shop.start()
    seconds_until(shop, lambda: shop.log.read_text().count("copying orders") > copies and status(shop).get("activity", "").startswith("copying"))
    shop.sql("UPDATE users SET about = 'new' WHERE id = 20; DELETE FROM users WHERE id = 21")
    shop.erase(22)
    return seconds_until(shop, lambda: shop.read(20)["users"]["about"] == "new" and shop.read(21) == 404
                         and not shop.sql("SELECT 1 FROM users WHERE id = 22"))


def measure(bench: Any) -> None:
    row, earlier, theirs = bench.table.row, os.environ.get("MIRROR_AGAINST"), []
    with large_shop(bench.folder, ROWS // 1000) as shop:
        few = cpu_until_ready(shop)
    with large_shop(bench.folder, ROWS // 10) as shop:
        many, ready, delay = cpu_until_ready(shop), cpu_from_saved_state(shop), delay_during_copy(shop)
    if earlier:
        binary = earlier if os.path.isfile(earlier) else str(against.build_commit(against.resolve_commit(earlier)) / "bin/holdfast")
        variables = {"HOLDFAST_BINARY": os.path.abspath(binary), "PYTHONPATH": os.pathsep.join(sys.path)}
        theirs = [float(subprocess.check_output([sys.executable, "-B", "-m", __name__, bench.folder], env=os.environ | variables))]
    row("mirror_copy_people", f"the first copy of {ROWS:,} rows of {ROWS // 10:,} people", "CPU s", [many], f"of {ROWS // 1000:,} people", [few],
        reach=2, less=True)
    row("mirror_copy_delay", "a change and two erasures during a copy", "s", [delay], reach=60, less=True)
    row("mirror_ready", "from a final snapshot's state until ready", "CPU s", [ready], earlier, theirs, reach=0.3 if earlier else None, less=True)


if __name__ == "__main__":
    with large_shop(pathlib.Path(sys.argv[1]), ROWS // 10) as app:
        cpu_until_ready(app)
        print(cpu_from_saved_state(app))
