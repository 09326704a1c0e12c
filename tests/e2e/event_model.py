"""Several people's events, written in keyed batches. Their sizes vary, so that heads fill, spill and close chunks.

A batch without a response is sent again with its key. A line that was applied twice then has another outcome than the model's.
`call` takes a method, a path, a body and `headers`. A wrong response raises AssertionError.
"""
import json
import random
import uuid

NDJSON = {"Content-Type": "application/x-ndjson"}


def brief(response):
    """A retry may shorten an error's text."""
    return [(line.get("outcome") or line["error"]["code"], line.get("etag"), line.get("receipt")) for line in response.lines()]


class Events:
    """One thread uses it at a time."""

    def __init__(self, name, seed, people=2):
        self.chance, self.count = random.Random(seed), 0
        self.videos = {f"{name}-{number}": {} for number in range(people)}  # by key, oldest first
        self.with_random_keys = set(list(self.videos)[::2])
        self.pending = self.acknowledged = None
        self.etags = {}      # by person, key and video
        self.bookmarks = {}  # by person: a cursor, and the keys of the rows behind it

    def choose_line(self, person, may_fail):
        """Applies a write to the model. Returns it with its outcome."""
        self.count += 1
        videos, video = self.videos[person], str(self.count) + "v" * self.chance.randrange(150)
        outcome = self.chance.choices(("created", "unchanged", "replaced", "removed", "vault.record.exists"), (20, 1, 1, 1, 2 * may_fail))[0]
        if outcome == "created" or not videos:
            outcome, key = "created", str(uuid.UUID(int=self.chance.getrandbits(128)) if person in self.with_random_keys else self.count)
        else:
            key = self.chance.choice(list(videos)[self.chance.choice((0, -2)):])
        line = {"subject": person, "collection": "views", "key": key}
        if outcome == "removed":
            del videos[key]
            return {**line, "op": "remove"}, outcome
        if outcome in ("created", "replaced"):
            videos[key] = video
        op = "put" if outcome == "replaced" else "create"
        return {**line, "op": op, "fields": {"video": videos[key] if outcome == "unchanged" else video}}, outcome

    def choose(self, people):
        """Prepares a batch with one line for each entry of `people`."""
        may_fail = self.chance.random() < 0.3  # A batch with a failed line stores its outcomes in another way.
        lines, outcomes = zip(*(self.choose_line(person, may_fail) for person in people))
        self.pending = "".join(json.dumps(line) + "\n" for line in lines), {**NDJSON, "Idempotency-Key": str(uuid.uuid4())}, list(outcomes)

    def step(self, call):
        """Sends the batch that has no response yet, or a new one. Returns true if it was acknowledged."""
        if not self.pending:
            self.choose(self.chance.choices(list(self.videos), k=self.chance.choice((1, 3, 6, 20))))
        body, headers, expected = self.pending
        response = call("POST", "/v1/writes", body, headers=headers)
        if response.status >= 500 or response.status == 401:  # The campaign lets certificates expire.
            return False
        assert response.status == 200, response.body
        outcomes = brief(response)
        wrong = [(line, got, due) for line, (got, *_), due in zip(body.splitlines(), outcomes, expected, strict=True) if got != due]
        assert not wrong, f"{len(wrong)} events have another outcome than the model's: {wrong[0]}"
        self.pending, self.acknowledged = None, (body, headers, outcomes)
        return True

    def replay(self, call):
        if self.acknowledged:
            body, headers, outcomes = self.acknowledged
            response = call("POST", "/v1/writes", body, headers=headers)
            assert response.status == 200 and brief(response) == outcomes, f"a retry got {response.body[:900]!r} instead of {outcomes[:9]}"

    def check(self, call, people=None):
        for person in people or self.videos:
            if self.videos[person]:
                self.check_person(call, person)

    def check_person(self, call, person):
        def get(path):
            response = call("GET", path, None, headers={})
            assert response.status == 200, f"{path}: {response.body!r}"
            return response

        def page(query):
            found = get(f"{rows}?{query}").json()
            return [(each["key"], each["fields"]["video"]) for each in found["records"]], found.get("next")

        rows, newest = f"/v1/flows/history/subjects/{person}/records/views", list(self.videos[person].items())[::-1]
        exported = get(f"/v1/subjects/{person}/export").json()["collections"]["views"]["records"]
        assert [(each["key"], each["fields"]["video"]) for each in exported] == newest[::-1], f"the export of {person} has other events"
        cursor, behind = self.bookmarks.get(person, (None, ()))
        if cursor:
            assert page(f"newest=2&cursor={cursor}")[0] == [row for row in newest if row[0] in behind][:2], f"a cursor of {person} has moved"
        found, cursor = page("newest=2")
        assert found == newest[:2], f"the newest events of {person} are {found} instead of {newest[:2]}"
        self.bookmarks[person] = cursor, {key for key, _ in newest[2:]}
        for key, video in {newest[0], next((row for row in newest if (person, *row) in self.etags), newest[0])}:
            etag = get(f"{rows}/{key}").headers["ETag"]
            assert self.etags.setdefault((person, key, video), etag) == etag, f"the ETag of event {key} of {person} has changed"
