"""The container image under runc, with a read-only root, no capabilities and one volume. `make test-image` runs this, as root."""
import hashlib
import json
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import sys

import pytest

from test_package import BINARY, BUILD, HANG_SECONDS, ROOT, sh
from test_unit import LAYERS, WORK, adopt, release, wait_for

VERSION = sh(BINARY, "--version").stdout.split()[1]
SUFFIX = f"{VERSION}_{sh('dpkg', '--print-architecture').stdout.strip()}"
ARCHIVE = BUILD / f"holdfast_{SUFFIX}.image.tar"
USER_ID = 65532
PARTIES = f"{WORK}/parties"
# Docker's default seccomp profile refuses these to a container without CAP_SYS_ADMIN.
SANDBOX_CALLS = ["unshare", "mount", "umount2", "pivot_root"]


@pytest.fixture(scope="module")
def bundle(tmp_path_factory):
    """The image's root file system, and the runtime configuration that umoci derives from the image's own."""
    assert os.geteuid() == 0, "runc needs root here: run 'sudo make test-image'"
    folder = tmp_path_factory.mktemp("image")
    sh("tar", "-xf", ARCHIVE, "-C", folder)
    sh("umoci", "unpack", "--image", f"{folder}:{VERSION}", folder / "bundle")
    return folder / "bundle"


class Container:
    """Does what an engine does with the image: `run`, `start`, `exec` and `stop`, on one named volume."""

    def __init__(self, bundle, folder):
        self.folder, self.volume, self.server = folder, folder / "volume", None
        self.runc = ("runc", "--root", folder / "runc")
        self.name = f"holdfast-test-{os.getpid()}"
        sh("cp", "-a", bundle / f"rootfs{WORK}", self.volume)
        self.spec = json.loads((bundle / "config.json").read_text())
        self.spec["root"] = {"path": str(bundle / "rootfs"), "readonly": True}
        self.spec["process"] |= {"terminal": False, "capabilities": {}, "noNewPrivileges": True, "rlimits": []}
        (mount,) = (each for each in self.spec["mounts"] if each["destination"] == WORK)
        mount |= {"type": "bind", "source": str(self.volume), "options": ["bind", "nosuid", "nodev", "noexec"]}
        self.entrypoint, *self.command = self.spec["process"]["args"]

    def runc_run(self, words):
        self.spec["process"]["args"] = [self.entrypoint, *words]
        (self.folder / "config.json").write_text(json.dumps(self.spec))
        return [*self.runc, "run", "--bundle", self.folder, self.name]

    def run(self, *words, **options):
        return sh(*self.runc_run(words or self.command), stdin=subprocess.DEVNULL, **options)

    def start(self):
        log = self.folder / "server.log"
        with open(log, "wb") as output:
            self.server = subprocess.Popen(self.runc_run(self.command), stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        wait_for(lambda: self.server.poll() is not None or '"evidence_url"' in log.read_text(), "the server")
        assert self.server.poll() is None, log.read_text()
        self.pid = json.loads(sh(*self.runc, "state", self.name).stdout)["pid"]

    def stop(self, signal):
        sh(*self.runc, "kill", self.name, signal)
        return self.server.wait(timeout=HANG_SECONDS)

    def holdfast(self, *words, **options):
        return sh(*self.runc, "exec", self.name, "holdfast", *words, stdin=subprocess.DEVNULL, **options)

    def path(self, inside):
        return self.volume / pathlib.Path(inside).relative_to(WORK)

    def end(self):
        sh(*self.runc, "delete", "--force", self.name, check=False)
        if self.server:
            self.server.wait(timeout=HANG_SECONDS)


@pytest.fixture
def container(bundle, tmp_path):
    one = Container(bundle, tmp_path)
    yield one
    one.end()


def documented_init():
    """The arguments of `init` in docs/operate/install.md."""
    return re.search(r"localhost/holdfast:\S+ (init .*)", (ROOT / "docs/operate/install.md").read_text().replace("\\\n", ""))[1].split()


def serve_two_people(container):
    container.run(*documented_init())
    with open(container.path(f"{WORK}/holdfast.yaml"), "a") as config:
        config.write("sealed: {run: 3s}\n")  # A run's time is real time, and the machine may be busy.
    container.start()
    sh("install", "-d", "-o", USER_ID, container.path(PARTIES))
    adopt(container, PARTIES)
    # The encoding needs the C library's converters, and the zone needs tzdata.
    container.path(f"{PARTIES}/people.csv").write_text("subject,name,language\np1,Łucja,pl\np2,Ben,en\n", encoding="iso-8859-2")
    container.path(f"{PARTIES}/views.csv").write_text(
        "subject,event,video,watched,at\n" + "".join(f"p1,e{i},v{i % 9},30s,2026-11-20 10:00:00\n" for i in range(40)))
    container.holdfast("import", "profile", f"{PARTIES}/people.csv", "--encoding", "iso-8859-2", "--as", "app-us")
    container.holdfast("import", "views", f"{PARTIES}/views.csv", "--timezone", "Europe/Warsaw", "--as", "app-us")
    assert name_of(container, "p1") == "Łucja"


def name_of(container, subject):
    return json.loads(container.holdfast("get", "account", subject, "--as", "app-us").stdout)["profile"]["name"]


def release_feed(container):
    container.path(f"{PARTIES}/source").mkdir(exist_ok=True)
    container.path(f"{PARTIES}/source/main.cc").write_text("int main() {}\n")
    for name in ("trainer", "ranker"):
        shutil.copy(BUILD / f"bin/modules/{name}.wasm", container.path(PARTIES))
        release(container, PARTIES, f"feed-{name}", 1, f"{name}.wasm")


def doctor(container):
    return {each["check"]: each for each in json.loads(container.holdfast("doctor", "--json", check=False).stdout)["checks"]}


def test_the_main_job(container):
    empty = container.run(check=False)
    assert empty.returncode != 0 and "holdfast init" in empty.stdout + empty.stderr and not list(container.volume.iterdir())

    serve_two_people(container)
    status = pathlib.Path(f"/proc/{container.pid}/status").read_text()
    assert re.search(rf"^Uid:(\t{USER_ID}){{4}}$", status, re.M) and re.search(r"^CapEff:\t0+$", status, re.M), status
    assert not [check for check in doctor(container).values() if check["grade"] == "fail"]

    assert name_of(container, "p2") == "Ben"
    container.holdfast("erase", "p2", "--yes", "--as", "app-us")
    assert container.stop("SIGTERM") == 0
    container.start()
    assert container.stop("SIGKILL") != 0
    container.start()
    assert name_of(container, "p1") == "Łucja"
    erased = container.holdfast("get", "account", "p2", "--as", "app-us", check=False)
    assert erased.returncode != 0 and "subject.unknown" in erased.stderr, erased.stderr

    # An engine publishes ports through another address than 127.0.0.1.
    outside = ("nsenter", "--target", container.pid, "--net")
    keys = [container.holdfast("key", "show", f"{PARTIES}/{party}.key").stdout.strip() for party in ("bytedance", "oracle", "treasury")]
    sh(*outside, BINARY, "verify", "http://127.0.0.2:8480/log", *(word for key in keys for word in ("--party", key)))
    sh(*outside, "curl", "--fail", "--noproxy", "*", "--connect-to", "::127.0.0.2:", "--cacert", container.path(f"{WORK}/tls/ca.crt"),
       "https://hf.example:8443/readyz")

    entries = map(json.loads, container.holdfast("log", "tail", "-n", 1000).stdout.splitlines())
    recorded = re.search(r"^Holdfast-Program-Base64url: (\S+)", (BUILD / f"holdfast_{SUFFIX}.buildinfo").read_text(), re.M)[1]
    claimed = [entry["binary"] for entry in entries if entry["kind"] == "server.started"]
    assert len(claimed) >= 3 and set(claimed) == {recorded}


def test_sealed_modules_run_with_every_sandbox_layer(container):
    serve_two_people(container)
    found = doctor(container)["sealed modules"]
    assert found["grade"] == "ok" and all(layer in found["found"] for layer in LAYERS), found
    release_feed(container)
    container.holdfast("job", "start", "train", "--as", "oracle", "--wait")
    assert "feed" in json.loads(container.holdfast("get", "feed", "p1", "--as", "app-us").stdout)


def test_without_namespaces_it_serves_but_runs_no_module(container):
    container.spec["linux"]["seccomp"] = {"defaultAction": "SCMP_ACT_ALLOW", "syscalls": [{"names": SANDBOX_CALLS, "action": "SCMP_ACT_ERRNO"}]}
    serve_two_people(container)
    assert doctor(container)["sealed modules"]["grade"] != "ok"
    with pytest.raises(AssertionError, match="sealed.jail.weak"):
        release_feed(container)


def test_a_volume_of_another_user_is_refused(container):
    os.chown(container.volume, 0, 0)
    container.volume.chmod(0o755)
    refused = container.run(*documented_init(), check=False)
    assert refused.returncode != 0 and "Permission denied" in refused.stderr and not list(container.volume.iterdir()), refused.stderr


@pytest.mark.parametrize("transport", ["oci-archive", "docker-archive"])
def test_the_archive_is_read_in_both_formats(transport, tmp_path):
    sh("skopeo", "copy", f"{transport}:{ARCHIVE}", f"dir:{tmp_path}")  # This checks every digest.
    config = json.loads(sh("skopeo", "inspect", "--config", f"dir:{tmp_path}").stdout)["config"]
    assert config["User"] == f"{USER_ID}:{USER_ID}" and list(config["Volumes"]) == [WORK] and config["StopSignal"] == "SIGTERM"
    assert config["Labels"]["org.opencontainers.image.version"] == VERSION


def test_it_has_rule_packs_roots_and_licences_but_no_shell(bundle):
    root = bundle / "rootfs"
    packs = {path.relative_to(ROOT) for path in (ROOT / "rules").rglob("*.yaml")}
    assert packs and all((root / "usr/share/holdfast" / path).exists() for path in packs)
    roots = ssl.create_default_context(cafile=root / "etc/ssl/certs/ca-certificates.crt").cert_store_stats()["x509"]
    assert roots == len(list(root.glob("usr/share/ca-certificates/mozilla/*.crt"))) > 100
    packages = sh("dpkg-query", f"--admindir={root}/var/lib/dpkg", "--show", "--showformat=${Package}\n").stdout.split()
    assert {"holdfast", "libc6"} <= set(packages)
    assert [name for name in packages if not (root / f"usr/share/doc/{name}/copyright").exists()] == []
    assert (root / "usr/share/doc/holdfast/NOTICE").exists() and (root / "usr/share/common-licenses/Apache-2.0").exists()
    assert not (root / "usr/bin/sh").exists() and sh("find", root, "-type", "f", "-perm", "/6000").stdout == ""


def test_the_same_packages_give_the_same_image(tmp_path):
    again = tmp_path / "image.tar"
    sh(sys.executable, "-B", ROOT / "packaging/image.py", again, BUILD / f"holdfast_{SUFFIX}.deb", umask=0o077, env=os.environ | {"TZ": "Asia/Tokyo"})
    assert hashlib.sha256(again.read_bytes()).digest() == hashlib.sha256(ARCHIVE.read_bytes()).digest()
