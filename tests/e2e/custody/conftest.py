"""Fixtures of this folder's tests."""
import pytest

from custody.people import LIMIT, add_people, with_everything
from custody.rig import Incumbent


@pytest.fixture
def old(tmp_path):
    """A running trustee with one witness, and the people of people.py."""
    with Incumbent(tmp_path, ["notary"], with_everything, limit=LIMIT) as one:
        yield add_people(one.start())
