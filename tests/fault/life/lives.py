#!/usr/bin/python3
"""Plays random lives of a confined, mirrored app, and checks the rules of model.py. It needs root. See tests/fault/README.md."""
import argparse
import collections
import concurrent.futures
import json
import os
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path += [str(HERE.parent), str(HERE.parents[1] / "e2e")]
from holdfast import BINARY  # noqa: E402
from mariadb_cluster import ENGINE  # noqa: E402
from one_life import Life  # noqa: E402
from releases import build_images  # noqa: E402
from schedule import Event, Setup, choose_events  # noqa: E402

#: Every process and mount of a life ends with it. The shell reaps orphans.
ISOLATED = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--pid", "--mount-proc", "--kill-child",
            "bash", "-c", 'ip link set lo up && timeout 1800 "$@"; exit', "-"]


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, nargs="+", default=[random.randrange(1 << 20)], help="the first seed; odd ones run on Btrfs")
    parser.add_argument("--runs", type=int, default=1, help="lives from each seed on")
    parser.add_argument("--events", type=int, default=30, help="events in each life")
    parser.add_argument("--play", type=Event.parse, nargs="+", metavar="EVENT", help="play these events in place of the seed's")
    parser.add_argument("--no-crowd", action="store_true", help="people act only in events")
    parser.add_argument("--patience", type=float, default=120, help="seconds after the last fault in which the site must recover")
    parser.add_argument("--processes", type=int, default=2 * os.cpu_count(), help="lives at a time")
    parser.add_argument("--keep", type=pathlib.Path, default=HERE.parents[2] / "build/findings", help="folder for the logs of failed lives")
    parser.add_argument("--inside", type=pathlib.Path, help=argparse.SUPPRESS)
    return parser.parse_args()


def live(options):
    folder = options.inside
    life = Life(folder, folder.parent / "images", options.seed[0], options.play, options.patience, not options.no_crowd)
    failure = life.run()
    lowered = len(life.model.partly_checked)
    receipts = collections.Counter({"checked receipts": len(life.model.checked) - lowered, "partly checked receipts": lowered})
    counts = life.counts + life.administrator.remedies + receipts
    (folder / "result.json").write_text(json.dumps([failure, counts]))
    os._exit(0)  # After a failure, other events are still under way.


def supervise(options, work, seed):
    folder, began = work / str(seed), time.monotonic()
    (folder / "logs").mkdir(parents=True)
    command = [sys.executable, "-B", str(HERE / "lives.py"), "--seed", str(seed), *["--no-crowd"] * options.no_crowd,
               "--play", *map(str, options.play or choose_events(seed, options.events))]
    with open(folder / "logs/life.log", "w") as output:
        subprocess.run([*ISOLATED, *command, "--patience", str(options.patience), "--inside", folder], stdin=subprocess.DEVNULL, stdout=output,
                       stderr=output)
    result = folder / "result.json"
    failure, counts = json.loads(result.read_text()) if result.exists() else ((folder / "logs/life.log").read_text()[-2000:] or "no result", {})
    text = f"seed {seed}, {Setup.of(seed)}, {time.monotonic() - began:.0f} s: {'FAILED' if failure else 'passed'}"
    if failure:
        kept = options.keep / f"life-{seed}"
        shutil.rmtree(kept, ignore_errors=True)
        shutil.copytree(folder / "logs", kept)
        text += f"\n  {failure}\n  logs: {kept}\n  replay: HOLDFAST_LIFE_ENGINE={ENGINE} HOLDFAST_BINARY={BINARY} {' '.join(command)}"
    print(text, flush=True)
    shutil.rmtree(folder)
    return bool(failure), collections.Counter(counts)


def main():
    options = parse_options()
    if os.geteuid() != 0:
        sys.exit("confined workloads need root")
    if options.inside:
        live(options)
    os.umask(0o022)
    seeds = sorted({first + number for first in options.seed for number in range(options.runs)})
    with tempfile.TemporaryDirectory(prefix="life-") as work, concurrent.futures.ThreadPoolExecutor(options.processes) as pool:
        os.chmod(work, 0o711)  # The user postgres creates the cluster.
        build_images(pathlib.Path(work, "images"))
        failures, counts = zip(*pool.map(lambda seed: supervise(options, pathlib.Path(work), seed), seeds))
    print(", ".join(f"{count} {name}" for name, count in sorted(sum(counts, collections.Counter()).items())))
    print(f"{sum(failures)} of {len(seeds)} lives failed")
    return int(any(failures))


if __name__ == "__main__":
    sys.exit(main())
