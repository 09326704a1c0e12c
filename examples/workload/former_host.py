"""A mock of the host that an app moves away from. It runs a Compose file's services on loopback, with chroot in place of Docker."""
import contextlib
import json
import pathlib
import shutil
import string
import subprocess
from collections.abc import Callable, Iterator
from typing import Any

import yaml  # type: ignore[import]

from app_site import AppSite
from deployment import WAIT_SECONDS, stop_process, wait_for
from oci_image import USER
from site_demo import expect

ENTER = 'mount --rbind /dev "$0/dev" && mount --rbind /proc "$0/proc" && exec chroot --userspec={User} "$0" "$@"'


def read_layout(layout: pathlib.Path) -> tuple[list[pathlib.Path], dict[str, Any]]:
    """An image's layers and configuration."""
    def blob(descriptor: dict[str, str]) -> pathlib.Path:
        return layout / "blobs" / descriptor["digest"].replace(":", "/")

    manifest = json.loads(blob(json.loads((layout / "index.json").read_text())["manifests"][0]).read_text())
    return [blob(each) for each in manifest["layers"]], json.loads(blob(manifest["config"]).read_text())["config"]


class FormerHost:
    """The services share one root. It has the certificate that the app will have at the trustee, as /etc/site.crt and /etc/site.key."""

    def __init__(self, site: AppSite) -> None:
        self.root, self.existing, self.port = site.folder / "former-host", site.folder / "existing", site.port
        self.services = yaml.safe_load(string.Template((site.folder / "compose.yaml").read_text()).substitute(site.passwords))["services"]
        self.images = {name: read_layout(site.folder / f"holdfast-images/{name}.tar") for name in self.services}
        self.volumes = {name: self.root / path for service in self.services.values() for name, path in
                        (mount.split(":/") for mount in service["volumes"])}

    @contextlib.contextmanager
    def unpacked(self) -> Iterator[None]:
        """Afterwards only the folder `existing` is left, with a folder for each volume but the database."""
        for folder in (self.existing, *self.volumes.values()):
            folder.mkdir(parents=True)
        for layer in {layer.name: layer for layers, _ in self.images.values() for layer in layers}.values():
            subprocess.run(["tar", "-xf", layer, "-C", self.root], check=True)
        shutil.copy(self.port.certificates.cert, self.root / "etc/site.crt")
        shutil.copy(self.port.certificates.key, self.root / "etc/site.key")
        subprocess.run(["chown", USER, self.root, *self.volumes.values(), *self.root.glob("etc/site.*")], check=True)
        yield
        for name in self.volumes.keys() - {"database"}:
            self.volumes[name].rename(self.existing / name)
        shutil.rmtree(self.root)

    def inside(self, service: str, *command: str) -> list[str]:
        variables = [f"{name}={value}" for name, value in self.services[service]["environment"].items()]
        config = self.images[service][1]
        return ["unshare", "--mount", "sh", "-c", ENTER.format(**config), str(self.root), "env", "-i", *config["Env"], *variables, *command]

    def execute(self, service: str, *command: str) -> bytes:
        return subprocess.check_output(self.inside(service, *command), stdin=subprocess.DEVNULL, timeout=WAIT_SECONDS)

    @contextlib.contextmanager
    def service(self, name: str, is_ready: Callable[[], bool]) -> Iterator[None]:
        config, log = self.images[name][1], self.root / f"{name}.log"
        with open(log, "wb") as output:
            process = subprocess.Popen(self.inside(name, *config.get("Entrypoint", []),
                                                   *self.services[name].get("command", config["Cmd"])),
                                       stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True)
        try:
            wait_for(lambda: process.poll() is not None or is_ready(), f"the former host's {name}")
            expect(process.poll() is None, f"the former host's {name} to run, but got:\n{log.read_text()}")
            yield
        finally:
            stop_process(process)
