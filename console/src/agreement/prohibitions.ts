import { carried } from "./carried";
import { findConcerned, findSpread } from "./control";
import {
  categoryOf,
  collectionNamed,
  confirmedByChildren,
  countedFields,
  givesRecordIds,
  isKey,
  queriedFields,
  revealedKeys,
  shownByChildren,
} from "./data-model";
import { linkedFiles } from "./files";
import { canOpenEscrow, escrowedCategories, holdingsOf, receiversOf } from "./holdings";
import type { Flow, Plan, Prohibition } from "./plan";
import { staffPartiesOf } from "./workloads";

/** How much of a value a party learns, in ascending order. */
const LEVELS = ["redacted", "aggregate", "token", "generalised", "clear"];
const CLEAR = LEVELS.indexOf("clear");

function levelOf(form: string): number {
  if (form === "read") return CLEAR; // A module may output what it reads.
  return LEVELS.indexOf(LEVELS.includes(form) ? form : "generalised");
}

/** True if `term` is `parent` or lies beneath it in the taxonomy. */
export const covers = (parent: string, term: string): boolean => term === parent || term.startsWith(`${parent}.`);

/** One way in which the value of a field reaches a party. */
interface Outlet {
  to: string;
  category: string;
  level: number;
  /** False if no limit can count the people whose values leave this way. */
  isCounted: boolean;
}

function outletsOf(plan: Plan): Outlet[] {
  const categories = plan.collections.flatMap(({ fields }) => fields.map(({ category }) => category));
  const overseers = plan.parties.filter(({ role }) => role === "overseer"),
    out: Outlet[] = [];
  const add = (to: string, fields: Flow["fields"], isCounted: boolean): void => {
    for (const given of fields) out.push({ to, category: categoryOf(plan, given), level: levelOf(given.form), isCounted });
  };
  // A collection's only depositor learns nothing new about it.
  const addOfOthers: typeof add = (to, fields, isCounted) => {
    const unknown = fields.filter(({ collection }) => collectionNamed(plan, collection)?.from.some((party) => party !== to));
    add(to, unknown, isCounted);
  };
  // A party that serves subjects passes on their exports, and one that can obtain a sign-in code can fetch them.
  const exporters = [...plan.servedBy.map(({ party }) => party), ...(plan.mailSignIn?.parties ?? [])];
  for (const to of exporters) for (const category of categories) out.push({ to, category, level: CLEAR, isCounted: false });
  for (const to of plan.auditors) for (const category of plan.mailSignIn?.confirmed ?? []) out.push({ to, category, level: CLEAR, isCounted: false });
  for (const flow of plan.flows) {
    const read = carried(plan, flow);
    // Overseers read what a module writes to its log.
    if (flow.kind === "run") for (const { name } of overseers) add(name, read, false);
    if (flow.makes) continue; // A product stays in custody.
    const keys = revealedKeys(plan, flow).filter((key) => flow.fields.some((given) => given.collection === key.collection && isKey(plan, given)));
    add(flow.to, [...flow.fields.filter((given) => !isKey(plan, given)), ...keys, ...flow.finds, ...queriedFields(plan, flow)], true);
    add(flow.to, countedFields(plan, flow), false);
    addOfOthers(flow.to, shownByChildren(plan, flow), true);
    if (givesRecordIds(plan, flow)) out.push({ to: flow.to, category: plan.idCategory, level: CLEAR, isCounted: true });
    // As in the program, a field that the flow also reads itself is counted with the flow.
    const inProduct = read.filter((one) => !flow.fields.includes(one));
    add(flow.to, inProduct, false);
  }
  for (const child of plan.collections) for (const party of child.from) addOfOthers(party, confirmedByChildren(plan, child), false);
  for (const workload of plan.workloads) {
    for (const { category, form } of holdingsOf(plan, workload))
      for (const to of receiversOf(plan, workload)) out.push({ to, category, level: levelOf(form), isCounted: false });
    // A request for rights is refused if the vault does not know its account, and auditors see the account.
    if (workload.staff?.hasRights)
      for (const to of [...staffPartiesOf(workload), ...plan.auditors]) out.push({ to, category: plan.idCategory, level: CLEAR, isCounted: false });
  }
  return out;
}

/**
 * The first prohibition that a field breaks by leaving through a flow, a query, a count, an export, a module's log, a link, a workload or the escrow
 * (src/agreement/checks/static_check.cc). The program also checks the other channels of record keys and subject ids, deposit times, custody
 * and the audit; log/not-checked.ts lists that gap. A `rehearser` gets all that a backup has.
 */
export function findBrokenProhibition(plan: Plan, rehearser?: string): Prohibition | undefined {
  if (plan.prohibitions.length === 0) return undefined;
  const outlets = outletsOf(plan),
    spread = findSpread(plan.parties);
  if (rehearser) outlets.push(...escrowedCategories(plan).map((category) => ({ to: rehearser, category, level: CLEAR, isCounted: false })));
  const linked = plan.flows.flatMap((flow) => linkedFiles(plan, flow)).map((file) => categoryOf(plan, file));
  return plan.prohibitions.find(({ category, to, isAboutParty, controlPpm, unless, atMost }) => {
    const targets = [...findConcerned(plan.parties, { ...(isAboutParty ? { party: to[0] ?? "" } : { countries: to }), controlPpm })];
    const allowed = LEVELS.indexOf(unless || "redacted");
    const concerns = (other: string): boolean => covers(category, other) || covers(other, category);
    // Whoever holds a link can use it, so a link reaches every target.
    if ((atMost || allowed < CLEAR) && linked.some(concerns)) return true;
    if ((atMost || allowed < CLEAR) && canOpenEscrow(plan, targets) && escrowedCategories(plan).some(concerns)) return true;
    return outlets.some(
      (outlet) =>
        (atMost ? !outlet.isCounted : outlet.level > allowed) &&
        concerns(outlet.category) &&
        targets.some((target) => spread.get(outlet.to)?.has(target)),
    );
  });
}
