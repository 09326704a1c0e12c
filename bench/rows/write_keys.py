"""UUID keys against ascending keys for people with many rows, and the disk space of those rows."""
import itertools
import uuid
from typing import Any

from events import CONNECTIONS, FIRST_KEY, send_batches, view_line
from machine import scaled, wait_until_idle

NEEDS = ()
PEOPLE, ROWS, EVENTS_PER_ROUND = scaled(500, "KEY_PEOPLE"), 950, 16


class History:
    def __init__(self, bench: Any, has_uuids: bool) -> None:
        self.has_uuids, self.serials = has_uuids, itertools.count(FIRST_KEY)
        self.ours = bench.another("uuid-keys" if has_uuids else "ascending-keys", 0)
        path = self.ours.folder / "views.csv"
        with open(path, "w") as out:
            out.write("subject,event,video,watched,at\n")
            for person in range(PEOPLE):
                # The lengths vary by one chunk, so that the last chunks have all sizes.
                serials = itertools.islice(self.serials, ROWS - 64 + person * 37 % 129)
                out.writelines(f"p{person},{self.key(n)},v{n % 5000},{n % 300},2026-03-01T12:00:00Z\n" for n in serials)
        self.ours.take("views", path)
        self.ours.restart()  # This moves the write-ahead log's rows into tables.
        wait_until_idle(self.ours.pid)
        tables = (self.ours.holdfast.dir / "data/records").glob("*.sst")
        self.row_bytes = sum(table.stat().st_size for table in tables) / (next(self.serials) - FIRST_KEY)
        self.cpu_us(1)  # A person's first UUID after an import builds the fingerprints of the keys.

    def key(self, serial: int) -> object:
        return uuid.uuid4() if self.has_uuids else serial

    def cpu_us(self, events_each: int) -> float:
        """Each writer has its own people, and a batch has one event for each."""
        writers = [["".join(view_line(f"p{person}", self.key(n), n) for person, n in zip(range(first, PEOPLE, CONNECTIONS), self.serials))
                    for _ in range(events_each)] for first in range(CONNECTIONS)]
        return float(send_batches(self.ours, writers).cpu_us)


def measure(bench: Any) -> None:
    stores = uuids, ascending = History(bench, has_uuids=True), History(bench, has_uuids=False)
    costs, baseline = zip(*([store.cpu_us(EVENTS_PER_ROUND) for store in stores] for _ in bench.rounds("UUID keys, ascending keys")))
    for store in stores:
        store.ours.stop()
    row = bench.table.row
    row("writes_uuid_long", f"server CPU time for an event with a UUID key, at {ROWS} rows a person", "µs", costs, "ascending keys", baseline,
        reach=2, less=True)
    row("event_disk_bytes", "bytes on disk per event with a key of seven digits", "bytes", [ascending.row_bytes])
    row("event_disk_bytes_uuid", "the same with a UUID key", "bytes", [uuids.row_bytes])
