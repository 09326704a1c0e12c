"""The overseer's watcher: a round at two sizes of the log, and the time from an emergency to its mail.

The longer log also has ten times the people, whom a limit and erasure notices make the ledger remember."""
import importlib
import signal
import statistics
import time
from typing import Any

from machine import scaled

# The end-to-end tests have no types.
run: Any = importlib.import_module("holdfast").run
rig: Any = importlib.import_module("watch_rig")

NEEDS = ()
ENTRIES = scaled(2_000_000, "WATCH_ENTRIES")
ENTRIES_PER_PERSON, BATCH, NEW_ENTRIES, SAMPLES = 10, 10_000, 1000, 5


def edit(text: str) -> str:
    rescue = "  rescue: {to: bytedance, use: essential.service, gives: {profile: {language: clear}}, limit: 2 subjects per day, by: emergency}\n"
    support = "  support:\n    limit: 100000000 subjects per day\n    erase-within: 14d\n"
    return text.replace("  support:\n", rescue + support) + "  emergency: {signed-by: any 2, for-at-most: 4h}\n"


def release(ours: Any, count: int) -> None:
    for first in range(0, count, BATCH):
        ours.batch([f"p{i % ours.subjects}" for i in range(first, min(count, first + BATCH))])


def round_ms(ours: Any, watcher: Any, process: Any) -> float:
    """The mean, so that a snapshot counts. The watcher is held between two rounds, so that the next one gets all new entries."""
    def next_round() -> dict[str, float]:
        before = watcher.metrics()["rounds_total"]
        process.send_signal(signal.SIGCONT)
        ours.holdfast.wait_for(lambda: watcher.metrics()["rounds_total"] > before)
        return dict(watcher.metrics())

    took = []
    next_round()
    for _ in range(SAMPLES):
        process.send_signal(signal.SIGSTOP)
        release(ours, NEW_ENTRIES)
        metrics = next_round()
        assert metrics["verified_entries"] == ours.entries() and metrics["violations_total"] == 0, metrics
        took.append(metrics["round_seconds"] * 1000)
    return statistics.mean(took)


def once_ms(ours: Any, watcher: Any) -> float:
    release(ours, NEW_ENTRIES)
    begun = time.perf_counter()
    watcher.once()
    return (time.perf_counter() - begun) * 1000


def mail_seconds(ours: Any, watcher: Any, number: int) -> float:
    """The emergency opens just after a round, which is the worst case."""
    def emergency(signer: str, *words: Any) -> None:
        run("emergency", *words, "--key", ours.folder / f"{signer}.key", "--dir", ours.holdfast.dir)

    order = ours.folder / f"open-{number}.order"
    emergency("oracle", "open", "rescue", "--for", "1h", "--purpose", "a drill", "-o", order)
    watcher.once()
    watcher.mailbox.mails.clear()
    with watcher.running():
        begun = time.perf_counter()
        emergency("treasury", "open", "--order", order)
        watcher.mailbox.wait(lambda: "emergency.open" in rig.kinds_in(*watcher.mailbox.mails), 300)
        took = time.perf_counter() - begun
    emergency("oracle", "close", "rescue")
    emergency("bytedance", "review", "rescue", "--statement", "a drill")
    return took


def measure(bench: Any) -> None:
    def prepare(entries: int) -> tuple[Any, Any]:
        bench.say(f"filling a log with {entries:,} entries")
        ours = bench.another(f"watch-{entries}", entries // ENTRIES_PER_PERSON, edit)
        release(ours, entries - ours.entries())
        return ours, rig.Watcher(ours.holdfast, ours.folder / "watch")

    long, short = prepare(ENTRIES), prepare(ENTRIES // 10)
    work, peer = f"{NEW_ENTRIES:,} new entries after {ENTRIES:,}", f"after {ENTRIES // 10:,}"
    with long[1].running("--interval", "1s") as on_long, short[1].running("--interval", "1s") as on_short:
        at_long, at_short = zip(*((round_ms(*long, on_long), round_ms(*short, on_short)) for _ in bench.rounds("a round of watch")))
    bench.table.row("watch_round", f"a round of watch, {work}", "ms", at_long, peer, at_short, reach=1.5, less=True)
    at_long, at_short = zip(*((once_ms(*long), once_ms(*short)) for _ in bench.rounds("watch --once")))
    bench.table.row("watch_once", f"watch --once, {work}", "ms", at_long, peer, at_short, less=True)
    short[0].stop()
    with rig.Mailbox(bench.folder) as long[1].mailbox:
        took = [mail_seconds(*long, number) for number in bench.rounds("an emergency's mail", most=3)]
    bench.table.row("watch_mail", "from an emergency's entry to the mail", "s", took, reach=60, of="value", less=True)
    long[0].stop()
