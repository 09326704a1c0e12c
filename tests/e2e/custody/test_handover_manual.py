"""Runs the commands of "Planned handover" in docs/operate/succession.md as they are written."""
import pathlib
import re
import shlex

from custody.people import outcome
from custody.rig import Incumbent, Successor
from enrolling import invite, turn_on_enrolment
from holdfast import free_port, run

MANUAL = pathlib.Path(__file__).resolve().parents[3] / "docs/operate/succession.md"


def steps():
    """Pairs of who runs a command, and the command."""
    block = re.search(r"## Planned handover.*?```sh\n(.*?)```", MANUAL.read_text(), re.S)[1]
    return [line.split("$ ", 1) for line in block.replace("\\\n", "").splitlines()]


def test_a_handover_takes_eight_commands_and_no_edit(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Incumbent(tmp_path, ["notary"]) as old:
        turn_on_enrolment(old)
        old.start().deposit(old.client("app-us"), "ana")
        for party in ("bytedance", "treasury"):
            run("enrol", invite(old, party), "--dir", party, "--signing-key", f"{party}.key")
        run("enrol", invite(old, "app-us", "--no-signing-key"), "--dir", "app-us")
        for party in ("bytedance", "treasury", "app-us"):
            run("status", "--dir", party)
        new, address = Successor.__new__(Successor), f"127.0.0.1:{free_port()}"
        new.folder, new.dir, new.process = tmp_path, tmp_path / "newco", None
        # The parties send each other these files, and have other addresses. No unit runs the successor's folder.
        local = f"--listen {address} --evidence-listen off --console-listen off --acme off --witness notary={old.witnesses[0].url} --yes"
        places = {"--backups /mnt/backup": f"--backups none {local}", "https://old.example:8443": old.url, "new.example:8443": address,
                  "new.example": "127.0.0.1", "next.yaml": "newco/next.yaml", "old-ca.crt": f"{old.dir}/tls/ca.crt",
                  **{name: f"{old.dir}/clients/{name}" for name in ("newco.crt", "newco.key")}}
        assert len(steps()) == 8
        for who, command in steps():
            if command.startswith("apt "):
                continue
            for written, real in places.items():
                command = command.replace(written, real)
            monkeypatch.setenv("HOLDFAST_DIR", str(old.dir if who == "oracle" else tmp_path / who))
            if "--confirm" in command:
                old.others.append(new.launch())
                new.wait_for(new.is_ready)
                run("key", "rotate-root")
                run("backup", "--rotate")
            assert "warning" not in run(*shlex.split(command)[1:]).stderr, command
        run("invite", "app-us", "--no-signing-key", "-o", "app-us.invitation")
        run("enrol", "app-us.invitation", "--successor", "--dir", "app-us")
        run("get", "support", "ana", "--dir", "bytedance")  # This flow waits for the witness.
        assert "ana@example.org" in run("get", "account", "ana", "--dir", "app-us").stdout
        run("escrow", "fetch", "copy", "--dir", "treasury")
        assert outcome(old, "ana") == "handover.moved" and not (old.dir / "keys/root.keys").exists()
