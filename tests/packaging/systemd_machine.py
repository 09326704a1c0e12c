"""A machine with its own systemd, which boot.sh starts."""
import os
import pathlib
import signal
import subprocess
import time

from test_package import HANG_SECONDS, sh

HERE = pathlib.Path(__file__).resolve().parent
WORK = "/var/lib/holdfast"
ENVIRONMENT = {"HOME": "/root", "LANG": "C.UTF-8", "PATH": "/usr/sbin:/usr/bin", "DEBIAN_FRONTEND": "noninteractive"}


def wait_for(condition, what):
    end, pause = time.monotonic() + HANG_SECONDS, 0.05
    while not (found := condition()):
        assert time.monotonic() < end, f"timed out waiting for {what}"
        time.sleep(pause := min(2 * pause, 1))
    return found


def children(pid):
    return sh("pgrep", "-P", pid, check=False).stdout.split()


class Machine:
    """Calling it runs a command in /root. Its journal is left in `folder`."""

    def __init__(self, folder, system="/", target="basic.target", options=("--private-network",)):
        self.folder, self.system, self.target, self.options, self.first = folder, system, target, options, None

    def __enter__(self):
        (self.folder / "disk").mkdir()
        with open(self.folder / "boot.log", "wb") as log:
            self.boot = subprocess.Popen(["unshare", "--mount", HERE / "boot.sh", self.folder / "disk", self.system, self.target, *self.options],
                                         stdout=log, stderr=log)
        try:
            self.await_boot()
        except BaseException:
            self.power_off()
            raise
        return self

    def __exit__(self, *_):
        try:
            self.save_journal()
        finally:
            self.power_off()

    def save_journal(self):
        if self.boot.poll() is None:
            (self.folder / "journal.log").write_text(self("journalctl", check=False).stdout)

    def first_processes(self):
        return [pid for nspawn in children(self.boot.pid) for pid in children(nspawn)]

    def await_boot(self):
        def new_systemd():
            assert self.boot.poll() is None, (self.folder / "boot.log").read_text()
            return [pid for pid in self.first_processes() if pid != self.first and sh("ps", "-o", "comm=", pid, check=False).stdout == "systemd\n"]
        (self.first,) = wait_for(new_systemd, "systemd")
        wait_for(lambda: self.succeeds("systemctl", "is-active", self.target), self.target)

    def reboot(self):
        self("systemctl", "reboot", check=False)  # The shutdown can end the command.
        self.await_boot()

    def power_off(self):
        for pid in self.first_processes():
            os.kill(int(pid), signal.SIGKILL)
        self.boot.wait(HANG_SECONDS)

    def leave_room(self, free_bytes):
        disk = os.statvfs(self.path("/"))
        size = (disk.f_blocks - disk.f_bfree) * disk.f_frsize + free_bytes
        sh("nsenter", "--target", self.boot.pid, "--mount", "mount", "-o", f"remount,size={size}", self.folder / "disk")

    def __call__(self, *command, **options):
        return sh("nsenter", "--target", self.first, "--all", "env", "--chdir=/root", *command, env=ENVIRONMENT, **options)

    def succeeds(self, *command):
        return self(*command, check=False).returncode == 0

    def shell(self, script, **options):
        return self("bash", "-exo", "pipefail", "-c", script, **options).stdout

    def holdfast(self, *command, **options):
        return self(f"HOLDFAST_DIR={WORK}", "holdfast", *command, **options)

    def show(self, unit, name):
        return self("systemctl", "show", "-P", name, unit).stdout.strip()

    def path(self, inside):
        return pathlib.Path(f"/proc/{self.first}/root{inside}")

    def write(self, inside, text):
        self.path(inside).parent.mkdir(parents=True, exist_ok=True)
        self.path(inside).write_text(text)
