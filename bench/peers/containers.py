"""An image under runc without confinement: in the host's network, with no seccomp filter and no gateway."""
import json
import os
import pathlib
import subprocess
from collections.abc import Mapping

from deployment import wait_for
from machine import program


class UnconfinedContainer:
    def __init__(self, folder: pathlib.Path, image: pathlib.Path, environment: Mapping[str, str], mounts: Mapping[str, pathlib.Path]) -> None:
        subprocess.run(["umoci", "unpack", "--image", f"{image}:latest", folder], check=True, capture_output=True)
        config = json.loads((folder / "config.json").read_text())
        config["process"]["terminal"] = False
        config["process"]["env"] += [f"{name}={value}" for name, value in environment.items()]
        config["linux"]["namespaces"] = [each for each in config["linux"]["namespaces"] if each["type"] != "network"]
        config["mounts"] += [{"destination": path, "type": "bind", "source": str(source), "options": ["bind"]} for path, source in mounts.items()]
        (folder / "config.json").write_text(json.dumps(config))
        user = config["process"]["user"]
        for source in mounts.values():
            for path in (source, *source.iterdir()):
                os.chown(path, user["uid"], user["gid"])
        self.runc, self.name = [program("runc"), "--root", folder / "state"], f"holdfast-bench-{os.getpid()}-{folder.name}"
        self.output = folder / "output"
        with open(self.output, "wb") as output:
            self.process = subprocess.Popen([*self.runc, "run", "--bundle", folder, self.name],
                                            stdin=subprocess.DEVNULL, stdout=output, stderr=output)

    def check(self) -> None:
        if self.process.poll() is not None:
            raise SystemExit(f"an unconfined container exited: {self.output.read_text()[-2000:]}")

    def stop(self) -> None:
        def has_ended() -> bool:
            # This fails while runc is still creating the container, so it is repeated.
            subprocess.run([*self.runc, "kill", self.name, "KILL"], capture_output=True)
            return self.process.poll() is not None
        wait_for(has_ended, f"the end of {self.name}")
