"""Builds the demo's images in build/workload: the database, the site, the site with telemetry, and the mirror."""
import pathlib
import re
import subprocess

from oci_image import LAYERS, ROOT, add_system, file_layer, merged_path, package_layer, store_layer, write_layout

HERE = pathlib.Path(__file__).resolve().parent
IMAGES = ROOT / "build/workload"


def python_layer() -> pathlib.Path:
    return pathlib.Path(package_layer(["python3-django", "python3-psycopg2", "gunicorn"]))


def postgres_layer() -> pathlib.Path:
    # LLVM is needed only to compile queries, which the start scripts turn off. It would double the image.
    return pathlib.Path(package_layer(["postgresql", "dash", "coreutils", "libc-bin"], without=["libllvm*", "libz3*", "locales", "libc-l10n"]))


def build_database_image(out: pathlib.Path, owner: str, mirror_sql: pathlib.Path) -> str:
    scripts = file_layer({HERE / "database/start.sh": "/srv/database/start.sh", mirror_sql: "/srv/database/mirror.sql"})
    # These are the stock image's variables, which `postgresql` in a release's `volumes` reads too.
    environment = ["PATH=/usr/bin", f"PGUSER={owner}", f"POSTGRES_USER={owner}", "POSTGRES_PASSWORD_FILE=/run/secrets/database-password"]
    config = {"Cmd": ["sh", "/srv/database/start.sh"], "Env": environment, "StopSignal": "SIGINT"}
    return str(write_layout(out, [postgres_layer(), scripts], config))


def build_web_image(out: pathlib.Path, *more_layers: pathlib.Path) -> str:
    config = {"Cmd": ["python3", "start.py"], "WorkingDir": "/srv/web", "Env": ["PATH=/usr/bin", "PYTHONUNBUFFERED=1"]}
    return str(write_layout(out, [python_layer(), file_layer({HERE / "web": "/srv/web"}), *more_layers], config))


def build_images() -> dict[str, str]:
    """Returns the image IDs, by the name of each image's folder."""
    return {"database": build_database_image(IMAGES / "database", "django", HERE / "database/mirror.sql"),
            "web-1": build_web_image(IMAGES / "web-1"),
            "web-2": build_web_image(IMAGES / "web-2", file_layer({HERE / "telemetry": "/srv/web"}))}


def build_mirror_image(binary: pathlib.Path, out: pathlib.Path = IMAGES / "mirror") -> str:
    """Returns the image ID. The libraries are those that the program loads on this machine, so nothing is downloaded."""
    linked = subprocess.run(["ldd", binary], check=True, stdout=subprocess.PIPE, text=True).stdout
    # GCC's own libraries may lie where the image's loader would not look.
    libraries = {pathlib.Path(path): merged_path(path[1:]) if path.startswith(("/lib", "/usr/lib")) else f"usr/lib/{pathlib.Path(path).name}"
                 for path in re.findall(r"(/\S+) \(0x", linked)}
    layers = [store_layer(lambda layer: add_system(layer, [])), file_layer(libraries),
              file_layer({binary: "/usr/bin/holdfast", HERE / "mirror": "/srv/mirror"})]
    # Otherwise each build of the program would leave a layer behind.
    for blob in (out / "blobs/sha256").glob("*"):
        if (cached := LAYERS / blob.name).exists() and cached not in layers:
            cached.unlink()
            blob.unlink()
    command = ["holdfast", "mirror", "run", "/srv/mirror/mirror.yaml", "--state", "/var/lib/holdfast-mirror"]
    return str(write_layout(out, layers, {"Cmd": command, "Env": ["PATH=/usr/bin", "LD_LIBRARY_PATH=/usr/lib"]}))


if __name__ == "__main__":
    build_images()
    build_mirror_image(ROOT / "build/release/bin/holdfast")
