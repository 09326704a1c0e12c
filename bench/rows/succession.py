"""Escrow fetches, a planned handover and reads, all on one store of SUCCESSION_PEOPLE people."""
import contextlib
import http.client
import importlib
import json
import random
import re
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from machine import LOAD_CORE, on_core, scaled
from ours import LIMIT, WRITER, Ours, person

# Of the end-to-end tests, which have no types.
rig: Any = importlib.import_module("custody.rig")

NEEDS = ()
PEOPLE = scaled(1_000_000, "SUCCESSION_PEOPLE")
# Cached reads are the cheapest, so an added cost shows most in them, and the layout of each store's tables least.
CACHED_PEOPLE = min(PEOPLE, 1000)
DEPOSIT_INTERVAL_SECONDS, COMMAND_SECONDS = 0.05, 7200


class Measured(Ours):  # type: ignore[misc]
    """The bench's loads, for a server that the rig has set up."""

    def __init__(self, bench: Any, holdfast: Any) -> None:
        self.holdfast, self.folder, self.build, self.subjects = holdfast, holdfast.folder, bench.build, PEOPLE


def timed(*words: Any) -> tuple[float, Any]:
    begun = time.perf_counter()
    done = rig.run(*words, "--json", timeout=COMMAND_SECONDS)
    return time.perf_counter() - begun, json.loads(done.stdout)


def unwitnessed(text: str) -> str:
    """The rig's flow waits for its witnesses, which the group `witnessed` measures."""
    return text.replace("    witnessed: true\n", "")


def without_custody(text: str) -> str:
    return re.sub(r"^(escrow|witnesses): .*\n", "", unwitnessed(text), flags=re.MULTILINE)


def measure_fetches(bench: Any, old: Any) -> None:
    bench.say("two escrow fetches")
    fetch = ("escrow", "fetch", old.folder / "escrow", "--dir", old.dir, "--as", "treasury")
    first_seconds, first = timed(*fetch)
    changes = old.folder / "changes.ndjson"
    changes.write_text("".join(json.dumps({**person(i), "language": "de"}) + "\n" for i in random.Random(1).sample(range(PEOPLE), PEOPLE // 100)))
    old.cli("import", "profile", changes)
    seconds, second = timed(*fetch)
    bench.table.row("succession_fetch_bytes", f"escrow fetch after 1 % of {PEOPLE:,} people changed", "MB", [second["bytes"] / 1e6],
                    "the first fetch", [first["bytes"] / 1e6], reach=0.4, less=True)
    bench.table.row("succession_fetch_time", "its time", "s", [seconds], "the first fetch", [first_seconds], less=True)


def plain_copy(old: Any) -> tuple[float, Any]:
    """Returns the time of `store copy`, and a server for that copy, with neither escrow nor witnesses."""
    plain = old.moved(old.folder / "plain")
    old.others.append(plain)
    seconds, _ = timed("store", "copy", "--from", old.dir, "--to", plain.dir / "data")
    config = plain.dir / "holdfast.yaml"
    config.write_text(without_custody(config.read_text()))
    timed("agreement", "adopt", old.signed(2, edit=without_custody), "--offline", "--dir", plain.dir)
    return seconds, plain


@contextlib.contextmanager
def depositing(server: Any) -> Iterator[list[float]]:
    """Yields a growing list with the time of each acknowledgement."""
    done, client = threading.Event(), server.client(WRITER)
    times: list[float] = []

    def deposit() -> None:
        while not done.is_set():
            try:
                if server.deposit(client, f"{server.name}-{len(times)}").status < 300:
                    times.append(time.perf_counter())
            except (OSError, http.client.HTTPException):
                client.close()
            done.wait(DEPOSIT_INTERVAL_SECONDS)

    with contextlib.closing(client), ThreadPoolExecutor(1) as pool:
        running = pool.submit(deposit)
        try:
            server.wait_for(lambda: times or running.done())
            yield times
        finally:
            done.set()
            running.result()


def measure_handover(bench: Any, old: Any, new: Any, copy_seconds: float) -> None:
    bench.say("the handover")
    with depositing(old) as before:
        seconds, _ = timed(*new.takeover_words())
    adopted = time.perf_counter()
    with depositing(new.start()) as after:
        for subject in (f"p{PEOPLE - 1}", f"{old.name}-{len(before) - 1}"):
            new.cli("get", "account", subject)
    bench.table.row("succession_handover", f"planned handover of {PEOPLE:,} people", "s", [seconds],
                    f"`store copy` of the same {PEOPLE:,} people", [copy_seconds], reach=1.5, less=True)
    bench.table.row("succession_pause", "the pause that callers see", "s", [after[0] - before[-1]], reach=60, stretch=10, of="value", less=True,
                    start_seconds=after[0] - adopted)


def measure_reads(bench: Any, guarded: Measured, plain: Measured) -> None:
    rates: dict[Measured, list[float]] = {guarded: [], plain: []}
    for server in rates:
        with open(server.holdfast.dir / "holdfast.yaml", "a") as config:
            config.write("threads: 1\n")
        server.restart()
        server.reads(bench.connections, 1, subjects=CACHED_PEOPLE)
    for number in bench.rounds("reads with escrow and a witness, and without"):
        for server in (plain, guarded) if number % 2 else (guarded, plain):
            rates[server].append(server.reads(bench.connections, bench.seconds, subjects=CACHED_PEOPLE)["rps"])
    bench.table.row("succession_reads", "governed read with escrow and rollback checks", "requests/s", rates[guarded],
                    "no escrow and no witness", rates[plain], reach=0.97)


def measure(bench: Any) -> None:
    folder = bench.folder / "succession"
    folder.mkdir()
    with on_core(LOAD_CORE):
        old = rig.Incumbent(folder, witnesses=["notary"], limit=LIMIT, edit=lambda text: text.replace(f"    limit: {LIMIT}\n", ""))
    with old:
        bench.say(f"importing {PEOPLE:,} people")
        Measured(bench, old.start()).import_people(0, PEOPLE)
        measure_fetches(bench, old)
        old.stop()
        bench.say("store copy")
        copy_seconds, plain = plain_copy(old)
        new = old.start().successor()
        new.sign(signers=(*rig.TRUSTEE_QUORUM, old.name), edit=unwitnessed)
        measure_handover(bench, old, new, copy_seconds)
        old.stop()
        # Reads come last, because their entries would lengthen the log that the others copy.
        measure_reads(bench, Measured(bench, new), Measured(bench, plain))
