"""The Django site of `make demo-workload`, confined and unconfined: a login and a user's profile page."""
import contextlib
import http.client
import shutil
import statistics
import time
from typing import Any

from confined import Confined
from deployment import responds, wait_for, write_site_secrets
from django_session import LOGIN, Session
from images import HERE, IMAGES, build_images
from machine import free_port
from peers.containers import UnconfinedContainer

NEEDS = ()
PAGES_PER_LOGIN = 3


def visit(port: int, password: str, address: str = "127.0.0.1") -> tuple[float, float]:
    """The time of a login with the profile page, and the median time of that page afterwards, in ms."""
    started, session = time.perf_counter(), Session(http.client.HTTPConnection(address, port, timeout=300), "http://localhost")
    with contextlib.closing(session.connection):
        session.log_in(password)
        session.profile_ms()
        return (time.perf_counter() - started) * 1e3, statistics.median(session.profile_ms() for _ in range(PAGES_PER_LOGIN))


def start_unconfined(confined: Confined, cleanup: contextlib.ExitStack) -> int:
    folder, port = confined.folder / "unconfined", int(free_port())
    shutil.copytree(confined.folder / "secrets", folder / "secrets")
    (folder / "volume").mkdir()
    environment = {"PORT": str(port), "PGPORT": str(free_port())}
    containers = []
    secrets = {"/run/secrets": folder / "secrets"}
    for name, mounts in (("database", secrets | {"/var/lib/postgresql": folder / "volume"}), ("web-1", secrets)):
        containers.append(UnconfinedContainer(folder / name, IMAGES / name, environment, mounts))
        cleanup.callback(containers[-1].stop)

    def is_serving() -> bool:
        for container in containers:
            container.check()
        return responds(port, LOGIN)
    wait_for(is_serving, "the unconfined site")
    return port


def measure(bench: Any) -> None:
    with contextlib.ExitStack() as cleanup:
        confined = Confined(bench, "site", 8000)
        cleanup.callback(confined.stop)
        build_images()
        password = write_site_secrets(confined.folder / "secrets")
        (confined.folder / "secrets/mail.crt").touch()  # The release needs the file, but no mail is sent.
        confined.start(HERE / "site-1.yaml", "--image", IMAGES / "web-1", "--image", IMAGES / "database", "--secrets", "secrets")
        ports = confined.port, start_unconfined(confined, cleanup)
        confined.deployment.wait_while_running("site", confined.process, lambda: responds(confined.port, LOGIN), "the confined site")
        for port in ports:
            visit(port, password)  # The first visit loads modules and templates.
        rounds = []
        for _ in bench.rounds("a Django login and profile page, confined and unconfined"):
            pairs, end = [], time.monotonic() + bench.seconds
            while time.monotonic() < end:
                pairs.append([visit(port, password) for port in ports])
            rounds.append(pairs)

    def medians(site: int, step: int) -> list[float]:
        return [statistics.median(pair[site][step] for pair in pairs) for pairs in rounds]
    peer = "the same containers unconfined"
    bench.table.row("workload_site", "Django login and profile page, confined, p50", "ms", medians(0, 0), peer, medians(1, 0), reach=1.1, less=True)
    bench.table.row("workload_page", "Django profile page alone, confined, p50", "ms", medians(0, 1), peer, medians(1, 1), less=True)
