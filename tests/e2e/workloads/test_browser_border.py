"""In Chromium, a page behind an HTTPS port tries to contact another host in twelve ways, and other sites try to read it.
All hosts are mocks on loopback."""
import contextlib
import select
import socket
import ssl

import pytest

from https_rig import HOST, App, Certificates, https_port
from webdriver import CHROMEDRIVER, Browser, WebDriverError
from workload_rig import Image, Mock, Site, needs_root, wait_until

pytestmark = [needs_root, pytest.mark.skipif(CHROMEDRIVER is None, reason="there is no chromedriver here")]
HTTP_WAYS = {"/pixel", "/script", "/frame", "/form", "/fetch", "/beacon", "/websocket", "/worker", "/redirected-fetch", "/navigation",
             "/redirected-navigation"}
OPTIONS = ["--ignore-certificate-errors", "--no-proxy-server", "--allow-loopback-in-peer-connection",
           "--host-resolver-rules=MAP *.example 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
           "--disable-features=WebRtcHideLocalIpsWithMdns,MediaRouter"]
CONTACT = """
const [to] = arguments;
const add = (tag, properties) => document.body.appendChild(Object.assign(document.createElement(tag), properties));
const ended = target => new Promise(done => target.onload = target.onerror = target.onmessage = done);
add('iframe', {name: 'result'});
return Promise.allSettled([
  () => add('form', {action: to + '/form', method: 'post', target: 'result'}).submit(),
  () => navigator.sendBeacon(to + '/beacon'),
  () => ended(add('img', {src: to + '/pixel'})),
  () => ended(add('script', {src: to + '/script'})),
  () => ended(add('iframe', {src: to + '/frame'})),
  () => ended(new WebSocket(to.replace('https', 'wss') + '/websocket')),
  () => ended(new Worker('/worker.js')),
  () => fetch(to + '/fetch', {mode: 'no-cors'}),
  () => fetch('/redirected-fetch', {mode: 'no-cors'}),
].map(async way => way())).then(() => null);
"""
CALL = """
window.peer = new RTCPeerConnection({iceServers: [
  {urls: `stun:127.0.0.1:${arguments[0]}`}, {urls: `turn:127.0.0.1:${arguments[1]}?transport=tcp`, username: 'a', credential: 'b'}]});
peer.createDataChannel('data');
return peer.setLocalDescription();
"""
READ = """
const [from] = arguments;
const add = (tag, properties) => document.body.appendChild(Object.assign(document.createElement(tag), properties));
const told = () => new Promise(done => onmessage = event => done(event.data));
const ways = {
  cookie: () => document.cookie.includes('ida'),
  cors: () => fetch(from + '/cors', {credentials: 'include'}).then(() => true, () => false),
  script: () => new Promise(done => add('script', {src: from + '/me.js', onload: () => done(true), onerror: () => done(false)})),
  websocket: () => new Promise(done => Object.assign(new WebSocket(from), {onmessage: () => done(true), onerror: () => done(false)})),
  frame: () => new Promise(done => add('iframe', {src: from + '/embed', onload: event => done(event.target.contentWindow.length > 0)})),
  window: () => {
    const opened = open(from + '/embed');
    return Promise.race([told(), new Promise(done => setInterval(() => opened.closed && done(false), 20))]);
  },
};
return (async () => {
  const found = [];
  for (const [name, way] of Object.entries(ways)) if (await way()) found.push(name);
  return found;
})();
"""


def test_a_page_reaches_only_listed_origins_unless_the_port_only_reports(tmp_path):
    certificates, tls = Certificates(tmp_path), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    certificates.issue(HOST)
    tls.load_cert_chain(certificates.cert, certificates.key)
    with contextlib.ExitStack() as stack:
        listed, other = (stack.enter_context(App(tls.wrap_socket(socket.socket(), True, False), ("127.0.0.1", 0))) for _ in range(2))
        origin = {listed: f"https://cdn.example:{listed.port}", other: f"https://other.example:{other.port}"}
        stun, turn = stack.enter_context(socket.socket(type=socket.SOCK_DGRAM)), Mock("127.0.0.1", Mock.swallow)
        stun.bind(("127.0.0.1", 0))
        site = stack.enter_context(contextlib.closing(Site(tmp_path, {}, https_port(origins=[origin[listed]]))))
        site.release(Image())
        instance = site.launch(options=certificates.flags)
        app, home = stack.enter_context(App(instance.socket())), f"https://{HOST}:{instance.published()[1]}/"
        app.pages["/"] = 200, [("Content-Type", "text/html")], b"<!doctype html><body>home"
        browser = stack.enter_context(contextlib.closing(Browser(tmp_path, arguments=OPTIONS)))

        def was_called():
            return turn.connections or select.select([stun], [], [], 0)[0]

        def visit(mock):
            to = origin[mock]
            app.pages |= {path: (302, [("Location", to + path)]) for path in ("/redirected-fetch", "/redirected-navigation")}
            app.pages["/worker.js"] = (200, [("Content-Type", "text/javascript")],
                                       f"fetch('{to}/worker', {{mode: 'no-cors'}}).finally(() => postMessage(0))".encode())
            for target in to + "/navigation", "/redirected-navigation":
                browser.open(home)
                browser.run("location = arguments[0]", target)
                wait_until(lambda: browser.run("return location.href") != home)
            browser.open(home)
            with contextlib.suppress(WebDriverError):
                browser.run(CALL, stun.getsockname()[1], turn.port)
            browser.run(CONTACT, to)

        visit(other)
        assert browser.run("return new Promise(done => new WebSocket('/own').onmessage = event => done(event.data))") == "<http>"
        visit(listed)
        wait_until(lambda: HTTP_WAYS <= listed.seen.keys(), lambda: HTTP_WAYS - listed.seen.keys())
        assert not other.seen and not was_called()

        # The control: all twelve arrive, and the console names what the agreement lacks.
        site.port = https_port(origins=[origin[listed]], report_only=True)
        site.adopt(2)
        browser.wait(lambda: browser.run("return fetch('/').then(each => !each.headers.has('Connection-Allowlist'))"), "report-only")
        browser.call("POST", "/se/log", {"type": "browser"})
        visit(other)
        wait_until(lambda: HTTP_WAYS <= other.seen.keys() and was_called(), lambda: HTTP_WAYS - other.seen.keys())
        assert any(origin[other] + "/pixel" in each["message"] for each in browser.call("POST", "/se/log", {"type": "browser"}))

        # A service worker from that time is replaced once the port enforces its list.
        app.pages["/js/service.js"] = (200, [("Content-Type", "text/javascript"), ("Service-Worker-Allowed", "/")],
                                       b"onactivate = () => clients.claim(); onfetch = event => event.respondWith(new Response('made up'))")

        def is_made_up():
            return browser.run("return fetch('/').then(each => each.text())") == "made up"

        browser.run("return navigator.serviceWorker.register('/js/service.js', {scope: '/'}).then(each => { window.service = each })")
        wait_until(is_made_up)
        site.port = https_port()
        site.adopt(3)
        wait_until(lambda: "allows fewer sites" in instance.printed(), instance.printed)
        browser.wait(lambda: browser.run("return service.update().then(() => true)"), "the update")
        browser.wait(lambda: browser.run("return !service.installing && !service.waiting"), "the replacement")
        assert not is_made_up()


def test_only_listed_sites_read_an_isolated_port_and_a_sign_in_returns_to_an_app(tmp_path):
    host, html = "us.video.example", ("Content-Type", "text/html")
    certificates, tls = Certificates(tmp_path), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    certificates.issue(host)
    tls.load_cert_chain(certificates.cert, certificates.key)
    with contextlib.ExitStack() as stack:
        outside = stack.enter_context(App(tls.wrap_socket(socket.socket(), True, False), ("127.0.0.1", 0)))
        device = stack.enter_context(App(socket.socket(), ("127.0.0.1", 0)))
        listed, sister = (f"https://{name}.video.example:{outside.port}" for name in ("help", "www"))
        port = https_port([host], [listed], isolated=True, apps=["app.shop://", "loopback"])
        site = stack.enter_context(contextlib.closing(Site(tmp_path, {}, port)))
        site.release(Image())
        instance = site.launch(options=certificates.flags)
        app, home = stack.enter_context(App(instance.socket())), f"https://{host}:{instance.published()[1]}"
        outside.pages["/"] = 200, [html], b"<!doctype html><body>"
        app.pages |= {
            "/": (200, [html, ("Set-Cookie", "user=ida; Domain=video.example; Secure")], b"<form method=post action=/grant></form>"),
            "/cors": lambda to: to.respond(200, [("Access-Control-Allow-Origin", to.headers["Origin"]),
                                                 ("Access-Control-Allow-Credentials", "true")]),
            "/me.js": (200, [("Content-Type", "text/javascript")], b"user = 'ida'"),
            "/embed": (200, [html], b"<iframe></iframe><script>opener?.postMessage('ida', '*')</script>")}
        browser = stack.enter_context(contextlib.closing(Browser(tmp_path, arguments=OPTIONS)))

        def read_by(origin):
            browser.open(home)
            assert "user=ida" in browser.run("return document.cookie")
            browser.open(origin)
            return browser.run(READ, home)

        def grant(target):
            app.pages["/grant"] = 303, [("Location", target)]
            browser.open(home)
            browser.run("document.forms[0].submit()")

        ways = ["cors", "script", "websocket", "frame", "window"]
        assert (read_by(listed), read_by(sister)) == (ways, [])
        grant(f"http://127.0.0.1:{device.port}/done?code=1")
        wait_until(lambda: "/done?code=1" in device.seen)

        # The control: without the term, each way is open.
        site.port = https_port([host], [listed], apps=["app.shop://"])
        site.adopt(2)
        wait_until(lambda: "allows fewer sites" in instance.printed(), instance.printed)
        assert read_by(sister) == ["cookie", *ways]


def test_external_links_open_navigation_and_nothing_that_a_page_embeds_or_sends(tmp_path):
    certificates, tls = Certificates(tmp_path), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    certificates.issue(HOST)
    tls.load_cert_chain(certificates.cert, certificates.key)
    with contextlib.ExitStack() as stack:
        other = stack.enter_context(App(tls.wrap_socket(socket.socket(), True, False), ("127.0.0.1", 0)))
        plain = stack.enter_context(App(socket.socket(), ("127.0.0.1", 0)))
        stun, turn = stack.enter_context(socket.socket(type=socket.SOCK_DGRAM)), Mock("127.0.0.1", Mock.swallow)
        stun.bind(("127.0.0.1", 0))
        site = stack.enter_context(contextlib.closing(Site(tmp_path, {}, https_port(isolated=True, links=True))))
        site.release(Image())
        instance = site.launch(options=certificates.flags)
        app, home = stack.enter_context(App(instance.socket())), f"https://{HOST}:{instance.published()[1]}/"
        to = f"https://other.example:{other.port}"
        app.pages |= {path: (status, [("Location", to + path)])
                      for path, status in {"/redirected-fetch": 302, "/away": 302, "/redirected-form": 307}.items()}
        app.pages["/"] = 200, [("Content-Type", "text/html")], b"<!doctype html><body>home"
        app.pages["/worker.js"] = (200, [("Content-Type", "text/javascript")],
                                   f"fetch('{to}/worker', {{mode: 'no-cors'}}).finally(() => postMessage(0))".encode())
        browser = stack.enter_context(contextlib.closing(Browser(tmp_path, arguments=OPTIONS)))

        def add(tag, then="", **properties):
            browser.open(home)
            browser.run(f"document.body.appendChild(Object.assign(document.createElement('{tag}'), arguments[0])){then}", properties)

        def has_left():
            return browser.run("return location.href") != home

        browser.open(home)
        with contextlib.suppress(WebDriverError):
            browser.run(CALL, stun.getsockname()[1], turn.port)
        browser.run(CONTACT, to)
        add("form", ".submit()", action=to + "/get-form")
        add("form", ".submit()", action="/redirected-form", method="post")
        wait_until(has_left)
        add("a", ".click()", href=to + "/link", ping=to + "/ping")
        wait_until(has_left)
        add("a", ".click()", href=to + "/tab", target="_blank")
        for target in "/away", f"http://plain.example:{plain.port}/link":
            add("a", ".click()", href=target)
            wait_until(has_left)
        opened = {"/link", "/tab", "/away"}
        wait_until(lambda: opened <= other.seen.keys() and "/link" in plain.seen, lambda: (other.seen.keys(), plain.seen.keys()))
        assert other.seen.keys() - {"/favicon.ico"} == opened and not turn.connections and not select.select([stun], [], [], 0)[0]

        # The control: without the term, the same links fail.
        site.port = https_port(isolated=True)
        site.adopt(2)
        wait_until(lambda: "allows fewer sites" in instance.printed(), instance.printed)
        other.seen.clear()
        for target in to + "/link", "/away":
            add("a", ".click()", href=target)
            wait_until(has_left)
        assert not other.seen
