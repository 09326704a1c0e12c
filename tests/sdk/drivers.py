"""Starts driver.mjs or driver.py, and calls the client in it."""
import json
import os
import subprocess
import sys

HANG_SECONDS = 300


class Problem(Exception):
    """What the client threw, as the driver tells it."""

    def __init__(self, said):
        super().__init__(said)
        self.kind = said.pop("class")
        self.__dict__.update(said)


class Driver:
    """A process with one client in it. Options are named as Python's are, for both languages."""

    def __init__(self, language, command, environment):
        self.language = language
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment)

    def begin(self, call, *args, **options):
        self.process.stdin.write(json.dumps({"call": call, "args": args, "options": options or None}) + "\n")
        self.process.stdin.flush()

    def end(self):
        line = self.process.stdout.readline()
        assert line, f"the driver ended: {self.process.wait()}"
        said = json.loads(line)
        if "error" in said:
            raise Problem(said["error"])
        return said["ok"]

    def __getattr__(self, call):
        def called(*args, **options):
            self.begin(call, *args, **options)
            return self.end()
        return called

    def close(self):
        self.process.stdin.close()
        self.process.stdout.close()
        assert self.process.wait(timeout=HANG_SECONDS) == 0


def client_environment(installed, **environment):
    clean = {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_") and not name.lower().endswith("_proxy")}
    clean.pop("NODE_EXTRA_CA_CERTS", None)  # Reading these takes most of Node's start, and the tests bring their own.
    clean["XDG_CONFIG_HOME"] = str(installed)  # hides the developer's own profile
    return {**clean, "PYTHONPATH": str(installed / "python"), **environment}


def start_driver(language, installed, **environment):
    """`installed` has driver.mjs and driver.py, and the clients in node_modules/ and python/."""
    command = ["node", str(installed / "driver.mjs")] if language == "typescript" else [sys.executable, str(installed / "driver.py")]
    return Driver(language, command, client_environment(installed, **environment))
