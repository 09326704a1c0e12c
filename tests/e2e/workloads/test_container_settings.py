"""What a release can ask for: secrets in values, files, a writable root, health checks, a start order and migrations."""
import json
import shutil

import pytest

from holdfast import run
from snapshot_rig import Machine, SnapshotTrustee, put, service, sh
from workload_rig import Image, Site, needs_root, wait_until

pytestmark = needs_root
PASSWORD = "t7/Kq@made-up"


@pytest.fixture(autouse=True)
def image(tmp_path):
    Image().save(tmp_path / "web.tar")


@pytest.fixture
def trustee(tmp_path):
    with SnapshotTrustee(tmp_path) as one:
        yield one


def task(script, **settings):
    return {"image": "web.tar", "command": sh(script), "restart": "no", **settings}


def print_interrupted(variable):
    """A script that prints a secret in two parts, and a line to standard error between them."""
    return f'printf %s "${{{variable}%@*}}"; usleep 50000; echo between >&2; usleep 50000; echo "@${{{variable}#*@}}"'


def trial(folder, **containers):
    (folder / "a.yaml").write_text(json.dumps({"workload": "a", "version": 1, "containers": containers}))
    return run("workload", "try", folder / "a.yaml", "--secrets", folder, "--seconds", 40, check=False)


def await_states(trustee, instance, **containers):
    def states():
        last = Site.listed(trustee)["instances"][-1]
        return last["state"], {each["name"]: each["state"] for each in last.get("containers", [])}
    wait_until(lambda: states() == (instance, containers), states)


def test_signers_see_a_password_only_on_purpose(trustee):
    containers = {"db": task("true", environment={"DB_PASSWORD": PASSWORD})}
    refused = trustee.submit(False, containers=containers)
    assert refused.returncode == 2 and "--public db:DB_PASSWORD" in refused.stderr and PASSWORD not in refused.stderr + refused.stdout
    assert "module.submitted" not in [entry["kind"] for entry in Site.entries(trustee)]
    trustee.cli("workload", "submit", trustee.folder / "workload.yaml", "--sign-with", trustee.folder / "bytedance.key",
                "-o", trustee.folder / "first", "--public", "DB_PASSWORD", profile="bytedance")
    assert trustee.submit(False, containers=containers | {"web": task("true")}).returncode == 2, "the first one has not published it"


def test_files_secrets_mounts_and_limits(tmp_path):
    put(tmp_path, {"DB_PASSWORD": PASSWORD + "\r\n", "conf/sub/run.sh": "#!/bin/sh\necho executed"})
    (tmp_path / "conf/sub/run.sh").chmod(0o755)
    secret = {"secret": "DB_PASSWORD"}
    files = {"/www": "conf", "/etc/new/key": secret | {"mode": "0600"}, "/run/secrets/renamed": secret, "/tmp/note": {"text": "noted\n"}}
    script = """echo $URL $LITERAL; echo $URL | tr a-z A-Z; echo ${#WHOLE}; ls /www /run/secrets | xargs; /www/sub/run.sh; cat /tmp/note
        stat -c '%a %u %s' /etc/new/key; touch /www/sub/run.sh || touch /www/data/new || touch /new || echo read-only
        echo $(hostname) $(env | grep HOSTNAME); cat /proc/1/comm; grep -o size=2048k /proc/mounts
        printf '%32762s%s\\n' a $WHOLE; cat /sys/fs/cgroup/cpu.max /sys/fs/cgroup/cpu/cpu.cfs_quota_us | cut -d' ' -f1
        """ + print_interrupted("WHOLE")
    environment = {"URL": {"template": "db://a:${DB_PASSWORD:url}@b"}, "LITERAL": "${DB_PASSWORD}", "WHOLE": secret}
    done = trial(
        tmp_path,
        my_app=task(script, user="app", files=files, environment=environment, volumes={"/www/data": "my_data:ro"}, hostname="shop", init=True,
                    cpus=0.5, **{"shm-size": "2MiB"}),
        proxy=task("cat /srv/index.html; touch /srv/x || test ! -e /etc/new", volumes={"/srv": "assets:ro"}),
        root=task("test ! -e /new; touch /new; rm /etc/passwd; [ -e /www/again ] || { touch /www/again; exit 1; }",
                  volumes={"/www": "assets"}, restart="on-failure", **{"writable-root": True}))
    lines = {line.removeprefix("my_app: ") for line in done.stderr.splitlines() if len(line) < 500}
    assert done.returncode == 0 and "t7/" not in done.stderr and "/srv/x: Read-only" in done.stderr, lines
    assert not {"db://a:***@b ${DB_PASSWORD}", "DB://A:T7%2FKQ%40MADE-UP@B", "13", "/run/secrets: renamed /www: data sub", "executed", "noted",
                "600 1234 15", "read-only", "shop HOSTNAME=shop", "init", "size=2048k", "50000", "***", "proxy: hello"} - lines, lines


def test_a_trial_ends_when_a_dependency_has_failed(tmp_path):
    done = trial(tmp_path, setup=task("exit 3"), web=service("true", **{"depends-on": {"setup": "completed"}}))
    assert done.returncode == 1 and "'web' was still waiting" in done.stderr and "web: up" not in done.stderr


DATA = {"volumes": {"/data": "my_data"}}
CHECK = [*sh('[ ! -e /data/hangs ] || sleep 600; printf "no "; ' + print_interrupted("0") + "; test ${#0} = 13 -a -e /data/well"),
         {"secret": "DB_PASSWORD"}]
APP = {"my_db": service("trap 'echo db >>/data/stops; exit' USR1", **DATA, **{"stop-signal": "USR1"},
                        healthcheck={"command": CHECK, "interval": "500ms", "timeout": "3s", "retries": 1}),
       "migrate": task("echo ran >>/data/runs", once=True, **DATA, **{"depends-on": {"my_db": "healthy"}}),
       "web": service("trap 'usleep 1200000; echo web >>/data/stops; exit' TERM; httpd -p 8000 -h /www", **DATA,
                      files={"/etc/a": {"text": "one\ntwo"}},
                      **{"depends-on": {"migrate": "completed"}, "stop-grace-period": "1m30s", "writable-root": True})}


def start_app(trustee):
    trustee.release(containers=APP, volumes={"my_data": "files"})
    put(trustee.folder / "state-one/workloads/site/secrets", {"DB_PASSWORD": PASSWORD + "\n"})
    one = Machine(trustee, "one", ("--image", trustee.folder / "web.tar")).says("[healthcheck] no ***")
    await_states(trustee, "degraded", my_db="unhealthy", migrate="waiting", web="waiting")
    put(one.volumes, {"my_data/well": ""})
    await_states(trustee, "running", my_db="running", migrate="finished", web="running")
    return one


def test_containers_start_and_stop_in_order_and_a_restore_repeats_no_migration(trustee):
    one = start_app(trustee)
    shown = " ".join(trustee.cli("workload", "show", "site", profile="treasury").stdout.split())
    for text in ("depends on my_db (healthy)", "once for each release", "secrets in healthcheck.3", "| one | two", "stop grace 90 s", "writable"):
        assert text in shown
    assert trustee.snapshot()
    assert [path.name for path in one.state.rglob("*") if path.is_file() and not path.is_symlink() and PASSWORD.encode() in path.read_bytes()] == [
        "DB_PASSWORD"]
    assert one.stop() == 0 and (one.volumes / "my_data/stops").read_text() == "web\ndb\n" and not list(one.volumes.glob(".copy-*"))
    two = Machine(trustee, "two", ()).says("restored snapshot").says("web: up")
    assert (two.volumes / "my_data/runs").read_text() == "ran\n"
    trustee.release(containers=APP | {"more": task("true")}, volumes={"my_data": "files"})
    wait_until(lambda: (two.volumes / "my_data/runs").read_text() == "ran\nran\n", two.printed)
    Site.assert_good(trustee)


@pytest.mark.full
def test_a_snapshots_test_uses_health_checks_and_only_new_data_is_migrated_again(trustee):
    def passes():
        assert trustee.snapshot()
        return trustee.cli("workload", "snapshot", "site", "--test", profile="oracle", check=False).returncode == 0
    one = start_app(trustee)
    assert passes() and "migrate: [test]" not in one.logged(), one.printed() + one.logged()
    one.kill()
    one = Machine(trustee, "one", ())
    wait_until(lambda: one.logged().count("web: up") == 2, one.printed)
    assert (one.volumes / "my_data/runs").read_text() == "ran\n"
    put(one.volumes, {"my_data/hangs": ""})
    assert not passes() and one.says("is unhealthy").says("within its timeout").stop() == 0
    shutil.rmtree(one.volumes / "my_data")
    one = Machine(trustee, "one", ("--restore", "none")).says("starting the containers")
    put(one.volumes, {"my_data/well": ""})
    wait_until((one.volumes / "my_data/runs").exists, one.printed)


@pytest.mark.full
def test_a_later_release_fills_an_empty_volume_and_repeats_a_failed_task(trustee):
    proxy = {"proxy": task("cat /srv/index.html", volumes={"/srv": "assets"})}
    trustee.release(containers=proxy, volumes={"assets": "none"})
    one = Machine(trustee, "one", ("--image", trustee.folder / "web.tar")).says("has failed")
    trustee.release(containers=proxy | {"web": service("cat /www/index.html", volumes={"/www": "assets"})}, volumes={"assets": "none"})
    one.says("web: hello").says("proxy: hello")
