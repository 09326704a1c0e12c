"""The trustee's administrator, who repeats a step that a fault has interrupted, and otherwise does only what a finding or the gateway names."""
import collections
import contextlib
import threading
import time

from installation import CUT, log
from model import Violation

#: It would open the app with erased people in it.
NEVER_CONFIRMED = ("unfinished",)
CONFIRM_ROLLBACK = "mirror confirm rolled-back"


class Administrator:
    def __init__(self, site, patience, are_same_people):
        self.site, self.patience, self.remedies = site, patience, collections.Counter()
        self.last_fault, self.next_look, self.lock = 0, 0, threading.Lock()
        self.first_seen, self.postponed = {}, ()
        self.are_same_people = are_same_people
        self.duties = []  # These follow a gateway's messages.

    def until(self, what, step, rule=5):
        """Repeats `step` until it returns something true. Patience counts from the last fault."""
        began, why = time.time(), ""
        while time.time() < max(began, self.last_fault) + self.patience:
            try:
                if result := step():
                    return result
            except (AssertionError, *CUT) as error:
                if why != str(error):
                    log(f"  waiting for {what}: {str(error)[-700:].strip()}")
                why = str(error)
            time.sleep(min(0.2 + (time.time() - began) / 5, 3))
            if time.time() > began + 1:
                self.attend()
        raise Violation(rule, f"gave up waiting for {what}: {why}")

    def attend(self):
        if time.time() < self.next_look or not self.lock.acquire(blocking=False):
            return
        try:
            with contextlib.suppress(AssertionError, OSError):  # The machine's disk may be away.
                self.follow_findings(self.site.get("/v1/status"))
            for duty in self.duties:
                with contextlib.suppress(AssertionError):
                    duty()
        finally:
            self.next_look = time.time() + 1.5
            self.lock.release()

    def follow_findings(self, status):
        kinds = {each["kind"] for each in status["attention"] if each["severity"] != "info"}
        pauses = status.get("mirror", {}).get("pauses", {}) if kinds & {"mirror.paused", "mirror.rolled-back", "erasure.returned"} else {}
        self.first_seen = {name: self.first_seen.get(name, time.time()) for name in pauses}
        if "same-people" in pauses:
            pauses.pop("other-people" if self.are_same_people() else "same-people", None)
        for name, count in pauses.items():
            # `unchecked` ends by itself when its cause does.
            if name not in NEVER_CONFIRMED + self.postponed and (name != "unchecked" or time.time() > self.first_seen[name] + 10):
                self.apply(f"mirror confirm {name}", count)
        if "recovery.unsettled" in kinds:
            self.apply("store settle")

    def apply(self, command, *words):
        log(f"  the administrator runs: {command} {' '.join(map(str, words))}")
        self.remedies[command] += 1
        self.site.cli(*command.split(), *words)
