"""The packaged unit under a real systemd, from installing to removing, with a sealed module run by it."""
import json
import os
import shutil

import pytest

from systemd_machine import WORK, Machine, wait_for
from test_package import BUILD, ROOT, package, sh  # noqa: F401

LAYERS = ("user namespace", "mount namespace", "network namespace", "PID namespace", "IPC namespace", "no privileges",
          "Landlock", "seccomp", "no descriptors", "memory limit", "no core files", "death with the trustee")


@pytest.fixture
def machine(tmp_path):
    if os.geteuid() != 0 or not shutil.which("systemd-nspawn") or sh("unshare", "--mount", "true", check=False).returncode != 0:
        pytest.skip("wants root and systemd-nspawn, and the right to mount")
    with Machine(tmp_path) as one:
        yield one


def release(machine, folder, name, number, wasm):
    """Submitted by the operator, shown to the overseer, signed by all three."""
    file, mine, shown = f"{folder}/{wasm}", f"{folder}/{name}-{number}.statement", f"{folder}/{name}-{number}.shown"
    machine.holdfast("module", "commit-source", f"{folder}/source", "--module", file, "--name", name, "--number", number,
                     "--builder", "the operator", "--compiler", "clang",
                     "-o", mine)
    machine.holdfast("module", "sign", mine, "--key", f"{folder}/bytedance.key")
    machine.holdfast("module", "submit", mine, file, "--as", "bytedance")
    digest = sh("sha256sum", BUILD / "bin/modules" / wasm).stdout.split()[0]
    machine.holdfast("module", "show", digest, "--as", "treasury", "-o", shown)
    for party in ("oracle", "treasury"):
        machine.holdfast("module", "sign", shown, "--key", f"{folder}/{party}.key")
    machine.holdfast("module", "release", shown, "--as", "bytedance")


def serving(machine, but=None):
    """The pid of a server that answers, which is not `but`."""
    def pid():
        ready = machine.path(f"{WORK}/ready.json")
        told = json.loads(ready.read_text() or "{}") if ready.exists() else {}
        return told.get("pid") if told.get("pid") not in (None, but) else None
    return wait_for(pid, "the server")


def adopt(machine, folder):
    text = (ROOT / "examples/shortvideo/agreement.yaml.in").read_text()
    text = text.replace("@log.vkey@", machine.path(f"{WORK}/keys/log.vkey").read_text().strip())
    keys = []
    for party in ("bytedance", "oracle", "treasury"):
        key = machine.holdfast("key", "new", party, "-o", f"{folder}/{party}.key").stdout.strip()
        text = text.replace(f"@{party}.vkey@", key)
        keys.append(key)
    machine.path(f"{folder}/agreement.yaml").write_text(text + "escrow: {keyholders: [trustee, overseer], threshold: 2}\n")
    source = f"{folder}/agreement.yaml"
    for party in ("bytedance", "oracle", "treasury"):
        machine.holdfast("agreement", "sign", source, "--key", f"{folder}/{party}.key", "-o", f"{folder}/agreement.signed")
        source = f"{folder}/agreement.signed"
    machine.holdfast("agreement", "adopt", source, "--as", "oracle")
    return keys


def check_backups(machine):
    """What vanishes with the service is refused. Tables are linked only on the store's own mount, as the manual says."""
    machine("ln", "-s", "/var/tmp", "/backup/link")
    for place in ("/tmp", "/var/tmp", "/dev/shm", "/run/holdfast", "/backup/link"):
        refused = machine.holdfast("backup", f"{place}/b", "--keys", f"{place}/k", "--as", "oracle", check=False)
        assert refused.returncode == 2 and "storage.backup.temporary" in refused.stderr, (place, refused.stderr)
    for place, is_linked in (("/backup", False), (WORK, True)):
        machine.holdfast("backup", f"{place}/b", "--keys", f"{place}/k", "--as", "oracle")
        copies, own = (list(machine.path(f"{folder}/records").glob("*.sst")) for folder in (f"{place}/b", f"{WORK}/data"))
        assert copies and any(copy.samefile(table) for copy in copies for table in own) == is_linked


def check_witness(machine):
    folder = "/var/lib/holdfast-witness"
    machine("install", "-d", "-o", "holdfast", "-g", "holdfast", folder)
    machine("runuser", "-u", "holdfast", "--", "holdfast", "key", "new", "w.example/w", "-o", f"{folder}/witness.key")
    machine("install", "-o", "holdfast", f"{WORK}/keys/log.vkey", f"{folder}/logs")
    machine("systemctl", "start", "holdfast-witness")
    assert machine("curl", "-sf", "http://127.0.0.1:8470/witness.vkey").stdout.startswith("w.example/w+")


def install_profile(machine, folder, party):
    for name in ("tls/ca.crt", f"clients/{party}.crt", f"clients/{party}.key"):
        machine("install", "-D", "-m", "600", f"{WORK}/{name}", f"{folder}/profile/{name}")
    machine.path(f"{folder}/profile/profile.json").write_text(json.dumps({"name": party, "server": "https://127.0.0.1:8443"}))


def check_escrow(machine):
    """The service fetches only the log until the backup is a day old."""
    folder = "/var/lib/holdfast-escrow"
    assert machine("systemctl", "is-enabled", "holdfast-escrow.timer", check=False).stdout.strip() == "disabled"
    install_profile(machine, folder, "treasury")
    machine("install", "-d", f"{folder}/profile/signing")
    machine("chown", "-R", "holdfast:", folder)

    def fetch():
        machine("systemctl", "start", "holdfast-escrow")
        return json.loads(machine("holdfast", "escrow", "check", f"{folder}/copy", "--json").stdout)

    first = fetch()
    machine.holdfast("get", "account", "p1", "--as", "app-us")
    second = fetch()
    assert second["backup"] == first["backup"] and second["entries"] > first["entries"]
    machine("touch", "-d", "25 hours ago", f"{folder}/copy/manifest")
    assert fetch()["backup"] > first["backup"]
    machine("systemctl", "enable", "--now", "holdfast-escrow.timer")


def check_watch(machine, keys):
    """The unit's restrictions leave it the network, its state and a program to run."""
    folder = "/var/lib/holdfast-watch"
    install_profile(machine, folder, "treasury")
    machine.path(f"{folder}/hook").write_text("#!/bin/sh\ncat >> told\n")
    machine.path(f"{folder}/hook").chmod(0o755)
    machine("chown", "-R", "holdfast:", folder)
    parties = " ".join(f"--party {key}" for key in keys)
    machine.path("/etc/default/holdfast-watch").write_text(f"OPTIONS=https://127.0.0.1:8443/log {parties} --as treasury --run hook --gather 0s\n")
    machine("systemctl", "start", "holdfast-watch")
    wait_for(lambda: "release.new" in machine("cat", f"{folder}/told", check=False).stdout, "the watcher's message")
    assert machine("runuser", "-u", "nobody", "--", "cat", f"{folder}/state", check=False).returncode != 0
    wait_for(lambda: "rounds_total" in machine("runuser", "-u", "nobody", "--", "cat", f"{folder}/metrics.prom", check=False).stdout, "its metrics")


def check_mirror(machine):
    """This machine has no database, so the mirror gets as far as reporting that."""
    folder = "/var/lib/holdfast-mirror"
    install_profile(machine, folder, "app-us")
    machine.path(f"{folder}/mirror.yaml").write_text("mirror: 1\nsource: postgres://app@127.0.0.1:1/shop\n"
                                                     "collections: {profile: {table: users, subject: t.id, people: {erase: by hand}}}\n")
    machine("chown", "-R", "holdfast:", folder)
    machine("systemctl", "start", "holdfast-mirror")
    wait_for(lambda: "Connection refused" in machine("holdfast", "mirror", "status", f"{folder}/mirror.yaml", check=False).stdout, "its status")
    assert "holdfast_mirror_pauses" in machine("runuser", "-u", "nobody", "--", "cat", f"{folder}/mirror.state/metrics.prom").stdout
    assert machine("runuser", "-u", "nobody", "--", "cat", f"{folder}/mirror.state/state.db", check=False).returncode != 0


def test_it_serves_and_jails_modules_and_comes_back(machine, package):  # noqa: F811
    folder = "/root/parties"
    machine.path(f"{folder}/source").mkdir(parents=True)
    shutil.copy(package, machine.path(f"{folder}/holdfast.deb"))
    for wasm in ("trainer.wasm", "ranker.wasm", "hostile-spin.wasm"):
        shutil.copy(BUILD / "bin/modules" / wasm, machine.path(f"{folder}/{wasm}"))
    machine.path(f"{folder}/source/main.cc").write_text("int main() {}\n")
    machine("dpkg", "-i", f"{folder}/holdfast.deb")
    machine("systemctl", "start", "holdfast")  # nothing to serve yet, which is no failure
    assert machine("systemctl", "is-failed", "holdfast", check=False).stdout.strip() != "failed"

    machine("runuser", "-u", "holdfast", "--", "holdfast", "init", WORK, "--trustee", "oracle", "--party", "app-us",
            "--party", "bytedance", "--party", "treasury")
    with open(machine.path(f"{WORK}/holdfast.yaml"), "a") as config:
        config.write("sealed: {run: 3s}\n")  # A run's time is real time, and the machine may be busy.
    machine("install", "-d", "-o", "holdfast", "/backup")
    drop_in = machine.path("/etc/systemd/system/holdfast.service.d/override.conf")
    drop_in.parent.mkdir()
    drop_in.write_text("[Service]\nReadWritePaths=/backup\nRuntimeDirectory=holdfast\n")
    machine("systemctl", "daemon-reload")
    machine("systemctl", "enable", "--now", "holdfast")
    assert machine.path(f"{WORK}/ready.json").exists(), "systemctl returns once the server is ready"
    first = serving(machine)
    assert machine("systemctl", "is-active", "holdfast").stdout.strip() == "active"
    checks = {each["check"]: each for each in json.loads(
        machine("runuser", "-u", "holdfast", "--", "holdfast", "doctor", "--dir", WORK, "--json", check=False).stdout)["checks"]}
    assert checks["server"]["grade"] == "ok", checks
    for layer in LAYERS:
        assert layer in checks["sealed modules"]["found"], checks["sealed modules"]

    keys = adopt(machine, folder)
    machine.path(f"{folder}/people.csv").write_text("subject,name,language\np1,Ana,en\n")
    machine.path(f"{folder}/views.csv").write_text(
        "subject,event,video,watched,at\n" + "".join(f"p1,e{i},v{i % 9},30s,2026-11-20T10:00:00Z\n" for i in range(40)))
    machine.holdfast("import", "profile", f"{folder}/people.csv", "--as", "app-us")
    machine.holdfast("import", "views", f"{folder}/views.csv", "--as", "app-us")
    release(machine, folder, "feed-trainer", 1, "trainer.wasm")
    release(machine, folder, "feed-ranker", 1, "ranker.wasm")
    machine.holdfast("job", "start", "train", "--as", "oracle", "--wait")
    assert "feed" in json.loads(machine.holdfast("get", "feed", "p1", "--as", "app-us").stdout)
    release(machine, folder, "feed-ranker", 2, "hostile-spin.wasm")
    contained = machine.holdfast("get", "feed", "p1", "--as", "app-us", check=False)
    assert contained.returncode != 0 and "sealed.run.time" in contained.stderr

    check_backups(machine)

    machine("systemctl", "kill", "-s", "KILL", "holdfast")
    second = serving(machine, but=first)
    assert json.loads(machine.holdfast("get", "account", "p1", "--as", "app-us").stdout)["profile"]["name"] == "Ana"
    machine("systemctl", "reload", "holdfast")
    machine("systemctl", "restart", "holdfast")
    machine("systemctl", "reload", "holdfast")
    third = serving(machine, but=second)
    assert machine("systemctl", "show", "-P", "MainPID", "holdfast").stdout.strip() == str(third)
    check_witness(machine)
    check_watch(machine, keys)
    check_mirror(machine)
    check_escrow(machine)
    assert '"evidence_url"' in machine("journalctl", "-u", "holdfast", "-o", "cat", "--no-pager").stdout
    assert machine("systemctl", "is-enabled", "holdfast-backup.timer", check=False).stdout.strip() == "disabled"
    machine("systemctl", "enable", "--now", "holdfast-backup.timer")
    machine("dpkg", "-r", "holdfast")
    assert "active" not in machine("systemctl", "is-active", "holdfast", "holdfast-backup.timer", "holdfast-escrow.timer", check=False).stdout.split()
    assert machine.path(f"{WORK}/keys/root.keys").exists()
