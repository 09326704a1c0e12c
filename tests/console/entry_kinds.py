#!/usr/bin/env python3
"""Checks the console's tables of entry kinds against src/evidence/formats/entry.h and entry.cc. With --write, generates them."""
from __future__ import annotations

import json
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
HEADER = ROOT / "src/evidence/formats/entry.h"
SOURCE = ROOT / "src/evidence/formats/entry.cc"
TABLES = ROOT / "console/src/log/kinds.ts"

MEMBERS_FUNCTION = re.compile(r"template <class Json, class E, (\S+) T>\s*void members\([^)]*\) \{\n(.*?)^\}", re.M | re.S)
MEMBER = re.compile(r'\bjson(?:\.\w+)?\("(\w+)", event\.(\w+)')
TEMPLATE = """\
// Generated from src/evidence/formats/entry.h and entry.cc by tests/console/entry_kinds.py --write. Do not edit.

// prettier-ignore
export const KINDS = [
{kinds}] as const;
export type Kind = (typeof KINDS)[number];

/** The members of each kind, beside the four that every entry has. A question mark follows an optional one. */
// prettier-ignore
export const MEMBERS: Record<Kind, string> = {{
{members}}};

/** The members that a split entry of each kind has in its private part. */
// prettier-ignore
export const PRIVATE_MEMBERS: ReadonlyMap<string, readonly string[]> = new Map([
{private_members}]);

/** The kinds that have private members although they name no subject. */
// prettier-ignore
export const ALWAYS_PRIVATE: readonly string[] = [
{always_private}];
"""


def find(pattern: str, text: str) -> str:
    found = re.search(pattern, text, re.M | re.S)
    if not found:
        raise ValueError(f"nothing in entry.h or entry.cc matches {pattern}")
    return found[1]


def structs_of(constraint: str, source: str) -> list[str]:
    """The structs that satisfy `Is<Struct>`, or a concept that joins such constraints with ||."""
    if single := re.fullmatch(r"Is<(?:T, )?(\w+)>", constraint):
        return [single[1]]
    terms = find(rf"concept {constraint.removesuffix('<T>')} =(.*?);", source).split("||")
    return [struct for term in terms for struct in structs_of(term.strip(), source)]


def members_of(struct: str, function: str, header: str) -> str:
    optional = re.findall(r"(?:std::optional<.*>|bool) (\w+)", find(rf"^struct {struct} \{{(.*?)^\}};", header))
    members = MEMBER.findall(function)
    if len(members) != function.count("event."):
        raise ValueError(f'members() of {struct} has a statement that is not of the form json("name", event.field)')
    names = [name + "?" * (field in optional) for name, field in members]
    return " ".join(names + ["private?", "salt?"] * ("json.commitment()" in function))


def lines(items: list[object]) -> str:
    return "".join(f"  {json.dumps(item)},\n" for item in items)


def generate(header: str, source: str) -> str:
    header, source = (re.sub(r"//.*", "", text) for text in (header, source))
    structs = re.findall(r"\w+", find(r"using EventKinds =\s*std::variant<(.*?)>;", header))
    kinds = dict(zip(structs, re.findall(r'"(.+?)"', find(r"kKinds = \{(.*?)\};", source)), strict=True))
    functions = {struct: body for constraint, body in MEMBERS_FUNCTION.findall(source) for struct in structs_of(constraint, source)}
    secrets = {kind: re.findall(r'json\.secret\("(\w+)"', functions[struct]) for struct, kind in kinds.items()}
    return TEMPLATE.format(
        kinds=lines(list(kinds.values())),
        members="".join(f'  "{kind}": "{members_of(struct, functions[struct], header)}",\n' for struct, kind in kinds.items()),
        private_members=lines([[kind, [*names, "salt"]] for kind, names in secrets.items() if names]),
        always_private=lines([kinds[struct] for struct in structs_of("AlwaysPrivate", source)]))


def main() -> int:
    tables = generate(HEADER.read_text(), SOURCE.read_text())
    if "--write" in sys.argv[1:]:
        TABLES.write_text(tables)
    elif TABLES.read_text() != tables:
        print(f"{TABLES.relative_to(ROOT)} is out of date; run tests/console/entry_kinds.py --write, then `npm run build` in console/")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
