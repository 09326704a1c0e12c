"""`make demo`. The script checks each of its steps; this checks what it prints, and that its closing hints work."""
import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import subprocess
import time
import urllib.parse
from collections.abc import Iterator

from holdfast import BINARY, HANG_SECONDS, ROOT

ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_") and name not in ("KEEP", "TOUR")}


def processes_in(folder: pathlib.Path) -> list[int]:
    """The processes whose command line names the folder."""
    found = []
    for command in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if bytes(folder) in command.read_bytes():
                found.append(int(command.parent.name))
    return found


@contextlib.contextmanager
def demo_folder(tmp_path: pathlib.Path) -> Iterator[pathlib.Path]:
    folder = tmp_path / "my demo"
    try:
        yield folder
    finally:
        for pid in processes_in(folder):
            os.kill(pid, signal.SIGKILL)


def run_demo(folder: pathlib.Path, **variables: str) -> "subprocess.CompletedProcess[str]":
    return subprocess.run([ROOT / "examples/shortvideo/demo.sh", BINARY.parents[1], folder], env=ENVIRONMENT | variables, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=3 * HANG_SECONDS)


def hint(output: str, start: str) -> str:
    (line,) = (line for line in output.partition("\nOpen the console")[2].splitlines() if line.startswith("  " + start))
    return line


def paste(*lines: str) -> str:
    done = subprocess.run(["bash", "-ec", "\n".join(lines)], env=ENVIRONMENT, capture_output=True, text=True, timeout=HANG_SECONDS)
    assert done.returncode == 0, done.stderr
    return done.stdout


def check_hints_of_a_running_demo(output: str, folder: pathlib.Path) -> None:
    export = hint(output, "export ")
    assert "@" in json.loads(paste(export, hint(output, "holdfast get ")))["profile"]["email"]
    links = [hint(output, "as the overseer").split()[-1], hint(output, "as a person").split()[-1],
             paste(export, hint(output, "holdfast console ")).strip()]
    assert len(set(links)) == 3
    for link in map(urllib.parse.urlsplit, links):
        with contextlib.closing(http.client.HTTPConnection(link.netloc, timeout=HANG_SECONDS)) as connection:
            connection.request("GET", link.path, headers={"Accept": "text/html"})
            assert link.fragment and connection.getresponse().status == 200
    paste(hint(output, "kill "))
    deadline = time.monotonic() + HANG_SECONDS
    while processes_in(folder):
        assert time.monotonic() < deadline, "the printed kill command left a process running"
        time.sleep(0.05)


def test_the_story_is_short_and_leaves_nothing_running(tmp_path: pathlib.Path) -> None:
    with demo_folder(tmp_path) as folder:
        done = run_demo(folder)
        assert done.returncode == 0 and not processes_in(folder), done.stdout
    assert len(done.stdout.splitlines()) <= 65, done.stdout
    steps = re.split(r"(?m)^\d\. ", done.stdout)[1:]
    shown = ["adopted: entry 0", "200 accepted", '"email":"tok_', "[flow.party]", "15 more videos",
             "[vault.subject.unknown]", "[evidence.entry.forged]"]
    assert len(steps) == len(shown)
    for step, text in zip(steps, shown):
        assert text in step
    assert hint(done.stdout, "make demo KEEP=1") and hint(done.stdout, "make demo TOUR=1")
    with subprocess.Popen(["bash", "-c", hint(done.stdout, "(cd ")], env=ENVIRONMENT | {"TMPDIR": str(tmp_path)}, stdout=subprocess.PIPE,
                          text=True, start_new_session=True) as dev:
        try:
            assert dev.stdout and any("version 1 is in force" in line for line in dev.stdout)
        finally:
            os.killpg(dev.pid, signal.SIGINT)
            dev.communicate(timeout=HANG_SECONDS)


def test_keep_replaces_an_earlier_run_and_its_hints_work(tmp_path: pathlib.Path) -> None:
    with demo_folder(tmp_path) as folder:
        assert run_demo(folder, KEEP="1").returncode == 0
        earlier = set(processes_in(folder))
        done = run_demo(folder, KEEP="1")
        assert done.returncode == 0 and earlier and not earlier & set(processes_in(folder)), done.stdout
        check_hints_of_a_running_demo(done.stdout, folder)


def test_a_folder_with_other_files_is_not_replaced(tmp_path: pathlib.Path) -> None:
    (tmp_path / "notes.txt").write_text("mine")
    done = run_demo(tmp_path)
    assert done.returncode == 1 and "is not empty" in done.stdout and os.listdir(tmp_path) == ["notes.txt"]
