"""`make demo-wordpress`, which checks each of its steps. `make test-wordpress` runs this, as root; ctest does not."""
import os
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
BINARY = os.environ.get("HOLDFAST_BINARY", ROOT / "build/quick/bin/holdfast")


def test_a_member_leaves_without_a_trace_and_a_restore_repeats_it(tmp_path_factory):
    temporary = tmp_path_factory.mktemp("t")  # Chromium's sockets need a short path.
    environment = os.environ | {"TMPDIR": str(temporary), "PYTHONPATH": str(ROOT / "examples/workload")}
    done = subprocess.run([sys.executable, "-Bu", ROOT / "examples/wordpress/wordpress_demo.py", BINARY], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, env=environment)
    print(done.stdout)
    assert done.returncode == 0
    for expected in ("Her 2 uploads are 15 files", "keeper is refused priya's address", "neither her password hash nor her session token",
                     "a search found no more", "code read by", "The rehearsal has failed", "The migration has run", "GOOD"):
        assert expected in done.stdout
    assert done.stdout.count("finds nothing of mira, and none of her 15 files") == 2
    assert not list(temporary.glob("holdfast-*"))
