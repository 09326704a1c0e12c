"""A real nginx before each port, set up as docs/operate/install.md says."""
import json
import os
import pathlib
import shutil
import socket
import subprocess
import time
import urllib.parse

import pytest
from holdfast import HANG_SECONDS, Client, disclose, free_port, run
from raw import Wire

STREAM = pathlib.Path("/usr/lib/nginx/modules/ngx_stream_module.so")

pytestmark = pytest.mark.skipif(shutil.which("nginx", path=os.defpath + ":/usr/sbin") is None, reason="nginx is not installed")


@pytest.fixture
def nginx(tmp_path):
    """Starts nginx with a block of configuration in which @port@ is its own; answers that port."""
    running = []

    def start(block, before=""):
        port = free_port()
        folder = tmp_path / f"nginx-{port}"
        folder.mkdir()
        user = "user root;" if os.geteuid() == 0 else ""  # else its worker could not enter the folder
        temporary = "".join(f"{kind}_temp_path {folder}/{kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (folder / "nginx.conf").write_text(
            f"{before} daemon off; {user} worker_processes 1; pid {folder}/pid; events {{}}\n"
            + block.replace("@port@", f"127.0.0.1:{port}").replace("http {", f"http {{ access_log off; {temporary}"))
        with open(folder / "output", "wb") as output:
            process = subprocess.Popen(["/usr/sbin/nginx", "-p", folder, "-c", folder / "nginx.conf", "-e", folder / "error.log"],
                                       stdout=output, stderr=output)
        running.append(process)
        for _ in range(3000):
            try:
                socket.create_connection(("127.0.0.1", port), timeout=1).close()
                return port
            except OSError:
                assert process.poll() is None, (folder / "output").read_text()
                time.sleep(0.01)
        raise AssertionError("nginx does not listen")

    yield start
    for process in running:
        process.terminate()
        process.wait(timeout=HANG_SECONDS)


def test_the_evidence_goes_through_a_plain_proxy(shared, nginx, tmp_path):
    app = shared.client("app-us")
    shared.deposit(app, "p1")
    assert disclose(app, "account", "p1").status == 200
    upstream = urllib.parse.urlsplit(shared.evidence_url)
    port = nginx("http { server { listen @port@; location /log/ { proxy_pass http://%s; } } }" % upstream.netloc)
    url = f"http://127.0.0.1:{port}/log"
    verified = shared.verify(source=url)
    assert verified.returncode == 0, verified.stdout + verified.stderr
    run("log", "export", tmp_path / "mirror", "--log", url, "--log-key", shared.dir / "keys/log.vkey")
    assert (tmp_path / "mirror/checkpoint").read_text().startswith("oracle.example/evidence\n")


def test_the_api_behind_a_proxy_that_passes_connections_on_knows_its_callers(shared, nginx):
    if not STREAM.exists():
        pytest.skip("libnginx-mod-stream is not installed")
    app = shared.client("app-us")
    shared.deposit(app, "p2")
    upstream = urllib.parse.urlsplit(shared.url)
    port = nginx("stream { server { listen @port@; proxy_pass %s; } }" % upstream.netloc, f"load_module {STREAM};")
    assert disclose(Client(f"https://127.0.0.1:{port}", shared.context("app-us")), "account", "p2").status == 200
    answer = disclose(Client(f"https://127.0.0.1:{port}", shared.context()), "account", "p2")
    assert (answer.status, answer.code) == (401, "caller.certificate.missing")


def test_where_tls_ends_at_the_proxy_everybody_is_the_proxy(shared, nginx):
    """Why docs/operate/install.md has no such proxy before the API."""
    app = shared.client("app-us")
    shared.deposit(app, "p3")
    upstream = urllib.parse.urlsplit(shared.url)
    pair = shared.dir / "clients/app-us"
    port = nginx(f"http {{ server {{ listen @port@; location / {{ proxy_pass https://{upstream.netloc};"
                 f" proxy_ssl_certificate {pair}.crt; proxy_ssl_certificate_key {pair}.key; proxy_ssl_protocols TLSv1.3; }} }} }}")
    anybody = Client(f"http://127.0.0.1:{port}", None)
    assert disclose(anybody, "account", "p3").status == 200
    lines = "".join(json.dumps({"subject": each}) + "\n" for each in ("p3", "nobody"))
    batch = anybody.call("POST", "/v1/flows/account/batch", lines, {"Content-Type": "application/x-ndjson"})
    assert batch.status == 200 and [line.get("subject") for line in batch.lines()] == ["p3", "nobody"]


def read_to_the_end(wire):
    while wire.more():
        pass
    return wire.left


def test_a_stream_over_http_1_0_ends_with_the_connection(shared):
    app = shared.client("app-us")
    shared.deposit(app, "p4")
    body = b'{"subject":"p4"}\n'
    head = (b"POST /v1/flows/account/batch HTTP/1.0\r\nContent-Type: application/x-ndjson\r\nExpect: 100-continue\r\n"
            b"Content-Length: %d\r\n\r\n" % len(body))
    with Wire(shared.url, shared.context("app-us")) as wire:
        wire.send(head + body)
        fields, answer = read_to_the_end(wire).split(b"\r\n\r\n", 1)
    assert fields.startswith(b"HTTP/1.1 200 ") and b"\r\nConnection: close" in fields
    assert b"Transfer-Encoding" not in fields and json.loads(answer)["subject"] == "p4"


def test_a_stream_over_http_1_0_that_is_cut_off_is_no_whole_answer(shared):
    """Without chunks a caller sees only how the connection ends: it is reset."""
    app = shared.client("app-us")
    shared.deposit(app, "p5")
    context = shared.context("app-us")
    parts = urllib.parse.urlsplit(shared.url)
    with context.wrap_socket(socket.create_connection((parts.hostname, parts.port), timeout=60),
                             server_hostname=parts.hostname) as caller:
        caller.sendall(b"POST /v1/flows/account/batch HTTP/1.0\r\nContent-Type: application/x-ndjson\r\nContent-Length: 999\r\n\r\n"
                       b'{"subject":"p5"}\n')
        assert caller.recv(65536).startswith(b"HTTP/1.1 200 ")
        socket.socket.shutdown(caller, socket.SHUT_WR)  # so the request never becomes whole
        with pytest.raises(ConnectionResetError):
            while socket.socket.recv(caller, 65536):  # beneath TLS: Python tells every end there as one and the same
                pass
