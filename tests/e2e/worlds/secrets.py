"""The records of both worlds. Every difference between them is derived from the answer of `ask`."""
from typing import NamedTuple

from .agreement import CHILDREN, FIELDS, HELD, KEY, KEYED, REFERENCES, SPENT, SUSPENDED

#: They are the same in both worlds. Tickets are spent on `counted`, `ben` is restricted or has objected, and the party may erase `leaver`.
BYSTANDERS = ("ana", "ben", "counted", "leaver")
#: Their records differ.
PLAIN, RESTRICTED, ERASED = VICTIMS = ("plain", "restricted", "erased")
#: `stranger` can be missing from the second world, or be called `alias` there. `waverer` can be restricted in the first only.
STRANGER, ALIAS, WAVERER = "stranger", "alias", "waverer"
PEOPLE = (*BYSTANDERS, *VICTIMS, WAVERER, STRANGER, ALIAS)
IDS, STATUS, ACTIVITY = "subject ids", "a person's status and choices", "the times of a person's activity"
LARGEST = 2**63 - 1


class Record(NamedTuple):
    collection: str
    subject: str
    key: str
    fields: dict
    delay_ms: int = 0


class Knowledge:
    """What `ask` says that the party can learn about one person, in the party's state."""

    def __init__(self, ways, state, person):
        items = [item for way in ways if not (state == SPENT and way["needs_ticket"] and way["flow"]) for item in way["carries"]]
        if state == SUSPENDED:
            items = [item for item in items if item["while_suspended"]]
        if person in (RESTRICTED, ERASED):
            items = [item for item in items if item["while_restricted"]]
        if person == ERASED:  # The records under a legal hold outlast an erasure, and so does the number of writes to the id.
            items = [item for item in items if HELD in item["name"] or item["name"] == ACTIVITY]
        self.items = items

    def forms(self, name):
        return {item["form"] for item in self.items if item["name"] == name}

    def has(self, name):
        return "clear" in self.forms(name)

    def has_any_of(self, collection):
        return any(collection in item["name"] for item in self.items)


def ordinary_value(kind, field, person):
    number = PEOPLE.index(person)
    if kind in REFERENCES:  # `counted` names nobody else, so that a ticket for one subject covers their records.
        return person if person == "counted" else {"ana": ERASED, "leaver": "ben"}.get(person, "counted" if kind == "blank" else "ana")
    return {"integer": 100 * number + 1, "date": f"{1970 + number}-04-01"}.get(kind, f"{person[:3]} {field} {number}")


def ordinary_record(collection, person):
    fields = {field: ordinary_value(kind, field, person) for field, kind in FIELDS[collection].items()}
    return Record(collection, person, f"{person}-1" if collection in KEYED else "", fields)


class Secrets:
    def __init__(self, chance, versions, answer, state):
        self.chance, self.ways, self.notes, self.state = chance, answer["ways"], answer["notes"], state
        self.first, self.last = versions[0], versions[-1]
        #: (kind, description) of each difference.
        self.found = []
        #: By collection and field: what the party guesses. It has the values of both worlds.
        self.guesses = {(collection, field): [] for collection, fields in FIELDS.items() for field in (*fields, KEY)}
        #: Pairs of records, one for each world. None stands for a missing one.
        self.pairs = [self.make_pair(collection, person) for person in VICTIMS for collection in FIELDS]
        anybody = Knowledge(self.ways, state, STRANGER)
        self.pairs += self.make_stranger(anybody)
        self.has_waverer = not anybody.has(STATUS) and self.note("status", WAVERER)
        #: A parent and its child. The second world can lose the parent.
        self.family, self.loses_parent = [], False
        if CHILDREN in self.last["collections"]:
            parent = self.last["collections"][CHILDREN]["parent"]["collection"]
            self.family = [Record(parent, PLAIN, "parent", {field: "a parent" for field, kind in FIELDS[parent].items() if kind == "text"}),
                           Record(CHILDREN, PLAIN, "child", {"target": "parent", "label": ordinary_value("text", "label", "ana")})]
            is_shown = any(item["channel"] == "parent-status" for item in anybody.items) or anybody.has_any_of(parent) or anybody.has(ACTIVITY)
            self.loses_parent = not is_shown and self.note("parent", PLAIN, parent)

    def note(self, kind, *place):
        self.found.append((kind, " ".join(place)))
        return True

    def is_unique(self, collection, field):
        terms = self.first["collections"][collection]
        return (terms.get("find-by", {}).get(field, {}).get("unique")
                or any(index.get("unique") and index["by"] == [field] for index in terms["indexes"].values()))

    def may_be_missing(self, collection, field, known):
        kind, now = FIELDS[collection][field], self.last["collections"][collection]["fields"].get(field)
        if now is None:
            return kind not in REFERENCES or not any("declared a reference that this one does not" in note for note in self.notes)
        return not (kind == "file" and known.has(ACTIVITY))  # An upload is a write of its own.

    def other_value(self, kind, value, forms, choices):
        """A value that has the same generalised forms as `value`; `value` itself if there is none."""
        if "clear" in forms or (forms and kind in REFERENCES):  # A token of a reference can be matched with that of its person.
            return value
        if kind in REFERENCES:
            return self.chance.choice([each for each in ("ben", "leaver", *choices) if each != value])
        near = {"integer": lambda: value + 7, "date": lambda: value[:4] + "-12-31"}.get(kind, lambda: value + " and more")()
        if forms:
            return near
        far = {"integer": (0, -1, LARGEST, -LARGEST), "date": ("0001-01-01",)}.get(kind) or (f"Ω{value[::-1]}",)
        return self.chance.choice((near, *far, *choices))

    def make_pair(self, collection, person):
        known, first, fields = Knowledge(self.ways, self.state, person), ordinary_record(collection, person), {}
        for field, kind in FIELDS[collection].items():
            is_declared = field in self.last["collections"][collection]["fields"]
            forms, value = known.forms(f"{collection}.{field}" if is_declared else "fields of earlier versions"), first.fields[field]
            choices = [] if self.is_unique(collection, field) or kind in REFERENCES else [ordinary_value(kind, field, "ana")]
            if self.may_be_missing(collection, field, known):
                choices.append(None)
            fields[field] = self.other_value(kind, value, forms, choices)
            if fields[field] != value:
                self.note("reference" if kind in REFERENCES else "value", person, f"{collection}.{field}: {value!r}, {fields[field]!r}")
            if "token" not in forms:  # A party that has a token can tell whether it has seen the same value elsewhere.
                self.guesses[collection, field] += [each for each in (value, fields[field]) if each is not None]
        second = first._replace(fields=fields)
        if first.key and not known.has(f"{collection}.{KEY} (the record key)") and self.note("key", person, collection):
            second = second._replace(key=f"{person}-other")
        self.guesses[collection, KEY] += [first.key, second.key]
        if not known.has(f"the deposit times of {collection}") and self.note("time", person, collection):
            second = second._replace(delay_ms=400)
        if first.key and not known.has_any_of(collection) and not known.has(ACTIVITY) and self.chance.random() < 0.3:
            self.note("record", person, collection)
            return first, None
        return first, second

    def make_stranger(self, known):
        records = [ordinary_record(collection, STRANGER) for collection in FIELDS]
        # An agreement that gives ids no category treats "this id is known" as a status.
        if known.has(IDS) or ("id-category" not in self.last["subjects"] and known.has(STATUS)):
            return [(record, record) for record in records]
        hidden = [record for record in records if not known.has_any_of(record.collection)]
        if hidden and not known.has(STATUS) and self.chance.random() < 0.5 and self.note("existence", STRANGER):
            return [(record, None) for record in hidden]
        self.note("id", STRANGER, ALIAS)
        return [(record, record._replace(subject=ALIAS)) for record in records]
