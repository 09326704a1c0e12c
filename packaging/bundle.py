"""Turns Holdfast's Debian package into one relocatable archive, with the libraries that this machine would load for it."""
import argparse
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
PROGRAMS = ("bin/holdfast", "libexec/holdfast/holdfast-sealed-worker")
GCC_LIBRARIES = "lib/holdfast"
LIBRARIES = "lib/holdfast/bundled"
MARIADB_PLUGINS = "libmariadb3/plugin"
# The machine's own PKCS#11 and NSS modules are linked against its versions of these. Debian 13's OpenSC, for one, needs OpenSSL 3.4.
HOST_PACKAGES = ("libc6", "libssl3", "libssl3t64")


def output_of(*words: str | pathlib.Path) -> str:
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True).stdout


def package_of(library: pathlib.Path) -> str:
    """dpkg knows a file by the path that its package has, which may lack /usr."""
    real = str(library.resolve())
    found = subprocess.run(["dpkg-query", "--search", real, real.removeprefix("/usr")], capture_output=True, text=True).stdout
    if not found:
        raise SystemExit(f"{library} belongs to no package, so its licence is unknown")
    return found.split(":")[0]


def needed_libraries(programs: list[pathlib.Path], root: pathlib.Path) -> dict[pathlib.Path, str]:
    """The path of each library outside `root` under the name by which it is loaded, with its package."""
    listed = output_of("ldd", *programs)
    if missing := re.findall(r"(\S+) => not found", listed):
        raise SystemExit(f"this machine lacks {', '.join(missing)}; build the bundle where the package was built")
    paths = {pathlib.Path(path) for path in re.findall(r"=> (/\S+)", listed)}
    libraries = {path: package_of(path) for path in paths if not path.is_relative_to(root)}
    return {path: package for path, package in libraries.items() if package not in HOST_PACKAGES}


def add_libraries(root: pathlib.Path) -> None:
    programs = [root / each for each in PROGRAMS]
    libraries = needed_libraries(programs, root)
    (root / LIBRARIES).mkdir(parents=True)
    for path in libraries:
        shutil.copyfile(path, root / LIBRARIES / path.name)
        if path.name.startswith("libmariadb.so"):  # src/importer/mysql/plugins.h
            shutil.copytree(path.parent / MARIADB_PLUGINS, root / LIBRARIES / MARIADB_PLUGINS)
    for program in programs:
        # Unlike RUNPATH, RPATH also applies to the libraries' own dependencies, so they stay unmodified (ld.so(8)).
        folders = ("$ORIGIN/" + os.path.relpath(root / each, program.parent) for each in (LIBRARIES, GCC_LIBRARIES))
        output_of("patchelf", "--force-rpath", "--set-rpath", ":".join(folders), program)
    documents, packages = root / "share/doc/holdfast", sorted(set(libraries.values()))
    shutil.copytree("/usr/share/common-licenses", documents / "licences/common-licenses")
    for package in packages:
        shutil.copyfile(f"/usr/share/doc/{package}/copyright", documents / "licences" / package)
    versions = output_of("dpkg-query", "--show", "--showformat=${Package} ${source:Package}=${source:Version}\\n", *packages)
    (documents / "libraries.txt").write_text(
        f"The files in {LIBRARIES} are unmodified, from these Debian packages. Their licences are in licences/.\n"
        f"'apt source NAME=VERSION' or snapshot.debian.org has the source of each.\n\n{versions}")


def build_bundle(package: pathlib.Path, archive: pathlib.Path) -> None:
    os.umask(0o022)
    name = "holdfast-" + output_of("dpkg-deb", "--field", package, "Version").strip()
    with tempfile.TemporaryDirectory() as folder:
        work = pathlib.Path(folder)
        output_of("dpkg-deb", "--extract", package, work / "package")
        root = (work / "package/usr").rename(work / name)
        date = int((root / PROGRAMS[0]).stat().st_mtime)
        (root / "etc").mkdir()
        (work / "package/etc/default").rename(root / "etc/default")
        add_libraries(root)
        shutil.copy(HERE / "bundle/install", root)
        shutil.copyfile(HERE.parent / "LICENSE", root / "LICENSE")
        shutil.copyfile(HERE / "bundle/holdfast-sealed-worker.apparmor", root / "share/holdfast/holdfast-sealed-worker.apparmor")
        output_of("tar", "--create", "--gzip", "--sort=name", "--owner=0", "--group=0", "--numeric-owner", f"--mtime=@{date}",
                  "--file", archive.resolve(), "--directory", work, name)
    print(archive)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("package", type=pathlib.Path)
    parser.add_argument("archive", type=pathlib.Path)
    arguments = parser.parse_args()
    build_bundle(arguments.package, arguments.archive)
