"""The server and the witness as services: signals at any moment, readiness for systemd, and places that vanish."""
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile
import time

import pytest

from holdfast import BINARY, HANG_SECONDS, Holdfast


@pytest.fixture
def launch(tmp_path):
    """Starts a command without waiting for it, and kills what a test leaves running."""
    started = []

    def one(*words, **environment):
        with open(tmp_path / "server.log", "ab") as log:
            started.append(subprocess.Popen([str(word) for word in words], stdout=log, stderr=log, env=os.environ | environment))
        return started[-1]

    yield one
    for each in started:
        each.kill()
        each.wait()


@pytest.fixture
def manager():
    """The socket at which systemd would receive sd_notify(3) messages."""
    with tempfile.TemporaryDirectory() as folder, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as listening:
        listening.bind(f"{folder}/notify")
        listening.setblocking(False)
        yield listening


def notification(manager):
    try:
        return manager.recv(4096).decode()
    except BlockingIOError:
        return None


def blocks_sighup(process):
    status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
    return int(status.split("SigBlk:")[1].split()[0], 16) >> (signal.SIGHUP - 1) & 1


def send_until(process, signals, condition):
    end = time.monotonic() + HANG_SECONDS
    while not (found := condition()):
        assert process.returncode in (None, 0) and time.monotonic() < end, f"exit code {process.returncode}"
        for each in signals:
            process.send_signal(each)
        time.sleep(0.002)
    return found


@pytest.mark.parametrize("command", ["serve", "witness"])
def test_signals_at_any_moment_of_start_and_stop_do_no_harm(tmp_path, launch, manager, command):
    one = Holdfast(tmp_path)
    words = {"serve": ["--dir", one.dir],
             "witness": ["--dir", tmp_path / "w", "--name", "w.example/w", "--log", one.dir / "keys/log.vkey", "--listen", "127.0.0.1:0"]}
    process = launch(BINARY, command, *words[command], NOTIFY_SOCKET=manager.getsockname())
    send_until(process, [], lambda: blocks_sighup(process))
    assert send_until(process, [signal.SIGHUP], lambda: notification(manager)) == "READY=1"
    assert (one.dir / "ready.json").exists() == (command == "serve")
    send_until(process, [signal.SIGTERM, signal.SIGHUP, signal.SIGINT], lambda: process.poll() is not None)
    assert process.returncode == 0 and not (one.dir / "ready.json").exists()
    assert command == "witness" or notification(manager) == "STOPPING=1"


@pytest.mark.parametrize("stop", [signal.SIGTERM, signal.SIGINT])
def test_a_start_that_waits_can_be_stopped(tmp_path, launch, manager, stop):
    one = Holdfast(tmp_path)
    os.mkfifo(tmp_path / "ready")  # nobody ever reads it
    one.process = launch(BINARY, "serve", "--dir", one.dir, "--ready-file", tmp_path / "ready", NOTIFY_SOCKET=manager.getsockname())
    one.wait_for(lambda: "serving https" in (tmp_path / "server.log").read_text())
    one.process.send_signal(stop)
    assert one.process.wait(HANG_SECONDS) == 0 and notification(manager) is None
    assert one.start().stop() == 0


def serve_after(script, one, launch, *wrapper):
    """Starts the server from a shell that runs `script` first."""
    one.start().stop()
    one.process = launch(*wrapper, "sh", "-ec", script + '; exec "$0" serve --dir "$1"', BINARY, one.dir)
    one.wait_for((one.dir / "ready.json").exists)
    one.ready = json.loads((one.dir / "ready.json").read_text())


def back_up(one, records, keys):
    return one.cli("backup", records, "--keys", keys, profile="oracle", check=False)


@pytest.mark.parametrize("pid, is_refused", [("$$", True), ("1", False)], ids=["service", "child of a service"])
def test_a_service_takes_no_backup_into_memory(tmp_path, launch, pid, is_refused):
    one = Holdfast(tmp_path)
    serve_after(f"export SYSTEMD_EXEC_PID={pid}", one, launch)
    with tempfile.TemporaryDirectory(dir="/dev/shm") as memory:
        done = back_up(one, f"{memory}/records", f"{memory}/keys")
        assert (done.returncode, "[storage.backup.temporary]" in done.stderr) == ((2, True) if is_refused else (0, False)), done.stderr
        assert bool(os.listdir(memory)) != is_refused


def test_a_private_tmp_takes_no_backup_whatever_leads_there(tmp_path, launch):
    if not shutil.which("unshare") or subprocess.run(["unshare", "-m", "true"], capture_output=True).returncode != 0:
        pytest.skip("wants a mount namespace")
    private, mounted = tmp_path / "systemd-private-0123-holdfast.service-AbC/tmp", tmp_path / "tmp"
    private.mkdir(parents=True)
    (mounted / "only-outside").mkdir(parents=True)
    (tmp_path / "link").symlink_to(mounted)
    (tmp_path / "dangling").symlink_to(mounted / "only-outside")
    one = Holdfast(tmp_path)
    serve_after(f"mount --bind '{private}' '{mounted}'", one, launch, "unshare", "-m")
    entries = json.loads(one.client("oracle").call("GET", "/v1/status").body)["log"]["entries"]
    for place in ("tmp", "tmp/b", "tmp/only-outside/b", "link/b", "dangling", "dangling/b"):
        for places in ((tmp_path / place, tmp_path / "lasting"), (tmp_path / "lasting", tmp_path / place)):
            done = back_up(one, *places)
            assert done.returncode == 2 and "[storage.backup.temporary]" in done.stderr, (place, done.stderr)
    assert not os.listdir(private) and not (tmp_path / "lasting").exists()
    assert json.loads(one.client("oracle").call("GET", "/v1/status").body)["log"]["entries"] == entries
    assert back_up(one, tmp_path / "lasting", tmp_path / "lasting-keys").returncode == 0
