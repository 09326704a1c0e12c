// What a release changes in its public statement. src/workload/client/release_changes.h has the same rules.
import { diffArrays } from "diff";

import type { Change } from "./cluster-statement";
import { type Container, contentOf } from "./container-settings";

export interface Predicate {
  containers?: Container[];
  volumes?: { name: string }[];
}

const isObject = (value: unknown): value is object => typeof value === "object" && value !== null && !Array.isArray(value);

function compareFields(object: string, field: string, before: unknown, after: unknown): Change[] {
  if (!isObject(before) || !isObject(after))
    return JSON.stringify(before) === JSON.stringify(after) ? [] : [{ object, change: "changed", field, before, after }];
  const was = new Map(Object.entries(before));
  const now = new Map(Object.entries(after));
  return [...new Set([...now.keys(), ...was.keys()])].flatMap((key) =>
    compareFields(object, field ? `${field}.${key}` : key, was.get(key), now.get(key)),
  );
}

/** One change for each run of lines that differ. */
function compareLines(object: string, path: string, before: string, after: string): Change[] {
  const [was, now] = [before, after].map((text) => (text ? text.split(/(?<=\n)/) : [])) as [string[], string[]];
  // The search is quadratic. Beyond this distance, the whole file counts as changed.
  const parts = diffArrays(was, now, { maxEditLength: 1000 });
  if (!parts) return [{ object, change: "changed", field: `files.${path}`, before, after }];
  const out: Change[] = [];
  let line = 1;
  let isInRun = false;
  for (const { value, added, removed } of parts) {
    if (!isInRun && (added || removed)) out.push({ object, change: "changed", field: `files.${path}:${line}` });
    isInRun = added || removed;
    if (isInRun) out.at(-1)![added ? "after" : "before"] = value.join("");
    if (!removed) line += value.length;
  }
  return out;
}

/** The containers and volumes by their objects' names, without the files' content. */
function objectsOf({ containers = [], volumes = [] }: Predicate): Map<string, object> {
  const withoutContent = ({ files = {} }: Container): object =>
    Object.fromEntries(Object.entries(files).map(([path, file]) => [path, { ...file, text: undefined, base64: undefined }]));
  return new Map<string, object>([
    ...containers.map((one) => [`container/${one.name}`, { ...one, files: withoutContent(one) }] as const),
    ...volumes.map((one) => [`volume/${one.name}`, one] as const),
  ]);
}

export function compareStatements(before: Predicate, after: Predicate): Change[] {
  const was = objectsOf(before);
  const now = objectsOf(after);
  const inBoth = (objects: Map<string, object>): string[] => [...objects.keys()].filter((name) => was.has(name) && now.has(name));
  return [
    ...[...now].flatMap(([object, value]): Change[] =>
      was.has(object) ? compareFields(object, "", was.get(object), value) : [{ object, change: "added" }],
    ),
    ...[...was.keys()].filter((object) => !now.has(object)).map((object): Change => ({ object, change: "removed" })),
    ...compareFields("release", "order", inBoth(was), inBoth(now)),
    ...(after.containers ?? []).flatMap(({ name, files = {} }) => {
      const earlier = before.containers?.find((one) => one.name === name);
      if (!earlier) return [];
      return Object.entries(files).flatMap(([path, file]) =>
        compareLines(`container/${name}`, path, contentOf(earlier.files?.[path] ?? {}), contentOf(file)),
      );
    }),
  ];
}
