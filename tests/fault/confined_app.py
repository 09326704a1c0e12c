"""A confined app for the handover's campaign. It appends each request's number to a file on a volume, and then acknowledges it."""
import contextlib
import http.client
import itertools

from snapshot_rig import Machine
from workload_rig import Image, Site

SCRIPT = b'#!/bin/sh\necho "$QUERY_STRING" >>/data/rows && printf "Content-Type: text/plain\\r\\n\\r\\nstored"\n'


class ConfinedApp:
    def __init__(self, old):
        image = Image({"www/cgi-bin/add": SCRIPT}).save(old.folder / "web.tar")
        old.preamble = Site.preamble
        Site.submit(old, image, settings="    volumes: {/data: data}\nvolumes: {data: files}\n")
        Site.approve(old)
        self.machines = [Machine(old, "old", ("--image", image)).says("web: up")]
        self.acknowledged = {}  # the machine that stored each number, in order

    def run(self, done):
        numbers = itertools.count()
        while not done.wait(0.03):
            for machine, number in zip(self.machines, numbers):
                # A gateway without contact keeps its clients waiting.
                connection = http.client.HTTPConnection(*machine.published(), timeout=1)
                with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
                    connection.request("GET", f"/cgi-bin/add?{number}")
                    if connection.getresponse().read() == b"stored":
                        self.acknowledged[str(number)] = machine

    def await_write(self):
        self.machines[-1].trustee.wait_for(lambda: self.machines[-1] in list(self.acknowledged.values()))

    def move_to(self, new):
        self.machines.append(Machine(new, "new", ()).says("port 'web' is open again"))
        self.await_write()

    def check(self):
        assert [machine for machine, _ in itertools.groupby(self.acknowledged.values())] == self.machines, "both machines served"
        lost = self.acknowledged.keys() - set((self.machines[-1].volumes / "data/rows").read_text().split())
        assert not lost, f"the workload acknowledged these writes, but the successor lacks them: {sorted(lost)}"
