"""The machine under the measurement: cores, processor time, memory, disk."""
import contextlib
import os
import pathlib
import re
import resource
import shutil
import socket
import time
from collections.abc import Callable, Iterator
from typing import Any

SERVER_CORE, LOAD_CORE = 0, 1
SYNC_BYTES = 512


def scaled(usual: int, variable: str = "", least: int = 20) -> int:
    """A row's amount of data, which `variable` can set. With SMALL=1, it is only enough to show that the row runs."""
    return int(os.environ.get(variable) or (min(usual, max(usual // 100, least)) if os.environ.get("SMALL") else usual))


@contextlib.contextmanager
def on_core(core):
    """What starts inside runs on this core only, and so do we."""
    before = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {core} & before or before)
    try:
        yield
    finally:
        os.sched_setaffinity(0, before)


@contextlib.contextmanager
def on_all_cores(pid: int) -> Iterator[None]:
    """Lets a running server use our cores too, for work that is not measured."""
    def move(cores: set[int]) -> None:
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(ProcessLookupError):
                os.sched_setaffinity(int(thread), cores)

    before = os.sched_getaffinity(pid)
    move(os.sched_getaffinity(0))
    yield
    move(before)


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def program(name, *folders):
    """The path of a program, or None."""
    return shutil.which(name, path=":".join([*folders, os.environ["PATH"], "/usr/sbin"]))


def fdatasync_us(folder, seconds, core):
    """The times of append-and-fdatasync, sorted: what the disk asks of anyone who makes one small thing durable."""
    times, path = [], folder / "fdatasync"
    with on_core(core):
        file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        try:
            end = time.perf_counter() + seconds
            while (before := time.perf_counter()) < end:
                os.write(file, bytes(SYNC_BYTES))
                os.fdatasync(file)
                times.append((time.perf_counter() - before) * 1e6)
        finally:
            os.close(file)
            path.unlink()
    return sorted(times)


def children(pid):
    return [int(word) for word in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]


def cpu_seconds(*pids):
    """User and system time so far of processes with all their threads."""
    ticks = 0
    for pid in pids:
        fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2].split()
        ticks += int(fields[11]) + int(fields[12])
    return ticks / os.sysconf("SC_CLK_TCK")


def written_bytes(pid: int) -> int:
    """What the process has caused to be written to disk so far: write_bytes in proc(5)."""
    return int(re.findall(r"^write_bytes: (\d+)", pathlib.Path(f"/proc/{pid}/io").read_text(), re.MULTILINE)[0])


def compaction_seconds(pid: int) -> float:
    """The CPU time so far of RocksDB's compaction threads."""
    names = pathlib.Path(f"/proc/{pid}/task").glob("*/comm")
    return cpu_seconds(*(name.parent.relative_to("/proc") for name in names if name.read_text().startswith("rocksdb:low")))


def is_waiting_for_disk(pid: int) -> bool:
    for thread in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if ") D " in pathlib.Path(f"/proc/{pid}/task/{thread}/stat").read_text():
                return True
    return False


def wait_until_idle(pid: int) -> float:
    """Waits for a server's flushes and compactions to end. Returns the seconds for which it was still busy."""
    begun = busy = time.perf_counter()
    cpu = cpu_seconds(pid)
    while time.perf_counter() < busy + 0.4:
        assert busy < begun + 900, "the server is still busy after 15 minutes without load"
        time.sleep(0.05)
        if cpu_seconds(pid) > cpu + 0.025 or is_waiting_for_disk(pid):
            busy, cpu = time.perf_counter(), cpu_seconds(pid)
    return busy - begun


def cost(server: Any, work: Callable[[], object]) -> float:
    """The CPU time of a server, and of the commands that `work` runs. A server that has been stopped counts as a command."""
    def used() -> float:
        commands = resource.getrusage(resource.RUSAGE_CHILDREN)
        return float(commands.ru_utime + commands.ru_stime + cpu_seconds(server.pid))  # `work` can restart it.

    os.sync()
    wait_until_idle(server.pid)
    before = used()
    work()
    return used() - before


def memory_mb(pid):
    """Resident memory now and at its peak, in MB of 10^6 bytes."""
    lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
    kib = {name: int(rest.split()[0]) for name, _, rest in (line.partition(":") for line in lines)
           if name in ("VmRSS", "VmHWM")}
    return kib["VmRSS"] * 1.024e-3, kib["VmHWM"] * 1.024e-3


def disk_bytes(folder):
    """What the files of a folder take on the disk, as du counts."""
    return sum(path.stat().st_blocks * 512 for path in folder.rglob("*") if path.is_file())


def name():
    """One line about the machine, for whoever reads the figures elsewhere."""
    cpus, memory = (pathlib.Path("/proc", name).read_text() for name in ("cpuinfo", "meminfo"))
    model = re.search(r"^model name\s*: (.*)$", cpus, re.MULTILINE)
    kib = int(re.search(r"^MemTotal:\s*(\d+)", memory)[1])
    return (f"{os.cpu_count()} cores of {model[1] if model else os.uname().machine}, "
            f"{kib / 2**20:.0f} GiB, Linux {os.uname().release}")
