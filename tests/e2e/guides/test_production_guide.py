"""docs/operate/production.md as it is written, under three Unix users that share no folder."""
import os
import pathlib
import pty
import re
import shutil
import subprocess
import sys
import tempfile

import pytest

from holdfast import BINARY, HANG_SECONDS, ROOT, free_port

sys.path.insert(0, str(ROOT / "tests/node"))
import tools  # noqa: E402

PAGE = (ROOT / "docs/operate/production.md").read_text().partition("\n## Enrolment\n")[0]
USERS = {"Trustee": 61001, "Operator": 61002, "Overseer": 61003}
FINGERPRINT = r"((?:[0-9a-f]{4} ){7}[0-9a-f]{4})"
#: No unit runs a directory in the trustee's home, so `init` prints this for the user. tests/packaging tests the unit itself.
SERVE = """
holdfast serve --json < /dev/null > server.log 2>&1 &
echo $! > server.pid
until [ -s holdfast/ready.json ]; do kill -0 $!; sleep 0.05; done
"""


def steps():
    """(role, command), in the page's order."""
    for role, section in re.findall(r"^## \d+\. (\w+):(.*?)(?=^## )", PAGE, re.M | re.S):
        for block in re.findall(r"^```sh\n(.*?)^```$", section, re.M | re.S):
            yield from ((role, command) for command in block.replace("\\\n", "").splitlines())


class Machines:
    """A home of mode 0700 for each user. Only `deliver` moves a file from one to another."""

    def __init__(self, folder):
        self.folder, self.port = folder, free_port()
        folder.chmod(0o755)
        shutil.copy(BINARY, folder / "holdfast")
        for role, user in USERS.items():
            (folder / role).mkdir(mode=0o700)
            os.chown(folder / role, user, user)
        self.work = folder / "Trustee/holdfast"

    def deliver(self, role, name, text):
        path = self.folder / role / name
        path.write_text(text)
        os.chown(path, USERS[role], USERS[role])

    def localised(self, command):
        """The server gets a directory in the trustee's home, and free ports on loopback."""
        local = f"--host localhost --listen 127.0.0.1:{self.port} --evidence-listen 127.0.0.1:0 --console-listen off --acme off --backups none"
        return command.replace("--host hf.example --backups /mnt/backup", local)

    def run(self, role, command):
        """On a terminal, at which the user types "yes" when asked."""
        keyboard, terminal = pty.openpty()
        try:
            os.write(keyboard, b"yes\n" if "--sign" in command or " init " in command else b"")
            home, user = self.folder / role, USERS[role]
            own = {"HOLDFAST_DIR": str(self.work)} if role == "Trustee" else {}
            return subprocess.run(["bash", "-ec", self.localised(command)], cwd=home, user=user, group=user, extra_groups=[],
                                  env={"HOME": str(home), "PATH": f"{self.folder}:/usr/bin:/bin"} | own, stdin=terminal, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True, timeout=HANG_SECONDS)
        finally:
            os.close(keyboard)
            os.close(terminal)


@pytest.fixture
def machines():
    if os.geteuid() != 0:
        pytest.skip("not root")
    # Other users cannot enter pytest's own directories, and /dev/shm may forbid programs.
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        made = Machines(pathlib.Path(folder))
        yield made
        made.run("Trustee", 'pid=$(cat server.pid); kill "$pid"; while grep -qs "^State:.[^Z]" "/proc/$pid/status"; do sleep 0.05; done')


def read_with_each_client(machines):
    """Returns what the page's programs print for the operator: with the default profile, and with its folder named."""
    package = machines.folder / "node_modules/holdfast"
    shutil.copytree(ROOT / "sdk/typescript", package / "sdk/typescript")
    for name in ("package.json", "package-lock.json"):
        shutil.copy(ROOT / name, package)
    tools.npm("ci", "--ignore-scripts", folder=package)
    tools.npm("exec", "--", "tsc", "-p", "sdk/typescript", "--noCheck", "--declaration", "false", folder=package)  # tests/sdk checks the types
    shutil.copytree(ROOT / "sdk/python/src", machines.folder / "python")
    subprocess.run(["chmod", "-R", "a+rX", package.parent, machines.folder / "python"], check=True)
    printed = []
    for language, file, command, option in (("python", "read.py", f"PYTHONPATH=../python {sys.executable}", 'folder=".config/holdfast"'),
                                            ("js", "read.mjs", shutil.which("node"), '{ folder: ".config/holdfast" }')):
        program = re.search(rf"^```{language}\n(.*?)^```$", PAGE, re.M | re.S)[1]
        for home, text in (("$HOME", program), ("/nonexistent", program.replace("Holdfast()", f"Holdfast({option})"))):
            machines.deliver("Operator", file, text)
            printed.append(machines.run("Operator", f"HOME={home} LC_ALL=C.UTF-8 {command} {file}").stdout)
    return printed


def test_each_party_has_at_most_four_commands():
    counts = [sum(role == each for role, _ in steps()) for each in USERS]
    assert counts == [int(count) for count in re.findall(r"\| (\d) \|$", PAGE, re.M)] and max(counts) <= 4
    assert not [command for _, command in steps() if re.search(r"[;&|`]|\$\(", command)]


def test_three_users_get_to_a_verified_read(machines):
    people = re.search(r"^```csv\n(.*?)^```$", PAGE, re.M | re.S)[1]
    machines.deliver("Operator", "people.csv", people)
    own, printed = {}, {}
    for role, command in steps():
        done = machines.run(role, command)
        assert done.returncode == 0, f"{role}: {command}\n{done.stdout}"
        printed[command] = done.stdout
        if " init " in command:
            assert "holdfast serve --dir" in done.stdout and machines.run(role, SERVE).returncode == 0
            machines.deliver("Trustee", "people.csv", people.splitlines()[0] + "\n")
            for invited, name in (("Operator", "acme"), ("Overseer", "auditor")):
                machines.deliver(invited, f"{name}.invitation", (machines.work / f"invitations/{name}.invitation").read_text())
        if " init " in command or " enrol " in command:
            own[role] = re.search(FINGERPRINT, done.stdout)[1]
        if "--sign" in command:
            assert sorted(re.findall(FINGERPRINT, done.stdout)) == sorted(own.values()) and len(set(own.values())) == 3

    assert "Zoë Müller" in printed["holdfast get service 1"]
    verified = printed["holdfast verify --as auditor"]
    assert " 1 released," in verified and verified.splitlines()[-1].startswith("GOOD")
    for output in read_with_each_client(machines):
        assert "Zoë Müller" in output and output.split()[-1] == "released", output
    assert "Permission denied" in machines.run("Operator", "ls ../Trustee").stdout
    assert sorted(path.name for path in machines.work.glob("*/*.key") if path.parent.name in ("clients", "signing")) == [
        "keeper.key", "keeper.signing.key"]
