"""The memory and time of one person's large export, and what others wait during a large read. LARGE_ROWS sets the size."""
import os
import subprocess
import threading
import time
from typing import Any

from machine import cpu_seconds, memory_mb, scaled
from ours import WRITER, write_views

NEEDS = ()
ROWS = scaled(300_000, "LARGE_ROWS")
FORMS: dict[str, list[str]] = {"json": [], "html": ["--html"], "zip": ["--zip"]}


def measure(bench: Any) -> None:
    ours = bench.another("large-export", 2)
    try:
        bench.say(f"importing {ROWS:,} views of one person")
        write_views(ours.folder / "views.csv", 0, ROWS, 1)
        ours.take("views", ours.folder / "views.csv")
        rounds = [({form: export(ours, form) for form in FORMS}, longest_wait_ms(ours)) for _ in bench.rounds("large_export")]
        for form in FORMS:
            seconds, server_mb, command_mb = zip(*(exports[form] for exports, _ in rounds))
            work = f"export of {ROWS:,} rows as {form.upper()}"
            bench.table.row(f"export_{form}", f"{work}: CPU time of server and command", "s", seconds, less=True)
            bench.table.row(f"export_{form}_memory", f"{work}: growth of the server or the command, whichever is larger", "MB",
                            list(map(max, server_mb, command_mb)), reach=100, stretch=50, of="value", less=True)
        bench.table.row("large_read_wait", f"longest other read during a read of {ROWS:,} rows", "ms", [wait for _, wait in rounds],
                        reach=100, stretch=30, of="value", less=True)
    finally:
        ours.stop()


def command(ours: Any, subject: str, form: str) -> tuple[float, float]:
    """The CPU time and peak memory of an export. The peak is sampled, because wait4 would report that of this process too."""
    words = [os.environ["HOLDFAST_BINARY"], "export", subject, *FORMS[form], "-o", ours.folder / "export", "--dir", ours.holdfast.dir, "--as", WRITER]
    with open(ours.folder / "export.log", "w") as log:
        process = subprocess.Popen(words, stdout=log, stderr=log)
    peak = 0.0
    while True:
        ended, status, usage = os.wait4(process.pid, os.WNOHANG)
        if ended:
            break
        try:
            peak = memory_mb(process.pid)[1]
        except KeyError:  # It has just ended.
            pass
        time.sleep(0.002)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode != 0:
        raise SystemExit(f"bench: the export failed: {(ours.folder / 'export.log').read_text()}")
    return usage.ru_utime + usage.ru_stime, peak


def export(ours: Any, form: str) -> tuple[float, float, float]:
    """CPU seconds, and how much more memory the server and the command need than for a person with one record."""
    ours.restart()  # Memory that an earlier request has freed would hide the growth.
    _, small_mb = command(ours, "p1", form)
    before_mb, before = memory_mb(ours.pid)[0], cpu_seconds(ours.pid)
    seconds, large_mb = command(ours, "p0", form)
    if (ours.folder / "export").read_bytes().count(b":00:00") < ROWS:
        raise SystemExit(f"bench: the export as {form} lacks rows")
    return seconds + cpu_seconds(ours.pid) - before, memory_mb(ours.pid)[1] - before_mb, large_mb - small_mb


def longest_wait_ms(ours: Any) -> float:
    """The server has one thread, so both connections share it."""
    large, small = ours.client(WRITER), ours.client(WRITER)
    for client in (large, small):
        client.call("GET", "/v1/flows/account/subjects/p1")  # the handshake is not timed
    answers: list[Any] = []
    reader = threading.Thread(target=lambda: answers.append(large.call("GET", "/v1/flows/history/subjects/p0")))
    reader.start()
    waits: list[float] = []
    while reader.is_alive() or not waits:
        begun = time.perf_counter()
        if small.call("GET", "/v1/flows/account/subjects/p1").status != 200:
            raise SystemExit("bench: a small read failed during the large one")
        waits.append((time.perf_counter() - begun) * 1e3)
        reader.join(0.005)
    if not answers or answers[0].body.count(b'"video"') != ROWS:
        raise SystemExit("bench: the large read lacks rows")
    return max(waits)
