"""Builds an OCI image layout from Debian's packages and local files. It needs no registry, no daemon and no root.

    oci_image.py OUT --package python3 --copy build/app=/app --user 1000:1000 -- python3 /app/main.py

Packages are unpacked, not installed, so their maintainer scripts do not run. Layers are not compressed, and the same input gives the same
image ID. A layer of packages is cached in build/workload/layers; delete that folder to get newer versions.
"""
import argparse
import fnmatch
import hashlib
import io
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Callable, Mapping, Sequence
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
LAYERS = ROOT / "build/workload/layers"
MEDIA_TYPE = "application/vnd.oci.image."
# Debian 12's packages put files into these folders, and Debian 13's expect them to be links into /usr.
MERGED_FOLDERS = ("bin", "sbin", "lib", "lib64")
OMITTED_FOLDERS = ("usr/share/doc/", "usr/share/man/", "usr/share/info/", "usr/share/locale/")
# Licence texts stay. A package's folder may be a link to that of another package.
LICENCES = re.compile(r"usr/share/doc/[^/]+(/copyright|/NOTICE)?")
# Other packages depend on these only for their maintainer scripts.
INSTALLATION_TOOLS = ("dpkg", "tar", "debconf", "adduser", "passwd", "ucf", "usrmerge", "init-system-helpers", "base-files", "perl*", "libperl*",
                      "lib*-perl", "libpam-*")
USER = "1000:1000"
SYSTEM_FILES = {"etc/passwd": b"root:x:0:0::/root:/bin/sh\napp:x:1000:1000::/tmp:/bin/sh\n", "etc/group": b"root:x:0:\napp:x:1000:\n",
                "etc/nsswitch.conf": b"hosts: files dns\n", "etc/hosts": b"127.0.0.1 localhost\n", "etc/resolv.conf": b""}


def output_of(*command: str, folder: str | None = None) -> str:
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, env=os.environ | {"LC_ALL": "C"})
    if done.returncode != 0:
        raise SystemExit(f"'{' '.join(command[:2])}' failed; if apt's lists are missing or old, run 'apt-get update'\n{done.stderr}")
    return done.stdout


def add_member(layer: tarfile.TarFile, name: str, kind: bytes, content: bytes = b"", mode: int = 0o755, target: str = "") -> None:
    member = tarfile.TarInfo(name)
    member.type, member.size, member.mode, member.linkname = kind, len(content), mode, target
    layer.addfile(member, io.BytesIO(content))


def store_layer(fill: Callable[[tarfile.TarFile], None], folder: pathlib.Path = LAYERS) -> pathlib.Path:
    """Writes a layer to a file that is named after its digest."""
    folder.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=folder) as scratch:
        path = pathlib.Path(scratch, "layer")
        with tarfile.open(path, "w") as layer:
            fill(layer)
        with open(path, "rb") as written:
            stored = folder / hashlib.file_digest(written, "sha256").hexdigest()
        return stored if stored.exists() else path.replace(stored)


def merged_path(name: str) -> str:
    name = name.removeprefix("./")
    return "usr/" + name if name.partition("/")[0] in MERGED_FOLDERS else name


def add_package(layer: tarfile.TarFile, package: pathlib.Path, seen: set[str]) -> None:
    with subprocess.Popen(["dpkg-deb", "--fsys-tarfile", package], stdout=subprocess.PIPE) as unpacking:
        with tarfile.open(fileobj=unpacking.stdout, mode="r|") as files:
            for member in files:
                member.name = merged_path(member.name)
                if member.name in seen or (member.name.startswith(OMITTED_FOLDERS) and not LICENCES.fullmatch(member.name)):
                    continue
                seen.add(member.name)
                if member.islnk():
                    member.linkname = merged_path(member.linkname)
                layer.addfile(member, files.extractfile(member) if member.isfile() else None)
        unpacking.communicate()
    if unpacking.returncode != 0:
        raise SystemExit(f"{package.name} cannot be unpacked")


def add_system(layer: tarfile.TarFile, packages: Sequence[pathlib.Path]) -> None:
    folders = ("etc", "dev", "proc", "run", "sys", "tmp", "usr", *(f"usr/{name}" for name in MERGED_FOLDERS))
    for name in folders:
        add_member(layer, name, tarfile.DIRTYPE, mode=0o1777 if name == "tmp" else 0o755)
    for name in MERGED_FOLDERS:
        add_member(layer, name, tarfile.SYMTYPE, target=f"usr/{name}")
    for name, content in SYSTEM_FILES.items():
        add_member(layer, name, tarfile.REGTYPE, content, 0o644)
    seen = {".", "", *folders, *SYSTEM_FILES}
    for package in packages:
        add_package(layer, package, seen)


def download_packages(request: Sequence[str], patterns: Sequence[str], folder: str) -> list[pathlib.Path]:
    """Downloads what `apt-get REQUEST` would install on an empty system, except the dependencies that match a pattern."""
    # With an empty status file, apt plans for a machine on which nothing is installed.
    empty_system = "-oDir::State::status=/dev/null"
    plan = output_of("apt-get", *request, "--simulate", "--no-install-recommends", empty_system)
    names = [name for name in re.findall(r"^Inst (\S+)", plan, re.MULTILINE)
             if name in request or not any(fnmatch.fnmatch(name, each) for each in patterns)]
    output_of("apt-get", "download", empty_system, *names, folder=folder)
    return sorted(pathlib.Path(folder).glob("*.deb"))


def package_layer(packages: Sequence[str], without: Sequence[str] = ()) -> pathlib.Path:
    """A root file system with the packages and their dependencies, except those that match a pattern in `without`."""
    patterns = (*INSTALLATION_TOOLS, *without)
    request = json.dumps([packages, patterns, pathlib.Path("/etc/os-release").read_text(), pathlib.Path(__file__).read_text()])
    cached = LAYERS / f"packages-{hashlib.sha256(request.encode()).hexdigest()[:16]}"
    if cached.exists():
        return cached.resolve()
    print(f"downloading and unpacking {', '.join(packages)} with their dependencies", file=sys.stderr, flush=True)
    with tempfile.TemporaryDirectory() as downloads:
        files = download_packages(["install", *packages], patterns, downloads)
        stored = store_layer(lambda layer: add_system(layer, files))
    cached.unlink(missing_ok=True)
    cached.symlink_to(stored.name)
    return stored


def file_layer(copies: Mapping[pathlib.Path, str]) -> pathlib.Path:
    """Files and folders of this machine, each at a path in the image."""
    files = {}
    for source, target in copies.items():
        for path in [source] if not source.is_dir() else source.rglob("*"):
            if not path.is_dir() and "__pycache__" not in path.parts:
                files[pathlib.PurePath(target.lstrip("/")) / path.relative_to(source)] = path

    def fill(layer: tarfile.TarFile) -> None:
        for folder in sorted({parent for name in files for parent in name.parents[:-1]}):
            add_member(layer, str(folder), tarfile.DIRTYPE)
        for name, path in sorted(files.items()):
            add_member(layer, str(name), tarfile.REGTYPE, path.read_bytes(), 0o755 if path.stat().st_mode & 0o100 else 0o644)
    return store_layer(fill)


def write_layout(out: pathlib.Path, layers: Sequence[pathlib.Path], config: Mapping[str, Any],
                 annotations: Mapping[str, str] | None = None, created: str | None = None) -> str:
    """Writes the image and returns its image ID. `config` has keys such as Cmd and Env (OCI image-spec, config.md).

    The tag is `latest`, unless `annotations` for the index name another one. `created` is an RFC 3339 time.
    """
    blobs = out / "blobs/sha256"
    blobs.mkdir(parents=True, exist_ok=True)

    def descriptor(kind: str, blob: pathlib.Path) -> dict[str, Any]:
        return {"mediaType": MEDIA_TYPE + kind, "digest": f"sha256:{blob.name}", "size": blob.stat().st_size}

    def write(path: pathlib.Path, text: str) -> pathlib.Path:
        if not path.exists() or path.read_text() != text:  # Another process may be reading the same image.
            path.write_text(text)
        return path

    def add_document(kind: str, document: Mapping[str, Any]) -> dict[str, Any]:
        text = json.dumps(document, sort_keys=True)
        return descriptor(kind, write(blobs / hashlib.sha256(text.encode()).hexdigest(), text))

    for layer in layers:
        if not (blobs / layer.name).exists():
            try:
                os.link(layer, blobs / layer.name)
            except OSError:  # The layout is on another file system than the cache.
                shutil.copyfile(layer, blobs / layer.name)
    described = [descriptor("layer.v1.tar", layer) for layer in layers]
    image = add_document("config.v1+json", {
        "os": "linux", "architecture": output_of("dpkg", "--print-architecture").strip(), "config": {"User": USER, **config},
        "rootfs": {"type": "layers", "diff_ids": [each["digest"] for each in described]}, **({"created": created} if created else {})})
    manifest = add_document("manifest.v1+json", {"schemaVersion": 2, "config": image, "layers": described})
    manifest["annotations"] = {"org.opencontainers.image.ref.name": "latest", **(annotations or {})}
    write(out / "oci-layout", json.dumps({"imageLayoutVersion": "1.0.0"}))
    write(out / "index.json", json.dumps({"schemaVersion": 2, "manifests": [manifest]}))
    return str(image["digest"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", type=pathlib.Path, help="folder of the OCI layout")
    parser.add_argument("--package", action="append", required=True, help="Debian package to include, with its dependencies")
    parser.add_argument("--without", action="append", default=[], metavar="PATTERN", help="dependency to omit")
    parser.add_argument("--copy", action="append", default=[], metavar="SOURCE=TARGET", help="file or folder to include")
    parser.add_argument("--user", default=USER)
    if "--" not in sys.argv[:-1]:
        parser.print_help()
        raise SystemExit(0 if "--help" in sys.argv else "expected the image's command after --")
    separator = sys.argv.index("--")
    options, command = parser.parse_args(sys.argv[1:separator]), sys.argv[separator + 1:]
    copies = {pathlib.Path(source): target for source, _, target in (each.partition("=") for each in options.copy)}
    for source, target in copies.items():
        if not source.exists() or not target.startswith("/"):
            parser.error(f"--copy {source}={target}: expected an existing file or folder, '=' and an absolute path")
    layers = [package_layer(options.package, options.without), file_layer(copies)]
    print(write_layout(options.out, layers, {"Cmd": command, "User": options.user}))


if __name__ == "__main__":
    main()
