"""Follows docs/move-in/guide.md as three parties.

It needs mount and network namespaces of its own, in which the page's paths, hosts and ports are used unchanged.
"""
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time

from holdfast import BINARY, HANG_SECONDS, ROOT
from https_rig import Certificates

PAGE = (ROOT / "docs/move-in/guide.md").read_text()
USERS = {"operator": 61002, "trustee": 0, "overseer": 61003}
FOLDERS = {"operator": pathlib.Path("/srv/operator/shop"), "trustee": pathlib.Path("/srv/shop"), "overseer": pathlib.Path("/srv/overseer")}
RIG = pathlib.Path("/srv/rig")
HOSTS = ("shop.example", "hf.example", "smtp.example")
#: These stand in for apt, systemd, an ACME server and Docker's engine. The mail relay is on loopback, which needs --allow-address.
STAND_INS = r"""
apt() { [[ $1 == install || $1 == satisfy ]]; }
certbot() { test "${*: -2:1}" = --deploy-hook; RENEWED_LINEAGE=/srv/rig/issued eval "${*: -1}"; }
docker() {
    case "$*" in
    "compose stop "*) ;;
    "compose exec -T db "*) "${@:5}" ;;
    "compose cp "*" -") tar -c -C "/srv/rig/former$(dirname "${3#*:}")" "$(basename "$3")" ;;
    *) false ;;
    esac
}
start_unit() {
    setsid env -i -C / PATH="$PATH" sh -c 'echo $$ >$0; exec "$@"' "/srv/rig/$1.pid" "${@:2}" </dev/null >>"/srv/rig/$1.log" 2>&1 &
    until [ -s "/srv/rig/$1.pid" ]; do sleep 0.05; done
}
stop_unit() {
    pid=$(cat "/srv/rig/$1.pid") && rm "/srv/rig/$1.pid" && kill "$pid" || return 0
    while grep -qs "^State:.[^Z]" "/proc/$pid/status"; do sleep 0.05; done
}
systemctl() {
    case "$*" in
    "mask nginx") ;;
    "reload holdfast") kill -HUP "$(cat /srv/rig/server.pid)" ;;
    "restart holdfast") stop_unit server; rm -f /var/lib/holdfast/ready.json; systemctl enable --now holdfast ;;
    "enable --now holdfast")
        start_unit server setpriv --reuid holdfast --regid 61001 --clear-groups holdfast serve --dir /var/lib/holdfast
        until [ -s /var/lib/holdfast/ready.json ]; do kill -0 $!; sleep 0.05; done ;;
    "enable --now holdfast-workload@"*)
        . "/etc/holdfast/workloads/${3#*@}.conf"
        start_unit gateway holdfast workload run "${3#*@}" $OPTIONS --allow-address 127.0.0.1 ;;
    *) false ;;
    esac
}
"""


def steps(number, page=PAGE):
    """(party, kind, text) for each command, edit and transfer of a numbered section."""
    section, parties = re.search(rf"^## {number}\. .*?(?=^## )", page, re.M | re.S)[0], []
    pattern = r"^\*\*([\w ]+):\*\*|^```(\w+)\n(.*?)^```$|^Send the trustee (`\S+`(?: and `\S+`)?)"
    for who, kind, block, sent in re.findall(pattern, section, re.M | re.S):
        parties = who.lower().split(" and ") if who else parties
        texts = block.replace("\\\n", "").splitlines() if kind == "sh" else re.split(r"(?m)^--- ", block)[1:] + re.findall(r"`(\S+)`", sent)
        yield from ((party, kind or "send", text) for party in parties for text in texts)


def apply_edit(folder, edit):
    """Each line of context must be in the file, in that order. Comments there are ignored."""
    name, *changes = edit.splitlines()
    path = folder / name
    lines, at, added = path.read_text().splitlines() if path.exists() else [], None, []
    for change in changes:
        if change[0] == "+":
            added.append(change[1:])
        elif change != "@@":
            bare = [line.partition("  #")[0].rstrip() for line in lines]
            assert change[1:] in bare[at:], f"{name} lacks {change!r}:\n{path.read_text()}"
            at = bare.index(change[1:], at or 0)
            line = lines.pop(at)
            added += [line] if change[0] == " " else []
        if at is not None:
            lines[at:at], at, added = added, at + len(added), []
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("\n".join(lines + added) + "\n")


def isolate(folder):
    """Gives this process its own /etc, /srv and /var/lib, in which the package seems to be installed."""
    for kind in ("mnt", "net"):
        assert os.readlink(f"/proc/self/ns/{kind}") != os.readlink(f"/proc/{os.getppid()}/ns/{kind}"), "run this under unshare"
    subprocess.run(["bash", "-ec", f"""
        mkdir -p etc work lib srv/rig/bin srv/rig/issued
        cp "$0" $(command -v docker-compose) srv/rig/bin
        mount -t overlay -o lowerdir=/etc,upperdir=etc,workdir=work overlay /etc
        mount --bind lib /var/lib
        mount --bind srv /srv
        ln -s "$(mktemp -dp /var/lib)" /var/lib/holdfast-workloads  # Control groups are named after the real path.
        ip link set lo up
        rm -rf /etc/hosts /etc/holdfast
        echo 127.0.0.1 localhost shop.localhost {' '.join(HOSTS)} >/etc/hosts
        sed -i -e /^holdfast:/d -e '1a holdfast:x:61001:61001::/var/lib/holdfast:/bin/false' /etc/passwd
        install -d -o holdfast -m 700 /var/lib/holdfast""", BINARY], cwd=folder, check=True)
    certificates = Certificates(RIG / "issued")
    certificates.issue(*HOSTS)
    for source, target in ((certificates.ca, "/etc/ssl/certs/ca-certificates.crt"), (certificates.cert, RIG / "relay.crt"),
                           (certificates.key, RIG / "relay.key")):
        shutil.copy(source, target)
    return certificates


class Terminal:
    """One command of a party. Its output is in a file."""

    def __init__(self, party, command, environment, typed):
        user, folder = USERS[party], FOLDERS[party]
        environment = {"HOME": f"/srv/{party}", **environment}
        if command.startswith("sudo "):
            command, user, environment = command[5:], 0, {"HOME": str(RIG), "TMPDIR": str(RIG), "SUDO_UID": str(user), "SUDO_GID": str(user)}
        self.log = RIG / f"{len(list(RIG.glob('*.log'))):03}.log"
        self.log.write_text(f"{party}$ {command}\n")
        self.keyboard, terminal = os.openpty()
        os.write(self.keyboard, typed.encode())
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(["bash", "-ec", STAND_INS + re.sub("^holdfast", "exec holdfast", command)], cwd=folder, user=user,
                                            group=user, extra_groups=[], env={"PATH": f"{RIG}/bin:/usr/sbin:/usr/bin", **environment},
                                            stdin=terminal, stdout=log, stderr=log, start_new_session=True)
        os.close(terminal)

    def says(self, pattern):
        deadline = time.monotonic() + HANG_SECONDS
        while not (found := re.search(pattern, text := self.log.read_text())):
            assert self.process.poll() is None and time.monotonic() < deadline and "\nerror: " not in text, self.log.read_text()
            time.sleep(0.1)
        return found

    def finish(self):
        assert self.process.wait(HANG_SECONDS) == 0, self.log.read_text()
        return self.log.read_text()

    def interrupt(self):
        os.killpg(self.process.pid, signal.SIGINT)
        return self.finish()


class Reader:
    def __init__(self):
        self.environments, self.terminals = {party: {} for party in USERS}, []

    def start(self, party, command, typed="yes\n"):
        self.terminals.append(Terminal(party, command, self.environments[party], typed))
        return self.terminals[-1]

    def run(self, party, command, **options):
        return self.start(party, command, **options).finish()

    def enrol(self):
        """Steps 1 to 3 of the production setup, under the guide's names."""
        for party, folder in FOLDERS.items():
            folder.mkdir(parents=True, exist_ok=True)
            subprocess.run(["chown", "-R", f"{USERS[party]}:{USERS[party]}", pathlib.Path(*folder.parts[:3])], check=True)
        page = (ROOT / "docs/operate/production.md").read_text().replace("keeper", "custodian").replace("acme", "company")
        for party, block in zip(("trustee", "operator", "overseer"), re.findall(r"^```sh\n(.*?)^```$", page, re.M | re.S)):
            for name in re.findall(r"\w+\.invitation", block):
                shutil.chown(shutil.copy(f"/var/lib/holdfast/invitations/{name}", FOLDERS[party]), USERS[party])
            self.run(party, block)

    def take(self, party, kind, text):
        """Returns a command's output."""
        if kind == "diff":
            apply_edit(FOLDERS[party], text)
        elif kind == "send":
            subprocess.run(["cp", "-ru", FOLDERS[party] / text, FOLDERS["trustee"]], check=True)
        elif text.startswith("export "):
            self.environments[party].update([text.split()[1].split("=")])
        else:
            return self.run(party, text)

    def close(self):
        for each in self.terminals:
            each.process.terminate()
            each.process.wait(HANG_SECONDS)
        self.run("trustee", "stop_unit gateway; stop_unit server")
