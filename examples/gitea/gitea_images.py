"""Builds the example's images in build/gitea. Gitea and MinIO are conda-forge's programs, unmodified, on Debian's libraries."""
import pathlib
import shutil
import subprocess
import sys

import yaml  # type: ignore[import]

from images import build_database_image, build_mirror_image
from oci_image import ROOT, file_layer, package_layer, write_layout

HERE = pathlib.Path(__file__).resolve().parent
IMAGES = ROOT / "build/gitea"
# The mapping describes this version's tables.
GITEA, MINIO = "gitea=1.25", "minio-server=2025.01"
REPORT_ONLY_MAPPING = "report-only.yaml"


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


def write_mappings(folder: pathlib.Path) -> pathlib.Path:
    """Writes the example's mapping, and a variant that removes nothing after Gitea's own deletion."""
    folder.mkdir(parents=True, exist_ok=True)
    shutil.copy(HERE / "mirror.yaml", folder)
    # This loader keeps every scalar as text. YAML 1.1 would turn the key `on` into a Boolean.
    mapping = yaml.load((HERE / "mirror.yaml").read_text(), yaml.BaseLoader)
    mapping["mirror"] = int(mapping["mirror"])
    for collection in mapping["collections"].values():
        collection.get("people", {}).pop("clean-up", None)
        for files in collection.get("files", {}).values():
            files["report-only"] = True
    (folder / REPORT_ONLY_MAPPING).write_text(yaml.safe_dump(mapping, sort_keys=False))
    return folder


def build_program_image(out: pathlib.Path, package: str, program: str, *folders: pathlib.Path) -> str:
    """The folders' files go to /srv, and must include start.sh."""
    layers = [package_layer(["git", "bash", "dash", "coreutils", "curl", "tini"]), program_layer(package, program),
              file_layer(dict.fromkeys(folders, "/srv"))]
    return str(write_layout(out, layers, {"Cmd": ["sh", "/srv/start.sh"], "Env": ["PATH=/usr/bin", "HOME=/tmp", "USER=app"]}))


def build_images(binary: pathlib.Path) -> dict[str, str]:
    """Returns the image IDs, by the name of each image's folder."""
    return {"app": build_program_image(IMAGES / "app", GITEA, "gitea", HERE / "app"),
            "storage": build_program_image(IMAGES / "storage", MINIO, "minio", HERE / "storage"),
            "database": build_database_image(IMAGES / "database", "gitea", HERE / "mirror.sql"),
            "mirror": build_mirror_image(binary, IMAGES / "mirror", write_mappings(IMAGES / "mappings"))}


if __name__ == "__main__":
    build_images(pathlib.Path(sys.argv[1]).resolve())
