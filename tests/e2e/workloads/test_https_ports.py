"""An HTTPS port with the real nginx: what passes it, what it adds and removes, and how it is supervised."""
import concurrent.futures
import contextlib
import http.client
import os
import pathlib
import resource
import signal
import socket
import subprocess
import threading
import time

import pytest

from https_rig import APP_PORT, HOST, App, Certificates, fetch, https_port
from workload_rig import IDLE, Image, Site, descendants, needs_root, program_of, wait_until

pytestmark = needs_root
CDN, REFUSED = "https://cdn.example", "/.holdfast/refused-redirect"
POLICY = ("default-src 'self' 'unsafe-inline' 'unsafe-eval' data: blob: https://git.example wss://git.example https://cdn.example wss://cdn.example; "
          "form-action 'self' https://git.example https://cdn.example")
ALLOWLIST = '(response-origin "https://git.example" "https://cdn.example");redirects=allow;webrtc=block'
WEBSOCKET = {"Upgrade": "websocket", "Connection": "upgrade", "Sec-WebSocket-Key": "a2V5"}
BROKEN = (OSError, http.client.HTTPException)


class Port(contextlib.ExitStack):
    def __init__(self, folder, **terms):
        super().__init__()
        self.site, self.certificates = Site(folder, {}, https_port(origins=[CDN], **terms)), Certificates(folder)
        self.callback(self.site.close)
        self.certificates.issue(HOST)
        self.site.release(Image())
        self.instance = self.site.launch(options=self.certificates.flags)
        self.app, self.number = self.enter_context(App(self.instance.socket())), self.instance.published()[1]
        self.says("is served with")

    def connect(self, **options):
        return self.enter_context(contextlib.closing(self.certificates.connect(self.number, **options)))

    def passed(self, status, *headers):
        """What a client gets if the app responds like this."""
        self.app.pages["/page"] = status, headers
        return fetch(self.connect(), "/page")

    def says(self, text):
        wait_until(lambda: text in self.instance.printed(), self.instance.printed)

    def certificate(self):
        with contextlib.closing(self.connect()) as connection:
            fetch(connection)
            return connection.sock.getpeercert(True)

    def nginx(self, role=""):
        return [pid for pid in descendants(self.instance.process.pid) if program_of(pid).startswith("nginx: " + role)]

    @contextlib.contextmanager
    def under_load(self):
        """No request may fail, on an open connection or on new ones."""
        done, kept = threading.Event(), self.connect()

        def load():
            while not done.wait(0.005):
                with contextlib.closing(self.certificates.connect(self.number)) as new:
                    assert [fetch(each, "/a%2Fb?c", "POST", b"x").body for each in (kept, new)] == [b"x", b"x"]
        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            running = thread.submit(load)
            try:
                yield
            finally:
                done.set()
            running.result()


@pytest.fixture(scope="module")
def port(tmp_path_factory):
    with Port(tmp_path_factory.mktemp("https")) as shared:
        yield shared


def has_border(response):
    return (response.headers.get_all("Content-Security-Policy"), response.headers.get_all("Connection-Allowlist")) == ([POLICY], [ALLOWLIST])


def test_the_app_learns_the_client_and_nobody_can_forge_that(port):
    forged = dict.fromkeys(["X-Forwarded-For", "X_Forwarded_For", "X-Real-IP", "Forwarded", "X-Forwarded-Proto", "X-Forwarded-Host",
                            "X-Forwarded-Ssl", "True-Client-IP", "Upgrade"], "forged")
    assert has_border(fetch(port.connect(source="127.0.0.9"), "/a%2Fb//c?d=%20", headers=forged))
    seen, host = port.app.seen["/a%2Fb//c?d=%20"], f"{HOST}:{port.number}"
    assert "forged" not in str(seen)
    assert [seen[name] for name in ("Host", "X-Forwarded-For", "X-Forwarded-Proto", "Forwarded")] == [
        host, "127.0.0.9", "https", f'for=127.0.0.9;proto=https;host="{host}"']


def test_the_app_reaches_its_own_address_like_a_client(port):
    address = port.instance.resolve(HOST)

    def call_itself(number=443):
        connection = port.connect()
        connection._create_connection = lambda *_: port.instance.connect(address, number)
        return fetch(connection, "/cron")
    assert has_border(call_itself()) and port.app.seen["/cron"]["X-Forwarded-For"] == "192.0.2.1"
    with pytest.raises(BROKEN):
        call_itself(444)
    order = port.site.order("suspend", "app-us")
    port.says("port 'web' is closed")
    with pytest.raises(BROKEN):
        call_itself()
    port.site.order("resume", order)
    port.says("port 'web' is open again")


def test_uploads_ranges_and_streams_pass_and_leave_nothing_on_disk(port):
    connection, data = port.connect(), b"<http>" + os.urandom(8 << 20)
    for body in data, iter([data[:99], data[99:]]):
        assert fetch(connection, "/private-path", "POST", body).body == data
    for upload in ["--data-binary", "@-"], ["-X", "POST", "-T", "-"]:
        done = subprocess.run(["curl", "-sS", "--noproxy", "*", "--cacert", port.certificates.ca, "--connect-to", f"::127.0.0.1:{port.number}",
                               "-w", "%{http_version}", *upload, f"https://{HOST}/"], input=data, capture_output=True)
        assert done.stdout == data + b"2", done.stderr
    port.app.pages["/video"] = 206, [("Content-Range", "bytes 2-3/9"), ("Content-Type", "video/mp4")], b"cd"
    part = fetch(connection, "/video", headers={"Range": "bytes=2-3"})
    assert (part.status, part.headers.get_all("Content-Type"), part.body) == (206, ["video/mp4"], b"cd")
    assert port.app.seen["/video"]["Range"] == "bytes=2-3"
    port.app.pages["/events"] = lambda handler: handler.wfile.write(b"HTTP/1.1 200 OK\r\nX-Accel-Buffering: yes\r\n\r\nfirst\n")
    connection.request("GET", "/events")
    assert connection.getresponse().readline() == b"first\n"

    port.app.pages["/private-path"] = lambda handler: handler.connection.shutdown(socket.SHUT_RDWR)
    failed = fetch(port.connect(), "/private-path")
    assert failed.status == 502 and has_border(failed) and "private-path" not in port.instance.printed()
    assert list((port.instance.state / "workloads/site/nginx").iterdir()) == []
    for pid in port.nginx():
        files = [each for each in pathlib.Path(f"/proc/{pid}/fd").iterdir() if each.is_file()]
        assert files and all("memfd:" in os.readlink(each) and b"private-path" not in each.read_bytes() for each in files)


def test_every_response_has_the_border_and_the_app_cannot_weaken_it(port):
    removed = ["Refresh", "link", "NEL", "Report-To", "Reporting-Endpoints", "ALT-SVC", "Expect-CT", "Content-Security-Policy-Report-Only",
               "Speculation-Rules", "Attribution-Reporting-Register-Source", "Secure-Session-Registration", "Connection-Allowlist",
               "X-Accel-Redirect"]
    for status in 200, 204, 304, 404, 500:
        response = port.passed(status, *[(name, "https://other.example") for name in removed * 2])
        assert response.status == status and has_border(response) and "other.example" not in str(response.headers)
    for status, path, headers in [(421, "/", {"Host": "other.example"}), (400, "/../x", {}), (414, "/" + "a" * 40_000, {}), (403, REFUSED, {}),
                                  (200, "/worker.js", {"Service-Worker": "script"}), (404, "/.holdfast/draining", {})]:
        response = fetch(port.connect(), path, headers=headers)
        assert response.status == status and has_border(response)
    assert port.passed(200, ("Content-Type", "application/signed-exchange;v=b3")).headers["Content-Type"] == "application/octet-stream"


def test_paging_links_arrive_and_no_link_leads_elsewhere(port):
    own = f"https://{HOST}:{port.number}"
    following = f'<{own}/api?fields=id,name&$filter=(a;b)&page=2>; title="a, b"; rel="next"'
    kept = [following, f'<{own}/api>; rel="current",{following},</api?page=9>; rel=last', "<?page=2>;REL=Next", '<list?p=2> ; rel="next last"',
            '</a>; rel="previous"; results="false"; cursor="1:0:1", </b>; rel="next"; results="true"']
    removed = [f"<{url}>; rel=next" for url in ("//other.example", "/\\other.example", "/\t/other.example", " //other.example", "http:other.example",
                                                own + "@other.example", "https://git.example.other.example")]
    removed += ["</a>; rel=preload; imagesrcset=//other.example", '</a>; rel="next preload"', '</a>; title=", <//other.example>; rel=next"']
    expected = {each: each for each in kept} | dict.fromkeys(removed)
    expected |= {f"{each}, </a>; rel=prev, {following}": f"{following}, </a>; rel=prev" for each in removed}
    expected["<http://git.example:3000/a>; rel=next"] = f"<{own}/a>; rel=next"
    assert {each: port.passed(200, ("Link", each)).getheader("Link") for each in expected} == expected


def test_the_apps_own_policy_survives_without_its_reports(port):
    name = "Content-Security-Policy"
    headers = port.passed(200, (name, "img-src 'none';REPORT-URI //other.example;report-to a; sandbox")).headers
    assert headers.get_all(name) == [POLICY, "img-src 'none';;; sandbox"] and headers["Cache-Control"] == "no-store"
    for count in 2, 9, 30:
        sent = "img-src report-uri.example;" + "report-uri /a;" * count + "sandbox"
        assert port.passed(200, (name, sent)).headers.get_all(name)[1].replace(";", " ").split() == ["img-src", "report-uri.example", "sandbox"]
    caching = [port.passed(200, ("Content-Type", kind), (name, policy)).headers["Cache-Control"]
               for kind, policy in [("image/svg+xml", "script-src 'none'"), ("image/png", "script-src 'none'"), ("text/html", "")]]
    assert caching == ["no-store", None, None]
    for values in ["sandbox", "report-uri //other.example"], ["report-uri /a,report-uri //other.example"], ["a;\freport-uri\t//other.example"]:
        headers = port.passed(200, *[(name, value) for value in values]).headers
        assert headers[name] == POLICY and "other.example" not in str(headers)


@pytest.mark.parametrize("start", [b"HTTP/1.1 103 Early Hints\r\n\r\nHTTP", b"HTTP/1.1 100 Continue\r\n\r\nHTTP",
                                   b"HTTP/1.1 101 Switching\r\n\r\nHTTP", b"HTTP/1.1 205 Reset\r\n\r\nHTTP", b"http", b"\r\nHTTP"])
def test_a_response_that_nginx_does_not_parse_becomes_an_error(port, start):
    def respond(handler):
        handler.wfile.write(start + b"/1.1 200 OK\r\nContent-Type: text/html\r\n\r\n<script>")
        handler.close_connection = True
    port.app.pages["/raw"] = respond
    connection = port.connect()
    connection.request("GET", "/raw", headers={"Connection": "close"})
    received = connection.sock.makefile("rb").read().decode()
    assert "HTTP/1.1 502" in received and ALLOWLIST in received and "HTTP/1.1 200" not in received.upper() and "<" not in received


def test_redirects_lead_only_to_listed_origins(port):
    own = f"https://{HOST}:{port.number}"
    kept = ["/", "/a//b?c=https://other.example", "a/b:c", "../a", "?a", "#a", "/a b\xe9", own, own + "/a", "HTTPS://GIT.example/", "//git.example/a",
            CDN, CDN + ":443/a", CDN + "?a"]
    refused = ["https://other.example", "hTTps://other.example", "//other.example", "///other.example", "/\\other.example", "\\\\other.example",
               "\\/other.example", "/\t/other.example", "\x01//other.example", "ht\ttps://other.example", "http:other.example",
               "https:\\\\other.example", "https://git.example@other.example", own + "@other.example", "http://git.example:1@other.example",
               "https://git.example.other.example", "https://gitxexample", "https://a.cdn.example", "https://git.example:1/", own + "0",
               f"{CDN}:{port.number}", "http://cdn.example", CDN + "\t.other.example", "javascript:a", "intent://a", f"https://other.example/ {own}"]
    refused += ["app.shop://done", "http://127.0.0.1:5000/"]
    expected = {each: each for each in kept} | dict.fromkeys(refused, REFUSED)
    expected |= {"http://git.example/a?b": own + "/a?b", "http://git.example:3000": own}
    assert {each: port.passed(302, ("Location", each)).getheader("Location") for each in expected} == expected
    for locations in ["/a", "//other.example"], ["//other.example", "/a"], ["", "//other.example"]:
        assert "other.example" not in str(port.passed(307, *[("Location", each) for each in locations]).headers)
    assert port.passed(200).headers["Location"] is None


def test_redirects_reach_listed_apps_and_refusals_are_counted_without_their_target(tmp_path):
    kept = ["app.shop://done?code=1", "App.Shop:/done", "app.shop:done", "http://127.0.0.1:5000/a?b", "http://[::1]:5000", "http://localhost/"]
    refused = ["app.shop2://private", "appxshop://private", "http://127.0.0.1.private.example", "http://localhost:1@private.example"]
    with Port(tmp_path, apps=["app.shop://", "loopback"]) as port:
        assert [port.passed(302, ("Location", each)).getheader("Location") for each in kept + refused] == kept + [REFUSED] * len(refused)
        wait_until(lambda: port.instance.metrics()["blocked_total redirect"] == len(refused), port.instance.metrics)
        assert port.instance.stop() == 0
        assert [(each["attempt"], each["count"]) for each in port.site.listed()["activity"]["blocked"]] == [("redirect web", len(refused))]
        port.site.assert_good()


def test_with_external_links_only_a_windows_get_is_redirected_to_another_site(tmp_path):
    with Port(tmp_path, links=True) as port:
        def location(target, destination="document", method="GET"):
            port.app.pages["/away"] = 302, [("Location", target)]
            connection = port.connect()
            connection.request(method, "/away", headers={"Sec-Fetch-Dest": destination})
            return connection.getresponse().getheader("Location")

        kept = ["https://other.example/a?b", "http://other.example:8080", "//other.example", "/own", CDN]
        assert [location(each) for each in kept] == kept
        assert {location("app.shop://done"), location(kept[0], "iframe"), location(kept[0], ""), location(kept[0], method="POST")} == {REFUSED}
        headers = port.passed(200).headers
        assert headers["Content-Security-Policy"] == POLICY
        assert headers["Connection-Allowlist"] == ALLOWLIST.replace(")", ' "https://*:*" "http://*:*")')
        assert "links        to any site" in port.site.cli("workload", "list", profile="bytedance").stdout


def test_an_isolated_port_keeps_the_apps_stricter_headers_and_follows_a_suspension(tmp_path):
    cors, opener = "Access-Control-Allow-Origin", "Cross-Origin-Opener-Policy"
    with Port(tmp_path, isolated=True) as port:
        def allowed(origin, value):
            port.app.pages["/api"] = 200, [(cors, value)]
            return fetch(port.connect(), "/api", headers={"Origin": origin}).headers[cors]

        assert [allowed(CDN, each) for each in (CDN, "*", "", "https://other.example")] == [CDN, "*", None, None]
        for origin in "null", CDN + ".other.example", CDN + ":1", "http://git.example":
            assert (allowed(origin, origin), allowed(origin, "*")) == (None, None)
        embedded = {"Cookie": "a=1", "Referer": CDN + "/", "Sec-Fetch-Site": "cross-site"}
        assert [fetch(port.connect(), headers={**embedded, "Sec-Fetch-Dest": kind}).headers["Cross-Origin-Resource-Policy"]
                for kind in ("script", "style")] == [None, "same-origin"]
        assert fetch(port.connect(), headers=WEBSOCKET).status == 101
        headers = port.passed(200, ("X-Frame-Options", "DENY"), (opener, "same-origin"),
                              ("Set-Cookie", "a=1"), ("Set-Cookie", "b=2; DOMAIN=.example")).headers
        assert headers.get_all("Content-Security-Policy")[1:] == ["frame-ancestors 'none'"] and headers.get_all(opener) == ["same-origin"]
        assert headers.get_all("Set-Cookie") == ["a=1", "b=2; DOMAIN=git.example"] and headers["Cross-Origin-Resource-Policy"] is None
        assert [port.passed(200, (opener, "unsafe-none"), ("Content-Security-Policy", each)).headers[opener]
                for each in ("img-src a; sandbox", "sandbox allow-scripts", "img-src sandbox")] == [None, *["same-origin-allow-popups"] * 2]
        port.site.order("suspend", "mailer")
        port.says("allows fewer sites")
        assert allowed(CDN, CDN) is None and fetch(port.connect(), headers={**WEBSOCKET, "Origin": CDN}).status == 403


@pytest.mark.full
def test_a_full_nginx_counts_its_refusals_and_recovers(tmp_path):
    with Port(tmp_path) as port:
        # Only the next nginx keeps the low limit, so it fills before the gateway does.
        gateway, files = port.instance.process.pid, resource.RLIMIT_NOFILE
        before = resource.prlimit(gateway, files, (128, resource.prlimit(gateway, files)[1]))
        port.certificates.issue(HOST)
        port.says("renewed certificate")
        resource.prlimit(gateway, files, before)

        def opens(connection):
            with contextlib.suppress(*BROKEN):
                return fetch(connection, headers=WEBSOCKET).status == 101

        connections = [port.connect() for _ in range(300)]
        refused = sum(not opens(each) for each in connections)
        assert 0 < refused < 280
        wait_until(lambda: port.instance.metrics()["blocked_total too many connections"] >= refused, lambda: (refused, port.instance.metrics()))
        for each in connections:
            each.close()
        wait_until(lambda: opens(port.connect()))


def test_a_renewal_fails_no_request(port):
    fetch(idle := port.connect())
    with port.under_load():
        renewed = port.certificates.issue("*.a.example", HOST)
        wait_until(lambda: port.certificate() == renewed, port.instance.printed)
    assert fetch(idle).status == 200 and idle.sock.getpeercert(True) != renewed


@pytest.mark.full
def test_a_bad_renewal_keeps_the_certificate(tmp_path):
    with Port(tmp_path) as port, port.under_load():
        files, first = port.certificates, port.certificate()
        for damage, message in [(lambda: files.issue("other.example"), "No usable file covers git.example"),
                                (lambda: files.issue(HOST, at="last year"), "has expired"),
                                (lambda: files.issue(HOST, at="next year"), "is not valid yet"),
                                (lambda: files.key.write_text(files.ca_key.read_text()), "the key does not match"),
                                (lambda: files.cert.write_text(files.cert.read_text() + files.ca.read_text()[:200]), "complete certificate chain")]:
            damage()
            port.says(message)
            assert port.certificate() == first


@pytest.mark.full
def test_a_stuck_nginx_closes_its_port_and_is_replaced(tmp_path):
    with Port(tmp_path) as port:
        fetch(port.connect())
        for _ in range(2):  # The master may still have been starting workers.
            for pid in port.nginx():
                os.kill(pid, signal.SIGSTOP)
        port.says("port 'web' is closed: nginx stopped responding")
        port.says("port 'web' is open again")
        assert has_border(fetch(port.connect()))


@pytest.mark.full
def test_a_port_opens_when_its_certificate_arrives_and_reaches_an_app_on_ipv6(tmp_path):
    with contextlib.closing(Site(tmp_path, {}, https_port([HOST, "www.example"], limit="1MiB"))) as site:
        site.release(Image())
        instance = site.launch()
        wait_until(lambda: "is closed: it has no usable certificate" in instance.printed(), instance.printed)
        wait_until(lambda: site.closed_ports() == {"web": "https"}, site.closed_ports)
        (folder := instance.state / "workloads/site/https").mkdir()
        (files := Certificates(folder)).issue(HOST)
        wait_until(lambda: "is open again" in instance.printed() and not site.closed_ports(), instance.printed)
        connection = files.connect(instance.published()[1])
        assert (fetch(connection).status, fetch(connection, headers={"Host": "www.example"}).status) == (502, 421)
        with App(instance.socket(family=socket.AF_INET6), ("::1", APP_PORT)):
            assert fetch(connection, "/", "POST", bytes(900_000)).body == bytes(900_000)


def test_a_changed_list_reaches_open_connections(tmp_path):
    with Port(tmp_path) as port:
        fetch(oldest := port.connect())
        port.certificates.issue(HOST)
        port.says("renewed certificate")
        order, begun = port.site.order("suspend", "mailer"), time.monotonic()
        with contextlib.suppress(*BROKEN):
            assert oldest.sock.recv(1) == b""
        assert time.monotonic() - begun < 5
        narrowed = port.passed(302, ("Location", CDN))
        assert "cdn.example" not in str(narrowed.headers)
        fetch(kept := port.connect())
        with port.under_load():
            port.site.order("resume", order)
            wait_until(lambda: has_border(fetch(kept)))
            wait_until(lambda: len(port.nginx("master")) == 1)
        assert port.app.seen.keys() == {"/", "/page", "/a%2Fb?c"}

        origins = [f"https://{'a' * 63}.{'b' * 63}.c{number}.example" for number in range(32)]
        port.site.port = https_port(origins=origins)
        port.site.adopt(2)
        wait_until(lambda: port.instance.printed().count("allows fewer sites") == 2, port.instance.printed)
        assert port.passed(200).headers["Connection-Allowlist"] == ALLOWLIST.replace(CDN, '" "'.join(origins))


def test_limits_suspensions_and_upgrades_work_as_on_other_ports(tmp_path):
    with Port(tmp_path, port=8000, limit="400KiB") as port:
        greedy, kept = port.connect(source="127.0.0.9"), port.connect()
        assert len(fetch(greedy, "/large").body) == 300_000
        with pytest.raises(BROKEN):
            fetch(greedy, "/large")
        assert fetch(kept).body == b"hello\n"

        second = Image({"www/index.html": b"second\n"}, Cmd=["sh", "-c", "echo held; until [ -e /data/go ]; do usleep 10000; done; " + IDLE[2]])
        port.site.release(second, 2, "    volumes: {/data: data}\n")
        wait_until(lambda: "held" in port.instance.logged(), port.instance.printed)
        with concurrent.futures.ThreadPoolExecutor(3) as clients:
            waiting = [clients.submit(fetch, kept), clients.submit(fetch, port.connect()),
                       clients.submit(fetch, port.connect(), "/page", "POST", b"data")]
            assert not concurrent.futures.wait(waiting, timeout=0.3).done
            (port.instance.state / "workloads/site/volumes/data/go").touch()
            assert [each.result().body for each in waiting[:2]] == [b"second\n"] * 2
            assert waiting[2].result().status == 501  # from busybox, which takes no POST

        port.site.order("suspend", "app-us")
        port.says("port 'web' is closed")
        for connection in kept, port.connect():
            with pytest.raises(BROKEN):
                fetch(connection)
        port.site.wait_for_attempts("limit web")
        assert port.instance.stop() == 0
        port.site.assert_good()


def test_nginx_is_unprivileged_is_restarted_and_dies_with_the_gateway(tmp_path):
    with Port(tmp_path) as port:
        fetch(kept := port.connect())
        for pid in port.nginx():
            status = dict(line.split(":", 1) for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines())
            assert "0" not in (status["Uid"] + status["Gid"] + status["Groups"]).split()
            assert (int(status["CapPrm"], 16), int(status["NoNewPrivs"])) == (0, 1)
            assert "Max core file size 1 1" in " ".join(pathlib.Path(f"/proc/{pid}/limits").read_text().split())
            assert os.readlink(f"/proc/{pid}/ns/net") == os.readlink(f"/proc/{port.instance.container()}/ns/net")
        os.kill(port.nginx()[0], signal.SIGKILL)
        port.says("port 'web' is closed: nginx was ended by signal 9")
        with pytest.raises(BROKEN):
            fetch(kept)
        port.says("port 'web' is open again")
        assert has_border(fetch(port.connect()))
        running = port.nginx()
        port.instance.process.kill()
        wait_until(lambda: not any(map(program_of, running)))
