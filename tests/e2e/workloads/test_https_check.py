"""`doctor` and `watch` check an HTTPS port from outside. Every call has --connect, so no name is resolved."""
import json
import socket

import pytest

from https_rig import HOST, App, Certificates, fetch, https_port
from watch_rig import Watcher
from workload_rig import Image, Site, needs_root, wait_until


class CheckedSite(Site):
    def __init__(self, folder):
        super().__init__(folder, {}, https_port(origins=["https://cdn.example"], port=8000))
        self.certificates, self.watcher = Certificates(folder), Watcher(self, folder / "watch")
        self.certificates.issue(HOST)

    def flags(self, port):
        return "--https", "--connect", f"127.0.0.1:{port}", "--https-ca", self.certificates.ca, "--json"

    def doctor(self, port):
        done = self.cli("doctor", "--workload", "site", *self.flags(port), profile="treasury", check=False)
        found = "\n".join("{grade} {found}".format(**each) for each in json.loads(done.stdout)["checks"])
        assert done.returncode == ("BAD" in found) and "secret" not in found
        return found

    def watch(self, port):
        printed = self.watcher.once(*self.flags(port), "--patience", "0s").stdout
        assert "secret" not in printed
        return [each["kind"] for line in printed.splitlines() for each in json.loads(line)["findings"] if each["kind"].startswith("watch.")]

    def other_server(self):
        return App(self.certificates.listener(), ("127.0.0.1", 0))


@pytest.fixture
def site(tmp_path):
    one = CheckedSite(tmp_path)
    yield one
    one.close()


@needs_root
def test_external_links_pass_only_while_they_are_agreed(site):
    site.port = https_port(port=8000, links=True)
    site.adopt(2)
    site.release(Image())
    port = site.launch(options=site.certificates.flags).published()[1]
    assert site.doctor(port).startswith("ok") and site.watch(port) == []
    headers = [each for each in fetch(site.certificates.connect(port)).getheaders() if each[0] != "Content-Length"]
    site.port = https_port(port=8000)
    site.adopt(3)
    with site.other_server() as other:
        other.pages["/"] = 200, headers
        assert "Connection-Allowlist differs" in site.doctor(other.port) and site.watch(other.port) == ["watch.https-headers"]


@needs_root
def test_the_gateway_passes_and_a_copy_of_its_headers_fails_after_a_suspension(site):
    site.release(Image())
    instance = site.launch(options=site.certificates.flags)
    port = instance.published()[1]
    assert site.doctor(port).startswith(f"ok {HOST} (port web of site) sends the agreed headers.\nok {HOST} is certified until")
    headers = [each for each in fetch(site.certificates.connect(port)).getheaders() if each[0] != "Content-Length"]
    with site.other_server() as other:
        other.pages["/"] = 200, headers
        assert "/holdfast-header-check: Content-Security-Policy is missing" in site.doctor(other.port)
        other.pages["/holdfast-header-check"] = 502, headers
        assert site.doctor(other.port).startswith("warn")
        assert site.watch(other.port) == []
        site.order("suspend", "mailer")
        assert "Connection-Allowlist differs" in site.doctor(other.port) and site.watch(other.port) == ["watch.https-headers"]
    wait_until(lambda: site.doctor(port).startswith("ok"))
    assert site.watch(port) == ["watch.recovered"]
    wait_until(lambda: instance.metrics()["nginx_up web"])
    metrics = instance.metrics()
    assert round((metrics["https_certificate_expiry_timestamp_seconds web"] - metrics["timestamp_seconds"]) / 86400) == 90
    site.order("suspend", "app-us")
    assert site.doctor(port).startswith("warn") and site.watch(port) == []


@needs_root
def test_a_certificate_that_nobody_has_renewed_is_announced_once(site):
    def is_announced():
        return "An HTTPS certificate of workload site expires" in site.cli("status", profile="oracle").stdout

    site.certificates.issue(HOST, at="70 days ago")
    with site.other_server() as other:
        assert "certbot renew" in Watcher(site, site.watcher.state.with_name("outside")).once(*site.flags(other.port)).stdout
    site.release(Image())
    port = site.launch(options=site.certificates.flags).published()[1]
    wait_until(is_announced)
    assert "certbot renew" in site.watcher.once().stdout and site.watcher.once(*site.flags(port)).stdout == ""
    assert f"warn {HOST} is certified until" in site.doctor(port)
    site.certificates.issue(HOST)
    wait_until(lambda: not is_announced())


def test_what_cannot_be_checked_never_passes(site):
    with site.other_server() as other:
        other.pages["/"] = 302, [("Location", "https://secret.example/"), ("Content-Security-Policy", "default-src secret.example")]
        assert "redirects to an unlisted origin" in site.doctor(other.port)
    for host, at, cause in (("secret.example", None, "another host"), (HOST, "2020-01-01", "has expired")):
        site.certificates.issue(host, at=at)
        with site.other_server() as other:
            assert cause in site.doctor(other.port)
            assert site.watch(other.port) == ([] if at else ["watch.https-certificate"])
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        port = closed.getsockname()[1]
        assert site.doctor(port).startswith("BAD") and site.watch(port) == ["watch.https-unknown"]
        for wrong in ("127.0.0.1", f"wbe=127.0.0.1:{port}"):
            assert site.cli("doctor", "--workload", "site", *site.flags(port), "--connect", wrong, profile="treasury", check=False).returncode == 2
