"""Builds the example's images in build/wordpress, from Debian's packages. WordPress is unmodified."""
import importlib
import pathlib
import sys
from typing import Any

from compose_tools import compose_environment
from oci_image import ROOT, file_layer, package_layer, write_layout

sys.path.append(str(ROOT / "tests/e2e"))
mariadb_image: Any = importlib.import_module("mariadb_image")

HERE = pathlib.Path(__file__).resolve().parent
IMAGES = ROOT / "build/wordpress"
SETTINGS = {"apache2.conf": "/etc/apache2/apache2.conf", "php.ini": "/etc/php/site/php.ini",
            "config-default.php": "/etc/wordpress/config-default.php"}


def write_app_image(layout: pathlib.Path, *more_layers: pathlib.Path) -> str:
    packages = ["wordpress", "wordpress-theme-twentytwentyone", "php-cli", "php-xml", "dash", "coreutils"]
    layers = [package_layer(packages, without=["*mysql-client*", "mariadb-*"]),
              file_layer({HERE / "image" / name: path for name, path in SETTINGS.items()})]
    config = {"Cmd": ["apache2", "-DFOREGROUND"], "Env": ["PATH=/usr/sbin:/usr/bin", "PHP_INI_SCAN_DIR=/etc/php/site"]}
    return write_layout(layout, [*layers, *more_layers], config)


def build_images() -> dict[str, str]:
    """Returns the image IDs, by service."""
    return {"app": write_app_image(IMAGES / "app"), "database": mariadb_image.write_image(IMAGES / "database")}


if __name__ == "__main__":
    build_images()
    compose_environment()  # This may install Compose, and micromamba is usually not on sudo's path.
