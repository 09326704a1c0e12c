"""What a seed decides: the agreement, and a unique marker for every value, record key and subject id."""
import base64
import random
from typing import NamedTuple

import yaml

from . import linked

TRUSTEE, OVERSEER = "oracle", "treasury"
RECIPIENTS = ("app-us", "bytedance", TRUSTEE, OVERSEER)
#: No agreement gives this party a channel, so `ask` says that it can learn nothing.
OUTSIDER = "outsider"
PARTIES = (*RECIPIENTS, OUTSIDER)

#: No category covers another, so a category identifies one field, key or id.
FIELDS = {"profile": {"name": "user.name", "email": "user.contact.email", "job": "user.job_title"},
          "invites": {"note": "user.content.private", "city": "user.contact.address.city"}}
KEYS = {"invites": ("guest", "user.contact.phone_number")}
#: By collection: its field of type file, and the category. A file has one marker in its bytes and another in its name.
FILES = {"profile": ("portrait", "user.content.self_image"), "invites": ("scan", "user.government_id.passport_number"),
         "messages": ("attachment", "user.behavior.search_history"), "reports": ("evidence", "user.criminal_history")}
ID_CATEGORY = "user.unique_id"
#: Each collection has this field without a marker, so that the search can write without destroying one.
SPARE = "spare"
#: Its records belong to invites. They have no markers of their own.
CHILDREN = "answers"

#: Tickets are spent on `counted`. `erased` is erased before the search. The routes that change a person's rights act on `leaver`.
PEOPLE = ("counted", "plain", "restricted", "objector", "erased", "leaver")
USE, MODULE = "functional.service.improve", "echo"
#: The workload has no flows and collects a category that no field has, so its channels cannot hide a gap in another channel.
WORKLOAD, WORKLOAD_PARTY, COLLECTED, LOG_READER = "site", "site-us", "user.biometric", "app-us"
GENERALISED, CLEAR = "generalised", "clear"
PREFIX, HEAD_LENGTH = "leakmark", 16


class Marker(NamedTuple):
    text: str
    person: str
    kind: str  # "field", "key" or "id"
    collection: str
    field: str
    category: str  # empty if it is uncategorised
    record: linked.Record | None = None  # set if its record names another person

    @property
    def people(self):
        return {self.person, self.record.about} if self.record else {self.person}

    @property
    def name(self):
        """As the report and the export name it."""
        if self.kind == "id":
            return "subject ids"
        return f"{self.collection}.{self.field}" + (" (the record key)" if self.kind == "key" else "")


def spellings(text):
    """The text itself, in hex, and in both base64 alphabets at each of the three alignments."""
    raw = text.encode()
    whole_groups = [raw[skip:][:(len(raw) - skip) // 3 * 3] for skip in range(3)]
    return {raw, raw.hex().encode(), *(encode(part) for part in whole_groups for encode in (base64.b64encode, base64.urlsafe_b64encode))}


class World:
    def __init__(self, seed, template):
        self.seed, self.chance = seed, random.Random(seed)
        self.document = self.make_agreement(yaml.safe_load(template))
        self.flows, self.collections = self.document["flows"], self.document["collections"]
        self.markers = [marker for person in PEOPLE for marker in self.make_markers(person)]
        self.add_linked_records()
        self.add_files()
        if seed % 3 == 2:  # In the other seeds, this channel cannot hide a gap in another one that gives keys.
            self.add_children()
        self.prefixes = spellings(PREFIX) | spellings(linked.FLOAT_PREFIX)
        self.spellings = {marker: spellings(marker.text) for marker in self.markers}

    def text(self, **changes):
        return yaml.safe_dump({**self.document, **changes}, width=1000, sort_keys=False)

    def some(self, items, least, most):
        return self.chance.sample(sorted(items), self.chance.randint(least, most))

    def make_agreement(self, document):
        chance = self.chance
        del document["prohibitions"]
        document["parties"][OUTSIDER] = {"role": "recipient", "country": "GB"}
        if chance.random() < 0.5:
            del document["parties"]["app-us"]["operated-by"]
        if self.seed % 3 != 0:  # The seed itself decides here and on categories, so that the first three seeds have both variants.
            document["auditors"] = [OVERSEER]
        document["subjects"]["served-by"] = self.some(RECIPIENTS, 1, 2)
        if self.seed % 4 != 1:
            document["subjects"]["id-category"] = ID_CATEGORY
        document["collections"] = {name: self.make_collection(name) for name in FIELDS}
        document["collections"]["profile"]["find-by"] = {"email": {"as": "exact", "unique": chance.random() < 0.5}}
        document["flows"] = self.make_flows(document["collections"])
        document["changes"]["suspend"] = {"signed-by": "overseer"}
        if self.seed % 3 == 1:
            self.add_workload(document)
        if self.seed % 3 == 2:
            document["escrow"] = {"keyholders": ["bytedance", TRUSTEE, OVERSEER], "threshold": 3}
        return document

    def add_workload(self, document):
        document["parties"].update({name: {"role": "recipient", "country": "US"} for name in (WORKLOAD_PARTY, "mailer")})
        mail = {"host": "mail.example.com", "port": 465, "party": "mailer", "use": USE, "limit": "1000GiB per day"}
        # In some seeds the trustee operates the reader of the logs, and cannot approve its tickets.
        logs = {"to": [LOG_READER], "use": USE, "approved-by": "overseer", "for-at-most": "4h"}
        document["workloads"] = {WORKLOAD: {"runs-as": WORKLOAD_PARTY, "runs-on": "kubernetes", "collects": [COLLECTED], "snapshots": "none",
                                            "destinations": {"mail": mail}, "logs": logs, "staff": {**logs, "to": LOG_READER, "rights": "mirror"}}}
        # The trustee has custody anyway, so as the mirror it hides no gap in another channel.
        subjects = document["subjects"]
        subjects["served-by"] += [TRUSTEE] * (TRUSTEE not in subjects["served-by"])
        subjects["mirrored-by"] = {"party": TRUSTEE, "erase-within": "7d"}

    def add_linked_records(self):
        chance = self.chance
        self.collections.update(linked.make_collections(chance, RECIPIENTS[:3]))
        self.flows.update(linked.make_flows(chance, self.collections, RECIPIENTS, USE))
        for flow in ("account", "desk"):
            self.flows[flow]["gives"].update(linked.make_gives(chance, "messages"))
        for record in linked.RECORDS:
            key, key_category = linked.KEYS[record.collection]
            for field, (kind, category) in {**linked.FIELDS[record.collection], key: ("text", key_category)}.items():
                text = f"{linked.FLOAT_PREFIX}{chance.randrange(10**7):07}.25" if kind == "float" else f"{PREFIX}{chance.getrandbits(64):016x}"
                self.markers.append(Marker(text, record.owner, "key" if field == key else "field", record.collection, field, category, record))

    def add_files(self):
        #: With links, `ask` predicts the files for everybody, so only the seeds without them can find a gap in another channel.
        self.has_links, self.files = self.seed % 3 == 1, []
        for collection, (field, category) in FILES.items():
            self.collections[collection]["fields"][field] = {"type": "file", "category": category}
            owners = [(each.owner, each) for each in linked.RECORDS if each.collection == collection] or [(each, None) for each in PEOPLE]
            for person, record in owners:
                body, name = (Marker(f"{PREFIX}{self.chance.getrandbits(64):016x}", person, "field", collection, field, category, record)
                              for _ in range(2))
                self.files.append((body, name))
                self.markers += [body, name]
        for name, flow in self.flows.items():
            for collection, fields in flow.get("gives", {}).items():
                is_clear = name in ("pages", "desk", "timeline", linked.HOLD_FLOW) or self.chance.random() < 0.5
                fields[FILES[collection][0]] = "clear" if is_clear else "redacted"
            if self.has_links and name in ("pages", "desk", "timeline"):
                flow["links"] = "1h"

    def add_children(self):
        self.collections["invites"]["indexes"] = {"by-key": {"by": [KEYS["invites"][0]], "unique": True}}
        self.collections[CHILDREN] = {"from": list(RECIPIENTS[:3]), "keep": "1y", "key": "id", "parent": {"collection": "invites", "field": "invite"},
                                      "fields": {"invite": {"type": "text", "category": "user.account.settings"}}}

    def make_collection(self, name):
        fields = {field: {"type": "text", "category": category} for field, category in {**FIELDS[name], SPARE: "user.account.settings"}.items()}
        collection = {"from": self.some(RECIPIENTS[:3], 1, 3), "keep": "1y", "fields": fields}
        if name in KEYS:
            key, category = KEYS[name]
            collection["key"] = {"name": key, "category": category} if self.seed % 5 != 1 else key
        return collection

    def make_flow(self, party, **terms):
        forms = ["clear", "clear", "token", f"first {HEAD_LENGTH}", "redacted"]
        gives = {name: {field: self.chance.choice(forms) for field in self.some(fields, 1, 2)} for name, fields in FIELDS.items()}
        flow = {"to": party, "use": USE, "gives": gives, **terms}
        if self.chance.random() < 0.5:
            flow.setdefault("finds", ["profile.email"])
        if "finds" in flow:
            flow["limit"] = "10000 misses per hour"
        return flow

    def make_flows(self, collections):
        """Every agreement has each kind of flow, so that every route has something to return."""
        def anyone():
            return self.chance.choice(RECIPIENTS)

        def reads():
            return {name: self.some(fields, 1, 2) for name, fields in FIELDS.items()}

        desk = anyone()
        request = {"by": "request", "approved-by": OVERSEER if desk != OVERSEER else TRUSTEE, "for-at-most": "4h", "subjects-at-most": 20}
        privacy = {"epsilon": 1, "delta": 1e-9, "per": "week", "contributions": 2}
        return {
            "pages": self.make_flow(self.chance.choice(collections["invites"]["from"])),
            "copies": self.make_flow(anyone(), **{"erase-within": "14d"}),
            "account": self.make_flow(f"subject via {anyone()}"),
            "desk": self.make_flow(desk, finds=["profile.email"], **request),
            "sealed": {"to": anyone(), "use": USE, "run": MODULE, "reads": reads(), "output": "16KiB"},
            "train": {"use": USE, "run": MODULE, "reads": reads(), "makes": "model", "output": "16KiB"},
            "sums": {"to": anyone(), "use": USE, "aggregate": {"from": "invites", "by": ["city"], "measure": {"n": "count"}, "privacy": privacy}},
        }

    def make_markers(self, person):
        def marker(*place):
            return Marker(f"{PREFIX}{self.chance.getrandbits(64):016x}", person, *place)

        yield marker("id", "", "", self.document["subjects"].get("id-category", ""))
        for collection, fields in FIELDS.items():
            yield from (marker("field", collection, field, category) for field, category in fields.items())
        for collection, (key, category) in KEYS.items():
            yield marker("key", collection, key, category if isinstance(self.collections[collection]["key"], dict) else "")

    def marker(self, person, collection="", field=""):
        """Without a collection and a field: the person's id."""
        return next(each for each in self.markers if (each.person, each.collection, each.field) == (person, collection, field))

    def id(self, person):
        return self.marker(person).text

    def key(self, person, collection):
        return self.marker(person, collection, KEYS[collection][0])

    def linked_marker(self, record, field=None):
        """Without a field: the record's key."""
        return next(each for each in self.markers if each.record == record and each.field == (field or linked.KEYS[record.collection][0]))

    def linked_fields(self, record):
        collection = record.collection
        fields = {field: linked.stored_value(collection, field, self.linked_marker(record, field).text) for field in linked.FIELDS[collection]}
        return {**fields, linked.REFERENCES[collection][0]: self.id(record.about), **({"cc": self.id(record.cc)} if record.cc else {})}

    def recipient(self, flow):
        return self.flows[flow].get("to", "").removeprefix("subject via ")

    def find_markers(self, data):
        """Each marker in `data` with its level: whole, or only the head that `first N` leaves."""
        if not any(prefix in data for prefix in self.prefixes):
            return
        for marker, spelled in self.spellings.items():
            if any(each in data for each in spelled):
                yield marker, CLEAR
            elif marker.text[:HEAD_LENGTH].encode() in data:
                yield marker, GENERALISED
