"""What a new release restarts, and what `workload list` says about containers."""
import concurrent.futures
import http.client
import itertools
import json
import os
import re
import signal
import threading
import urllib.request

import pytest

from https_rig import HOST, Certificates, fetch, https_port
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


def test_a_release_that_is_replaced_before_it_starts_is_skipped_and_one_that_cannot_run_ends_the_instance_after_the_grace(site):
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
    wait_until(lambda: "cannot start yet" in instance.printed(), instance.printed)
    assert page(instance) == b"hello\n"
    site.cli("workload", "withdraw", "site", "--release", 3, profile="treasury")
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


HEALTHY = "    healthcheck: {command: ['true'], interval: 1s}\n"


def test_signers_see_what_a_machine_lacks_and_an_early_release_waits_for_it(site):
    def shows(text):
        wait_until(lambda: f"machine       one: {text}" in site.cli("workload", "show", "site", profile="treasury").stdout, instance.printed)

    first, second = Image(), Image({"www/index.html": b"second\n"})
    site.release(first)
    instance = site.launch()
    folder = instance.state / "workloads/site"
    (site.folder / "web.tar").unlink()
    site.submit(second.save(site.folder / "second.tar"), 2, "    secrets: [key]\n")
    shows("images missing, secrets missing")
    second.save(folder / "inbox/web.tar")
    shows("images present, secrets missing")
    site.approve()
    wait_until(lambda: "[workload.secret.missing]" in instance.printed(), instance.printed)
    assert page(instance) == b"hello\n" and len(os.listdir(instance.state / "images")) == 2
    assert "NOT STARTED  one: images present, secrets missing" in site.cli("workload", "list", profile="bytedance").stdout
    (folder / "secrets").mkdir()
    (folder / "secrets/key").write_text("provided late")
    wait_until(lambda: page(instance) == b"second\n", instance.printed)
    wait_until(lambda: second.id in (folder / "started-images").read_text())
    third = Image({"www/index.html": b"third\n"})
    site.release(third, 3)
    wait_until(lambda: set(os.listdir(instance.state / "images")) == {second.id[7:], third.id[7:]}, instance.printed)


@pytest.mark.full
def test_an_image_can_arrive_after_its_release_and_stays_while_a_snapshot_needs_it(site):
    site.terms = "    snapshots: {keep: 7d}\n    release-status: operator\n"
    site.adopt(2)
    settings = HEALTHY + "    volumes: {/data: data}\nvolumes: {data: files}\n"
    first, second = Image(), Image({"www/index.html": b"second\n"})
    site.release(first, 1, settings)
    instance = site.launch()
    site.cli("workload", "snapshot", "site", profile="oracle")
    wait_until(lambda: site.listed()["rollout"] == "ready", instance.printed)
    site.submit(second.save(site.folder / "second.tar"), 2, settings)
    site.approve()
    wait_until(lambda: "[workload.image.digest]" in instance.printed(), instance.printed)
    delivered, unused = instance.state / "workloads/site/inbox/web.tar", instance.state / "images" / ("f" * 64)
    delivered.write_bytes((site.folder / "second.tar").read_bytes()[:50_000])
    wait_until(lambda: "skipped" in instance.printed(), instance.printed)
    assert page(instance) == b"hello\n" and site.listed()["rollout"] == "pending"
    (unused / "layout").mkdir(parents=True)
    second.save(delivered)
    wait_until(lambda: not unused.exists(), instance.printed)
    assert set(os.listdir(unused.parent)) == {first.id[7:], second.id[7:]} and page(instance) == b"second\n"
    for version, fault in ((3, "    command: [no-such-program]\n"), (4, "    healthcheck: {command: ['false'], interval: 1s, retries: 1}\n")):
        (unused / "layout").mkdir(parents=True, exist_ok=True)
        site.release(Image({"www/index.html": b"%d\n" % version}), version, fault)
        wait_until(lambda: site.listed()["rollout"] == "failed", instance.printed)
    wait_until(lambda: not unused.exists(), instance.printed)
    assert (unused.parent / first.id[7:]).exists()
    site.assert_good()


@pytest.mark.parametrize("is_https", [pytest.param(False, marks=pytest.mark.full), True])
def test_an_upgrade_under_load_loses_no_write_or_mail(tmp_path, request, is_https):
    """The app and its database exit at once on SIGTERM, and the app sends each mail once, after its response."""
    relay, certificates = Mock(serve=Mock.swallow), Certificates(tmp_path)
    certificates.issue(HOST)
    site = Site(tmp_path, {"mail": f"host: api.example, port: {relay.port}, protocol: smtp, limit: 1MiB per year"},
                **({"port": https_port(port=8000)} if is_https else {}))
    request.addfinalizer(site.close)
    order = f"""#!/bin/sh
        usleep 50000; wget -qO- http://127.0.0.1:8001/cgi-bin/write?$QUERY_STRING >/dev/null || exit
        (usleep 400000; echo NOOP $QUERY_STRING) 2>/dev/null | nc api.example {relay.port} >/dev/null 2>&1 &
        printf 'Connection: close\\r\\nContent-Length: 2\\r\\n\\r\\n%s' $VERSION"""
    image = Image({"www/cgi-bin/order": order.encode(), "www/cgi-bin/write": b"#!/bin/sh\necho $QUERY_STRING >>/data/rows; echo; echo stored"})
    accepted, numbers, has_ended = {}, itertools.count(), threading.Event()

    def release(version):
        environment = {"VERSION": f"v{version}"}
        command = ["sh", "-c", "until wget -qO- http://127.0.0.1:8001/; do usleep 20000; done; " + IDLE[2]]
        site.release(image, version, f"    environment: {json.dumps(environment)}\n    command: {json.dumps(command)}\n" + container(
            "db", IDLE[2].replace("8000", "8001"), image="web.tar", volumes={"/data": "data"}, environment=environment))

    def keep_ordering():
        address = instance.published()
        connection = certificates.connect(address[1]) if is_https else http.client.HTTPConnection(*address, timeout=60)
        while not has_ended.is_set():
            number = str(next(numbers))
            response = fetch(connection, f"/cgi-bin/order?{number}", "POST")
            assert response.status == 200
            accepted[number] = response.body
            if not is_https:
                connection.close()

    def await_orders(version):
        wait_until(lambda: any(each.done() for each in clients) or list(accepted.values()).count(version) >= 12, instance.printed)

    release(1)
    instance = site.launch(options=("--allow-address", relay.address, *certificates.flags))
    wait_until(lambda: "web: up" in instance.logged() and (not is_https or "is served" in instance.printed()), instance.printed)
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        clients = [pool.submit(keep_ordering) for _ in range(4)]
        try:
            await_orders(b"v1")
            release(2)
            await_orders(b"v2")
        finally:
            has_ended.set()
    assert [each.exception() for each in clients] == [None] * 4
    assert sorted((instance.state / "workloads/site/volumes/data/rows").read_text().split()) == sorted(accepted)
    wait_until(lambda: sorted(relay.received.decode().split()[1::2]) == sorted(accepted), "one mail for each order")
    site.assert_good()
