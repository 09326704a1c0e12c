"""Gitea in Chromium, through its HTTPS port. The tracker's server is a mock on loopback."""
import contextlib
import http.server
import pathlib
import re
import ssl
import subprocess
import tempfile

import pytest

from deployment import OVERSEER
from gitea_people import Person
from gitea_rig import GiteaTrustee, fill_in, print_logs, sign_in
from gitea_site import HOST, WORKLOAD, Site
from holdfast import BINARY
from mocks import Mock

TRACKER_HOST, FILM_SECONDS = "tracker.localhost", 60
WAYS = {"script", "pixel", "style", "frame", "beacon", "fetch", "socket"}
FOOTER = """<link rel="preconnect" href="https://TRACKER">
<script src="https://TRACKER/script?{{.SignedUser.Name}}"></script>
<img src="https://TRACKER/pixel?{{.SignedUser.Name}}">
<link rel="stylesheet" href="https://TRACKER/style?{{.SignedUser.Name}}">
<iframe src="https://TRACKER/frame?{{.SignedUser.Name}}"></iframe>
<script>
navigator.sendBeacon("https://TRACKER/beacon?{{.SignedUser.Name}}");
Promise.allSettled([
  fetch("https://TRACKER/fetch?{{.SignedUser.Name}}", {mode: "no-cors"}),
  new Promise(done => { new WebSocket("wss://TRACKER/socket?{{.SignedUser.Name}}").onerror = done; }),
]).then(() => { window.hasTracked = true; });
</script>
"""


class TrackerRequest(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.paths.add(self.path)
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.send_header("Cache-Control", "no-store")
        self.end_headers()

    do_POST = do_GET


class Tracker(Mock):
    """Counts connections, also those that never send a request."""

    def __init__(self, certificates):
        self.paths, self.connections, self.tls = set(), 0, ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(certificates.cert, certificates.key)
        super().__init__("127.0.0.1", 0, TrackerRequest)
        self.authority = f"{TRACKER_HOST}:{self.port}"

    def finish_request(self, request, address):
        self.connections += 1
        with contextlib.suppress(OSError), self.tls.wrap_socket(request, server_side=True) as secured:
            super().finish_request(secured, address)


@pytest.fixture(scope="module")
def trustee():
    with tempfile.TemporaryDirectory(prefix="holdfast-gitea-") as folder, GiteaTrustee(pathlib.Path(folder)) as trustee:
        # The second release would wait for a snapshot of all images.
        trustee.template.write_text(re.sub(r"snapshots: \{.*", "snapshots: none", trustee.template.read_text()))
        yield trustee.start()


@pytest.fixture(scope="module")
def site(trustee):
    with contextlib.ExitStack() as cleanup:
        cleanup.callback(print_logs, trustee.folder)
        site = Site(pathlib.Path(BINARY).resolve(), trustee.folder, cleanup)
        site.port.certificates.issue(HOST, TRACKER_HOST)
        site.deployment.keys = "."
        site.edit("workload.yaml", "mirror: mirror.yaml\n", "")
        site.start()
        site.wait_for_release()
        site.create_administrator(site.execute)
        yield site


@pytest.fixture
def browser(site, tmp_path):
    with contextlib.closing(site.port.open_browser(tmp_path, 1280, 900)) as browser:
        yield browser
        browser.picture(tmp_path / "last-page.png")


def doctor(site):
    return site.deployment.holdfast("doctor", "--workload", WORKLOAD, *site.port.doctor_options(), "--as", OVERSEER)


def test_a_person_signs_in_uploads_a_film_and_plays_it(site, browser, tmp_path):
    film = tmp_path / "film.mp4"
    subprocess.run([*f"ffmpeg -nostdin -v error -f lavfi -i testsrc2=duration={FILM_SECONDS}:size=480x270 -preset ultrafast -crf 8".split(), film],
                   check=True)
    content = film.read_bytes()
    assert len(content) > 10 << 20
    mira = Person(site.administrator, "mira")
    mira.call("POST", "/user/repos", {"name": "clips", "private": True})
    sign_in(browser, mira)
    browser.open(f"{site.port.url}{mira.repository}/issues/new")
    fill_in(browser, "#issue_title", "My film")
    fill_in(browser, ".dz-hidden-input", str(film))
    path = "/attachments/" + browser.wait(lambda: browser.run("return document.querySelector('input[name=files]')?.value"), "the upload")
    fill_in(browser, "textarea[name=content]", f'<video src="{path}" controls></video>')
    browser.follow("Create Issue")

    browser.find(".comment video")
    browser.run("window.film = document.querySelector('.comment video'); film.muted = true; film.play()")
    browser.wait(lambda: browser.run("return film.currentTime > 0.5 || film.error !== null"), "the film should play")
    browser.run("film.currentTime = arguments[0]", FILM_SECONDS - 1)
    browser.wait(lambda: browser.run("return film.ended || film.error !== null"), "the film should end")
    assert browser.run("return [film.error, film.videoWidth, film.currentTime, film.played.length]") == [None, 480, FILM_SECONDS, 2]
    assert [entry["message"] for entry in browser.call("POST", "/se/log", {"type": "browser"}) if entry["source"] in ("security", "network")] == []

    session = browser.call("GET", "/cookie/i_like_gitea")
    headers = {"Cookie": f"{session['name']}={session['value']}"}
    assert session["secure"] and site.port.fetch(path, headers=headers) == (200, content)
    assert site.port.fetch(path, headers=headers | {"Range": "bytes=5000000-5000999"}) == (206, content[5000000:5001000])
    assert site.port.fetch(path)[0] == 404


def test_a_tracker_in_the_template_arrives_only_while_the_agreement_allows_it(trustee, site, browser):
    def visit():
        browser.open(f"{site.port.url}/explore/repos")
        browser.wait(lambda: browser.run("return window.hasTracked"), "the tracker should run")

    def list_tracker(text):
        origins = f'origins: {{"https://{tracker.authority}": {{to: statistics, use: analytics.reporting}}}}'
        return text.replace(f"[{HOST}]", f"[{HOST}], {origins}").replace("\nparties:\n", "\nparties:\n  statistics: {role: recipient, country: US}\n")

    tracker, noah = Tracker(site.port.certificates), Person(site.administrator, "noah")
    site.cleanup.callback(tracker.stop)
    (site.folder / "footer.tmpl").write_text("{{if .IsSigned}}" + FOOTER.replace("TRACKER", tracker.authority) + "{{end}}")
    (site.folder / "compose.override.yaml").write_text(
        'services: {app: {volumes: ["./footer.tmpl:/var/lib/gitea/custom/templates/custom/footer.tmpl:ro"]}}')
    site.edit("workload.yaml", "ports:", "files: [./footer.tmpl]\nports:")
    site.release()
    site.wait_for_release()
    sign_in(browser, noah)
    visit()
    assert HOST in doctor(site)
    assert (tracker.paths, tracker.connections) == (set(), 0)

    trustee.adopt(2, edit=list_tracker)
    # An open connection can get the earlier, shorter list once more, so the browser itself asks.
    allowlist = "return fetch('/api/healthz').then(response => response.headers.get('Connection-Allowlist'))"
    browser.wait(lambda: tracker.authority in browser.run(allowlist), "the new agreement's headers")
    visit()
    site.wait(lambda: len(tracker.paths) == len(WAYS), "the tracker's requests")
    assert tracker.paths == {f"/{way}?noah" for way in WAYS}

    site.deployment.order("suspend", "statistics")
    browser.wait(lambda: tracker.authority not in browser.run(allowlist), "the suspension's headers")
    tracker.paths.clear()
    visit()
    assert HOST in doctor(site)
    assert not tracker.paths
