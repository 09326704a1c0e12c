"""What a seed chooses: the app's setup, and a list of events such as `kill:gateway@0.4`, which begins 0.4 s after the one before it."""
import dataclasses
import random

import mariadb_cluster

#: For each event, its weight and its variants.
EVENTS = {
    "sign-up": (4, [""]), "write": (3, [""]), "upload": (3, [""]), "rename": (3, [""]), "sign-in": (3, [""]),
    "scan": (2, [""]), "move": (2, [""]),
    "export": (3, ["app", "my-data"]), "restrict": (3, ["app", "my-data"]), "erase": (7, ["app", "my-data", "my-data"]),
    "release": (3, ["", "", "killed"]), "fail-release": (1.5, ["migration", "command"]), "go-back": (2.5, ["code", "data"]),
    "force-release": (1.5, ["", "migration", "command"]), "propose": (1.5, [""]),
    "amend": (2.5, ["field", "flow", "port", "tests", "staff"]), "suspend": (2.5, ["site-us", "site-us", "app-us", "mailer"]),
    "snapshot": (4, ["", "scan", "move"]), "test-snapshot": (0.6, [""]), "pass-minutes": (1.5, ["70", "130"]),
    "end-certificate": (2.5, ["server", "gateway", "watcher"]),
    "kill": (8, ["server", "server", "gateway", "gateway", "mirror", "mirror", "db", "web", "watcher"]), "fill-disk": (3, ["server", "machine"]),
    "lose-machine": (1.5, ["newest", "newest", "oldest"]), "lose-store": (0.8, ["log", "gap"]),
    "move-disk": (3, [""]), "pass-day": (1.5, [""]), "roll-back-disk": (1.5, [""]), "hand-over": (0.8, [""]), "vanish": (0.8, ["log", "gap"]),
    "ticket": (8, ["keep", "keep", "end", "expire", "snapshot", "snapshot", "stall"]), "promote": (3, [""]),
}
OVER_A_DAY = 25 * 60  # minutes


def minutes_of(name, variant):
    """How far the event moves the server's clock."""
    return int(variant) if name == "pass-minutes" else OVER_A_DAY if name == "pass-day" else 2 if (name, variant) == ("ticket", "stall") else 0


@dataclasses.dataclass
class Setup:
    file_system: str
    database: str  # how its volume is saved
    ids: str
    hook: str
    has_tests: bool  # The first agreement has `test-every`.
    has_staff: bool  # The first agreement has `staff`. The other lives adopt it in their first half.
    keep_hours: int  # Snapshots are thinned only after a day.

    @classmethod
    def of(cls, seed):
        """Any 32 seeds in a row have every combination, apart from `has_staff` and `keep_hours`."""
        is_btrfs, dumped = seed % 2 == 1, "mysql" if mariadb_cluster.IS_CHOSEN else "postgresql"
        return cls("btrfs" if is_btrfs else "ext4", "files" if is_btrfs and not seed & 8 else dumped,
                   "counter" if seed & 2 else "sequence", "url" if seed & 4 else "sql", bool(seed & 16), seed % 3 != 2, 72 if seed % 5 > 2 else 2)


@dataclasses.dataclass
class Event:
    name: str
    variant: str = ""
    delay: float = 0

    @classmethod
    def parse(cls, text):
        kind, _, delay = text.partition("@")
        name, _, variant = kind.partition(":")
        if name != "calm" and variant not in EVENTS.get(name, (0, []))[1]:
            raise ValueError(text)
        return cls(name, variant, float(delay or 0))

    @property
    def kind(self):
        return f"{self.name}:{self.variant}".rstrip(":")

    def __str__(self):
        return f"{self.kind}@{self.delay:g}".removesuffix("@0")


def choose_events(seed, count):
    """A `calm` is not counted, nor is the first adoption of `staff`. A `calm` lets all events end, and then checks every rule."""
    chance, events = random.Random(seed), []
    for name in chance.choices(list(EVENTS), [weight for weight, _ in EVENTS.values()], k=count):
        if events and chance.random() < 0.08:
            events.append(Event("calm"))
        # A life begins as far in the past as it lasts, and a new store refuses a clock that is three days behind its program.
        if name == "pass-day" and sum(each.name == name for each in events) == 2:
            continue
        events.append(Event(name, chance.choice(EVENTS[name][1]), round(min(chance.expovariate(1), 4), 1)))
    if not Setup.of(seed).has_staff:
        place = chance.randrange(len(events) // 2 + 1)
        events[place:place] = [Event("promote"), Event("amend", "staff", 2)]
    return events
