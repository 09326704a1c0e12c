"""A model of a few people under the agreement of social.py: random changes, what each must do, and every way to read the result.

The model test, the lifecycle tests and the fault campaign use it. All ids and indexed values begin with the circle's name, so circles
can share a server.
"""
import copy
import json
import random
from dataclasses import dataclass, field
from typing import Any, Callable, NamedTuple

from holdfast import RECREATE, Answer

#: Sends a method, a path and a body as app-us.
Call = Callable[[str, str, str | None], Answer]
Fields = dict[str, Any]
REFERENCES = {"comments": "reply-to", "follows": "followed", "messages": "sender", "reports": "accused"}
FLOWS = {"posts": "social", "comments": "social", "follows": "social", "messages": "inbox", "reports": "moderation"}
#: The indexes that are read, and the term of each.
INDEXES = {"posts.by-slug": "slug", "posts.by-tag": "tags", "posts.by-author": "subject", "comments.by-video": "video",
           "follows.followers": "followed", "reports.against": "accused"}
COUNTED = ("posts.by-tag", "comments.by-video", "follows.followers")
PEOPLE, KEYS = 4, 2


class Refusal(Exception):
    """The server must refuse the change with the status in `args[0]`."""


@dataclass
class Record:
    collection: str
    owner: str
    key: str
    fields: Fields
    is_owner_erased: bool = False
    is_accused_erased: bool = False

    @property
    def referenced(self) -> str | None:
        """Somebody who returns under an erased person's id is not this person."""
        return None if self.is_accused_erased else self.fields.get(REFERENCES.get(self.collection, ""))

    def belongs_to(self, person: str) -> bool:
        return self.owner == person and not self.is_owner_erased


class Change(NamedTuple):
    kind: str  # join, write, restrict, unrestrict or erase
    person: str
    writes: tuple[Fields, ...] = ()

    def request(self) -> tuple[str, str, str | None]:
        subject = f"/v1/subjects/{self.person}"
        if self.kind == "join":
            return "PUT", f"/v1/collections/members/subjects/{self.person}", json.dumps({"name": self.person})
        if self.kind == "erase":
            return "DELETE", subject, None
        if self.kind != "write":
            return "PUT" if self.kind == "restrict" else "DELETE", f"{subject}/restriction", None
        first = self.writes[0]
        if len(self.writes) > 1 or first["op"] == "increment":
            return "POST", f"{subject}/writes", json.dumps({"writes": self.writes})
        return ({"create": "POST", "put": "PUT", "merge": "PATCH", "remove": "DELETE"}[first["op"]],
                f"/v1/collections/{first['collection']}/subjects/{self.person}/records/{first['key']}",
                json.dumps(first["fields"]) if "fields" in first else None)


@dataclass
class State:
    people: set[str] = field(default_factory=set)
    restricted: set[str] = field(default_factory=set)
    records: list[Record] = field(default_factory=list)

    def after(self, change: Change) -> "State":
        """Raises Refusal."""
        state = copy.deepcopy(self)
        if change.kind == "join":
            state.people.add(change.person)
        elif change.kind == "restrict":
            state.restricted.add(change.person)
        elif change.kind == "unrestrict":
            state.restricted.remove(change.person)
        elif change.kind == "erase":
            state.erase(change.person)
        for write in change.writes:
            state.write(change.person, write)
        return state

    def find(self, collection: str, person: str, key: str) -> Record | None:
        return next((each for each in self.records if each.belongs_to(person) and (each.collection, each.key) == (collection, key)), None)

    def write(self, person: str, write: Fields) -> None:
        op, collection, key, given = write["op"], write["collection"], write["key"], write.get("fields", {})
        old, reference = self.find(collection, person, key), given.get(REFERENCES.get(collection))
        if op in ("merge", "remove") and not old:
            raise Refusal(404)
        if op == "create" and old:
            raise Refusal(409)
        # A write that repeats a held reference keeps it, so it does not come to mean a later person with that id.
        is_held = bool(old and old.is_accused_erased and reference == old.fields["accused"])
        if old and old.is_accused_erased and not is_held and (op == "put" or reference):
            raise Refusal(403)
        if reference and reference not in self.people and not is_held:
            raise Refusal(409)
        self.records = [each for each in self.records if each is not old]
        if op == "remove":
            return
        new = old if old and op in ("merge", "increment") else Record(collection, person, key, {}, is_accused_erased=is_held)
        new.fields.update({name: new.fields.get(name, 0) + value for name, value in given.items()} if op == "increment" else given)
        for other in self.records:
            is_same_follow = collection == "follows" and (other.owner, other.fields) == (person, new.fields)
            if other.collection == collection and (is_same_follow or (collection, other.key) == ("posts", key)):
                raise Refusal(409)
        self.records.append(new)

    def kept_of(self, person: str) -> int:
        return sum(each.collection == "reports" and (each.belongs_to(person) or each.referenced == person) for each in self.records)

    def erase(self, person: str) -> None:
        self.people.remove(person)
        self.restricted.discard(person)
        for record in list(self.records):
            is_owner, is_referenced = record.belongs_to(person), record.referenced == person
            if record.collection == "reports":
                record.is_owner_erased |= is_owner
                record.is_accused_erased |= is_referenced
            elif is_owner or (is_referenced and record.collection != "comments"):
                self.records.remove(record)
            elif is_referenced:
                del record.fields["reply-to"]

    def released(self, record: Record) -> Fields | None:
        """What the collection's flow gives of the record."""
        fields = {**record.fields, **({"slug": record.key} if record.collection == "posts" else {})}
        if record.collection == "reports":
            return fields
        if record.owner in self.restricted and record.collection != "messages":  # People can read their own inbox.
            return None
        if record.referenced not in self.restricted:
            return fields
        return {name: value for name, value in fields.items() if name != "reply-to"} if record.collection == "comments" else None


def canonical(items: list[Any]) -> list[str]:
    return sorted(json.dumps(item, sort_keys=True) for item in items)


def differences(expected: Fields, observed: Fields) -> list[str]:
    return [f"{name}: expected {expected.get(name)}, got {observed.get(name)}"
            for name in sorted(expected.keys() | observed.keys()) if expected.get(name) != observed.get(name)]


class Circle:
    def __init__(self, name: str, chance: random.Random) -> None:
        self.name, self.chance, self.state, self.counter = name, chance, State(), 0
        self.ids, self.keys = [f"{name}-p{n}" for n in range(PEOPLE)], [f"{name}-k{n}" for n in range(KEYS)]

    # ---- changes
    def populating_changes(self) -> list[Change]:
        """Everybody joins and names the next person in each collection with a reference. The first two people post."""
        changes = [Change("join", person) for person in self.ids]
        for number, person in enumerate(self.ids):
            other = self.ids[(number + 1) % PEOPLE]
            records = {"comments": {"video": self.keys[0], "text": "a comment"}, "follows": {}, "messages": {"text": "a message"},
                       "reports": {"text": "a report"}}
            writes = [{"op": "put", "collection": name, "key": self.keys[0], "fields": {**fields, REFERENCES[name]: other}}
                      for name, fields in records.items()]
            if number < KEYS:
                writes.append({"op": "put", "collection": "posts", "key": self.keys[number], "fields": {"tags": self.keys}})
            changes.append(Change("write", person, tuple(writes)))
        return changes

    def choose_change(self, erasures: float = 1) -> Change:
        person = self.chance.choice(self.ids)
        if person not in self.state.people:
            return Change("join", person)
        toggle = ("unrestrict", 3) if person in self.state.restricted else ("restrict", 1)
        [kind] = self.chance.choices(("write", "erase", toggle[0]), (12, erasures, toggle[1]))
        collections = self.chance.sample(sorted(FLOWS), self.chance.choice((1, 1, 2, 3, 5))) if kind == "write" else []
        return Change(kind, person, tuple(self.choose_write(person, collection) for collection in collections))

    def choose_write(self, person: str, collection: str) -> Fields:
        """Most writes are allowed. The others make their whole request fail."""
        chance, key = self.chance, self.chance.choice(self.keys)
        self.counter += 1
        fitting = ("put", "merge", "merge", "remove") if self.state.find(collection, person, key) else ("create", "put")
        op = chance.choice(fitting if chance.random() < 0.95 else ("create", "remove"))
        other, text = chance.choice(sorted(self.state.people) if chance.random() < 0.9 else self.ids), f"text {self.counter}"
        fields: Fields = {"posts": {"title": text, "tags": chance.sample(self.keys, chance.randint(1, KEYS))},
                          "comments": {"text": text, "video": chance.choice(self.keys), "reply-to": other},
                          "follows": {"followed": other},
                          "messages": {"text": text, "sender": other},
                          "reports": {"text": text, "accused": other}}[collection]
        if collection == "posts" and chance.random() < 0.4:
            op, fields = "increment", {"likes": chance.randint(1, 9)}
        if collection == "follows" and op == "create" and self.state.find(collection, person, key):
            op = "put"  # A repeated creation succeeds if the fields are equal, and these have no unique text.
        if op == "merge" and collection in ("comments", "messages", "reports"):
            old = self.state.find(collection, person, key)
            if old and (old.is_accused_erased or chance.random() < 0.5):
                del fields[REFERENCES[collection]]
        return {"op": op, "collection": collection, "key": key, **({} if op == "remove" else {"fields": fields})}

    def predict(self, change: Change) -> tuple[State, tuple[int, ...]]:
        """The state after the change, and the statuses that its response may have."""
        try:
            return self.state.after(change), (200, 201)
        except Refusal as refusal:
            # The server checks references and unique values after the other conditions of all writes.
            return self.state, (403, 404, 409) if len(change.writes) > 1 else refusal.args

    def apply(self, call: Call, change: Change) -> None:
        after, statuses = self.predict(change)
        response = call(*change.request())
        assert response.status in statuses, (change, response.body)
        if change.kind == "erase":
            assert sum(each["records"] for each in response.json().get("kept", ())) == self.state.kept_of(change.person), response.body
        self.state = after

    # ---- reads; `expect` and `observe` name each of them alike
    def values_of(self, term: str) -> list[str]:
        return self.ids if term in ("subject", *REFERENCES.values()) else self.keys

    def expect(self, state: State) -> Fields:
        out: Fields = {}
        visible = [(record, fields) for record in state.records if (fields := state.released(record)) is not None]
        for index, term in INDEXES.items():
            values = self.values_of(term)
            rows = [(record, fields, record.owner if term == "subject" else fields.get(term, ())) for record, fields in visible
                    if index.startswith(record.collection)]
            out[f"query {index}"] = canonical([[record.owner, record.is_owner_erased, record.key, fields] for record, fields, found in rows if found])
            if index in COUNTED:
                out[f"count {index}"] = [sum(value in found for _, _, found in rows) for value in values]
        out.update({f"read {record.collection} {record.owner} {record.key}": fields for record, fields in visible if not record.is_owner_erased})
        for person in state.people:
            own = [each for each in state.records if each.belongs_to(person)]
            out[f"export {person}"] = canonical([[each.collection, each.key, self.exported(each)] for each in own])
            others = [each for each in state.records if each.referenced == person and not each.belongs_to(person)]
            out[f"referenced {person}"] = canonical([[each.collection, None, None, {"accused": person}] if each.collection == "reports"
                                                     else [each.collection, each.owner, each.key, each.fields] for each in others])
        return out

    @staticmethod
    def exported(record: Record) -> Fields:
        return {name: value for name, value in record.fields.items() if not (name == "accused" and record.is_accused_erased)}

    def observe(self, call: Call) -> Fields:
        """An unexpected response becomes a member that no state expects."""
        out: Fields = {}

        def fetch(name: str, path: str, body: Fields | None = None, absent: tuple[str, ...] = ()) -> Any:
            response = call("POST" if body else "GET", path, json.dumps(body) if body else None)
            if response.status != 200 and response.code not in absent:
                out[f"failed {name}"] = response.body
            return response.json() if response.status == 200 else None

        for index, term in INDEXES.items():
            flow, rows = f"/v1/flows/{FLOWS[index.split('.')[0]]}", []
            request: Fields = {"index": index, "where": {term: self.values_of(term)}}
            page = fetch(index, f"{flow}/query", {**request, "limit": 3})
            while page:
                rows += [[each.get("erased_subject", each["subject"]), "erased_subject" in each, each["key"], each["data"]]
                         for each in page["records"]]
                page = "next" in page and fetch(index, f"{flow}/query", {**request, "limit": 3, "cursor": page["next"]})
            out[f"query {index}"] = canonical(rows)
            if index in COUNTED and (counted := fetch(index, f"{flow}/count", request)):
                out[f"count {index}"] = counted["counts"]
        for person in self.ids:
            export = fetch(f"export {person}", f"/v1/subjects/{person}/export", absent=("vault.subject.unknown", "subject.erased"))
            if not export:
                continue
            out[f"export {person}"] = canonical([[name, each["key"], each["fields"]] for name in FLOWS
                                                 for each in export["collections"].get(name, {}).get("records", ())])
            out[f"referenced {person}"] = canonical([[name, each.get("subject"), each.get("key"), each["fields"]]
                                                     for name, held in export.get("referenced-in", {}).items() for each in held["records"]])
            for collection, flow in FLOWS.items():
                for key in self.keys:
                    name, path = f"read {collection} {person} {key}", f"/v1/flows/{flow}/subjects/{person}/records/{collection}/{key}"
                    if read := fetch(name, path, absent=("vault.record.unknown", "subject.restricted")):
                        out[name] = read["fields"]
        return out

    def check(self, call: Call) -> None:
        wrong = differences(self.expect(self.state), self.observe(call))
        assert not wrong, "\n".join(wrong)


def headers_for(path: str) -> dict[str, str]:
    """A person who joins may have an erased person's id."""
    return {"Content-Type": "application/json", **(RECREATE if "/collections/members/" in path else {})}


def caller(client: Any) -> Call:
    return lambda method, path, body: client.call(method, path, body, headers_for(path))
