"""The browser's checker gives the verdicts of `holdfast verify` on all of tests/cases/evidence, except for what its page lists as not checked."""
import os
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(pathlib.Path(__file__).parent)]
import packages  # noqa: E402
from holdfast import BINARY  # noqa: E402

WRITER = BINARY.parents[1] / "tests/write_evidence_cases"


def test_the_verdicts_are_those_of_verify(tmp_path):
    assert WRITER.exists(), "build the target write_evidence_cases first"
    subprocess.run([WRITER, ROOT / "tests/cases/evidence", tmp_path], check=True, timeout=600)
    done = subprocess.run(["node", "--test", "--test-reporter=spec", ROOT / "tests/console/verdicts.test.mjs"], cwd=packages.install(),
                          env=dict(os.environ, EVIDENCE_CASES=str(tmp_path)), capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-2000:]
