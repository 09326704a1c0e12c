#!/usr/bin/env python3
"""Interrupts planned handovers under write load, and judges each: handover.py --runs 44 --seed 7

The seed and a run's number choose the fault, so --first N --runs 1 repeats one. The folder of a failed run is kept.
As root, a confined workload takes writes too, and moves with the vault.
"""
import argparse
import contextlib
import http.server
import itertools
import os
import pathlib
import random
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from campaign import KILL_AFTER, KILL_BEFORE, LIBRARY, LOADED, SYNC, Control, e2e
from confined_app import ConfinedApp
from custody.rig import Incumbent
from custody.snapshot_routes import with_snapshots
from judge import CUT
from power import PowerCut

STEPS = ("copy", "stop", "final copy", "adoption", "confirmation")
FAULTS = ("kill takeover", "power takeover", "kill server", "power server", "cut link")
MOMENTS = ("before the request", "while the server works", "within the response", "after the response")
ADOPTION_SYNCS = 4  # The last entries of the old log, the version, its entry, and the removal of the store's mark.
PEOPLE = 300


def cases(seed):
    """Endless. Each cycle has every pair once, and begins with one of each step. An adoption needs neither the server nor the link."""
    choose = random.Random(seed)
    while True:
        columns = [[(step, fault) for fault in choose.sample(FAULTS, len(FAULTS)) if step != "adoption" or "takeover" in fault] for step in STEPS]
        yield from filter(None, itertools.chain(*itertools.zip_longest(*columns)))


class Disk:
    """Records what a trustee's process has synced."""

    def __init__(self, trustee):
        self.folder, self.data = trustee.folder, trustee.dir / "data"
        self.control = Control(self.folder / "control")
        (self.folder / "saved").mkdir()
        self.environment = {"LD_PRELOAD": f"{os.environ.get('LD_PRELOAD', '')} {LIBRARY}", "HOLDFAST_FAULT_DATA": str(self.data),
                            **{f"HOLDFAST_FAULT_{name.upper()}": str(self.folder / name) for name in ("control", "journal", "saved")}}

    def lose_power(self, choose):
        assert self.control[LOADED], f"{LIBRARY} was not loaded"
        PowerCut(self.folder / "journal", self.data, choose).play(choose.choice(("drop", "torn", "misordered")))


def is_running(trustee):
    return trustee.process is not None and trustee.process.poll() is None


class App:
    """Writes to every trustee that runs, as callers with the old and the new address would."""

    def __init__(self, choose):
        self.choose, self.done, self.serial = choose, threading.Event(), itertools.count()
        # The names that each subject may have, with None for no record. A request without an acknowledgement may have taken effect.
        self.possible = {f"p{i}": {"imported"} for i in range(PEOPLE)}
        self.servers = []  # Who gave each acknowledgement. Requests do not overlap.

    def write(self, trustee, client):
        number, share = next(self.serial), self.choose.random()
        subject = f"new{number}" if share < 0.4 else f"p{self.choose.randrange(PEOPLE)}"
        name = None if share > 0.8 else f"name {number}"
        self.possible.setdefault(subject, {None}).add(name)
        response = trustee.deposit(client, subject, e2e.RECREATE, name=name) if name else client.call("DELETE", f"/v1/subjects/{subject}")
        if response.status < 300:
            self.possible[subject] = {name}
            self.servers.append(trustee.name)
        else:
            assert response.status == 503 or (response.status == 404 and name is None), (response.status, response.body)

    def run(self, *trustees):
        clients = {}
        while not self.done.wait(0.005):
            for trustee in trustees:
                if not is_running(trustee) or not (ready := trustee.ready):
                    continue
                if ready["pid"] not in clients:
                    clients[ready["pid"]] = e2e.Client(ready["url"], trustee.context("app-us"))
                try:
                    self.write(trustee, clients[ready["pid"]])
                except CUT:
                    clients[ready["pid"]].close()

    def check(self, old, new):
        turns = [name for name, _ in itertools.groupby(self.servers)]
        assert turns == [old.name, new.name], f"the trustees served in this order: {turns}"
        with contextlib.closing(new.client("app-us")) as client:
            for subject, names in self.possible.items():
                response = e2e.disclose(client, "account", subject)
                assert response.status in (200, 404), (subject, response.body)
                found = response.json()["profile"]["name"] if response.status == 200 else None
                assert found in names, f"{subject} is {found}, but must be one of {names}"


class Relay(http.server.BaseHTTPRequestHandler):
    """The link from `takeover` to the old server. It has the TLS keys of both, so it knows the step of each request."""

    def do_POST(self):
        run = self.server.run
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        moment = run.moment_for(self.path)
        if moment == "before the request":
            run.strike()
        if run.has_struck:
            return
        if moment == "while the server works":
            run.timer.start()
        with contextlib.suppress(*CUT), contextlib.closing(run.old.client(run.new.name)) as client:
            response = client.call(self.command, self.path, body or None, {**self.headers, "Accept-Encoding": "identity"}, retry=False)
            if self.path.endswith("/stop") and b"saving" not in response.body:
                run.stops_to_pass = 0
            whole = (f"HTTP/1.1 {response.status} -\r\nContent-Type: {response.headers.get_content_type()}\r\n"
                     f"Content-Length: {len(response.body)}\r\nConnection: close\r\n\r\n").encode() + response.body
            if moment == "within the response":
                self.wfile.write(whole[:run.choose.randrange(len(whole))])
                run.strike()
            elif moment != "while the server works":
                self.wfile.write(whole)
        if moment == "after the response":
            run.timer.start()
        if run.timer.is_alive():
            run.timer.join()

    do_GET = do_POST


@contextlib.contextmanager
def link(run):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(run.old.dir / "tls/server.crt", run.old.dir / "tls/server.key")
    with http.server.HTTPServer(("127.0.0.1", 0), Relay) as server:
        server.run, server.socket = run, context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield f"https://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def starts(trustee):
    trustee.ready = None
    trustee.launch()
    deadline = time.monotonic() + e2e.HANG_SECONDS
    while is_running(trustee) and not trustee.is_ready():
        assert time.monotonic() < deadline, "it neither starts nor ends: " + trustee.events()
        time.sleep(0.01)
    return is_running(trustee)


def serves(trustee):
    """Waits until the server either serves or names its successor."""
    found = []

    def has_decided():
        with contextlib.suppress(*CUT), contextlib.closing(trustee.client("app-us")) as client:
            response = e2e.disclose(client, "account", "probe")
            if response.status == 200 or response.code == "handover.moved":
                found.append(response.status == 200)
        return found

    trustee.wait_for(has_decided)
    return found[0]


class Run:
    def __init__(self, old, step, fault, choose):
        self.old, self.new, self.step, self.fault, self.choose = old, old.successor(), step, fault, choose
        self.old_disk, self.new_disk = Disk(old), Disk(self.new)
        self.sync = choose.randint(1, ADOPTION_SYNCS), choose.choice((KILL_BEFORE, KILL_AFTER))
        self.moment = f"at sync {self.sync[0]}" if step == "adoption" else choose.choice(MOMENTS)
        self.timer = threading.Timer(choose.uniform(0, 0.03), self.strike)
        self.app = App(random.Random(choose.random()))
        self.seen, self.has_struck, self.takeover = set(), False, None
        # The stop is requested repeatedly while the workload takes its final snapshot.
        self.stops_to_pass, self.confined = choose.choice((0, 2, 1000)), None

    def is_saving(self):
        return ", the last" not in self.confined.machines[0].printed()

    def moment_for(self, path):
        """The moment of the fault, if this is the first request of the chosen step."""
        step = path.removeprefix("/v1/handover/")
        if step == "copy" and "stop" in self.seen:
            step = "final copy"
        if self.step == "adoption" and "final copy" in self.seen:
            self.new_disk.control.arm(SYNC, *self.sync)  # Each request starts the count again, so it runs from the last one.
        if step == "stop" and self.confined and self.stops_to_pass > 0 and self.is_saving():
            self.stops_to_pass -= 1
            return None
        is_due = step == self.step and step not in self.seen
        self.seen.add(step)
        return self.moment if is_due else None

    def strike(self):
        if "server" in self.fault:
            self.old.kill()
        elif "takeover" in self.fault:
            self.takeover.kill()
        self.has_struck = True

    def interrupt(self, *words):
        with link(self) as url, open(self.new.folder / "takeover.log", "w") as log:
            self.takeover = subprocess.Popen([e2e.BINARY, *self.new.takeover_words(url), *words], stdout=log, stderr=log,
                                             env=os.environ | self.new_disk.environment)
            deadline = time.monotonic() + e2e.HANG_SECONDS
            while self.takeover.poll() is None and not self.has_struck and time.monotonic() < deadline:
                time.sleep(0.01)
            # In some steps the command retries for a minute. Its user gives up sooner.
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.takeover.wait(0.5)
            status = self.takeover.poll()
            self.takeover.kill()
            self.takeover.wait()
        # The library's own count of faults is no proof, because a request that was under way at the kill resets it.
        assert self.has_struck or status == -signal.SIGKILL, f"the fault did not fire; status {status}: {pathlib.Path(log.name).read_text()}"
        if self.fault == "power server":
            self.old_disk.lose_power(self.choose)
        if self.fault == "power takeover":
            if is_running(self.new):
                self.new.kill()
            self.new_disk.lose_power(self.choose)
        if "server" in self.fault:
            assert starts(self.old), self.old.events()

    def who_serves(self):
        has_started = is_running(self.new) or starts(self.new)
        names = [each.name for each in ((self.new, self.old) if has_started else (self.old,)) if serves(each)]
        assert len(names) <= 1, "both trustees serve"
        return names[0] if names else "nobody"

    def await_writes(self, trustee):
        count = self.app.servers.count(trustee.name)
        trustee.wait_for(lambda: self.load.done() or self.app.servers.count(trustee.name) >= count + 5)

    def hand_over(self):
        old, new = self.old, self.new
        self.await_writes(old)
        if self.step == "confirmation":
            new.take_over()
            with mock.patch.dict(os.environ, self.new_disk.environment):
                assert starts(new), new.events()
            self.await_writes(new)
            e2e.run("backup", "--rotate", "--dir", new.dir)
            self.interrupt("--confirm")
            serving = self.who_serves()
            assert serving == new.name, new.events()
        else:
            self.interrupt()
            serving = self.who_serves()
            new.stop()
            if self.confined and serving == old.name:
                old.wait_for(lambda: "gateway connected" in old.cli("workload", "list", profile="bytedance", check=False).stdout
                             or not serves(old))
            new.take_over()
            assert starts(new), new.events()
        if self.confined:
            self.confined.move_to(new)
        new.take_over("--confirm")
        self.await_writes(new)
        return serving

    def play(self):
        """Returns who served between the fault and the repetition."""
        old, new, state = self.old, self.new, self.old.folder / "verify.state"
        with mock.patch.dict(os.environ, self.old_disk.environment):
            old.start(adopt=False)
        old.adopt()
        e2e.bring_in(old.client("app-us"), "profile", [{"subject": each, "name": "imported"} for each in ("probe", *self.app.possible)])
        old.verify("--state", state, "--dir", old.dir, "--as", "treasury", check=True)
        new.sign()
        self.confined = ConfinedApp(old) if os.geteuid() == 0 else None
        with ThreadPoolExecutor(2) as pool:
            self.load = pool.submit(self.app.run, old, new)
            try:
                if self.confined:
                    pool.submit(self.confined.run, self.app.done)
                    self.confined.await_write()
                serving = self.hand_over()
            finally:
                self.app.done.set()
                self.load.result()
        assert not serves(old), "the old trustee serves after the confirmation"
        assert not any((old.dir / "keys" / name).exists() for name in ("root.keys", "log.key")), "the old trustee still has a key"
        self.app.check(old, new)
        if self.confined:
            self.confined.check()
        assert "GOOD" in new.verify("--state", state, "--dir", new.dir, "--as", "treasury", check=True).stdout
        return serving


def main():
    options = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    options.add_argument("--runs", type=int, default=44)
    options.add_argument("--first", type=int, default=0)
    options.add_argument("--seed", default=str(random.SystemRandom().randrange(10**6)))
    given = options.parse_args()
    begun, failures = time.monotonic(), 0
    for number, (step, fault) in itertools.islice(enumerate(cases(given.seed)), given.first, given.first + given.runs):
        folder = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-handover-"))
        try:
            with Incumbent(folder, witnesses=["notary"], edit=with_snapshots) as old:
                old.keep_port()
                run = Run(old, step, fault, random.Random(f"{given.seed}/{number}"))
                print(f"{number}: {step}, {fault}, {run.moment}: ", end="", flush=True)
                print(f"{run.play()} served; {len(run.app.servers)} writes acknowledged", flush=True)
            shutil.rmtree(folder)
        except Exception:  # A run that cannot continue is a finding too.
            failures += 1
            print(f"FOUND with --seed {given.seed} --first {number}; kept: {folder}\n{traceback.format_exc()}", flush=True)
            for log in folder.glob("**/server.log"):  # CI keeps only the output.
                print(f"{log} ends with:", *log.read_text().splitlines()[-5:], sep="\n  ")
    print(f"{given.runs} handovers in {time.monotonic() - begun:.0f} s; seed {given.seed}; findings: {failures or 'none'}")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
