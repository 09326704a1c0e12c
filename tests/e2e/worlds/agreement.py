"""A seeded random agreement. The tested party gets few channels, so that much remains secret."""
import copy

import yaml

PARTY, DEPOSITOR, TRUSTEE, OVERSEER = "bytedance", "app-us", "oracle", "treasury"
OPEN, SUSPENDED, SPENT, AMENDED = STATES = ("open", "suspended", "spent ticket", "new version")
USE = "functional.service.improve"
#: By collection and field: the type, or the `on-erasure` of a reference.
FIELDS = {"profile": {"name": "text", "email": "text", "age": "integer", "born": "date", "photo": "file", "friend": "blank"},
          "wallets": {"balance": "integer", "note": "text"},
          "messages": {"body": "text", "topic": "text", "scan": "file", "peer": "remove", "cc": "blank"},
          "reports": {"complaint": "text", "accused": "keep"}}
#: Only the tested party deposits here, if the agreement has it.
OWN, OWN_FIELDS = "notes", {"label": "text", "about": "blank"}
KEYED, HELD, KEY = ("wallets", "messages", "reports"), "reports", "id"
REFERENCES = ("blank", "remove", "keep")
INDEXES = {"profile": {"by-age": {"by": ["age"]}, "by-friend": {"by": ["friend"]}},
           "wallets": {"by-owner": {"by": ["subject"]}, "richest": {"sort": "balance"}},
           "messages": {"all": {}, "by-topic": {"by": ["topic"]}, "by-peer": {"by": ["peer"]}, "by-cc": {"by": ["cc"]},
                        "pair": {"by": ["subject", "peer"], "unique": True}},
           "reports": {"queue": {"order": "oldest"}, "by-accused": {"by": ["accused"]}}}
FORMS = {"text": ("clear", "token", "first 3", "redacted"), "integer": ("clear", "token", "range of 10", "redacted"),
         "date": ("clear", "token", "year", "redacted"), "file": ("clear", "redacted")}
TICKET_FLOW = "desk"
#: Only `add_staff` adds it.
WORKLOAD = "site"
#: Only `extend` adds these.
CHILDREN = "stamps"
SEARCHES = {"profile": {"by-prefix": {"prefixes": ["name"]}}, "messages": {"by-word": {"words": ["topic"]}},
            "wallets": {"ranged": {"by": ["note"], "sort": "balance", "ranges": True}, "unranged": {"by": ["note"], "sort": "balance"}}}


def kind_of(field):
    return field.get("on-erasure", field["type"])


def make_field(kind):
    if kind in REFERENCES:
        return {"type": "subject", "sees": "all", "category": "user.social", "on-erasure": kind}
    return {"type": kind, "category": "user.content.private"}


def make_collections(chance):
    out = {}
    for name, fields in FIELDS.items():
        out[name] = {"keep": "1y", "fields": {field: make_field(kind) for field, kind in fields.items()}, "indexes": copy.deepcopy(INDEXES[name])}
        if name in KEYED:
            out[name]["key"] = {"name": KEY, "category": "user.device.cookie_id"}
    out["profile"]["find-by"] = {"email": {"as": "exact", "unique": chance.random() < 0.5}}
    out["messages"]["indexes"]["by-topic"]["unique"] = chance.random() < 0.5
    out[HELD]["legal-hold"] = {"basis": "legal claims", "for": "180d", "reason": "Reports are evidence."}
    if chance.random() < 0.3:
        out[OWN] = {"from": [PARTY], "keep": "1y", "fields": {field: make_field(kind) for field, kind in OWN_FIELDS.items()}}
    return out


def make_gives(chance, collection):
    fields = {field: chance.choice(FORMS.get(kind_of(terms), ("clear", "token", "redacted")))
              for field, terms in chance.sample(sorted(collection["fields"].items()), chance.randint(1, min(3, len(collection["fields"]))))}
    if "key" in collection and chance.random() < 0.3:
        fields[KEY] = chance.choice(("clear", "token"))
    return fields


def make_flow(chance, collections, name):
    is_hold = name == "moderation"
    names = [HELD] if is_hold else chance.sample(sorted(FIELDS), chance.randint(1, 2))
    flow = {"to": PARTY, "use": USE, "gives": {each: make_gives(chance, collections[each]) for each in names}}
    if is_hold:
        flow.update({"use": "essential.service.security", "basis": "legal obligation", "legal-hold": True})
    if name == TICKET_FLOW:
        flow.update({"by": "request", "approved-by": OVERSEER, "for-at-most": "4h", "subjects-at-most": 20})
    if name == "account":
        flow["to"] = f"subject via {PARTY}"
    elif chance.random() < 0.5:
        flow["erase-within"] = "14d"
    limits = [f"{chance.randint(2, 4)} subjects per day"] if chance.random() < 0.25 else []
    if not is_hold and chance.random() < 0.25:
        flow["finds"] = ["profile.email"]
    elif name != "account":
        for term in ("queries",) if name == TICKET_FLOW else ("queries", "counts"):
            granted = [f"{each}.{index}" for each in names for index in collections[each]["indexes"] if chance.random() < 0.3]
            flow.update({term: granted} if granted else {})
    if flow.keys() & {"finds", "queries", "counts"}:
        limits.append(f"{chance.choice((8, 1000, 1000))} misses per hour")
    has_files = any(FIELDS[each].get(field) == "file" and form == "clear" for each in names for field, form in flow["gives"][each].items())
    if has_files and name in ("copies", "account"):
        flow["links"] = "1h"
    return {**flow, **({"limit": limits} if limits else {})}


def grant_access(chance, document, state):
    collections = document["collections"]
    for name in FIELDS:
        collections[name]["from"] = [DEPOSITOR, PARTY] if chance.random() < 0.2 else [DEPOSITOR]
    names = chance.sample(("support", "copies", "account", "moderation", TICKET_FLOW), chance.randint(1, 2))
    if state == SPENT:
        names = {TICKET_FLOW, *names[:chance.randint(0, 1)]}
    document["flows"] = {name: make_flow(chance, collections, name) for name in sorted(names)}
    # A party that serves subjects can learn everything, unless it is suspended.
    serves = chance.random() < (0.4 if state == SUSPENDED else 0.1)
    document["subjects"]["served-by"] = [TRUSTEE, PARTY] if serves else [TRUSTEE]
    document["subjects"].pop("mirrored-by", None)
    if serves and len(names) > 1:
        document["subjects"]["mirrored-by"] = {"party": PARTY, "erase-within": "7d"}


def amend(chance, first):
    """The next version draws the party's access anew, and can drop a field or change what a reference does."""
    document = {**copy.deepcopy(first), "version": 2}
    messages = document["collections"]["messages"]
    change = chance.choice(("access", "field", "reference", "policy"))
    if change == "field":
        del messages["fields"]["body"]
    if change == "reference":
        messages["fields"]["sender"] = messages["fields"].pop("peer")
        messages["indexes"] = {name: index for name, index in messages["indexes"].items() if "peer" not in index.get("by", ())}
    grant_access(chance, document, AMENDED)
    # Records get a new `on-erasure` in the background at no fixed time, and the version of a record without a key counts that write.
    sees_versions = any(PARTY in terms["from"] and "key" not in terms for terms in document["collections"].values())
    if change == "policy" and not sees_versions:
        messages["fields"]["cc"]["on-erasure"] = "remove"
    return document


def make_versions(chance, template, state):
    document = yaml.safe_load(template)
    del document["prohibitions"], document["parties"][DEPOSITOR]["operated-by"]
    if chance.random() < 0.7:
        document["auditors"] = [OVERSEER, PARTY] if chance.random() < 0.2 else [OVERSEER]
    if chance.random() < 0.7:
        document["subjects"]["id-category"] = "user.unique_id"
    document["changes"]["suspend"] = {"signed-by": "overseer"}
    document["collections"] = make_collections(chance)
    grant_access(chance, document, state)
    return [document, amend(chance, document)] if state == AMENDED else [document]


def extend(chance, versions, turn):
    """Adds search, ranges and child records. The party cannot remove a parent, because a cascade runs at no fixed time."""
    parent, is_same_subject = chance.choice(KEYED), chance.random() < 0.5
    for document in versions:
        collections, access = document["collections"], ("writes", "none", "reads")[turn % 3]
        for name, indexes in SEARCHES.items():
            collections[name]["indexes"].update(copy.deepcopy(indexes))
        collections[parent]["from"] = [DEPOSITOR]
        collections[parent]["indexes"]["by-key"] = {"by": [KEY], "unique": True}
        collections[CHILDREN] = {"from": [DEPOSITOR, *[PARTY] * (access == "writes")], "keep": "1y", "key": KEY,
                                 "fields": {"target": make_field("text"), "label": make_field("text")}, "indexes": {"by-label": {"by": ["label"]}},
                                 "parent": {"collection": parent, "field": "target", "same-subject": is_same_subject}}
        # The flow gives no searched or sorted field, so only the grant of an index can predict what that shows.
        gives = {"profile": {"photo": "clear"}, "messages": {"scan": "redacted"}, "wallets": {"note": "redacted"}}
        gives.pop(parent, None)
        indexes = [f"{name}.{chance.choice(sorted(SEARCHES[name]))}" for name in gives]
        if access == "reads":
            gives[CHILDREN] = {"label": "clear"}
            indexes.append(f"{CHILDREN}.by-label")
        document["flows"]["explore"] = {"to": PARTY, "use": USE, "gives": gives, chance.choice(("queries", "counts")): indexes,
                                        "links": "1h", "limit": "1000 misses per hour"}


def add_staff(versions):
    """The party may ask for rights in a workload that holds nothing of the vault."""
    for document in versions:
        document["parties"]["site-us"] = {"role": "recipient", "country": "US"}
        document.setdefault("auditors", [OVERSEER])
        document["subjects"].setdefault("mirrored-by", {"party": TRUSTEE, "erase-within": "7d"})
        staff = {"to": PARTY, "use": USE, "approved-by": OVERSEER, "for-at-most": "4h", "rights": "mirror"}
        document["workloads"] = {WORKLOAD: {"runs-as": "site-us", "collects": ["user.biometric"], "staff": staff, "snapshots": "none"}}


def text_of(document):
    return yaml.safe_dump(document, width=1000, sort_keys=False)
