"""One short life. `make soak-life` runs the campaign."""
import pathlib
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parents[1] / "e2e"))
from workload_rig import needs_root  # noqa: E402


@needs_root
def test_a_short_life_keeps_the_rules():
    done = subprocess.run([sys.executable, "-B", HERE / "lives.py", "--seed=134446", "--events=6"], stdout=subprocess.PIPE, text=True)
    assert done.returncode == 0, done.stdout
    events = "release", "erase:my-data", "snapshot:move", "lose-machine", "kill:server"
    assert all(f"1 {event}" in done.stdout for event in events), "choose a seed with these"
