"""Sends views in batches with idempotency keys, as the clients' writers do, and gives people a history first."""
import itertools
import random
import time
import uuid
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

from machine import LOAD_CORE, cpu_seconds, on_core, wait_until_idle, written_bytes
from ours import WRITER

BATCH, CONNECTIONS = 2000, 2
NDJSON = {"Content-Type": "application/x-ndjson"}
# These follow src/vault/records/chunk.h and head.h. A head holds 0 to 13 of these views, so every 14th view spills it.
CHUNK_BYTES, VIEW_BYTES, HEAD_LEVELS, ROW_OVERHEAD = 4096, 32, 14, 6
FIRST_KEY = 1_000_000
# The server divides a longer request at 1 MiB.
HISTORY_BATCH = 400


def create_line(subject: str, key: object, fields: str) -> str:
    return f'{{"subject":"{subject}","op":"create","collection":"views","key":"{key}","fields":{{{fields}}}}}\n'


def view_line(subject: str, key: object, serial: int) -> str:
    return create_line(subject, key, f'"video":"v{serial % 5000}","watched":{serial % 300},"at":"2026-03-01T12:00:00Z"')


def post(client: Any, body: str, has_key: bool = True) -> int:
    """Returns the number of lines, each of which must have changed the store."""
    answer = client.call("POST", "/v1/writes", body, NDJSON | ({"Idempotency-Key": str(uuid.uuid4())} if has_key else {}))
    count = body.count("\n")
    assert answer.body.count(b'"outcome"') == count and b'"unchanged"' not in answer.body, answer.body[:500]
    return count


def add_history(ours: Any, subjects: Sequence[str], keys: tuple[str, str] = ("1", "2")) -> None:
    """Creates people whose last chunks and heads are spread evenly over their sizes. A first row goes to the chunk, and a second to the head."""
    def send(begin: int) -> None:
        chance, client = random.Random(begin), ours.client(WRITER)
        for first in range(begin, len(subjects), CONNECTIONS * HISTORY_BATCH):
            lines = []
            for subject in subjects[first:first + HISTORY_BATCH]:
                sizes = (chance.randint(1, CHUNK_BYTES), VIEW_BYTES * chance.randrange(HEAD_LEVELS))
                lines += [create_line(subject, key, f'"video":"{"v" * max(1, size - len(key) - ROW_OVERHEAD)}"')
                          for key, size in zip(keys, sizes) if size]
            post(client, "".join(lines), has_key=False)
        client.close()

    with ThreadPoolExecutor(CONNECTIONS) as pool:
        list(pool.map(send, range(0, CONNECTIONS * HISTORY_BATCH, HISTORY_BATCH)))


@dataclass
class Round:
    count: int
    rate: float
    # These are for one write.
    cpu_us: float
    written_bytes: float
    generator_us: float


class Events:
    """Adds views for random people, and changes random ones of those."""

    def __init__(self, ours: Any, people: int) -> None:
        self.ours, self.chance, self.serials = ours, random.Random(1), itertools.count(FIRST_KEY)
        self.subjects = [f"p{i}" for i in range(people)]
        self.added: list[tuple[str, int]] = []

    def addition(self) -> str:
        subject, key = self.chance.choice(self.subjects), next(self.serials)
        self.added.append((subject, key))
        return view_line(subject, key, key)

    def change(self) -> str:
        subject, key = self.chance.choice(self.added)
        return f'{{"subject":"{subject}","op":"merge","collection":"views","key":"{key}","fields":{{"video":"w{next(self.serials)}"}}}}\n'

    def send(self, line: Callable[[], str], seconds: float, settles: bool = True) -> Round:
        def batches() -> Iterator[str]:
            end = time.perf_counter() + seconds
            while time.perf_counter() < end:
                yield "".join(line() for _ in range(BATCH))

        return send_batches(self.ours, [batches() for _ in range(CONNECTIONS)], settles)


def send_batches(ours: Any, writers: Sequence[Iterable[str]], settles: bool = True) -> Round:
    """Each writer has a connection. With `settles`, the round includes the flushes and compactions that follow it."""
    def send(client: Any, batches: Iterable[str]) -> int:
        count = sum(post(client, body) for body in batches)
        client.close()
        return count

    clients = [ours.client(WRITER) for _ in writers]
    begun, cpu, written, own = time.perf_counter(), cpu_seconds(ours.pid), written_bytes(ours.pid), time.process_time()
    with on_core(LOAD_CORE), ThreadPoolExecutor(len(writers)) as pool:
        count = sum(pool.map(send, clients, writers))
        seconds = time.perf_counter() - begun
        seconds += wait_until_idle(ours.pid) if settles else 0
    return Round(count, count / seconds, (cpu_seconds(ours.pid) - cpu) * 1e6 / count, (written_bytes(ours.pid) - written) / count,
                 (time.process_time() - own) * 1e6 / count)
