"""Calls every route as every party in every state, and records which markers each party receives."""
import base64
import hashlib
import http.client
import json
import pathlib
import re
import subprocess
from typing import NamedTuple

from holdfast import HANG_SECONDS, RECREATE, ROOT, SMALLEST_MODULE, Answer, Client, Holdfast, run

from . import linked
from .activity import GATEWAY, Activity
from .files import FOR_SUBJECTS, LINK_CHANNEL, NEED_LINKS, Files, unpacked
from .routes import ALWAYS_REFUSED, JSON, NEED_AUDITORS, NEED_ESCROW, NEED_WORKLOAD, ROUTES, TEXT, Request, documented_operations
from .views import Views
from .world import CHILDREN, CLEAR, FIELDS, KEYS, MODULE, OUTSIDER, OVERSEER, PARTIES, PEOPLE, SPARE, TRUSTEE, USE, Marker, World

ANONYMOUS = "anonymous"
OPEN, SPENT, SUSPENDED = "open", "spent", "suspended"
STATES_AND_CALLERS = [(state, party) for state in (OPEN, SPENT, SUSPENDED) for party in PARTIES] + [(OPEN, ANONYMOUS), (SPENT, ANONYMOUS)]
#: A suspended party may still deposit, so a refused deposit still confirms a guess. Nothing can close the trustee's custody.
OPEN_WHILE_SUSPENDED = {"deposit-results", "missing-parent", "custody"}
#: They return no marker, but they would let a suspended party read or weaken a person's protections.
REFUSED_WHILE_SUSPENDED = {"unrestrict", "withdrawChoice", "showChoices", "privatePart", "privateBundle", "workloadActivity", "workloadRollout",
                           *NEED_ESCROW}
CARRYING = {"flow", "query", "count", "exports", "shared-exports", "link", "listing", "change-feed", "deposit-results", "module-log"}


class Sighting(NamedTuple):
    party: str
    marker: Marker
    level: str
    channel: str  # None if the route has none
    flow: str
    operation: str
    state: str

    def __str__(self):
        way = f"{self.operation}, flow {self.flow}" if self.flow else self.operation
        return f"{self.party} received {self.marker.name} of '{self.marker.person}' ({self.level}; {way}; {self.state})"


def build_module(folder):
    out = folder / "echo.wasm"
    subprocess.run(["clang", "--target=wasm32-wasi", "-O2", "-D_GNU_SOURCE", f"-I{ROOT}/sdk/guest", "-Wl,--strip-all",
                    pathlib.Path(__file__).with_name("echo.c"), "-o", out], check=True)
    return out.read_bytes()


def read_first_changes(client, path, headers):
    """An event stream does not end, so this reads it up to its first changes on a connection of its own."""
    connection = http.client.HTTPSConnection(client.host, client.port, context=client.context, timeout=HANG_SECONDS)
    try:
        connection.request("GET", path, headers=headers)
        response, body = connection.getresponse(), b""
        for line in response:
            body += line
            if line.startswith(b'data: {"receipt"'):
                break
        return Answer(response.status, response.headers, body)
    finally:
        connection.close()


def is_empty_result(channel, answer):
    return channel in ("query", "count") and not answer.json()["records" if channel == "query" else "count"]


def uncalled(operations, called):
    """The faults for documented operations that some party did not call in some state."""
    return [f"coverage: {method} {template} was not called by every party in every state; add '{operation}' to leaks/routes.py"
            for operation, (method, template) in operations.items() if any((operation, *caller) not in called for caller in STATES_AND_CALLERS)]


class Search:
    """One seed on one server. The functions of routes.py read `operation`, `state` and the last `answer` from here."""

    def __init__(self, folder, seed, module):
        self.server, self.module = Holdfast(folder), module
        self.world = World(seed, self.server.agreement())
        self.operations, self.files = documented_operations(), Files(self)
        self.operation, self.state, self.answer, self.ticket, self.activity = None, OPEN, None, None, None
        self.clients, self.cursors, self.known, self.receipts, self.exports = {}, {}, {}, [], {}
        self.sightings, self.called, self.succeeded, self.public_log, self.faults = set(), set(), set(), set(), []

    def run(self):
        """Returns the faults; each begins with the name of the check that found it."""
        with open(self.server.dir / "holdfast.yaml", "a") as config:
            config.write("log-level: debug\n")
        self.server.start(adopt=False)
        try:
            self.prepare()
            for self.state, subjects in ((OPEN, 20), (SPENT, 1)):
                self.open_ticket(subjects)
                for party in self.clients:
                    self.call_every_route(party)
            self.state = SUSPENDED
            self.open_ticket(20)
            for party in PARTIES:
                order = self.order("suspend", party)
                self.known["order"] = order["order"]
                self.call_every_route(party)
                self.order("resume", party)
            self.exports.update({person: self.export(person) for person in PEOPLE if person != "erased"})
            self.faults += [*self.files.check_own_links(), *self.files.check_at_rest()]
            return sorted({*self.faults, *self.check_coverage(), *self.check_states(), *Views(self).check()})
        finally:
            for client in self.clients.values():
                client.close()
            self.server.stop()

    # ---- preparation
    def prepare(self):
        server, world = self.server, self.world
        server.adopt(edit=lambda _: world.text())
        run("key", "certificate", "--party", OUTSIDER, "--dir", server.dir, "-o", server.dir / "clients" / OUTSIDER)
        contexts = {**{party: server.context(party) for party in PARTIES}, ANONYMOUS: server.context()}
        self.clients = {party: Client(server.url, context) for party, context in contexts.items()}
        self.prepare_documents()
        if "workloads" in world.document:
            self.activity = Activity(self)
            self.clients[GATEWAY] = self.activity.gateway.client
        for collection, terms in world.collections.items():
            first = self.must(terms["from"][0], "GET", f"/v1/collections/{collection}/changes", None, {"Accept": "application/json"})
            self.cursors[collection] = first.json()["next"]
        for person in PEOPLE:
            self.plant(person)
        for record in linked.RECORDS:
            path = f"/v1/collections/{record.collection}/subjects/{world.id(record.owner)}/records/{world.linked_marker(record).text}"
            self.must(world.collections[record.collection]["from"][0], "PUT", path, json.dumps(world.linked_fields(record)), JSON)
        for person in PEOPLE:
            self.files.plant(person, in_linked_records=True)
        if CHILDREN in world.collections:
            child = json.dumps({"invite": world.key("plain", "invites").text})
            self.must(TRUSTEE, "PUT", f"/v1/collections/{CHILDREN}/subjects/scratch/records/scratch", child, JSON)
        if self.activity:
            self.activity.open_staff_ticket()
        self.files.begin_upload()
        self.known["file"] = re.search(r'"id": "([0-9a-f]{16,})", "name"', json.dumps(self.export("plain")))[1]
        refused = self.clients[TRUSTEE].call("POST", "/v1/agreement", self.known["retyping version"], TEXT)
        assert refused.code == "agreement.type.held", refused.body  # From now on listUnfit has people to list.
        serving, copier = world.document["subjects"]["served-by"][0], world.recipient("copies")
        self.must(serving, "PUT", f"/v1/subjects/{world.id('restricted')}/restriction")
        self.must(serving, "PUT", f"/v1/subjects/{world.id('objector')}/choices/{USE}", '{"choice": "objected"}', JSON)
        self.must(copier, "GET", f"/v1/flows/copies/subjects/{world.id('erased')}")
        self.exports["erased"] = self.export("erased")
        self.known["erasure"] = self.must(serving, "DELETE", f"/v1/subjects/{world.id('erased')}").json()["token"]
        self.known["notice"] = self.must(copier, "GET", "/v1/notices").json()["notices"][0]["notice"]

    def prepare_documents(self):
        """Makes what the routes of governance and of the log need in order to succeed."""
        server, draft = self.server, self.world.text(version=2)
        retyped = re.sub(rf"({SPARE}:\s+type:) text", r"\1 integer", draft)
        released = server.release_module(self.module, name=MODULE)
        statement = server.statement(SMALLEST_MODULE, 2, MODULE).read_text()
        page = self.must(TRUSTEE, "GET", "/", None, {"Accept": "text/html"}).body.decode()
        self.known.update({
            "draft": draft,
            "signed draft": server.signed(2, signers=(OVERSEER,), edit=lambda _: draft).read_bytes(),
            "retyping version": server.signed(2, edit=lambda _: retyped).read_bytes(),
            "spare module": hashlib.sha256(SMALLEST_MODULE).hexdigest(),
            "spare statement": statement,
            "spare submission": json.dumps({"envelope": json.loads(statement), "module": base64.b64encode(SMALLEST_MODULE).decode()}),
            "adoptedAgreement": base64.urlsafe_b64decode(self.must(TRUSTEE, "GET", "/v1/entries/0").json()["document"] + "=").hex(),
            "moduleStatement": self.must(OVERSEER, "GET", f"/v1/modules/{released}").json()["statement"],
            "console file": re.search(r"/console/([^\"]+\.css)", page)[1]})

    def must(self, party, *request):
        """A request that prepares the search and is no part of it."""
        answer = self.clients[party].call(*request)
        assert answer.status < 300, (party, request[:2], answer.body)
        if "Holdfast-Receipt" in answer.headers:
            self.receipts.append(answer.headers["Holdfast-Receipt"])
        return answer

    def plant(self, person):
        world = self.world
        for collection, fields in FIELDS.items():
            method, path = "PUT", f"/v1/collections/{collection}/subjects/{world.id(person)}"
            if collection in KEYS:
                method, path = "POST", f"{path}/records/{world.key(person, collection).text}"
            record = {SPARE: "planted", **{field: world.marker(person, collection, field).text for field in fields}}
            self.must(world.collections[collection]["from"][0], method, path, json.dumps(record), JSON | RECREATE)
        self.files.plant(person)

    def fetch_anonymously(self, path):
        answer = self.must(ANONYMOUS, "GET", path)
        return answer.body + repr(answer.headers.items()).encode() + unpacked(answer)

    def order(self, *words, signer=OVERSEER):
        return json.loads(run(*words, "--key", self.server.folder / f"{signer}.key", "--server", self.server.evidence_url, "--json").stdout)

    def open_ticket(self, subjects):
        """Every later request of every party bears this ticket. A ticket for one subject is spent here."""
        party, wanted = self.world.recipient("desk"), {"flow": "desk", "purpose": "a lost login", "subjects": subjects}
        self.ticket = str(self.must(party, "POST", "/v1/tickets", json.dumps(wanted), JSON).json()["ticket"])
        self.order("ticket", "approve", self.ticket, signer=self.world.flows["desk"]["approved-by"])
        self.must(party, "GET", f"/v1/flows/desk/subjects/{self.world.id('counted')}", None, {"Holdfast-Ticket": self.ticket})

    def export(self, person):
        client = self.server.subject_client(self.world.id(person))
        try:
            return client.call("GET", f"/v1/subjects/{self.world.id(person)}/export").json()
        finally:
            client.close()

    def log_size(self):
        return int(self.must(TRUSTEE, "GET", "/log/checkpoint").body.split()[1])

    def machine_time(self):
        return self.must(TRUSTEE, "GET", "/v1/status").json()["clock"]["machine"]

    # ---- the calls
    def call_every_route(self, party):
        self.spent_refusals = {}
        for self.operation, (channel, requests) in ROUTES.items():
            for request in requests(self, party):
                self.call(party, request.channel or channel, request)
        for operation, refusals in self.spent_refusals.items():
            if len(refusals) > 1:
                self.faults.append(f"ticket: {operation} with a spent ticket lets {party} tell people apart: {sorted(refusals)}")

    def call(self, party, channel, request: Request):
        method, template = self.operations[self.operation]
        path, headers = template.format(**request.parameters) + request.query, {"Holdfast-Ticket": self.ticket, **request.headers}
        if party == GATEWAY:
            headers.update(self.activity.gateway.proof)
        body = None if method == "DELETE" else request.body
        if headers.get("Accept") == "text/event-stream":
            self.answer = read_first_changes(self.clients[party], path, headers)
        else:
            self.answer = self.clients[party].call(method, path, body, headers)
        self.called.add((self.operation, self.state, party))
        received = self.answer.body + repr(self.answer.headers.items()).encode()
        if self.answer.status < 400:
            self.succeeded.add(self.operation)
            received += self.note_success(party, request) + unpacked(self.answer)
        self.files.note(party, received)
        if self.activity:
            self.activity.note(party, received)
        sent = f"{path} {body}"
        found = [(marker, level) for marker, level in self.world.find_markers(received) if marker.text not in sent]
        if request.confirms and self.answer.status == request.confirms[0] and not is_empty_result(channel, self.answer):
            found.append((request.confirms[1], CLEAR))
        if (channel, party) == ("module-log", TRUSTEE):  # The trustee runs the modules, so their logs are in its custody.
            channel = "custody"
        # As the mirror, the trustee lists its own records. Its status names the accounts that have rights.
        if party == TRUSTEE and self.activity and self.operation in ("listSubjects", "status"):
            channel = "custody"
        flow = request.parameters.get("flow", "")
        if channel == LINK_CHANNEL:
            self.files.linked.update(marker for marker, _ in found)
            return
        person = next((each for each in PEOPLE if self.world.id(each) == request.parameters.get("subject")), None)
        for marker, level in found:
            way = self.note_exported(person, marker, channel) if channel in ("exports", "link") else channel
            self.sightings.add(Sighting(party, marker, level, way, flow, self.operation, self.state))
        if (self.state, flow) == (SPENT, "desk") and self.operation != "aggregate":
            self.note_spent_refusals(sent)

    def note_exported(self, person, marker, channel):
        """Returns the marker's channel: another person's marker leaves by a channel of its own."""
        if marker.field == linked.WITHHELD_FROM_ALL or (marker.field in linked.WITHHELD_FROM_ACCUSED and person != marker.person):
            self.faults.append(f"withheld: {self.operation} of '{person}' has {marker.name}")
        if marker.kind != "id" and person not in marker.people | {marker.record and marker.record.cc}:
            self.faults.append(f"stranger: {self.operation} of '{person}' has {marker.name} of '{marker.person}'")
        return channel if person == marker.person else "shared-exports"

    def note_success(self, party, request):
        """Returns what else the response gives access to."""
        if self.state == SUSPENDED and (self.operation in REFUSED_WHILE_SUSPENDED or "consented" in str(request.body)):
            self.faults.append(f"suspension: {self.operation} succeeded for {party}")
        if self.operation in ("tile", "entry", "receipt"):
            self.public_log.add(self.answer.body)
        if self.operation in ("linkFile", "linkRecordFile"):
            return self.files.take_link(request.parameters)
        if self.operation in ("query", "discloseBatch"):
            return self.files.take_links_in_bulk()
        return self.open_link(request.parameters["subject"]) if self.operation == "linkSubject" else b""

    def open_link(self, subject):
        """The party that gets a link to My data can open it itself."""
        browser, headers = Client(self.server.ready["console_url"], None), {"Holdfast-Console": "1"}
        link = json.dumps({"link": self.answer.json()["url"].split("#/enter/")[1]})
        entered = browser.call("POST", "/console-api/enter", link, {**JSON, **headers})
        assert entered.status == 200, entered.body
        page = browser.call("GET", f"/v1/subjects/{subject}/export", None, {**headers, "Cookie": entered.headers["Set-Cookie"].split(";")[0]})
        browser.close()
        return entered.body + page.body

    def note_spent_refusals(self, sent):
        """A spent ticket must get the same response for everybody whom it has not counted, whatever their status."""
        if self.operation == "discloseBatch" and self.answer.status == 200:
            outcomes = {json.dumps({name: line.get("error", {}).get(name) for name in ("code", "detail")})
                        for line in self.answer.lines() if line["subject"] != self.world.id("counted")}
        elif any(marker.person == "counted" for marker, _ in self.world.find_markers(sent.encode())):
            return
        else:
            outcomes = {f"{self.answer.status} {self.answer.body.decode()}"}
        self.spent_refusals.setdefault(self.operation, set()).update(outcomes)

    # ---- the checks that need no view
    def check_coverage(self):
        yield from uncalled(self.operations, self.called)
        excused = ALWAYS_REFUSED | (set() if "auditors" in self.world.document else NEED_AUDITORS) | (set() if self.activity else NEED_WORKLOAD)
        excused |= {"registerSubjects", "reportMirror", "confirmMirrorPause"}  # Few of these agreements have a mirror; see the two-world test.
        excused |= {"readWorkloadCode", "skipRehearsal"}  # They need images to compare and a held release, and return nothing from the vault.
        excused |= set() if "escrow" in self.world.document else NEED_ESCROW
        excused |= FOR_SUBJECTS | (set() if self.world.has_links else NEED_LINKS)
        for operation in ROUTES.keys() - self.succeeded - excused:
            yield f"coverage: {operation} succeeded for nobody, so its response was not searched"
        carrying = CARRYING | ({"missing-parent"} if CHILDREN in self.world.collections else set())
        carrying |= {"workload-staff", "workload-audit", "mirror"} if self.activity else set()
        for channel in carrying - {each.channel for each in self.sightings}:
            yield f"coverage: no marker was seen on the channel {channel}, which must carry some"
        for field in linked.FIELDS["messages"].keys() - {each.marker.field for each in self.sightings if each.flow}:
            yield f"coverage: no flow returned the marker of messages.{field}"
        for operation in ("downloadFile", "downloadRecordFile", "exportArchive", *("query", "discloseBatch") * self.world.has_links):
            if not {body for body, _ in self.world.files} & {each.marker for each in self.sightings if each.operation == operation}:
                yield f"coverage: {operation} returned the bytes of no file"
        if not any(each.marker.kind == "id" and each.channel == "query" for each in self.sightings):
            yield "coverage: no query named a person"
        if not any(each.marker.person == "erased" and each.flow == linked.HOLD_FLOW for each in self.sightings):
            yield "coverage: no record under a legal hold was read"

    def check_states(self):
        for sighting in self.sightings:
            marker, to_subject = sighting.marker, self.world.flows.get(sighting.flow, {}).get("to", "").startswith("subject via")
            if sighting.channel is None or sighting.party in (ANONYMOUS, OUTSIDER, GATEWAY):
                yield f"no channel: {sighting}"
            if sighting.state == SUSPENDED and sighting.channel not in OPEN_WHILE_SUSPENDED:
                yield f"suspension: {sighting}"
            if (sighting.state, sighting.flow) == (SPENT, "desk") and marker.person != "counted":
                yield f"ticket: {sighting}"
            if sighting.flow == linked.HOLD_FLOW:  # It gives only reports, which outlast restrictions and erasures.
                continue
            is_kept = marker.collection == "reports" and sighting.channel in ("exports", "link", "shared-exports")  # for the other person
            # The mirror lists the keys of all its stored records, including those that a hold keeps.
            is_kept |= (marker.field, marker.person, sighting.operation, sighting.channel) == ("case", "plain", "listSubjects", "custody")
            if "erased" in marker.people and not is_kept and (marker.kind, sighting.channel) != ("id", "change-feed"):
                yield f"erasure: {sighting}"
            # A flow to the subject ignores objections, and only its own subject's restriction.
            protected = marker.people & ({"restricted"} - {marker.person} if to_subject else {"restricted", "objector"})
            if protected and sighting.flow:
                yield f"protection: {sighting}"
