"""Seeded random histories of keyed writes, references, restrictions, erasures with legal holds and crashes, checked against the model of
social_model.py. HOLDFAST_MODEL_SEEDS=1-50 runs other seeds."""
import os
import pathlib
import random

import pytest

from social import App, start_social
from social_model import FLOWS, Change, Circle, caller

FIRST, _, LAST = os.environ.get("HOLDFAST_MODEL_SEEDS", "1-2" if os.environ.get("HOLDFAST_FULL") else "1").partition("-")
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


def choose_lines(circle: Circle) -> list[tuple[dict, tuple[int, ...]]]:
    """Lines for one person of the circle, each with its possible statuses. The model applies them one by one."""
    person, out = circle.chance.choice(circle.ids), []
    for _ in range(circle.chance.randint(1, 12)):
        if person not in circle.state.people:
            break  # A batch cannot recreate an erased person.
        if circle.chance.random() < 0.03:
            change, line = Change("erase", person), {"op": "erase"}
        else:
            line = circle.choose_write(person, circle.chance.choice(sorted(FLOWS)))
            change = Change("write", person, (line,))
        circle.state, statuses = circle.predict(change)
        out.append(({"subject": person, **line}, statuses))
    return out


@pytest.mark.parametrize("seed", range(int(FIRST), int(LAST or FIRST) + 1))
def test_batches_and_their_retries_agree_with_the_model(tmp_path: pathlib.Path, seed: int) -> None:
    server, chance, sent = start_social(tmp_path), random.Random(seed), []
    circles = [Circle(name, chance) for name in "abc"]
    try:
        app = App(server)
        for step in range(20):
            for circle in circles:
                for person in set(circle.ids) - circle.state.people:
                    circle.apply(caller(app.client), Change("join", person))
            queues = [choose_lines(circle) for circle in circles]
            turns = [queue for queue in queues for _ in queue]
            lines, statuses = zip(*(queue.pop(0) for queue in chance.sample(turns, len(turns))))
            sent.append((lines, str(step)))
            for line, allowed, outcome in zip(lines, statuses, app.stream(*sent[-1]), strict=True):
                assert outcome.get("error", {}).get("status", 200) in allowed, (line, outcome)
            if step == 10:
                server.kill()
                app = App(server.start())
            app.stream(*chance.choice(sent))
            for circle in circles:
                circle.check(caller(app.client))
        verdict = server.verify()
        assert verdict.returncode == 0, verdict.stdout
    finally:
        server.stop()
