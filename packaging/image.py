"""Builds Holdfast's container image from its Debian packages. It needs apt's mirror, but no registry, no daemon and no root.

The archive is an OCI image layout. It also has the manifest.json that `docker load` needs before Docker 25.
"""
import argparse
import datetime
import io
import json
import pathlib
import re
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Sequence
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "examples/workload"))
from oci_image import INSTALLATION_TOOLS, add_member, add_package, add_system, download_packages, output_of, store_layer, write_layout  # noqa: E402

# With a host in the name, no engine looks for the image on Docker Hub.
NAME = "localhost/holdfast"
USER_ID = 65532
VOLUME = "/var/lib/holdfast"
# Besides the package's dependencies: os-release and common licences.
DATA_PACKAGES = ("base-files",)
# The package depends on these for its maintainer scripts and its systemd unit.
SERVICE_PACKAGES = ("adduser", "procps")
# base-files depends on an awk, but does not run it.
OMITTED_PACKAGES = (*(name for name in INSTALLATION_TOOLS if name != "base-files"), "*awk")


def field(package: pathlib.Path, name: str) -> str:
    return str(output_of("dpkg-deb", "--field", str(package), name)).strip()


def files_of(package: pathlib.Path) -> tarfile.TarFile:
    return tarfile.open(fileobj=io.BytesIO(subprocess.run(["dpkg-deb", "--fsys-tarfile", package], check=True, stdout=subprocess.PIPE).stdout))


def dependencies(packages: Sequence[pathlib.Path]) -> list[str]:
    """The relations in the packages' Depends fields that the image must satisfy, such as `libc6 (>= 2.34)`."""
    unneeded = {*SERVICE_PACKAGES, *(field(package, "Package") for package in packages)}
    relations = [each.strip() for package in packages for each in field(package, "Depends").split(",")]
    return [each for each in relations if each.split()[0] not in unneeded]


def ca_bundle(system: Sequence[pathlib.Path]) -> bytes:
    """What update-ca-certificates would write. The build machine's own bundle may hold private authorities, so it is not used."""
    (package,) = (each for each in system if each.name.startswith("ca-certificates_"))
    with files_of(package) as files:
        names = sorted(name for name in files.getnames() if re.fullmatch(r"\./usr/share/ca-certificates/.*\.crt", name))
        return b"".join(content.read().rstrip() + b"\n" for name in names if (content := files.extractfile(name)))


def dpkg_status(packages: Sequence[pathlib.Path]) -> bytes:
    """The list of installed packages, in which vulnerability scanners look up versions."""
    entries = (output_of("dpkg-deb", "--field", str(each)).replace("\n", "\nStatus: install ok installed\n", 1) for each in packages)
    return "\n".join(entries).encode()


def add_holdfast(layer: tarfile.TarFile, packages: Sequence[pathlib.Path], system: Sequence[pathlib.Path]) -> None:
    """The packages' files, and the files that maintainer scripts would write."""
    seen = {".", ""}
    for package in packages:
        add_package(layer, package, seen)
    for name in ("etc/ssl", "etc/ssl/certs", "var", "var/lib", "var/lib/dpkg"):
        add_member(layer, name, tarfile.DIRTYPE)
    files = {"etc/passwd": f"root:x:0:0::/root:/usr/sbin/nologin\nholdfast:x:{USER_ID}:{USER_ID}::{VOLUME}:/usr/sbin/nologin\n".encode(),
             "etc/group": f"root:x:0:\nholdfast:x:{USER_ID}:\n".encode(),
             "etc/ssl/certs/ca-certificates.crt": ca_bundle(system),
             "var/lib/dpkg/status": dpkg_status([*system, *packages])}
    for name, content in files.items():
        add_member(layer, name, tarfile.REGTYPE, content, 0o644)
    # Docker and Podman give a new named volume the owner and mode of this folder.
    volume = tarfile.TarInfo(VOLUME.lstrip("/"))
    volume.type, volume.mode, volume.uid, volume.gid = tarfile.DIRTYPE, 0o700, USER_ID, USER_ID
    layer.addfile(volume)


def image_config(package: pathlib.Path) -> dict[str, Any]:
    labels = {"title": "Holdfast", "description": field(package, "Description").splitlines()[0], "version": field(package, "Version")}
    return {
        # Kubernetes can check runAsNonRoot only against a numeric user.
        "User": f"{USER_ID}:{USER_ID}",
        "Entrypoint": ["/usr/bin/holdfast"],
        "Cmd": ["serve", "--json"],
        "Env": ["PATH=/usr/bin", f"HOLDFAST_DIR={VOLUME}"],
        "WorkingDir": VOLUME,
        "Volumes": {VOLUME: {}},
        "ExposedPorts": {f"{port}/tcp": {} for port in (8443, 8480, 8490)},
        "StopSignal": "SIGTERM",
        "Labels": {f"org.opencontainers.image.{key}": value for key, value in labels.items()},
    }


def package_date(package: pathlib.Path) -> str:
    with files_of(package) as files:
        return datetime.datetime.fromtimestamp(files.getmember("./usr/bin/holdfast").mtime, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def write_archive(out: pathlib.Path, layout: pathlib.Path) -> None:
    def without_metadata(member: tarfile.TarInfo) -> tarfile.TarInfo:
        plain = tarfile.TarInfo(member.name)
        plain.type, plain.size, plain.mode = member.type, member.size, 0o755 if member.isdir() else 0o644
        return plain

    with tarfile.open(out, "w") as archive:
        for path in sorted(layout.iterdir()):
            archive.add(path, path.name, filter=without_metadata)


def build(out: pathlib.Path, packages: Sequence[pathlib.Path]) -> None:
    version = field(packages[0], "Version")
    reference = f"{NAME}:{version}"
    # Nothing is cached, so that each image has the library versions that apt's lists have now.
    with tempfile.TemporaryDirectory(dir=out.parent) as scratch:
        work = pathlib.Path(scratch)
        print("downloading and unpacking Debian's libraries", file=sys.stderr, flush=True)
        system = download_packages(["satisfy", *dependencies(packages), *DATA_PACKAGES], OMITTED_PACKAGES, scratch)
        layers = [store_layer(lambda layer: add_system(layer, system), work), store_layer(lambda layer: add_holdfast(layer, packages, system), work)]
        names = {"org.opencontainers.image.ref.name": version, "io.containerd.image.name": reference}
        image_id = write_layout(work / "layout", layers, image_config(packages[0]), names, package_date(packages[0]))
        for_docker = {"Config": "blobs/" + image_id.replace(":", "/"), "RepoTags": [reference],
                      "Layers": [f"blobs/sha256/{layer.name}" for layer in layers]}
        (work / "layout/manifest.json").write_text(json.dumps([for_docker]))
        write_archive(work / "image.tar", work / "layout")
        (work / "image.tar").replace(out)
    print(f"{out}: {reference}, {out.stat().st_size // 10**6} MB, image ID {image_id}\nLoad it with: podman load -i {out}   (or docker load)")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=pathlib.Path, help="archive to write")
    parser.add_argument("packages", type=pathlib.Path, nargs="+", help="holdfast's .deb, and then any more to include")
    options = parser.parse_args()
    for package in options.packages:
        if not package.is_file():
            parser.error(f"{package}: no such file; 'make deb' builds the packages")
    if field(options.packages[0], "Package") != "holdfast":
        parser.error(f"{options.packages[0]}: the first package must be holdfast")
    if not options.out.parent.is_dir():
        parser.error(f"{options.out.parent}: no such folder")
    build(options.out, options.packages)


if __name__ == "__main__":
    main()
