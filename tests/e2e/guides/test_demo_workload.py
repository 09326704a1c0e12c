"""`make demo-workload`. The demo checks each of its steps; this checks what it shows, KEEP=1, and that it leaves nothing behind."""
import os
import pathlib
import re
import signal
import subprocess
import sys

import pytest

from holdfast import BINARY, HANG_SECONDS, ROOT

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="confined workloads need root")


def processes_with(variable):
    """The command lines of the processes that inherited this environment variable."""
    found = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            if variable.encode() in (process / "environ").read_bytes().split(b"\0"):
                found.append((process / "cmdline").read_bytes())
        except OSError:
            continue
    return found


@pytest.mark.full
def test_the_site_reaches_only_what_was_agreed(tmp_path_factory):
    temporary = tmp_path_factory.mktemp("t")  # Chromium's sockets need a short path.
    with subprocess.Popen([sys.executable, "-u", ROOT / "examples/workload/demo.py", BINARY], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, env=os.environ | {"TMPDIR": str(temporary), "KEEP": "1"}) as demo:
        try:
            shown = ""
            while "Ctrl-C" not in shown:
                line = demo.stdout.readline()
                assert line, shown
                shown += line
            link, authority = re.findall(r"https://desk\.localhost:\d+/\.holdfast/\S+", shown)[-1], next(temporary.glob("*/https-ca.crt"))
            assert b"Django administration" in subprocess.check_output(["curl", "-fsSL", "--noproxy", "*", "--cacert", authority, "--cookie", "",
                                                                        link])
        finally:
            demo.send_signal(signal.SIGINT)
            rest = demo.communicate(timeout=HANG_SECONDS)[0]
    assert demo.returncode == 0, rest
    for expected in (r"Chromium got 404 at", r"ended; .*\nChromium was asked for a ticket",
                     r"was changed successfully", r"mail\.example received 'Password reset on .*' for mira\.lind@example\.com, after STARTTLS",
                     r"blocked +tcp telemetry\.example:\d+: ", r"blocked +tcp 127\.0\.0\.3:\d+: ", r"received 0 connections",
                     r"The connection was cut", r"mirror +following postgres", r"The vault no longer has noah", r"PAUSED \(2\)",
                     r"The vault no longer has omar or priya", r"Django lists only admin", r"\bGOOD\b"):
        assert re.search(expected, shown), shown
    assert not list(temporary.glob("holdfast-*"))
    assert not [command for command in processes_with(f"TMPDIR={temporary}") if b"chrom" not in command]
    assert str(temporary) not in pathlib.Path("/proc/self/mounts").read_text()
