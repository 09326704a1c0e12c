// Whether a person's data went abroad, as far as their export and the agreement show. src/analysis/abroad.h has the same rule.
import { findSpread } from "../../agreement/control";
import type { Plan } from "../../agreement/plan";
import { hasExternalLinks, hasUncountedAdministrators } from "../../agreement/workloads";
import type { Held, Received } from "./held";

/** From the most certain and complete to the least. Only the first two are known of this person. */
const WAYS = ["held", "released", "staff", "reachable", "lost", "statistics", "facts"] as const;
type Way = (typeof WAYS)[number];

const STATISTICS = ["aggregate", "count"];
/** These channels carry facts about a person, but no stored values. */
const FACTS =
  "audit change-feed choices flow-errors listing missing-parent notices parent-status receipts references request-results workload-status".split(" ");
/** A channel that is in neither list counts as access to the data, so a new kind cannot make the page too reassuring. */
const wayOf = (channel: string): Way => (STATISTICS.includes(channel) ? "statistics" : FACTS.includes(channel) ? "facts" : "reachable");

export interface Abroad {
  verdict: "yes" | "possible" | "unrecorded";
  ways: { way: Way; countries: string[] }[];
  /** Anybody with a link to one of the person's files could open it anywhere. */
  hasLinks: boolean;
  /** A workload's pages could give data to any site, or to an app on the person's device. */
  hasOpenPort: boolean;
  /** A workload's pages could open any site, with data in the address. */
  hasLinkingPort: boolean;
  /** Set if an app's administrators could read data without a ticket. `lastDay` is "" if they still can. */
  administrators?: { lastDay: string };
  /** An account was found with administrator's rights but no ticket. */
  hasUnticketed: boolean;
}

type Evidence = Pick<Held, "channels" | "holders" | "restored" | "staff-access"> & {
  recipients: Pick<Received, "to" | "countries" | "abroad" | "channel" | "linked">[];
};

interface Place {
  countries?: string[];
  abroad?: boolean;
}

/** `abroad` was judged by the agreement of its time, whose home region may have been smaller. */
export function foreignCountries({ countries = [], abroad }: Place, { home }: Plan): string[] {
  const foreign = countries.filter((country) => !home.includes(country));
  if (abroad === false) return [];
  return abroad && foreign.length === 0 ? countries : foreign;
}

/** For each party, the foreign countries of the parties that it may pass data on to. */
export function onwardCountries(plan: Plan): Map<string, string[]> {
  return new Map(
    Array.from(findSpread(plan.parties), ([name, reached]) => {
      const own = plan.parties.find((party) => party.name === name)?.countries ?? [];
      const all = plan.parties.filter((party) => reached.has(party.name)).flatMap((party) => foreignCountries(party, plan));
      return [name, all.filter((country) => !own.includes(country))];
    }),
  );
}

/** The agreements say whether administrators needed a ticket, and only the log says until when. */
function judgeAdministrators({ "staff-access": access = [] }: Evidence, plans: Plan[]): Pick<Abroad, "administrators" | "hasUnticketed"> {
  const days = access.filter(({ by }) => by === "unrecorded").map((one) => one["last-day"] ?? "");
  const isOpen = days.length > 0 || plans.some(({ workloads }) => workloads.some(hasUncountedAdministrators));
  return {
    ...(isOpen && { administrators: { lastDay: days.includes("") ? "" : (days.sort().at(-1) ?? "") } }),
    hasUnticketed: access.some(({ by }) => by === "unticketed"),
  };
}

/** `plans` has every version of the agreement, newest first. */
export function judgeAbroad(evidence: Evidence, plans: Plan[]): Abroad {
  const { recipients, channels = [], holders = [], restored, "staff-access": access = [] } = evidence;
  const plan = plans[0]!;
  const spreads = plans.map(onwardCountries);
  const onward = (party = ""): string[] => spreads.flatMap((spread) => spread.get(party) ?? []);
  const foreign = (place: Place): string[] => foreignCountries(place, plan);
  const found: Record<Way, string[]> = {
    held: plan.parties.filter(({ role }) => role === "trustee").flatMap(foreign),
    released: recipients.flatMap(foreign),
    staff: access.flatMap(foreign),
    reachable: [...recipients.flatMap(({ to }) => onward(to)), ...holders.flatMap(foreign)],
    lost: restored?.countries ?? [],
    statistics: [],
    facts: [],
  };
  for (const one of channels) found[wayOf(one.channel)].push(...foreign(one), ...onward(one.to));

  // A line is left out where a stronger one about the same country implies it.
  const whole = [...found.held, ...found.reachable];
  const implied: Record<Way, string[]> = {
    held: [],
    released: [],
    staff: [],
    reachable: found.held,
    lost: [...whole, ...found.released],
    statistics: whole,
    facts: [...whole, ...found.released],
  };
  const ways = WAYS.map((way) => ({ way, countries: [...new Set(found[way])].filter((country) => !implied[way].includes(country)).sort() }));
  const hasLinks = restored?.links || recipients.some(({ channel, linked }) => channel === "file-link" || linked);
  const endpoints = plans.flatMap(({ workloads }) => workloads.flatMap((workload) => workload.endpoints));
  const hasOpenPort = endpoints.some(
    ({ kind, https }) => kind === "port" && (!https?.isIsolated || https.isReportOnly || https.appRedirects.length > 0),
  );
  const hasLinkingPort = plans.some(({ workloads }) => workloads.some(hasExternalLinks));
  const staff = judgeAdministrators(evidence, plans);
  const isAnywhere = hasLinks || hasOpenPort || hasLinkingPort || staff.hasUnticketed || staff.administrators !== undefined;
  const isPossible = isAnywhere || found.staff.length + found.reachable.length + found.lost.length > 0;
  return {
    verdict: found.held.length + found.released.length > 0 ? "yes" : isPossible ? "possible" : "unrecorded",
    ways: ways.filter(({ countries }) => countries.length > 0),
    hasLinks,
    hasOpenPort,
    hasLinkingPort,
    ...staff,
  };
}
