"""What an app asks behind its login form: a person found by an e-mail address, one field changed, the newest of many
rows. The first two beside PostgreSQL, which holds the same columns encrypted, with an index on a keyed hash."""
from typing import Any

from machine import scaled
from ours import WRITER

NEEDS = ("postgresql-15", "postgresql-15-pgaudit")
LAST_FIELD = "      id-number: {type: text, category: user.government_id}\n"
FIND_FLOW = """flows:
  login:
    to: app-us
    use: essential.service
    gives: {profile: {email: token, birthdate: year, zip: first 3, language: clear}}
    finds: profile.email
"""
MANY, FEW, NEWEST = scaled(50_000), 100, 20
IN_HEAD = 7  # A large import leaves the head empty, so these rows follow in a second one.


def with_lookup(agreement: str) -> str:
    return agreement.replace(LAST_FIELD, LAST_FIELD + "    find-by: {email: email}\n").replace("flows:\n", FIND_FLOW)


def write_views(path: Any, subject: str, keys: range) -> None:
    with open(path, "w") as out:
        out.write("subject,event,video,watched,at\n")
        for i in keys:
            out.write(f"{subject},{i},v{i * 31 % 5000},{i % 300},2026-{1 + i % 9:02}-{1 + i % 28:02}T{i % 24:02}:00:00Z\n")


def measure(bench: Any) -> None:
    postgres = bench.postgres()
    postgres.make_findable()
    ours = bench.another("app", bench.small().subjects, with_lookup)
    for subject, count in (("many", MANY), ("few", FEW)):
        path = ours.folder / "views.csv"
        for keys in (range(count - IN_HEAD), range(count - IN_HEAD, count)):
            write_views(path, subject, keys)
            ours.take("views", path)
    people = ("--range", "0", str(ours.subjects - 1))

    def asked(method: str, path: str, media: str, body: str, seconds: float) -> Any:
        ours.serial += 10**9  # no change is like one before
        return ours.load(ours.holdfast.url, path, bench.connections, "--method", method, "--type", media, "--body", body, *people,
                         "--serial", str(ours.serial), "--seconds", str(seconds), profile=WRITER)

    def find(seconds: float) -> Any:
        return asked("POST", "/v1/flows/login/find", "application/json", '{"profile.email":"Person{i}@example.org"}', seconds)

    def patch(seconds: float) -> Any:
        return asked("PATCH", "/v1/collections/profile/subjects/p{i}", "application/merge-patch+json", '{"zip":"{n}"}', seconds)

    def newest(subject: str) -> Any:
        path = f"/v1/flows/history/subjects/{subject}/records/views?newest={NEWEST}"
        return ours.load(ours.holdfast.url, path, 1, "--seconds", str(bench.seconds), profile=WRITER)

    found, looked_up, patched, updated, of_many, of_few = [], [], [], [], [], []
    for work in (find, patch):
        work(1)
    for _ in bench.rounds("found by e-mail, one field, newest rows"):
        found.append(find(bench.seconds)["rps"])
        looked_up.append(postgres.find(bench.connections, bench.seconds))
        patched.append(patch(bench.seconds)["rps"])
        updated.append(postgres.patch(bench.connections, bench.seconds))
        of_many.append(newest("many")["p50_us"])
        of_few.append(newest("few")["p50_us"])
    row = bench.table.row
    row("find", f"person found by e-mail and read, {bench.connections} connections", "requests/s", found,
        "PostgreSQL 15 with the same columns encrypted and an index on a keyed hash", looked_up, reach=2, stretch=3)
    row("patch", f"one field changed, durable, {bench.connections} connections", "changes/s", patched,
        "the same PostgreSQL", updated, reach=2, stretch=3)
    row("newest", f"newest {NEWEST} of a person's {MANY:,} rows, one client, p50", "µs", of_many, f"newest {NEWEST} of {FEW}",
        of_few, reach=1.5, stretch=1.1, less=True)
    ours.stop()
