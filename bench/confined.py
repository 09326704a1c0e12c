"""A Holdfast whose agreement has one workload, for the rows that measure confinement."""
import os
import pathlib
from typing import Any

from deployment import Deployment, stop_process
from machine import free_port


class Confined:
    """Releases and runs a workload with the published port `in`. `terms` are its terms in the agreement, besides `runs-as` and `ports`."""

    def __init__(self, bench: Any, name: str, inside_port: int, terms: str = "", https_host: str = "", staff_paths: str = "") -> None:
        if os.geteuid() != 0:
            raise SystemExit("confined workloads need root")
        parties = "  confined-us: {role: recipient, country: US, operated-by: oracle}\n  sink: {role: recipient, country: US}\n"
        closed = f", staff-paths: [{staff_paths}]" if staff_paths else ""
        https = f", https: {{hosts: [{https_host}]{closed}}}" if https_host else ""
        if "staff:" not in terms:
            terms += "    staff: {to: [oracle], use: essential.service, approved-by: overseer, for-at-most: 1h, rights: none}\n"
        # The agreement of the tests ends with the section `changes`.
        ending = ("  suspend: {signed-by: overseer}\nauditors: [treasury]\n"
                  f"workloads:\n  {name}:\n    runs-as: confined-us\n{terms}" + ("" if "snapshots:" in terms else "    snapshots: none\n") +
                  f"    ports: {{in: {{port: {inside_port}, to: subjects, limit: 100GiB per address and hour{https}}}}}\n")
        self.bench, self.name, self.port = bench, name, free_port()
        self.ours = bench.another(f"workload-{https_host or name}", 1000,
                                  lambda text: text.replace("collections:\n", parties + "collections:\n") + ending)
        self.folder: pathlib.Path = self.ours.folder
        self.deployment = Deployment(bench.build / "bin/holdfast", self.folder, keys="")

    def start(self, file: pathlib.Path, *options: str | pathlib.Path) -> None:
        self.deployment.release(self.name, file)
        self.process = self.deployment.start(self.name, "confined-us", "--publish", f"in=127.0.0.1:{self.port}", "--stop-timeout", "2", *options)

    def stop(self) -> None:
        if hasattr(self, "process"):
            stop_process(self.process)
        self.ours.stop()
