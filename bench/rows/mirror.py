"""The mirror of a table of views. PostgreSQL shares the mirror's core."""
import importlib
import json
import pathlib
import re
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any

from machine import LOAD_CORE, on_core, scaled
from ours import WRITER, write_views
from rows.postgres_import import PEOPLE, TABLES, Postgres, discard, import_seconds

mirroring: Any = importlib.import_module("mirroring")  # Of the tests, which have no types.

NEEDS = ("postgresql-15",)
ROWS = scaled(2_000_000, "MIRROR_ROWS", least=500_000)
SETTINGS = "wal_level = logical\nmax_slot_wal_keep_size = 100GB\nautovacuum = off\nmax_wal_size = 8GB\nwal_retrieve_retry_interval = 50ms\n"
SCHEMA = f"CREATE TABLE profile (subject text PRIMARY KEY, zip text); CREATE TABLE views ({TABLES['views']}, PRIMARY KEY (event));"
MAPPING = """
ignore-tables: [views.video]
collections:
  profile: {table: profile, subject: t.subject, people: {erase: by hand}}
  views: {table: views, subject: t.subject, key: t.event}
"""
APP_QUERIES = """SELECT zip FROM profile WHERE subject = 'p1'; UPDATE profile SET zip = pg_backend_pid() WHERE subject = 'p1';
SELECT video FROM views WHERE event = 1; UPDATE views SET watched = watched + 1 WHERE event = 1;"""
MIGRATION = "ALTER TABLE profile ADD added text; ALTER TABLE views ADD added text;"


def create_database(postgres: Any, views: pathlib.Path | None) -> Any:
    rows = f"\\copy views FROM '{views}' CSV HEADER\n" if views else ""
    return postgres.create(f"{SCHEMA} INSERT INTO profile SELECT 'p' || n, '0' FROM generate_series(0, {PEOPLE - 1}) n;\n{rows}VACUUM ANALYZE;")


@contextmanager
def new_mirror(bench: Any, postgres: Any, database: str) -> Iterator[Any]:
    ours = bench.another(f"mirror-{database}", PEOPLE, mirroring.with_mirror)
    mirror = mirroring.Mirror(ours.holdfast, ours.folder / "mirror.yaml")
    mirror.mapping.write_text(f"mirror: 1\nsource: {postgres.url(database)}\nname: {database}{MAPPING}")
    try:
        yield mirror
    finally:
        mirror.kill()
        discard(ours)
        postgres.sql(f"DROP DATABASE {database} WITH (FORCE)")


def catch_up_seconds(mirror: Any) -> float:
    """Starts the mirror, which then keeps running."""
    begun = time.time()
    with on_core(LOAD_CORE):
        mirror.start()
    path = mirror.state / "status.json"
    while not path.exists() or (status := json.loads(path.read_text()))["current_at_ms"] < begun * 1000:
        assert mirror.process.poll() is None and "error:" not in mirror.log.read_text(), mirror.log.read_text()
        time.sleep(0.05)
    assert status["rejected_rows"] == 0, status
    return time.time() - begun


def latency_p99(bench: Any, postgres: Any, database: str, mirror: Any) -> float:
    """One value is changed and read back again and again, while pgbench commits 1,000 single changes a second."""
    script = bench.folder / "change.sql"
    script.write_text(f"\\set n random(0, {3 * ROWS})\nINSERT INTO views VALUES ('p' || 1 + :n % {PEOPLE - 1}, :n, 'v', 1, now()) "
                      "ON CONFLICT (event) DO UPDATE SET at = now();")
    client, times = mirror.server.client(WRITER), list[float]()
    command = [postgres.programs / "pgbench", "-n", "-R", "1000", "-T", "30", "-f", script, postgres.url(database)]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as load:
        while load.poll() is None:
            mark = f"mark {len(times)}."
            committed = float(postgres.sql(f"INSERT INTO profile VALUES ('probe', '{mark}') ON CONFLICT (subject) DO UPDATE SET zip = '{mark}' "
                                           "RETURNING extract(epoch FROM clock_timestamp())", database))
            while mark.encode() not in client.call("GET", "/v1/flows/account/subjects/probe").body:
                assert time.time() < committed + 300
                time.sleep(0.02)
            times.append(time.time() - committed)
    assert load.returncode == 0
    return sorted(times)[len(times) * 99 // 100]


def follow(bench: Any, postgres: Any, views: pathlib.Path) -> tuple[float, ...]:
    database = create_database(postgres, views)
    importing = bench.another("mirror-import", PEOPLE)
    imported = ROWS / import_seconds(importing, "views", postgres.url(database))
    discard(importing)
    with new_mirror(bench, postgres, database) as mirror:
        return ROWS / catch_up_seconds(mirror), imported, latency_p99(bench, postgres, database, mirror)


def transaction_megabytes(bench: Any, postgres: Any, rows: int) -> float:
    database = create_database(postgres, None)
    with new_mirror(bench, postgres, database) as mirror:
        catch_up_seconds(mirror)
        mirror.kill()
        postgres.sql(f"INSERT INTO views SELECT 'p' || n / {rows // PEOPLE}, n, 'v', 1, now() FROM generate_series(0, {rows - 1}) n; ANALYZE",
                     database)
        catch_up_seconds(mirror)
        return int(re.findall(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{mirror.process.pid}/status").read_text())[0]) / 1024


def slowest_seconds(postgres: Any, database: str, statements: str) -> float:
    return max(map(float, re.findall(r"^Time: ([\d.]+) ms", postgres.sql("\\timing on\n" + statements, database), re.MULTILINE))) / 1000


def views_read(mirror: Any) -> int:
    """How far the copy of the views is. The profiles are copied before them."""
    path = mirror.state / "status.json"
    found = re.match(r"copying views: ([\d,]+)", json.loads(path.read_text())["activity"]) if path.exists() else None
    return int(found[1].replace(",", "")) if found else 0


def longest_wait_seconds(bench: Any, postgres: Any, views: pathlib.Path) -> float:
    """The app reads and writes throughout a first copy, and migrates both tables after a third of it. The migration's own wait counts too."""
    database, waits, migration = create_database(postgres, views), list[float](), None
    with ThreadPoolExecutor() as pool, new_mirror(bench, postgres, database) as mirror:
        copy, deadline = pool.submit(catch_up_seconds, mirror), time.time() + 1800
        while not copy.done():
            assert time.time() < deadline, "the copy does not complete: " + mirror.log.read_text()
            if not migration and ROWS / 3 <= views_read(mirror) < ROWS * 0.8:
                migration = pool.submit(slowest_seconds, postgres, database, MIGRATION)
            waits.append(slowest_seconds(postgres, database, APP_QUERIES))
            time.sleep(0.1)
        bench.say(f"the copy with a migration took {copy.result():.0f} s")
        assert migration, "the copy was too short for a migration in its middle; raise MIRROR_ROWS"
        waits.append(migration.result())
        mirror.settle()  # This compares every row with the vault.
    return max(waits)


def measure(bench: Any) -> None:
    views, row = bench.folder / "rows.csv", bench.table.row
    write_views(views, 0, ROWS, PEOPLE)
    with on_core(LOAD_CORE):
        postgres = Postgres(SETTINGS)
    with postgres:
        results = [follow(bench, postgres, views) for _ in bench.rounds("the mirror and an import", 3)]
        waits = [longest_wait_seconds(bench, postgres, views) for _ in bench.rounds("a migration during the first copy", 3)]
        large, small = (transaction_megabytes(bench, postgres, rows) for rows in (ROWS, ROWS // 10))
    copied, imported, latencies = map(list, zip(*results))
    row("mirror_copy", f"the mirror's first copy of {ROWS:,} rows", "rows/s", copied, "holdfast import of them", imported, reach=0.9)
    row("mirror_latency", "p99 from a commit to a flow, at 1,000 changes a second", "s", latencies, reach=1, less=True)
    row("mirror_app_wait", f"the app's longest query during a copy of {ROWS:,} rows with a migration", "s", [max(waits)], reach=2, less=True)
    row("mirror_memory", f"peak memory for one transaction of {ROWS:,} rows", "MB", [large], f"{ROWS // 10:,} rows", [small], reach=1.2, less=True)
