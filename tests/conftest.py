"""Selects the tests of a level. HOLDFAST_LEVEL is `quick` for those in quick.txt, and `more` for the others. Unset, it selects both.

Tests that are marked `full` also need HOLDFAST_FULL.
"""
import os

import pytest

from levels import is_listed, quick_tests

HAS_OTHER_TESTS = pytest.StashKey()


def pytest_collection_modifyitems(config, items):
    level, quick = os.environ.get("HOLDFAST_LEVEL"), quick_tests()

    def is_selected(item):
        if item.get_closest_marker("full") and not os.environ.get("HOLDFAST_FULL"):
            return False
        return not level or is_listed(item.nodeid, quick) == (level == "quick")

    selected = [item for item in items if is_selected(item)]
    if level == "quick":
        files = {item.nodeid.split("::")[0] for item in items}
        for line in quick:
            if line.split("::")[0] in files and not any(is_listed(item.nodeid, [line]) for item in selected):
                raise pytest.UsageError(f"tests/quick.txt lists {line}, which matches no test")
    config.stash[HAS_OTHER_TESTS] = len(selected) < len(items)
    config.hook.pytest_deselected(items=[item for item in items if not is_selected(item)])
    items[:] = selected


def pytest_sessionfinish(session, exitstatus):
    """A file that has only tests of another level has not failed."""
    if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and session.config.stash.get(HAS_OTHER_TESTS, False):
        session.exitstatus = pytest.ExitCode.OK
