"""`workload exec` under runc. src/workload/cluster/kubectl_exec_test.cc has the streams of a cluster."""
import base64
import hashlib
import json
import os
import subprocess

import pytest

from holdfast import BINARY
from workload_rig import Image, Site, descendants, needs_root, program_of, wait_until

pytestmark = needs_root


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    one = Site(tmp_path_factory.mktemp("exec"), {})
    one.release(Image(), 1, "    user: app\n    environment: {MODE: quiet}\n")
    one.launch()
    yield one
    one.close()


def start(site, *words, container="web", party="oracle"):
    command = [BINARY, "workload", "exec", "site", container, "--state", site.instances[0].state, "--dir", site.dir, "--as", party, "--json"]
    return subprocess.Popen([*command, "--", *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0)


def execute(site, *words, sent=b"", **options):
    process = start(site, *words, **options)
    output, errors = process.communicate(sent, timeout=60)
    return process.returncode, output, errors.decode()


def test_streams_arguments_and_the_exit_code_pass_unchanged(site):
    data = os.urandom(3_000_000)
    code, output, errors = execute(site, "sh", "-c", 'cat; printf "<%s>" $(id -u) $MODE "$@" >&2; exit 42', "sh", "", "[a,b]", "--help", "--", "Zoë",
                                   sent=data)
    assert code == 42 and output == data and errors.endswith("\n<1234><quiet><><[a,b]><--help><--><Zoë>")
    assert execute(site, "true", sent=data)[0] == 0
    code, _, errors = execute(site, "no-such-program")
    assert code != 0 and "no-such-program" in errors


def test_the_log_commits_to_a_command_before_it_runs_and_the_overseer_is_told(site):
    words = ("sh", "-c", "printf name?; read name; echo $name", "ana@example.org")
    with start(site, *words) as process:
        assert process.stdout.read(5) == b"name?"
        receipt, entries = json.loads(process.stderr.readline()), site.entries()
        process.stdin.write(b"Ana\n")
        assert process.wait(60) == 0 and process.stdout.read() == b"Ana\n"
    opened = bytes.fromhex(receipt["salt"]) + "".join(f"{word}\0" for word in ("web", *words)).encode()
    assert base64.urlsafe_b64decode(entries[receipt["receipt"]]["digest"] + "=") == hashlib.sha256(opened).digest()
    public = json.dumps(entries) + site.instances[0].printed() + site.instances[0].logged()
    assert "ana@" not in public and receipt["salt"] not in public
    findings = site.client("treasury").call("GET", "/v1/status").json()["attention"]
    assert [(each["kind"], each["parties"]) for each in findings if each["entries"] == [receipt["receipt"]]] == [("workload.exec", ["treasury"])]
    assert "oracle ran a command on one" in site.report("--json")
    site.assert_good()


def test_only_the_trustee_runs_commands_also_during_a_suspension(site):
    for party in ("bytedance", "treasury", "gateway-app-us"):
        assert execute(site, "touch", "/tmp/ran", party=party)[0] == 4
    assert "choose among web. Nothing was run or logged" in execute(site, "true", container="wbe")[2]
    order = site.order("suspend", "app-us")
    assert execute(site, "ls", "/tmp")[:2] == (0, b"")
    site.order("resume", order)


def test_a_command_ends_with_its_caller_and_with_the_instance(site):
    def is_reading():
        return "cat" in map(program_of, descendants(site.instances[0].process.pid))

    with start(site, "sh", "-c", "/bin/env cat; touch /tmp/whole") as process:
        process.stdin.write(b"half")
        assert process.stdout.read(4) == b"half" and is_reading()
        process.kill()
        wait_until(lambda: not is_reading())
    assert execute(site, "ls", "/tmp")[:2] == (0, b"")
    with start(site, "yes") as process:
        assert process.stdout.read(1) == b"y" and site.instances[0].stop() == 0
        assert b"workload.exec.ended" in process.communicate(timeout=60)[1] and process.returncode == 3
    assert "same --state" in execute(site, "true")[2]
    site.launch()
