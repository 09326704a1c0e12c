"""Everybody in a list erased, as after an app's end in a region, and the reads of those who stay meanwhile. A tenth of all
people, in as many parts as there are rounds; a million people with FULL=1."""
import os
from typing import Any

from machine import scaled

NEEDS = ()
PEOPLE = 1_000_000 if os.environ.get("FULL") else scaled(100_000)
TEN_MINUTES_FOR_100_000 = 167  # a second


def measure(bench: Any) -> None:
    ours = bench.another("erasures", PEOPLE)
    staying, part = PEOPLE // 10 * 9, PEOPLE // 10 // bench.round_count
    rates, during, alone = [], [], []
    for each in bench.rounds(f"erasing {part:,} of {PEOPLE:,} people under reads; and reads alone"):
        alone.append(ours.reads(bench.connections, bench.seconds, subjects=staying)["p99_us"] / 1e3)
        first = staying + each * part
        reports: list[dict[str, float]] = []
        with ours.under_reads(bench.connections, reports, subjects=staying):
            rates.append(part / ours.erase([f"p{first + i}" for i in range(part)]))
        during.append(reports[0]["p99_us"] / 1e3)
    bench.table.row("erasures", f"erasing {part:,} at a time of {PEOPLE:,} people, under full read load", "people/s", rates,
                    reach=TEN_MINUTES_FOR_100_000, stretch=1000, of="value")
    bench.table.row("p99_erasures", "p99 of reads, people erased meanwhile", "ms", during, "the reads alone", alone,
                    reach=1.5, stretch=1.2, less=True)
    ours.stop()
