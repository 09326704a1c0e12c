"""Builds the two worlds of one seed, and compares what the party observes in them."""
import base64
import contextlib
import json
import os
import random
import sys
import time
import urllib.parse

from holdfast import BINARY, ROOT, SIGNERS, Client, run
from leaks.routes import documented_operations

from .agreement import (DEPOSITOR, FIELDS, OVERSEER, PARTY, SPENT, STATES, SUSPENDED, TICKET_FLOW, TRUSTEE, USE, add_staff, extend,
                        make_versions, text_of)
from .observations import Normaliser, count_refusals, describe, find_difference
from .requests import JSON, Requests
from .secrets import BYSTANDERS, ERASED, RESTRICTED, VICTIMS, WAVERER, Record, Secrets, ordinary_record

sys.path.append(str(ROOT / "tests/fault"))
import campaign  # noqa: E402

OPERATIONS = documented_operations()
SECOND_MS, MINUTE_MS = 1000, 60_000


class World(campaign.Server):
    """A copy of an installation. Its clock moves only when the test moves it."""

    def __init__(self, original, folder, now_ms, binary):
        folder.mkdir()
        super().__init__(original, folder, binary)
        self.clients = {}
        self.control[campaign.FROZEN_MS] = now_ms

    @contextlib.contextmanager
    def running(self):
        self.start()
        try:
            self.clients = {party: Client(self.url, self.context(party)) for party in (PARTY, DEPOSITOR, TRUSTEE, OVERSEER)}
            yield
        finally:
            for client in self.clients.values():
                client.close()
            self.stop()

    def set_clock(self, now_ms):
        assert now_ms >= self.control[campaign.FROZEN_MS]
        self.control[campaign.FROZEN_MS] = now_ms

    def tick(self):
        self.control[campaign.FROZEN_MS] += SECOND_MS

    def must(self, party, *request):
        answer = self.clients[party].call(*request)
        assert answer.status < 300, (party, request, answer.body)
        return answer

    def order(self, *words):
        preloaded = f"{os.environ.get('LD_PRELOAD', '')} {campaign.LIBRARY}"
        environment = dict(os.environ, LD_PRELOAD=preloaded, HOLDFAST_FAULT_CONTROL=self.folder / "control", HOLDFAST_FAULT_DATA="/none")
        run(*words, "--key", self.folder / f"{OVERSEER}.key", "--server", self.evidence_url, env=environment)

    def put(self, record):
        path = f"/v1/collections/{record.collection}/subjects/{record.subject}" + (f"/records/{record.key}" if record.key else "")
        values = {field: value for field, value in record.fields.items() if value is not None}
        files = {field: values.pop(field) for field, kind in FIELDS.get(record.collection, {}).items() if kind == "file" and field in values}
        self.must(DEPOSITOR, "PUT", path, json.dumps(values), JSON)
        for field, text in files.items():
            self.must(DEPOSITOR, "PUT", f"{path}/files/{field}?name={urllib.parse.quote(text)}", text.encode(), {"Content-Type": "text/plain"})

    def wait_for_indexes(self, document):
        """The status can still list the earlier version's indexes just after an adoption."""
        names = [f'"{collection}.{index}"' for collection, terms in document["collections"].items() for index in terms.get("indexes", ())]

        def are_complete():
            status = self.must(TRUSTEE, "GET", "/v1/status").body.decode()
            return all(name in status for name in names) and "building" not in status and "migrating" not in status

        self.wait_for(are_complete)

    def log_size(self):
        return int(self.must(TRUSTEE, "GET", "/log/checkpoint").body.split()[1])

    def read_dated_checkpoint(self):
        """All but the tree, whose entries are compared, and the random signatures."""
        origin, _, _, *rest = self.must(TRUSTEE, "GET", "/log/dated-checkpoint").body.decode().splitlines()
        return {"origin": origin, "lengths": [len(line) for line in rest], "time": list(base64.b64decode(rest[-1].split()[-1])[4:12])}

    def read_log(self):
        full, rest = divmod(self.log_size(), 256)
        data = b"".join(self.must(TRUSTEE, "GET", f"/log/tile/entries/{name}").body
                        for name in [f"{number:03}" for number in range(full)] + [f"{full:03}.p/{rest}"] * bool(rest))
        entries, at = [], 0
        while at < len(data):
            end = at + 2 + int.from_bytes(data[at:at + 2], "big")
            entries.append(json.loads(data[at + 2:end]))
            at = end
        return entries

    def read_entries(self, entries, first):
        """What the party sees of each entry but the refusals. The entries of the people whom one release references form one item."""
        seen, groups = [], {}
        for index, entry in enumerate(entries[first:], first):
            if entry["kind"] == "refused":
                continue
            private = self.clients[PARTY].call("GET", f"/v1/entries/{index}/private") if "private" in entry else None
            item = {"public": entry, "private part": private and describe(private)}
            if "reference" not in entry:
                seen.append((f"entry {index}", item))
                continue
            if entry["digest"] not in groups:
                seen.append((f"entry {index}", {"referenced": groups.setdefault(entry["digest"], [])}))
            groups[entry["digest"]].append(item)
        return seen


class Pair:
    """`installation` is a Holdfast that has never run. `binary` is the server, which also answers `ask`."""

    def __init__(self, installation, folder, seed, binary=BINARY):
        self.installation, self.folder, self.seed, self.binary = installation, folder, seed, binary
        self.state, self.chance = STATES[seed % len(STATES)], random.Random(seed)
        self.versions = make_versions(self.chance, installation.agreement(), self.state)
        if seed % 3 == 2:  # More channels leave fewer secrets, so most seeds go without these.
            extend(self.chance, self.versions, seed // 3)
        if seed % 5 == 1:
            add_staff(self.versions)
        self.is_ben_restricted = self.chance.random() < 0.5
        # The frozen clock is ahead of the real one, because a timed wait for a moment in the past would spin.
        self.start_ms = (int(time.time()) // 86_400 + 2) * 86_400 * SECOND_MS
        self.secrets, self.signed, self.requests = None, [], 0
        #: The operations that had a successful response.
        self.succeeded = set()

    def find_leak(self):
        """Describes the first difference that the party observes; None if there is none."""
        base = self.build_base()
        first, second = (self.observe(base, side) for side in (0, 1))
        for (request, one), (_, other) in zip(first, second):
            if difference := find_difference(one, other):
                return f"seed {self.seed} ({self.state}): {request} differs at {difference}\n{self.describe()}"
        assert len(first) == len(second)
        return None

    def describe(self):
        last = self.versions[-1]
        return "\n".join((f"flows: {json.dumps(last['flows'])}",
                          f"deposits: {[name for name, terms in last['collections'].items() if PARTY in terms['from']]}",
                          f"subjects: {last['subjects']}; auditors: {last.get('auditors')}",
                          "secrets: " + "; ".join(f"{kind} {place}" for kind, place in self.secrets.found)))

    def build_base(self):
        """The people are created before the store is copied, so that both worlds have the same keys for them."""
        base = World(self.installation, self.folder / "base", self.start_ms, self.binary)
        self.signed = [base.signed(each["version"], SIGNERS, lambda _, each=each: text_of(each)).read_bytes() for each in self.versions]
        with base.running():
            base.must(TRUSTEE, "POST", "/v1/agreement", self.signed[0], {"Content-Type": "text/plain"})
            question = {"question": f"what can {PARTY} learn", "draft": text_of(self.versions[-1])}
            answer = base.must(OVERSEER, "POST", "/v1/drafts/ask", json.dumps(question), JSON).json()
            self.secrets = Secrets(self.chance, self.versions, answer, self.state)
            base.wait_for_indexes(self.versions[0])
            # An export lists indices, so its size would depend on the earlier entries unless all indices have four digits.
            padding = {"op": "increment", "collection": "wallets", "key": f"{WAVERER}-1", "fields": {"balance": 1}}
            for _ in range(10):
                base.must(DEPOSITOR, "POST", f"/v1/subjects/{WAVERER}/writes", json.dumps({"writes": [padding] * 100}), JSON)
            records = [Record("profile", person, "", {"name": "new"}) for person in (*BYSTANDERS, *VICTIMS, WAVERER)]
            records += [ordinary_record(collection, person) for person in (*BYSTANDERS, WAVERER) for collection in FIELDS]
            for record in records + self.secrets.family:
                base.tick()
                base.put(record)
        return base

    def enter_state(self, world, side):
        """Returns the headers of the party's requests."""
        flows = self.versions[-1]["flows"]
        if len(self.versions) > 1:
            world.must(TRUSTEE, "POST", "/v1/agreement", self.signed[1], {"Content-Type": "text/plain"})
        world.wait_for_indexes(self.versions[-1])
        for person in [WAVERER] * (self.secrets.has_waverer and side == 0) + [RESTRICTED] + ["ben"] * self.is_ben_restricted:
            world.must(TRUSTEE, "PUT", f"/v1/subjects/{person}/restriction")
        world.must(TRUSTEE, "PUT", f"/v1/subjects/ben/choices/{USE}", '{"choice": "objected"}', JSON)
        if self.secrets.loses_parent and side == 1:
            world.must(DEPOSITOR, "DELETE", "/v1/collections/{}/subjects/{}/records/{}".format(*self.secrets.family[0]))
        self.erase(world)
        headers = {}
        if TICKET_FLOW in flows:
            wanted = {"flow": TICKET_FLOW, "purpose": "a lost login", "subjects": 1 if self.state == SPENT else 20}
            headers["Holdfast-Ticket"] = str(world.must(PARTY, "POST", "/v1/tickets", json.dumps(wanted), JSON).json()["ticket"])
            world.order("ticket", "approve", headers["Holdfast-Ticket"])
        if self.state == SPENT:
            world.must(PARTY, "GET", f"/v1/flows/{TICKET_FLOW}/subjects/counted", None, headers)
        if self.state == SUSPENDED:
            world.order("suspend", PARTY)
        return headers

    def erase(self, world):
        """Ana's records reference the erased person, and the change feed reports when the cleanup has reached them."""
        def follow(collection, cursor=""):
            return world.must(DEPOSITOR, "GET", f"/v1/collections/{collection}/changes{cursor}", None, {"Accept": "application/json"}).json()

        cursors = {collection: follow(collection)["next"] for collection in ("profile", "messages")}
        world.must(TRUSTEE, "DELETE", f"/v1/subjects/{ERASED}")
        for collection, cursor in cursors.items():
            page = {"next": cursor, "data": []}
            while not any(each["subject"] == "ana" for each in page["data"]):
                page = follow(collection, f"?cursor={page['next']}")
                assert "data" in page, f"the cleanup did not reach {collection}"

    def observe(self, base, side):
        """The requests, each with what the party saw, normalised."""
        world, seen = World(base, self.folder / f"world-{side}", self.start_ms + 2 * MINUTE_MS, self.binary), []

        def call(operation, parameters, body=None, headers=None, query=None):
            method, template = OPERATIONS[operation]
            path = template.format(**{name: urllib.parse.quote(str(value), safe="") for name, value in parameters.items()})
            path += f"?{urllib.parse.urlencode(query)}" if query else ""
            world.tick()
            answer = world.clients[PARTY].call(method, path, body, {**(headers or {}), **ticket})
            self.succeeded |= {operation} if answer.status < 300 else set()
            seen.append((f"{method} {path} {str(body or '')[:300]} {headers or ''}", describe(answer)))
            return answer

        with world.running():
            for slot, pair in enumerate(self.secrets.pairs):
                if pair[side]:
                    world.set_clock(self.start_ms + 2 * MINUTE_MS + slot * SECOND_MS + pair[side].delay_ms)
                    world.put(pair[side])
            world.set_clock(self.start_ms + 3 * MINUTE_MS)
            ticket = self.enter_state(world, side)
            first = world.log_size()
            Requests(call, random.Random(self.seed), self.versions[-1], self.secrets.guesses).send_all()
            self.requests = len(seen)
        with world.running():  # A stop logs the refusals that were only counted so far.
            entries = world.read_log()
            seen.append(("the refusals in the log", count_refusals(entries[first:])))
            seen.append(("the dated checkpoint", world.read_dated_checkpoint()))
            seen += world.read_entries(entries, first)
        normaliser = Normaliser(entries, first)
        return [(request, normaliser.normalise(observed)) for request, observed in seen]
