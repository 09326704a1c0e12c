"""Profiles and services follow a planned handover by themselves, and only to the successor that the parties have signed."""
import contextlib
import hashlib
import json
import os
import shutil
import subprocess
import sys
import types
import urllib.error
import urllib.request

import pytest
import yaml

from custody.rig import Incumbent
from enrolling import invite, turn_on_enrolment
from holdfast import BINARY, HANG_SECONDS, ROOT, SIGNERS, free_port, run
from mirroring import SETTINGS, Shop, with_shop
from postgres import Postgres
from workload_rig import wait_until

FOLLOWED = "now calls its successor"


@pytest.fixture
def old(tmp_path):
    with Incumbent(tmp_path, edit=lambda text: text.replace("changes:\n", "changes:\n  suspend: {signed-by: overseer}\n")) as one:
        turn_on_enrolment(one)
        yield one.start()


def enrol(old, party, name=None, signs=True):
    profile = old.folder / (name or f"{party}-profile")
    if signs:
        run("enrol", invite(old, party), "--dir", profile, "--signing-key", old.folder / f"{party}.key")
    else:
        run("enrol", invite(old, party, "--no-signing-key"), "--dir", profile)
    return profile


def hand_over(old, *words):
    new = old.successor(parties=(), init=["--enrolment"])
    new.sign()
    new.take_over(*words)
    return new.start()


def set_console(server, listen, **settings):
    file = server.dir / "holdfast.yaml"
    file.write_text(yaml.safe_dump(yaml.safe_load(file.read_text()) | {"console": {"listen": listen, **settings}}))


def fetch(profile):
    return run("agreement", "fetch", "--dir", profile, check=False)


def server_of(profile):
    return json.loads((profile / "profile.json").read_text())["server"]


def edit_profile(profile, **members):
    (profile / "profile.json").write_text(json.dumps(json.loads((profile / "profile.json").read_text()) | members))


def test_commands_the_watcher_and_the_escrow_timer_follow(old, tmp_path):
    overseer, operator = enrol(old, "treasury"), enrol(old, "bytedance")
    watcher, timer, interrupted = (shutil.copytree(overseer, tmp_path / name) for name in ("watcher", "timer", "interrupted"))
    for profile in watcher, timer, interrupted:
        edit_profile(profile, **{"signing-key": "/absent"})
    edit_profile(operator, endorsement="")  # as an earlier release has enrolled it
    run("escrow", "fetch", tmp_path / "copy", "--dir", timer)
    said, parties = tmp_path / "watch.log", [f"--party={old.vkeys[each]}" for each in SIGNERS]
    with open(said, "w") as log, contextlib.ExitStack() as stack:
        watch = subprocess.Popen([BINARY, "watch", "--dir", watcher, "--as", "treasury", "--state", tmp_path / "state", "--interval", "1s",
                                  "--gather", "0s", *parties], stdout=log, stderr=log)
        stack.callback(watch.kill)
        wait_until(lambda: (tmp_path / "state/metrics.prom").exists(), said.read_text)
        new = hand_over(old)
        assert FOLLOWED in fetch(operator).stderr and fetch(operator).stderr == "" and "newco" in fetch(operator).stdout
        wait_until(lambda: "trustee.changed" in said.read_text(), said.read_text)
        watch.terminate()
        assert watch.wait(HANG_SECONDS) == 0 and server_of(watcher) == new.address
    new.take_over("--confirm")
    assert "\nGOOD" in run("verify", "--dir", overseer, "--as", "treasury", *parties).stdout
    assert FOLLOWED in run("escrow", "fetch", tmp_path / "copy", "--dir", timer).stderr
    former = hashlib.sha256(server_of(interrupted).encode()).hexdigest()[:16]
    shutil.copy(interrupted / "tls/ca.crt", interrupted / f"tls/former-{former}.crt")
    for name in "tls/ca.crt", "keys/log.vkey", "clients/treasury.crt":
        shutil.copy(overseer / name, interrupted / name)
    assert fetch(interrupted).returncode == 0 and (interrupted / "keys/log.vkey").read_text().strip() == new.log_key


def test_the_successor_certifies_nobody_on_the_old_trustees_word(old, tmp_path):
    overseer, revoked, suspended = enrol(old, "treasury"), enrol(old, "bytedance"), enrol(old, "agent")
    app, unsigned = enrol(old, "app-us", signs=False), enrol(old, "treasury", "unsigned", signs=False)
    edit_profile(unsigned, endorsement=json.loads((overseer / "profile.json").read_text())["endorsement"])
    old.cli("revoke", "bytedance", "--key", tmp_path / "treasury.key", profile="treasury")
    old.cli("suspend", "agent", "--key", tmp_path / "treasury.key", profile="treasury")
    new = hand_over(old, "--admit", "app-us")
    late = shutil.copytree(app, tmp_path / "late")
    run("key", "certificate", "--party", "app-us", "--dir", old.dir, "-o", tmp_path / "issued")
    shutil.copy(tmp_path / "issued.crt", late / "clients/app-us.crt")
    shutil.copy(tmp_path / "issued.key", late / "clients/app-us.tls.key")
    for profile, code in ((revoked, "certificate.revoked"), (suspended, "party.suspended"), (unsigned, "handover.unendorsed"),
                          (late, "handover.stranger")):
        done = fetch(profile)
        assert done.returncode != 0 and code in done.stderr and server_of(profile) != new.address, done.stderr
    environment = os.environ | {"PYTHONPATH": str(ROOT / "sdk/python/src"), "PATH": f"{os.path.dirname(BINARY)}:{os.environ['PATH']}"}
    program = "import holdfast, sys; holdfast.Holdfast(folder=sys.argv[1]).put('profile', 'ana', {'name': 'Ana'})"
    subprocess.run([sys.executable, "-B", "-c", program, app], env=environment, cwd=tmp_path, check=True)
    assert server_of(app) == new.address
    run("revoke", "app-us", "--key", tmp_path / "treasury.key", "--dir", overseer)
    assert "revoked" in fetch(app).stderr


def test_a_profile_stays_unless_the_signed_successor_has_announced_itself(old, tmp_path):
    profile = enrol(old, "treasury")
    unprepared = shutil.copytree(profile, tmp_path / "unprepared")
    (unprepared / "keys/agreement.signed").unlink()
    before, new = (profile / "tls/ca.crt").read_text(), hand_over(old)
    file = new.dir / "tls/successor.note"
    announced = file.read_text()
    for text, why in (announced.replace('"admitted":""', '"admitted":"agent"'), "did not sign"), ("", "has not finished"):
        file.write_text(text)
        assert why in fetch(profile).stderr and (profile / "tls/ca.crt").read_text() == before
    file.write_text(announced)
    assert "has not seen the agreement" in fetch(unprepared).stderr
    (unprepared / "keys/first-signers.vkeys").write_text(new.vkeys["newco"] + "\n")
    assert "not the one that this profile has signed" in fetch(unprepared).stderr
    (unprepared / "keys/first-signers.vkeys").write_text("".join(old.vkeys[each] + "\n" for each in SIGNERS))
    assert FOLLOWED in fetch(unprepared).stderr and FOLLOWED in fetch(profile).stderr


def test_a_receipts_address_leads_to_the_successors_console(tmp_path):
    with Incumbent(tmp_path) as old:
        set_console(old, f"127.0.0.1:{free_port()}")
        old.start().deposit(old.client("app-us"), "ana")
        path = "/v1/erasures/" + json.loads(old.cli("erase", "ana", "--yes", "--json").stdout)["token"]
        new = old.successor()
        set_console(new, "127.0.0.1:0", url="https://my-data.example/")
        new.sign()
        new.take_over()
        new.start().take_over("--confirm")
        with pytest.raises(urllib.error.HTTPError) as refused:
            urllib.request.build_opener(urllib.request.ProxyHandler({})).open(old.ready["console_url"] + path[1:])
        assert json.load(refused.value)["where"] == "https://my-data.example/"
        assert old.client().call("GET", path).json()["where"] == new.address and new.client().call("GET", path).status == 200


@pytest.mark.full
def test_a_running_mirror_follows_and_erases(tmp_path):
    old = Incumbent(tmp_path, edit=with_shop)
    old.adopt = lambda edit: Incumbent.adopt(old)  # Every version has the shop already.
    turn_on_enrolment(old)
    with Postgres(SETTINGS) as postgres, old, Shop(postgres, old) as shop:
        shop.server = types.SimpleNamespace(dir=enrol(old, "app-us", signs=False), wait_for=old.wait_for, stop=old.stop)
        shop.start().wait()
        new, erased = hand_over(old, "--admit", "app-us"), shop.users()[0]
        new.cli("erase", erased, "--yes", profile="newco")
        wait_until(lambda: erased not in shop.users(), shop.log.read_text)
        assert FOLLOWED in shop.log.read_text() and shop.process.poll() is None
        shop.server = new
