"""What a new release restarts, and what `workload list` says about containers."""
import concurrent.futures
import json
import os
import re
import signal
import urllib.request

import pytest

from workload_rig import IDLE, Image, Mock, Site, needs_root, wait_until

pytestmark = needs_root


@pytest.fixture
def mock():
    return Mock()


@pytest.fixture
def site(tmp_path, mock):
    one = Site(tmp_path, {"api": f"host: api.example, port: {mock.port}, protocol: tcp, limit: 1MiB per year"})
    Image().save(tmp_path / "other.tar")
    yield one
    one.close()


def container(name, script="trap exit TERM; echo up; sleep 3600 & wait", **settings):
    return f"  {name}: {json.dumps({'image': 'other.tar', 'command': ['sh', '-c', script], **settings})}\n"


def page(instance):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open("http://%s:%d/" % instance.published(), timeout=60) as response:
        return response.read()


def states(site):
    return {each["name"]: (each["state"], each["restarts"]) for each in site.listed()["instances"][0].get("containers", [])}


def test_a_release_is_unpacked_while_the_port_serves_and_restarts_only_what_changed(site, mock):
    secrets = site.folder / "secrets"
    secrets.mkdir()
    (secrets / "key").write_text("one")
    kept = container("db") + container("keyed", secrets=["key"]) + container("migrate", "echo up", restart="on-failure")
    site.release(Image(), 1, kept + container("old"))
    instance = site.launch(options=("--allow-address", mock.address, "--secrets", secrets))
    wait_until(lambda: instance.logged().count(": up\n") == 5, instance.logged)
    (secrets / "key").write_text("two")

    # The image in the inbox is a pipe, so the unpacking lasts as long as the test wants.
    second = Image({"www/index.html": b"second\n"}, Cmd=["sh", "-c", "until [ -e /data/go ]; do usleep 10000; done; " + IDLE[2]])
    folder = instance.state / "workloads/site"
    os.mkfifo(folder / "inbox/web.tar")
    site.submit(second.save(site.folder / "second.tar"), 2, "    volumes: {/data: data}\n" + kept + container("new"))
    site.approve()
    wait_until(lambda: "inbox/web.tar" in instance.printed(), instance.printed)
    assert page(instance) == b"hello\n" and instance.echoes("api.example", mock.port)
    order = site.order("suspend", "app-us")
    wait_until(lambda: "port 'web' is closed" in instance.printed(), instance.printed)
    site.order("resume", order)
    wait_until(lambda: "port 'web' is open again" in instance.printed(), instance.printed)
    assert page(instance) == b"hello\n"
    second.save(folder / "inbox/web.tar")

    wait_until(lambda: "new: up" in instance.logged() and instance.logged().count("keyed: up") == 2, instance.printed)
    with concurrent.futures.ThreadPoolExecutor(1) as client:
        waiting = client.submit(page, instance)
        assert not concurrent.futures.wait([waiting], timeout=0.3).done, "a client waits for the new container to listen"
        (folder / "volumes/data/go").touch()
        assert waiting.result() == b"second\n"
    wait_until(lambda: "web: up" in instance.logged().split("new: up")[1])
    assert sorted(re.findall(r"(\w+): up\n", instance.logged())) == ["db", "keyed", "keyed", "migrate", "new", "old", "web", "web"]
    wait_until(lambda: set(states(site)) == {"db", "keyed", "migrate", "new", "web"})
    with open(f"/proc/{instance.container()}/root/etc/hosts") as hosts:
        assert hosts.readline().split()[3:] == ["web", "db", "keyed", "migrate", "new"]
    assert instance.echoes("api.example", mock.port) and instance.printed().count("is published") == 1
    assert [(entry["kind"], entry.get("version")) for entry in site.entries() if entry["kind"] in ("workload.started", "workload.stopped")] == [
        ("workload.started", 1), *[("workload.stopped", None), ("workload.started", 2)] * 2]
    site.assert_good()


def test_a_replaced_release_loses_its_destinations_when_it_is_withdrawn(site, mock):
    site.release(Image())
    instance = site.launch(options=("--allow-address", mock.address))
    second, pipe = Image({"www/index.html": b"second\n"}), instance.state / "workloads/site/inbox/web.tar"
    os.mkfifo(pipe)
    site.submit(second.save(site.folder / "second.tar"), 2)
    site.approve()
    assert instance.echoes("api.example", mock.port)
    site.cli("workload", "withdraw", "site", "--release", 1, profile="treasury")
    wait_until(lambda: not instance.echoes("api.example", mock.port), instance.printed)
    second.save(pipe)
    wait_until(lambda: instance.logged().count("web: up") == 2, instance.printed)
    assert page(instance) == b"second\n"
    site.assert_good()


def test_a_release_that_is_replaced_before_it_starts_is_skipped_and_one_that_cannot_run_ends_the_instance(site):
    image = Image()
    site.release(image)
    instance = site.launch(options=("--stop-timeout", 60))
    first = instance.container()
    with open(f"/proc/{first}/stat") as status:
        shell = int(status.read().split()[3])
    os.kill(shell, signal.SIGSTOP)  # The upgrade waits for this container to stop.
    for version in (2, 3):
        site.release(image, version, f"    environment: {{VERSION: v{version}}}\n")
        wait_until(lambda: "version 2" in instance.printed())
    os.kill(shell, signal.SIGCONT)
    wait_until(lambda: instance.logged().count("web: up") == 2, instance.printed)
    assert [entry["version"] for entry in site.entries() if entry["kind"] == "workload.started"] == [1, 3]
    site.release(image, 4, "    command: [no-such-program]\n")
    assert instance.process.wait(60) == 2 and "[workload.container]" in instance.printed()
    assert site.listed()["instances"][0]["state"] == "stopped"
    site.assert_good()


def test_the_list_shows_crash_loops_to_auditors_and_a_task_runs_until_it_succeeds(site):
    task = container("task", "[ -e /data/tried ] || { touch /data/tried; exit 1; }", restart="on-failure", volumes={"/data": "data"})
    site.release(Image(), 1, task + container("crashes", "exit 3", restart="on-failure") + container("ends", "true"))
    assert "restart     on-failure" in site.cli("workload", "show", "site", profile="treasury").stdout
    site.launch()
    wait_until(lambda: (now := states(site)) and now["task"] == ("finished", 1) and min(now["crashes"][1], now["ends"][1]) > 1)
    assert {name: state for name, (state, _) in states(site).items()} == {
        "web": "running", "task": "finished", "crashes": "restarting", "ends": "restarting"}
    assert site.listed()["instances"][0]["state"] == "degraded"
    assert "one: DEGRADED (2 of 4 containers restarting)" in site.cli("workload", "list", profile="oracle").stdout
    for_operator = site.cli("workload", "list", profile="bytedance").stdout
    assert "one: gateway connected" in for_operator and "crashes" not in for_operator
    assert b"restarting" not in site.client("bytedance").call("GET", "/v1/workloads").body
    site.release(Image(), 2, task)
    wait_until(lambda: states(site) == {"web": ("running", 0), "task": ("finished", 1)})
    assert site.listed()["instances"][0]["state"] == "running"
    site.assert_good()
