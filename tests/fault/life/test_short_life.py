"""One short life, and one that only moves its disk. `make soak-life` runs the campaign."""
import os
import pathlib
import subprocess
import sys

import pytest

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parents[1] / "e2e"))
from workload_rig import needs_root  # noqa: E402


@needs_root
def test_a_short_life_keeps_the_rules():
    events = "release kill:server@0.5 erase:my-data@0.4 ticket:keep@0.4 snapshot:move@0.4 lose-machine:newest@0.7".split()
    done = subprocess.run([sys.executable, "-B", HERE / "lives.py", "--seed=134446", "--play", *events], stdout=subprocess.PIPE, text=True)
    assert done.returncode == 0, done.stdout
    assert all(f"1 {event.partition('@')[0]}" in done.stdout for event in events), done.stdout


@needs_root
@pytest.mark.full
def test_twenty_power_cuts_and_moves_of_the_disk_keep_the_rules():
    events = "sign-up sign-up write erase:my-data move-disk@0.3 upload erase:app calm".split() * 20
    done = subprocess.run([sys.executable, "-B", HERE / "lives.py", "--seed=2", "--play", *events], stdout=subprocess.PIPE, text=True,
                          env=os.environ | {"HOLDFAST_LIFE_POWER_CUTS": "1", "HOLDFAST_LIFE_ENGINE": "postgresql"})
    assert done.returncode == 0 and "20 move-disk" in done.stdout, done.stdout
