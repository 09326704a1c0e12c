import type { Entry } from "./entry";
import { MEMBERS } from "./kinds";
import { isWithheld, privateMembersOf } from "./private";

const COMMON = "agreement at kind party";

const SHAPES = new Map(
  Object.entries(MEMBERS).map(([kind, own]) => {
    const names = `${COMMON} ${own}`.trim().split(" ");
    return [kind, { allowed: new Set(names.map((name) => name.replace("?", ""))), required: names.filter((name) => !name.endsWith("?")) }];
  }),
);

/** True if the entry has every member that its kind requires, and none that its kind lacks. The values are not examined. */
export function hasMembersOfKind(entry: Entry): boolean {
  const shape = SHAPES.get(entry.kind);
  return (
    shape !== undefined &&
    Object.keys(entry).every((name) => shape.allowed.has(name)) &&
    shape.required.every((name) => name in entry || (isWithheld(entry) && privateMembersOf(entry).includes(name)))
  );
}
