// How data may have gone abroad beyond a report's figures (src/audit/report/possible_transfers.cc).
import type { Plan } from "../../agreement/plan";
import { staffPartiesOf } from "../../agreement/workloads";
import type { Made } from "../../log/report";
import { foreignCountries, onwardCountries } from "../my-data/abroad";

/** The parties that can get anybody's values at any time, without an entry about that person. */
function standingWays({ parties, collections, flows, workloads, auditors, servedBy, mirror, escrow, mailSignIn }: Plan) {
  const inRole = (wanted: string): string[] => parties.filter(({ role }) => role === wanted).map(({ name }) => name);
  const endpoints = workloads.flatMap((workload) => workload.endpoints);
  const hasReferences = collections.some(({ fields }) => fields.some(({ type }) => type === "subject"));
  return {
    custody: inRole("trustee"),
    escrow: escrow?.keyholders ?? [],
    mirror: [mirror.party],
    deposits: collections.flatMap(({ from }) => from),
    exports: hasReferences ? servedBy.map(({ party }) => party) : [],
    modules: flows.some(({ kind }) => kind === "run") ? inRole("overseer") : [],
    codes: mailSignIn?.parties ?? [],
    traffic: endpoints.filter(({ kind }) => kind !== "logs" && kind !== "staff").map(({ party }) => party),
    staff: workloads.flatMap(staffPartiesOf),
    output: [...endpoints.filter(({ kind }) => kind === "logs").map(({ party }) => party), ...(workloads.length > 0 ? auditors : [])],
  };
}

type Way = keyof ReturnType<typeof standingWays> | "onward";

export interface Uncounted {
  /** Each has the foreign countries that the data can reach through its party. */
  ways: { party: string; way: Way; countries: string[] }[];
  /** The foreign countries of the releases whose entries a restore may have lost. */
  lost: string[];
  hasLinks: boolean;
}

/** `plans` has the period's versions, newest first. */
export function findUncounted({ told, restores, gaps, holders }: Pick<Made, "told" | "restores" | "gaps" | "holders">, plans: Plan[]): Uncounted {
  const found: Uncounted = { ways: [], lost: [], hasLinks: false };
  const union = (a: string[], b: string[]): string[] => [...new Set([...a, ...b])].sort();
  const add = (party: string, way: Way, countries: string[]): void => {
    const known = found.ways.find((one) => one.party === party && one.way === way);
    if (known) known.countries = union(known.countries, countries);
    else if (countries.length > 0) found.ways.push({ party, way, countries: union([], countries) });
  };
  const mayLackEntries = restores.length + gaps.length > 0;
  for (const plan of plans) {
    const spread = onwardCountries(plan);
    const onward = (party: string): string[] => spread.get(party) ?? [];
    const reach = (party: string): string[] => union(foreignCountries(plan.parties.find(({ name }) => name === party) ?? {}, plan), onward(party));
    for (const [way, parties] of Object.entries(standingWays(plan))) for (const party of parties) add(party, way as Way, reach(party));
    const personal = plan.flows.filter(({ kind, makes }) => kind !== "aggregate" && !makes);
    const used = personal.filter(({ name }) => told.flows.some(({ flow, releases }) => flow === name && releases > 0));
    for (const { party } of told.recipients) add(party.name, "onward", onward(party.name));
    for (const holder of holders) add(holder.party, "custody", foreignCountries(holder, plan));
    found.hasLinks ||= (mayLackEntries ? personal : used).some(({ links }) => links);
    const recipients = [...personal.map(({ to }) => to), ...plan.servedBy.map(({ party }) => party), plan.mailSignIn?.relay ?? ""];
    if (mayLackEntries) found.lost = union(found.lost, recipients.flatMap(reach));
  }
  return found;
}
