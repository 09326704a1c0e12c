"""What the comparison of two images and a rehearsal cost. It needs root."""
import concurrent.futures
import importlib
import os
import pathlib
import subprocess
import time
from typing import Any

from machine import scaled
from rows.snapshot_costs import FILE_BYTES, FILES, PATIENCE_SECONDS, await_gateway, cpu_seconds, running, save, serves, write_files

# These have no types.
containers: Any = importlib.import_module("workload_rig")
machine: Any = importlib.import_module("machine")

NEEDS = ()
IMAGE_FILES, IMAGE_FILE_BYTES = scaled(100_000), 10_000
VOLUMES = {"data": "files"}


def web(image: str, setting: str = "") -> dict[str, Any]:
    return {"web": {"image": image, "volumes": {"/data": "data"}, "environment": {"SETTING": setting}}}


def deliver_image(folder: pathlib.Path, gateway: Any, name: str, seed: bytes) -> None:
    """One file in a hundred depends on the name, and only in its last byte, so that every file must be read to its end."""
    files = {f"app/{number // 100}/{number}.php": seed + (name[:1].encode() if number % 100 == 0 else b" ") for number in range(IMAGE_FILES)}
    image = containers.Image(files)
    (folder / "layer.tar").write_bytes(image.layers[1])
    os.link(image.save(folder / name), gateway.state / "workloads/site/inbox" / name)


def await_comparison(old: Any, gateway: Any) -> None:
    def is_prepared() -> bool:
        time.sleep(0.5)  # Each `show` costs the gateway a request.
        return "image of web" in old.cli("workload", "show", "site", profile="treasury").stdout
    await_gateway(gateway, is_prepared)


def measure_comparison(folder: pathlib.Path) -> tuple[float, float, float]:
    """The CPU times of a comparison and of unpacking the changed layer, and the gateway's peak memory."""
    with running(folder) as (old, gateway):
        seed = os.urandom(IMAGE_FILE_BYTES - 1)
        deliver_image(folder, gateway, "a.tar", seed)
        old.release(containers=web("a.tar"), volumes=VOLUMES)
        old.cli("workload", "release", "site", "--unrehearsed", profile="oracle")
        await_gateway(gateway, lambda: bool(gateway.logged().count("web: up") == 2))
        deliver_image(folder, gateway, "b.tar", seed)
        old.submit(containers=web("b.tar"), volumes=VOLUMES)
        await_comparison(old, gateway)
        # The next proposal has the same image, so the gateway compares it again and imports nothing.
        before = cpu_seconds(gateway.process.pid)
        old.submit(containers=web("b.tar", "again"), volumes=VOLUMES)
        await_comparison(old, gateway)
        compared = cpu_seconds(gateway.process.pid) - before
        (folder / "unpacked").mkdir()
        times = os.times()
        subprocess.run(["tar", "-xf", folder / "layer.tar", "-C", folder / "unpacked"], check=True)
        return compared, sum(os.times()[2:4]) - sum(times[2:4]), machine.memory_mb(gateway.process.pid)[1]


def measure_rehearsal(folder: pathlib.Path) -> tuple[float, float, int]:
    """The seconds of a rehearsal and of a snapshot's test, and the requests that failed during the release."""
    with running(folder) as (old, gateway), concurrent.futures.ThreadPoolExecutor(1) as thread:
        def count_failures() -> int:
            failures = 0
            while gateway.process.poll() is None and " its rehearsal" not in gateway.printed():
                failures += not serves(gateway)
                time.sleep(0.02)
            return failures

        write_files(gateway, range(FILES), FILE_BYTES)
        save(old, gateway)
        visitor, began = thread.submit(count_failures), time.perf_counter()
        old.cli("workload", "snapshot", "site", "--test", profile="oracle", timeout=PATIENCE_SECONDS)
        tested = time.perf_counter() - began
        old.release(containers=web("web.tar", "next"), volumes=VOLUMES)
        await_gateway(gateway, lambda: "rehearsing version" in gateway.printed())
        began = time.perf_counter()
        await_gateway(gateway, lambda: " its rehearsal" in gateway.printed())
        assert "passed its rehearsal" in gateway.printed(), gateway.printed()
        return time.perf_counter() - began, tested, visitor.result()


def measure(bench: Any) -> None:
    if os.geteuid() != 0:
        bench.say("skipped, because confined workloads need root")
        return
    folder, row = bench.folder / "releases", bench.table.row
    compared, unpacked, memory = zip(*(measure_comparison(folder) for _ in bench.rounds("a comparison of two images", 3)))
    row("release_comparison", f"comparing two images of {IMAGE_FILES:,} files", "CPU s", compared, "tar -x", unpacked, reach=1.5, less=True)
    row("release_comparison_memory", "the gateway's peak memory meanwhile", "MB", memory, reach=200, of="value", less=True)
    rehearsed, tested, failures = zip(*(measure_rehearsal(folder) for _ in bench.rounds("a rehearsal", 3)))
    row("release_rehearsal", f"a rehearsal on {FILES:,} files", "s", rehearsed, "a snapshot's test", tested, reach=1.3, less=True)
    row("release_failed_requests", "requests to the live site that failed meanwhile", "requests", [sum(failures)], reach=0, of="value", less=True)
