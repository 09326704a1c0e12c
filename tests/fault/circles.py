"""The campaign's records about several people: references, indexes, increments, several writes at once and erasures with legal holds.

One thread changes a circle at a time, and stops at the first change without a certain response. So after a fault the circle must be
exactly as it was before that change or after it, by every way to read it. The model is in tests/e2e/social_model.py.
"""
import random
import threading
from typing import Iterator

from social_model import Call, Change, Circle, State, differences

#: Unchanged circles that one judgement reads again.
OLD_CIRCLES = 1


class FaultyCircle(Circle):
    def __init__(self, name: str, chance: random.Random) -> None:
        super().__init__(name, chance)
        #: The change without a certain response, and the state that it leads to.
        self.pending: tuple[Change, State] | None = None
        #: A change that got a server error can take effect as late as the next start, so a judgement does not settle it.
        self.has_failed = False

    def step(self, call: Call) -> str | None:
        """Returns a finding, if there is one."""
        change = self.choose_change(erasures=2)
        after, statuses = self.predict(change)
        self.pending = change, after
        response = call(*change.request())
        if response.status >= 500 or response.status == 401:  # The campaign lets certificates expire.
            self.has_failed = True
        elif response.status in statuses:
            self.state, self.pending = after, None
        else:
            return f"{change} got {response.status} {response.body!r}, expected was {statuses}"
        return None

    def judge(self, call: Call) -> str | None:
        observed = self.observe(call)
        candidates = [self.state, *(self.pending[1:] if self.pending else ())]
        wrong = [differences(self.expect(state), observed) for state in candidates]
        if all(wrong):
            doubt = f"neither as before nor as after {self.pending[0]}" if self.pending else "not as acknowledged"
            return f"circle {self.name} is {doubt}: {'; '.join(min(wrong, key=len)[:4])}"
        # Two states can look alike, such as a restriction of somebody without records. Then the change stays in doubt.
        if self.pending and not self.has_failed and (any(wrong) or candidates[0] == candidates[1]):
            self.state, self.pending = candidates[wrong.index([])], None
        return None


class Circles:
    """All circles of one installation. They outlive runs, so later faults hit circles that have many records."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.all: list[FaultyCircle] = []
        self.taken: list[FaultyCircle] = []  # since the last judgement

    def take(self, chance: random.Random) -> FaultyCircle:
        with self.lock:
            circle = next((each for each in self.all if not each.pending and each not in self.taken), None)
            if not circle:
                circle = FaultyCircle(f"circle{len(self.all)}", random.Random(chance.random()))
                self.all.append(circle)
            self.taken.append(circle)
            return circle

    def judge(self, call: Call) -> Iterator[str]:
        """No load may run meanwhile."""
        old = [each for each in self.all if each not in self.taken][-OLD_CIRCLES:]
        changed, self.taken = self.taken, []
        return filter(None, [circle.judge(call) for circle in changed + old])
