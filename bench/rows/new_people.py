"""The CPU time of importing new people into an empty store, command and server together. NEW_PEOPLE sets the larger size."""
import pathlib
import resource
import shutil
from collections.abc import Callable
from typing import Any

from machine import cpu_seconds, scaled, wait_until_idle
from rows.app import LAST_FIELD

NEEDS = ()
PEOPLE = scaled(100_000, "NEW_PEOPLE")
PHONE = "      phone: {type: text, category: user.contact.phone_number}\n"
LOOKUPS = "    find-by: {email: {as: email, unique: true}, phone: {as: phone, country: US, unique: true}}\n"


def with_phone(agreement: str) -> str:
    return agreement.replace(LAST_FIELD, LAST_FIELD + PHONE)


def with_lookups(agreement: str) -> str:
    return agreement.replace(LAST_FIELD, LAST_FIELD + PHONE + LOOKUPS)


def write_people(path: pathlib.Path, count: int) -> None:
    """The numbers are written in the three ways that an app's table usually mixes."""
    forms = ("+1{}{}{:04}", "({}) {}-{:04}", "{}-{}-{:04}")
    with open(path, "w") as out:
        out.write("subject,name,email,phone,zip,birthdate\n")
        for i in range(count):
            phone = forms[i % 3].format(415 + i // 7_000_000, 200 + i // 10_000 % 700, i % 10_000)
            out.write(f"n{i},Name {i},Person{i}@example.org,{phone},{10000 + i % 80000},{1950 + i % 50}-04-01\n")


def import_cpu_us(bench: Any, people: int, edit: Callable[[str], str]) -> float:
    """For each person. It includes the compactions that the import leaves behind."""
    ours, path = bench.another("new-people", 0, edit), bench.folder / "people.csv"
    write_people(path, people)

    def spent() -> float:
        commands = resource.getrusage(resource.RUSAGE_CHILDREN)
        return float(commands.ru_utime + commands.ru_stime + cpu_seconds(ours.pid))

    before = spent()
    ours.take("profile", path)
    wait_until_idle(ours.pid)
    seconds = spent() - before
    ours.stop()
    shutil.rmtree(ours.folder)
    path.unlink()
    return seconds * 1e6 / people


def measure(bench: Any) -> None:
    few, many, plain = [], [], []
    for _ in bench.rounds(f"import of {PEOPLE:,} new people"):
        few.append(import_cpu_us(bench, PEOPLE // 10, with_lookups))
        many.append(import_cpu_us(bench, PEOPLE, with_lookups))
        plain.append(import_cpu_us(bench, PEOPLE, with_phone))
    row = bench.table.row
    row("new_people_lookups", f"import of {PEOPLE:,} new people with two unique lookups, CPU time for each", "µs", many,
        f"of {PEOPLE // 10:,} people", few, reach=1.2, less=True)
    row("new_people", "the same import without lookups", "µs", plain, less=True)
