"""Runs a Kubernetes node with its control plane and a registry, until its standard input ends. kube_cluster.py starts it.

It needs a network namespace and a working folder of its own. It adds namespaces for mounts, processes and control groups. Its data is in memory.
"""
import contextlib
import json
import os
import pathlib
import secrets
import select
import string
import subprocess
import sys

from deployment import wait_for

NODE_ADDRESS, POD_RANGE, SERVICE_RANGE = "192.0.2.10", "10.88.0.0/24", "10.89.0.0/16"
# A gateway answers DNS at any address. This one follows the default route, also to a second gateway.
RESOLVER = "192.0.2.53"
CONFIGURATION = pathlib.Path(__file__).resolve().parent / "kubernetes/node"
CGROUPS = pathlib.Path("/sys/fs/cgroup")
# The kubelet writes these settings of the whole machine unless it reads these values.
KUBELET_SYSCTLS = {"vm/overcommit_memory": 1, "vm/panic_on_oom": 0, "kernel/panic": 10, "kernel/panic_on_oops": 1,
                   "kernel/keys/root_maxkeys": 1_000_000, "kernel/keys/root_maxbytes": 25_000_000}
BEFORE_API = (
    "containerd --config containerd.toml",
    "docker-registry serve registry.yaml",
    "etcd --data-dir /var/lib/etcd --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379",
    f"""kube-apiserver --advertise-address {NODE_ADDRESS} --etcd-servers http://127.0.0.1:2379 --service-cluster-ip-range {SERVICE_RANGE}
        --tls-cert-file api.crt --tls-private-key-file api.key --token-auth-file tokens.csv --anonymous-auth=false --authorization-mode RBAC
        --kubelet-client-certificate api.crt --kubelet-client-key api.key --kubelet-preferred-address-types InternalIP
        --service-account-issuer https://kubernetes.default.svc --service-account-key-file api.crt --service-account-signing-key-file api.key""")
AFTER_API = (
    """kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --root-ca-file api.crt
       --flex-volume-plugin-dir /var/lib/plugins""",
    "kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0",
    f"kubelet --kubeconfig kubeconfig --config kubelet.yaml --node-ip {NODE_ADDRESS}",
    f"kube-proxy --kubeconfig kubeconfig --proxy-mode nftables --cluster-cidr {POD_RANGE} --conntrack-max-per-core 0 --oom-score-adj 0",
    "coredns -conf Corefile")


def run(command: str) -> None:
    subprocess.run(command.split(), check=True)


def own_cgroups() -> dict[str, pathlib.Path]:
    """The groups below which the node's are created, by their controllers. Version 2 has one, with an empty name."""
    if (CGROUPS / "cgroup.controllers").exists():
        return {"": CGROUPS}  # Any other group that has processes cannot pass controllers on.
    lines = [line.split(":", 2) for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines()]
    return {names: CGROUPS / names.removeprefix("name=") / path.lstrip("/") for _, names, path in lines if names}


def remove_cgroup(group: pathlib.Path) -> bool:
    with contextlib.suppress(OSError):  # A group is busy for a moment after its last process has ended.
        for folder, _, _ in os.walk(group, topdown=False):
            os.rmdir(folder)
    return not group.exists()


def mount_cgroups() -> None:
    hierarchies = list(own_cgroups())
    run("mount -t sysfs -o ro sysfs /sys")
    if hierarchies == [""]:
        run(f"mount -t cgroup2 cgroup2 {CGROUPS}")
        (CGROUPS / "init").mkdir()
        (CGROUPS / "init/cgroup.procs").write_text("0")
        (CGROUPS / "cgroup.subtree_control").write_text(" ".join(f"+{name}" for name in (CGROUPS / "cgroup.controllers").read_text().split()))
        return
    run(f"mount -t tmpfs tmpfs {CGROUPS}")
    for names in hierarchies:
        run(f"mount --mkdir -t cgroup -o {names.replace('name=', 'none,name=')} cgroup {CGROUPS / names.removeprefix('name=')}")


def mount_text(target: str, text: str) -> None:
    source = pathlib.Path("/run", target.replace("/", "-"))
    source.write_text(text + "\n")
    run(f"mount --bind {source} {target}")


def hide_host() -> None:
    resolver_file = pathlib.Path("/etc/resolv.conf").resolve()
    for folder in ("/run", "/var/lib", "/var/log"):
        run(f"mount --no-mtab -t tmpfs -o mode=755 tmpfs {folder}")
    mount_cgroups()
    for name in ("fs", "kernel", "vm"):
        run(f"mount --bind -o ro /proc/sys/{name} /proc/sys/{name}")
    for name, value in KUBELET_SYSCTLS.items():
        mount_text(f"/proc/sys/{name}", str(value))
    if resolver_file.is_relative_to("/run"):
        resolver_file.parent.mkdir(parents=True, exist_ok=True)
        resolver_file.touch()
    mount_text("/etc/resolv.conf", f"nameserver {RESOLVER}")
    run("mount --make-rshared /")
    run("hostname node")


def write_configuration() -> None:
    """All components share one key and the administrator's token, which is enough for a cluster that lives for minutes."""
    values = {"node": NODE_ADDRESS, "pods": POD_RANGE, "resolver": RESOLVER, "token": secrets.token_hex(16),
              "folder": json.dumps(os.getcwd()), "plugins": json.dumps(os.environ["CNI_PATH"])}
    for template in CONFIGURATION.iterdir():
        pathlib.Path(template.name).write_text(string.Template(template.read_text()).substitute(values))
    pathlib.Path("tokens.csv").write_text(f"{values['token']},admin,admin,system:masters\n")
    run(f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=api -addext subjectAltName=IP:{NODE_ADDRESS} "
        "-keyout api.key -out api.crt")
    for name in ("disk-1", "disk-2"):
        os.mkdir(f"/var/lib/{name}")


class Init:
    """Process 1 of the node. When it ends, the kernel ends all others."""

    def __init__(self) -> None:
        self.services: dict[str, subprocess.Popen[bytes]] = {}

    def start(self, commands: tuple[str, ...]) -> None:
        for words in map(str.split, commands):
            with open(f"{words[0]}.log", "wb") as log:
                self.services[words[0]] = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def watch(self) -> None:
        if select.select([sys.stdin], [], [], 0.5)[0]:
            raise SystemExit(0)
        while ended := os.waitpid(-1, os.WNOHANG)[0]:
            for name, process in self.services.items():
                if process.pid == ended:
                    raise SystemExit(f"{name} exited:\n{pathlib.Path(f'{name}.log').read_text()[-2000:]}")

    def wait_for_kubectl(self, arguments: str) -> None:
        while subprocess.run(["kubectl", "--kubeconfig", "kubeconfig", *arguments.split()], stdout=sys.stderr).returncode != 0:
            self.watch()

    def serve(self) -> None:
        hide_host()
        write_configuration()
        self.start(BEFORE_API)
        self.wait_for_kubectl("get --raw /readyz")
        self.start(AFTER_API)
        self.wait_for_kubectl("apply --server-side --filename disks.yaml")
        self.wait_for_kubectl("wait --for condition=Ready --timeout 3s node/node")
        self.wait_for_kubectl("get serviceaccount default")
        pathlib.Path("ready").touch()
        while True:
            self.watch()


def supervise() -> int:
    """Control groups are all that would outlast the namespaces. This process stays outside, and removes them even if its parent was killed."""
    groups = [parent / f"holdfast-node-{os.getpid()}" for parent in own_cgroups().values()]
    try:
        for group in groups:
            group.mkdir()
            for name in ("cpuset.cpus", "cpuset.mems"):
                if (group.parent / name).exists():
                    (group / name).write_text((group.parent / name).read_text())
        join = 'python=$1; shift; for group; do echo 0 >"$group/cgroup.procs"; done; exec unshare --cgroup "$python" -B "$0"'
        return subprocess.run(["unshare", "--mount", "--uts", "--ipc", "--pid", "--kill-child", "--mount-proc",
                               "sh", "-ec", join, __file__, sys.executable, *map(str, groups)]).returncode
    finally:
        for group in groups:
            wait_for(lambda: remove_cgroup(group), f"the removal of {group}")


if __name__ == "__main__":
    if "CNI_PATH" not in os.environ:
        raise SystemExit(__doc__)
    if os.getpid() != 1:
        raise SystemExit(supervise())
    Init().serve()
