"""tests/e2e/media.py for the tests of the clients, whose Python package has the same name as the harness."""
import runpy
import sys
import types
import unittest.mock

from conftest import ROOT, harness

with unittest.mock.patch.dict(sys.modules, holdfast=harness):
    sys.modules["social"] = types.SimpleNamespace(**runpy.run_path(str(ROOT / "tests/e2e/social.py")))
    media = types.SimpleNamespace(**runpy.run_path(str(ROOT / "tests/e2e/media.py")))
