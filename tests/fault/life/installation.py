"""The processes, disks and clock of one life. It has a network namespace of its own, so its ports are fixed."""
import contextlib
import datetime
import functools
import http.client
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import threading
import time

import campaign
import mariadb_cluster
import yaml
from custody.rig import Incumbent
from disk_image import mounted
from enrolling import turn_on_enrolment
from holdfast import BINARY, Answer, Client, free_port, run
from mail_rig import Mailbox
from mailed_codes import configure
from releases import write_files
from watch_rig import Watcher

CUT = (OSError, http.client.HTTPException)
GATEWAY = "gateway-site-us"


def log(text, file=None):
    print(f"{datetime.datetime.now():%T.%f}"[:-3] + f" {text}\n", end="", file=file, flush=True)


def request(client, *words, retry):
    """The status is 0 without a response."""
    try:
        return client.call(*words, retry=retry)
    except CUT as error:
        client.close()
        return Answer(0, {}, repr(error).encode())


class Clock:
    """Lets hours pass for every process but the gateway and its containers. It starts in the past, so that new certificates are valid for those."""

    def __init__(self, folder, minutes):
        self.control, self.steps, self.real_environment = campaign.Control(folder / "clock"), [(0, -60 * minutes)], dict(os.environ)
        self.control[campaign.CLOCK_MS] = -60_000 * minutes
        if minutes:
            assert campaign.LIBRARY.exists(), f"build {campaign.LIBRARY}, or set HOLDFAST_FAULTY_FS"
            os.environ.update(LD_PRELOAD=str(campaign.LIBRARY), HOLDFAST_FAULT_CONTROL=str(folder / "clock"), HOLDFAST_FAULT_DATA="/nonexistent")

    def now(self):
        return time.time() + self.steps[-1][1]

    def advance(self, minutes):
        self.steps.append((time.time(), self.steps[-1][1] + 60 * minutes))
        self.control[campaign.PASSED_MS] += 60_000 * minutes

    def to_real(self, text):
        shown = datetime.datetime.fromisoformat(text).timestamp()
        return next(shown - offset for since, offset in reversed(self.steps) if shown - offset > since - 1)


class Service:
    """A process that restarts as under its systemd unit, only sooner."""

    def __init__(self, file, words, final_codes, on_line=lambda line: None, env=None):
        self.words, self.lines, self.ending, self.lock = words, [], threading.Event(), threading.Lock()
        env = {**(env or os.environ), "NOTIFY_SOCKET": "@life"}  # With it, a service waits where a command would exit.
        self.launch = lambda: subprocess.Popen([BINARY, *map(str, self.words)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=env)
        self.process = self.launch()
        self.thread = threading.Thread(target=self.supervise, args=(file, final_codes, on_line), daemon=True)
        self.thread.start()

    def supervise(self, file, final_codes, on_line):
        with open(file, "a") as output:
            while not self.ending.is_set():
                for line in self.process.stdout:
                    log(line.rstrip(), output)
                    on_line(line)
                    self.lines.append(line)
                log(f"[exited with {self.process.wait()}]", output)
                if self.process.returncode in final_codes:
                    return
                self.ending.wait(1.5)
                with self.lock:
                    self.process = self.process if self.ending.is_set() else self.launch()

    def said(self, pattern):
        return re.findall(pattern, "".join(self.lines))

    def stop(self, patience=10):
        with self.lock:
            self.ending.set()
        if patience:
            self.process.terminate()
            self.thread.join(patience)
        self.process.kill()
        self.thread.join()


class FirstTrustee(Incumbent):
    template = pathlib.Path(__file__).with_name("agreement.yaml.in")


class Installation(contextlib.ExitStack):
    def __init__(self, folder, images, setup, clock, on_gateway_line):
        super().__init__()
        self.folder, self.images, self.setup, self.clock, self.on_gateway_line = folder, images, setup, clock, on_gateway_line
        self.logs, self.services, self.numbers, self.amendments = folder / "logs", {}, itertools.count(1), set()
        if setup.has_tests:
            self.amendments.add("tests")
        if setup.has_staff:
            self.amendments.add("staff")
        self.spare, self.seen_snapshots = "machine-0", {}
        self.clients = {}  # Each thread keeps its connections, because handshakes are most of a request's cost.

    def install(self):
        self.disks = {name: self.enter_context(mounted(self.folder / name, self.setup.file_system, "4G")) for name in ("server", "machine")}
        self.mailbox = self.enter_context(Mailbox(self.folder, port=2525))
        self.trustee = self.prepare(FirstTrustee(self.folder, ["notary"], self.amended))
        self.callback(self.shut_down)
        self.start_server()

    def amended(self, text):
        text = text.replace("KEEP_HOURS", f"{self.setup.keep_hours}h")
        return re.sub(r"#(\w+) ", lambda found: "" if found[1] in self.amendments else found[0], text)

    def prepare(self, trustee):
        """Configures a new working directory, and moves it to the servers' disk."""
        configure(trustee, self.mailbox)
        config = yaml.safe_load((trustee.dir / "holdfast.yaml").read_text()) | {"log-level": "info"}
        for section in config, config["console"]:
            section["listen"] = re.sub(":0$", f":{free_port()}", section["listen"])
        (trustee.dir / "holdfast.yaml").write_text(yaml.safe_dump(config))
        turn_on_enrolment(trustee)
        trustee.ready = {"url": "https://" + config["listen"], "console_url": "http://" + config["console"]["listen"]}
        trustee.context = functools.cache(trustee.context)
        run("key", "certificate", "--gateway", "site-us", "--dir", trustee.dir)
        run("key", "certificate", "--party", "treasury", "--dir", trustee.dir, "-o", trustee.dir / "clients/watcher")
        trustee.dir.symlink_to(shutil.move(trustee.dir, self.disks["server"] / trustee.name))
        return trustee

    def start_server(self):
        self.services["server"] = Service(self.logs / f"server-{self.trustee.name}.log", ["serve", "--dir", self.trustee.dir], (0, 2))

    def start_watcher(self):
        self.watcher = Watcher(self.trustee, self.folder / "watch")
        words = ["watcher" if word == "treasury" else word for word in self.watcher.words()]
        self.services["watcher"] = Service(self.logs / "watcher.log", [*words, "--interval", "2s", "--gather", "1s"], ())

    def new_machine(self):
        """A trustee's machines have the same path, so that each removes the control groups of the killed one before it."""
        self.machine, self.state = f"machine-{next(self.numbers)}", self.disks["machine"] / self.trustee.name
        shutil.rmtree(self.state, ignore_errors=True)
        shutil.copytree(self.images / "unpacked", self.state / "images", symlinks=True)

    def start_first_gateway(self):
        self.new_machine()
        write_files(self.state, {"workloads/site/secrets/database": b"made-up"})
        subprocess.run(["sync", "--file-system", self.state], check=True)
        self.start_gateway("--image", self.images / "migrate.tar")

    def start_gateway(self, *options):
        self.port = free_port()
        words = ["workload", "run", "site", "--dir", self.trustee.dir, "--as", GATEWAY, "--machine", self.machine, "--state", self.state,
                 "--publish", f"web=127.0.0.1:{self.port}", "--stop-timeout", 2, *options]
        self.services["gateway"] = Service(self.logs / f"gateway-{self.machine}.log", words, (0,), self.on_gateway_line, self.clock.real_environment)

    def keep_output(self):
        for name in ("output.log", "volumes/mirror/status.json", "volumes/mirror/state.db", "volumes/mirror/state.db-wal"):
            with contextlib.suppress(OSError):
                shutil.copy(self.state / "workloads/site" / name, self.logs / f"{self.machine}-{os.path.basename(name)}")

    def shut_down(self):
        if "gateway" in self.services:
            self.keep_output()
            (self.logs / "status.json").write_bytes(self.call("GET", "/v1/status").body)
        for service in reversed(self.services.values()):
            service.stop()

    def call(self, method, path, profile=None):
        trustee = self.trustee
        client = self.clients.setdefault((threading.get_ident(), trustee.name, profile), trustee.client(profile or trustee.name))
        return request(client, method, path, retry=True)

    def get(self, path, profile=None):
        answer = self.call("GET", path, profile)
        assert answer.status == 200, answer.body
        return answer.json()

    def visit(self, *path):
        return request(Client(f"http://127.0.0.1:{self.port}", None), "POST", "/" + "/".join(path), retry=False)

    def cli(self, *words, **options):
        return self.trustee.cli(*words, **{"profile": self.trustee.name, **options})

    def order(self, *words):
        return run(*words, "--key", self.folder / "treasury.key", "--dir", self.trustee.dir)

    def snapshots(self):
        """The good ones, newest first."""
        good = [each for each in self.get("/v1/workloads/site/snapshots")["snapshots"] if not each["marked"]]
        self.seen_snapshots |= {each["snapshot"]: datetime.datetime.fromisoformat(each["at"]).timestamp() for each in good}
        return good

    def query(self, sql):
        """As the trustee would, in the first database."""
        words = ["workload", "exec", "site", "db", "--state", self.state, "--dir", self.trustee.dir, "--as", self.trustee.name]
        client = mariadb_cluster.SQL_COMMAND if mariadb_cluster.IS_CHOSEN else ["psql", "-XqAt", "-h", "127.0.0.1", "-U", "postgres", "-c"]
        return run(*words, "--", *client, sql).stdout

    def signed_entries(self):
        answer = self.call("GET", "/log/checkpoint")
        assert answer.status == 200, answer.body
        return int(answer.body.splitlines()[1])

    def mirror_status(self):
        return json.loads((self.state / "workloads/site/volumes/mirror/status.json").read_text())
