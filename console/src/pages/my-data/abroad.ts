// Whether a person's data went abroad, by their export and the program's analyses of the agreement.
import type { Analysis } from "../../agreement/analysis";
import type { Plan } from "../../agreement/plan";
import { hasExternalLinks, hasUncountedAdministrators } from "../../agreement/workloads";
import type { Held, Received } from "./held";

/** From the most certain and complete to the least. Only the first two are known of this person. */
const WAYS = ["held", "released", "staff", "reachable", "lost", "statistics", "facts"] as const;
type Way = (typeof WAYS)[number];

const STATISTICS = ["aggregate", "count"];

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

/** The agreements say whether administrators needed a ticket, and only the log says until when. */
function judgeAdministrators({ "staff-access": access = [] }: Evidence, plans: Plan[]): Pick<Abroad, "administrators" | "hasUnticketed"> {
  const days = access.filter(({ by }) => by === "unrecorded").map((one) => one["last-day"] ?? "");
  const isOpen = days.length > 0 || plans.some(({ workloads }) => workloads.some(hasUncountedAdministrators));
  return {
    ...(isOpen && { administrators: { lastDay: days.includes("") ? "" : (days.sort().at(-1) ?? "") } }),
    hasUnticketed: access.some(({ by }) => by === "unticketed"),
  };
}

/** `plans` has every version of the agreement, newest first, and `analyses` has theirs. */
export function judgeAbroad(evidence: Evidence, plans: Plan[], analyses: Analysis[]): Abroad {
  const { recipients, channels = [], holders = [], restored, "staff-access": access = [] } = evidence;
  const plan = plans[0]!;
  const onward = (party = ""): string[] => analyses.flatMap((one) => (Object.hasOwn(one.onward, party) ? one.onward[party]! : []));
  const wayOf = (channel: string): Way =>
    analyses[0]?.lesser_channels.includes(channel) ? (STATISTICS.includes(channel) ? "statistics" : "facts") : "reachable";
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
