"""Leaves the tests marked `full` to `make test-full`."""
import os

import pytest

HAS_FULL_TESTS = pytest.StashKey()


def pytest_collection_modifyitems(config, items):
    if os.environ.get("HOLDFAST_FULL"):
        return
    full = [item for item in items if item.get_closest_marker("full")]
    config.stash[HAS_FULL_TESTS] = bool(full)
    config.hook.pytest_deselected(items=full)
    items[:] = [item for item in items if item not in full]


def pytest_sessionfinish(session, exitstatus):
    """A file that has only such tests has not failed."""
    if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and session.config.stash.get(HAS_FULL_TESTS, False):
        session.exitstatus = pytest.ExitCode.OK
