"""Markers that a confined workload spells in its output, blocked attempts and byte counts, and who may receive them."""
import json

from workload_api import JSON, SERVICE, Gateway, Release, approve

from .world import COLLECTED, LOG_READER, OVERSEER, PARTIES, PREFIX, TRUSTEE, WORKLOAD, WORKLOAD_PARTY, spellings

#: The caller with the gateway's certificate and proof.
GATEWAY = "gateway"
#: No other operation may return these markers, to anybody.
CARRIERS = {"workloadActivity", "privatePart", "privateBundle", "readWorkloadOutput"}


class Activity:
    def __init__(self, search):
        """Releases and starts the workload, and plants the markers."""
        self.search, self.sightings, chance = search, set(), search.world.chance
        self.markers = {name: chance.randrange(9 * 10**11, 10**12) for name in ("count", "reserved", "sent", "received", "output size")}
        self.markers.update({name: f"{PREFIX}{chance.getrandbits(64):016x}" for name in ("attempt", "output")})
        self.spellings = {name: spellings(str(value)) for name, value in self.markers.items()}
        release = approve(search.server, workload=WORKLOAD, objects=[SERVICE])
        # The search stops the first instance, so another one serves the reads.
        self.gateway, serving = (Gateway(search.server, machine, WORKLOAD, WORKLOAD_PARTY) for machine in ("machine-1", "serving"))
        serving.start(release)
        serving.serve_reads(lambda: self.markers["output"])
        wanted = json.dumps({"flow": WORKLOAD, "purpose": "errors", "engineer": "employee 1"})
        ticket = str(search.must(LOG_READER, "POST", "/v1/tickets", wanted, JSON).json()["ticket"])
        search.order("ticket", "approve", ticket, signer=OVERSEER)
        first = self.gateway.start(release).json()["receipt"]
        assert self.gateway.connect(self.markers["reserved"]).status == 201
        totals = {"sent": self.markers["sent"], "received": self.markers["received"]}
        assert self.gateway.report({f"dns {self.markers['attempt']}.example": self.markers["count"]}, mail=totals).status == 201
        read = json.dumps({"digest": "0" * 64, "size_bytes": self.markers["output size"]})
        last = search.must(TRUSTEE, "POST", f"/v1/workloads/{WORKLOAD}/log-reads", read, JSON).json()["receipt"]
        self.entries = range(first, last + 1)
        search.known.update({
            "instance": first,
            "spare release": Release(search.server, 2, workload=WORKLOAD, objects=[SERVICE]).submission(),
            "release": release.hash,
            "log ticket": ticket,
            "state": json.dumps(self.gateway.state()),
            "start": json.dumps({"version": 1, "hash": release.hash, "images": [release.containers[0]["image"][7:]],
                                 "machine": self.gateway.machine, "mirror": None})})

    def open_staff_ticket(self):
        """The mirror and the auditors then get the account's id."""
        wanted = {"flow": WORKLOAD, "purpose": "spam", "engineer": "employee 1", "account": self.search.world.id("plain")}
        ticket = self.search.must(LOG_READER, "POST", "/v1/tickets", json.dumps(wanted), JSON).json()["ticket"]
        self.search.order("ticket", "approve", str(ticket), signer=OVERSEER)

    def note(self, party, received):
        found = (name for name, spelled in self.spellings.items() if any(each in received for each in spelled))
        self.sightings.update((party, name, self.search.operation, self.search.state) for name in found)

    def check(self, ask, report):
        for party, name, operation, state in self.sightings:
            sighting = f"{party} received the workload's {name} ({operation}; {state})"
            if operation not in CARRIERS or party not in (*PARTIES, GATEWAY):
                yield f"no channel: {sighting}"
            elif party != GATEWAY:  # The workload knows what it spelled.
                if not ask(f"can {party} learn {COLLECTED} as clear")["answer"]:
                    yield f"ask: not predicted for {party}: {sighting}"
                if not any(each.get("party", {}).get("name") == party and COLLECTED in str(each["carries"]) for each in report["channels"]):
                    yield f"report: does not show that {sighting}"
                if state == "suspended":
                    yield f"suspension: {sighting}"
        for name in self.markers.keys() - {name for party, name, _, _ in self.sightings if party == (LOG_READER if name == "output" else OVERSEER)}:
            yield f"coverage: the workload's {name} did not reach the party that may see it"
        if all(ask(f"can {party} learn {COLLECTED}")["answer"] for party in ("app-us", "bytedance")):
            yield "coverage: `ask` predicts the workload's data for every recipient, so no leak could be found"
