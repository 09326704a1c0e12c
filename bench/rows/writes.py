"""Batches of events for random people with a history. README.md describes the method."""
import itertools
import os
import statistics
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from events import BATCH, Events, add_history, view_line
from machine import compaction_seconds, on_all_cores, scaled, wait_until_idle
from peers.postgres_events import PostgresEvents

NEEDS = ("postgresql-15", "postgresql-15-pgaudit")
PEOPLE = scaled(1_000_000, "WRITE_PEOPLE")
PROFILES = PEOPLE // 100
# A person's first UUID would be above all decimal keys, and so need no lookup. These further people already have the largest UUID.
UUID_PEOPLE = [f"u{i}" for i in range(PEOPLE // 20)]
UUID_BOUNDS = (str(uuid.UUID(int=2**128 - 1)), str(uuid.UUID(int=0)))
# Compactions come only every few hundred thousand events, so these rounds are longer than others.
ROUND_FACTOR = 6


def fill(events: Events) -> None:
    with on_all_cores(events.ours.pid):
        add_history(events.ours, UUID_PEOPLE, UUID_BOUNDS)
        add_history(events.ours, events.subjects)
        wait_until_idle(events.ours.pid)


def measure_additions(bench: Any, events: Events, postgres: Any) -> list[float]:
    rounds, comparable, plain = [], [], []
    before = compaction_seconds(events.ours.pid)
    for _ in bench.rounds("batches of events, PostgreSQL"):
        os.sync()  # Otherwise this round's syncs would wait for the pages that others left dirty.
        rounds.append(events.send(events.addition, ROUND_FACTOR * bench.seconds))
        if postgres:
            comparable.append(postgres.comparable_rate(bench.seconds))
            plain.append(postgres.plain_rate(bench.seconds))
    rates, counts, row = [each.rate for each in rounds], [each.count for each in rounds], bench.table.row
    row("writes", f"events for random people among {PEOPLE:,} with history, {BATCH:,} in a batch", "events/s", rates,
        "PostgreSQL 15 doing comparable work", comparable, reach=0.5, stretch=1, generator_us=max(each.generator_us for each in rounds))
    row("writes_plain", "the same events", "events/s", rates, "PostgreSQL 15, only encrypting rows that it generates", plain)
    # A median would leave out the rounds with large compactions.
    for name, work, unit, values in (("writes_cpu", "server CPU time for each", "µs", [each.cpu_us for each in rounds]),
                                     ("writes_bytes", "bytes written for each", "bytes", [each.written_bytes for each in rounds])):
        row(name, f"{work}, mean of all rounds", unit, [statistics.fmean(values, counts)], each_round=values, events=sum(counts))
    compacting = compaction_seconds(events.ours.pid) - before
    row("writes_compaction_cpu", "the part of that CPU time that compactions take", "µs", [compacting * 1e6 / sum(counts)])
    return rates


def measure_lookups(bench: Any, events: Events) -> None:
    subjects = itertools.cycle(UUID_PEOPLE)  # Random ones of so few people would often be cached.

    def with_uuid() -> str:
        return view_line(next(subjects), uuid.uuid4(), next(events.serials))

    uuids, added, changed = zip(*([events.send(line, bench.seconds) for line in (with_uuid, events.addition, events.change)]
                                  for _ in bench.rounds("UUID keys, changes", most=3)))
    bench.table.row("writes_uuid", "server CPU time for an event with a UUID key", "µs", [each.cpu_us for each in uuids],
                    "ascending keys", [each.cpu_us for each in added], reach=2, less=True)
    bench.table.row("writes_changes", "changes to random keyed records", "writes/s", [each.rate for each in changed],
                    "adding them", [each.rate for each in added], reach=0.5)


def measure_reads(bench: Any, events: Events) -> None:
    ours, alone, rates = events.ours, [], []
    during: list[dict[str, float]] = []
    for _ in bench.rounds("reads during batches", most=3):
        alone.append(ours.reads(bench.connections, bench.seconds)["p99_us"] / 1e3)
        with ours.under_reads(bench.connections, during):
            rates.append(events.send(events.addition, bench.seconds, settles=False).rate)
        wait_until_idle(ours.pid)
    bench.table.row("p99_writes", "p99 of reads during batches at full speed", "ms", [each["p99_us"] / 1e3 for each in during],
                    "the reads alone", alone, reach=3, less=True)
    bench.table.row("writes_under_reads", "events meanwhile", "events/s", rates)


def measure_growth(bench: Any, rates: list[float]) -> None:
    events = Events(bench.another("writes-small", 0), PEOPLE // 10)
    add_history(events.ours, events.subjects)
    wait_until_idle(events.ours.pid)
    fewer = [events.send(events.addition, ROUND_FACTOR * bench.seconds).rate for _ in bench.rounds("events in a smaller store")]
    events.ours.stop()
    bench.table.row("writes_growth", f"events among {PEOPLE:,} people", "events/s", rates, f"among {PEOPLE // 10:,}", fewer)


def measure(bench: Any) -> None:
    bench.say(f"creating {PEOPLE:,} people with history")
    events = Events(bench.another("writes", PROFILES), PEOPLE)
    with ThreadPoolExecutor(1) as pool:
        try:
            filled = pool.submit(fill, events)
            bench.next_round()  # With AGAINST, the other program now starts to fill its store too.
            postgres = PostgresEvents(bench.postgres(), PEOPLE) if bench.has_postgres else None
            filled.result()
            rates = measure_additions(bench, events, postgres)
            measure_lookups(bench, events)
            measure_reads(bench, events)
        finally:
            events.ours.stop()
    if os.environ.get("FULL"):
        measure_growth(bench, rates)
