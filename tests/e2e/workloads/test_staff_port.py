"""A staff port and staff paths, with the real gateway and nginx."""
import contextlib
import http.client
import json
import os
import re
import select
import signal
import subprocess
import time
import urllib.parse

import pytest

from holdfast import run
from https_rig import HOST, App, Certificates, fetch, https_port
from workload_api import LOGS
from workload_rig import Image, Site, needs_root, wait_until

pytestmark = needs_root
DESK, COOKIE = "desk.example", "__Host-holdfast-staff"
STAFF = "    staff: {to: [mailer], use: essential.service.operations, approved-by: trustee, for-at-most: 4h, rights: none}\n"
WEBSOCKET = {"Upgrade": "websocket", "Connection": "upgrade", "Sec-WebSocket-Key": "a2V5"}
#: The gateway needs about one second, and three without a server. The rest is for a busy machine.
ENDS_WITHIN_SECONDS = 10


def ports(staff_paths=("/Admin/", "/-/ops.v1"), has_desk=True):
    web, desk = json.loads(https_port()), json.loads(https_port([DESK], isolated=True)) | {"to": "staff"}
    if staff_paths:
        web["https"]["staff-paths"] = staff_paths
    return json.dumps(web) + (f", desk: {json.dumps(desk)}" if has_desk else "")


class Desk(contextlib.ExitStack):
    """One app behind the public port `web` and the staff port `desk`. The staff are those of `mailer`."""

    def __init__(self, folder, **terms):
        super().__init__()
        self.site, self.certificates = Site(folder, {}, ports(**terms), STAFF + LOGS), Certificates(folder)
        self.callback(self.site.close)
        run("key", "certificate", "--party", "mailer", "--dir", self.site.dir)
        self.certificates.issue(HOST, DESK)
        self.site.release(Image())
        self.version = 1
        self.launch(options=("--publish", "desk=127.0.0.1:0") if terms.get("has_desk", True) else ())

    def launch(self, machine="one", options=("--publish", "desk=127.0.0.1:0")):
        self.instance = self.site.launch(machine, (*self.certificates.flags, *options))
        self.app = self.enter_context(App(self.instance.socket()))
        self.numbers = {name: int(number) for name, number in re.findall(r"port '(\w+)' is published at [\d.]+:(\d+)", self.instance.printed())}
        wait_until(lambda: self.instance.printed().count("is served with") == len(self.numbers), self.instance.printed)

    def adopt(self):
        self.version += 1
        self.site.adopt(self.version)

    def connect(self, port="desk"):
        return self.enter_context(contextlib.closing(self.certificates.connect(self.numbers[port], DESK if port == "desk" else HOST)))

    def get(self, path="/", cookie=None, port="desk", **options):
        with contextlib.closing(self.connect(port)) as connection:
            return fetch(connection, path, headers={"Cookie": cookie} if cookie else {}, **options)

    def status(self, cookie, path="/"):
        """None while the port is closed."""
        with contextlib.suppress(OSError, http.client.HTTPException):
            return self.get(path, cookie).status

    def answer(self, *words):
        run("ticket", *words, "--key", self.site.folder / "oracle.key", "--dir", self.site.dir)

    def ticket(self, options=("--staff",), is_approved=True):
        asked = self.site.cli("ticket", "ask", "site", "--engineer", "Ana Ruiz", "--purpose", "spam", "--json", *options, profile="mailer")
        number = json.loads(asked.stdout)["ticket"]
        if is_approved:
            self.answer("approve", number)
        return number

    def open(self, ticket, party="mailer"):
        return self.site.cli("ticket", "open", ticket, profile=party, check=False)

    def link(self, ticket):
        """The path and query of a new link. A gateway that has just started reports its port within a second."""
        url = urllib.parse.urlsplit(wait_until(lambda: self.open(ticket).stdout, lambda: self.open(ticket).stderr).strip())
        assert (url.scheme, url.hostname) == ("https", DESK)
        return f"{url.path}?{url.query}"

    def sign_in(self, ticket):
        response = self.get(self.link(ticket))
        assert response.status == 303, response.body
        return response.headers["Set-Cookie"].partition(";")[0]

    def sign_ins(self, ticket):
        return [each for each in self.site.entries() if each["kind"] == "workload.rights" and each["ticket"] == ticket]

    @contextlib.contextmanager
    def ending_connections(self, cookie):
        """A WebSocket and an idle connection must be open at the start, and must end soon after the block."""
        connections = [self.connect(), self.connect()]
        assert [fetch(each, headers={"Cookie": cookie, **more}).status for each, more in zip(connections, (WEBSOCKET, {}))] == [101, 200]
        polls = [select.poll() for _ in connections]
        for poll, connection in zip(polls, connections):
            poll.register(connection.sock, select.POLLRDHUP)
            assert not poll.poll(0)
        started = time.monotonic()
        yield polls[0]
        assert all(poll.poll(ENDS_WITHIN_SECONDS * 1000) for poll in polls)
        print(f"the connections ended after {time.monotonic() - started:.2f} s")


@pytest.fixture(scope="module")
def desk(tmp_path_factory):
    with Desk(tmp_path_factory.mktemp("staff")) as shared:
        yield shared


def test_a_link_admits_once_and_only_until_its_ticket_ends(desk):
    ticket = desk.ticket()
    link, unused = desk.link(ticket), desk.link(ticket)
    assert desk.open(ticket).stdout.startswith(f"https://{DESK}:{desk.numbers['desk']}/.holdfast/sign-in?link=")
    refused = desk.get("/admin/")
    assert (refused.status, refused.headers["WWW-Authenticate"]) == (401, "Holdfast-Ticket") and b"holdfast ticket open" in refused.body
    assert desk.get(link, method="HEAD").status == 401 and not desk.sign_ins(ticket) and "/admin/" not in desk.app.seen

    admitted = desk.get(link)
    cookie, *attributes = admitted.headers["Set-Cookie"].split("; ")
    assert (admitted.status, admitted.headers["Location"], attributes) == (303, "/", ["Path=/", "Secure", "HttpOnly", "SameSite=Lax"])
    assert [(each["result"], each["party"]) for each in desk.sign_ins(ticket)] == [("signed-in", "app-us")]
    assert cookie.startswith(COOKIE + "=") and desk.get("/admin/", cookie).status == 200
    again = desk.get(link)
    assert (again.status, again.headers["Set-Cookie"]) == (401, None) and b"was used" in again.body

    with desk.ending_connections(cookie):
        desk.site.cli("ticket", "end", ticket, profile="mailer")
    assert [desk.status(cookie), desk.get(unused).status, len(desk.sign_ins(ticket))] == [401, 401, 1]
    assert "ticket.ended" in desk.open(ticket).stderr
    written = desk.instance.printed() + (desk.site.folder / "server.log").read_text() + json.dumps(desk.site.entries()) + str(desk.app.seen)
    assert link[-64:] not in written and cookie[-64:] not in written
    desk.site.assert_good()


def test_only_the_asking_party_gets_a_link_and_only_for_an_open_staff_ticket(desk):
    ticket, of_logs = desk.ticket(is_approved=False), desk.ticket(options=())
    assert "ticket.waits" in desk.open(ticket).stderr
    desk.answer("approve", ticket)
    for number, party, code in [(ticket, "bytedance", "party.wrong"), (ticket, "oracle", "party.wrong"), (of_logs, "mailer", "ticket.port"),
                                (99999, "mailer", "ticket.unknown")]:
        done = desk.open(number, party)
        assert done.returncode != 0 and code in done.stderr and not done.stdout
    desk.answer("refuse", ticket, "--reason", "solved")
    assert "ticket.refused" in desk.open(ticket).stderr


def test_the_app_neither_sees_nor_sets_the_cookie(desk):
    ticket = desk.ticket()
    cookie = desk.sign_in(ticket)
    for sent, seen in [("{0}", None), ("{0}; a=1", "a=1"), ("a=1; {0}", "a=1"), ("a=1;{0}; b=2", "a=1; b=2"), ("{0}; a=1; {0}", None)]:
        assert desk.get("/cookies", sent.format(cookie)).status == 200 and desk.app.seen["/cookies"]["Cookie"] == seen
    for wrong in COOKIE + "=" + "0" * 64, cookie + "0", "x" + cookie, cookie.lower(), f"{COOKIE}={desk.link(ticket)[-64:]}":
        assert desk.status(wrong) == 401
    desk.app.pages["/set"] = 200, [("Set-Cookie", f"{COOKIE}=own; Path=/; Secure"), ("Set-Cookie", "session=1; Secure")]
    assert desk.get("/set", cookie).headers.get_all("Set-Cookie") == [f"{COOKIE}=own; Path=/", "session=1; Secure"]
    assert desk.get("/.holdfast/staff-cookie", cookie).status == 404


def test_a_script_works_through_the_port_and_the_border_stays(desk, tmp_path):
    def curl(*words, **options):
        return subprocess.run(["curl", "-fsS", "--noproxy", "*", "--cacert", desk.certificates.ca, "--connect-to", "::127.0.0.1:",
                               "--cookie", tmp_path / "jar", "--cookie-jar", tmp_path / "jar", *words], capture_output=True, check=True,
                              **options).stdout
    ticket, data = desk.ticket(), os.urandom(1 << 20)
    cookie, url = desk.sign_in(ticket), f"https://{DESK}:{desk.numbers['desk']}/"
    curl("--location", desk.open(ticket).stdout.strip())
    assert curl("--data-binary", "@-", "-w", "%{http_version}", url, input=data) == data + b"2"
    assert desk.get("/", cookie, method="POST", body=iter([data[:9], data[9:]])).body == data
    desk.app.pages["/own"] = 401, [("WWW-Authenticate", "Basic"), ("Refresh", "0"), ("Location", "https://other.example")], b"the app's"
    own = desk.get("/own", cookie)
    assert (own.body, own.headers["Refresh"], own.headers["Location"]) == (b"the app's", None, "/.holdfast/refused-redirect")
    desk.app.pages["/raw"] = lambda handler: handler.wfile.write(b"HTTP/1.1 205 Reset\r\nContent-Length: 8\r\n\r\n<script>")
    connection = desk.connect()
    connection.request("GET", "/raw", headers={"Cookie": cookie, "Connection": "close"})
    assert b"<script>" not in connection.sock.makefile("rb").read()


def test_doctor_expects_the_request_for_a_ticket(desk):
    def doctor(number):
        return desk.site.cli("doctor", "--workload", "site", "--https", "--https-ca", desk.certificates.ca, "--connect", f"desk=127.0.0.1:{number}",
                             "--connect", f"web=127.0.0.1:{desk.numbers['web']}", profile="treasury", check=False)
    done = doctor(desk.numbers["desk"])
    assert done.returncode == 0 and "asks for a ticket" in done.stdout, done.stdout
    desk.app.pages["/open"] = 200, []
    copied = desk.get("/open", desk.sign_in(desk.ticket())).headers
    with App(desk.certificates.listener(), ("127.0.0.1", 0)) as other:
        other.pages["/"] = 401, [(name, copied[name]) for name in ("Content-Security-Policy", "Connection-Allowlist")]
        assert "does not ask for a ticket" in doctor(other.port).stdout


def test_staff_paths_never_reach_the_app_however_they_are_written(desk):
    closed = ["/admin", "/admin/", "/admin/auth/user/?q=a", "/admin?a", "/admin#a", "/ADMIN/", "//admin", "/" * 20_000 + "admin", "/./admin",
              "/x/../admin", "/x/%2e%2E/admin", "/admin/../x", "/admin/1/..%2f..%2fx", "/%61dmin", "/%41DMI%6e", "/%2561dmin", "/%2fadmin",
              "/admin%2fx", "/admin;x", "/admin%3bx/", "/;x/admin", "/x/..;/admin", "/admin\\x", "/\\admin", "/x\\..\\admin", "/x%5c..%5cadmin",
              "/admin%20", "/admin%09/", "/admin%3fa", "//host/admin", f"https://{HOST}/admin", "/-/ops.v1", "/-//OPS%2ev1/x", "/-;a/ops.v1",
              "/-/x/../ops.v1"]
    served = ["/", "/administrator", "/admin.css", "/admin%20tools", "/static/admin/base.css", "/?next=/admin/../admin", "/x/../y", "/a;b", "/a//b",
              "/.well-known/admin", "/-", "/-/opsxv1", "/ops.v1", "/x/../sysadmin", "/a" * 10_000]
    desk.app.seen.clear()
    assert {path[:40]: desk.get(path, port="web").status for path in closed} == {path[:40]: 404 for path in closed}
    assert not desk.app.seen
    assert {path[:40]: desk.get(path, port="web").status for path in served} == {path[:40]: 200 for path in served}
    cookie = desk.sign_in(desk.ticket())
    assert [desk.get("/admin/", cookie, port).status for port in ("web", "desk")] == [404, 200]
    assert "staff path   /admin gets 404" in desk.site.cli("workload", "list", profile="bytedance").stdout


def test_the_end_of_one_ticket_leaves_the_others_cookie_valid(desk):
    tickets = [desk.ticket(), desk.ticket()]
    cookies, visitor = [desk.sign_in(each) for each in tickets], desk.connect("web")
    assert fetch(visitor).status == 200
    with desk.ending_connections(cookies[0]):
        desk.answer("refuse", tickets[0], "--reason", "solved")
    assert [desk.status(each) for each in cookies] == [401, 200] and fetch(visitor).status == 200


@pytest.mark.parametrize("party", ["mailer", "app-us"])
def test_a_suspension_ends_access_for_good(desk, party):
    ticket = desk.ticket()
    cookie = desk.sign_in(ticket)
    with desk.ending_connections(cookie):
        order = desk.site.order("suspend", party)
    assert desk.status(cookie) != 200 and desk.open(ticket).returncode != 0
    desk.site.order("resume", order)
    assert wait_until(lambda: desk.status(cookie)) == 401 and "ticket.ended" in desk.open(ticket).stderr


def test_a_new_agreement_ends_access(desk):
    ticket = desk.ticket()
    cookie, link = desk.sign_in(ticket), desk.link(ticket)
    with desk.ending_connections(cookie):
        desk.adopt()
    assert [desk.status(cookie), desk.get(link).status] == [401, 401]


def test_connections_end_without_the_server_and_its_restart_ends_sessions(desk):
    ticket = desk.ticket()
    cookie = desk.sign_in(ticket)
    try:
        with desk.ending_connections(cookie):
            desk.site.process.send_signal(signal.SIGSTOP)
    finally:
        desk.site.process.send_signal(signal.SIGCONT)
    # The policy that was under way expires at once, so the test waits for one that lists a new link.
    wait_until(lambda: desk.status(None, desk.link(ticket)) == 303)
    with desk.ending_connections(cookie):
        desk.site.kill()
    desk.site.start()
    assert wait_until(lambda: desk.status(cookie)) == 401
    assert desk.status(desk.sign_in(ticket)) == 200


def test_a_restarted_gateway_admits_the_same_cookies_and_no_used_link(desk):
    kept, ended = desk.ticket(), desk.ticket()
    link = desk.link(kept)
    cookies = [desk.get(link).headers["Set-Cookie"].partition(";")[0], desk.sign_in(ended)]
    assert desk.instance.stop() == 0
    assert "workload.staff.unserved" in desk.open(kept).stderr
    desk.site.cli("ticket", "end", ended, profile="mailer")
    desk.launch()
    assert [desk.status(each) for each in cookies] == [200, 401] and desk.get(link).status == 401


def test_a_new_staff_path_closes_for_open_connections_and_a_ticket_needs_a_staff_port(tmp_path):
    with Desk(tmp_path, staff_paths=(), has_desk=False) as desk:
        with pytest.raises(AssertionError, match="a ticket would open nothing"):
            desk.ticket()
        visitor = desk.connect("web")
        assert fetch(visitor, "/admin").status == 200
        desk.site.port = ports(has_desk=False)
        desk.adopt()
        wait_until(lambda: "allows fewer sites or paths" in desk.instance.printed(), desk.instance.printed)
        with pytest.raises((OSError, http.client.HTTPException)):
            fetch(visitor, "/admin")
        assert desk.get("/admin", port="web").status == 404


@pytest.mark.full
def test_access_ends_when_the_ticket_expires(desk):
    ticket = desk.ticket(("--staff", "--for", "1m"))
    approved, cookie = time.monotonic(), desk.sign_in(ticket)
    with desk.ending_connections(cookie) as websocket:
        assert not websocket.poll((approved + 55 - time.monotonic()) * 1000)
    assert desk.status(cookie) == 401 and "ticket.ended" in desk.open(ticket).stderr
