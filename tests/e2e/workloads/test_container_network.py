"""Names and addresses inside a sandbox, in a shared network and on a bridge."""
import contextlib
import ipaddress
import json
import os
import socket

import pytest

from holdfast import run
from https_rig import APP_PORT, HOST, Certificates, fetch, https_port
from snapshot_rig import Machine, SnapshotTrustee, service, sh
from test_workload_gateway import terms
from workload_rig import Image, Mock, Site, both_networks, needs_root, wait_until

pytestmark = needs_root
BY_DNS = "$(nslookup -type=a {} 127.0.0.11 | sed -n 's/^Address: //p')"


def server(page, port=8000, **settings):
    return service(f"echo {page} >/tmp/index.html; httpd -p {port} -h /tmp", **settings)


@both_networks
def test_a_lookup_is_answered_and_only_a_connection_is_logged(tmp_path, network):
    mock = Mock()
    with contextlib.closing(Site(tmp_path, {"api": terms(mock)}, terms="    dns: answer-all\n")) as site:
        site.preamble = f"network: {network}\n"
        site.release(Image())
        instance = site.launch()
        assert all(ipaddress.ip_address(instance.resolve(name)).is_global for name in ("api.example", "inbox.example"))
        assert instance.echoes("api.example", mock.port) and not instance.echoes("tracker.example", mock.port)
        assert not instance.echoes("172.30.254.1", 80), "the bridge's own address leads nowhere"
        site.terms = ""
        site.adopt(2)
        wait_until(lambda: instance.resolve("later.example") is None)
        assert instance.resolve("web") and instance.resolve("1.2.0.192.in-addr.arpa") is None
        assert instance.stop() == 0 and mock.connections == 1
        assert {each["attempt"] for each in site.listed()["activity"]["blocked"]} == {
            f"tcp tracker.example:{mock.port}", "tcp 172.30.254.1:80", "dns later.example"}
        site.assert_good()


@pytest.mark.parametrize("network, sources", [("shared", {"0.0.0.0": "192.0.2.1", "127.0.0.1": "192.0.2.1", "::1": "2001:db8::1"}),
                                              ("bridge", {"0.0.0.0": "192.0.2.1"})])
def test_a_client_of_a_plain_port_is_not_local(tmp_path, network, sources):
    with contextlib.closing(Site(tmp_path, {}, port="{port: 20001, to: subjects, limit: 1MiB per address and hour}")) as site:
        site.preamble = f"network: {network}\n"
        site.release(Image())
        instance = site.launch()
        for address, source in sources.items():
            if ":" in address and not os.path.exists("/proc/sys/net/ipv6"):
                continue
            with instance.socket(family=socket.AF_INET6 if ":" in address else socket.AF_INET) as listener:
                listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                listener.bind((address, 20001))
                listener.listen()
                with socket.create_connection(instance.published()), listener.accept()[0] as served:
                    assert served.getpeername()[0] == source


def test_containers_on_a_bridge_use_the_same_port_and_find_each_other_by_any_name(tmp_path):
    Image().save(tmp_path / "web.tar")
    scripts = {"one": "nc -l -p 80 -e hostname", "two": "nc -l -p 80 -e hostname",
               "client": f"""for host in My_Db.local {BY_DNS.format('TWO')}; do until nc $host 80; do usleep 50000; done; done
                             hostname -i; xargs </proc/sys/net/ipv4/ip_local_port_range"""}
    containers = {name: {"image": "web.tar", "command": sh(script), "restart": "on-failure"} for name, script in scripts.items()}
    containers["one"]["aliases"] = ["My_Db.local"]
    (tmp_path / "a.yaml").write_text(json.dumps({"workload": "a", "version": 1, "network": "bridge", "containers": containers}) + "\n")
    done = run("workload", "try", tmp_path / "a.yaml", "--seconds", 60)
    assert {"client: one", "client: two", "client: 172.30.254.4", "client: 16384 65000"} <= set(done.stderr.splitlines()), done.stderr
    assert "did not try to reach anything outside" in done.stdout


@pytest.mark.full
def test_an_https_port_serves_through_upgrades_within_and_between_networks(tmp_path):
    certificates = Certificates(tmp_path)
    certificates.issue(HOST)
    with contextlib.closing(Site(tmp_path, {}, https_port())) as site:
        def release(version, preamble, **containers):
            site.preamble = preamble
            idle = f"    command: {json.dumps(service('true')['command'])}\n"
            site.release(Image(), version, idle + "".join(f"  {name}: {json.dumps(each)}\n" for name, each in containers.items()))

        def shows(page):
            with contextlib.closing(certificates.connect(instance.published()[1])) as connection:
                return fetch(connection, "/").body == page + b"\n"
        release(1, "", app=server("shared", APP_PORT))
        instance = site.launch(options=certificates.flags)
        wait_until(lambda: shows(b"shared"), instance.printed)
        release(2, "network: bridge\nports: {web: app}\n", other=server("other", APP_PORT), app=server("bridged", APP_PORT))
        wait_until(lambda: shows(b"bridged"), instance.printed)
        address = instance.resolve("app")
        release(3, "network: bridge\nports: {web: new}\n", new=server("moved", APP_PORT), app=server("changed", APP_PORT))
        wait_until(lambda: shows(b"moved"), instance.printed)
        assert instance.resolve("app") == address and instance.resolve("other") is None and instance.logged().count("web: up") == 2
        release(4, "", app=server("back", APP_PORT))
        wait_until(lambda: shows(b"back"), instance.printed)
        site.assert_good()


def test_a_port_needs_a_container_also_if_a_later_agreement_adds_it(tmp_path):
    with contextlib.closing(Site(tmp_path, {})) as site:
        file, second = Image().save(tmp_path / "web.tar"), "  db: {image: web.tar}\n"
        for site.preamble, cause in (("network: host\n", "'bridge' or 'shared'"), ("ports: {web: db}\n", "needs 'network: bridge'"),
                                     ("network: bridge\nports: {web: 80}\n", "the name of a container"),
                                     ("network: bridge\nports: {wbe: db}\n", "add 'ports: {web: CONTAINER}'")):
            done = site.submit(file, 1, second, check=False)
            assert done.returncode == 2 and cause in done.stderr, done.stderr
        site.preamble = "network: bridge\nports: {web: web}\n"
        site.release(Image(), 1, second)
        site.port += f", admin: {site.port}"
        site.adopt(2)
        printed = site.launch(options=("--publish", "admin=127.0.0.1:0")).printed()
        assert "port 'admin' is closed: no container serves it" in printed and "port 'web' is closed" not in printed
        wait_until(lambda: site.closed_ports() == {"admin": "no-container"}, site.closed_ports)


@pytest.mark.full
def test_a_snapshot_is_saved_and_tested_on_a_bridge(tmp_path):
    Image().save(tmp_path / "web.tar")
    proxy = service(f"until wget -qO /tmp/index.html http://{BY_DNS.format('db')}:8000/; do usleep 50000; done; httpd -p 8000 -h /tmp")
    with SnapshotTrustee(tmp_path) as trustee:
        trustee.release(network="bridge", ports={"web": "proxy"}, containers={"db": server("rows", volumes={"/db": "data"}), "proxy": proxy},
                        volumes={"data": {"container": "db", "save": ["wget", "-qO-", "http://127.0.0.1:8000/"], "restore-to": "rows"}})
        machine = Machine(trustee, "one", ("--image", tmp_path / "web.tar")).says("proxy: up")
        assert trustee.snapshot()
        assert "passed" in trustee.cli("workload", "snapshot", "site", "--test", profile="oracle").stdout
        assert "proxy: [test] up" in machine.logged() and machine.page() == "rows\n" and machine.stop() == 0
