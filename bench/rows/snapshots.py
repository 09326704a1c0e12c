"""Snapshots of a workload's volume, and their way to a keyholder. It needs root."""
import importlib
import json
import os
import pathlib
import random
import re
import shutil
import subprocess
import time
from typing import Any

from machine import scaled

# Of the end-to-end tests, which have no types.
rig: Any = importlib.import_module("snapshot_rig")
containers: Any = importlib.import_module("workload_rig")

NEEDS = ("time",)
VOLUME_MIB = scaled(2048, "SNAPSHOT_MIB")
PROCESSES = ("gateway", "server", "keyholder")


def fill(folder: pathlib.Path, size: int) -> list[pathlib.Path]:
    """The files have between 1 KiB and 4 MiB, with each power of two equally likely."""
    choose = random.Random(1)
    files: list[pathlib.Path] = []
    while size > 0:
        files.append(folder / f"{len(files) % 64}/{len(files)}")
        files[-1].parent.mkdir(exist_ok=True)
        size -= files[-1].write_bytes(choose.randbytes(int(2 ** choose.uniform(10, 22))))
    return files


def peak_mb(pid: int) -> float:
    return int(re.findall(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[0]) / 1000


def save_and_fetch(old: Any) -> dict[str, float]:
    begun = time.perf_counter()
    old.cli("workload", "snapshot", "site", profile="oracle", timeout=3600)
    seconds = time.perf_counter() - begun
    # A child's own resource usage would include the memory of this process.
    fetched = subprocess.run(["time", "-f", "%M", rig.BINARY, "escrow", "fetch", old.folder / "escrow", "--json", "--dir", old.dir, "--as", "agent"],
                             check=True, capture_output=True, text=True)
    return {"seconds": seconds, "mb": json.loads(fetched.stdout)["bytes"] / 1e6, "keyholder": int(fetched.stderr.split()[-1]) / 1000}


def measure_volume(bench: Any, mib: int) -> dict[str, float]:
    bench.say(f"two snapshots and fetches of {mib:,} MiB")
    folder = bench.folder / f"snapshots-{mib}"
    folder.mkdir()
    files = fill(folder, mib << 20)
    image = containers.Image().save(folder / "web.tar")
    with rig.SnapshotTrustee(folder) as old:
        old.release(containers={"web": {"image": "web.tar", "volumes": {"/data": "data"}}}, volumes={"data": "files"})
        machine = rig.Machine(old, "one", ("--image", image)).says("web: up")
        for group in {file.parent for file in files}:
            group.rename(machine.volumes / "data" / group.name)
        first = save_and_fetch(old)
        for file in random.Random(2).sample(files, len(files) // 100):
            moved = machine.volumes / "data" / file.relative_to(folder)
            moved.write_bytes(os.urandom(moved.stat().st_size))
        second = save_and_fetch(old)
        out = first | {"second_mb": second["mb"], "gateway": peak_mb(machine.process.pid), "server": peak_mb(old.process.pid),
                       "keyholder": max(first["keyholder"], second["keyholder"])}
    shutil.rmtree(folder)
    return out


def measure(bench: Any) -> None:
    if os.geteuid() != 0:
        bench.say("skipped, because confined workloads need root")
        return
    tenth, whole = measure_volume(bench, VOLUME_MIB // 10), measure_volume(bench, VOLUME_MIB)
    bench.table.row("snapshots_fetch", f"escrow fetch after 1 % of the files in {VOLUME_MIB:,} MiB changed", "MB", [whole["second_mb"]],
                    "the first fetch", [whole["mb"]], reach=0.05, less=True)
    bench.table.row("snapshots_time", "the first snapshot", "s", [whole["seconds"]], "a tenth", [tenth["seconds"]], less=True)
    for name in PROCESSES:
        bench.table.row(f"snapshots_{name}", f"peak memory of the {name}", "MB", [whole[name]], "a tenth", [tenth[name]], reach=1.5, less=True)
