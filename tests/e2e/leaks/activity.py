"""Markers that a confined workload spells in its blocked attempts and byte counts, and who may receive them."""
import json

from workload_api import Gateway, Release, approve

from .world import COLLECTED, OVERSEER, PARTIES, PREFIX, TRUSTEE, WORKLOAD, WORKLOAD_PARTY, spellings

#: The caller with the gateway's certificate and proof.
GATEWAY = "gateway"
#: No other operation may return these markers, to anybody.
CARRIERS = {"workloadActivity", "privatePart", "privateBundle"}


class Activity:
    def __init__(self, search):
        """Releases and starts the workload, and plants the markers."""
        self.search, self.sightings, chance = search, set(), search.world.chance
        self.markers = {name: chance.randrange(9 * 10**11, 10**12) for name in ("count", "reserved", "sent", "received", "output size")}
        self.markers["attempt"] = f"{PREFIX}{chance.getrandbits(64):016x}"
        self.spellings = {name: spellings(str(value)) for name, value in self.markers.items()}
        release, self.gateway = approve(search.server, workload=WORKLOAD), Gateway(search.server, workload=WORKLOAD, party=WORKLOAD_PARTY)
        first = self.gateway.start(release).json()["receipt"]
        assert self.gateway.connect(self.markers["reserved"]).status == 201
        totals = {"sent_bytes": self.markers["sent"], "received_bytes": self.markers["received"]}
        assert self.gateway.report({f"dns {self.markers['attempt']}.example": self.markers["count"]}, mail=totals).status == 201
        read = json.dumps({"digest": "0" * 64, "size_bytes": self.markers["output size"]})
        last = search.must(TRUSTEE, "POST", f"/v1/workloads/{WORKLOAD}/log-reads", read, {"Content-Type": "application/json"}).json()["receipt"]
        self.entries = range(first, last + 1)
        search.known.update({
            "instance": first,
            "spare release": Release(search.server, 2, workload=WORKLOAD).file.read_bytes(),
            "start": json.dumps({"version": 1, "hash": release.hash, "images": [release.containers[0]["image"]], "machine": self.gateway.machine})})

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
        for name in self.markers.keys() - {name for party, name, _, _ in self.sightings if party == OVERSEER}:
            yield f"coverage: the auditor did not see the workload's {name}"
        if all(ask(f"can {party} learn {COLLECTED}")["answer"] for party in ("app-us", "bytedance")):
            yield "coverage: `ask` predicts the workload's data for every recipient, so no leak could be found"
