"""A party observes the same in two stores that differ only in what `ask` says that it cannot learn.

The test is in worlds/. HOLDFAST_FULL=1 runs 200 seeds; HOLDFAST_SEED chooses the first.
"""
import collections
import os
import shutil

import pytest
from holdfast import Holdfast
from leaks.routes import ROUTES
from worlds import requests
from worlds.observations import Normaliser, find_difference
from worlds.pair import Pair

FIRST, IS_FULL = int(os.environ.get("HOLDFAST_SEED", "0")), bool(os.environ.get("HOLDFAST_FULL"))
#: Few agreements keep a person's status, existence or id secret, or a record's parent. These seeds do.
RARE_SEEDS = (18, 23, 94)
SEEDS = sorted({*range(FIRST, FIRST + (200 if IS_FULL else 12)), *RARE_SEEDS})
KINDS_OF_SECRET = {"value", "reference", "key", "time", "record", "status", "id", "existence", "parent"}


@pytest.fixture(scope="module")
def installation(tmp_path_factory):
    return Holdfast(tmp_path_factory.mktemp("installation"))


@pytest.fixture(scope="module")
def finished():
    return []


@pytest.mark.parametrize("seed", SEEDS)
def test_the_party_cannot_tell_the_worlds_apart(installation, tmp_path, finished, seed):
    pair = Pair(installation, tmp_path, seed)
    if leak := pair.find_leak():
        pytest.fail(leak, pytrace=False)
    finished.append(pair)
    shutil.rmtree(tmp_path)  # Three stores for each seed would fill the memory.


def test_the_seeds_covered_every_channel_and_every_kind_of_secret(finished):
    if len(finished) < len(SEEDS):
        pytest.fail("this needs all seeds to have passed")
    operations = {operation for operation, (channel, _) in ROUTES.items() if channel} - requests.NOT_CALLED
    secrets = collections.Counter(kind for pair in finished for kind, _ in pair.secrets.found)
    print(f"{sum(pair.requests for pair in finished)} requests in each world; secrets: {dict(secrets)}")
    assert secrets.keys() == KINDS_OF_SECRET
    if IS_FULL:  # The rarer requests need more seeds.
        unused = operations - set().union(*(pair.succeeded for pair in finished)) - {"listUnfit"}  # It needs a refused agreement.
        assert not unused, sorted(unused)


def test_random_values_are_compared_by_length_and_equality():
    def normalised(*values):
        return Normaliser([], 0).normalise(list(values))

    one, two, three = ("a" * 22, "b" * 22, "c" * 22)
    assert find_difference(normalised(one, two, one), normalised(three, one, three)) is None
    assert find_difference(normalised(one, two, one), normalised(one, two, two))
    assert find_difference(normalised(one), normalised(one + "a"))
    assert find_difference(normalised({"etag": '"7"'}), normalised({"etag": '"8"'}))
    assert normalised({"digests": {"photo": "a" * 12}}) == normalised({"digests": {"photo": "b" * 12}})
    assert normalised({"digests": {"name": "a" * 12}}) != normalised({"digests": {"name": "b" * 12}})


def test_referenced_people_are_compared_in_the_order_of_their_pseudonyms_only():
    def normalised(known, referenced):
        return Normaliser([], 0).normalise([known, {"referenced": referenced}])

    one, two = "a" * 21 + "A", "b" * 21 + "A"
    assert normalised(one, [one, two]) == normalised(two, [one, two])
    assert normalised(one, [one]) != normalised(one, [two])
    with pytest.raises(AssertionError):
        normalised(one, [two, one])
