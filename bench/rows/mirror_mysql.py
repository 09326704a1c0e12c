"""The mirror with MariaDB: its first copy beside PostgreSQL's, what polling costs, and how soon changes and erasures arrive."""
import importlib
import pathlib
import re
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from machine import LOAD_CORE, cpu_seconds, on_core, scaled
from ours import TRUSTEE, WRITER
from rows.mirror import SETTINGS, catch_up_seconds, mirroring
from rows.postgres_import import Postgres, discard

mariadb: Any = importlib.import_module("mariadb")  # Of the tests, which have no types.

NEEDS = ("postgresql-15", "mariadb-server-core", "mariadb-client")
ROWS = scaled(1_000_000, "MIRROR_ROWS")
IDLE_SECONDS = scaled(90)
POOL = "--innodb-buffer-pool-size=1G"
SCHEMA = """
CREATE TABLE profile (id int PRIMARY KEY, zip varchar(40));
CREATE TABLE views (event int PRIMARY KEY, viewer int, video varchar(40), watched int, at {instant} NULL);
CREATE INDEX by_viewer ON views (viewer);
INSERT INTO profile SELECT seq, '0' FROM {people};
INSERT INTO views SELECT seq, 1 + seq % {count}, concat('video ', seq % 5000), seq % 600, '2026-03-01 12:00:00' FROM {views};
"""
MAPPING = """
ignore-tables: [views.video]
collections:
  profile:
    table: profile
    subject: t.id
    people: {erase: {sql: [DELETE FROM views WHERE viewer = $1, DELETE FROM profile WHERE id = $1]}}
  views: {table: views, subject: t.viewer, key: t.event}
"""


@contextmanager
def copied(bench: Any, server: Any, rows: int) -> Iterator[tuple[Any, str]]:
    """Yields a running mirror that has copied `rows` views of a tenth as many people, and its database."""
    is_postgres = isinstance(server, Postgres)
    numbers = "generate_series(1, {}) seq" if is_postgres else "seq_1_to_{}"
    database = server.create(SCHEMA.format(instant="timestamptz" if is_postgres else "timestamp", count=rows // 10, people=numbers.format(rows // 10),
                                           views=numbers.format(rows)) + ("ANALYZE;" if is_postgres else "ANALYZE TABLE profile, views;"))
    ours = bench.another(f"mirror-{server.port}-{database}", 1, mirroring.with_mirror)
    mirror = mirroring.Mirror(ours.holdfast, ours.folder / "mirror.yaml")
    mirror.mapping.write_text(f"mirror: 1\nsource: {server.url(database)}\nname: {database}{MAPPING}")
    try:
        catch_up_seconds(mirror)
        yield mirror, database
    finally:
        mirror.kill()
        discard(ours)


def peak_megabytes(mirror: Any) -> float:
    return int(re.findall(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{mirror.process.pid}/status").read_text())[0]) / 1024


def seconds_until(condition: Callable[[], bool]) -> float:
    begun = time.monotonic()
    while not condition():
        assert time.monotonic() < begun + 300
        time.sleep(0.05)
    return time.monotonic() - begun


def idle_percent(mirror: Any, server: Any) -> float:
    before = cpu_seconds(mirror.process.pid, server.process.pid)
    time.sleep(IDLE_SECONDS)  # This is the measured time.
    return float(100 * (cpu_seconds(mirror.process.pid, server.process.pid) - before) / IDLE_SECONDS)


def erasure_seconds(mirror: Any, server: Any, database: str, person: int) -> float:
    assert mirror.server.client(TRUSTEE).call("DELETE", f"/v1/subjects/{person}").status < 300
    seconds = seconds_until(lambda: not server.sql(f"SELECT 1 FROM profile WHERE id = {person}", database))
    mirror.wait(lambda status: not status["pending_erasures"])
    return seconds


def change_seconds(mirror: Any, server: Any, database: str, mark: int) -> float:
    client = mirror.server.client(WRITER)
    server.sql(f"UPDATE profile SET zip = 'mark {mark}.' WHERE id = 99", database)
    return seconds_until(lambda: f"mark {mark}.".encode() in client.call("GET", "/v1/flows/account/subjects/99").body)


def measure(bench: Any) -> None:
    with on_core(LOAD_CORE):
        postgres = Postgres(SETTINGS)
    with postgres, copied(bench, postgres, ROWS) as (mirror, _):
        baseline = cpu_seconds(mirror.process.pid)
    with mariadb.MariaDB(POOL) as server:
        with copied(bench, server, ROWS // 10) as (mirror, _):
            small = peak_megabytes(mirror)
        with copied(bench, server, ROWS) as (mirror, database):
            copy, large, idle = cpu_seconds(mirror.process.pid), peak_megabytes(mirror), idle_percent(mirror, server)
            erasures = [erasure_seconds(mirror, server, database, person) for person in (1, 2, 3)]
    with mariadb.MariaDB(*mariadb.BINARY_LOG, POOL) as server, copied(bench, server, ROWS) as (mirror, database):
        changes = [change_seconds(mirror, server, database, mark) for mark in range(20)]
    row = bench.table.row
    row("mysql_copy", f"the mirror's CPU time for a first copy of {ROWS:,} rows from MariaDB", "s", [copy], "from PostgreSQL", [baseline], reach=1.5,
        less=True)
    row("mysql_memory", "its peak memory", "MB", [large], f"{ROWS // 10:,} rows", [small], reach=1.5, less=True)
    row("mysql_idle", "polling those rows while nothing changes, database and mirror together", "% of a core", [idle], reach=10, less=True)
    row("mysql_erasure", "the slowest of three erasures from the vault to the polled app", "s", [max(erasures)], reach=10, less=True)
    row("mysql_change", "the slowest of 20 changes from a commit to a flow, with the binary log", "s", [max(changes)], reach=2, less=True)
