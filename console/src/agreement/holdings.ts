// What can reach a workload, and whom the workload can pass it to (src/agreement/checks/workload_channels.cc).
import { carried, tellsId } from "./carried";
import { findSpread } from "./control";
import { categoryOf, confirmedByChildren, countedFields, givesRecordIds, indexedBy, queriedFields, shownByChildren } from "./data-model";
import type { Field, Plan } from "./plan";
import { administratorsOf } from "./waivers";
import type { Workload } from "./workloads";

interface Holding {
  category: string;
  /** "clear", "aggregate", "token" or a generalisation such as "first 3". */
  form: string;
}

/** The times at which a person acts are behavioural data. */
const ACTIVITY = "user.behavior";

/** The parties that can learn whatever the workload holds. The trustee hosts it, and auditors read the details in which it could spell data. */
export const receiversOf = (plan: Plan, workload: Workload): string[] => [
  ...workload.endpoints.map(({ party }) => party).filter(Boolean),
  ...plan.parties.filter(({ role }) => role === "trustee").map(({ name }) => name),
  ...plan.auditors,
  ...administratorsOf(plan, workload),
];

/** The parties whose data can arrive at a target: by ownership, operation or sharing, or through other workloads. */
function upstreamOf(plan: Plan, targets: string[]): Set<string> {
  const spread = findSpread(plan.parties);
  const upstream = new Set(targets);
  for (const reached of upstream) {
    for (const [from, onward] of spread) if (onward.has(reached)) upstream.add(from);
    for (const workload of plan.workloads) if (receiversOf(plan, workload).includes(reached)) upstream.add(workload.party);
  }
  return upstream;
}

/** True if enough keyholders' shares can arrive at the targets (src/agreement/checks/shares.cc). */
export function canOpenEscrow(plan: Plan, targets: string[]): boolean {
  if (!plan.escrow) return false;
  const upstream = upstreamOf(plan, targets);
  return plan.escrow.keyholders.filter((holder) => upstream.has(holder)).length >= plan.escrow.threshold;
}

/** The categories that only the workloads' snapshots add to a backup. */
function collectedInSnapshots(plan: Plan): string[] {
  const upstream = upstreamOf(
    plan,
    plan.workloads.filter(({ snapshots }) => snapshots).map(({ party }) => party),
  );
  return plan.workloads.filter(({ party }) => upstream.has(party)).flatMap(({ collects }) => collects);
}

/** The categories of everything that a backup has. */
export function escrowedCategories(plan: Plan): string[] {
  const stored = plan.collections.flatMap(({ keyCategory, fields }) => [keyCategory, ...fields.map(({ category }) => category)]);
  return [plan.idCategory, ACTIVITY, ...stored, ...collectedInSnapshots(plan)].filter(Boolean);
}

/** What the vault's channels carry to `party`, and what a workload that runs as it deposits or collects. */
function knownTo(plan: Plan, party: string): Holding[] {
  const clear = (category: string): Holding => ({ category, form: "clear" });
  const ofField = (given: Field): Holding => ({ category: categoryOf(plan, given), form: given.form === "read" ? "clear" : given.form });
  const role = plan.parties.find(({ name }) => name === party)?.role;
  const workload = plan.workloads.find((one) => one.party === party);
  // Several workloads can each send a share to one party, so their shares count together.
  const confined = plan.workloads.map((one) => one.party);
  const opensEscrow = plan.escrow?.keyholders.includes(party) && canOpenEscrow(plan, confined);
  const seesAll = role === "trustee" || opensEscrow || plan.servedBy.some((one) => one.party === party) || plan.mailSignIn?.parties.includes(party);
  const id = clear(plan.idCategory);
  const out = (workload?.collects ?? []).map(clear);
  if (opensEscrow) out.push(...collectedInSnapshots(plan).map(clear));
  if (seesAll) out.push(id, clear(ACTIVITY));
  if (plan.auditors.includes(party)) out.push({ category: ACTIVITY, form: "token" });
  if (plan.auditors.includes(party)) out.push(...(plan.mailSignIn?.confirmed ?? []).map(clear));
  for (const { from, fields, keyCategory, unique, indexes } of plan.collections) {
    if (!seesAll && !from.includes(party)) continue;
    // A depositor lists ids and keys and follows changes. A refused deposit confirms a unique value.
    const confirmed = [...unique, ...indexes.filter(({ isUnique }) => isUnique).flatMap(indexedBy)];
    const known = fields.filter(({ name }) => seesAll || workload || confirmed.includes(name));
    out.push(id, clear(keyCategory), clear(ACTIVITY), ...known.map(({ category }) => clear(category)));
  }
  for (const child of plan.collections) if (child.from.includes(party)) out.push(...confirmedByChildren(plan, child).map(ofField));
  const hasOtherDepositor = plan.collections.some(({ from }) => from.some((depositor) => depositor !== party));
  for (const flow of plan.flows) {
    const receives = flow.to === party && !flow.makes;
    if (receives || (flow.kind === "run" && role === "overseer")) out.push(...[...carried(plan, flow), ...flow.finds].map(ofField));
    if (receives) out.push(...[...queriedFields(plan, flow), ...countedFields(plan, flow), ...shownByChildren(plan, flow)].map(ofField));
    // A read by id confirms an id that the recipient has guessed.
    if (receives && flow.kind !== "aggregate" && (hasOtherDepositor || tellsId(plan, flow) || givesRecordIds(plan, flow))) out.push(id);
  }
  return out;
}

/** Everything with a category that can reach the workload. It can send all of it to each of its receivers. */
export const holdingsOf = (plan: Plan, workload: Workload): Holding[] =>
  [...upstreamOf(plan, [workload.party])]
    .flatMap((party) => knownTo(plan, party))
    .filter(({ category, form }) => category !== "" && form !== "redacted");
