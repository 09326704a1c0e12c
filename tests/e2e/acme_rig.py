"""Debian's pebble, an ACME server for tests, with its DNS server."""
import json
import os
import socket
import ssl
import subprocess
import time
import urllib.request

from holdfast import HANG_SECONDS, free_port


class Pebble:
    """A context manager. `certificates` are those of https_rig, issued for `host`. A name leads nowhere until `point` is called."""

    def __init__(self, folder, certificates, host="localhost", listen="127.0.0.1", port=None, challenge_port=None):
        self.folder, self.context = folder, certificates.context
        self.port, self.challenge_port = port or free_port(), challenge_port or free_port()
        self.own_port, self.dns_port, self.dns_control_port = free_port(), free_port(), free_port()
        self.url, self.host = f"https://{host}:{self.port}/dir", host
        (folder / "pebble.json").write_text(json.dumps({"pebble": {
            "listenAddress": f"{listen}:{self.port}", "managementListenAddress": f"{listen}:{self.own_port}", "httpPort": self.challenge_port,
            "certificate": str(certificates.cert), "privateKey": str(certificates.key)}}))
        self.listen = listen

    def __enter__(self):
        with open(self.folder / "pebble.log", "w") as log:
            self.processes = [
                subprocess.Popen(["pebble-challtestsrv", "-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv4=", "-defaultIPv6=",
                                  f"-dns01=127.0.0.1:{self.dns_port}", f"-management=127.0.0.1:{self.dns_control_port}"], stdout=log, stderr=log),
                subprocess.Popen(["pebble", "-config", self.folder / "pebble.json", "-dnsserver", f"127.0.0.1:{self.dns_port}"],
                                 stdout=log, stderr=log,
                                 env=os.environ | {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0", "PEBBLE_AUTHZREUSE": "0"})]
        deadline = time.monotonic() + HANG_SECONDS
        for address in ((self.listen, self.port), (self.listen, self.own_port), ("127.0.0.1", self.dns_control_port)):
            while not self.accepts(address):
                assert time.monotonic() < deadline and all(each.poll() is None for each in self.processes)
                time.sleep(0.02)
        return self

    def __exit__(self, *_):
        for each in self.processes:
            each.kill()
            each.wait()

    @staticmethod
    def accepts(address):
        with socket.socket() as probe:
            return probe.connect_ex(address) == 0

    def call(self, url, body=None):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=self.context))
        return opener.open(url, body and json.dumps(body).encode(), HANG_SECONDS).read().decode()

    def point(self, name, address="127.0.0.1"):
        self.call(f"http://127.0.0.1:{self.dns_control_port}/clear-a", {"host": name})
        self.call(f"http://127.0.0.1:{self.dns_control_port}/add-a", {"host": name, "addresses": [address]})

    def browser_context(self):
        """It trusts only what this server has issued."""
        return ssl.create_default_context(cadata=self.call(f"https://{self.host}:{self.own_port}/roots/0"))

    def issued(self):
        return (self.folder / "pebble.log").read_text().count("Issued certificate serial")
