"""Node's packages for tests and linters, as package-lock.json has them, in build/node."""
from __future__ import annotations

import fcntl
import hashlib
import os
import pathlib
import shutil
import subprocess
from collections.abc import Callable

HERE = pathlib.Path(__file__).resolve().parent
FOLDER = HERE.parents[1] / "build/node"
FILES = ("package.json", "package-lock.json", "redocly.yaml", "eslint.config.mjs")
OLDEST = 26


class Missing(Exception):
    """What is to be installed or reached first."""


def require_node() -> None:
    node = shutil.which("node")
    if not node or not shutil.which("npm"):
        raise Missing(f"node and npm are missing: install Node {OLDEST} or newer from https://nodejs.org")
    version = subprocess.run([node, "--version"], check=True, capture_output=True, text=True).stdout.strip()
    if int(version.lstrip("v").split(".")[0]) < OLDEST:
        raise Missing(f"Node {OLDEST} or newer is needed, and this is {version}")


def install() -> pathlib.Path:
    """The folder with node_modules, installed when the lock file has changed since."""
    def copy() -> None:
        for name in FILES:
            shutil.copy(HERE / name, FOLDER)

    return install_into(FOLDER, copy)


def install_into(folder: pathlib.Path, copy: Callable[[], None]) -> pathlib.Path:
    """Has `copy` put the sources there, and installs node_modules when the lock file has changed since; one process at a time."""
    require_node()
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        copy()
        state = hashlib.sha256((folder / "package-lock.json").read_bytes()).hexdigest()
        done = folder / ".installed"
        if not done.exists() or done.read_text() != state:
            done.unlink(missing_ok=True)
            npm("ci", folder=folder)
            done.write_text(state)
    return folder


def npm(*arguments: object, folder: pathlib.Path) -> str:
    """Returns what npm printed.

    The lock files have no URLs, so npm would ask the registry about each of several hundred packages, even those in its cache. The cache
    is therefore tried first. If its list of a package's versions is too old (ETARGET), the command runs again.
    """
    quiet = dict(os.environ, npm_config_audit="false", npm_config_fund="false", npm_config_update_notifier="false")
    command = ["npm", *map(str, arguments)]
    for prefer_offline in ("true", "false"):
        environment = dict(quiet, npm_config_prefer_offline=prefer_offline)
        ended = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, timeout=900)
        if ended.returncode == 0 or "ETARGET" not in ended.stderr:
            break
    if ended.returncode != 0:
        raise Missing(f"{' '.join(command)} failed. It needs npm's registry (`npm ping` asks for it) or a filled cache. It said:\n"
                      + ended.stderr[-2000:])
    return ended.stdout
