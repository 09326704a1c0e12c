"""Checks what the parties received against `ask`, `check`, the report and each person's export."""
import json
import re

from holdfast import run

from . import linked
from .routes import JSON
from .world import CLEAR, GENERALISED, KEYS, OUTSIDER, OVERSEER, PARTIES

#: `check` shows at most 100 findings, and one prohibition can have several.
PROHIBITIONS_PER_CHECK = 10


def levels_of(form):
    """The levels at which a marker can be seen in a field of this form."""
    if form in ("token", "redacted", "aggregate"):
        return ()
    return (GENERALISED,) if form.startswith("first ") else (GENERALISED, CLEAR)


def name_of(collection, field):
    is_key = field == {**KEYS, **linked.KEYS}.get(collection, [None])[0]
    return f"{collection}.{field}" + (" (the record key)" if is_key else "")


def facts_in_report(report):
    """Yields (party, flow or channel, name, form)."""
    for flow in report["flows"]:
        party = flow["to"].removeprefix("subject via ")
        yield from ((party, flow["flow"], name_of(item["collection"], item["field"]), item["form"]) for item in flow["gives"] if flow["releases"])
    for each in report["disclosures"]:
        yield from ((each["party"]["name"], each["flow"] or each["channel"], item["name"], item["form"]) for item in each["learned"])
    for each in report["channels"]:
        yield from ((each.get("party", {}).get("name"), each["channel"], name, CLEAR) for name in each["carries"])


def facts_in_export(export):
    """Yields (party, flow or channel, name, form)."""
    for each in export["recipients"]:
        way = each["flow"] or each["channel"]
        yield from ((each["to"], way, name, CLEAR) for name in each.get("also", ()))
        for collection, fields in each["gives"].items():
            for field, form in fields.items():
                yield each["to"], way, name_of(collection, field), form
    for each in export["channels"]:
        yield from ((each.get("to"), each["channel"], name, CLEAR) for name in each["carries"])


def by_level(facts):
    return {(party, way, name, level) for party, way, name, form in facts for level in levels_of(form)}


class Views:
    def __init__(self, search):
        self.search, self.world, self.answers = search, search.world, {}
        self.sightings = [each for each in search.sightings if each.party in PARTIES]

    def check(self):
        for check in (self.check_ask, self.check_absolute_answers, self.check_prohibitions, self.check_report, self.check_exports, self.check_log):
            yield from check()

    def ask(self, question):
        """The route gives the command's answer without the cost of a process; `check_absolute_answers` compares the two."""
        if question not in self.answers:
            self.answers[question] = self.search.must(OVERSEER, "POST", "/v1/drafts/ask", json.dumps({"question": question}), JSON).json()
        return self.answers[question]

    def is_own_deposit(self, sighting):
        """True for what a sole depositor gets back. `ask` states that beside a No, and no prohibition applies."""
        if sighting.marker.kind == "field" and sighting.channel != "deposit-results":
            return False
        collections = [sighting.marker.collection] if sighting.marker.collection else self.world.collections
        return any(self.world.collections[name]["from"] == [sighting.party] for name in collections)

    def is_predicted(self, sighting, who):
        marker, by = sighting.marker, f" by {sighting.flow}" if sighting.flow and who == sighting.party else ""
        if not marker.category:
            ways = self.ask(f"what can {who} learn")["ways"]
            return any(way["to"] == sighting.party and item["name"] == marker.name for way in ways for item in way["carries"])
        answer = self.ask(f"can {who} learn {marker.category} as {sighting.level}{by}")
        return answer["answer"] or (self.is_own_deposit(sighting) and "A sole depositor can get back" in answer["sentence"])

    def check_ask(self):
        """Asks about the party and the very flow, so that another way to the same party cannot hide a gap."""
        for sighting in self.sightings:
            for who in (sighting.party, self.world.document["parties"][sighting.party]["country"]):
                if not self.is_predicted(sighting, who):
                    yield f"ask: not predicted for {who}: {sighting}"

    def check_absolute_answers(self):
        """The outsider receives no marker (`Search.check_states`). `ask` may call that "nothing" only if the log is private."""
        is_private = "auditors" in self.world.document
        category = "user.contact" if self.world.has_links else "user"  # A link can reach the outsider too, and files.py checks that.
        questions = {f"can GB learn {category}": f"No: nothing of {category} can reach GB, in any form."}
        if not self.world.has_links:
            questions[f"what can {OUTSIDER} learn"] = f"'{OUTSIDER}' can learn nothing."
        for question, absolute in questions.items():
            answer = json.loads(run("agreement", "ask", question, self.search.server.folder / "agreement-1.yaml", "--json", check=False).stdout)
            if not answer.items() <= self.ask(question).items():
                yield f"ask: {question}: the command and the route disagree"
            # The workload declares what it collects, and Holdfast cannot check that.
            sentence, reliance, _ = answer["sentence"].partition(" This rests on the operator's word")
            sentence = sentence.partition(" The absence of a second route")[0].partition(" This covers only the vault")[0]
            if answer["answer"] or (sentence == absolute) != is_private or bool(reliance) != ("workloads" in self.world.document):
                yield f"ask: {question}: {answer['sentence']}"

    def check_prohibitions(self):
        """Adds a prohibition of everything that a party received. `check` must find each of them broken."""
        wanted = sorted({(each.marker.category, each.party) for each in self.sightings if each.marker.category and not self.is_own_deposit(each)})
        for first in range(0, len(wanted), PROHIBITIONS_PER_CHECK):
            yield from self.check_broken(wanted[first:first + PROHIBITIONS_PER_CHECK])

    def check_broken(self, wanted):
        text, path = self.world.text() + "prohibitions:\n", self.search.server.folder / "prohibited.yaml"
        path.write_text(text + "".join(f"  - {{never: {category}, to: {{party: {party}}}}}\n" for category, party in wanted))
        findings = json.loads(run("agreement", "check", path, "--json", check=False).stdout).get("findings", [])
        broken = {int(line) for each in findings for line in re.findall(r"prohibition of '[^']+' (?:is )?on line (\d+)", json.dumps(each))}
        for line, (category, party) in enumerate(wanted, text.count("\n") + 1):
            if line not in broken:
                yield f"check: accepts a prohibition of {category} to {party}, which received it"

    def check_report(self):
        server = self.search.server
        report = json.loads(server.report("--json", *(("--dir", server.dir, "--as", OVERSEER) if "auditors" in self.world.document else ())))
        if self.search.activity:
            yield from self.search.activity.check(self.ask, report)
        yield from self.search.files.check_links(self.ask, report)
        facts = by_level(facts_in_report(report))
        standing = {each["channel"] for each in report["channels"]}
        totals = {(each["party"]["name"], reached["category"]) for each in report["recipients"] for reached in each["categories"]}
        for each in self.sightings:
            if (each.party, each.flow or each.channel, each.marker.name, each.level) not in facts:
                yield f"report: does not show that {each}"
            if each.channel not in standing and (each.party, each.marker.category) not in totals:
                yield f"report: the recipient's categories do not show that {each}"

    def check_exports(self):
        facts = {person: by_level(facts_in_export(export)) for person, export in self.search.exports.items()}
        for each in self.sightings:
            way = "count" if each.channel == "count" else each.flow or each.channel  # A count is not logged for each person.
            people = each.marker.people if each.flow else {each.marker.person}
            for person in people - ({"erased"} if each.flow == linked.HOLD_FLOW else set()):  # That export is older than the hold.
                if (each.party, way, each.marker.name, each.level) not in facts[person]:
                    yield f"export: that of '{person}' does not show that {each}"

    def check_log(self):
        """A pseudonym in the public log links a person's entries. It is there exactly if `ask` says so."""
        is_stated = any("names no auditors" in note for note in self.ask(f"what can {OUTSIDER} learn")["notes"])
        for person, export in self.search.exports.items():
            if person != "leaver" and any(export["pseudonym"].encode() in body for body in self.search.public_log) != is_stated:
                yield f"log: `ask` is wrong about whether the pseudonym of '{person}' is public"
