"""What the party sends. Both worlds get the same seed, and later requests use the ETags, cursors and ids of earlier responses."""
import json

from workload_api import PROTOCOL, rights_report

from .agreement import CHILDREN, FIELDS, KEY, KEYED, OWN, OWN_FIELDS, PARTY, REFERENCES, USE, WORKLOAD, kind_of
from .secrets import BYSTANDERS, LARGEST, PEOPLE, PLAIN, VICTIMS, ordinary_value

JSON, NDJSON = {"Content-Type": "application/json"}, {"Content-Type": "application/x-ndjson"}
NEWCOMER = "newcomer"
#: The operations that have a channel and are not called: noise and a module's output differ by design.
NOT_CALLED = {"aggregate", "readModuleLog"}
BOUNDARIES = {"integer": [0, LARGEST, -LARGEST], "date": ["9999-12-31"], "text": ["", "x " * 500]}
PAGES_MAX = 3


def lines(items):
    return "".join(json.dumps(item) + "\n" for item in items)


class Requests:
    def __init__(self, call, chance, document, guesses):
        """`call(operation, parameters, body, headers, query)` returns the response."""
        self.call, self.chance, self.guesses = call, chance, guesses
        self.flows, self.collections = document["flows"], document["collections"]
        self.serves = PARTY in document["subjects"]["served-by"]
        self.people, self.etags, self.cursors, self.written = [*PEOPLE, NEWCOMER], {}, {}, 0

    def send_all(self):
        steps = [(self.read_batch, flow) for flow in self.flows] + [(self.read_notices,)]
        for flow, terms in self.flows.items():
            steps += [(self.read, flow, person) for person in PEOPLE]
            steps += [(self.read_records, flow, collection, person) for collection in terms["gives"] for person in PEOPLE]
            steps += [(self.find, flow, value) for value in self.values("profile", "email")[:20 if "finds" in terms else 1]]
            for operation, term in (("query", "queries"), ("count", "counts")):
                steps += [(self.ask_index, operation, flow, index) for index in terms.get(term, ()) for _ in range(8)]
        for collection, terms in self.collections.items():
            is_depositor = PARTY in terms["from"]
            if collection == CHILDREN:
                steps += [(self.write_child, person) for person in (PEOPLE if is_depositor else VICTIMS[:1])]
                continue
            steps += [(step, collection) for step in (self.list_subjects, self.follow, self.send_import) for _ in range(1 + is_depositor)]
            steps += [(self.write, collection) for _ in range(30 if is_depositor else 1)]
        steps += [(self.act_for, person) for person in (PEOPLE if self.serves else VICTIMS[:1])]
        self.chance.shuffle(steps)
        for step, *arguments in steps:
            step(*arguments)
        self.write_many()
        self.name_accounts()
        for flow in self.flows:  # The limits have been spent by now, and the party's own writes can be read.
            self.read_batch(flow)
        # The cleanup after an erasure runs in the background, so no request for records follows these.
        self.call("eraseMany", {}, lines(PEOPLE[-2:]), NDJSON)
        erased = self.call("erase", {"subject": "leaver"})
        self.call("erasureProgress", {"token": erased.json().get("token", "none")})

    # ---- guesses
    def kind(self, collection, field):
        return kind_of(self.collections[collection]["fields"][field])

    def values(self, collection, field):
        if field == "subject" or self.kind(collection, field) in REFERENCES:
            return self.people
        kind = self.kind(collection, field)
        return [*self.guesses.get((collection, field), ()), *(ordinary_value(kind, field, each) for each in BYSTANDERS), *BOUNDARIES.get(kind, ())]

    def person(self):
        return self.chance.choice(self.chance.choice((VICTIMS, self.people)))

    def key(self, collection, person):
        return self.chance.choice((f"{person}-1", f"{person}-1", f"{person}-other")) if collection in KEYED else ""

    def fields(self, collection, person):
        """Mostly a guess at this person's values. A stored reference names only people whose pseudonyms both worlds share."""
        names = [name for name in self.collections[collection]["fields"] if self.kind(collection, name) != "file"]
        out = {}
        for name in self.chance.sample(names, self.chance.randint(1, 2)):
            kind = self.kind(collection, name)
            if kind in REFERENCES:
                out[name] = self.chance.choice(BYSTANDERS[:3])
            else:
                guess = ordinary_value(kind, name, person) if person in PEOPLE else None
                is_own = guess in self.guesses.get((collection, name), ()) and self.chance.random() < 0.6
                out[name] = guess if is_own else self.chance.choice(self.values(collection, name))
        return out

    def pages(self, send):
        """`send(cursor)` requests one page."""
        cursor = None
        for _ in range(PAGES_MAX):
            answer = send(cursor)
            page = answer.json() if answer.status == 200 else {}
            # A legal hold's id works like a subject's.
            self.people += [each["subject"] for each in page.get("records", ()) if each.get("subject", "ana") not in self.people][:1]
            if not (cursor := page.get("next")):
                return

    # ---- flows
    def read(self, flow, person):
        answer = self.call("disclose", {"flow": flow, "subject": person})
        if "ETag" in answer.headers:
            self.etags["profile", person, ""] = answer.headers["ETag"]

    def read_batch(self, flow):
        self.call("discloseBatch", {"flow": flow}, lines(self.chance.sample(self.people, len(self.people))), NDJSON)
        if "links" in self.flows[flow]:
            self.follow_links(self.call("discloseBatch", {"flow": flow}, lines(PEOPLE), NDJSON, {"links": "true"}).lines())

    def follow_links(self, results):
        for link in (link for each in results for link in each.get("links", {}).values()):
            self.call("downloadNamedFile", {"token": link["path"].split("/")[3], "name": "any.txt"})

    def read_records(self, flow, collection, person):
        place = {"flow": flow, "subject": person, "collection": collection, "key": self.key(collection, person)}
        if collection in KEYED:
            bound = self.chance.choice(({}, {}, {"after": f"{person}-2"}, {"since": "2000-01-01T00:00:00Z"}))
            self.pages(lambda cursor: self.call("discloseRecords", place, query={"newest": 1, **bound, **({"cursor": cursor} if cursor else {})}))
            answer = self.call("discloseRecord", place)
            if "ETag" in answer.headers:
                self.etags[collection, person, place["key"]] = answer.headers["ETag"]
        for field in (name for name, kind in FIELDS.get(collection, {}).items() if kind == "file"):
            part = "Record" if collection in KEYED else ""
            self.call(f"download{part}File", {**place, "field": field}, headers=self.chance.choice(({}, {"Range": "bytes=12-"})))
            link = self.call(f"link{part}File", {**place, "field": field})
            if link.status < 300:
                self.call("downloadLinkedFile", {"token": link.json()["path"].split("/")[3]})

    def find(self, flow, value):
        self.call("find", {"flow": flow}, json.dumps({"profile.email": value}), JSON)

    def ask_index(self, operation, flow, index):
        collection, name = index.split(".")
        declared = self.collections[collection]["indexes"][name]
        terms = declared.get("by", ())
        body = {"index": index, "where": {term: self.chance.choice(self.values(collection, term)) for term in terms}}
        if terms and self.chance.random() < 0.2:
            body["where"][terms[0]] = self.chance.sample(self.values(collection, terms[0]), 3)
        for field in declared.get("words", declared.get("prefixes", ())):
            body["search"] = self.chance.choice(self.values(collection, field))[:self.chance.choice((2, 99, 99))]
        if terms and "sort" in declared:  # Without `ranges`, this must be refused.
            body["where"] = {terms[0]: ordinary_value("text", terms[0], PLAIN)}
            body["range"] = {self.chance.choice(("gt", "gte", "lt", "lte")): ordinary_value("integer", declared["sort"], PLAIN)}
        if operation == "count":
            self.call("count", {"flow": flow}, json.dumps(body), JSON)
            return
        body["limit"] = self.chance.choice((1, 2, 200))
        self.pages(lambda cursor: self.call("query", {"flow": flow}, json.dumps({**body, "cursor": cursor}), JSON))
        if "links" in self.flows[flow]:
            self.follow_links(self.call("query", {"flow": flow}, json.dumps({**body, "links": True}), JSON).json().get("records", ()))

    def read_notices(self):
        answer = self.call("notices", {})
        notices = answer.json()["notices"] if answer.status == 200 else ()
        self.call("reportOutcome", {}, json.dumps({"outcome": "incomplete", "notices": [notices[0]["notice"] if notices else 0]}), JSON)
        self.call("acknowledgeNotices", {"notice": notices[0]["notice"] if notices else 0})

    # ---- collections
    def list_subjects(self, collection):
        place, limit = {"collection": collection}, self.chance.choice((2, 100))
        self.pages(lambda cursor: self.call("listSubjects", place, query={"limit": limit, **({"cursor": cursor} if cursor else {})}))
        self.call("listSubjects", place, query={"with": "records"})
        self.call("registerSubjects", place, json.dumps(dict.fromkeys(PEOPLE)), JSON)
        self.call("listUnfit", place)

    def follow(self, collection):
        """The write in between makes the second request return at once."""
        place, headers = {"collection": collection}, {"Accept": "application/json"}
        if collection not in self.cursors:
            first = self.call("followChanges", place, headers=headers)
            if first.status != 200:
                return
            self.cursors[collection] = first.json()["next"]
        self.written += 1
        field = next(name for name, kind in {**FIELDS, OWN: OWN_FIELDS}[collection].items()
                     if kind == "text" and name in self.collections[collection]["fields"])
        written = self.call("putKeyedRecord" if collection in KEYED else "putRecord", {**place, "subject": NEWCOMER, "key": "feed"},
                            json.dumps({field: f"change {self.written}"}), JSON)
        assert written.status < 300, written.body
        self.cursors[collection] = self.call("followChanges", place, headers=headers, query={"cursor": self.cursors[collection]}).json()["next"]

    def send_import(self, collection):
        people = self.chance.sample(self.people, 3)
        rows = [{"subject": each, **({KEY: self.key(collection, each)} if collection in KEYED else {}), **self.fields(collection, each)}
                for each in people]
        self.call(self.chance.choice(("importRecords", "mergeRecords")), {"collection": collection}, lines(rows), NDJSON)

    def write(self, collection):
        chance, person = self.chance, self.person()
        key, fields = self.key(collection, person), self.fields(collection, person)
        place = {"collection": collection, "subject": person, "key": key}
        etag = self.etags.get((collection, person, key), f'"{chance.randint(1, 9)}"')
        condition = chance.choice(({}, {}, {"If-Match": etag}, {"If-Match": "*"}, {"If-None-Match": "*"}))
        files = [name for name in self.collections[collection]["fields"] if self.kind(collection, name) == "file"]
        if chance.random() < 0.35:
            return self.write_list(place, fields)
        if files and chance.random() < 0.15:
            part, place = "Record" if key else "", {**place, "field": files[0]}
            self.call(f"create{part}Upload", place, None, {"Tus-Resumable": "1.0.0", "Upload-Length": "3", **condition})
            return self.call(f"upload{part}File", place, "new", {"Content-Type": "text/plain", **condition})
        operation = chance.choice(("appendRecord", "putKeyedRecord", "mergeAppendedRecord", "mergeAppendedRecord", "removeAppendedRecord")
                                  if key else ("putRecord", "mergeRecord", "mergeRecord"))
        answer = self.call(operation, place, None if operation == "removeAppendedRecord" else json.dumps(fields), {**JSON, **condition})
        if "ETag" in answer.headers:
            self.etags[collection, person, key] = answer.headers["ETag"]

    def write_child(self, person):
        for key in (f"{person}-1", f"{person}-other", "parent"):
            for subject in (person, "ana"):
                self.call("putKeyedRecord", {"collection": CHILDREN, "subject": subject, "key": key}, json.dumps({"target": key}), JSON)

    def write_list(self, place, fields):
        """A last write that fails undoes the others, so that the party can probe without destroying what it looks for."""
        collection, chance = place["collection"], self.chance
        record = {"collection": collection, **({"key": place["key"]} if place["key"] else {})}
        writes = [{"op": "merge", **record, "fields": fields}]
        for field in self.collections[collection]["fields"]:
            if self.kind(collection, field) == "integer" and chance.random() < 0.7:
                writes = [{"op": "increment", **record, "fields": {field: chance.choice((1, -1, 10**9, -10**9))}}]
        references = [field for field in self.collections[collection]["fields"] if self.kind(collection, field) in REFERENCES]
        if chance.random() < 0.6:
            if references:
                writes.append({"op": "merge", **record, "fields": {chance.choice(references): chance.choice(self.people)}})
            writes.append({"op": "put", **record, "fields": fields, "if_none_match": "*"})
        self.call("writeRecords", place, json.dumps({"writes": writes}), JSON)

    def write_many(self):
        chance, writes = self.chance, []
        for collection in chance.choices(sorted(self.collections.keys() - {CHILDREN}), k=40):
            person, op = self.person(), chance.choice(("create", "put", "merge", "merge", "remove"))
            key = self.key(collection, person)
            condition = chance.choice(({}, {}, {"if_match": self.etags.get((collection, person, key), "*")}, {"if_none_match": "*"}))
            writes.append({"subject": person, "op": op, "collection": collection, **({"key": key} if key else {}), **condition,
                           **({} if op == "remove" else {"fields": self.fields(collection, person)})})
        self.call("writeMany", {}, lines(writes), NDJSON)

    # ---- staff
    def name_accounts(self):
        for person in PEOPLE:
            self.call("askTicket", {}, json.dumps({"flow": WORKLOAD, "purpose": "spam", "engineer": "employee 1", "account": person}), JSON)
        report = {}
        for holders in (PEOPLE, (), ()):  # The last report confirms the revocations, which are then logged.
            report = self.call("reportRights", {}, rights_report(holders, report.get("round", "")), JSON | PROTOCOL).json()

    # ---- people's rights
    def act_for(self, person):
        place = {"subject": person, "use": USE}
        for operation in ("exportSubject", "exportArchive", "linkSubject", "showChoices"):
            self.call(operation, place)
        if self.chance.random() < 0.5:
            self.call("restrict", place)
            self.call("unrestrict", place)
        else:
            self.call("choose", place, '{"choice": "objected"}', JSON)
            self.call("objectMany", place, lines([person]), NDJSON)
            self.call("withdrawChoice", place)
