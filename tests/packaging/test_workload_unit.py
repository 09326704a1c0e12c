"""The packaged holdfast-workload@.service under a real systemd: it outlasts an upgrade, restarts after a crash, and stays stopped when told to."""
import pathlib
import re
import shutil
import sys

from systemd_machine import wait_for
from test_package import ROOT, package  # noqa: F401
from test_unit import machine  # noqa: F401

sys.path.append(str(ROOT / "examples/workload"))
import oci_image  # noqa: E402

UNIT, FOLDER = "holdfast-workload@site", "/root/trial"
INBOX = "/var/lib/holdfast-workloads/workloads/site/inbox"


def release_site(machine, tmp_path):  # noqa: F811
    """A web server that shows its own limits, released on a trial server."""
    (tmp_path / "limits").write_text("#!/bin/busybox sh\nprintf 'Content-Type: text/plain\\r\\n\\r\\n'\n/bin/busybox cat /proc/self/limits\n")
    (tmp_path / "limits").chmod(0o755)
    layer = oci_image.file_layer({pathlib.Path("/bin/busybox"): "/bin/busybox", tmp_path / "limits": "/www/cgi-bin/limits"})
    oci_image.write_layout(machine.path(f"{INBOX}/web"), [layer], {"Cmd": ["/bin/busybox", "httpd", "-f", "-p", "8000", "-h", "/www"]})
    machine.path(f"{FOLDER}/site.yaml").write_text(f"workload: site\nversion: 1\ncontainers:\n  web: {{image: {INBOX}/web}}\n")
    # One plain port needs neither nginx nor a certificate.
    agreement = re.sub(r" +(staff|desk):.*\n|, https: \{.*?\}", "", (ROOT / "examples/workload/agreement.yaml").read_text())
    machine.path(f"{FOLDER}/agreement.yaml").write_text(agreement)
    machine("systemd-run", "--unit=trial", "holdfast", "dev", f"{FOLDER}/agreement.yaml", "--keep", f"{FOLDER}/hf")
    trial, statement = ("--dir", f"{FOLDER}/hf"), f"{FOLDER}/site.statement"
    wait_for(lambda: machine("holdfast", "workload", "list", *trial, "--as", "oracle", check=False).stdout.startswith("site"), "the agreement")
    machine("holdfast", "workload", "submit", f"{FOLDER}/site.yaml", "-k", f"{FOLDER}/hf/parties/bytedance.key", "-o", statement,
            *trial, "--as", "bytedance")
    for party in ("oracle", "treasury"):
        machine("holdfast", "workload", "sign", statement, "-k", f"{FOLDER}/hf/parties/{party}.key")
    machine("holdfast", "workload", "release", statement, *trial, "--as", "bytedance")


def test_it_runs_a_workload_until_it_is_stopped(machine, package, tmp_path):  # noqa: F811
    def unit(name):
        return machine("systemctl", "show", "-P", name, UNIT).stdout.strip()

    def page():
        return machine("curl", "-sf", "http://127.0.0.1:8080/cgi-bin/limits", check=False).stdout

    def has_container():
        return machine("pgrep", "-x", "busybox", check=False).returncode == 0

    machine.path(FOLDER).mkdir()
    shutil.copy(package, machine.path(f"{FOLDER}/holdfast.deb"))
    machine("dpkg", "-i", f"{FOLDER}/holdfast.deb")
    release_site(machine, tmp_path)
    options = machine.path("/etc/holdfast/workloads/site.conf")
    options.parent.mkdir(parents=True)
    options.write_text(f'OPTIONS="--dir {FOLDER}/hf --as gateway-site-us\n  --publish web=127.0.0.1:8080 --stop-timeout 1"\n')

    machine("systemctl", "enable", "--now", UNIT)
    assert "Max core file size 1 1 bytes" in " ".join(wait_for(page, "the site").split())
    gateway = unit("MainPID")
    assert f"systemctl restart {UNIT}.service" in machine("dpkg", "-i", f"{FOLDER}/holdfast.deb").stdout
    metrics = machine.path("/var/lib/holdfast-workloads/workloads/site/metrics.prom")
    wait_for(lambda: 'restart_pending{workload="site"} 1' in metrics.read_text(), "the notice of the upgrade")
    assert unit("MainPID") == gateway and page()
    assert "holdfast.service" not in " ".join(map(unit, ("Requires", "Requisite", "BindsTo", "PartOf")))
    rule = 'do "/etc/needrestart/conf.d/holdfast.conf"; print map { $nrconf{override_rc}{$_} } grep { $ARGV[0] =~ $_ } keys %{$nrconf{override_rc}}'
    assert [machine("perl", "-e", rule, f"{name}.service").stdout for name in (UNIT, "holdfast")] == ["0", ""]

    machine("kill", "-KILL", unit("MainPID"))
    wait_for(lambda: unit("NRestarts") == "1" and page(), "the site after a crash")

    machine("holdfast", "workload", "stop", "site", "--dir", f"{FOLDER}/hf", "--as", "oracle")
    wait_for(lambda: unit("ActiveState") == "inactive", "the end of the unit")
    assert unit("Result") == "success" and not has_container()

    machine("systemctl", "start", UNIT)
    wait_for(page, "the site after a new start")
    machine("dpkg", "-r", "holdfast")
    assert unit("ActiveState") == "inactive" and not has_container()
