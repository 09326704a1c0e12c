"""Builds the demo's images in build/workload: the database, the site, and the site with telemetry."""
import pathlib

from oci_image import ROOT, file_layer, package_layer, write_layout

HERE = pathlib.Path(__file__).resolve().parent
IMAGES = ROOT / "build/workload"


def python_layer() -> pathlib.Path:
    return package_layer(["python3-django", "python3-psycopg2", "gunicorn"])


def build_images() -> dict[str, str]:
    """Returns the image IDs, by the name of each image's folder."""
    # LLVM is needed only to compile queries, which start.sh turns off. It would double the image.
    postgres = package_layer(["postgresql", "dash", "coreutils", "libc-bin"], without=["libllvm*", "libz3*", "locales", "libc-l10n"])
    web = [python_layer(), file_layer({HERE / "web": "/srv/web"})]
    starts_web = {"Cmd": ["python3", "start.py"], "WorkingDir": "/srv/web", "Env": ["PATH=/usr/bin", "PYTHONUNBUFFERED=1"]}
    starts_database = {"Cmd": ["sh", "/srv/database/start.sh"], "Env": ["PATH=/usr/bin"], "StopSignal": "SIGINT"}
    images = {"database": ([postgres, file_layer({HERE / "database": "/srv/database"})], starts_database),
              "web-1": (web, starts_web),
              "web-2": ([*web, file_layer({HERE / "telemetry": "/srv/web"})], starts_web)}
    return {name: write_layout(IMAGES / name, layers, config) for name, (layers, config) in images.items()}


if __name__ == "__main__":
    build_images()
