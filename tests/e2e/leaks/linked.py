"""The part of the world whose records name other people: references, indexes, withheld fields, a legal hold and the newer types."""
import random
from typing import Any, NamedTuple

#: By collection and field: the type and the category. As in world.py, no category covers another.
FIELDS = {"messages": {"body": ("raw text", "user.content.public"), "extra": ("json", "user.telemetry"), "score": ("float", "user.sensor"),
                       "topic": ("text", "user.workplace")},
          "reports": {"complaint": ("text", "user.contact.url"), "place": ("text", "user.location.imprecise")}}
KEYS = {"messages": ("message", "user.device.cookie_id"), "reports": ("case", "user.contact.fax_number")}
#: The reference that decides about the whole record, and its `on-erasure`. Messages also have `cc`, which is blanked.
REFERENCES = {"messages": ("sender", "remove"), "reports": ("accused", "keep")}
#: The field of each collection's index `by-value`. That of messages is unique.
INDEXED = {"messages": "topic", "reports": "place"}
#: By collection and index: the field that a search or a range confirms.
SEARCHED = {"messages": {"by-word": "body", "by-score": "score"}, "reports": {"by-prefix": "complaint"}}
WITHHELD_FROM_ALL, WITHHELD_FROM_ACCUSED = "extra", ("complaint", "case", "evidence")
HOLD_FLOW, INDEX_FLOWS = "moderation", ("timeline", "partner", "moderation")
#: A float cannot spell the prefix of the other markers.
FLOAT_PREFIX = "735560"


class Record(NamedTuple):
    collection: str
    owner: str
    about: str
    cc: str = ""


#: `counted` names only themselves, so that a ticket for one subject covers their records.
RECORDS = (Record("messages", "counted", "counted"),
           *(Record("messages", "plain", "counted", cc) for cc in ("restricted", "objector", "erased")),
           *(Record(collection, *pair) for collection in FIELDS for other in ("restricted", "objector", "erased")
             for pair in (("plain", other), (other, "plain"))),
           Record("reports", "plain", "counted"))


def make_collections(chance: random.Random, depositors: tuple[str, ...]) -> dict[str, Any]:
    out: dict[str, Any] = {}
    for name, fields in FIELDS.items():
        (key, key_category), (reference, on_erasure) = KEYS[name], REFERENCES[name]
        out[name] = {
            "from": chance.sample(depositors, chance.randint(1, 2)), "keep": "1y", "key": {"name": key, "category": key_category},
            "fields": {**{field: {"type": kind, "category": category} for field, (kind, category) in fields.items()},
                       reference: {"type": "subject", "sees": "all", "category": "user.social", "on-erasure": on_erasure}},
            "indexes": {"all": {}, "by-value": {"by": [INDEXED[name]], "unique": name == "messages"}, "by-person": {"by": [reference]}}}
    messages, reports = out["messages"], out["reports"]
    messages["fields"]["cc"] = {"type": "subject", "sees": "all", "category": "user.social", "on-erasure": "blank"}
    messages["indexes"].update({"by-word": {"words": ["body"]}, "by-score": {"sort": "score", "ranges": True}})
    reports["indexes"]["by-prefix"] = {"prefixes": ["complaint"]}
    messages["withhold"] = [{"fields": [WITHHELD_FROM_ALL], "reason": "It is a secret."}]
    reports["withhold"] = [{"fields": ["subject", *WITHHELD_FROM_ACCUSED], "from": ["accused"], "reason": "This protects the reporter."}]
    reports["legal-hold"] = {"basis": "legal claims", "for": "180d", "reason": "Reports are evidence."}
    return out


def make_gives(chance: random.Random, collection: str, forms: tuple[str, ...] = ("clear", "clear", "token", "redacted")) -> dict[str, Any]:
    """The indexed field is never given, so only the grant of its index can predict that a guess of it is confirmed."""
    names = [*FIELDS[collection], KEYS[collection][0], REFERENCES[collection][0], *(["cc"] if collection == "messages" else [])]
    return {collection: {name: chance.choice(forms) for name in names if name != INDEXED[collection]}}


def make_flows(chance: random.Random, collections: dict[str, Any], parties: tuple[str, ...], use: str) -> dict[str, Any]:
    def flow(party: str, gives: dict[str, Any], **terms: Any) -> dict[str, Any]:
        indexes = [f"{name}.{index}" for name in gives for index in collections[name]["indexes"]]
        return {"to": party, "use": use, "gives": gives, "queries": indexes, "counts": list(indexes), "limit": "10000 misses per hour", **terms}

    depositors = collections["messages"]["from"]
    partner = flow(chance.choice([party for party in parties if party not in depositors]), make_gives(chance, "messages"))
    partner[chance.choice(("queries", "counts"))].remove("messages.by-value")  # Then one kind of grant cannot hide a gap in the other.
    return {"timeline": flow(depositors[0], {**make_gives(chance, "messages", ("clear",)), **make_gives(chance, "reports")}),
            "partner": partner,
            HOLD_FLOW: flow(chance.choice(parties), make_gives(chance, "reports"), use="essential.service.security", basis="legal obligation",
                            **{"legal-hold": True})}


def stored_value(collection: str, field: str, marker: str) -> object:
    kind = FIELDS[collection][field][0]
    return {"nested": [marker]} if kind == "json" else float(marker) if kind == "float" else marker
