"""A start with many consents on record, and the ledger's memory per item. bench/ledger.cc writes the log directly."""
import json
import os
import subprocess
from typing import Any

from machine import cpu_seconds, memory_mb, scaled

NEEDS = ()
PEOPLE = 10_000_000 if os.environ.get("FULL") == "1" else scaled(500_000)
ROUNDS_MAX = 3
ITEMS = {"consent": "person with a choice", "further_use": "person and further use", "restriction": "restricted subject",
         "counted": "subject in a calendar limit", "recipient": "person and recipient with erase-within",
         "erasure": "erased subject", "notice": "unacknowledged notice"}


def with_notices_and_a_limit(text: str) -> str:
    return (text.replace("  history:\n", "    erase-within: 14d\n  history:\n")
            .replace("  feed:\n", f"    limit: {PEOPLE} subjects per day\n  feed:\n"))


def drive(bench: Any, ours: Any, *more: str) -> Any:
    folder = ours.holdfast.dir
    done = subprocess.run([bench.build / "bin/holdfast_ledger", folder / "data", folder / "keys/log.key", "--people", str(PEOPLE),
                           *more], capture_output=True, text=True)
    if done.returncode != 0:
        raise SystemExit(f"bench: holdfast_ledger failed: {done.stdout}{done.stderr}")
    return json.loads(done.stdout)


def start_row(bench: Any, ours: Any, name: str) -> Any:
    """Everybody consents (again), which makes the log longer. Only the first time makes the state larger."""
    bench.say(f"appending {PEOPLE:,} consents")
    filled, seconds, cpu, memory = drive(bench, ours), [], [], []
    for _ in bench.rounds("start with consents on record", most=ROUNDS_MAX):
        seconds.append(ours.start_seconds())
        cpu.append(cpu_seconds(ours.pid))
        memory.append(memory_mb(ours.pid)[1])
        ours.holdfast.kill()
    bench.table.row(name, f"start with consents of {PEOPLE:,} people, {filled['entries']:,} entries", "s", seconds, reach=10,
                    of="value", less=True, cpu_s=min(cpu), peak_mb=max(memory), snapshots=filled["snapshots"])
    return filled["freeze_ms_max"]


def measure(bench: Any) -> None:
    ours = bench.another("consents", 0, edit=with_notices_and_a_limit)
    ours.stop()
    for item, size in drive(bench, ours, "--memory").items():
        bench.table.row(f"ledger_{item}", f"ledger memory per {ITEMS[item]}, at {PEOPLE:,}", "bytes", [round(size, 1)])
    pauses = [start_row(bench, ours, name) for name in ("start_consents", "start_consents_twice")]
    bench.table.row("snapshot_pause", f"longest CPU time that commits wait for a snapshot of {PEOPLE:,} consents", "ms",
                    [max(pauses)], reach=1, of="value", less=True)
