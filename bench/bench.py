"""Measures a Holdfast and its peers side by side, alternating; bench/run.sh starts it. README.md says what and how."""
import contextlib
import importlib
import os
import pathlib
import shutil
import subprocess
import sys
import time
import traceback

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "tests/e2e"), str(ROOT / "bench"), str(ROOT / "examples/workload")]
import against  # noqa: E402
import machine  # noqa: E402
import manual  # noqa: E402
from holdfast import run  # noqa: E402
from ours import Ours, write_views  # noqa: E402
from peers import postgres  # noqa: E402
from table import Table  # noqa: E402

GROUPS = ("read", "client", "lone", "disk", "auditors", "deposit", "app", "importing", "indexed_import", "social", "files", "append", "analysis",
          "decision", "bulk", "upheaval", "witnessed", "erasures", "erasure_scale", "export", "upkeep", "suspension", "batch", "memory", "start",
          "consents", "population", "verify", "report", "sealed", "growth", "hsm", "cluster", "ceph_scale", "postgres_import", "mirror", "writes",
          "mirror_erasure", "ceph_writes", "workload", "workload_site", "workload_https", "kubernetes", "succession", "snapshots", "screens",
          "watch", "write_keys", "write_syncs", "mirror_catch_up", "snapshot_costs", "mirror_copy", "mirror_mysql", "workload_bridge", "dev_start",
          "backup_timer", "unlinked_tables", "snapshot_day", "releases", "mirror_batch", "large_export", "new_people", "small_files",
          "command_start", "feature_growth")
BIG_VIEWS, BIG_ENTRIES, BIG_SUBJECTS = machine.scaled(2_000_000), machine.scaled(2_000_000), 10_000
ROUNDS, SECONDS = int(os.environ.get("ROUNDS", "5")), float(os.environ.get("SECONDS_EACH", "4"))


class Bench:
    """What the rows share: the table, rounds, and servers that are brought up when the first row wants them."""

    connections = 32
    server_core, load_core = machine.SERVER_CORE, machine.LOAD_CORE
    big_views = BIG_VIEWS

    def __init__(self, build, next_round=lambda: None):
        self.next_round = next_round
        self.build, self.folder, self.table = build, build / "bench" / "run", Table()
        self.round_count, self.seconds = ROUNDS, SECONDS
        self.has_postgres = against.EARLIER_VARIABLE not in os.environ
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(parents=True)
        self.running, self.mirrored = {}, None

    # ---- telling
    @staticmethod
    def say(what):
        label = os.environ.get("BENCH_LABEL")
        print(f"bench: {time.strftime('%T')}", f"{label}: {what}" if label else what, file=sys.stderr, flush=True)

    def rounds(self, what, most=100):
        count = min(self.round_count, most)
        for each in range(count):
            self.next_round()
            self.say(f"{what}: round {each + 1} of {count}")
            yield each

    @staticmethod
    def sleep(seconds):
        time.sleep(seconds)

    # ---- servers
    def once(self, name, make):
        if name not in self.running:
            self.say(f"bringing up: {name}")
            self.running[name] = make()
        return self.running[name]

    def another(self, name, subjects, edit=lambda text: text):
        """A Holdfast for one row, which stops it; stopped at the end in any case."""
        self.running[name] = Ours(self.folder / name, self.build, subjects, edit)
        return self.running[name]

    def small(self):
        """A thousand people, a profile each."""
        return self.once("small", lambda: Ours(self.folder / "small", self.build, 1000))

    def big(self):
        """Ten thousand people, two million views."""
        def make():
            ours, path = Ours(self.folder / "big", self.build, BIG_SUBJECTS), self.folder / "views.csv"
            write_views(path, 0, BIG_VIEWS, BIG_SUBJECTS)
            self.say(f"importing {BIG_VIEWS:,} views")
            took = ours.take("views", path)
            path.unlink()
            self.table.row("growth_import", f"import of {BIG_VIEWS:,} views of {BIG_SUBJECTS:,} people, each of another "
                           "than the one before", "rows/s", [BIG_VIEWS / took])
            return ours
        return self.once("big", make)

    def big_log(self):
        """The same, with two million releases in its log."""
        ours = self.big()
        subjects = [f"p{i}" for i in range(BIG_SUBJECTS)]
        entries = ours.entries()
        if entries < BIG_ENTRIES:
            self.say(f"filling the log up to {BIG_ENTRIES:,} entries")
        while entries < BIG_ENTRIES:
            ours.batch(subjects)
            entries += BIG_SUBJECTS
        return ours

    def mirror(self):
        """That log as files; answers the folder and how many entries it has."""
        if self.mirrored is None:
            ours, self.mirrored = self.big_log(), self.folder / "mirror"
            run("log", "export", self.mirrored, "--dir", ours.holdfast.dir, timeout=1800)  # on a busy machine
        return self.mirrored, int((self.mirrored / "checkpoint").read_bytes().splitlines()[1])

    def postgres(self):
        if not self.has_postgres:
            return postgres.Skipped()
        tls = self.small().holdfast.dir / "tls"
        return self.once("postgres", lambda: postgres.Postgres(self.folder / "postgres", tls / "server.crt",
                                                               tls / "server.key", self.small().subjects))

    def stop(self):
        for server in self.running.values():
            server.stop()


def missing_packages():
    """Which of the Debian packages that some row needs are not there."""
    return set(postgres.missing()) | ({"nginx-light"} if machine.program("nginx") is None else set())


def chosen(variable="ONLY"):
    names = os.environ.get(variable, "").replace(",", " ").split()
    unknown = [name for name in names if name not in GROUPS]
    if unknown:
        raise SystemExit(f"bench: no group of rows is called {', '.join(unknown)}; there are {', '.join(GROUPS)}")
    return [name for name in GROUPS if not names or name in names]


def measure(bench, name, errors=(SystemExit, AssertionError, OSError, subprocess.SubprocessError)):
    """Runs one group of rows. Returns why it could not be measured, as a list that is empty after a success."""
    group = importlib.import_module(f"rows.{name}")
    lacking = sorted(missing_packages().intersection(group.NEEDS))
    if lacking:
        failure = f"'{name}' is NOT measured, {' and '.join(lacking)} missing: make deps-bench"
    else:
        try:
            group.measure(bench)
            return []
        except errors as failed:
            failure = f"'{name}' could NOT be measured: {str(failed) or traceback.format_exc()}"
    Bench.say(failure)
    return [failure]


def measure_in_turns(build, groups, turns):
    """One side of a comparison (against.py). An earlier program can make a row fail in any way, such as by a missing field."""
    bench, failures = Bench(build, turns.next_round), []
    try:
        with contextlib.suppress(KeyboardInterrupt):
            turns.next_round()
            for name in groups:
                failures += measure(bench, name, (SystemExit, Exception))
                turns.send(rows=bench.table.rows, failures=failures)
    finally:
        bench.stop()
    if not failures:
        shutil.rmtree(bench.folder)


def report(table: Table, load: float) -> None:
    conditions = f"{machine.name()}; load average {load:.1f} before the run; up to {ROUNDS} rounds, `SECONDS_EACH={SECONDS:g}`"
    print(f"{conditions}\n")
    table.print()
    out = ROOT / "build/bench.json"
    table.write(out)
    table.write_markdown(out.with_suffix(".md"))
    print(f"written: {out} and {out.with_suffix('.md').name}")
    if os.environ.get("PUBLISH"):
        print(manual.publish(ROOT / "docs", table.rows, conditions))


def main():
    groups, build, not_measured = chosen(), pathlib.Path(sys.argv[1]), []
    if against.TURNS_VARIABLE in os.environ:
        return measure_in_turns(build, groups, against.Turns(int(os.environ[against.TURNS_VARIABLE])))
    if len(os.sched_getaffinity(0)) < 2:
        Bench.say("only one core: server and load share it, so the figures are not comparable")
    load = os.getloadavg()[0]
    if os.environ.get("AGAINST"):
        raise SystemExit(against.compare(os.environ["AGAINST"], build, groups, chosen("COMPARE"), lambda table: report(table, load)))
    bench = Bench(build)
    try:
        for name in groups:
            try:
                not_measured += measure(bench, name)
            except KeyboardInterrupt:  # what was measured until then is still told
                not_measured.append(f"'{name}' and what follows it is NOT measured: interrupted")
                break
    finally:
        bench.stop()
    report(bench.table, load)
    for each in not_measured:
        print(f"bench: {each}")
    if not_measured:
        raise SystemExit(1)
    shutil.rmtree(bench.folder)


if __name__ == "__main__":
    main()
