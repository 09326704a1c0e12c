"""`holdfast workload run` with real containers. Every destination is a mock on loopback."""
import hashlib
import http.client
import json
import os
import pathlib
import select
import shutil
import signal
import smtplib
import socket
import ssl
import subprocess
import threading
import time

import pytest

from holdfast import run
from workload_rig import (AGREED, IDLE, NOT_AGREED, Image, Instance, Mock, Site, both_networks, descendants, needs_root, program_of,
                          wait_until)

pytestmark = needs_root


@pytest.fixture(scope="module")
def image():
    return Image()


@pytest.fixture
def network():
    return "shared"


@pytest.fixture
def make_site(tmp_path, image, network):
    made = []

    def make(destinations, **options):
        made.append(Site(tmp_path, destinations, **options))
        made[-1].preamble = f"network: {network}\n"
        made[-1].release(image)
        return made[-1]
    yield make
    for site in made:
        site.close()


def terms(mock, protocol="tcp", limit="1GiB per year"):
    return f"host: api.example, port: {mock.port}, protocol: {protocol}, limit: {limit}"


def is_cut(connection):
    try:
        return connection.recv(1) == b""
    except ConnectionError:
        return True


def open_echo(instance, mock):
    connection = instance.connect("api.example", mock.port)
    connection.sendall(b"a")
    assert connection.recv(1) == b"a"
    return connection


def fetch(address, path="/", source="127.0.0.1"):
    connection = http.client.HTTPConnection(*address, timeout=60, source_address=(source, 0))
    try:
        connection.request("GET", path)
        return connection.getresponse().read()
    except (ConnectionError, http.client.IncompleteRead):
        return None
    finally:
        connection.close()


@both_networks
def test_only_agreed_destinations_are_reached_and_the_rest_is_counted_in_private(make_site):
    def check_log_first(mock, connection):
        mock.logged = [entry for entry in site.entries() if entry["kind"] == "workload.connected"]
        mock.echo(connection)
    agreed, numeric, other = Mock(serve=check_log_first), Mock(), Mock(NOT_AGREED)
    site = make_site({"api": terms(agreed), "db": terms(numeric).replace("api.example", AGREED)})
    instance = site.launch()
    assert instance.echoes("api.example", agreed.port)
    assert [(entry["destination"], entry["to"]) for entry in agreed.logged] == [("api", "mailer")]
    assert instance.echoes(AGREED, numeric.port)

    assert instance.resolve("secret-marker.example") is None
    assert not instance.echoes(NOT_AGREED, other.port) and not instance.echoes("api.example", numeric.port)
    assert not instance.echoes(AGREED, agreed.port), "a destination that is agreed by name is reached only by name"
    instance.socket(socket.SOCK_DGRAM).sendto(b"x", (NOT_AGREED, other.port))
    site.wait_for_attempts("dns secret-marker.example", f"tcp {NOT_AGREED}:{other.port}", "udp",
                           f"tcp api.example:{numeric.port}")
    assert (other.connections, numeric.connections, agreed.connections) == (0, 1, 1)
    assert "secret-marker" in site.cli("workload", "list", profile="treasury").stdout
    assert instance.stop() == 0
    assert "secret-marker" not in (json.dumps(site.entries()) + instance.printed() +
                                   site.cli("workload", "list", profile="bytedance").stdout)
    used = site.listed()["activity"]["destinations"][0]
    assert (used["sent_bytes"], used["left_bytes"]) == (4, (1 << 30) - 4), "a clean stop returns the reserved rest"
    site.assert_good()


@both_networks
def test_an_internal_address_is_refused_unless_the_trustee_allows_it(make_site):
    mock = Mock()
    site = make_site({"api": terms(mock)})
    assert not site.launch(options=()).echoes("api.example", mock.port)
    site.wait_for_attempts(f"address {AGREED} of api is loopback")
    assert mock.connections == 0


@both_networks
def test_tls_and_starttls_pass_through_only_with_the_agreed_server_name(make_site, tmp_path):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=api.example", "-keyout",
                    tmp_path / "mock.key", "-out", tmp_path / "mock.crt"], check=True, capture_output=True)
    server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    server.load_cert_chain(tmp_path / "mock.crt", tmp_path / "mock.key")
    names = []
    server.sni_callback = lambda connection, name, context: names.append(name)
    client = ssl.create_default_context(cafile=tmp_path / "mock.crt")

    def serve_mail(mock, connection):
        for reply in (b"220 mock\r\n", b"250-mock\r\n250 STARTTLS\r\n"):
            connection.sendall(reply)
            connection.recv(1000)
        connection.sendall(b"220 go ahead\r\n")
        mock.echo(server.wrap_socket(connection, server_side=True))

    def start_mail(name):
        mail = smtplib.SMTP(local_hostname="site")
        mail.sock, mail._host = instance.connect("api.example", smtp.port), name
        mail.getreply()
        mail.starttls(context=client)
        return mail.sock

    tls = Mock(serve=lambda mock, connection: mock.echo(server.wrap_socket(connection, server_side=True)))
    smtp = Mock(serve=serve_mail)
    site = make_site({"api": terms(tls, "tls"), "mail": terms(smtp, "smtp")})
    instance = site.launch()
    for start in (lambda name: client.wrap_socket(instance.connect("api.example", tls.port), server_hostname=name),
                  start_mail):
        with start("api.example") as connection:
            connection.sendall(b"secret")
            assert connection.recv(6) == b"secret"
        with pytest.raises(OSError):
            start("other.example")
    assert not instance.echoes("api.example", tls.port)
    site.wait_for_attempts("server-name other.example at api", "server-name other.example at mail", "not-tls api")
    assert names == ["api.example"] * 2 and tls.connections == 1


def test_mail_does_not_leave_before_starttls(make_site):
    def serve_mail(mock, connection):
        connection.sendall(b"220 mock\r\n")
        while data := connection.recv(1000):
            mock.received += data
            connection.sendall(b"250 ok\r\n")

    relay = Mock(serve=serve_mail)
    site = make_site({"mail": terms(relay, "smtp")})
    mail = smtplib.SMTP(local_hostname="site")
    mail.sock = site.launch().connect("api.example", relay.port)
    mail.getreply()
    with pytest.raises(smtplib.SMTPSenderRefused, match="530"):
        mail.sendmail("site@example.org", "ida@example.org", "a secret")
    site.wait_for_attempts("not-tls mail")
    assert relay.received == b"ehlo site\r\n"


def test_a_large_transfer_arrives_whole_in_both_directions(make_site):
    mock = Mock()
    site = make_site({"api": terms(mock)})
    data = os.urandom(1 << 20) * 24
    with site.launch().connect("api.example", mock.port) as connection:
        threading.Thread(target=lambda: (connection.sendall(data), connection.shutdown(socket.SHUT_WR))).start()
        assert connection.makefile("rb").read() == data


def test_each_connection_of_a_burst_is_logged_and_passes(make_site):
    mock = Mock()
    site = make_site({"api": terms(mock)})
    instance = site.launch()
    assert instance.echoes("api.example", mock.port)
    # The server is paused so that more connections wait for their entries than the gateway has calls in flight.
    site.process.send_signal(signal.SIGSTOP)
    try:
        address = instance.resolve("api.example")
        burst = [instance.connect(address, mock.port) for _ in range(40)]
        assert mock.connections == 1
    finally:
        site.process.send_signal(signal.SIGCONT)
    for connection in burst:
        with connection:
            connection.sendall(b"a")
            assert connection.recv(1) == b"a"
    assert sum(entry["kind"] == "workload.connected" for entry in site.entries()) == mock.connections == 41


def test_a_limit_holds_across_machines_and_a_crash_forfeits_its_block(make_site):
    mock = Mock(serve=Mock.swallow)
    site = make_site({"api": terms(mock, limit="256KiB per year")})
    crashed, others = site.launch("crashed"), [site.launch("one"), site.launch("two")]
    with crashed.connect("api.example", mock.port) as connection:
        connection.sendall(b"0123456789")
        wait_until(lambda: len(mock.received) == 10)
        crashed.process.kill()

    def flood(instance):
        with pytest.raises(ConnectionError), instance.connect("api.example", mock.port) as connection:
            for _ in range(100_000):
                connection.sendall(bytes(1000))
    threads = [threading.Thread(target=flood, args=(instance,)) for instance in others]
    for action in (threading.Thread.start, threading.Thread.join):
        for thread in threads:
            action(thread)
    wait_until(lambda: mock.ended == mock.connections)
    assert 10 < len(mock.received) <= (256 << 10) - 1024 + 10
    assert site.listed()["activity"]["destinations"][0]["left_bytes"] == 0
    site.wait_for_attempts("limit api")
    site.assert_good()


@both_networks
def test_a_suspension_cuts_open_connections_until_it_is_lifted(make_site):
    mock = Mock()
    site = make_site({"api": terms(mock)})
    instance = site.launch()
    for party, page in (("mailer", b"hello\n"), ("app-us", None)):
        connections = [open_echo(instance, mock) for _ in range(5)]
        order = site.order("suspend", party)
        assert all(map(is_cut, connections)) and not instance.echoes("api.example", mock.port)
        assert fetch(instance.published()) == page
        assert "CLOSED" in site.cli("workload", "list", profile="bytedance").stdout
        site.order("resume", order)
        wait_until(lambda: instance.echoes("api.example", mock.port))
    site.assert_good()


def test_a_new_agreement_version_closes_only_what_it_changes(make_site):
    kept, removed, added = Mock(), Mock(), Mock()
    site = make_site({"kept": terms(kept), "api": terms(removed)})
    instance = site.launch()
    staying, going = open_echo(instance, kept), open_echo(instance, removed)
    site.destinations["api"] = terms(added)
    site.adopt(2)
    assert is_cut(going) and not instance.echoes("api.example", removed.port)
    assert instance.echoes("api.example", added.port)
    staying.sendall(b"b")
    assert staying.recv(1) == b"b"
    site.assert_good()


@both_networks
def test_a_published_port_has_ranges_and_a_limit_for_each_address(make_site):
    site = make_site({}, port="{port: 8000, to: mailer, use: essential.service, from: [127.0.0.8/30], "
                              "limit: 400KiB per address and hour}")
    instance = site.launch()
    address = instance.published()
    assert fetch(address) is None
    # The limit renews on the hour, which can happen once during these three requests.
    assert None in [fetch(address, "/large", "127.0.0.9") for _ in range(3)][1:]
    assert fetch(address, "/large", "127.0.0.10") == bytes(300_000)
    site.wait_for_attempts("range web", "limit web")
    assert instance.stop() == 0
    activity = site.listed()["activity"]
    assert activity["ports"][0]["sent_bytes"] > 700_000 and "127.0.0" not in json.dumps(activity)


@both_networks
def test_the_workloads_credentials_work_only_at_its_gateway(make_site):
    site = make_site({})
    instance = site.launch()
    root = pathlib.Path(f"/proc/{instance.container()}")
    environment = dict(each.split("=", 1) for each in (root / "environ").read_text().split("\0") if each)
    assert environment["HOLDFAST_SERVER"] == "https://holdfast.internal"
    certificate, key, authority = (f"{root}/root{environment[f'HOLDFAST_{name}']}" for name in ("CERT", "KEY", "CA"))
    context = ssl.create_default_context(cafile=authority)
    context.load_cert_chain(certificate, key)
    client = site.client()
    client.connection = http.client.HTTPConnection("holdfast.internal")
    client.connection.sock = context.wrap_socket(instance.connect("holdfast.internal", 443),
                                                 server_hostname="holdfast.internal")
    assert site.deposit(client, "ana").status == 201
    assert client.call("GET", "/v1/flows/account/subjects/ana").json()["profile"]["email"] == "ana@example.org"
    assert client.call("GET", "/v1/workloads").code == "caller.workload"
    assert site.client("app-us").call("GET", "/v1/flows/account/subjects/ana").code == "caller.confined"
    outside = run("get", "account", "ana", "--server", site.url, "--ca", site.dir / "tls/ca.crt", "--cert", certificate,
                  "--key", key, check=False)
    assert outside.returncode != 0 and "example.org" not in outside.stdout


def hold_connections(instance, mock, fail):
    """An open, a new and an inbound connection, each with a request that the gateway holds back after `fail()`."""
    def pauses():
        return instance.printed().count("no contact with the server; connections are paused")
    held, earlier = [open_echo(instance, mock)], pauses()
    before = mock.connections, len(mock.received)
    fail()
    wait_until(lambda: pauses() > earlier, instance.printed)
    held += [instance.connect("api.example", mock.port), socket.create_connection(instance.published(), 60)]
    for connection in held:
        connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
    assert not select.select(held, [], [], 0.3)[0] and (mock.connections, len(mock.received)) == before
    return held


def test_connections_wait_while_the_server_is_down_or_hangs_and_a_restore_is_survived(make_site):
    mock = Mock()
    site = make_site({"api": terms(mock)})
    site.stop()
    shutil.copytree(site.dir / "data", site.folder / "snapshot")
    instance = site.start().launch()

    def restore():
        shutil.rmtree(site.dir / "data")
        shutil.move(site.folder / "snapshot", site.dir / "data")
        run("store", "mark-restored", "--dir", site.dir)
        site.start().settle()
    for fail, recover in ((site.kill, site.start), (site.stop, restore),
                          (lambda: site.process.send_signal(signal.SIGSTOP), lambda: site.process.send_signal(signal.SIGCONT))):
        container = instance.container()
        held = hold_connections(instance, mock, fail)
        recover()
        if recover is restore:
            assert all(map(is_cut, held)), "the restored log has no record of this instance"
        else:
            assert [connection.recv(4) for connection in held] == [b"GET ", b"GET ", b"HTTP"]
        wait_until(lambda: instance.echoes("api.example", mock.port), instance.printed)
        assert instance.container() == container
    assert "/v1/workloads" not in instance.printed()
    site.assert_good()


def test_a_suspension_during_a_pause_discards_what_was_held(make_site):
    mock = Mock()
    site = make_site({"api": terms(mock)})
    instance = site.launch()
    *outbound, inbound = hold_connections(instance, mock, site.kill)
    instance.process.send_signal(signal.SIGSTOP)  # Its next policy must already have the suspension.
    try:
        site.start().order("suspend", "mailer")
    finally:
        instance.process.send_signal(signal.SIGCONT)
    assert all(map(is_cut, outbound)) and inbound.recv(4) == b"HTTP"
    assert (mock.connections, mock.received) == (1, b"a")


@pytest.mark.full
def test_a_pause_ends_with_a_reset_after_30_seconds(make_site):
    mock = Mock()
    site = make_site({"api": terms(mock)})
    instance, begun = site.launch(), time.monotonic()
    held = hold_connections(instance, mock, site.kill)
    assert select.select(held, [], [], 45)[0] and time.monotonic() - begun >= 30
    assert all(map(is_cut, held)) and fetch(instance.published()) is None and mock.received == b"a"
    site.start()
    wait_until(lambda: instance.echoes("api.example", mock.port), instance.printed)


@both_networks
def test_the_proxy_protocol_passes_the_clients_address_before_its_bytes(make_site, network):
    site = make_site({}, port="{port: 8001, to: subjects, limit: 1MiB per address and hour, proxy-protocol: true}")
    instance, forged = site.launch(), b"PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n"
    with instance.socket() as listener:
        listener.bind(("", 8001))
        listener.listen()
        with socket.create_connection(instance.published(), source_address=("127.0.0.9", 0)) as client:
            client.sendall(forged)
            client.shutdown(socket.SHUT_WR)
            header = f"PROXY TCP4 127.0.0.9 127.0.0.1 {client.getsockname()[1]} {instance.published()[1]}\r\n"
            served, (source, _) = listener.accept()
            assert source == {"shared": "127.0.0.1", "bridge": "172.30.254.1"}[network]
            assert served.makefile("rb").read() == header.encode() + forged


@pytest.mark.parametrize("network", ["shared", pytest.param("bridge", marks=pytest.mark.full)])
def test_killing_the_runtime_or_the_gateway_leaves_nothing_behind(make_site):
    mock = Mock()
    site = make_site({"api": terms(mock)})
    instance = site.launch()
    first = descendants(instance.process.pid)
    os.kill(first[0], signal.SIGKILL)
    wait_until(lambda: not any(map(program_of, first)))
    connection, second = open_echo(instance, mock), descendants(instance.process.pid)
    instance.process.kill()
    assert is_cut(connection)
    wait_until(lambda: not any(map(program_of, second)) and mock.ended == 1)

    # A start is killed at each moment from the import of the image to the start of the container.
    for step in range(12):
        shutil.rmtree(instance.state / "images", ignore_errors=True)
        starting = Instance(site, "one", ())
        time.sleep(step * 0.04)
        children = descendants(starting.process.pid)
        starting.process.kill()
        starting.process.wait()
        wait_until(lambda: not any(map(program_of, children)))
    wait_until(lambda: subprocess.run(["pgrep", "-f", str(instance.state)], capture_output=True).returncode == 1)
    assert str(site.folder) not in pathlib.Path("/proc/self/mountinfo").read_text()
    assert not list((instance.state / "workloads/site/run").iterdir())
    assert site.launch().echoes("api.example", mock.port)
    site.assert_good()


def test_a_later_run_removes_the_control_groups_of_a_killed_one(make_site):
    site = make_site({})
    crashed = site.launch()
    name = "holdfast-site-web-" + hashlib.sha256(bytes(crashed.state / "workloads/site/run")).hexdigest()[:8]

    def groups():
        return [folder for folder, _, _ in os.walk("/sys/fs/cgroup") if folder.endswith("/" + name)]
    children = descendants(crashed.process.pid)
    crashed.process.kill()
    crashed.process.wait()
    wait_until(lambda: not any(map(program_of, children)))
    assert groups()
    # A frozen container misses the stop timeout, so runc is killed and removes nothing.
    again = site.launch(options=("--stop-timeout", "1"))
    os.kill(next(pid for pid in descendants(again.process.pid) if program_of(pid) == "sh"), signal.SIGSTOP)
    assert again.stop() == 0 and groups() == []


def test_an_instance_follows_releases_and_stops_on_the_trustees_word(make_site, image):
    mock = Mock()
    site = make_site({"api": terms(mock)})
    instance = site.launch()
    again = subprocess.run(site.run_command("one"), capture_output=True, text=True)
    assert "[workload.running]" in again.stderr
    mistyped = subprocess.run(site.run_command("two", ("--publish", "wbe=127.0.0.1:0")), capture_output=True, text=True)
    assert mistyped.returncode == 2 and "it has web" in mistyped.stderr

    # The second release exits once. It then finds its file in the volume, and sends by name with its own client.
    script = ("[ -e /data/seen ] || { touch /data/seen; echo private-output; exit 7; }; "
              f"echo from-inside | nc -w 1 api.example {mock.port}; " + IDLE[2])
    second = Image({"www/index.html": b"second\n"})
    site.release(second, 2, f"    volumes: {{/data: data}}\n    command: {json.dumps(['sh', '-c', script])}\n")
    wait_until(lambda: fetch(instance.published()) == b"second\n", instance.printed)
    wait_until(lambda: mock.received == b"from-inside\n")
    assert "private-output" not in instance.printed()
    starts = [entry for entry in site.entries() if entry["kind"] == "workload.started"]
    assert [(entry["version"], entry["machine"], len(entry["images"])) for entry in starts] == [(1, "one", 1), (2, "one", 1)]

    read = ("workload", "logs", "site", "--state", instance.state)
    refused = site.cli(*read, profile="treasury", check=False)
    assert refused.returncode == 4 and refused.stdout == ""
    assert "web: private-output\n" in site.cli(*read, profile="oracle").stdout
    assert [entry["party"] for entry in site.entries() if entry["kind"] == "workload.log-read"] == ["oracle"]

    assert site.listed()["instances"][0]["state"] == "running"
    assert site.cli("workload", "stop", "site", profile="bytedance", check=False).returncode == 4
    site.cli("workload", "stop", "site", profile="oracle")
    assert instance.process.wait(60) == 0 and site.listed()["instances"][0]["state"] == "stopped"
    assert "is closed: this instance was stopped" in instance.printed()

    image.save(site.folder / "web.tar")
    wrong = subprocess.run(site.run_command("two"), capture_output=True, text=True)
    assert wrong.returncode == 2 and second.id in wrong.stderr and image.id in wrong.stderr
    instance = site.launch()
    site.cli("workload", "withdraw", "site", profile="treasury")
    assert instance.process.wait(60) == 4 and "withdrawn" in instance.printed()
    assert "Next: 'holdfast workload submit'" in instance.printed()
    assert [each["machine"] for each in site.listed()["instances"]] == ["one"]
    site.assert_good()


@pytest.mark.parametrize("by_signal", (True, False))
def test_a_stop_during_an_upgrade_does_not_start_the_new_release(make_site, image, by_signal):
    site = make_site({})
    # This container stops only when the test lets it.
    script = "trap 'echo stopping; until [ -e /data/go ]; do usleep 10000; done; exit' TERM; sleep 3600 & wait"
    site.release(image, 2, f"    volumes: {{/data: data}}\n    command: {json.dumps(['sh', '-c', script])}\n")
    instance = site.launch(options=("--stop-timeout", 60))
    site.release(image, 3)
    folder = instance.state / "workloads/site"
    wait_until(lambda: (folder / "output.log").exists())
    socket.create_connection(instance.published()).close()
    assert instance.resolve("holdfast.internal"), "the vault stays reachable while containers stop"
    if by_signal:
        instance.process.terminate()
    else:
        site.cli("workload", "stop", "site", profile="oracle")
    (folder / "volumes/data/go").touch()
    assert instance.process.wait(60) == 0
    assert [entry["version"] for entry in site.entries() if entry["kind"] == "workload.started"] == [2]


def test_a_response_arrives_although_the_peer_closed_without_reading_the_request(make_site):
    mock = Mock(serve=lambda mock, connection: (connection.recv(1), connection.sendall(b"too large")))
    site = make_site({"api": terms(mock)})
    instance = site.launch()
    for _ in range(5):
        with instance.connect("api.example", mock.port) as connection:
            connection.settimeout(30)  # The gateway must not wait a minute for a socket that was reset.
            with pytest.raises(ConnectionError):
                for _ in range(100_000):
                    connection.sendall(bytes(10_000))
            assert connection.recv(100) == b"too large"
