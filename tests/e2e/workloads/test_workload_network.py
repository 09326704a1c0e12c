"""The gateway of a cluster. A plain network namespace stands in for the node, and a script for kubectl."""
import base64
import contextlib
import http.client
import json
import select
import socket
import ssl
import subprocess

import pytest

from test_workload_gateway import is_cut, open_echo, terms
from workload_api import KUBERNETES, SERVICE, approve
from workload_rig import AGREED, Instance, Mock, Site, needs_root, socket_beside, wait_until

pytestmark = needs_root
#: These addresses exist only in the test's namespaces.
NODE, ELSEWHERE = "10.1.1.2", "10.1.9.2"
KUBECTL = """#!/bin/sh
case "$*" in
  *" get secret gateway "*) cat "$0.secret" ;;
  *" get configmap admission "*) cat "$0.admission" ;;
  *" logs pod/web-0 "*) echo "a line of web-0" ;;
  *) echo "not found" >&2; exit 1 ;;
esac
"""


class Namespace(subprocess.Popen):
    """It ends when its input is closed, so a killed test leaves nothing behind."""

    def __init__(self):
        super().__init__(["unshare", "--net", "sh", "-c", "echo ready; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.stdout.readline() == b"ready\n"
        self.path = f"/proc/{self.pid}/ns/net"

    def run(self, script):
        subprocess.run(["nsenter", f"--net={self.path}", "sh", "-ec", "PATH=$PATH:/usr/sbin; " + script], check=True)

    def become_router_of(self, other, subnet):
        self.run(f"ip link add net{subnet} type veth peer name net{subnet} netns {other.pid}")
        for host, side in enumerate((self, other), 1):
            side.run(f"ip address add 10.1.{subnet}.{host}/24 dev net{subnet}; ip link set net{subnet} up")
        other.run(f"ip route replace default via 10.1.{subnet}.1")

    def listen(self, port):
        listener = socket_beside(self.pid)
        listener.bind(("", port))
        listener.listen()
        return listener


class Border(Instance):
    """A gateway that becomes the node's default route. Its methods open sockets on the node."""

    def __init__(self, site, subnet):
        self.node, self.network, self.resolver = site.node, site.namespace(), f"10.1.{subnet}.1"
        self.network.become_router_of(site.node, subnet)
        super().__init__(site, f"gateway-{subnet}", site.options(self.network.path))
        site.instances.append(self)
        wait_until(lambda: "the gateway is open" in self.printed() or self.process.poll() is not None, self.printed)
        assert self.process.poll() is None, self.printed()

    def container(self):
        return self.node.pid


class Cluster(Site):
    def __init__(self, folder, cleanup):
        self.mock, self.cleanup = Mock(), cleanup
        super().__init__(folder, {"api": terms(self.mock)}, terms=KUBERNETES)
        cleanup.callback(self.close)
        self.node, self.certificate, self.key = self.namespace(), folder / "inside.crt", folder / "inside.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=holdfast.internal", "-keyout", self.key,
                        "-out", self.certificate], check=True, capture_output=True)
        files = {"ca.crt": self.certificate, "server.crt": self.certificate, "server.key": self.key}
        for name, data in (("secret", {name: base64.b64encode(file.read_bytes()).decode() for name, file in files.items()}),
                           ("admission", {"workload": "site", "state": json.dumps({"services": {"web": NODE}})})):
            (folder / f"kubectl.{name}").write_text(json.dumps({"data": data}))
        (folder / "kubectl").write_text(KUBECTL)
        (folder / "kubectl").chmod(0o755)
        for name in ("kubeconfig", "web.tar"):
            (folder / name).touch()
        approve(self, objects=[SERVICE])

    def namespace(self):
        return self.cleanup.enter_context(Namespace())

    def options(self, network):
        return ("--allow-address", AGREED, "--gateway-only", "--network", network, "--kubeconfig", self.folder / "kubeconfig",
                "--kubectl", self.folder / "kubectl")

    def through(self, gateway):
        """A client of the vault on the node."""
        context, client = ssl.create_default_context(cafile=self.certificate), self.client()
        context.load_cert_chain(self.certificate, self.key)
        client.connection = http.client.HTTPConnection("holdfast.internal")
        client.connection.sock = context.wrap_socket(gateway.connect("holdfast.internal", 443), server_hostname="holdfast.internal")
        return client


@pytest.fixture
def site(tmp_path):
    with contextlib.ExitStack() as cleanup:
        yield Cluster(tmp_path, cleanup)


def test_a_node_reaches_only_destinations_and_the_vault_through_either_gateway(site):
    first = Border(site, 1)
    address = first.resolve("api.example")
    assert address.startswith(("198.18.", "198.19.")) and first.echoes(address, site.mock.port)
    assert site.deposit(site.through(first), "ana").status == 201
    assert site.through(first).call("GET", "/v1/workloads").code == "caller.workload"
    assert first.resolve("telemetry.example") is None and not first.echoes(ELSEWHERE, 80) and not first.echoes(address, 81)
    first.socket(socket.SOCK_DGRAM).sendto(b"x", (ELSEWHERE, 123))
    site.wait_for_attempts("dns telemetry.example", f"tcp {ELSEWHERE}:80 from {NODE}", f"tcp api.example:81 from {NODE}", "udp")

    second = Border(site, 2)
    assert second.echoes(address, site.mock.port), "an address that the first gateway gave works without a new lookup"
    assert site.through(second).call("GET", "/v1/flows/account/subjects/ana").status == 200
    assert len({each["instance"] for each in site.entries() if each["kind"] == "workload.connected"}) == site.mock.connections == 2
    assert site.cli("workload", "logs", "site", "--pod", "web-0", profile="oracle").stdout == "a line of web-0\n"
    assert "not found" in site.cli("workload", "logs", "site", "--pod", "web-1", profile="oracle", check=False).stderr
    site.assert_good()


def test_every_name_gets_an_answer_unless_that_would_hide_a_real_one(site):
    site.terms += "    dns: answer-all\n"
    site.adopt(2)
    gateway = Border(site, 1)
    assert gateway.resolve("inbox.example").startswith(("198.18.", "198.19.")) and not gateway.echoes("inbox.example", 25)
    assert not any(gateway.resolve(f"{name}.search.example") for name in ("api.example", "holdfast.internal", "db.site.svc.cluster.local"))
    site.wait_for_attempts(f"tcp inbox.example:25 from {NODE}")
    assert len(site.listed()["activity"]["blocked"]) == 1


def test_a_new_release_cuts_no_connection_and_a_suspension_cuts_all(site):
    gateway = Border(site, 1)
    with site.node.listen(8000) as service:
        outbound, client = open_echo(gateway, site.mock), socket.create_connection(gateway.published(), 60)
        served = service.accept()[0]

    def has_switched():
        is_new = site.listed()["instances"][0]["version"] == 2
        for sender, receiver in ((outbound, outbound), (client, served), (served, client)):
            sender.sendall(b"b")
            assert receiver.recv(1) == b"b"
        assert gateway.echoes("api.example", site.mock.port)
        return is_new
    approve(site, 2, objects=[SERVICE])
    wait_until(has_switched, gateway.printed)
    site.order("suspend", "app-us")
    assert all(map(is_cut, (outbound, client, served)))
    assert gateway.stop() == 0
    site.assert_good()


def test_a_call_to_the_vault_waits_for_the_server_unless_its_caller_leaves(site):
    gateway, path = Border(site, 1), "/v1/flows/account/subjects/ana"
    assert site.deposit(site.through(gateway), "ana").status == 201
    site.kill()
    abandoned, waiting = site.through(gateway).connection, site.through(gateway).connection
    for connection in (abandoned, waiting):
        connection.request("GET", path)
    abandoned.sock.shutdown(socket.SHUT_WR)
    assert select.select([abandoned.sock, waiting.sock], [], [], 20)[0] == [abandoned.sock]
    site.start()
    assert waiting.getresponse().status == 200
    site.assert_good()


def test_a_second_interface_gets_no_packets_and_prevents_the_next_start(site):
    gateway, outside = Border(site, 1), site.namespace()
    gateway.network.become_router_of(outside, 9)
    gateway.network.run("echo 1 > /proc/sys/net/ipv4/ip_forward")
    # The gateway redirects TCP and UDP, so only another protocol tests the rule against forwarding.
    ping = f"busybox ping -c 1 -W 1 {ELSEWHERE}"
    with outside.listen(80) as listener:
        assert not gateway.echoes(ELSEWHERE, 80)
        gateway.process.kill()
        gateway.process.wait()
        assert not gateway.echoes(ELSEWHERE, 80)
        site.node.run("! " + ping)
        gateway.network.run("nft delete table inet holdfast")
        site.node.run(ping)
        with gateway.connect(ELSEWHERE, 80) as unguarded:
            assert listener.accept()[1] == unguarded.getsockname(), "no earlier connection has arrived"

    for options, reason in ((site.options(gateway.network.path), "found [net1, net9]"), (site.options(site.namespace().path), "found []"),
                            (site.options(site.folder / "absent"), "[workload.network]"), ((), "pass --kubeconfig")):
        refused = subprocess.run(site.run_command("again", options), capture_output=True, text=True, timeout=60)
        assert refused.returncode != 0 and reason in refused.stderr
