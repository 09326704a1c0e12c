"""A task with `once` runs once on its data, through rollbacks, kills and restores."""
import pytest

from holdfast import run
from snapshot_rig import Machine, SnapshotTrustee, put, service, sh
from workload_rig import Image, Site, needs_root, wait_until

pytestmark = needs_root
UPLOADS = {"volumes": {"/www": "uploads"}}
MIGRATE = {"image": "web.tar", "once": True, **UPLOADS,
           "command": sh("echo ran >>/www/runs; echo begun; while [ -e /www/slow ]; do usleep 20000; done")}
FIRST = {"migrate": MIGRATE, "web": service("echo first; httpd -p 8000 -h /www", **UPLOADS, **{"depends-on": {"migrate": "completed"}})}


@pytest.fixture
def trustee(tmp_path):
    Image().save(tmp_path / "web.tar")
    with SnapshotTrustee(tmp_path) as one:
        yield one


def start(trustee, containers):
    trustee.release(containers=containers, volumes={"uploads": "files"})
    return Machine(trustee, "one", ("--image", trustee.folder / "web.tar"))


def decide(machine, *words):
    return run("workload", "exec", "site", *words, "--state", machine.state, "--dir", machine.trustee.dir, "--as", "oracle", check=False)


def test_a_rollback_repeats_no_migration_even_on_another_machine(trustee):
    one = start(trustee, FIRST).says("web: first")
    trustee.release(containers={"web": service("echo second; httpd -p 8000 -h /www", **UPLOADS)}, volumes={"uploads": "files"})
    assert one.says("web: second") and trustee.snapshot() and one.stop() == 0
    two = Machine(trustee, "two", ()).says("restored snapshot")
    trustee.release(containers=FIRST, volumes={"uploads": "files"})
    assert (two.says("web: first").volumes / "uploads/runs").read_text() == "ran\n"


def test_an_unknown_outcome_waits_for_the_trustees_decision(trustee):
    put(trustee.folder / "state-one/workloads/site/volumes", {"uploads/slow": ""})
    one = start(trustee, FIRST).says("migrate: begun")
    assert "waits for a decision" in decide(one, "migrate", "--outcome", "failed").stderr
    one.kill()
    one = Machine(trustee, "one", ()).says("holdfast workload exec site migrate --outcome succeeded")
    runs = one.volumes / "uploads/runs"
    assert runs.read_text() == "ran\n" and "web: first" not in one.logged()
    for wrong in ("web", "--outcome", "failed"), ("migrate", "--outcome", "perhaps"), ("migrate", "--outcome", "failed", "--", "true"):
        assert decide(one, *wrong).returncode != 0
    assert "runs again" in decide(one, "migrate", "--outcome", "failed").stdout
    wait_until(lambda: runs.read_text() == "ran\nran\n", one.printed)
    assert one.stop() == 0
    one = Machine(trustee, "one", ())
    wait_until(lambda: one.logged().count("waiting for a decision") == 2, one.printed)
    assert "counts as finished" in decide(one, "migrate", "--outcome", "succeeded").stdout
    one.says("web: first")
    assert wait_until(lambda: one.page("/runs"), one.printed) == "ran\nran\n"
    assert [each["kind"] for each in trustee.status()["attention"]].count("workload.exec") == 2
    Site.assert_good(trustee)


def test_a_server_with_restart_on_failure_is_no_task(trustee):
    one = start(trustee, {"web": service("httpd -p 8000 -h /www", restart="on-failure", **UPLOADS)}).says("web: up")
    assert trustee.snapshot() and "and is proven" in trustee.test().stdout, one.printed()


@pytest.mark.full
def test_volumes_that_have_served_are_saved_although_a_container_never_comes_up(trustee):
    one = start(trustee, {"web": service("httpd -p 8000 -h /www", **UPLOADS), "worker": {"image": "web.tar", "command": ["false"]}}).says("web: up")
    assert one.page() == "hello\n" and trustee.snapshot(), one.printed()
