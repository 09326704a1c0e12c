"""A one-node Kubernetes cluster behind a border, for the demo, the tests and the benchmark. Run as a script, it only downloads the programs.

There are three network namespaces, and none has a link to the host. The node's only link ends in the border. Holdfast, its clients and the mocks
are in the third, the outside.
"""
import contextlib
import ctypes
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Iterator

from deployment import WAIT_SECONDS, Deployment, Word, stop_process, wait_for
from kube_node import NODE_ADDRESS, POD_RANGE, SERVICE_RANGE
from oci_image import ROOT, add_member, add_system, output_of, store_layer, write_layout

TOOLS = ROOT / "build/kubernetes"
KUBECTL, HELM = TOOLS / "conda/bin/kubectl", TOOLS / "conda/bin/helm"
# Kubernetes 1.35 drops control groups v1, and 1.36 needs a newer containerd than Debian's.
CONDA_PACKAGES = ("kubernetes-server=1.34", "kubernetes-node=1.34", "kubernetes-client=1.34", "kubernetes-helm", "etcd", "coredns")
# Installing these would start services, so they are only unpacked.
DEBIAN_PACKAGES = ("containerd", "containernetworking-plugins", "docker-registry", "busybox-static")
PATH = f"{TOOLS}/conda/bin:{TOOLS}/debian/usr/bin:/usr/sbin:/usr/bin"
GATEWAY_ADDRESS, OUTSIDE_ADDRESS, REGISTRY = "192.0.2.1", "203.0.113.7", f"{NODE_ADDRESS}:5000"
# skopeo would leave a cache in the host's /var/lib.
WITH_OWN_VAR_LIB = ("unshare", "--mount", "sh", "-ec", 'mount --no-mtab -t tmpfs tmpfs /var/lib; exec "$@"', "sh")
OWN_NETWORK, CLONE_NEWNET = "/proc/thread-self/ns/net", 0x40000000


def has_tools() -> bool:
    return bool((TOOLS / "debian").exists() and HELM.exists())


def can_install_tools() -> bool:
    return has_tools() or shutil.which("micromamba") is not None


def install_tools() -> None:
    if has_tools():
        return
    if not can_install_tools():
        raise SystemExit("This needs micromamba, to install Kubernetes from conda-forge.")
    print(f"downloading Kubernetes, Helm and containerd into {TOOLS}", file=sys.stderr, flush=True)
    shutil.rmtree(TOOLS, ignore_errors=True)
    subprocess.run(["micromamba", "create", "-qy", "-p", str(TOOLS / "conda"), "--override-channels", "-c", "conda-forge", *CONDA_PACKAGES],
                   check=True)
    with tempfile.TemporaryDirectory(dir=TOOLS) as scratch:
        output_of("apt-get", "download", *DEBIAN_PACKAGES, folder=scratch)
        for package in pathlib.Path(scratch).glob("*.deb"):
            output_of("dpkg", "-x", package.name, "debian", folder=scratch)
        pathlib.Path(scratch, "debian").rename(TOOLS / "debian")


def write_busybox_image(out: pathlib.Path, *command: str) -> pathlib.Path:
    busybox = next((TOOLS / "debian").rglob("bin/busybox"))

    def fill(layer: tarfile.TarFile) -> None:
        add_system(layer, [])
        add_member(layer, "usr/bin/busybox", tarfile.REGTYPE, busybox.read_bytes())
        for name in output_of(str(busybox), "--list").split():
            if name != "busybox":
                add_member(layer, f"usr/bin/{name}", tarfile.SYMTYPE, target="busybox")
    write_layout(out, [store_layer(fill, out / "blobs/sha256")], {"Cmd": command, "Env": ["PATH=/usr/bin"]})
    return out


def call_libc(name: str, *arguments: int) -> None:
    if getattr(ctypes.CDLL(None, use_errno=True), name)(*arguments) != 0:
        raise OSError(ctypes.get_errno(), f"{name}: {os.strerror(ctypes.get_errno())}")


@contextlib.contextmanager
def restored_network() -> Iterator[None]:
    with open(OWN_NETWORK, "rb") as before:
        try:
            yield
        finally:
            call_libc("setns", before.fileno(), CLONE_NEWNET)


class Network:
    """A new network namespace. Only a descriptor holds it, so it cannot be left behind. `path` becomes a link to it."""

    def __init__(self, path: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        with restored_network():
            call_libc("unshare", CLONE_NEWNET)
            self.descriptor = cleanup.enter_context(open(OWN_NETWORK, "rb")).fileno()
        self.path = path
        path.symlink_to(f"/proc/{os.getpid()}/fd/{self.descriptor}")
        self.ip("link set lo up")

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """The sockets, threads and processes that this thread creates meanwhile stay in the namespace."""
        with restored_network():
            call_libc("setns", self.descriptor, CLONE_NEWNET)
            yield

    def run(self, *words: Word, text: str = "", check: bool = True) -> str:
        """Returns the output, or without `check` the errors too."""
        with self.entered():
            done = subprocess.run(words, input=text, capture_output=True, text=True, timeout=WAIT_SECONDS,
                                  env={"PATH": PATH, "HOME": str(self.path.parent)})
        if check and done.returncode != 0:
            raise SystemExit(f"{' '.join(map(str, words))}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
        return done.stdout if check else done.stdout + done.stderr

    def ip(self, *commands: str) -> None:
        self.run("ip", "-batch", "-", text="\n".join(commands) + "\n")


class Cluster:
    """Starts the cluster in `folder`/cluster. The calling thread is in the outside namespace until `cleanup` ends."""

    def __init__(self, folder: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        install_tools()
        self.folder, self.cleanup = folder / "cluster", cleanup
        self.folder.mkdir(mode=0o700)
        (self.folder / "kubectl").symlink_to(KUBECTL)
        self.node, self.border, self.outside = (Network(self.folder / name, cleanup) for name in ("node", "border", "outside"))
        self.outside.ip(f"address add {OUTSIDE_ADDRESS} dev lo")
        self.connect(self.border, GATEWAY_ADDRESS)
        self.node.ip(f"route add default via {GATEWAY_ADDRESS}", f"route add unreachable {POD_RANGE}")
        cleanup.enter_context(self.outside.entered())
        environment = {"PATH": PATH, "HOME": str(self.folder), "CNI_PATH": str(TOOLS / "debian/usr/lib/cni")}
        with self.node.entered(), open(self.folder / "node.log", "wb") as log:
            self.process = subprocess.Popen([sys.executable, "-B", str(ROOT / "examples/workload/kube_node.py")], cwd=self.folder, env=environment,
                                            stdin=subprocess.PIPE, stdout=log, stderr=log, start_new_session=True)
        cleanup.callback(self.process.communicate)
        wait_for(self.is_ready, "the cluster")
        image = write_busybox_image(self.folder / "busybox", "sleep", "inf")
        for name in ("pause", "canary"):
            self.node.run(*WITH_OWN_VAR_LIB, "skopeo", "--insecure-policy", "copy", "--preserve-digests", "--dest-tls-verify=false",
                          f"oci:{image}:latest", f"docker://{REGISTRY}/{name}:1")

    def is_ready(self) -> bool:
        if self.process.poll() is not None:
            raise SystemExit(f"the cluster did not start:\n{(self.folder / 'node.log').read_text()[-3000:]}")
        return (self.folder / "ready").exists()

    def connect(self, network: Network, address: str) -> None:
        """Links the node to a namespace, which gets this address. On the node, the interface has the namespace's name."""
        name = network.path.name
        self.node.ip(f"link add name {name} type veth peer name inside netns {network.path.readlink()}",
                     f"address add {NODE_ADDRESS} peer {address} dev {name}", f"link set dev {name} up")
        network.ip(f"address add {address} peer {NODE_ADDRESS} dev inside", "link set dev inside up",
                   *(f"route add {each} via {NODE_ADDRESS}" for each in (POD_RANGE, SERVICE_RANGE)))

    def kubectl(self, *words: Word, text: str = "", check: bool = True) -> str:
        """The trustee's own access, in the namespace of the workload `site`."""
        return self.node.run(KUBECTL, "--kubeconfig", self.folder / "kubeconfig", "--namespace", "site", *words, text=text, check=check)

    def start_gateway(self, deployment: Deployment, *options: Word, second_border: Network | None = None) -> subprocess.Popen[bytes]:
        """Runs the gateway and the deployer of `site`, or a second gateway."""
        network, role = (second_border.path.name, ["--gateway-only"]) if second_border else ("border", ["--registry", REGISTRY])
        process = deployment.start("site", "site-us", "--network", f"cluster/{network}", "--kubeconfig", "cluster/kubeconfig",
                                   "--kubectl", "cluster/kubectl", *role, *options, suffix="-2" if second_border else "", launcher=WITH_OWN_VAR_LIB)
        self.cleanup.callback(stop_process, process)
        return process

    def wait_for_rollout(self, deployment: Deployment, gateway: subprocess.Popen[bytes]) -> None:
        """Waits until the release with which `gateway` started is ready."""
        log = deployment.folder / "site.log"
        try:
            ended = deployment.wait_while_running("site", gateway, lambda: re.findall("rollout: (ready|failed|refused|missing)", log.read_text()),
                                                  "the rollout")
            if ended != ["ready"]:
                raise SystemExit("the rollout did not succeed")
        except SystemExit as failure:
            raise SystemExit(f"{self.kubectl('events')}{self.kubectl('get', 'pods')}{log.read_text()}{failure}") from None


if __name__ == "__main__":
    install_tools()
