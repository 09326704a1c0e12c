"""What snapshots, restores and handovers of many files cost. It needs root."""
import concurrent.futures
import contextlib
import importlib
import os
import pathlib
import re
import shlex
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any

import against
from deployment import responds

from machine import scaled

# These have no types.
rig: Any = importlib.import_module("snapshot_rig")
containers: Any = importlib.import_module("workload_rig")
disk_image: Any = importlib.import_module("disk_image")
machine: Any = importlib.import_module("machine")

NEEDS = ("restic",)
FILES = scaled(10_000, "SNAPSHOT_FILES")
FILE_BYTES, SMALL_FILE_BYTES, PAUSES, PATIENCE_SECONDS = 100_000, 100, 5, 3600
PIECE_BYTES = 33_000  # The smallest file with a piece of its own, which costs the most memory.


def write_files(gateway: Any, numbers: range, size: int) -> None:
    for number in numbers:
        file = gateway.volumes / f"data/{number // 100}/upload-{number:08}.jpg"
        file.parent.mkdir(exist_ok=True)
        file.write_bytes(os.urandom(size))


def cpu_seconds(*pids: int) -> float:
    """Of the processes and their descendants, including those that have ended."""
    ticks = 0
    for pid in (each for root in pids for each in (root, *containers.descendants(root))):
        with contextlib.suppress(OSError):
            ticks += sum(map(int, pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2].split()[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


def await_gateway(gateway: Any, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        assert gateway.process.poll() is None and time.monotonic() < deadline, gateway.printed()
        time.sleep(0.02)


def serves(gateway: Any) -> bool:
    return "is published at" in gateway.printed() and responds(gateway.published()[1], "/")


@contextlib.contextmanager
def running(folder: pathlib.Path, file_system: str = "") -> Iterator[tuple[Any, Any]]:
    """Yields a trustee and its gateway, whose volume is empty."""
    folder.mkdir()
    size = f"{1024 + FILES // 4}M"
    disk = disk_image.mounted(folder / "state-one", file_system, size) if file_system else contextlib.nullcontext()
    with disk, rig.SnapshotTrustee(folder) as old:
        image = containers.Image().save(folder / "web.tar")
        old.release(containers={"web": {"image": "web.tar", "volumes": {"/data": "data"}}}, volumes={"data": "files"})
        gateway = rig.Machine(old, "one", ("--image", image)).says("web: up")
        save(old, gateway)  # This stores the image, and no scheduled snapshot is then due.
        yield old, gateway
    shutil.rmtree(folder)


def save(old: Any, gateway: Any) -> float:
    """Returns the CPU time of the gateway and the server."""
    before = cpu_seconds(old.process.pid, gateway.process.pid)
    old.cli("workload", "snapshot", "site", profile="oracle", timeout=PATIENCE_SECONDS)
    machine.wait_until_idle(old.process.pid)
    return cpu_seconds(old.process.pid, gateway.process.pid) - before


def restic_seconds(folder: pathlib.Path, *words: str | pathlib.Path) -> float:
    before = os.times()
    subprocess.run(["restic", "--quiet", "--no-cache", "--repo", folder / "restic", *words], env=os.environ | {"RESTIC_PASSWORD": "bench"},
                   check=True, stdout=subprocess.DEVNULL)
    return sum(os.times()[2:4]) - sum(before[2:4])


def measure_cpu(folder: pathlib.Path) -> dict[str, float]:
    with running(folder) as (old, gateway):
        write_files(gateway, range(FILES), FILE_BYTES)
        restic_seconds(folder, "init")
        restic_seconds(folder, "backup", gateway.volumes / "data")
        out = {"first": save(old, gateway), "unchanged": save(old, gateway)}
        gateway.stop()
        before = cpu_seconds(old.process.pid)
        second = rig.Machine(old, "two", ())
        await_gateway(second, lambda: "restored snapshot" in second.printed())
        out["restore"] = cpu_seconds(old.process.pid, second.process.pid) - before
        subprocess.run(["diff", "-rq", gateway.volumes / "data", second.volumes / "data"], check=True)
        return out | {"restic": restic_seconds(folder, "restore", "latest", "--target", folder / "restored")}


def closed_seconds(folder: pathlib.Path) -> float:
    """From the old gateway's last response to the new one's first."""
    with running(folder) as (old, gateway), concurrent.futures.ThreadPoolExecutor(1) as thread:
        write_files(gateway, range(FILES), FILE_BYTES)
        save(old, gateway)
        new, second = old.successor(), None
        new.sign()
        rig.run("key", "certificate", "--gateway", "site-us", "--dir", new.dir)
        if "--restore-ahead" in rig.run("takeover", "--help").stdout:
            copy = shlex.join(map(str, [rig.BINARY, *new.takeover_words(), "--copy-only", "--restore-ahead", "site"]))
            second = ahead = rig.Machine(new, "two", ("--restore", "ahead"), ("bash", "-c", f'exec "$@" < <({copy})', "bash"))
            await_gateway(ahead, lambda: "restored ahead" in ahead.printed())
        else:
            new.take_over("--copy-only", timeout=PATIENCE_SECONDS)
        write_files(gateway, range(0, FILES, 100), FILE_BYTES)
        assert serves(gateway)
        closed_at, handover = time.perf_counter(), thread.submit(new.take_over, timeout=PATIENCE_SECONDS)
        while not handover.done() and serves(gateway):
            closed_at = time.perf_counter()
            time.sleep(0.05)
        handover.result()
        new.start()
        successor = second or rig.Machine(new, "two", ())
        await_gateway(successor, lambda: serves(successor))
        seconds = time.perf_counter() - closed_at
        subprocess.run(["diff", "-rq", gateway.volumes / "data", successor.volumes / "data"], check=True)
        return seconds


def earlier_closed_seconds(folder: pathlib.Path, name: str) -> float:
    """`name` is a program or a commit. The rigs choose their program when they are imported, so this takes another process."""
    binary = pathlib.Path(name).resolve() if os.path.isfile(name) else against.build_commit(against.resolve_commit(name)) / "bin/holdfast"
    variables = {"HOLDFAST_BINARY": str(binary), "PYTHONPATH": os.pathsep.join(sys.path)}
    return float(subprocess.check_output([sys.executable, "-B", "-m", __name__, folder], env=os.environ | variables))


def watch_memory(peaks: dict[str, float], name: str, gateway: Any, work: Callable[[], object]) -> None:
    """Notes the peaks in MB of the gateway and of its largest child. Children end with the work, so they are sampled."""
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        working = thread.submit(work)
        while concurrent.futures.wait([working], 0.05).not_done:
            for pid in containers.descendants(gateway.process.pid):
                with contextlib.suppress(OSError, KeyError):
                    peaks["child"] = max(peaks.get("child", 0), machine.memory_mb(pid)[1])
        working.result()
    peaks[name] = machine.memory_mb(gateway.process.pid)[1]


def measure_memory(folder: pathlib.Path, count: int) -> dict[str, float]:
    peaks: dict[str, float] = {}
    with running(folder) as (old, gateway):
        write_files(gateway, range(count), PIECE_BYTES)
        watch_memory(peaks, "saving gateway", gateway, lambda: (save(old, gateway), save(old, gateway)))
        gateway.stop()
        second = rig.Machine(old, "two", ())
        watch_memory(peaks, "restoring gateway", second, lambda: await_gateway(second, lambda: "restored snapshot" in second.printed()))
        return peaks | {"server": machine.memory_mb(old.process.pid)[1]}


def restore_seconds(folder: pathlib.Path, count: int) -> float:
    """The CPU time for so many files, and as many links to them from another folder."""
    with running(folder) as (old, gateway):
        write_files(gateway, range(count), SMALL_FILE_BYTES)
        for number in range(count):
            (gateway.volumes / f"data/{number // 100}/link-{number}").symlink_to(f"../0/upload-{number % 100:08}.jpg")
        save(old, gateway)
        gateway.stop()
        before = cpu_seconds(old.process.pid)
        second = rig.Machine(old, "two", ())
        await_gateway(second, lambda: "restored snapshot" in second.printed())
        seconds = cpu_seconds(old.process.pid, second.process.pid) - before
        subprocess.run(["diff", "-rq", "--no-dereference", gateway.volumes / "data", second.volumes / "data"], check=True)
        return seconds


def measure_pauses(folder: pathlib.Path, file_system: str, count: int, size: int) -> list[float]:
    with running(folder, file_system) as (old, gateway):
        for each in range(PAUSES):
            write_files(gateway, range(0, count, 100 if each else 1), size)
            save(old, gateway)
        pauses = re.findall(r"paused the containers for (\d+) ms", gateway.printed())
        assert len(pauses) >= PAUSES, gateway.printed()
        return [int(each) / 1000 for each in pauses[-PAUSES:]]


def measure(bench: Any) -> None:
    if os.geteuid() != 0:
        bench.say("skipped, because confined workloads need root")
        return
    folder, row, earlier = bench.folder / "snapshot-costs", bench.table.row, os.environ.get("SNAPSHOT_AGAINST")
    parts = os.environ.get("SNAPSHOT_PARTS", "cpu,links,handover,pause,memory")
    if "cpu" in parts:
        rounds = [measure_cpu(folder) for _ in bench.rounds("two snapshots, a restore, and restic", 3)]
        cpu = {name: [each[name] for each in rounds] for name in rounds[0]}
        row("snapshots_first", f"a first snapshot of {FILES:,} files", "CPU s", cpu["first"], less=True)
        row("snapshots_unchanged", f"an unchanged snapshot of {FILES:,} files", "CPU s", cpu["unchanged"], "the first", cpu["first"],
            reach=0.1, less=True)
        row("snapshots_restore", f"a restore of {FILES:,} files", "CPU s", cpu["restore"], "restic", cpu["restic"], reach=1.5, less=True)
    if "links" in parts:
        pairs = [(restore_seconds(folder, 10 * FILES), restore_seconds(folder, FILES)) for _ in bench.rounds("restores of links", 3)]
        row("snapshots_restore_links", f"a restore of {10 * FILES:,} small files and as many links with '..'", "CPU s",
            [many for many, _ in pairs], "a tenth of them", [few for _, few in pairs], reach=12, less=True)
    if "handover" in parts:
        ours, theirs = [], []
        for _ in bench.rounds("a handover", 3):
            ours.append(closed_seconds(folder))
            if earlier:
                theirs.append(earlier_closed_seconds(folder, earlier))
        row("snapshots_handover", f"the app's closed time in a handover, after 1 % of {FILES:,} files changed", "s", ours, earlier, theirs,
            reach=0.25 if earlier else None, less=True)
    if "pause" in parts:
        for name, file_system, count, size in (("snapshots_pause", "Btrfs", FILES, FILE_BYTES),
                                               ("snapshots_pause_small", "Btrfs", 10 * FILES, SMALL_FILE_BYTES),
                                               ("snapshots_pause_ext4", "ext4", 10 * FILES, SMALL_FILE_BYTES)):
            if file_system == "ext4" and os.environ.get(against.EARLIER_VARIABLE):
                continue  # 0.6.0 does not pause there.
            bench.say(f"{PAUSES} snapshots of {count:,} files on {file_system}")
            pauses = measure_pauses(folder, file_system.lower(), count, size)
            row(name, f"the median pause on {file_system}, with {count:,} files of {size:,} bytes", "s", [statistics.median(pauses)],
                reach=1, of="value", less=True, pauses=pauses)
    if "memory" in parts:
        bench.say(f"memory with {FILES:,} and {10 * FILES:,} files")
        few, many = measure_memory(folder, FILES), measure_memory(folder, 10 * FILES)
        for name in many:
            row(f"snapshots_memory_{name.split()[0]}", f"memory for each further file, in the {name}", "bytes",
                [max(0, many[name] - few[name]) * 1e6 / (9 * FILES)], reach=500, of="value", less=True)


if __name__ == "__main__":
    print(closed_seconds(pathlib.Path(sys.argv[1])))
