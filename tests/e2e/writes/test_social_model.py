"""Seeded random histories of keyed writes, references, restrictions, erasures with legal holds and crashes, checked against the model of
social_model.py. HOLDFAST_MODEL_SEEDS=1-50 runs other seeds."""
import os
import pathlib
import random

import pytest

from social import start_social
from social_model import Circle, caller

FIRST, _, LAST = os.environ.get("HOLDFAST_MODEL_SEEDS", "1-2").partition("-")
STEPS, CRASH_EVERY = 120, 50


@pytest.mark.parametrize("seed", range(int(FIRST), int(LAST or FIRST) + 1))
def test_queries_counts_reads_and_exports_agree_with_the_model(tmp_path: pathlib.Path, seed: int) -> None:
    server, circle = start_social(tmp_path), Circle("c", random.Random(seed))
    try:
        call = caller(server.client("app-us"))
        for step in range(1, STEPS + 1):
            change = circle.choose_change()
            print(step, change)
            circle.apply(call, change)
            if step % CRASH_EVERY == 0:
                server.kill()
                call = caller(server.start().client("app-us"))
            if change.kind != "write" or step % 2 == 0:
                circle.check(call)
        verdict = server.verify()
        assert verdict.returncode == 0, verdict.stdout
    finally:
        server.stop()
