// How data may have gone abroad beyond a report's figures (src/audit/report/possible_transfers.cc).
import type { Analysis } from "../../agreement/analysis";
import type { Plan } from "../../agreement/plan";
import type { Made } from "../../log/report";
import { foreignCountries } from "../my-data/abroad";

/** The sentence that stands for each of the program's channels. */
const WAYS = {
  custody: ["custody", "workload-host"],
  escrow: ["escrow"],
  mirror: ["mirror"],
  deposits: ["deposit-results"],
  exports: ["shared-exports"],
  modules: ["module-log"],
  codes: ["mailed-code"],
  traffic: ["destination", "published-port", "browser-origin"],
  staff: ["workload-staff"],
  output: ["workload-logs", "workload-audit"],
};

type Way = keyof typeof WAYS | "onward" | "other";

const wayOf = (channel: string): Way => (Object.keys(WAYS) as (keyof typeof WAYS)[]).find((way) => WAYS[way].includes(channel)) ?? "other";

export interface Uncounted {
  /** Each has the foreign countries that the data can reach through its party. */
  ways: { party: string; way: Way; countries: string[] }[];
  /** The foreign countries of the releases whose entries a restore may have lost. */
  lost: string[];
  hasLinks: boolean;
}

/** `plans` has the period's versions, newest first, and `analyses` has theirs. */
export function findUncounted(
  { told, restores, gaps, holders }: Pick<Made, "told" | "restores" | "gaps" | "holders">,
  plans: Plan[],
  analyses: Analysis[],
): Uncounted {
  const found: Uncounted = { ways: [], lost: [], hasLinks: false };
  const union = (a: string[], b: string[]): string[] => [...new Set([...a, ...b])].sort();
  const add = (party: string, way: Way, countries: string[]): void => {
    const known = found.ways.find((one) => one.party === party && one.way === way);
    if (known) known.countries = union(known.countries, countries);
    else if (countries.length > 0) found.ways.push({ party, way, countries: union([], countries) });
  };
  const mayLackEntries = restores.length + gaps.length > 0;
  const used = told.flows.filter(({ releases }) => releases > 0).map(({ flow }) => flow);
  for (const { standing, onward, linking_flows: linking, release_countries: reached } of analyses) {
    for (const { party, channel, countries } of standing) add(party, wayOf(channel), countries);
    for (const [party, countries] of Object.entries(onward))
      if (told.recipients.some((one) => one.party.name === party)) add(party, "onward", countries);
    found.hasLinks ||= linking.some((flow) => mayLackEntries || used.includes(flow));
    if (mayLackEntries) found.lost = union(found.lost, reached);
  }
  for (const plan of plans) for (const holder of holders) add(holder.party, "custody", foreignCountries(holder, plan));
  return found;
}
