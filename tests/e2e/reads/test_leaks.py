"""A party may receive a planted marker only if `ask` predicted it, and the report and the person's export show it.

The search is in leaks/. HOLDFAST_FULL=1 runs ten times the seeds; HOLDFAST_SEED chooses the first.
"""
import os

import pytest
from leaks.routes import ROUTES, documented_operations
from leaks.search import STATES_AND_CALLERS, Search, build_module, uncalled

FIRST = int(os.environ.get("HOLDFAST_SEED", "0"))
SEEDS = range(FIRST, FIRST + (30 if os.environ.get("HOLDFAST_FULL") else 3))


@pytest.fixture(scope="module")
def module(tmp_path_factory):
    return build_module(tmp_path_factory.mktemp("module"))


@pytest.mark.parametrize("seed", SEEDS)
def test_every_marker_that_a_party_receives_was_predicted_and_is_shown(tmp_path, module, seed):
    faults = Search(tmp_path, seed, module).run()
    assert not faults, "\n".join(faults[:40])


def test_the_search_has_requests_for_every_documented_operation():
    assert sorted(ROUTES) == sorted(documented_operations()), "add the new operation to leaks/routes.py"


def test_an_operation_that_one_party_did_not_call_in_one_state_is_a_fault():
    operations, called = {"new": ("GET", "/v1/new")}, [("new", *each) for each in STATES_AND_CALLERS]
    assert uncalled(operations, called) == []
    assert all(uncalled(operations, set(called) - {skipped}) for skipped in called)
