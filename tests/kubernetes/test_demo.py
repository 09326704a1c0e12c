"""`make demo-kubernetes`. The demo checks each of its steps; this checks what it shows, KEEP=1, and that it leaves the host as it was."""
import os
import pathlib
import re
import signal
import subprocess
import sys

from deployment import responds
from guides.test_demo_workload import processes_with
from holdfast import BINARY, HANG_SECONDS, ROOT, run
from kube_node import KUBELET_SYSCTLS, own_cgroups


def host_state():
    return ([subprocess.check_output(command.split()) for command in ("ip -brief address", "nft --stateless list ruleset", "hostname")],
            [pathlib.Path("/proc/sys", name).read_text() for name in (*KUBELET_SYSCTLS, "net/ipv4/ip_forward")],
            [group for parent in own_cgroups().values() for name in ("holdfast-node-*", "kubepods") for group in parent.glob(name)])


def test_the_site_runs_in_a_cluster_that_leaves_nothing_behind(tmp_path_factory):
    temporary, before = tmp_path_factory.mktemp("t"), host_state()  # Chromium's sockets need a short path.
    with subprocess.Popen([sys.executable, "-Bu", ROOT / "examples/workload/kube_demo.py", BINARY], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, env=os.environ | {"TMPDIR": str(temporary), "KEEP": "1"}) as demo:
        try:
            shown = ""
            while "Ctrl-C" not in shown:
                line = demo.stdout.readline()
                assert line, "the demo ended early"
                print(line, end="", flush=True)
                shown += line
            folder, = temporary.glob("holdfast-*")
            assert responds(int(re.search(r"The site +http://[\d.]+:(\d+)", shown)[1]), "/admin/login/")
            assert "ready" in run("workload", "list", "--as", "bytedance", "--dir", folder / "hf").stdout
            assert b"database-0" in subprocess.check_output(re.search("nsenter .*", shown)[0].split(), cwd=folder, env=os.environ | {"HOME": folder})
        finally:
            demo.send_signal(signal.SIGINT)
            rest = demo.communicate(timeout=HANG_SECONDS)[0]
    assert demo.returncode == 0, rest
    for expected in (r"mail\.example received 'Password reset", r"(?s)Changes since version 1:.*TELEMETRY_URLS", r"and 0 of \d+ requests failed",
                     r"blocked +tcp telemetry\.example", r"blocked +tcp 203\.0\.113\.7:4318 from 10\.88\.", r"nothing reached 203\.0\.113\.7:4444",
                     r"telemetry to \S+ failed", r"An open connection was cut", r"\bGOOD\b"):
        assert re.search(expected, shown)
    assert host_state() == before and not folder.exists()
    assert not processes_with(f"HOME={folder}/cluster")
    assert not [command for command in processes_with(f"TMPDIR={temporary}") if b"chrom" not in command]
