import sys
import pathlib

import pytest

HERE = pathlib.Path(__file__).parent
# The harness is in this folder, and some tests import steps from a test of another subject.
sys.path[:0] = [str(HERE), *sorted({str(test.parent) for test in HERE.glob("*/test_*.py")})]
from holdfast import Holdfast  # noqa: E402
from scenario import Scenario  # noqa: E402


@pytest.fixture
def holdfast(tmp_path):
    """A server of the test's own, with the agreement adopted."""
    one = Holdfast(tmp_path)
    one.start()
    yield one
    one.stop()


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    """A server that the tests of a file share; each works on subjects of its own."""
    one = Holdfast(tmp_path_factory.mktemp("holdfast"))
    one.start()
    yield one
    one.stop()


@pytest.fixture
def scenario(tmp_path):
    """A server of the test's own, with the agreement of scenario.py."""
    one = Scenario(tmp_path)
    yield one
    one.stop()
