"""`make deb` gives the same bytes in different folders and environments. `make test-reproducible` runs this on the last commit.

The first two builds compile everything. With CACHED=1, all builds use your compiler cache, which checks only linking and packaging.
"""
import hashlib
import os
import shlex
import subprocess

from test_package import ROOT, sh

BUILD_SECONDS = 4 * 3600
CACHED = bool(os.environ.get("CACHED"))
LOCALE = "et_EE.UTF-8"  # Estonian sorts z between s and t.
# The builds take long enough for HEAD to move between them.
COMMIT = subprocess.run(["git", "rev-parse", "HEAD"], cwd=ROOT, check=True, capture_output=True, text=True).stdout.strip()


def make_deb(source, *before, umask=0o022, **variables):
    """Returns the SHA-256 of each package and of each file in it, by name."""
    environment = {name: value for name, value in os.environ.items() if name != "MAKEFLAGS"}
    sh(*before, "make", "deb", cwd=source, umask=umask, env=environment | variables, timeout=BUILD_SECONDS)
    packages = sorted((source / "build/release").glob("*.deb"))
    assert [package.name.split("_")[0] for package in packages] == ["holdfast-rados", "holdfast"]
    unpacked = source / "build/unpacked"
    unpacked.mkdir()
    for package in packages:
        sh("dpkg-deb", "--raw-extract", package, unpacked / package.stem)
    files = [*packages, *(path for path in unpacked.rglob("*") if path.is_file())]
    return {str(path.relative_to(source)): hashlib.sha256(path.read_bytes()).hexdigest() for path in files}


def differences(one, other):
    return sorted({name for name, _ in one.items() ^ other.items()})


def clone(folder):
    sh("git", "clone", "-q", "--no-checkout", f"file://{ROOT}", folder, umask=0o022)
    sh("git", "checkout", "-q", COMMIT, cwd=folder, umask=0o022)
    return folder


def source_archive(folder):
    """The sources without .git, private to their owner, and dated long ago."""
    folder.mkdir(parents=True)
    sh("bash", "-o", "pipefail", "-c", f"git archive {COMMIT} | tar -x --no-same-permissions -C {shlex.quote(str(folder))}", cwd=ROOT, umask=0o077)
    for path in folder.rglob("*"):
        os.utime(path, (10**9, 10**9), follow_symlinks=False)
    return folder


def test_three_builds_give_the_same_packages(tmp_path):
    new_cache = {} if CACHED else {"CCACHE_DIR": str(tmp_path / "cache")}
    # LC_ALL is part of ccache's key, and the other two are not.
    no_cache = {"LC_COLLATE": LOCALE, "LC_TIME": LOCALE} if CACHED else {"LC_ALL": LOCALE, "CCACHE_DISABLE": "1"}
    first = make_deb(clone(tmp_path / "a"), TZ="UTC", **new_cache)

    (tmp_path / "locales").mkdir()
    sh("localedef", "-i", "et_EE", "-f", "UTF-8", tmp_path / "locales" / LOCALE)
    another_user = ("unshare", "--user", "--map-user=4321", "--map-group=4321")
    second = make_deb(source_archive(tmp_path / "a/longer/path/holdfast-source"), *another_user, umask=0o077, TZ="Pacific/Kiritimati",
                      LOCPATH=str(tmp_path / "locales"), USER="other", LOGNAME="other", SOURCE_DATE_EPOCH="1", **no_cache)
    assert not differences(first, second)

    # This build gets the first one's objects from the cache, and reaches its folder through a symbolic link.
    (tmp_path / "link").symlink_to(clone(tmp_path / "third"))
    third = make_deb(tmp_path / "link", umask=0o002, PWD=str(tmp_path / "link"), CCACHE_STATSLOG=str(tmp_path / "statistics"), **new_cache)
    assert "cache_hit" in (tmp_path / "statistics").read_text()
    assert not differences(first, third)
