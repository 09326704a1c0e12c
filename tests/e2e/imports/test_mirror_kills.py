"""A short run of the campaign that `make bench ONLY=mirror_erasure` runs with 50 kills."""
import os

import pytest

from mirror_kills import Campaign, kill_during_erasures, shop_with_stores
from mirroring import SETTINGS
from postgres import MISSING, Postgres

pytestmark = pytest.mark.skipif(MISSING is not None, reason=MISSING or "")


@pytest.fixture(scope="module")
def postgres():
    with Postgres(SETTINGS) as one:
        yield one


@pytest.mark.parametrize("kills", [2, pytest.param(20, marks=pytest.mark.full)])
def test_kills_cause_no_false_acknowledgement_and_lose_no_file(postgres, tmp_path, kills):
    assert kill_during_erasures(postgres, tmp_path, kills, int(os.environ.get("HOLDFAST_SEED", "1"))) == (set(), set())


@pytest.mark.full
def test_the_oracle_notices_both_faults(postgres, tmp_path):
    with shop_with_stores(postgres, tmp_path) as (shop, s3, root):
        campaign = Campaign(shop, s3, root, seed=1)
        campaign.put(11, "unmapped")
        campaign.put(1, "lost")
        s3.delete("lost")
        campaign.run(kills=1)
    assert (campaign.false_acknowledgements, campaign.lost_files) == ({11}, {"lost"})
