"""`make bench AGAINST=COMMIT`: runs the selected rows for this program and for that commit's, in alternating rounds.

Each program has its own bench.py process, with today's rows, agreement and load generator. Only one of the two runs at a time. It gives up its
turn before each round (Turns.next_round), so a row file needs no code for the comparison.
"""
import contextlib
import json
import os
import pathlib
import shutil
import socket
import subprocess
import sys
from collections.abc import Callable
from typing import Any

from table import Table

ROOT = pathlib.Path(__file__).resolve().parents[1]
# Earlier commits lack some of these.
TARGETS = ("holdfast", "holdfast-sealed-worker", "holdfast_rados")
TURNS_VARIABLE = "BENCH_TURNS_DESCRIPTOR"
EARLIER_VARIABLE = "BENCH_IS_EARLIER"


def git(*arguments: str) -> str | None:
    """The command's output, or None if it fails."""
    try:
        done = subprocess.run(["git", "-C", str(ROOT), *arguments], capture_output=True, text=True)
    except FileNotFoundError:
        raise SystemExit("bench: AGAINST needs git, which is not installed") from None
    return done.stdout.strip() if done.returncode == 0 else None


def resolve_commit(name: str) -> str:
    if git("rev-parse", "--show-toplevel") != str(ROOT):
        raise SystemExit(f"bench: AGAINST needs the project's git history, and {ROOT} is not a git clone")
    commit = git("rev-parse", "--verify", "--quiet", "--end-of-options", f"{name}^{{commit}}")
    if commit is None:
        is_shallow = git("rev-parse", "--is-shallow-repository") == "true"
        advice = "this clone is shallow, so run 'git fetch --unshallow'" if is_shallow else "'git log --oneline' lists them"
        raise SystemExit(f"bench: AGAINST={name} is not a commit of this repository; {advice}")
    return commit


def build_commit(commit: str) -> pathlib.Path:
    """Returns the commit's build folder. The first call for a commit builds it, and resumes a build that was interrupted."""
    source = ROOT / "build/against" / commit[:12]
    build, stamp = source / "build/release", source / "built"
    if stamp.exists():
        return build
    print(f"bench: building {commit[:12]} in {source}; this takes several minutes, once", file=sys.stderr, flush=True)
    try:
        if not source.exists():
            partial = source.with_suffix(".partial")
            shutil.rmtree(partial, ignore_errors=True)
            partial.mkdir(parents=True)
            archive = subprocess.run(["git", "-C", ROOT, "archive", commit], stdout=subprocess.PIPE, check=True).stdout
            subprocess.run(["tar", "-x", "-C", partial], input=archive, check=True)
            partial.rename(source)
        subprocess.run(["cmake", "--preset", "release"], cwd=source, stdout=sys.stderr, check=True)
        listed = subprocess.run(["ninja", "-C", build, "-t", "targets", "all"], stdout=subprocess.PIPE, text=True, check=True).stdout
        targets = [TARGETS[0], *(target for target in TARGETS[1:] if f"\n{target}:" in listed)]
        subprocess.run(["cmake", "--build", build, "--target", *targets], stdout=sys.stderr, check=True)
    except subprocess.CalledProcessError as failed:
        raise SystemExit(f"bench: {commit[:12]} cannot be built: {failed.cmd[0]} failed with the messages above") from None
    stamp.touch()
    return build


class Turns:
    """The side of a bench.py process that is being compared. Each message gives up the turn, and the reply returns it."""

    def __init__(self, descriptor: int) -> None:
        self.channel = socket.socket(fileno=descriptor).makefile("rw")
        os.set_inheritable(descriptor, False)

    def send(self, **message: object) -> None:
        print(json.dumps(message), file=self.channel, flush=True)
        if not self.channel.readline():
            raise KeyboardInterrupt  # The comparison has ended, so the servers are stopped as after Ctrl-C.

    def next_round(self) -> None:
        self.send()


class Contender:
    """The bench.py process of one program."""

    def __init__(self, name: str, build: pathlib.Path, settings: dict[str, str]) -> None:
        self.name = name
        self.rows: dict[str, Any] = {}
        self.failures: list[str] = []
        ours, theirs = socket.socketpair()
        with ours, theirs:
            self.channel = ours.makefile("rw")
            variables = settings | {"HOLDFAST_BINARY": str(build / "bin/holdfast"), "BENCH_LABEL": name, TURNS_VARIABLE: str(theirs.fileno())}
            self.process = subprocess.Popen([sys.executable, ROOT / "bench/bench.py", build], env=os.environ | variables, pass_fds=[theirs.fileno()])
        self.receive()

    def receive(self) -> Any:
        line = self.channel.readline()
        if not line:
            raise SystemExit(f"bench: the run of {self.name} ended early")
        return json.loads(line)

    def take_turn(self) -> bool:
        """Lets the process run until its next round. Returns False at the end of a group of rows."""
        print(file=self.channel, flush=True)
        message = self.receive()
        if "rows" not in message:
            return True
        self.rows, self.failures = {row["id"]: row for row in message["rows"]}, message["failures"]
        return False

    def stop(self) -> None:
        with contextlib.suppress(OSError):
            self.channel.close()
        self.process.wait()


def ratio_table(current: Contender, earlier: Contender) -> Table:
    table = Table()
    for name, row in current.rows.items():
        other = earlier.rows.get(name)
        table.row(name, row["work"], row["unit"], row["rounds"], earlier.name if other else None, other["rounds"] if other else None)
    return table


def compare(name: str, build: pathlib.Path, groups: list[str], compared: list[str], report: Callable[[Table], None]) -> int:
    """Reports this build's rows, and prints the comparison. Returns the exit code: 1 if this build failed in a row, or no row was compared."""
    compared = [group for group in groups if group in compared]
    if not compared:
        raise SystemExit("bench: COMPARE must name at least one of the groups in ONLY")
    commit = resolve_commit(name)
    earlier_build = build_commit(commit)
    load = earlier_build / "bin/holdfast_load"
    load.unlink(missing_ok=True)
    load.symlink_to(build / "bin/holdfast_load")
    with contextlib.ExitStack() as cleanup:
        current = Contender("this build", build, {})
        cleanup.callback(current.stop)
        earlier = Contender(commit[:7], earlier_build, {EARLIER_VARIABLE: "1", "ONLY": ",".join(compared)})
        cleanup.callback(earlier.stop)
        try:
            for group in groups:
                running = [current, earlier] if group in compared else [current]
                while running:
                    running = [each for each in running if each.take_turn()]
        except KeyboardInterrupt:
            current.failures.append("interrupted; the remaining groups are NOT measured")
    report(Table(current.rows.values()))
    table, out = ratio_table(current, earlier), ROOT / "build/bench-against.json"
    print(f"\nvalue: this build; peer: {earlier.name}; ratio: the median of value / peer over adjacent rounds\n")
    table.print(with_peers=False)
    table.write(out)
    print(f"written: {out}")
    for row in table.rows:
        if row["peer"] is None:
            print(f"bench: {row['id']} is not compared, because {earlier.name} did not run it")
        elif row["noisy"]:
            print(f"bench: {row['id']} is noisy")
    for each in (current, earlier):
        for failure in each.failures:
            print(f"bench: {each.name}: {failure}")
    return int(bool(current.failures) or not any(row["peer"] for row in table.rows))
