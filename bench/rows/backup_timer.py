"""The backup timer's whole run, against a plain backup and against a tenth of the data."""
import json
import shutil
import time
from typing import Any

from machine import scaled
from ours import TRUSTEE, write_views

NEEDS = ()
PEOPLE = scaled(100_000, "BACKUP_PEOPLE")


def measure_size(bench: Any, people: int) -> tuple[list[float], list[float]]:
    ours = bench.another(f"backup-timer-{people}", people)
    server, folder = ours.holdfast, ours.folder
    write_views(folder / "views.csv", 0, 10 * people, people)
    ours.take("views", folder / "views.csv")
    with open(server.dir / "holdfast.yaml", "a") as file:
        file.write("backups: {keep: 1h}\n")  # Each run then prunes the one before.
    ours.restart()

    def back_up(*arguments: object) -> tuple[float, Any]:
        begun = time.perf_counter()
        done = server.cli("backup", "--json", *arguments, profile=TRUSTEE, timeout=3600)
        return time.perf_counter() - begun, json.loads(done.stdout)

    back_up("--rotate")
    timer, plain = [], []
    for _ in bench.rounds(f"backups of {people:,} people", 3):
        seconds, report = back_up("--rotate")
        assert report["pruned"] and report["checked"]["records"] == 11 * people, report
        timer.append(seconds)
        plain.append(back_up(folder / "b", "--keys", folder / "k")[0])
        for name in "bk":
            shutil.rmtree(folder / name)
    ours.stop()
    return timer, plain


def measure(bench: Any) -> None:
    tenth, _ = measure_size(bench, PEOPLE // 10)
    timer, plain = measure_size(bench, PEOPLE)
    what = f"the backup timer's run, {PEOPLE:,} people"
    bench.table.row("backup_timer", what, "s", timer, "a plain backup", plain, less=True)
    bench.table.row("backup_timer_growth", what, "s", timer, "a tenth", tenth, reach=12, stretch=10, less=True)
