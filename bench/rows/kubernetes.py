"""The cluster of `make demo-kubernetes`: its site, a pod's bulk transfer, a suspension, and releases of two sizes."""
import contextlib
import json
import os
import pathlib
import socket
import statistics
import time
from typing import Any

import workload_load
from deployment import OPERATOR, OVERSEER, Deployment, responds, wait_for, write_site_secrets
from django_session import LOGIN
from images import IMAGES, build_images, python_layer
from kube_cluster import Cluster, Network, can_install_tools
from kube_demo import render_releases
from machine import LOAD_CORE, SERVER_CORE
from oci_image import file_layer, write_layout
from rows.workload import CONTROL_PORT, SENDING_CONNECTIONS, SINK_HOST, NginxStream, Remote, last_byte_seconds, start_outside
from rows.workload_site import visit
from workload_load import SINK_ADDRESS

NEEDS = ("nginx-light",)
SITE_PORT, NGINX_ADDRESS = 8000, "192.0.2.3"
SITE_OBJECTS, FEW_OBJECTS, MANY_OBJECTS = 10, 40, 400


class NginxAtBorder(NginxStream):
    def config(self, folder: pathlib.Path, *_: object) -> str:
        return super().config(folder).replace("listen ", f"listen {NGINX_ADDRESS}:{self.port}; listen ")


def sender_manifests(name: str, replicas: int, note: str = "") -> str:
    """A Service and a Deployment."""
    container = {"name": "sender", "image": "load", "env": [{"name": "NOTE", "value": note}]}
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}
    objects = (("v1", "Service", {"selector": {"app": name}, "ports": [{"port": CONTROL_PORT}]}),
               ("apps/v1", "Deployment", {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}))
    return "".join(f"---\n{json.dumps({'apiVersion': api, 'kind': kind, 'metadata': {'name': name}, 'spec': spec})}\n" for api, kind, spec in objects)


class Site:
    """The demo's first release, with one more pod that sends to a sink."""

    def __init__(self, bench: Any, cleanup: contextlib.ExitStack) -> None:
        self.bench, self.cleanup, self.version = bench, cleanup, 0
        self.folder = folder = bench.folder / "kubernetes"
        self.deployment = Deployment(bench.build / "bin/holdfast", folder, "hf/parties")
        self.password = write_site_secrets(folder / "secrets/site")
        build_images()
        write_layout(IMAGES / "pod-load", [python_layer(), file_layer({pathlib.Path(workload_load.__file__): "/load.py"})],
                     {"Cmd": ["python3", "/load.py", "sender", str(LOAD_CORE), str(CONTROL_PORT), "0.0.0.0"]})
        self.cluster = Cluster(folder, cleanup)
        render_releases(self.cluster, folder)
        self.sink = start_outside("sink", cleanup)
        terms = f"host: {SINK_HOST}, port: {self.sink()['port']}, protocol: tcp, party: sink, use: essential.service, limit: 100TiB per day"
        agreement = (folder / "agreement.yaml").read_text().replace("destinations:\n", f"destinations:\n      sink: {{{terms}}}\n")
        (folder / "agreement.yaml").write_text(agreement.replace("parties:\n", "parties:\n  sink: {role: recipient, country: US}\n"))
        self.deployment.serve(0, cleanup)
        self.deployment.approve(self.deployment.submit("site", self.write_release(SITE_OBJECTS)))
        images = [word for name in ("database", "web-1", "pod-load") for word in ("--image", f"images/{name}")]
        self.gateway = self.cluster.start_gateway(self.deployment, *images, "--secrets", "secrets",
                                                  "--resolve", f"{SINK_HOST}={SINK_ADDRESS}", "--allow-address", SINK_ADDRESS)
        self.cluster.wait_for_rollout(self.deployment, self.gateway)
        wait_for(lambda: responds(SITE_PORT, LOGIN), "the site")
        with self.cluster.border.entered():
            control = cleanup.enter_context(socket.create_connection((self.address_of("sender"), CONTROL_PORT), timeout=300))
        self.sender = Remote(control.makefile("w"), control.makefile("r"))
        self.target = (self.sender("resolve", SINK_HOST), self.sink()["port"])

    def address_of(self, service: str) -> str:
        return self.cluster.kubectl("get", "service", service, "--output=jsonpath={.spec.clusterIP}")

    def write_release(self, objects: int) -> str:
        """The added Deployments change with each release. They have no replicas, because the start of pods is Kubernetes' own time."""
        self.version += 1
        added = (sender_manifests(f"idle-{number}", 0, str(self.version)) for number in range((objects - SITE_OBJECTS) // 2))
        (self.folder / "added.yaml").write_text(sender_manifests("sender", 1) + "".join(added))
        text = (self.folder / "site-1.yaml").read_text().replace("version: 1", f"version: {self.version}")
        name = f"release-{self.version}.yaml"
        (self.folder / name).write_text(text.replace("[base.yaml]", "[base.yaml, added.yaml]") + "  load: images/pod-load\n")
        return name

    def pages(self) -> None:
        service = self.address_of("web")

        def visit_both() -> list[tuple[float, float]]:
            relayed = visit(SITE_PORT, self.password)
            with self.cluster.border.entered():
                return [relayed, visit(SITE_PORT, self.password, service)]
        for _ in range(8):  # Each replica loads its templates, and each of its threads connects to the database.
            visit_both()
        rounds = []
        for _ in self.bench.rounds("a Django login and profile page in a cluster, with and without the gateway"):
            pairs, end = [], time.monotonic() + 2 * self.bench.seconds
            while time.monotonic() < end:
                pairs.append(visit_both())
            rounds.append(pairs)
        for step, (name, work, reach) in enumerate((("site", "login and profile page", 1.1), ("page", "profile page alone", None))):
            ours, direct = ([statistics.median(pair[side][step] for pair in pairs) for pairs in rounds] for side in (0, 1))
            self.bench.table.row(f"kubernetes_{name}", f"Django {work} in a cluster, p50", "ms", ours, "the same Service without the gateway", direct,
                                 reach=reach, less=True)

    def pin_gateway(self, cores: set[int]) -> None:
        for thread in os.listdir(f"/proc/{self.gateway.pid}/task"):
            os.sched_setaffinity(int(thread), cores)

    def bulk(self) -> None:
        border = Network(self.cluster.folder / "nginx", self.cleanup)
        self.cluster.connect(border, NGINX_ADDRESS)
        with border.entered():
            other_sink = start_outside("sink", self.cleanup)
            nginx = NginxAtBorder(self.folder / "nginx", other_sink()["port"])
        self.cleanup.callback(nginx.stop)
        self.pin_gateway({SERVER_CORE})
        rates: tuple[list[float], list[float]] = [], []
        for _ in self.bench.rounds("bulk transfer from a pod through the gateway, and through nginx"):
            for sink, target, rate in zip((self.sink, other_sink), (self.target, (NGINX_ADDRESS, nginx.port)), rates):
                received = sink()["bytes"]
                sent = self.sender("bulk", *target, self.bench.seconds / 2)
                assert sink()["bytes"] - received == sent["bytes"], f"the sink did not receive every byte through {target}"
                rate.append(sent["bytes"] / sent["seconds"] / 1e6)
        self.pin_gateway(os.sched_getaffinity(0))
        self.bench.table.row("kubernetes_bulk", "bulk transfer from a pod, one core", "MB/s", rates[0],
                             "nginx stream, one worker, 256 KiB buffer", rates[1], reach=0.8)

    def suspension(self) -> None:
        seconds = [last_byte_seconds(self.deployment, "site", self.sender, self.sink, self.target)
                   for _ in self.bench.rounds("a pod's destination suspended")]
        self.bench.table.row("kubernetes_suspension", f"from the signature to the last byte from a pod, {SENDING_CONNECTIONS:,} connections",
                             "s", seconds, reach=1, of="value", less=True)

    def time_release(self, objects: int) -> tuple[float, float, float]:
        """The seconds of `submit`, and from the last signature to the words `rolling-out` and `ready`."""
        def wait_for_word(word: str) -> float:
            wait_for(lambda: f"rollout: {word}" in (self.folder / "site.log").read_text().partition(f"site version {self.version} ")[2], word)
            return time.monotonic() - signed
        file, started = self.write_release(objects), time.monotonic()
        self.deployment.holdfast("workload", "submit", file, "--sign-with", self.deployment.key(OPERATOR), "--as", OPERATOR)
        submit = time.monotonic() - started
        self.deployment.holdfast("workload", "show", "site", "--as", OVERSEER)
        signed = time.monotonic()
        self.deployment.approve(f"site-{self.version}.statement")
        return submit, wait_for_word("rolling-out"), wait_for_word("ready")

    def releases(self) -> None:
        few, many = (list(zip(*(self.time_release(count) for _ in self.bench.rounds(f"a release of {count} objects", 3))))
                     for count in (FEW_OBJECTS, MANY_OBJECTS))
        self.bench.table.row("kubernetes_start", f"from the last signature until {FEW_OBJECTS} objects are applied", "s", few[1],
                             reach=5, of="value", less=True)
        for step, (name, work) in enumerate((("submit", "workload submit"), ("apply", "from the last signature until all are applied"),
                                             ("ready", "from the last signature to 'ready'"))):
            self.bench.table.row(f"kubernetes_{name}", f"{MANY_OBJECTS} objects: {work}", "s", many[step], f"{FEW_OBJECTS} objects", few[step],
                                 less=True)


def measure(bench: Any) -> None:
    if os.geteuid() != 0 or not can_install_tools():
        bench.say("'kubernetes' is skipped: it needs root, and micromamba to install Kubernetes from conda-forge")
        return
    bench.say("bringing up: a Kubernetes cluster")
    with contextlib.ExitStack() as cleanup:
        site = Site(bench, cleanup)
        site.pages()
        site.bulk()
        site.suspension()
        site.releases()
