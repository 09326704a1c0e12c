// The protections that the parties have waived (src/agreement/sections/waivers.cc).
import type { Party } from "./party";
import { hasUncountedAdministrators, type Workload } from "./workloads";
import { listAt, type Node, textAt } from "./yaml";

export interface Waiver {
  of: "auditors" | "staff" | "isolated" | "erase-within" | "newest-rules" | "rehearsal";
  /** Names of workloads, flows or rule packs. Empty if it covers all that lack the protection. */
  targets: string[];
  reason: string;
}

export const readWaivers = (root: Node): Waiver[] =>
  listAt(root, "waivers").map((item) => ({
    of: textAt(item, "of") as Waiver["of"],
    targets: listAt(item, "for").map(({ text = "" }) => text),
    reason: textAt(item, "reason").trim(),
  }));

/** A waiver of `staff` counts as a channel to each operator. */
export function administratorsOf({ waivers, parties }: { waivers: Waiver[]; parties: Party[] }, workload: Workload): string[] {
  const isWaived = waivers.some(({ of, targets }) => of === "staff" && (targets.length === 0 || targets.includes(workload.name)));
  if (!isWaived || !hasUncountedAdministrators(workload)) return [];
  return parties.filter(({ role }) => role === "operator").map(({ name }) => name);
}
