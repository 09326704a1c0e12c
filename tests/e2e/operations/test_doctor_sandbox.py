"""`holdfast doctor` reports the sandbox that the running server gets, which may be less than its own shell does."""
import json
import subprocess

import pytest

from holdfast import BINARY, Holdfast, run

#: Runs a command as an ordinary user in a user namespace that allows no network namespace, as a unit or a container can.
RESTRICTED = ["unshare", "--user", "--map-user=1000", "--map-group=1000", "--keep-caps", "sh", "-ec",
              'echo 0 > /proc/sys/user/max_net_namespaces; exec setpriv --inh-caps -all --ambient-caps -all "$@"', "sh"]


def sealed_check(server):
    checks = json.loads(run("doctor", "--dir", server.dir, "--json", check=False).stdout)["checks"]
    return next(each for each in checks if each["check"] == "sealed modules")


@pytest.mark.parametrize("setting, found", [("", "cannot run them"), ("sealed: {jail: [seccomp]}\n", "sandbox lacks")])
def test_doctor_warns_if_only_the_server_lacks_a_layer(tmp_path, setting, found):
    server = Holdfast(tmp_path)
    if sealed_check(server)["grade"] != "ok" or subprocess.run([*RESTRICTED, "true"]).returncode != 0:
        pytest.skip("this machine does not give: every sandbox layer, and a user namespace with limits of its own")
    server.start(adopt=False)
    try:
        assert sealed_check(server)["grade"] == "ok"
    finally:
        server.stop()
    with open(server.dir / "holdfast.yaml", "a") as config:
        config.write(setting)
    with open(tmp_path / "server.log", "wb") as server.log:
        server.process = subprocess.Popen([*RESTRICTED, BINARY, "serve", "--dir", server.dir], stdout=server.log, stderr=server.log)
        try:
            server.wait_for((server.dir / "ready.json").exists)
            check = sealed_check(server)
            assert check["grade"] == "warn" and found in check["found"]
            assert ("sealed.jail.weak" in (tmp_path / "server.log").read_text()) == (not setting)
        finally:
            server.stop()
