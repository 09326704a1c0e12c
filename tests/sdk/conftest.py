"""The clients as others get them: installed from a copy of this repository, outside of it, and called by a driver of their language."""
import importlib.util
import pathlib
import shutil
import subprocess
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
HERE = pathlib.Path(__file__).parent
sys.path[:0] = [str(ROOT / "tests/node"), str(HERE)]


def _load_harness():
    """tests/e2e/holdfast.py, by another name: the client's package is called holdfast too."""
    spec = importlib.util.spec_from_file_location("harness", ROOT / "tests/e2e/holdfast.py")
    module = importlib.util.module_from_spec(spec)
    sys.modules["harness"] = module
    sys.path.append(str(ROOT / "tests/e2e"))
    spec.loader.exec_module(module)
    sys.path.pop()
    return module


harness = _load_harness()
import tools  # noqa: E402  # of tests/node
from drivers import Problem, start_driver  # noqa: E402, F401  # The tests import Problem from here.


@pytest.fixture(scope="session")
def repository(tmp_path_factory):
    """A git repository of what is in this folder now, as others would clone it."""
    folder = tmp_path_factory.mktemp("repository")
    names = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=ROOT, check=True,
                           capture_output=True, text=True).stdout.split("\0")
    for name in filter(None, names):
        if (ROOT / name).is_file():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, folder / name)
    for command in (["init", "-q"], ["add", "-A"], ["-c", "user.name=test", "-c", "user.email=test@example.org", "commit", "-qm", "All"]):
        subprocess.run(["git", *command], cwd=folder, check=True)
    return folder


@pytest.fixture(scope="session")
def installed(repository, tmp_path_factory):
    """Folders in which the clients are installed, by language."""
    folder = tmp_path_factory.mktemp("backend")
    (folder / "package.json").write_text('{"name": "backend", "private": true, "type": "module"}')
    tools.npm("install", f"git+file://{repository}", folder=folder)
    subprocess.run([sys.executable, "-m", "pip", "install", "-q", "--root-user-action=ignore", "--no-build-isolation", "--no-deps",
                    "--target", folder / "python", f"git+file://{repository}#subdirectory=sdk/python"], check=True)
    for name in ("driver.mjs", "driver.py"):
        shutil.copy(HERE / name, folder)
    return folder


@pytest.fixture(params=["typescript", "python"])
def start(request, installed):
    """Starts drivers with an environment of the test's."""
    started = []

    def one(**environment):
        started.append(start_driver(request.param, installed, **environment))
        return started[-1]

    yield one
    for driver in started:
        driver.close()


@pytest.fixture(scope="session")
def server(tmp_path_factory):
    """A server that tests share; each works on subjects of its own."""
    one = harness.Holdfast(tmp_path_factory.mktemp("holdfast"))
    one.start()
    yield one
    one.stop()


@pytest.fixture
def hf(start, server):
    """A client that calls the shared server as the app's backend."""
    driver = start()
    driver.open(folder=str(server.dir), party="app-us")
    return driver
