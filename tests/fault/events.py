"""The campaign's events (tests/e2e/event_model.py). They outlive runs, so later faults hit people with full chunks."""
import threading

from event_model import Events


class AllEvents:
    def __init__(self):
        self.lock, self.all, self.taken = threading.Lock(), [], 0

    def take(self, chance):
        with self.lock:
            if self.taken == len(self.all):
                self.all.append(Events(f"viewer{self.taken}", chance.random()))
            self.taken += 1
            return self.all[self.taken - 1]

    def judge(self, call, keys_may_expire):
        """No load may run meanwhile."""
        findings = []
        for events in self.all[:self.taken]:
            try:
                if not keys_may_expire:
                    events.replay(call)
                if not events.pending or events.step(call):
                    events.check(call)
            except AssertionError as error:
                findings.append(str(error))
            events.acknowledged = None
        self.taken = 0
        return findings
