"""The Django site through an HTTPS port, and through the same nginx configuration without the gateway.

HTTPS_AGAINST names a commit or a program, whose gateway is the baseline of a port with staff paths."""
import concurrent.futures
import contextlib
import copy
import os
import pathlib
import re
import select
import shutil
import socket
import statistics
import subprocess
import threading
import time
from collections.abc import Callable
from typing import Any

import against
from confined import Confined
from deployment import WAIT_SECONDS, stop_process, wait_for, write_site_secrets
from django_session import LOGIN, Session
from https_port import HttpsPort
from images import HERE, IMAGES, build_images, build_web_image
from machine import cpu_seconds, program
from oci_image import file_layer
from workload_rig import Image, descendants, program_of  # type: ignore[import]

NEEDS = ("nginx-light",)
HOST, NGINX_FOLDER = "site.localhost", "/run/holdfast-sandbox"
STATIC_FOLDER = "/usr/lib/python3/dist-packages/django/contrib/admin/static"
SMALL_FILE, DOWNLOAD, DOWNLOAD_BYTES = "/static/admin/css/login.css", "/static/download", 40 << 20
DOWNLOADERS = 8  # one for each of gunicorn's threads
STAFF_PATHS, PUBLIC_PATH = "/admin, /-/admin, /api/v1/admin", "/api/v1/repos/ana/notes/issues?page=2"
FAST_APP = "daemon off; master_process off; pid {0}/app.pid; events {{}} http {{ access_log off; server {{ listen 8000; return 200 ok; }} }}"


def start_site(confined: Confined) -> tuple[HttpsPort, str]:
    """Returns the port and the administrator's password."""
    folder = confined.folder
    build_images()
    (folder / "download").write_bytes(bytes(DOWNLOAD_BYTES))
    build_web_image(folder / "web-1", file_layer({folder / "download": f"{STATIC_FOLDER}/download"}))
    (folder / "database").symlink_to(IMAGES / "database")
    (folder / "site.yaml").write_text((HERE / "site-1.yaml").read_text().replace("../../build/workload/", ""))
    port, password = HttpsPort(folder, HOST, confined.port), write_site_secrets(folder / "secrets")
    (folder / "secrets/mail.crt").touch()  # The release needs the file, but no mail is sent.
    confined.start(folder / "site.yaml", "--image", "web-1", "--image", "database", "--secrets", "secrets", *port.certificates.flags)
    confined.deployment.wait_while_running("site", confined.process, lambda: port.responds(LOGIN), "the site")
    return port, password


def nginx_master(confined: Confined) -> int:
    """A worker has the master's title at first, but is listed after it."""
    return int(next(pid for pid in descendants(confined.process.pid) if program_of(pid).startswith("nginx: master")))


def start_baseline(confined: Confined, port: HttpsPort, cleanup: contextlib.ExitStack) -> HttpsPort:
    """Runs a copy of the port's nginx in the sandbox's network, where it reaches the same app. It inherits a TCP listener from outside."""
    master, folder, direct = nginx_master(confined), confined.folder / "baseline", copy.copy(port)
    # The gateway's sockets and its pipe cannot be copied.
    shutil.copytree(f"/proc/{master}/root{NGINX_FOLDER}", folder,
                    ignore=lambda parent, names: [name for name in names if (path := pathlib.Path(parent, name)).is_socket() or path.is_fifo()])
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.setblocking(False)
        direct.number = listener.getsockname()[1]
        config = re.sub(r"listen unix:[^\s;]+", f"listen 127.0.0.1:{direct.number}", (folder / "nginx.conf").read_text())
        config = config.replace("$proxy_protocol_addr", "$remote_addr").replace(" proxy_protocol", "")
        config = re.sub(r"server unix:[^;]+ backup;", "", config).replace(NGINX_FOLDER, str(folder))
        (folder / "nginx.conf").write_text("user root;\n" + config)
        nginx = subprocess.Popen(["nsenter", f"--net=/proc/{master}/ns/net", program("nginx"), "-e", folder / "errors", "-c", folder / "nginx.conf"],
                                 pass_fds=[listener.fileno()], env=os.environ | {"NGINX": f"{listener.fileno()};"})
    cleanup.callback(stop_process, nginx)
    assert direct.responds(LOGIN), f"the baseline's nginx does not serve the site; see {folder}/errors"
    return direct


def small_file_ms(port: HttpsPort) -> float:
    started = time.perf_counter()
    assert port.responds(SMALL_FILE), "the small file was not served"
    return (time.perf_counter() - started) * 1e3


def download_rate(port: HttpsPort) -> float:
    """In MB/s. Python would be the bottleneck, so the client is curl."""
    size, seconds = subprocess.check_output(["curl", "-fsS", "--noproxy", "*", "--cacert", port.certificates.ca, "-o", os.devnull,
                                             "-w", "%{size_download} %{time_total}", port.url + DOWNLOAD], timeout=WAIT_SECONDS).split()
    assert int(size) == DOWNLOAD_BYTES, "the download is incomplete"
    return DOWNLOAD_BYTES / float(seconds) / 1e6


def last_byte_seconds(confined: Confined, port: HttpsPort) -> float:
    """From before the order is signed until the last downloading client sees the end of its connection."""
    def download_until_cut() -> float:
        with contextlib.closing(port.connect()) as connection, contextlib.suppress(OSError):
            connection.request("GET", DOWNLOAD)
            response, deadline = connection.getresponse(), time.monotonic() + WAIT_SECONDS
            ended = select.poll()  # Decrypting the bytes that had already arrived must not count.
            ended.register(connection.sock, select.POLLRDHUP)
            started.wait(WAIT_SECONDS)
            while not ended.poll(0) and response.read(1 << 16):
                assert time.monotonic() < deadline, "the suspension left a connection open"
                if response.length == 0:
                    connection.request("GET", DOWNLOAD)
                    response = connection.getresponse()
        return time.monotonic()

    started = threading.Barrier(DOWNLOADERS + 1)
    with concurrent.futures.ThreadPoolExecutor(DOWNLOADERS) as pool:
        downloads = [pool.submit(download_until_cut) for _ in range(DOWNLOADERS)]
        started.wait(WAIT_SECONDS)
        signed = time.monotonic()
        confined.deployment.order("suspend", "confined-us")
    ends = [each.result() for each in downloads]
    assert min(ends) > signed and not port.responds(LOGIN), "the downloads did not end because of the suspension"
    confined.deployment.order("resume", "confined-us")
    wait_for(lambda: port.responds(LOGIN), "the port to reopen")
    return max(ends) - signed


def compare(bench: Any, name: str, work: str, unit: str, sample: Callable[[Any], float], sides: list[Any],
            peer: str = "the same nginx without the gateway", **target: Any) -> None:
    """Samples the port and the baseline in turn, and adds a row with each round's medians."""
    rounds = []
    for side in sides:
        sample(side)  # The first request loads modules and templates.
    for _ in bench.rounds(work):
        pairs, end = [], time.monotonic() + bench.seconds
        while time.monotonic() < end:
            pairs.append([sample(side) for side in sides])
        rounds.append([statistics.median(samples) for samples in zip(*pairs)])
    ours, baseline = zip(*rounds)
    bench.table.row(name, work, unit, ours, peer, baseline, **target)


def start_fast_site(bench: Any, host: str, staff_paths: str, gateway: str, cleanup: contextlib.ExitStack) -> tuple[Confined, HttpsPort]:
    """Django would hide the port's cost, so the app is an nginx in the sandbox's network that returns two bytes."""
    confined = Confined(bench, "site", 8000, https_host=host, staff_paths=staff_paths)
    cleanup.callback(confined.stop)
    folder, port = confined.folder, HttpsPort(confined.folder, host, confined.port)
    Image(Cmd=["sleep", "3600"]).save(folder / "idle.tar")
    (folder / "site.yaml").write_text("workload: site\nversion: 1\ncontainers:\n  idle: {image: idle.tar}\n")
    (folder / "app.conf").write_text(FAST_APP.format(folder))
    if gateway:
        confined.deployment.binary = pathlib.Path(gateway).resolve()
    confined.start(folder / "site.yaml", "--image", "idle.tar", *port.certificates.flags)
    confined.deployment.wait_while_running("site", confined.process, lambda: "is served with" in (folder / "site.log").read_text(), "nginx")
    app = ["nsenter", f"--net=/proc/{nginx_master(confined)}/ns/net", program("nginx"), "-e", folder / "errors", "-c", folder / "app.conf"]
    cleanup.callback(stop_process, subprocess.Popen(app))
    wait_for(lambda: port.responds(PUBLIC_PATH), "the app")
    assert port.responds("/admin") != bool(staff_paths), "the port does not follow its staff paths"
    return confined, port


def requests_per_cpu_second(site: tuple[Confined, HttpsPort], seconds: int) -> float:
    """The time is that of the gateway and its nginx, under load on 32 connections."""
    confined, port = site
    processes = [confined.process.pid, *descendants(nginx_master(confined))]
    before = cpu_seconds(*processes)
    report = subprocess.check_output(["wrk", "-t1", "-c32", f"-d{seconds}s", "-H", f"Host: {port.host}",
                                      f"https://127.0.0.1:{port.number}{PUBLIC_PATH}"], text=True, timeout=seconds + WAIT_SECONDS)
    assert "Non-2xx" not in report, report
    return int(re.findall(r"(\d+) requests in", report)[0]) / float(cpu_seconds(*processes) - before)


def measure_staff_paths(bench: Any) -> None:
    earlier = os.environ.get("HTTPS_AGAINST", "")
    gateway = earlier if not earlier or os.path.isfile(earlier) else str(against.build_commit(against.resolve_commit(earlier)) / "bin/holdfast")
    with contextlib.ExitStack() as cleanup:
        sites = [start_fast_site(bench, "closed.localhost", STAFF_PATHS, "", cleanup), start_fast_site(bench, "open.localhost", "", gateway, cleanup)]
        work, seconds = "small requests on a public port with three staff paths", max(1, round(bench.seconds))
        # Both ports are under load at once, so that other work on the machine affects them alike.
        with concurrent.futures.ThreadPoolExecutor(len(sites)) as pool:
            ours, baseline = zip(*[list(pool.map(lambda site: requests_per_cpu_second(site, seconds), sites)) for _ in bench.rounds(work)])
        bench.table.row("https_staff_paths", work, "requests/CPU s", ours, f"a port without them, on the gateway of {earlier or 'this build'}",
                        baseline, reach=0.95)


def measure(bench: Any) -> None:
    measure_staff_paths(bench)
    with contextlib.ExitStack() as cleanup:
        confined = Confined(bench, "site", 8000, https_host=HOST)
        cleanup.callback(confined.stop)
        port, password = start_site(confined)
        ports = [port, start_baseline(confined, port, cleanup)]
        sessions = [Session(cleanup.enter_context(contextlib.closing(each.connect())), each.url) for each in ports]
        for session in sessions:
            session.log_in(password)
        compare(bench, "https_page", "Django profile page over an HTTPS port, p50", "ms", Session.profile_ms, sessions, reach=1.15, less=True)
        compare(bench, "https_connect", "new TLS connection and a 1 KB file, p50", "ms", small_file_ms, ports, less=True)
        compare(bench, "https_download", "40 MiB download over an HTTPS port", "MB/s", download_rate, ports, reach=0.7)
        seconds = [last_byte_seconds(confined, port) for _ in bench.rounds("an HTTPS port suspended")]
        bench.table.row("https_suspension", f"from the signature to the last byte of {DOWNLOADERS} downloads", "s", seconds,
                        reach=1, of="value", less=True)
