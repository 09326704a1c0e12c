"""Gitea on the host that it moves away from."""
import contextlib
import subprocess
from collections.abc import Iterator

from app_site import AppSite
from deployment import responds
from former_host import FormerHost
from mocks import available_port

VERSIONING = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"


class FormerGitea(FormerHost):
    def __init__(self, site: AppSite) -> None:
        super().__init__(site)
        database, self.storage_port = available_port("127.0.0.1", 0), available_port("127.0.0.1", 0)
        self.services["database"]["command"] = ["postgres", "-h", "127.0.0.1"]
        self.services["database"]["environment"]["PGPORT"] = database
        self.services["storage"]["environment"]["MINIO_ADDRESS"] = storage = f"127.0.0.1:{self.storage_port}"
        self.services["app"]["environment"] |= {
            "GITEA__database__HOST": f"127.0.0.1:{database}", "GITEA__attachment__MINIO_ENDPOINT": storage,
            "GITEA__server__PROTOCOL": "https", "GITEA__server__HTTP_ADDR": "127.0.0.1", "GITEA__server__HTTP_PORT": self.port.number,
            "GITEA__server__CERT_FILE": "/etc/site.crt", "GITEA__server__KEY_FILE": "/etc/site.key"}

    @contextlib.contextmanager
    def serving(self) -> Iterator[None]:
        with self.unpacked(), self.service("database", lambda: subprocess.call(self.inside("database", "pg_isready", "--quiet")) == 0):
            with (self.service("storage", lambda: responds(self.storage_port, "/minio/health/cluster")),
                  self.service("app", lambda: self.port.responds("/api/healthz"))):
                self.execute("storage", "s3.sh", "?versioning=", "-X", "PUT", "-H", "Content-Type: application/xml", "--data", VERSIONING)
                yield
            (self.existing / "database.dump").write_bytes(self.execute("database", "pg_dump", "-U", "gitea", "--format=custom", "gitea"))
