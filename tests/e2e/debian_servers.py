"""Servers from Debian, on loopback. They are unpacked and not installed, because their packages would start them on public addresses."""
import contextlib
import os
import re
import socket
import subprocess
import time

from holdfast import HANG_SECONDS


def unpack(package, folder):
    """Unpacks a package, and the libraries that this machine lacks for it."""
    folder.mkdir()
    plan = subprocess.run(["apt-get", "install", "--simulate", "--no-install-recommends", package], capture_output=True, text=True, check=True)
    libraries = re.findall(r"(?m)^Inst (lib(?!js-)\S+)", plan.stdout)
    subprocess.run(["apt-get", "download", "-q", package, *libraries], cwd=folder, check=True)
    for archive in folder.glob("*.deb"):
        subprocess.run(["dpkg", "-x", archive, folder], check=True)
    return folder


@contextlib.contextmanager
def running(root, command, port):
    """Runs a program that `unpack` has put in `root`, from when it listens on `port`."""
    def listens():
        assert process.poll() is None, (root / "log").read_text()
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    env = dict(os.environ, LD_LIBRARY_PATH=":".join(str(path) for path in root.glob("usr/lib/*-linux-gnu*")))
    with open(root / "log", "wb") as log, subprocess.Popen(command, env=env, stdout=log, stderr=log) as process:
        try:
            deadline = time.monotonic() + HANG_SECONDS
            while not listens():
                assert time.monotonic() < deadline, (root / "log").read_text()
                time.sleep(0.05)
            yield
        finally:
            process.kill()
