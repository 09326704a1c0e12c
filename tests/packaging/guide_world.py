"""The machines, network and outside services of the guide's three parties.

It needs mount and network namespaces of its own, in which the guide's paths, hosts and ports are used unchanged. They have no route out.
"""
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import time

from acme_rig import Pebble
from https_rig import Certificates
from installations import SYSTEM
from systemd_machine import ENVIRONMENT, Machine, wait_for
from test_package import HANG_SECONDS, sh

#: The gateway connects only to addresses that look public.
NETWORK = "11.0.0"
OUTSIDE = f"{NETWORK}.1"


class Terminal:
    """One command, with a terminal of its own. `answers` maps a question's pattern to the reply, or to a function of the output."""

    def __init__(self, machine, command, answers, log):
        self.answers, self.log, self.text, self.answered = answers, log, "", 0
        self.heard_at = time.monotonic()
        self.keyboard, terminal = os.openpty()
        os.set_blocking(self.keyboard, False)
        self.process = subprocess.Popen(["nsenter", "--target", machine.first, "--all", "setsid", "--ctty", "--wait", "bash", "-ec", command],
                                        env=ENVIRONMENT | {"TERM": "dumb"}, stdin=terminal, stdout=terminal, stderr=terminal)
        os.close(terminal)

    def type(self, text):
        os.write(self.keyboard, text.encode())

    def read(self):
        with contextlib.suppress(OSError):
            while piece := os.read(self.keyboard, 1 << 16).decode(errors="replace").replace("\r", ""):
                self.text, self.heard_at = self.text + piece, time.monotonic()
                print(piece, end="", file=self.log, flush=True)
        last = self.text[max(self.answered, self.text.rfind("\n") + 1):]
        for question, reply in self.answers.items():
            if re.search(question + r".*[]:] $", last):
                self.answered = len(self.text)
                return self.type((reply(self.text) if callable(reply) else reply) + "\n")
        assert not re.search(r"[]:] $", last) or time.monotonic() < self.heard_at + 20, f"no answer to: {last}"

    def until(self, condition):
        deadline = time.monotonic() + 2 * HANG_SECONDS
        while True:
            has_ended = self.process.poll() is not None
            self.read()
            if found := condition():
                return found
            assert not has_ended and time.monotonic() < deadline, self.text[-6000:]
            time.sleep(0.05)

    def says(self, pattern):
        return self.until(lambda: re.search(pattern, self.text))

    def finish(self):
        self.until(lambda: self.process.returncode is not None)
        self.read()
        os.close(self.keyboard)
        assert self.process.returncode == 0, self.text[-6000:]
        return self.text


class World:
    def __init__(self, folder, cleanup):
        for kind in ("mnt", "net"):
            assert os.readlink(f"/proc/self/ns/{kind}") != os.readlink(f"/proc/{os.getppid()}/ns/{kind}"), "run this under unshare"
        self.folder, self.cleanup, self.machines, self.hosts = folder, cleanup, [], {}
        (folder / "hosts").touch()
        sh("bash", "-ec", f"""
            mount --bind hosts /etc/hosts; mount --mkdir -t tmpfs tmpfs /run/netns
            ip link set lo up; ip link add lan type bridge; ip address add {OUTSIDE}/24 dev lan; ip link set lan up""", cwd=folder)
        self.certificates = Certificates(folder)
        self.certificates.issue("acme.example", "smtp.example")
        self.write_hosts()
        self.pebble = cleanup.enter_context(Pebble(folder, self.certificates, "acme.example", OUTSIDE, 14000, 80))
        self.log = cleanup.enter_context(open(folder / "terminals.log", "w"))

    def write_hosts(self):
        text = f"127.0.0.1 localhost shop.localhost\n{OUTSIDE} acme.example smtp.example\n"
        text += "".join(f"{address} {name}\n" for name, address in self.hosts.items())
        (self.folder / "hosts").write_text(text)
        for machine in self.machines:
            machine.write("/etc/hosts", text)

    def point(self, name, machine):
        self.hosts[name] = machine.address
        self.pebble.point(name, machine.address)
        self.write_hosts()

    def disk(self, name):
        """The option that mounts another disk at /mnt/backup. It outlives its machine."""
        (self.folder / name).mkdir(exist_ok=True)
        return f"--bind={self.folder / name}:/mnt/backup"

    def boot(self, name, *options, is_outside=False):
        """A machine with the package's file. One that `is_outside` shares this process's network, and so its loopback."""
        (self.folder / name).mkdir()
        address = f"{NETWORK}.{len(list(self.folder.glob('*/boot.log'))) + 2}"
        if is_outside:
            sh("ip", "netns", "attach", name, os.getpid())
        else:
            sh("bash", "-ec", f"""
                ip netns add {name}; ip link add {name} master lan up type veth peer eth0 netns {name}
                ip -n {name} address add {address}/24 dev eth0; ip -n {name} link set eth0 up; ip -n {name} link set lo up""")
        options += (f"--hostname={name}", "--capability=CAP_NET_ADMIN", f"--network-namespace-path=/run/netns/{name}")
        machine = self.cleanup.enter_context(Machine(self.folder / name, SYSTEM, "multi-user.target", options))
        machine.name, machine.address, machine.home = name, address, "/root"
        self.machines.append(machine)
        self.write_hosts()
        shutil.copy(os.environ["DEB"], machine.path("/root/holdfast_0.8.0_amd64.deb"))
        machine.write("/etc/apt/apt.conf.d/test", 'APT::Get::Assume-Yes "true";\nAPT::Install-Recommends "false";\nDpkg::Use-Pty "0";\n')
        machine.write("/usr/local/share/ca-certificates/outside.crt", self.certificates.ca.read_text())
        machine("ln", "-s", "env", "/usr/bin/sudo")
        return machine

    def destroy(self, machine):
        machine.save_journal()
        self.machines.remove(machine)
        machine.power_off()
        sh("ip", "link", "delete", machine.name)

    def start(self, machine, command, answers):
        print(f"\n{time.strftime('%T')} {machine.name}$ {command}", file=self.log, flush=True)
        return Terminal(machine, f"cd {machine.home}; {command}", answers, self.log)

    @staticmethod
    def send(source, path, target, to=None):
        """What people pass on by other means."""
        wait_for(source.path(path).exists, path)
        sh("cp", "-r", source.path(path), target.path(to or f"{target.home}/{pathlib.Path(path).name}"))
