/** What counts as a release or a refusal, as in src/audit/report/counter.cc. Border, Report and Evidence all count by this. */
import { type Entry, isCondition } from "./entry";

export interface Tally {
  releases: number;
  refused: number;
}

export const isRelease = ({ kind }: Entry): boolean => kind === "released" || kind === "aggregate.released";

/** One entry can stand for many equal requests. A lookup without a match is a refusal, and a module's failed run is none. */
export function refusalOf(entry: Entry): { operation: string; reason: string; requests: number } | undefined {
  const { kind, operation = "", reason = "", count = 1 } = entry;
  if (kind === "lookup.missed") return { operation: "find", reason: "vault.find.none", requests: 1 };
  return kind === "refused" && !isCondition(entry) ? { operation, reason, requests: count } : undefined;
}
