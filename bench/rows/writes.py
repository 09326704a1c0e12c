"""Batches of writes for random people, each with an idempotency key, as the clients' writers send them."""
import itertools
import os
import random
import time
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from machine import LOAD_CORE, cpu_seconds, on_core
from ours import WRITER

NEEDS = ("postgresql-15", "postgresql-15-pgaudit")
PEOPLE = int(os.environ.get("WRITE_PEOPLE", "1000000"))
BATCH, CONNECTIONS = 2000, 2
POSTGRES_TABLES = """
CREATE TABLE viewer_key (subject text PRIMARY KEY, key bytea NOT NULL);
INSERT INTO viewer_key SELECT 'p' || i, gen_random_bytes(32) FROM generate_series(0, {last}) i;
CREATE TABLE event (subject text, event bigint GENERATED ALWAYS AS IDENTITY, iv bytea NOT NULL, data bytea NOT NULL, PRIMARY KEY (subject, event));
ALTER TABLE event ENABLE ROW LEVEL SECURITY;
CREATE POLICY adding ON event FOR INSERT WITH CHECK (current_user = 'app-us');
GRANT SELECT ON viewer_key TO "app-us";
GRANT INSERT ON event TO "app-us";
VACUUM ANALYZE;
CHECKPOINT;
"""
# The statement generates its rows, so PostgreSQL receives, parses and audits none of them.
POSTGRES_BATCH = rf"""
INSERT INTO event (subject, iv, data)
  SELECT subject, iv, encrypt_iv(convert_to(concat_ws(E'\t', 'v' || i, i % 300, '2026-03-01T12:00:00Z'), 'utf8'),
                                 (SELECT key FROM viewer_key WHERE viewer_key.subject = batch.subject), iv, 'aes')
  FROM (SELECT i, 'p' || floor(random() * {PEOPLE})::int AS subject, gen_random_bytes(16) AS iv FROM generate_series(1, {BATCH}) i) batch;
"""


class Events:
    """Adds views for random people, and changes random ones of those."""

    def __init__(self, ours: Any) -> None:
        self.ours, self.chance, self.serials = ours, random.Random(1), itertools.count()
        self.added: list[tuple[int, int]] = []

    def addition(self) -> str:
        person, key = self.chance.randrange(self.ours.subjects), next(self.serials)
        self.added.append((person, key))
        return (f'{{"subject":"p{person}","op":"create","collection":"views","key":"{key}",'
                f'"fields":{{"video":"v{key % 5000}","watched":{key % 300},"at":"2026-03-01T12:00:00Z"}}}}\n')

    def change(self) -> str:
        person, key = self.chance.choice(self.added)
        return f'{{"subject":"p{person}","op":"merge","collection":"views","key":"{key}","fields":{{"video":"w{next(self.serials)}"}}}}\n'

    def send(self, line: Callable[[], str], seconds: float) -> dict[str, float]:
        """Returns the writes per second, and the server's CPU time for each."""
        def send_batches(client: Any) -> int:
            count = 0
            while time.perf_counter() < begun + seconds:
                headers = {"Content-Type": "application/x-ndjson", "Idempotency-Key": str(uuid.uuid4())}
                answer = client.call("POST", "/v1/writes", "".join(line() for _ in range(BATCH)), headers)
                assert answer.body.count(b'"outcome"') == BATCH, answer.body[:500]
                count += BATCH
            client.close()
            return count

        clients = [self.ours.client(WRITER) for _ in range(CONNECTIONS)]
        begun, cpu = time.perf_counter(), cpu_seconds(self.ours.pid)
        with on_core(LOAD_CORE), ThreadPoolExecutor(CONNECTIONS) as pool:
            count = sum(pool.map(send_batches, clients))
        return {"count": count, "rps": count / (time.perf_counter() - begun), "cpu_us": (cpu_seconds(self.ours.pid) - cpu) * 1e6 / count}


def measure_reads(bench: Any, events: Events) -> None:
    ours, alone, rates = events.ours, [], []
    during: list[dict[str, float]] = []
    for _ in bench.rounds("reads during batches"):
        alone.append(ours.reads(bench.connections, bench.seconds)["p99_us"] / 1e3)
        with ours.under_reads(bench.connections, during):
            rates.append(events.send(events.addition, bench.seconds)["rps"])
    bench.table.row("p99_writes", "p99 of reads during batches at full speed", "ms", [each["p99_us"] / 1e3 for each in during],
                    "the reads alone", alone, reach=3, less=True)
    bench.table.row("writes_under_reads", "events meanwhile", "writes/s", rates)


def measure(bench: Any) -> None:
    bench.say(f"importing {PEOPLE:,} people")
    large, small = Events(bench.another("writes", PEOPLE)), Events(bench.another("writes-small", PEOPLE // 10))
    postgres = bench.postgres()
    postgres.psql(POSTGRES_TABLES.format(last=PEOPLE - 1), database="bench")
    added, changed, fewer, peer = [], [], [], []
    for _ in bench.rounds("batches of writes, PostgreSQL"):
        added.append(large.send(large.addition, bench.seconds))
        changed.append(large.send(large.change, bench.seconds)["rps"])
        fewer.append(small.send(small.addition, bench.seconds)["rps"])
        peer.append(BATCH * postgres.run(POSTGRES_BATCH, WRITER, CONNECTIONS, bench.seconds))
    small.ours.stop()
    rates, row = [each["rps"] for each in added], bench.table.row
    row("writes", f"events for random people among {PEOPLE:,}, {BATCH:,} in a batch", "writes/s", rates,
        "PostgreSQL 15, encrypted, in batches of that size", peer, reach=2)
    row("writes_cpu", "server CPU time for each", "µs", [each["cpu_us"] for each in added])
    row("writes_growth", "the same events", "writes/s", rates, f"among {PEOPLE // 10:,} people", fewer)
    row("writes_changes", "changes to random keyed records", "writes/s", changed, "adding them", rates, reach=0.5)
    measure_reads(bench, large)
    large.ours.stop()
