"""The commands with which the parties approve a workload and the trustee runs it. The demo and the benchmark share them."""
import contextlib
import http.client
import json
import os
import pathlib
import secrets
import shlex
import subprocess
import time
from collections.abc import Callable
from typing import Any, TypeVar

OPERATOR, TRUSTEE, OVERSEER = "bytedance", "oracle", "treasury"
WAIT_SECONDS = 300
T = TypeVar("T")
Word = str | pathlib.Path


def wait_for(condition: Callable[[], T | None], what: str) -> T:
    deadline = time.monotonic() + WAIT_SECONDS
    while not (found := condition()):
        if time.monotonic() > deadline:
            raise SystemExit(f"timed out waiting for {what}")
        time.sleep(0.2)
    return found


def responds(port: int, path: str) -> bool:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=WAIT_SECONDS)
    try:
        connection.request("GET", path)
        return connection.getresponse().status == 200
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


def write_site_secrets(folder: pathlib.Path) -> str:
    """Creates the site's passwords and key, and returns the administrator's password."""
    folder.mkdir(mode=0o700, parents=True)
    for name in ("secret-key", "admin-password", "database-password", "mirror-password"):
        (folder / name).write_text(secrets.token_urlsafe(40 if name == "secret-key" else 12))
    (folder / "mirror.pgpass").write_text(f"*:*:*:mirror:{(folder / 'mirror-password').read_text()}\n")
    return (folder / "admin-password").read_text()


def stop_process(process: subprocess.Popen[Any]) -> None:
    process.terminate()
    try:
        process.wait(WAIT_SECONDS)
    finally:
        process.kill()


class Deployment:
    """A running Holdfast whose parties' keys are all on this machine. Commands run in `folder`, so their paths can be relative to it."""

    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, keys: str, shows_commands: bool = False) -> None:
        self.binary, self.folder, self.keys, self.shows_commands = binary, folder, keys, shows_commands
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_")} | {"HOLDFAST_DIR": "hf"}

    def show(self, words: tuple[Word, ...], suffix: str = "") -> None:
        if self.shows_commands:
            print(f"$ holdfast {shlex.join(map(str, words))}{suffix}", flush=True)

    def holdfast(self, *words: Word, shows: str = "all", exit_code: int = 0) -> str:
        """Runs a command that must end with `exit_code`. `shows` is "all", "last" for only the last line of its output, or "nothing"."""
        if shows != "nothing":
            self.show(words)
        done = subprocess.run([self.binary, *words], cwd=self.folder, env=self.environment, capture_output=True, text=True, timeout=WAIT_SECONDS)
        if done.returncode != exit_code:
            raise SystemExit(f"holdfast {shlex.join(map(str, words))}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
        if self.shows_commands and shows != "nothing":
            print(done.stdout.rstrip().rpartition("\n")[2] if shows == "last" else done.stdout.rstrip(), flush=True)
        return done.stdout

    def key(self, party: str) -> str:
        return os.path.join(self.keys, f"{party}.key")

    def serve(self, port: int, cleanup: contextlib.ExitStack) -> None:
        """Starts `holdfast dev` with the folder's agreement.yaml."""
        words = ("dev", "agreement.yaml", "--keep", "hf", "--listen", f"127.0.0.1:{port}", "--json")
        self.show(words, " &")
        with open(self.folder / "server.log", "wb") as log:
            self.server = cleanup.enter_context(subprocess.Popen([self.binary, *words], cwd=self.folder, env=self.environment,
                                                                 stdout=subprocess.PIPE, stderr=log, start_new_session=True))
        cleanup.callback(stop_process, self.server)
        assert self.server.stdout
        self.started = json.loads(self.server.stdout.readline() or "{}")
        if not self.started.get("ok"):
            raise SystemExit(f"Holdfast did not start: {self.started}\n{(self.folder / 'server.log').read_text()}")

    def verify(self) -> str:
        return self.holdfast(*(word.removeprefix(f"{self.folder}/") for word in shlex.split(self.started["verify"])[1:]))

    def submit(self, name: str, file: Word, shows_changes: bool = False) -> str:
        """The operator submits a release, and the overseer views it. Returns the statement's file."""
        statement = pathlib.Path(file).stem + ".statement"
        self.holdfast("workload", "submit", file, "--sign-with", self.key(OPERATOR), "--as", OPERATOR, "-o", statement)
        self.holdfast("workload", "show", name, "--as", OVERSEER, "-o", statement, shows="all" if shows_changes else "last")
        return statement

    def approve(self, statement: str, *options: str, signers: tuple[str, ...] = (TRUSTEE,)) -> None:
        for party in signers:
            self.holdfast("workload", "sign", statement, "--key", self.key(party), shows="last")
        self.holdfast("workload", "release", statement, "--as", OPERATOR, *options)

    def release(self, name: str, file: Word) -> None:
        self.approve(self.submit(name, file), signers=(TRUSTEE, OVERSEER))

    def start(self, name: str, party: str, *options: Word, suffix: str = "", launcher: tuple[str, ...] = ()) -> subprocess.Popen[bytes]:
        """Starts `workload run`, whose messages go to NAME.log. It has its own session, so Ctrl-C does not reach it before its server.

        A second instance needs a `suffix` for its names. `launcher` is a command that executes its arguments.
        """
        if not list(self.folder.glob(f"*/clients/gateway-{party}.crt")):  # `holdfast dev` issues it by itself.
            self.holdfast("key", "certificate", "--gateway", party, shows="last")
        words = ("workload", "run", name, "--as", f"gateway-{party}", "--state", f"state{suffix}", "--machine", f"demo{suffix}", *options)
        self.show(words, " &")
        with open(self.folder / f"{name}{suffix}.log", "wb") as log:
            return subprocess.Popen([*launcher, self.binary, *words], cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL,
                                    stdout=log, stderr=log, start_new_session=True)

    def wait_while_running(self, name: str, process: subprocess.Popen[bytes], condition: Callable[[], T | None], what: str) -> T:
        """Like wait_for, but fails at once if `workload run` or one of its containers exits."""
        def check() -> T | None:
            messages = (self.folder / f"{name}.log").read_text()
            if process.poll() is not None:
                raise SystemExit(f"'workload run {name}' exited with code {process.returncode}:\n{messages}")
            if "exited and will be restarted" in messages:
                raise SystemExit(messages + self.holdfast("workload", "logs", name, "--state", "state", "--as", TRUSTEE, shows="nothing"))
            return condition()
        return wait_for(check, what)

    def status(self, name: str) -> Any:
        """What the overseer sees of a workload."""
        listed = json.loads(self.holdfast("workload", "list", "--as", OVERSEER, "--json", shows="nothing"))
        return next(each for each in listed["workloads"] if each["workload"] == name)

    def blocked(self, name: str) -> set[str]:
        return {each["attempt"] for each in self.status(name)["activity"]["blocked"]}

    def order(self, verb: str, party: str) -> None:
        self.holdfast(verb, party, "--key", self.key(OVERSEER))
