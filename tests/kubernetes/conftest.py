"""Tests on a real cluster. `make test-kubernetes` runs them, as root; ctest does not."""
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(ROOT / "examples/workload")]
