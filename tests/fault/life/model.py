"""What people were told, and what must follow from it. It knows nothing of Holdfast's code or state, and does no I/O.

Every value that a person stores is an item such as person3item17, so any response shows whose data it has. A request without a response may have
taken effect, also later. Times are seconds on one clock. tests/fault/README.md numbers the rules.
"""
import dataclasses
import itertools
import math
import re

NAMING = ("sign-up", "rename")
#: The agreement's `confirm-within`, and how long a gateway may serve on the server's last word.
CONFIRM_WITHIN, LEASE = 60, 3
#: A request without a response, or a report of the mirror, may take effect this much later.
IN_FLIGHT = 10
DAY = 86400


class Violation(Exception):
    def __init__(self, rule, text):
        super().__init__(f"rule {rule}: {text}")
        self.rule = rule


@dataclasses.dataclass
class Write:
    person: str
    kind: str
    item: str
    sent: float
    acknowledged: float = math.inf


@dataclasses.dataclass
class Loss:
    """A restore of what existed at `since`, after a loss at `until`. A copy of the log from `copied` has the later rights of `saved` people."""
    since: float
    until: float
    copied: float = 0
    saved: frozenset = frozenset()

    def may_lose(self, write):
        return write.acknowledged >= max(self.since, self.copied * (write.person in self.saved)) and write.sent <= self.until


@dataclasses.dataclass
class Grant:
    """Administrator's rights. They are due to end by `ends`, and no port shows them after `closes`."""
    person: str
    has_ticket: bool
    sent: float
    returned: float = math.inf  # the approval, with or without a response; a promotion, only if it was acknowledged
    ends: float = math.inf
    closes: float = math.inf


@dataclasses.dataclass
class Check:
    """An adoption or a restore. Rights that were due to end by `since` are gone from `binding` on, without any delay or finding."""
    since: float
    binding: float


class Rights:
    """Rule 8."""

    def __init__(self):
        self.grants, self.checks = [], []
        self.terms = []  # from when until when the term `staff` surely bound the ports

    def note_adoption(self, began, now):
        self.checks.append(Check(began, now + LEASE))
        self.terms.append([now + LEASE, math.inf])

    def note_removal(self, began):
        for term in self.terms[-1:]:
            term[1] = min(term[1], began)

    def note_restore(self, now):
        self.checks.append(Check(now, now))

    def note_server_loss(self, now):
        self.end_tickets(now, now)
        self.checks.append(Check(now, now + LEASE))

    def begin_grant(self, person, has_ticket, now):
        self.grants.append(grant := Grant(person, has_ticket, now))
        return grant

    def note_approval(self, grant, seconds, now):
        grant.returned = now
        self.end(grant, now + seconds)

    @staticmethod
    def note_promotion(grant, is_acknowledged, now):
        """No delay binds the mirror here, because a mirror that is down closes nothing."""
        grant.returned, grant.ends = (now, now) if is_acknowledged else (math.inf, now + IN_FLIGHT)

    @staticmethod
    def end(ticket, at):
        ticket.ends, ticket.closes = min(ticket.ends, at), min(ticket.closes, at + CONFIRM_WITHIN)

    def tickets(self):
        return [each for each in self.grants if each.has_ticket]

    def end_tickets(self, began, now):
        """An approval that overlaps the event may have come after it."""
        for each in self.tickets():
            if each.returned <= began:
                self.end(each, now)

    def pass_time(self, seconds, now):
        for each in self.tickets():
            each.ends, each.closes = (min(at, max(now, at - seconds)) for at in (each.ends, each.closes))

    def may_have_ticket(self, person, at):
        return any(each.person == person and at < each.ends for each in self.tickets())

    def was_promoted(self, person):
        return any(each.person == person and each.returned < math.inf for each in self.grants)

    def is_bound(self, since, until):
        return any(first <= since and until < last for first, last in self.terms)

    def check_administrators(self, found, sent, received):
        for each in self.grants:
            if not each.has_ticket and each.ends < sent and each.person not in found:
                each.closes = min(each.closes, received)
        for person in sorted(found) if self.is_bound(sent, received) else ():
            grants = [each for each in self.grants if each.person == person and each.sent < received]
            grants = [each for each in grants if sent <= each.closes + LEASE * each.has_ticket]
            if not grants:
                raise Violation(8, f"an open port shows {person} as an administrator, without a ticket or beyond its end and the agreed delay")
            if all(any(each.ends <= check.since and check.binding <= sent for check in self.checks) for each in grants):
                raise Violation(8, f"the rights of {person} have outlasted a restore, or the adoption of the term")

    def is_reported(self, grant, times):
        """True also if no finding is due. `times` are those of the findings, in whole seconds."""
        first = min(each.sent for each in self.grants if each.person == grant.person)
        is_due = self.is_bound(first, grant.closes) and not any(check.binding > first for check in self.checks)
        return not is_due or any(at + 1 >= first for at in times)

    def explains(self, at):
        """True if somebody may have had rights without a ticket at this time, which no restore had brought back."""
        return any(not each.has_ticket and each.sent <= at + 1 and at <= each.closes + IN_FLIGHT and
                   not any(each.ends <= check.since < at for check in self.checks) for each in self.grants)


def items_in(text):
    return set(re.findall(r"person\d+item\d+", text))


def people_in(text):
    return set(re.findall(r"person\d+", text))


class Model:
    def __init__(self):
        self.writes, self.numbers = [], itertools.count()
        self.app_losses, self.vault_losses, self.has_rolled_back = [], [], False
        self.checked = {}  # for each person, when their receipt was requested and received
        self.partly_checked = set()  # those of them whose receipt only a poll has lowered
        self.snapshots = {}  # for each saved one, when it began
        self.gaps, self.rights = [], Rights()
        self.unsigned, self.flawed = set(), set()  # codes that lack a signature, and those that only a rehearsal may run
        self.in_vault = set()  # whom the flow has served since the last loss of the vault

    def begin_write(self, person, kind, now):
        self.writes.append(write := Write(person, kind, f"{person}item{next(self.numbers)}", now))
        return write

    def writes_of(self, person, *kinds):
        return [each for each in self.writes if each.person == person and each.kind in kinds]

    def lasting(self, person, kinds, before, losses):
        return [each for each in self.writes_of(person, *kinds) if each.acknowledged < before and not any(loss.may_lose(each) for loss in losses)]

    def is_checked(self, person, at):
        """A restored log may lack the erasure, and its receipt then counts only if it was read since."""
        sent, received = self.checked.get(person, (math.inf, math.inf))
        return received < at and not self.may_have_lost(Write(person, "receipt", "", sent, received))

    def check_response(self, where, text, sent, person=None):
        """Without `person`, the caller asked by an id that may be anybody's."""
        found = people_in(text)
        if len(found | ({person} if person else set())) > 1:
            raise Violation(1, f"{where} for {person or 'one id'} has data of {sorted(found)}")
        for each in found:
            if self.is_checked(each, sent):
                raise Violation(2, f"{where} has {sorted(re.findall(each + '[a-z]+[0-9]+', text))}, although the receipt said 'checked'")

    def check_flow(self, text, sent):
        self.check_response("the flow", text, sent)
        for each in people_in(text):
            self.in_vault.add(each)
            if self.lasting(each, ["restrict"], sent, self.vault_losses) and not self.writes_of(each, "erase"):
                raise Violation(3, f"the flow serves {each}, whose restriction was acknowledged")

    def check_page(self, person, text, sent):
        """`text` is all that the app has of the person."""
        self.check_response("the app's page", text, sent, person)
        if self.writes_of(person, "erase") or not self.lasting(person, ["sign-up"], sent, self.app_losses):
            return
        found = items_in(text)
        names = [each for each in self.writes_of(person, *NAMING) if each.item in found]
        for write in self.lasting(person, [*NAMING, "write", "upload"], sent, self.app_losses):
            is_replaced = write.kind in NAMING and any(name.acknowledged > write.sent for name in names)
            if write.item not in found and not is_replaced:
                raise Violation(3, f"the app has lost the {write.kind} {write.item}")

    def must_be_gone(self, person, now):
        """An erasure that has reached the vault is repeated in a restored app."""
        return bool(self.lasting(person, ["erase"], now, self.app_losses + self.vault_losses) or
                    self.lasting(person, ["erased in the vault"], now, self.vault_losses))

    def note_erased_in_vault(self, person, sent, received):
        write = self.begin_write(person, "erased in the vault", sent)
        write.acknowledged = received
        return write

    def note_rollback(self, since, now):
        """The app loses its writes as in a restore, but nobody has told Holdfast."""
        self.app_losses.append(Loss(since, now))
        self.has_rolled_back = True

    def check_rollback_findings(self, count):
        if count and not self.has_rolled_back:
            raise Violation(2, "a finding reports a rolled-back disk, although there was none")

    def may_have_lost(self, erasure):
        """The receipt of a lost erasure stays void, even if the mirror erases the person again."""
        return any(loss.may_lose(erasure) for loss in self.vault_losses)

    @staticmethod
    def check_migrations(applied):
        """`applied` has (code, run). One run may apply its migration twice, if the database dies before it answers."""
        for (code, _), (again, _) in itertools.pairwise(sorted(set(applied))):
            if code == again:
                raise Violation(3, f"migration {code} has run twice on this data")

    def check_run(self, code, is_rehearsal):
        if code in self.unsigned or (code in self.flawed and not is_rehearsal):
            raise Violation(9, f"code {code} has run on {'a copy of the' if is_rehearsal else 'the live'} data")

    def check_numbers(self, found, sent):
        """`found` has the numbers in the second database."""
        for write in self.writes:
            is_lasting = write.acknowledged < sent and not any(loss.may_lose(write) for loss in self.app_losses)
            if write.kind == "write" and is_lasting and write.item.partition("item")[2] not in found:
                raise Violation(3, f"the second database has lost the number of {write.item}")

    @staticmethod
    def check_rows(unfound):
        """This app deletes a file only after its row."""
        if unfound:
            raise Violation(7, f"rows name files that are missing or damaged: {unfound}")

    def check_findings(self, times):
        """A restarted server cannot tell that an erased account had a ticket."""
        for at in times:
            erased = (write.sent <= at + 1 and at <= each.closes for each in self.rights.tickets() for write in self.writes_of(each.person, "erase"))
            if not self.rights.explains(at) and not any(erased):
                raise Violation(8, f"a finding reports rights without a ticket at {at:.0f}, when nobody could use any")

    def check_snapshots(self, listed, kept_since):
        for number, began in list(self.snapshots.items()):
            if began > kept_since and number not in listed:
                raise Violation(4, f"snapshot {number} was saved and has not expired, but the store has only {sorted(listed)}")

    def check_days(self, times, listed, kept_since):
        """`times` has the start of each snapshot that was ever listed."""
        days = {times[number] // DAY for number in listed}
        for number in list(self.snapshots):
            if times.get(number, 0) > kept_since and times[number] // DAY not in days:
                raise Violation(4, f"no snapshot is left of the day of snapshot {number}, although it has not expired")

    def note_gap(self, first, last, surviving):
        if first < surviving:
            raise Violation(6, f"a gap is demanded from entry {first} on, although {surviving} entries have survived")
        self.gaps.append((first, last))

    def check_verdict(self, exit_code, gaps, output):
        if exit_code != 0 or gaps != self.gaps:
            raise Violation(6, f"verify exits with {exit_code} and reports the gaps {gaps}, where {self.gaps} occurred: {output}")
