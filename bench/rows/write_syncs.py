"""Counts how many syncs concurrent batches need on a slow disk. Parts that share no person can share a sync."""
import os
import pathlib
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

from events import FIRST_KEY, post, view_line
from machine import wait_until_idle
from ours import WRITER

NEEDS = ()
ROOT = pathlib.Path(__file__).resolve().parents[2]
WRITERS, PARTS, PART_PEOPLE, SYNC_MS = 4, 32, 256, 50
PEOPLE = PARTS * PART_PEOPLE


def measure(bench: Any) -> None:
    subprocess.run(["make", "--silent", "-C", ROOT, "build/slow_sync.so"], check=True)
    ours = bench.another("write-syncs", PEOPLE)
    trace, counts = ours.folder / "syncs", []
    with mock.patch.dict(os.environ, LD_PRELOAD=str(ROOT / "build/slow_sync.so"), HOLDFAST_SLOW_SYNC_MS=str(SYNC_MS), HOLDFAST_SYNC_TRACE=str(trace)):
        ours.restart()
    wait_until_idle(ours.pid)
    for each in bench.rounds("syncs on a slow disk", most=3):
        bodies = ["".join(view_line(f"p{i}", FIRST_KEY + each, i) for i in range(first, PEOPLE, WRITERS)) for first in range(WRITERS)]
        trace.write_text("")
        with ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(lambda body: post(ours.client(WRITER), body, has_key=False), bodies))
        counts.append(len(re.findall(r"/records/\d+\.log$", trace.read_text(), re.MULTILINE)))
        assert counts[-1], "no sync of the records' write-ahead log was traced"
    ours.stop()
    bench.table.row("writes_syncs", f"syncs of the records for {PARTS} full parts from {WRITERS} writers, at {SYNC_MS} ms a sync", "syncs", counts,
                    reach=20, less=True)
