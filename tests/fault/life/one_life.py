"""Plays one life: each event on a thread of its own, while a crowd of people keeps using the site."""
import collections
import itertools
import queue
import random
import re
import threading
import time
import traceback

from administrator import Administrator
from inspection import Inspection
from installation import Clock, Installation, log
from model import Model, Violation
from operations import Operations, lanes_of
from people import People
from schedule import Setup, minutes_of
from staff import Staff

CROWD = {("sign-up",): 4, ("write",): 8, ("upload",): 6, ("scan",): 4, ("move",): 4, ("rename",): 3, ("export", "app"): 1,
         ("export", "my-data"): 1, ("erase", "app"): 0.5, ("erase", "my-data"): 1}


class Life:
    def __init__(self, folder, images, seed, events, patience, has_crowd):
        self.seed, self.events, self.has_crowd, self.model = seed, events, has_crowd, Model()
        self.last_event = 0
        clock = Clock(folder, sum(minutes_of(each.name, each.variant) for each in events))
        self.site = Installation(folder, images, Setup.of(seed), clock, self.note_gateway_line)
        self.people = People(self.site, self.model)
        self.administrator = Administrator(self.site, patience, self.people.have_kept_their_ids)
        self.operations = Operations(self.site, self.model, self.administrator, random.Random(seed))
        self.staff = Staff(self.site, self.model, self.people, self.operations)
        self.inspection = Inspection(self.site, self.model, self.people, self.operations, self.staff)
        self.outcomes, self.counts, self.running, self.crowd, self.is_calm = queue.Queue(), collections.Counter(), [], [], threading.Event()

    def note_gateway_line(self, line):
        if "[workload.snapshot.differs]" in line:
            self.outcomes.put(str(Violation(4, line)))
        if ran := re.match(r"(starting site|rehearsing) version (\d+)", line):
            self.spawn(self.model.check_run, self.operations.codes[int(ran[2])], ran[1] == "rehearsing")
        if saved := re.match(r"saved snapshot (\d+)", line):
            # It may have begun before the clock's last step.
            offset = next(offset for since, offset in reversed(self.site.clock.steps) if since < time.time() - 60)
            self.model.snapshots[int(saved[1])] = time.time() + offset

    def spawn(self, work, *arguments):
        def guarded():
            try:
                work(*arguments)
            except Violation as violation:
                self.outcomes.put(str(violation))
            except Exception:
                self.outcomes.put(traceback.format_exc())

        thread = threading.Thread(target=guarded, daemon=True)
        thread.start()
        return thread

    def run(self):
        """Returns the first failure, or None."""
        with self.site:
            self.spawn(self.play)
            failure = self.outcomes.get()
            log(f"THE END: {failure or 'all rules hold'}")
            return failure

    def begin(self):
        until = self.administrator.until
        self.site.install()
        until("the first start", lambda: self.site.call("GET", "/v1/status").status)
        self.site.trustee.adopt()
        if self.site.setup.has_staff:
            self.model.rights.note_adoption(0, 0)
        self.operations.release()
        self.site.start_watcher()
        self.site.start_first_gateway()
        until("the site", self.inspection.serves)
        for _ in range(4):
            assert self.people.sign_up()
            assert all(self.people.in_app(self.people.all[-1], action) for action in ("write", "upload", "scan", "move", "scan"))
        until("the mirror", self.inspection.is_mirror_current)
        self.operations.snapshot()

    def play(self):
        self.begin()
        self.spawn(self.staff.keep_looking)
        for number, event in enumerate(self.events):
            chance = random.Random(f"{self.seed}/{number}")
            if event.name == "calm":
                self.calm()
                continue
            if self.has_crowd and not self.crowd:
                self.is_calm.clear()
                self.last_event = time.time()
                self.crowd = [self.spawn(work, random.Random(chance.random())) for work in (self.keep_acting, self.keep_looking)]
            for other, thread in self.running:
                if lanes_of(other) & lanes_of(event):
                    thread.join()
            time.sleep(event.delay)
            self.running.append((event, self.spawn(self.happen, event, chance)))
        self.calm()
        self.outcomes.put(None)

    def happen(self, event, chance):
        log(f"{event.kind} begins")
        self.last_event = time.time()
        variant = [event.variant] if event.variant else []
        if event.name == "snapshot" and variant:
            self.take_busy_snapshot(event.variant)
        elif event.name == "roll-back-disk":
            self.operations.roll_back_disk(chance.choice([lambda: self.erase_somebody(chance), self.admit_somebody]))
        elif event.name in ("ticket", "promote"):
            getattr(self.staff, event.name)(*variant)
        elif operation := getattr(self.operations, event.name.replace("-", "_"), None):
            operation(*variant)
        elif event.name == "sign-up" and not self.has_crowd:
            # A confirmation would erase the earlier owner of the id, so a scripted sign-up must not race with it.
            self.administrator.postponed = ("missing-people",)
            self.administrator.until("somebody's sign-up", self.people.sign_up)
            self.administrator.postponed = ()
        else:
            self.administrator.until(f"somebody's {event.kind}", lambda: self.people.act(chance, event.name, *variant))
        log(f"{event.kind} has ended")
        self.last_event = time.time()
        self.administrator.last_fault = max(self.administrator.last_fault, time.time())
        self.counts[event.kind] += 1

    def take_busy_snapshot(self, action):
        """Everybody scans, or moves their scans, until the snapshot is saved."""
        def keep_acting():
            for person in itertools.cycle(self.people.all):
                if done.wait(0.02 if time.time() < began + 30 else 1):
                    return
                with person.lock:
                    if person.is_active:
                        self.people.in_app(person, action)

        done, began = threading.Event(), time.time()
        thread = self.spawn(keep_acting)
        try:
            self.operations.snapshot()
        finally:
            done.set()
            thread.join()

    def erase_somebody(self, chance):
        """Returns once an erasure that began meanwhile has ended."""
        def receipts():
            return [each for each in self.people.all if each.receipt and each.erasure.sent > began]

        began = time.time()
        self.administrator.until("somebody's erasure", lambda: receipts() or self.people.act(chance, "erase", "my-data"))
        self.administrator.until("the end of that erasure", lambda: any(map(self.people.read_receipt, receipts())))

    def admit_somebody(self):
        """Returns once the vault has a person who has signed up meanwhile."""
        self.administrator.until("a sign-up", self.people.sign_up)
        person = self.people.all[-1]
        self.administrator.until("the newcomer in the vault", lambda: self.people.read_flow(person).status in (200, 403) or not person.is_active)

    def rest(self, chance):
        """The crowd is busiest just after an event, so that a long wait on a slow machine costs little. True once it is to stop."""
        return self.is_calm.wait(chance.uniform(0, min(0.8 + (time.time() - self.last_event) / 2, 5)))

    def keep_acting(self, chance):
        while not self.rest(chance):
            self.counts["actions of the crowd"] += self.people.act(chance, *chance.choices(list(CROWD), CROWD.values())[0])

    def keep_looking(self, chance):
        while not self.rest(chance):
            erased = [each for each in self.people.all if not each.is_active]
            self.people.look_at(chance.choice(erased if erased and chance.random() < 0.5 else self.people.all))

    def calm(self):
        while self.running:
            self.running.pop()[1].join()
        self.administrator.until("the site", self.inspection.serves)
        self.is_calm.set()
        while self.crowd:
            self.crowd.pop().join()
        log("calm begins")
        self.inspection.run()
        log("calm has ended")
