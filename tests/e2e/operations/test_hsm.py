"""The root keys and the log key in a PKCS#11 token: SoftHSM, behind a shim that adds a real device's faults."""
import base64
import json
import os
import pathlib
import shutil
import subprocess
import threading

import pytest
from holdfast import BINARY, Holdfast, disclose, run
from softhsm import MODULE, PIN, WRONG_PIN, SoftHsm
from test_service import manager, notification  # noqa: F401
from witnesses import Witness, have_shown, witnessed


@pytest.fixture
def hsm(tmp_path, monkeypatch):
    one = SoftHsm(tmp_path / "hsm").use(monkeypatch)
    one.slot, one.serial = one.add_token()
    return one


@pytest.fixture
def server(tmp_path, hsm):
    """Runs with its keys in files, and holds one person. Nothing that it logged may contain a PIN."""
    one = Holdfast(tmp_path).start()
    assert one.deposit(one.client("app-us"), "una").status == 201
    yield one
    one.stop()
    logged = (tmp_path / "server.log").read_text()
    assert PIN not in logged and WRONG_PIN not in logged


def move(server, *words, check=True):
    return server.cli("key", "token", "move", *words, "--json", profile="oracle", check=check)


def refusal(*words):
    """The exit code and the error of a command that fails."""
    done = run(*words, "--json", check=False)
    assert done.returncode != 0 and PIN not in done.stdout + done.stderr and WRONG_PIN not in done.stdout + done.stderr
    return done.returncode, done.stderr.splitlines()[-1]


def key_status(server):
    return server.client("oracle").call("GET", "/v1/status").json()["keys"]


def doctor(folder):
    checks = json.loads(run("doctor", "--dir", folder, "--json", check=False).stdout)["checks"]
    return {each["check"]: f"{each['grade']} {each['found']}" for each in checks}


def key_files(folder):
    return [(folder / "keys" / name).read_text() for name in ("root.keys", "log.key")]


def reads_una(server):
    return disclose(server.client("app-us"), "account", "una").status == 200


def test_a_store_moves_into_a_token_while_it_serves(server, hsm, tmp_path):
    old_roots, old_log = key_files(server.dir)
    assert server.verify("--state", tmp_path / "state").returncode == 0
    statuses, done = set(), threading.Event()

    def call():
        app = server.client("app-us")
        while not done.wait(0.01):
            statuses.update((disclose(app, "account", "una").status, app.call("GET", "/log/checkpoint").status))

    caller = threading.Thread(target=call)
    caller.start()
    moved = json.loads(move(server, "--token", hsm.uri()).stdout)
    done.set()
    caller.join()
    assert statuses == {200} and moved["rotated"] and "next" not in moved
    assert key_status(server) == {"root-keys": moved["root_key"], "log-key": moved["log_key"]}
    roots, log = key_files(server.dir)
    assert old_roots.split()[-2] not in roots and "was-file" not in roots and old_log.split("+", 4)[-1].strip() not in log
    assert run("key", "show", server.dir / "keys/log.key").stdout == (server.dir / "keys/log.vkey").read_text()
    assert not json.loads(move(server, "--token", hsm.uri()).stdout)["rotated"] and key_files(server.dir) == [roots, log]
    assert PIN not in pathlib.Path(f"/proc/{server.process.pid}/cmdline").read_text() + roots + log

    server.stop()
    (server.dir / "keys/root.keys").write_text(old_roots)
    assert "vault.root_key.missing" in refusal("serve", "--dir", server.dir)[1], "the old file no longer opens the store"
    (server.dir / "keys/root.keys").write_text(roots)
    assert "nothing was dropped" in run("repair", "--dir", server.dir).stdout
    server.start()
    signatures, app = hsm.calls("C_Sign"), server.client("app-us")
    assert reads_una(server) and server.deposit(app, "new").status == 201 and app.call("DELETE", "/v1/subjects/una").status == 200
    assert hsm.calls("C_Sign") == signatures, "only checkpoints are signed"
    assert server.verify("--state", tmp_path / "state").returncode == 0 and hsm.calls("C_Sign") > signatures
    assert "imported into the token" in doctor(server.dir)["log key"]


def test_init_generates_the_keys_in_a_token_that_p11_kit_knows(tmp_path, hsm):
    run("init", tmp_path / "new", "--token", hsm.uri(module=None) + "&module-name=softhsm2")
    roots, log = key_files(tmp_path / "new")
    assert roots.startswith("holdfast root keys 2\npkcs11:") and "was-file" not in roots and "PRIVATE" not in log
    found = doctor(tmp_path / "new")
    assert found["root keys"].startswith("ok") and found["log key"].startswith("ok") and "generated in the token" in found["log key"]
    assert hsm.pkcs11_tool("--list-objects").count("never extractable, local") == 2

    hsm.pkcs11_tool("--keygen", "--key-type", "AES:32", "--label", "root-key")
    hsm.pkcs11_tool("--keygen", "--key-type", "AES:16", "--label", "short")
    hsm.pkcs11_tool("--keypairgen", "--key-type", "EC:edwards25519", "--label", "log-key")
    own = ("--log-key", hsm.uri("token=hf;object=log-key;type=private", MODULE), "--root-key")
    assert "not an AES-256 key" in refusal("init", tmp_path / "own", *own, hsm.uri("token=hf;object=short", MODULE))[1]
    run("init", tmp_path / "own", *own, hsm.uri("token=hf;object=root-key", MODULE))
    assert "object=root-key" in doctor(tmp_path / "own")["root keys"]


#: The shim's behaviours, the length of a wrapped key, and whether the token takes the log key in a move and at init.
DEVICES = {
    "cloudhsm": (("zeroed-iv", "no-eddsa"), 60, False, False),
    "luna-fips": (("appended-iv", "no-import"), 64, False, True),
    "yubihsm": (("no-gcm", "wrap-keys", "curve-name"), 94, True, True),
    "cbc-only": (("no-gcm",), 80, True, True),
}


def wrapped_key(folder):
    return base64.b64decode(key_files(folder)[0].splitlines()[-1].split()[1])


@pytest.mark.parametrize("device", DEVICES)
def test_a_store_moves_into_each_kind_of_device(server, hsm, tmp_path, device):
    behaviours, length, imports, generates = DEVICES[device]
    hsm.behave(*behaviours)
    log_file = key_files(server.dir)[1]
    done = move(server, "--token", hsm.uri())
    moved = json.loads(done.stdout)
    assert moved["rotated"] and ("log_key" in moved) == imports == ("the log key stays a file" not in done.stderr)
    assert key_status(server) == {"root-keys": moved["root_key"], "log-key": moved.get("log_key", "file")}
    assert (key_files(server.dir)[1] != log_file) == imports
    first = wrapped_key(server.dir)
    server.cli("key", "rotate-root", profile="oracle")
    second = wrapped_key(server.dir)
    assert len(first) == len(second) == length and first[:12] != second[:12]
    server.stop()
    assert reads_una(server.start()) and server.verify().returncode == 0

    made = run("init", tmp_path / "new", "--token", hsm.uri())
    found = doctor(tmp_path / "new")
    assert "wrapped by" in found["root keys"] and found["log key"].startswith("ok")
    assert ("generated in the token" in found["log key"]) == generates == ("the log key stays a file" not in made.stderr)

    heading, uri, line = key_files(tmp_path / "new")[0].splitlines()
    key_id, text = line.split()
    whole = base64.b64decode(text)
    altered = [base64.b64encode(whole[:at] + bytes([whole[at] ^ 1]) + whole[at + 1:]).decode() for at in (0, 30, length - 1)]
    for wrong in [f"{key_id} {each}" for each in altered] + [f"{'0' * len(key_id)} {text}"]:
        (tmp_path / "new/keys/root.keys").write_text(f"{heading}\n{uri}\n{wrong}\n")
        assert "hsm.key.other" in refusal("serve", "--dir", tmp_path / "new")[1]


@pytest.mark.parametrize("behaviours, option, said", [
    (("no-eddsa",), "--log-key", "does not offer Ed25519"),
    (("no-gcm", "no-cbc"), "--root-key", "neither AES-GCM nor AES-CBC"),
    (("zeroed-iv", "unfilled-iv"), "--root-key", "C_EncryptInit"),
])
def test_a_token_that_cannot_hold_the_requested_key_changes_no_file(hsm, tmp_path, behaviours, option, said):
    hsm.behave(*behaviours)
    run("init", tmp_path / "old")
    before = key_files(tmp_path / "old")
    assert said in refusal("key", "token", "move", "--dir", tmp_path / "old", option, hsm.uri())[1]
    assert said in refusal("init", tmp_path / "new", option, hsm.uri())[1]
    assert key_files(tmp_path / "old") == before and not (tmp_path / "new/holdfast.yaml").exists()


def test_a_name_of_another_kind_of_key_is_refused_and_a_new_name_is_announced(hsm, tmp_path):
    hsm.pkcs11_tool("--keypairgen", "--key-type", "rsa:1024", "--label", "rsa", "--id", "07")
    hsm.pkcs11_tool("--keygen", "--key-type", "AES:32", "--label", "aes")
    run("init", tmp_path / "old")
    before = key_files(tmp_path / "old"), hsm.pkcs11_tool("--list-objects").count("Object;")
    moving = ("key", "token", "move", "--dir", tmp_path / "old")
    for option, name in (("--root-key", "object=rsa"), ("--root-key", "id=%07"), ("--log-key", "object=aes"), ("--log-key", "object=rsa")):
        for command in (moving, ("init", tmp_path / "new")):
            code, error = refusal(*command, "--token", hsm.uri(), option, hsm.uri(f"token=hf;{name}"))
            assert code == 2 and "hsm.key.unsuitable" in error, (command, option, name)
    assert (key_files(tmp_path / "old"), hsm.pkcs11_tool("--list-objects").count("Object;")) == before

    assert "created" not in run(*moving, "--root-key", hsm.uri("token=hf;object=aes")).stderr
    assert "object=aez: the token had no key" in run(*moving, "--root-key", hsm.uri("token=hf;object=aez")).stderr
    made = run("init", tmp_path / "new", "--root-key", hsm.uri("token=hf;object=r"), "--log-key", hsm.uri("token=hf;object=l"))
    assert made.stderr.count("a new one was created") == 2


def test_a_wrong_uri_changes_nothing_and_sends_no_pin(server, hsm):
    before, (_, twin) = key_files(server.dir), hsm.add_token()
    source = f"pin-source=file:{hsm.pin_file}"
    for uri, code, said in [
        (hsm.uri(), 2, f"serial={twin}"),
        (hsm.uri(f"token=hf;slot-id={hsm.slot + 1}"), 3, f"slot-id={hsm.slot}"),
        (hsm.uri("token=other"), 3, "hsm.token.absent"),
        (hsm.uri(module="/nonexistent/module.so"), 2, "hsm.module"),
        (hsm.uri("token=hf;object=one"), 2, "--root-key"),
        (f"pkcs11:token=hf?pin-value={PIN}", 2, "pin-value"),
        (f"pkcs11:token=hf?pin-source={PIN}", 2, "absolute path"),
        (f"pkcs11:token=hf;{PIN}?{source}", 2, "attribute 2"),
        (f"pkcs11:token=hf;token=hf?{source}", 2, "twice"),
        (f"pkcs11:token=h f?{source}", 2, "percent-encoded"),
        ("hf", 2, "hsm.uri"),
    ]:
        result = refusal("key", "token", "move", "--token", uri, "--dir", server.dir, "--as", "oracle")
        assert result[0] == code and said in result[1], uri
    assert "--token" in refusal("key", "token", "move", f"pkcs11:token=hf?pin-value={PIN}")[1]
    right = hsm.uri(f"token=hf;serial={hsm.serial}")
    assert "--as TRUSTEE" in refusal("key", "token", "move", "--token", right, "--dir", server.dir)[1]
    hsm.pin_file.chmod(0o644)
    assert "hsm.pin.file" in move(server, "--token", right, check=False).stderr
    assert key_files(server.dir) == before and hsm.calls("C_Login") == 0
    hsm.pin_file.chmod(0o640)
    move(server, "--root-key", right)
    assert key_status(server)["log-key"] == "file" and reads_una(server)


def test_a_move_is_undone_if_the_server_cannot_reach_the_token(server, tmp_path, monkeypatch):
    before, elsewhere = key_files(server.dir), SoftHsm(tmp_path / "elsewhere").use(monkeypatch)
    elsewhere.add_token("unseen")
    done = move(server, "--token", elsewhere.uri("token=unseen"), check=False)
    assert done.returncode == 3 and "was undone" in done.stderr and "hsm.token.absent" in done.stderr
    assert key_files(server.dir) == before
    server.wait_for(lambda: key_status(server) == {"root-keys": "file", "log-key": "file"})


def test_the_server_follows_a_root_key_file_that_was_put_back(server, hsm, tmp_path):
    plain = key_files(server.dir)[0]
    copy = tmp_path / "copy"
    shutil.copytree(server.dir, copy, ignore=shutil.ignore_patterns("data", "ready.json"))
    (copy / "data").mkdir()
    run("key", "token", "move", "--dir", copy, "--root-key", hsm.uri())
    for text, place in ((key_files(copy)[0], "pkcs11:"), (plain, "file")):
        (copy / "next").write_text(text)
        (copy / "next").chmod(0o600)
        (copy / "next").replace(server.dir / "keys/root.keys")
        server.wait_for(lambda: key_status(server)["root-keys"].startswith(place))
    server.cli("key", "rotate-root", profile="oracle")
    assert "pkcs11:" not in key_files(server.dir)[0] and reads_una(server)


def test_without_its_token_the_server_signs_nothing_and_recovers_without_a_restart(server, hsm, tmp_path):
    log_key = (server.dir / "keys/log.vkey").read_text().strip()
    witnesses = [Witness(tmp_path, name, log_key) for name in ("treasury", "bytedance")]
    try:
        server.stop()
        assert "rotate-root" in json.loads(run("key", "token", "move", "--token", hsm.uri(), "--dir", server.dir, "--json").stdout)["next"]
        assert doctor(server.dir)["root keys"].startswith("warn")
        have_shown(server, witnesses)
        server.start().adopt(2, edit=witnessed(witnesses))
        abroad, anyone, roots = server.client("bytedance"), server.client(), key_files(server.dir)[0]
        assert disclose(abroad, "support", "una").status == 200 and "rotation-due" in key_status(server)

        (hsm.shim / "absent").touch()
        assert disclose(abroad, "support", "una").code == "hsm.unavailable", "nothing leaves that witnesses have not seen"
        assert reads_una(server) and anyone.call("GET", "/readyz").status == 200
        checkpoint = anyone.call("GET", "/log/checkpoint")
        assert (checkpoint.status, checkpoint.code) == (503, "hsm.unavailable") and b"pkcs11" not in checkpoint.body
        assert server.cli("key", "rotate-root", profile="oracle", check=False).returncode == 3 and key_files(server.dir)[0] == roots
        assert "hsm.token.absent" in key_status(server)["problem"]
        assert b'holdfast_statistic{name="keys_unavailable"} 1' in anyone.call("GET", "/metrics").body
        found = doctor(server.dir)
        assert all(found[name].startswith("BAD") for name in ("root keys", "log key", "server's keys"))

        (hsm.shim / "absent").unlink()
        server.wait_for(lambda: "problem" not in key_status(server))
        assert disclose(abroad, "support", "una").status == 200 and server.verify().returncode == 0
        server.cli("key", "rotate-root", profile="oracle")
        assert "rotation-due" not in key_status(server)
        server.wait_for(lambda: "keys.available" in (tmp_path / "server.log").read_text())
    finally:
        for witness in witnesses:
            witness.stop()


def test_a_wrong_pin_is_tried_once_however_often_the_server_reconnects_or_restarts(server, hsm):
    move(server, "--token", hsm.uri())
    (hsm.shim / "no-flags").touch()  # so that only Holdfast's own record prevents more attempts
    hsm.pin_file.write_text(WRONG_PIN)
    (hsm.shim / "absent").touch()
    server.wait_for(lambda: "problem" in key_status(server))
    (hsm.shim / "absent").unlink()
    server.wait_for(lambda: "hsm.pin.blocked" in key_status(server)["problem"])
    assert hsm.wrong_pins() == 1 and reads_una(server)
    hsm.pin_file.write_text(PIN)
    run("key", "token", "login", "--dir", server.dir)
    server.wait_for(lambda: "problem" not in key_status(server))

    server.stop()
    hsm.pin_file.write_text(WRONG_PIN)
    starts = [refusal("serve", "--dir", server.dir) for _ in range(5)]
    assert {code for code, _ in starts} == {2}, "the unit has RestartPreventExitStatus=2"
    assert "hsm.pin.wrong" in starts[0][1] and all("hsm.pin.blocked" in error for _, error in starts[1:])
    assert "hsm.pin.blocked" in doctor(server.dir)["root keys"] and hsm.wrong_pins() == 1

    (hsm.shim / "no-flags").unlink()
    for record in (server.dir / "keys").glob("login-*"):
        record.unlink()  # as on another server of a cluster
    assert "hsm.pin.blocked" in refusal("serve", "--dir", server.dir)[1]
    logins = [refusal("key", "token", "login", "--dir", server.dir)[1] for _ in range(3)]
    assert "hsm.pin.wrong" in logins[0] and "hsm.pin.last_try" in logins[2] and hsm.wrong_pins() == 2


def test_a_backup_is_restored_on_another_machine_with_a_copy_of_the_token(server, hsm, tmp_path, monkeypatch):
    move(server, "--token", hsm.uri(module=MODULE))
    assert "backed up and checked" in server.cli("backup", "--rotate", profile="oracle").stdout
    server.cli("backup", tmp_path / "records", "--keys", tmp_path / "key-backup", profile="oracle")
    server.stop()
    other, there = server.moved(tmp_path / "other"), SoftHsm(tmp_path / "other-hsm").use(monkeypatch)
    run("restore", tmp_path / "records", "--keys", tmp_path / "key-backup", "--to", other.dir / "data")
    assert refusal("serve", "--dir", other.dir)[0] == 3

    there.add_token()
    assert "hsm.key.missing" in refusal("serve", "--dir", other.dir)[1]
    roots, log = (text.split("object=")[1].split("?")[0] for text in key_files(other.dir))
    there.pkcs11_tool("--keygen", "--key-type", "AES:32", "--label", roots)
    there.pkcs11_tool("--keypairgen", "--key-type", "EC:edwards25519", "--label", log)
    found = doctor(other.dir)
    assert "hsm.key.other" in found["root keys"] and "hsm.key.other" in found["log key"]

    shutil.rmtree(there.tokens)
    shutil.copytree(hsm.tokens, there.tokens)
    hsm.pin_file.unlink()
    for path in (other.dir / "keys/root.keys", other.dir / "keys/log.key"):
        path.write_text(path.read_text().replace(str(hsm.pin_file), str(there.pin_file)))
    try:
        assert reads_una(other.start().settle()) and other.verify().returncode == 0
    finally:
        other.stop()


@pytest.mark.full
def test_under_systemd_a_start_waits_for_the_token(server, hsm, manager):  # noqa: F811
    move(server, "--token", hsm.uri())
    server.stop()
    (hsm.shim / "absent").touch()
    server.process = subprocess.Popen([BINARY, "serve", "--dir", server.dir], env={**os.environ, "NOTIFY_SOCKET": manager.getsockname()})
    server.wait_for(lambda: "STATUS=waiting for the token" in (notification(manager) or ""))
    (hsm.shim / "absent").unlink()
    server.wait_for(lambda: notification(manager) == "READY=1")


@pytest.mark.full
def test_a_token_that_hangs_delays_no_read_and_no_stop(server, hsm):
    move(server, "--token", hsm.uri())
    (hsm.shim / "hang").touch()
    answers = []
    asking = threading.Thread(target=lambda: answers.append(server.client().call("GET", "/log/checkpoint")))
    asking.start()
    assert all(reads_una(server) for _ in range(5)) and not answers
    asking.join()
    assert answers[0].code == "hsm.unavailable" and "hsm.timeout" in key_status(server)["problem"]
    (hsm.shim / "hang").unlink()
    server.wait_for(lambda: "problem" not in key_status(server))
    assert server.verify().returncode == 0
    (hsm.shim / "hang").touch()
    assert server.stop() == 0
