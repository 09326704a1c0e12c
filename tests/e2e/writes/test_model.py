"""Seeded random histories of deposits, refused deposits, conditional writes, events, tickets, erasures, backups and restores, checked
against a model after each step. HOLDFAST_MODEL_SEEDS=1-50 runs other seeds."""
import copy
import itertools
import os
import random
from dataclasses import dataclass, field

import pytest

from event_model import Events
from holdfast import RECREATE
from scenario import JSON, NDJSON

FIRST, _, LAST = os.environ.get("HOLDFAST_MODEL_SEEDS", "1-3" if os.environ.get("HOLDFAST_FULL") else "1").partition("-")
STEPS = 170
IDS = ["ana", "ben", "eve", "kim"]
ADDRESSES = [f"box{number}@example.org" for number in range(4)]


@dataclass
class Person:
    life: int  # differs between two people who had the same id
    fields: dict
    etag: str
    pseudonym: str = ""  # once a flow with notices has released them


@dataclass
class Model:
    """What a backup keeps."""
    events: Events
    people: dict = field(default_factory=dict)
    tickets: dict = field(default_factory=dict)  # by number: waiting, open or over
    notices: set = field(default_factory=set)


class History:
    def __init__(self, server, seed):
        self.server, self.random, self.model, self.counter = server, random.Random(seed), Model(Events("viewer", seed)), itertools.count()
        # What callers remember, which neither an erasure nor a restore takes from them.
        self.etags, self.ticket_numbers, self.approvals = {each: [] for each in IDS}, [], []
        self.backups = []  # since the last restore, because keys and records of two histories do not fit together

    def write(self, subject, headers, allowed):
        fields = {"email": self.random.choice(ADDRESSES), "language": f"v{next(self.counter)}"}
        people, held = self.model.people, self.model.people.get(subject)
        is_taken = any(each.fields["email"] == fields["email"] for other, each in people.items() if other != subject)
        response = self.server.put(subject, headers | RECREATE, self.random.choice(["PUT", "PATCH"]), **fields)
        assert response.status == (412 if not allowed else 409 if is_taken else 200 if held else 201), response.body
        if response.status < 400:
            etag = response.headers["ETag"]
            assert etag not in self.etags[subject], "an ETag was issued twice for one id"
            self.etags[subject].append(etag)
            people[subject] = Person(held.life, fields, etag, held.pseudonym) if held else Person(next(self.counter), fields, etag)

    def deposit(self, subject):
        self.write(subject, {}, True)

    def conditional_write(self, subject):
        held, known = self.model.people.get(subject), self.etags[subject]
        tags = self.random.sample(known, min(len(known), self.random.randint(1, 3)))
        choices = [({"If-None-Match": "*"}, not held), ({"If-Match": "*"}, bool(held))]
        if tags:
            choices += [({"If-Match": ", ".join(tags)}, bool(held) and held.etag in tags)] * 4
        self.write(subject, *self.random.choice(choices))

    def refused_deposit(self, subject):
        assert self.server.put(subject, birthdate="no date").status == 400
        taken = [each.fields["email"] for other, each in self.model.people.items() if other != subject]
        if taken:
            row = f'{{"subject":"{subject}","email":"{taken[0]}"}}\n'
            assert self.server.app.call("POST", "/v1/collections/profile/import", row, NDJSON).json()["rejected"] == 1
        if subject not in self.model.people:
            late = self.server.app.call("POST", f"/v1/collections/views/subjects/{subject}/records/1", '{"video":"v"}', {**JSON, "If-Match": "*"})
            assert late.status == 412

    def add_events(self, _):
        events, call = self.model.events, self.server.app.call
        events.replay(call)
        for _ in range(3):
            assert events.step(call)
        events.check(call)

    def release(self, subject):
        response = self.server.operator.call("GET", f"/v1/flows/parcels/subjects/{subject}")
        assert response.status == (200 if subject in self.model.people else 404)
        if response.status == 200:
            self.model.people[subject].pseudonym = response.headers["Holdfast-Pseudonym"]

    def forget(self, subject):
        if pseudonym := self.model.people.pop(subject).pseudonym:
            self.model.notices.add(pseudonym)

    def erase(self, subject):
        assert self.server.erase(subject, {"If-Match": '"0"'}).status == 400
        assert self.server.erase(subject).status == (200 if subject in self.model.people else 404)
        if subject in self.model.people:
            self.forget(subject)

    def ask_ticket(self, _):
        number = self.server.ask_ticket().json()["ticket"]
        assert number not in self.ticket_numbers, "a ticket's number was issued twice"
        self.ticket_numbers.append(number)
        self.model.tickets[number] = "waiting"
        self.approvals.append((number, self.server.sign_order("ticket", "approve", number, "--subjects", 1)))

    def give_approval(self, _):
        if self.approvals:
            number, order = self.random.choice(self.approvals[-4:])
            waits = self.model.tickets.get(number) == "waiting"
            assert (self.server.give(order).status == 201) == waits
            if waits:
                self.model.tickets[number] = "open"

    def end_ticket(self, _):
        if self.ticket_numbers:
            number = self.random.choice(self.ticket_numbers)
            stands = self.model.tickets.get(number, "over") != "over"
            assert self.server.operator.call("DELETE", f"/v1/tickets/{number}").status == (200 if stands else 404)
            if stands:
                self.model.tickets[number] = "over"

    def backup(self, _):
        self.backups.append((self.server.backup(), copy.deepcopy(self.model)))

    def restore(self, _):
        if not self.backups:
            return
        index = self.random.randrange(len(self.backups))
        (records, self.model), (keys, when_keys) = self.backups[index], self.random.choice(self.backups[index:])
        self.server.restore(records, keys)
        self.model.tickets = dict.fromkeys(self.model.tickets, "over")
        for subject, person in list(self.model.people.items()):
            if subject not in when_keys.people or when_keys.people[subject].life != person.life:
                self.forget(subject)
        self.backups = []

    def check(self):
        for subject in IDS:
            response, person = self.server.read(subject), self.model.people.get(subject)
            if person:
                assert (response.json()["profile"], response.headers["ETag"].strip('"').split("-")[0]) == (person.fields, person.etag.strip('"'))
            else:
                assert response.code == self.server.app.call("GET", f"/v1/subjects/{subject}/choices").code == "vault.subject.unknown"
        for number in self.ticket_numbers[-4:]:  # An open ticket gets as far as the subject.
            assert (self.server.by_ticket("nobody", number).status == 404) == (self.model.tickets.get(number) == "open")
        assert {each["pseudonym"] for each in self.server.notices()} == self.model.notices


WEIGHTS = {History.deposit: 8, History.conditional_write: 10, History.refused_deposit: 3, History.release: 3, History.erase: 3,
           History.ask_ticket: 2, History.give_approval: 3, History.end_ticket: 1, History.backup: 2, History.restore: 2, History.add_events: 5}


@pytest.mark.parametrize("seed", range(int(FIRST), int(LAST or FIRST) + 1))
def test_the_server_agrees_with_the_model(scenario, seed):
    history = History(scenario, seed)
    for number, step in enumerate(history.random.choices(list(WEIGHTS), list(WEIGHTS.values()), k=STEPS)):
        subject = history.random.choice(IDS)
        print(number, step.__name__, subject)
        step(history, subject)
        history.check()
    assert scenario.verify().returncode == 0
