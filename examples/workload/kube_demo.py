"""The Django site runs in a Kubernetes cluster whose only exit is the gateway. `make demo-kubernetes` calls this, as root.

    kube_demo.py build/release/bin/holdfast        KEEP=1 keeps everything running at the end, until Ctrl-C
"""
import concurrent.futures
import contextlib
import os
import pathlib
import re
import select
import shutil
import socket
import threading
import time
from collections.abc import Iterator
from typing import Any

import mocks
from deployment import OVERSEER, TRUSTEE, WAIT_SECONDS, responds, wait_for
from images import HERE, IMAGES
from kube_cluster import OUTSIDE_ADDRESS, Cluster
from site_demo import NEW_ADDRESS, SiteDemo, expect, heading, main, webdriver

SUPPORT, LOGIN, EXIT_REFUSED = "support-us", "/admin/login/", 4


def render_releases(cluster: Cluster, folder: pathlib.Path) -> None:
    (folder / "images").symlink_to(IMAGES)
    for name in ("agreement.yaml", "site-1.yaml", "site-2.yaml"):
        shutil.copy(HERE / "kubernetes" / name, folder)
    for name in ("base", "telemetry"):
        (folder / f"{name}.yaml").write_text(cluster.kubectl("kustomize", HERE / "kubernetes" / name))


@contextlib.contextmanager
def steady_requests(port: int, path: str, clients: int = 2) -> Iterator[list[bool]]:
    """Yields whether each request succeeded. Each has a new connection, and none is retried."""
    outcomes: list[bool] = []
    done = threading.Event()

    def request() -> None:
        while not done.wait(0.05):
            outcomes.append(responds(port, path))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = [pool.submit(request) for _ in range(clients)]
        try:
            yield outcomes
        finally:
            done.set()
    for each in running:
        each.result()


def forward(listener: socket.socket, port: int) -> None:
    """Lets a browser on the host reach a port of the outside namespace."""
    def copy(client: socket.socket) -> None:
        with contextlib.suppress(OSError), client, socket.create_connection(("127.0.0.1", port)) as server:
            while data := (source := select.select([client, server], [], [])[0][0]).recv(65536):
                (server if source is client else client).sendall(data)
    with contextlib.suppress(OSError):
        while True:
            threading.Thread(target=copy, args=(listener.accept()[0],), daemon=True).start()


class Demo(SiteDemo):
    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        # These are opened while the thread is still in the host's network.
        self.host_listeners = [cleanup.enter_context(socket.create_server(("127.0.0.1", mocks.available_port("127.0.0.1", port))))
                               for port in (8000, 8443) if os.environ.get("KEEP")]
        heading("The trustee starts a cluster whose only link ends at the border")
        self.cluster = Cluster(folder, cleanup)
        print(self.cluster.kubectl("get", "nodes"), end="")
        super().__init__(binary, folder, cleanup, folder / "secrets/site", OUTSIDE_ADDRESS)
        render_releases(self.cluster, folder)

    def start_site(self) -> None:
        heading("The operator submits rendered manifests. The overseer views them, and the trustee signs them and runs the gateway")
        self.deployment.approve(self.deployment.submit("site", "site-1.yaml"))
        images = [word for name in ("database", "web-1", "web-2") for word in ("--image", f"images/{name}")]
        site = self.cluster.start_gateway(self.deployment, *images, "--secrets", "secrets",
                                          "--resolve", f"{mocks.MAIL_HOST}={mocks.MAIL_ADDRESS}", "--allow-address", mocks.MAIL_ADDRESS)
        print("The deployer imports the images and rolls them out. This can take a minute.")
        self.cluster.wait_for_rollout(self.deployment, site)
        print(self.cluster.kubectl("get", "pods"), end="")
        wait_for(lambda: responds(self.port, LOGIN), "the site")

    def use_site(self, browser: Any) -> None:
        heading("1. A browser logs in, and a mail reaches the agreed mail server")
        self.log_in(browser)
        status = "exec deployment/mirror -- holdfast mirror status --wait --state /var/lib/holdfast-mirror/state".split()
        wait_for(lambda: re.search("mirror +following", self.cluster.kubectl(*status, check=False)), "the mirror's first copy")
        before = self.read_token("mira", "all")
        self.change_address(browser, NEW_ADDRESS)
        wait_for(lambda: self.read_token("mira") != before, "the mirror to store the new address")
        self.read_token("mira", "all")
        self.reset_password(browser)

    def roll_out_telemetry(self, browser: Any) -> None:
        def web_pods() -> set[str]:
            return set(self.cluster.kubectl("get", "pods", "--selector=app=web", "--output=name").split())

        heading("2. A second release rolls out under load. Its telemetry arrives nowhere, and the overseer sees the attempts")
        self.probe_telemetry()
        statement, old_pods = self.deployment.submit("site", "site-2.yaml", shows_changes=True), web_pods()
        with steady_requests(self.port, LOGIN) as outcomes:
            self.deployment.approve(statement, "--wait", str(WAIT_SECONDS))
            wait_for(lambda: not old_pods & web_pods(), "the first release's pods to end")
        print(f"Both replicas were replaced, and {outcomes.count(False)} of {len(outcomes)} requests failed.")
        expect(outcomes and all(outcomes), "no failed request")
        self.log_in(browser)
        for attempt in (f"tcp {mocks.TELEMETRY_HOST}:{self.telemetry.port}", f"tcp {self.telemetry_endpoint}"):
            wait_for(lambda: any(each.startswith(attempt) for each in self.deployment.blocked("site")), f"the attempt '{attempt}'")
        self.deployment.holdfast("workload", "list", "--as", OVERSEER)
        expect(self.telemetry.connections == 0, "no connection at the telemetry server")
        print("The telemetry server received 0 connections from the site. The trustee checks for another exit:")
        self.deployment.holdfast("doctor", "--workload", "site", "--listener", f"{OUTSIDE_ADDRESS}:4444", "--as", TRUSTEE)

    def read_logs(self) -> None:
        heading("3. An engineer of a domestic party reads a pod's log under a ticket")
        holdfast = self.deployment.holdfast
        asked = holdfast("ticket", "ask", "site", "--engineer", "employee 4711", "--purpose", "errors in version 2", "--for", "1h", "--as", SUPPORT)
        ticket = re.findall(r"\d+", asked)[0]
        logs = ("workload", "logs", "site", "--ticket", ticket, "--as", SUPPORT)
        holdfast(*logs, shows="nothing", exit_code=EXIT_REFUSED)
        print("Until the trustee approves the ticket, a read is refused.")
        holdfast("ticket", "approve", ticket, "--key", self.deployment.key(TRUSTEE))
        pods = re.findall(r"\bweb-\S+(?= +1/1)", holdfast(*logs, "--lines", "6"))
        expect("telemetry to" in "".join(holdfast(*logs, "--pod", pod, "--lines", "2") for pod in pods), "the failed telemetry in a pod's log")

    def suspend_site(self) -> None:
        heading("4. A suspension cuts the traffic, and the evidence verifies")
        with socket.create_connection(("127.0.0.1", self.port), timeout=WAIT_SECONDS) as visitor:
            visitor.sendall(b"GET / HTTP/1.1\r\n")  # Django waits for the rest.
            expect(responds(self.port, LOGIN) and not select.select([visitor], [], [], 0)[0], "an open connection to the site")
            ordered = time.monotonic()
            self.deployment.order("suspend", "site-us")
            with contextlib.suppress(ConnectionResetError):
                expect(not visitor.recv(1), "no byte after the suspension")
        print(f"An open connection was cut {time.monotonic() - ordered:.2f} s after the command started.")
        expect(not responds(self.port, LOGIN), "no response during the suspension")
        self.deployment.order("resume", "site-us")
        wait_for(lambda: responds(self.port, LOGIN), "the site to serve again")
        self.verify()

    def run(self) -> None:
        heading("The parties agree that the site serves its users and reaches one mail server, and that only domestic engineers read its logs")
        self.start_holdfast(self.host_listeners[1].getsockname()[1] if self.host_listeners else 0)
        self.start_site()
        with contextlib.closing(webdriver.Browser(self.folder, 1280, 900)) as browser:
            self.use_site(browser)
            self.roll_out_telemetry(browser)
        self.read_logs()
        self.suspend_site()
        if self.host_listeners:
            site, server = self.host_listeners
            for arguments in ((site, self.port), (server, server.getsockname()[1])):
                threading.Thread(target=forward, args=arguments, daemon=True).start()
            self.url = f"http://127.0.0.1:{site.getsockname()[1]}"
            self.keep_running("nsenter --net=cluster/border cluster/kubectl --kubeconfig cluster/kubeconfig -n site get pods")


if __name__ == "__main__":
    main(Demo, "demo-kubernetes", __doc__, "Images from Debian's packages and the holdfast program")
