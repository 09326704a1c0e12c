"""Builds the example's images in build/gitea. Gitea and MinIO are conda-forge's programs, unmodified, on Debian's libraries."""
import pathlib
import shutil
import subprocess
import sys
import tarfile
from typing import Any

from compose_tools import compose_environment
from images import postgres_layer
from oci_image import ROOT, file_layer, package_layer, write_layout

HERE = pathlib.Path(__file__).resolve().parent
IMAGES = ROOT / "build/gitea"
# The mapping describes this version's tables.
GITEA, MINIO = "gitea=1.25", "minio-server=2025.01"


def program_layer(package: str, program: str) -> pathlib.Path:
    """A cached layer with one program of a conda-forge package."""
    prefix = IMAGES / "conda" / package.replace("=", "-")
    cached = prefix / "layer"
    if not cached.exists():
        if not shutil.which("micromamba"):
            raise SystemExit("This needs micromamba, to install Gitea and MinIO from conda-forge.")
        print(f"downloading {package} from conda-forge", file=sys.stderr, flush=True)
        shutil.rmtree(prefix, ignore_errors=True)
        subprocess.run(["micromamba", "create", "-qy", "-p", str(prefix), "--no-deps", "--override-channels", "-c", "conda-forge", package],
                       check=True)
        cached.symlink_to(file_layer({prefix / "bin" / program: f"/usr/bin/{program}"}))
    return pathlib.Path(cached.resolve())


def describe_images() -> dict[str, tuple[list[pathlib.Path], dict[str, Any]]]:
    """The layers and the configuration of each service's image."""
    def script(name: str) -> pathlib.Path:
        return pathlib.Path(file_layer({HERE / "images" / name: f"/usr/bin/{name}"}))

    tools, usual = package_layer(["git", "bash", "dash", "coreutils", "curl"]), ["PATH=/usr/bin", "HOME=/tmp", "USER=app"]
    with tarfile.open(postgres_layer()) as layer:
        programs = next(each.name.removesuffix("/initdb") for each in layer if each.name.endswith("/bin/initdb"))
    return {"app": ([tools, program_layer(GITEA, "gitea"), script("gitea-entrypoint.sh")],
                    {"Entrypoint": ["gitea-entrypoint.sh"], "Cmd": ["gitea", "web"], "Env": [*usual, "GITEA_WORK_DIR=/var/lib/gitea"]}),
            "storage": ([tools, program_layer(MINIO, "minio"), script("s3.sh")], {"Entrypoint": ["minio"], "Cmd": [], "Env": usual}),
            "database": ([postgres_layer(), script("postgres-entrypoint.sh")],
                         {"Entrypoint": ["postgres-entrypoint.sh"], "Cmd": ["postgres"], "StopSignal": "SIGINT",
                          "Env": [f"PATH=/{programs}:/usr/bin", "PGDATA=/var/lib/postgresql/data", "PGHOST=/tmp"]})}


def build_images() -> dict[str, str]:
    """Returns the image IDs, by service."""
    return {name: write_layout(IMAGES / name, *image) for name, image in describe_images().items()}


if __name__ == "__main__":
    build_images()
    compose_environment()  # This may install Compose, and micromamba is usually not on sudo's path.
