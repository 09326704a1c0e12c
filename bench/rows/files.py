"""Files: downloads beside nginx, seeking, memory under many transfers, and record reads beside downloads. curl is the client."""
import contextlib
import importlib
import os
import pathlib
import random
import statistics
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from machine import LOAD_CORE, SERVER_CORE, cpu_seconds, scaled
from ours import WRITER
from peers.nginx import Nginx

# Of the tests, which have no types.
media: Any = importlib.import_module("media")

NEEDS = ("nginx-light",)
MIB = 2**20
VIDEO_BYTES, LARGE_BYTES = 40 * MIB, scaled(1024, "LARGE_MIB") * MIB
DOWNLOADS_PER_ROUND, RANGES_PER_ROUND, TRANSFERS, UPLOADS = 25, 100, 32, 4


def curl(ours: Any, *arguments: Any, pinned: bool = True) -> list[str]:
    """Both servers get the same cipher."""
    words = ["curl", "--silent", "--show-error", "--fail", "--noproxy", "*", "--cacert", ours.holdfast.dir / "tls/ca.crt",
             "--tls13-ciphers", "TLS_AES_128_GCM_SHA256", *arguments]
    return [str(word) for word in (["taskset", "-c", LOAD_CORE] if pinned else []) + words]


def timed(ours: Any, url: str, count: int, size: int, *more: str) -> list[float]:
    """The seconds of each of `count` requests on one connection, without the first, which has the handshake."""
    command = curl(ours, "--write-out", "%{time_total} %{size_download}\n", *more, *["--output", os.devnull, url] * (count + 1))
    lines = [line.split() for line in subprocess.run(command, check=True, capture_output=True, text=True).stdout.splitlines()]
    assert all(int(got) == size for _, got in lines)
    return [float(seconds) for seconds, _ in lines[1:]]


def upload_command(ours: Any, path: pathlib.Path, key: str) -> list[str]:
    clients = ours.holdfast.dir / "clients"
    return curl(ours, "--cert", clients / f"{WRITER}.crt", "--key", clients / f"{WRITER}.key", "--output", os.devnull, "--upload-file", path,
                ours.holdfast.url + media.upload_path("clips.video", "p0", key))


def upload(ours: Any, path: pathlib.Path, key: str) -> float:
    """Returns MiB/s."""
    begun = time.perf_counter()
    subprocess.run(upload_command(ours, path, key), check=True)
    return path.stat().st_size / MIB / (time.perf_counter() - begun)


def link_to(ours: Any, key: str) -> str:
    return str(ours.holdfast.url + media.Media(ours.holdfast).link("clips.video", "p0", key)["path"])


def memory_mb(pid: int, name: str) -> float:
    status = dict(line.split(":") for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines())
    return int(status[name].split()[0]) * 1024 / 1e6


def measure_download(bench: Any, ours: Any, video: pathlib.Path) -> None:
    tls = ours.holdfast.dir / "tls"
    peer: Any = Nginx
    nginx = peer(bench.folder / "nginx-files", tls / "server.crt", tls / "server.key", video.read_bytes(), SERVER_CORE)
    sides = [(link_to(ours, "video"), lambda: cpu_seconds(ours.pid)), (nginx.url + "/body", nginx.cpu)]
    rates: list[list[float]] = [[], []]
    costs: list[list[float]] = [[], []]
    try:
        for _ in bench.rounds("downloads of 40 MiB, and nginx"):
            for side, (url, cpu) in enumerate(sides):
                before = cpu()
                rates[side].append(DOWNLOADS_PER_ROUND * VIDEO_BYTES / MIB / sum(timed(ours, url, DOWNLOADS_PER_ROUND, VIDEO_BYTES)))
                costs[side].append((cpu() - before) * 1e3 / (DOWNLOADS_PER_ROUND + 1))
    finally:
        nginx.stop()
    bench.table.row("file_download", "download of a 40 MiB file by a link, one core", "MiB/s", rates[0], "nginx over TLS", rates[1], reach=0.6)
    bench.table.row("file_download_cpu", "processor time of the server for one", "ms", costs[0], "the same nginx", costs[1], less=True)


def measure_seeking(bench: Any, ours: Any) -> None:
    url = link_to(ours, "large")

    def at(offset: int) -> float:
        return statistics.median(timed(ours, url, RANGES_PER_ROUND, MIB, "--range", f"{offset}-{offset + MIB - 1}")) * 1e3

    rounds = [(at(LARGE_BYTES - MIB), at(0)) for _ in bench.rounds("ranges of 1 MiB")]
    bench.table.row("file_seek", f"1 MiB range at the end of a {LARGE_BYTES // MIB:,} MiB file, p50", "ms", [end for end, _ in rounds],
                    "at its start", [start for _, start in rounds], reach=1.2, less=True)


def measure_memory(bench: Any, ours: Any, large: pathlib.Path) -> None:
    ours.restart()
    download = curl(ours, "--output", os.devnull, link_to(ours, "large"))
    idle = memory_mb(ours.pid, "VmRSS")
    pathlib.Path(f"/proc/{ours.pid}/clear_refs").write_text("5")  # This resets the peak (proc(5)).
    bench.say(f"{TRANSFERS} transfers at once")
    commands = [download] * (TRANSFERS - UPLOADS) + [upload_command(ours, large, f"copy-{i}") for i in range(UPLOADS)]
    assert [process.wait() for process in [subprocess.Popen(command) for command in commands]] == [0] * TRANSFERS
    bench.table.row("file_memory", f"peak memory above idle, {TRANSFERS} transfers of {LARGE_BYTES // MIB:,} MiB ({UPLOADS} are uploads)", "MB",
                    [memory_mb(ours.pid, "VmHWM") - idle], reach=100, of="value", less=True)


@contextlib.contextmanager
def downloading(ours: Any, count: int) -> Iterator[None]:
    command = curl(ours, *["--output", os.devnull, link_to(ours, "large")] * 100, pinned=False)
    processes = [subprocess.Popen(command) for _ in range(count)]
    try:
        yield
        assert all(process.poll() is None for process in processes)
    finally:
        for process in processes:
            process.terminate()
            process.wait()


def measure_reads_beside(bench: Any, ours: Any) -> None:
    ours.stop()
    config = ours.holdfast.dir / "holdfast.yaml"
    config.write_text(config.read_text().replace("threads: 1\n", "threads: 2\n"))
    ours.holdfast.start(adopt=False)  # It has two threads, so it is not pinned to a core.
    alone, beside = [], []
    ours.reads(bench.connections, 1)
    for _ in bench.rounds("record reads beside 8 downloads"):
        alone.append(ours.reads(bench.connections, bench.seconds)["p99_us"] / 1e3)
        with downloading(ours, 8):
            beside.append(ours.reads(bench.connections, bench.seconds)["p99_us"] / 1e3)
    bench.table.row("p99_downloads", "p99 of record reads beside 8 downloads, two server threads", "ms", beside, "the reads alone", alone,
                    reach=3, less=True)


def measure(bench: Any) -> None:
    ours = bench.another("files", 1000, media.with_media)
    video, tenth, large = (ours.folder / name for name in ("video", "tenth", "large"))
    block = random.Random(0).randbytes(MIB)
    for path, size in ((video, VIDEO_BYTES), (tenth, LARGE_BYTES // 10), (large, LARGE_BYTES)):
        with open(path, "wb") as out:
            out.writelines(block for _ in range(size // MIB))
            os.fsync(out.fileno())
    upload(ours, video, "video")
    bench.table.row("file_upload", f"upload of {LARGE_BYTES // MIB:,} MiB, one core", "MiB/s", [upload(ours, large, "large")],
                    "of a tenth of that", [upload(ours, tenth, "tenth")])
    measure_download(bench, ours, video)
    measure_seeking(bench, ours)
    measure_memory(bench, ours, large)
    measure_reads_beside(bench, ours)
    ours.stop()
