// The protections that the parties have waived (src/agreement/sections/waivers.cc).
import type { Party } from "./party";
import { hasUncountedAdministrators, type Workload } from "./workloads";
import { listAt, type Node, textAt } from "./yaml";

export interface Waiver {
  of: "auditors" | "staff" | "isolated" | "erase-within" | "newest-rules" | "rehearsal";
  /** Names of workloads, flows or rule packs. Empty if it covers all that lack the protection. */
  targets: string[];
  reason: string;
  line: number;
}

export const readWaivers = (root: Node): Waiver[] =>
  listAt(root, "waivers").map((item) => ({
    of: textAt(item, "of") as Waiver["of"],
    targets: listAt(item, "for").map(({ text = "" }) => text),
    reason: textAt(item, "reason").trim(),
    line: item.line,
  }));

/** A waiver of `staff` counts as a channel to each operator. */
export function administratorsOf(
  { waivers, parties }: { waivers: Waiver[]; parties: Party[] },
  workload: Workload,
): { party: string; line: number }[] {
  const waiver = waivers.find(({ of, targets }) => of === "staff" && (targets.length === 0 || targets.includes(workload.name)));
  if (!waiver || !hasUncountedAdministrators(workload)) return [];
  return parties.filter(({ role }) => role === "operator").map(({ name }) => ({ party: name, line: waiver.line }));
}
