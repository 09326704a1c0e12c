"""Tests with the reference app. `make test-gitea` runs them, as root; ctest does not."""
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(ROOT / "examples/workload"), str(ROOT / "examples/gitea")]
