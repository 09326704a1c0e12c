"""Real containers for tests: a small image, mocks on loopback, and a workload that runs under `holdfast workload run`."""
import concurrent.futures
import ctypes
import glob
import gzip
import hashlib
import io
import json
import os
import pathlib
import platform
import re
import socket
import struct
import subprocess
import tarfile
import threading
import time

import pytest

from holdfast import BINARY, HANG_SECONDS, NO_ADMINISTRATORS, Holdfast, run

needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="confined workloads need root")
both_networks = pytest.mark.parametrize("network", ["shared", "bridge"])
AGREED, NOT_AGREED = "127.0.0.2", "127.0.0.3"
ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
IDLE = ["sh", "-c", "trap exit TERM; echo up; httpd -p 8000 -h /www; sleep 3600 & wait"]


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def tar_of(files):
    """`files` maps a name to its content, for a link to its target as text, or for a folder to None."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.mode = 0o755
            if isinstance(content, str):
                member.type, member.linkname, content = tarfile.SYMTYPE, content, b""
            elif content is None:
                member.type, content = tarfile.DIRTYPE, b""
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    return out.getvalue()


class Image:
    """Debian's static busybox, and a second layer with `files`."""

    def __init__(self, files=None, architecture=ARCHITECTURE, more_layers=(), **config):
        busybox = pathlib.Path("/bin/busybox")
        programs = subprocess.run([busybox, "--list"], capture_output=True, text=True, check=True).stdout.split()
        base = {f"bin/{name}": "busybox" for name in programs} | {"bin/busybox": busybox.read_bytes()}
        own = {"etc/passwd": b"root:x:0:0::/:/bin/sh\napp:x:1234:4321::/:/bin/sh\n", "www/index.html": b"hello\n",
               "www/large": bytes(300_000), **(files or {})}
        self.layers = [tar_of(base), tar_of(own), *more_layers]
        self.config = json.dumps({"os": "linux", "architecture": architecture, "config": {"Cmd": IDLE, **config},
                                  "rootfs": {"type": "layers", "diff_ids": list(map(digest, self.layers))}}).encode()
        self.id = digest(self.config)

    def docker_files(self):
        layers = {f"{number}/layer.tar": layer for number, layer in enumerate(self.layers)}
        manifest = [{"Config": self.id[7:] + ".json", "RepoTags": ["app:1"], "Layers": list(layers)}]
        return {**layers, self.id[7:] + ".json": self.config, "manifest.json": json.dumps(manifest).encode()}

    def oci_files(self, compress=gzip.compress):
        """With a nested index that also lists an attestation and a platform that was not saved."""
        files = {"oci-layout": b'{"imageLayoutVersion":"1.0.0"}'}

        def blob(data, **more):
            files["blobs/sha256/" + digest(data)[7:]] = data
            return {"digest": digest(data), "size": len(data), **more}

        manifest = {"config": blob(self.config), "layers": [blob(compress(layer)) for layer in self.layers]}
        nested = [blob(json.dumps(manifest).encode(), platform={"os": "linux", "architecture": ARCHITECTURE}),
                  blob(b'{"config":{}}', platform={"os": "unknown", "architecture": "unknown"}),
                  {"digest": digest(b"absent"), "platform": {"os": "linux", "architecture": "s390x"}}]
        files["index.json"] = json.dumps({"manifests": [blob(json.dumps({"manifests": nested}).encode())]}).encode()
        return files

    def save(self, path):
        path.write_bytes(tar_of(self.docker_files()))
        return path


def wait_until(condition, what="the condition"):
    end = time.monotonic() + HANG_SECONDS / 5
    while not (value := condition()):
        assert time.monotonic() < end, f"gave up waiting for {what() if callable(what) else what}"
        time.sleep(0.02)
    return value


def try_script(file, script, network="shared"):
    """The result of `workload try --json`, and the lines that the container printed."""
    # The two streams are separate pipes, so their lines would arrive in any order.
    command = ["sh", "-c", "exec 2>&1\n" + script]
    words = [file, "--", *command]
    if network != "shared":
        app, words = {"image": str(file), "command": command}, [file.with_suffix(".yaml")]
        words[0].write_text(json.dumps({"workload": "trial", "version": 1, "network": network, "containers": {"app": app}}) + "\n")
    done = run("workload", "try", "--json", *words, check=False)
    assert done.stdout, done.stderr
    output = [line.removeprefix("app: ") for line in done.stderr.splitlines() if line.startswith("app: ")]
    return json.loads(done.stdout), output


class Mock:
    """A server on loopback that keeps what it receives. By default it echoes."""

    def __init__(self, address=AGREED, serve=None):
        self.listener = socket.create_server((address, 0))
        self.address, self.port = self.listener.getsockname()
        self.received, self.connections, self.ended = bytearray(), 0, 0
        self.serve = serve or Mock.echo
        threading.Thread(target=self.accept, daemon=True).start()

    def echo(self, connection):
        while data := connection.recv(65536):
            self.received += data
            connection.sendall(data)

    def swallow(self, connection):
        while data := connection.recv(65536):
            self.received += data

    def accept(self):
        while True:
            connection, _ = self.listener.accept()
            self.connections += 1
            threading.Thread(target=self.handle, args=(connection,), daemon=True).start()

    def handle(self, connection):
        try:
            with connection:
                self.serve(self, connection)
        except OSError:
            pass
        self.ended += 1


def descendants(pid):
    found = []
    for file in glob.glob(f"/proc/{pid}/task/*/children"):  # Unlike pathlib, it ignores a process that ends meanwhile.
        try:
            children = map(int, pathlib.Path(file).read_text().split())
        except OSError:
            continue
        for child in children:
            found += [child, *descendants(child)]
    return found


def program_of(pid):
    """Empty if the process has ended."""
    try:
        return pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")[0].decode()
    except OSError:
        return ""


def socket_beside(pid, kind=socket.SOCK_STREAM, family=socket.AF_INET):
    """A socket in that process's network namespace."""
    def open_inside():
        with open(f"/proc/{pid}/ns/net") as namespace:
            assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0
        return socket.socket(family, kind)
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        opened = thread.submit(open_inside).result()
    opened.settimeout(HANG_SECONDS / 5)
    return opened


class Instance:
    """One `holdfast workload run`. Its methods open sockets inside its sandbox, as its containers would."""
    resolver = "127.0.0.53"

    def __init__(self, site, machine, options, state=None):
        self.state, self.output = state or site.folder / f"state-{machine}", site.folder / f"run-{machine}.log"
        with open(self.output, "wb") as output:
            self.process = subprocess.Popen(site.run_command(machine, options), stdout=output, stderr=output)

    def printed(self):
        return self.output.read_text()

    def logged(self):
        """What the containers have printed."""
        file = self.state / "workloads/site/output.log"
        return file.read_text() if file.exists() else ""

    def container(self):
        """The id of the container's idle process, once it runs."""
        def find():
            assert self.process.poll() is None, self.printed()
            return next((pid for pid in descendants(self.process.pid) if program_of(pid) == "sleep"), None)
        return wait_until(find, self.printed)

    def socket(self, kind=socket.SOCK_STREAM, family=socket.AF_INET):
        return socket_beside(self.container(), kind, family)

    def resolve(self, name):
        question = b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0\0\1\0\1"
        with self.socket(socket.SOCK_DGRAM) as resolver:
            resolver.sendto(struct.pack(">6H", 7, 0x100, 1, 0, 0, 0) + question, (self.resolver, 53))
            response = resolver.recv(512)
        return socket.inet_ntoa(response[-4:]) if response[7] else None

    def connect(self, host, port):
        connection = self.socket()
        connection.connect((host if host[0].isdigit() else self.resolve(host), port))
        return connection

    def echoes(self, host, port):
        try:
            with self.connect(host, port) as connection:
                connection.sendall(b"ping")
                return connection.recv(4) == b"ping"
        except ConnectionError:
            return False

    def metrics(self):
        """Such as {"up": 1, "endpoint_open port web": 1}."""
        text = (self.state / "workloads/site/metrics.prom").read_text()
        samples = re.findall(r'^holdfast_workload_(\w+)\{workload="site"(.*)\} (\d+)$', text, re.M)
        return {" ".join([name, *labels.split('"')[1::2]]): int(value) for name, labels, value in samples}

    def published(self):
        return "127.0.0.1", int(self.printed().rsplit("is published at 127.0.0.1:", 1)[1].split()[0])

    def stop(self):
        self.process.terminate()
        return self.process.wait(HANG_SECONDS)


class Site(Holdfast):
    """A server whose agreement confines app-us to the workload `site`."""
    preamble = ""  # further top-level lines of the workload file

    def __init__(self, folder, destinations, port="{port: 8000, to: subjects, limit: 10MiB per address and hour}", terms=""):
        super().__init__(folder)
        self.destinations, self.port, self.terms, self.instances = dict(destinations), port, terms, []
        self.keep_port()
        run("key", "certificate", "--gateway", "app-us", "--dir", self.dir)
        self.start()

    def agreement(self, version=1, edit=lambda text: text):
        text = super().agreement(version, edit).replace("collections:", "  mailer: {role: recipient, country: US}\n"
                                                        "auditors: [treasury]\ncollections:")
        destinations = "".join(f"      {name}: {{party: mailer, use: essential.service, {terms}}}\n"
                               for name, terms in self.destinations.items())
        terms = self.terms + ("" if "staff:" in self.terms else NO_ADMINISTRATORS) + ("" if "snapshots:" in self.terms else "    snapshots: none\n")
        return (f"{text}  suspend: {{signed-by: overseer}}\nworkloads:\n  site:\n    runs-as: app-us\n{terms}"
                f"    ports: {{web: {self.port}}}\n" + (f"    destinations:\n{destinations}" if destinations else ""))

    def submit(self, image_file, version=1, settings="", **options):
        file = self.folder / "workload.yaml"
        file.write_text(f"workload: site\nversion: {version}\n{self.preamble}containers:\n  web:\n    image: {image_file}\n{settings}")
        return self.cli("workload", "submit", file, "--sign-with", self.folder / "bytedance.key", "-o",
                        self.folder / "site.statement", profile="bytedance", **options)

    def release(self, image, version=1, settings=""):
        self.submit(image.save(self.folder / "web.tar"), version, settings)
        self.approve()

    def approve(self):
        statement = self.folder / "site.statement"
        self.cli("workload", "show", "site", "-o", statement, profile="treasury")
        run("workload", "sign", statement, "--key", self.folder / "treasury.key")
        self.cli("workload", "release", statement, profile="bytedance")

    def run_command(self, machine, options=("--allow-address", AGREED)):
        return list(map(str, [
            BINARY, "workload", "run", "site", "--dir", self.dir, "--as", "gateway-app-us", "--machine", machine,
            "--state", self.folder / f"state-{machine}", "--image", self.folder / "web.tar",
            "--publish", "web=127.0.0.1:0", "--resolve", f"api.example={AGREED}", *options]))

    def launch(self, machine="one", options=("--allow-address", AGREED)):
        self.instances.append(Instance(self, machine, options))
        self.instances[-1].container()
        return self.instances[-1]

    def listed(self):
        return json.loads(self.cli("workload", "list", "--json", profile="treasury").stdout)["workloads"][0]

    def closed_ports(self):
        return self.listed()["instances"][0].get("closed_ports", {})

    def wait_for_attempts(self, *attempts):
        def blocked():
            return {each["attempt"] for each in self.listed()["activity"]["blocked"]}
        wait_until(lambda: blocked() >= set(attempts), lambda: f"{attempts} among {blocked()}")

    def order(self, *words):
        done = run(*words, "--key", self.folder / "treasury.key", "--dir", self.dir, "--json")
        return json.loads(done.stdout)["order"]

    def entries(self):
        """Every leaf of the log, as anybody reads it."""
        client, found = self.client("oracle"), []
        while (response := client.call("GET", f"/v1/entries/{len(found)}")).status == 200:
            found.append(response.json())
        return found

    def assert_good(self):
        done = self.verify("--dir", self.dir, "--as", "treasury", source=self.url + "/log")
        assert done.returncode == 0 and "GOOD" in done.stdout, done.stdout + done.stderr

    def close(self):
        for instance in self.instances:
            instance.stop()
        self.stop()
