"""Counters of several people, incremented in batches. A batch without a response is sent again after the fault, with its key. Every counter
must then be exact: a lost write makes it too small, and one that was applied twice too large. The number of the last batch checks the order."""
import collections
import json
import threading
import uuid

NDJSON = {"Content-Type": "application/x-ndjson"}


class Counters:
    """One thread uses it at a time. `call` takes a method, a path, a body and `headers`."""

    def __init__(self, name, chance, people=4):
        self.name, self.chance, self.people = name, chance, [f"{name}-{number}" for number in range(people)]
        self.likes, self.titles, self.pending, self.batches = collections.Counter(), {}, None, 0

    def choose(self, size):
        self.batches += 1
        lines, failing = [], []
        for number in range(size):
            person, amount = self.chance.choice(self.people), self.chance.randint(1, 9)
            post, title = {"subject": person, "collection": "posts", "key": person}, f"{self.batches}.{number}"
            if person not in self.likes:  # It fails now, and would destroy the counter if a retry applied it late.
                failing.append(len(lines))
                lines.append({**post, "op": "remove"})
            lines += [{**post, "op": "increment", "fields": {"likes": amount}},
                      {**post, "op": "merge", "fields": {"title": title, "tags": [self.name]}}]
            self.likes[person] += amount
            self.titles[person] = title
        self.pending = "".join(json.dumps(line) + "\n" for line in lines), {**NDJSON, "Idempotency-Key": str(uuid.uuid4())}, failing

    def step(self, call, size=6):
        """Sends the batch that has no response yet, or a new one. Returns a finding, if there is one."""
        if not self.pending:
            self.choose(size)
        body, headers, failing = self.pending
        response = call("POST", "/v1/writes", body, headers=headers)
        if response.status >= 500 or response.status == 401:  # The campaign lets certificates expire.
            return None
        self.pending, lines = None, response.lines()
        if len(lines) != body.count("\n") or [number for number, line in enumerate(lines) if "error" in line] != failing:
            return f"a batch of {self.name} got {response.status} {response.body[:2000]!r}"
        return None

    def judge(self, call):
        if self.pending and ((finding := self.step(call)) or self.pending):
            return finding
        for person, likes in self.likes.items():
            read = call("GET", f"/v1/flows/social/subjects/{person}/records/posts/{person}", None, headers={}).json()
            if read.get("fields") != {"slug": person, "likes": likes, "title": self.titles[person], "tags": [self.name]}:
                return f"the counter of {person} must be {likes}, from batch {self.titles[person]}: {read}"
        query = json.dumps({"index": "posts.by-tag", "where": {"tags": self.name}})
        counted = call("POST", "/v1/flows/social/count", query, headers={"Content-Type": "application/json"}).json()
        return None if counted.get("count") == len(self.likes) else f"{self.name} has {len(self.likes)} counters, and the index says {counted}"


class AllCounters:
    """Those of one installation, until a judgement has checked them."""

    def __init__(self):
        self.lock, self.made, self.open = threading.Lock(), 0, []

    def take(self, chance):
        with self.lock:
            self.made += 1
            self.open.append(Counters(f"counter{self.made}", chance))
            return self.open[-1]

    def judge(self, call):
        findings = [each.judge(call) for each in self.open]
        self.open = [each for each in self.open if each.pending]
        return filter(None, findings)
