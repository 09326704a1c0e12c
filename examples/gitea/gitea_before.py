"""A mock of the host that Gitea moves away from. It runs compose.yaml's services on loopback, with chroot in place of Docker."""
import contextlib
import pathlib
import shutil
import string
import subprocess
from collections.abc import Callable, Iterator

import yaml  # type: ignore[import]

from deployment import WAIT_SECONDS, responds, stop_process, wait_for
from gitea_images import HERE, describe_images
from https_port import HttpsPort
from mocks import available_port
from oci_image import USER
from site_demo import expect

ENTER = f'mount --rbind /dev "$0/dev" && mount --rbind /proc "$0/proc" && exec chroot --userspec={USER} "$0" "$@"'
VERSIONING = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"


class FormerHost:
    """The services share one root. Gitea has the address and the certificate that it will have at the trustee."""

    def __init__(self, folder: pathlib.Path, variables: dict[str, str], port: HttpsPort) -> None:
        self.folder, self.root, self.port, self.images = folder, folder / "former-host", port, describe_images()
        self.services = yaml.safe_load(string.Template((HERE / "compose.yaml").read_text()).substitute(variables))["services"]
        self.volumes = {name: self.root / path for service in self.services.values() for name, path in
                        (mount.split(":/") for mount in service["volumes"])}
        database, self.storage_port = available_port("127.0.0.1", 0), available_port("127.0.0.1", 0)
        self.services["database"]["command"] = ["postgres", "-h", "127.0.0.1"]
        self.services["database"]["environment"]["PGPORT"] = database
        self.services["storage"]["environment"]["MINIO_ADDRESS"] = storage = f"127.0.0.1:{self.storage_port}"
        self.services["app"]["environment"] |= {
            "GITEA__database__HOST": f"127.0.0.1:{database}", "GITEA__attachment__MINIO_ENDPOINT": storage,
            "GITEA__server__PROTOCOL": "https", "GITEA__server__HTTP_ADDR": "127.0.0.1", "GITEA__server__HTTP_PORT": port.number,
            "GITEA__server__CERT_FILE": "/etc/site.crt", "GITEA__server__KEY_FILE": "/etc/site.key"}

    def unpack(self) -> None:
        for volume in self.volumes.values():
            volume.mkdir(parents=True)
        for layer in dict.fromkeys(layer for layers, _ in self.images.values() for layer in layers):
            subprocess.run(["tar", "-xf", layer, "-C", self.root], check=True)
        shutil.copy(self.port.certificates.cert, self.root / "etc/site.crt")
        shutil.copy(self.port.certificates.key, self.root / "etc/site.key")
        subprocess.run(["chown", USER, self.root, *self.volumes.values(), *self.root.glob("etc/site.*")], check=True)

    def inside(self, service: str, *command: str) -> list[str]:
        variables = [f"{name}={value}" for name, value in self.services[service]["environment"].items()]
        return ["unshare", "--mount", "sh", "-c", ENTER, str(self.root), "env", "-i", *self.images[service][1]["Env"], *variables, *command]

    def execute(self, service: str, *command: str) -> bytes:
        return subprocess.check_output(self.inside(service, *command), stdin=subprocess.DEVNULL, timeout=WAIT_SECONDS)

    @contextlib.contextmanager
    def service(self, name: str, is_ready: Callable[[], bool]) -> Iterator[None]:
        config, log = self.images[name][1], self.root / f"{name}.log"
        with open(log, "wb") as output:
            process = subprocess.Popen(self.inside(name, *config["Entrypoint"], *self.services[name].get("command", config["Cmd"])),
                                       stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True)
        try:
            wait_for(lambda: process.poll() is not None or is_ready(), f"the former host's {name}")
            expect(process.poll() is None, f"the former host's {name} to run, but got:\n{log.read_text()}")
            yield
        finally:
            stop_process(process)

    @contextlib.contextmanager
    def serving(self) -> Iterator[None]:
        """Afterwards only the folder `existing` is left, with database.dump and a folder for each other volume."""
        self.unpack()
        existing = self.folder / "existing"
        existing.mkdir()
        with self.service("database", lambda: subprocess.call(self.inside("database", "pg_isready", "--quiet")) == 0):
            with (self.service("storage", lambda: responds(self.storage_port, "/minio/health/cluster")),
                  self.service("app", lambda: self.port.responds("/api/healthz"))):
                self.execute("storage", "s3.sh", "?versioning=", "-X", "PUT", "-H", "Content-Type: application/xml", "--data", VERSIONING)
                yield
            (existing / "database.dump").write_bytes(self.execute("database", "pg_dump", "-U", "gitea", "--format=custom", "gitea"))
        for name in self.volumes.keys() - {"database"}:
            self.volumes[name].rename(existing / name)
        shutil.rmtree(self.root)
