"""Makes what the party observed in two worlds comparable.

Salts, hashes, signatures, pseudonyms, tokens and cursors are random, so only their lengths count, and which of them are equal.
Indices of entries count from the first test request. Everything else must be equal as it is.
"""
import base64
import collections
import io
import json
import math
import re
import zipfile

from .agreement import FIELDS

RANDOM = re.compile(r"[\w-]{22,}", re.ASCII)
INDEX_MEMBERS = {"receipt", "first_receipt", "last_receipt", "notice", "through", "ticket", "asked", "done", "index", "holdfast-receipt"}
INDEX_IN_TEXT = re.compile(r"\b(entry|ticket|notice) (\d+)")
#: They hold JSON as a string.
NESTED_MEMBERS = {"entry", "private"}
#: The time of the response, and two members whose lengths follow from absolute indices. The bodies and the entries are compared instead.
SKIPPED_MEMBERS = {"date", "content-length", "proof"}
#: A version this large is a hash. A smaller one is a counter, and must be equal.
HASHED_VERSION = re.compile(r"\b\d{9,}\b")
#: The stored value of a file includes its random id and key, so the mirror's digest of it is random. Other digests must be equal.
FILE_FIELDS = {field for fields in FIELDS.values() for field, kind in fields.items() if kind == "file"}
PORT = re.compile(r"(?<=//127\.0\.0\.1):\d+")


def parse_body(answer):
    media = answer.headers.get("Content-Type", "")
    if media == "application/zip":
        with zipfile.ZipFile(io.BytesIO(answer.body)) as archive:
            return [[name, json.loads(archive.read(name)) if name.endswith(".json") else len(archive.read(name))] for name in archive.namelist()]
    if "ndjson" in media:
        return answer.lines()
    return answer.json() if "json" in media else answer.body.decode(errors="backslashreplace")


def describe(answer):
    return {"status": answer.status, "headers": {name.lower(): value for name, value in answer.headers.items()}, "body": parse_body(answer)}


class Normaliser:
    def __init__(self, entries, first):
        """Refusals are logged once a second, so they have no fixed place among the other entries. Their totals are compared."""
        kept = [index for index, entry in enumerate(entries[first:], first) if entry["kind"] != "refused"]
        self.places, self.labels = {index: place for place, index in enumerate(kept)}, {}

    def number(self, value):
        return self.labels.setdefault(value, len(self.labels))

    def index(self, number):
        return f"#{self.places[int(number)]}" if int(number) in self.places else f"<earlier entry, number {self.number(int(number))}>"

    def label(self, match):
        return f"<{len(match[0])} characters, number {self.number(match[0])}>"

    def in_known_order(self, people):
        """The people whom a release references are in the order of their pseudonyms, which is random. No other order is exempt."""
        def pseudonym(each):
            return each if isinstance(each, str) else each["public"].get("subject") or each["private part"]["body"]["subject"]

        def place(each):
            return self.labels.get(pseudonym(each), math.inf), "" if isinstance(each, str) else each["public"]["reference"]

        assert people == sorted(people, key=lambda each: base64.urlsafe_b64decode(pseudonym(each) + "=="))
        return sorted(people, key=place)

    def normalise(self, value, name=""):
        if name in ("referenced", "holdfast-referenced"):
            value = self.in_known_order(value.split(", ") if isinstance(value, str) else value)
        if name == "links" and isinstance(value, dict):  # Its keys are the random ids of files.
            value = [list(each) for each in value.items()]
        if name == "round":
            return self.number(value)
        if name == "digests":
            return {field: f"<digest, number {self.number(each)}>" if field in FILE_FIELDS else each for field, each in value.items()}
        if isinstance(value, dict):
            return {key: self.normalise(each, key) for key, each in value.items() if key not in SKIPPED_MEMBERS}
        if isinstance(value, list):
            return [self.normalise(each) for each in value]
        if name in INDEX_MEMBERS and str(value).isdigit():
            return self.index(value)
        if name in ("etag", "version"):
            value = HASHED_VERSION.sub(lambda match: f"<version, number {self.number(match[0])}>", str(value))
        if not isinstance(value, str):
            return value
        if name in NESTED_MEMBERS and value.startswith("{"):
            return self.normalise(json.loads(value))
        value = PORT.sub("", value)
        return RANDOM.sub(self.label, INDEX_IN_TEXT.sub(lambda match: f"{match[1]} {self.index(match[2])}", value))


def count_refusals(entries):
    totals = collections.Counter()
    for entry in entries:
        if entry["kind"] == "refused":
            totals[f"{entry['party']} {entry['operation']} {entry.get('flow', '')} {entry['reason']}"] += entry["count"]
    return dict(totals)


def find_difference(first, second, path=""):
    """The first place in which two JSON values differ, as text; None if they are equal."""
    if first == second:
        return None
    if isinstance(first, dict) and isinstance(second, dict) and first.keys() == second.keys():
        return next(filter(None, (find_difference(first[key], second[key], f"{path}.{key}") for key in first)))
    if isinstance(first, list) and isinstance(second, list) and len(first) == len(second):
        return next(filter(None, (find_difference(*pair, f"{path}[{i}]") for i, pair in enumerate(zip(first, second)))))
    return f"{path}:\n  first world:  {json.dumps(first)[:600]}\n  second world: {json.dumps(second)[:600]}"
