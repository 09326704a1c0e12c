"""Staff who get administrator's rights, by a ticket or without one. What they have is read only through the app's public port."""
import contextlib
import json
import os
import signal
import threading
import time

from installation import log
from model import LEASE
from operations import STAFF_PARTY
from schedule import minutes_of


class Staff:
    """Only people with odd numbers get tickets, so no ticket can excuse the others' rights."""

    def __init__(self, site, model, people, operations):
        self.site, self.model, self.rights, self.people = site, model, model.rights, people
        self.operations, self.until, self.has_begun = operations, operations.until, threading.Event()

    def has_term(self):
        return "staff" in self.site.amendments

    def look(self):
        """Returns the administrators, or None without a response."""
        sent, answer = time.time(), self.site.visit("administrators")
        if answer.status != 200:
            return None
        self.rights.check_administrators(found := set(answer.body.decode().split()), sent, time.time())
        return found

    def keep_looking(self):
        """It never rests for long, because rights from a snapshot would show only just after the ports open."""
        self.has_begun.wait()
        for_log = set()
        while True:
            if (found := self.look()) != for_log:
                log(f"  the administrators: {'no response' if found is None else sorted(found)}")
            for_log = found
            time.sleep(0.3)

    def choose(self, fits):
        """Returns somebody whom the app has just shown."""
        self.has_begun.set()
        fitting = [each for each in self.people.all if each.is_active and fits(each.name, int(each.name.removeprefix("person")))]
        if not fitting:
            self.people.sign_up()
        assert fitting and self.people.read_page(person := self.operations.chance.choice(fitting)), "nobody fits, or the app is closed"
        return person

    # ---- by ticket
    def approve(self, minutes):
        person = self.choose(lambda _, number: number % 2 == 1)
        asked = self.site.cli("ticket", "ask", "site", "--account", person.id, "--engineer", "Made-up Engineer", "--purpose", "a life",
                              "--for", f"{minutes}m", "--json", profile=STAFF_PARTY)
        number, grant = json.loads(asked.stdout)["ticket"], self.rights.begin_grant(person.name, True, time.time())
        try:
            self.site.order("ticket", "approve", number)
        finally:
            self.rights.note_approval(grant, 60 * minutes, time.time())
        log(f"  ticket {number} of {person.name} (id {person.id}) is open")
        return number, grant

    def has_rights_or_no_claim(self, number, grant):
        found, person = self.look(), next(each for each in self.people.all if each.name == grant.person)
        if grant.person in (found or ()) or self.people.read_page(person) == "" or self.model.writes_of(person.name, "erase"):
            return True
        return not any((each["ticket"], each["state"]) == (number, "open") for each in self.site.get("/v1/tickets")["tickets"])

    def end(self, number):
        done = self.site.cli("ticket", "end", number, profile=STAFF_PARTY, check=False)
        assert done.returncode == 0 or "[ticket.unknown]" in done.stderr, done.stderr
        return True

    def ticket(self, course):
        """It does nothing without the agreement's term. `keep` leaves the end to other events, and `expire` to the clock."""
        minutes = 1 if course in ("expire", "stall") else 60
        opened = self.until("a ticket", lambda: not self.has_term() or self.approve(minutes), 8)
        if opened is True:
            return
        number, grant = opened
        self.until(f"the rights of ticket {number}", lambda: self.has_rights_or_no_claim(number, grant), 8)
        if course == "stall":
            self.stall_mirror(minutes_of("ticket", course))
        elif course in ("end", "snapshot"):
            self.operations.snapshot() if course == "snapshot" else self.operations.last(1, 5)
            self.until(f"the end of ticket {number}", lambda: self.end(number), 8)
            self.rights.end(grant, time.time())

    def stall_mirror(self, minutes):
        """The mirror hangs while a ticket and the agreed delay run out, so only closed ports keep the rule."""
        mirror = self.until("the mirror to run", lambda: self.operations.signal_container("mirror", signal.SIGSTOP))
        self.operations.advance_clock(minutes)
        self.operations.last(LEASE + 2, LEASE + 4)
        with contextlib.suppress(ProcessLookupError):  # Another event may have ended it.
            os.kill(mirror, signal.SIGCONT)

    # ---- without a ticket
    def promote_somebody(self):
        person = self.choose(lambda name, number: number % 2 == 0 and not self.rights.was_promoted(name))
        grant = self.rights.begin_grant(person.name, False, time.time())
        status = self.site.visit("promote", person.name).status
        self.rights.note_promotion(grant, status == 200, time.time())
        log(f"  promote {person.name} (id {person.id}) in the app: {status}")
        return status == 200 and grant

    def promote(self):
        """Without the term, it makes an administrator whom the adoption must remove."""
        def has_ended():
            return not self.has_term() or (found := self.look()) is not None and grant.person not in found

        def is_reported():
            return self.model.writes_of(grant.person, "erase") or self.rights.is_reported(grant, self.read_findings())

        grant = self.until("a promotion", self.promote_somebody)
        self.until(f"the end of the rights of {grant.person}", has_ended, 8)
        self.until(f"the finding about {grant.person}", is_reported, 8)

    def read_findings(self):
        """Returns the times that the overseer's urgent findings give for rights without a ticket."""
        found = [each for each in self.site.get("/v1/status", "treasury")["attention"]
                 if (each["kind"], each["severity"]) == ("staff.unticketed", "critical")]
        times = [self.site.clock.to_real(text) for each in found for text in (each["since"], each["values"]["last"])]
        self.model.check_findings(times)
        return times

    def is_settled(self):
        """Only open tickets still give rights, and no finding is false."""
        self.read_findings()
        sent, found = time.time(), self.look()
        assert found is not None, "the app is closed"
        left = {each for each in found if self.has_term() and not self.rights.may_have_ticket(each, sent)}
        assert not left, f"{sorted(left)} still have rights"
        return True
