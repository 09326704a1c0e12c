"""What `holdfast dev compose.yaml` adds to the start of the Django site and its PostgreSQL, whose images have been pulled."""
import contextlib
import json
import os
import pathlib
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from compose_tools import Registry, compose_environment
from deployment import responds, stop_process, wait_for, write_site_secrets
from django_session import LOGIN
from images import IMAGES, build_images
from machine import free_port
from rows.workload_bridge import DATABASE

NEEDS = ()


def write_project(folder: pathlib.Path, registry: Registry) -> None:
    write_site_secrets(folder / "secrets")
    secrets = ["database-password", "secret-key", "admin-password"]
    web = {"image": registry.push(IMAGES / "web-1", "web:1"), "ports": ["8000:8000"], "secrets": secrets,
           "environment": {"ADDRESS": "0.0.0.0", "PGHOST": "database"}}
    database = {"image": registry.push(IMAGES / "database", "postgres:15"), "command": ["sh", "-c", DATABASE], "secrets": secrets[:1],
                "volumes": ["database:/var/lib/postgresql"]}
    (folder / "compose.yaml").write_text(json.dumps({"name": "site", "services": {"web": web, "database": database}, "volumes": {"database": {}},
                                                     "secrets": {name: {"file": f"secrets/{name}"} for name in secrets}}))


def measure(bench: Any) -> None:
    build_images()
    folder, port = bench.folder / "dev-start", free_port()
    log, environment = folder / "log", os.environ | compose_environment() | {"TMPDIR": str(folder)}

    @contextlib.contextmanager
    def running(until: str, *words: str) -> Iterator[None]:
        with open(log, "wb") as output:
            process = subprocess.Popen([bench.build / "bin/holdfast", *words], cwd=folder, env=environment, stdout=output, stderr=output)
        try:
            wait_for(lambda: until in log.read_text() or process.poll() is not None, until)
            if process.poll() is not None:
                raise SystemExit(log.read_text())
            yield
        finally:
            stop_process(process)

    def seconds_under_dev() -> float:
        for draft in "workload.yaml", "agreement.yaml":
            (folder / draft).unlink(missing_ok=True)
        start = time.monotonic()
        with running("ready: site", "dev", "compose.yaml"):
            return time.monotonic() - start

    def own_seconds() -> float:
        with running("starting it confined", "workload", "try", "workload.yaml", "--publish", f"8000=127.0.0.1:{port}"):
            start = time.monotonic()
            wait_for(lambda: responds(port, LOGIN), "the site")
            return time.monotonic() - start

    with Registry(folder) as registry:
        write_project(folder, registry)
        seconds_under_dev()  # This pulls the images.
    rounds = [(seconds_under_dev(), own_seconds()) for _ in bench.rounds("dev_start", 3)]
    bench.table.row("dev_start", "time that `dev compose.yaml` adds to the Django site's start", "s", [total - own for total, own in rounds],
                    peer="the site's own start", peers=[own for _, own in rounds], reach=15, of="value", less=True)
