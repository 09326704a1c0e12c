import { hasEnded, lastDayOf } from "../../agreement/ends";
import type { Flow, Plan } from "../../agreement/plan";
import type { Choice } from "./held";

/** Why a flow takes data whatever somebody says here: its basis, an emergency, a yes to a narrower use, or that it shows them their own data. */
export const STAYS = ["contract", "legal obligation", "vital interests", "emergency", "consent", "own"] as const;
export type Stay = (typeof STAYS)[number];

/** A use of the data that somebody can say something about. */
export interface Use {
  use: string;
  state: Choice["choice"] | "off" | "partly" | "on" | "required" | "paused";
  parties: string[];
  /** Some flow takes only who consented; `asksAlways`: each does. */
  asks: boolean;
  asksAlways: boolean;
  /** Some flow ends for who objects. */
  mayEnd: boolean;
  /** Some flow makes statistics, or a job makes a product, from many people. */
  hasStatistics: boolean;
  hasJobs: boolean;
  own?: Choice;
  /** Of a use above it, which holds here too. No choice holds for a use that is required. */
  inherited?: Choice;
  /** The own consent lies beneath another one, so only an objection stops this use. */
  isCoveredTwice: boolean;
  /** Who goes on getting data for it after a no, by why. */
  stays: { why: Stay; parties: string[] }[];
  /** Who gets data for it without a consent, until the person objects. */
  unasked: string[];
  /** Who needs a consent for this use, but gets data for another use without one. */
  otherwise: string[];
  /** Who serves this person, and could read their data for it no more. */
  shutsOut: string[];
}

const NO_OBJECTION: readonly string[] = ["contract", "legal obligation", "vital interests"];
const isBeneath = (use: string, above: string): boolean => use === above || use.startsWith(`${above}.`);
const showsOwnData = ({ toSubject, kind, basis }: Flow): boolean => toSubject && kind === "gives" && basis !== "consent";
const endsByObjection = (flow: Flow): boolean => !(NO_OBJECTION.includes(flow.basis) || showsOwnData(flow)) || isBeneath(flow.use, "marketing");
/** The nearest one counts. */
const choiceAbout = (use: string, choices: Choice[]): Choice | undefined =>
  choices.filter((choice) => isBeneath(use, choice.use)).sort((a, b) => b.use.length - a.use.length)[0];

/** After a no to `use`. */
function whyStays(flow: Flow, use: string, choices: Choice[]): Stay | undefined {
  if (!endsByObjection(flow)) return showsOwnData(flow) ? "own" : flow.by === "emergency" ? "emergency" : (flow.basis as Stay);
  const nearest = choiceAbout(flow.use, choices);
  return nearest?.choice === "consented" && nearest.use !== use && isBeneath(nearest.use, use) ? "consent" : undefined;
}

/** As docs/reference/agreement.md says what an objection and a consent do. A flow that has expired by `at` uses no data. */
export function usesOf(plan: Plan, choices: Choice[], isPaused = false, at = Date.now()): Use[] {
  const { servedBy } = plan, flows = plan.flows.filter((flow) => !hasEnded(lastDayOf(plan, flow), at));
  // What goes to people themselves goes on for those who objected, unless it needs their consent or is marketing.
  const meant = flows.filter((flow) => flow.use && (!showsOwnData(flow) || endsByObjection(flow)));
  const names = [...new Set([...meant.map(({ use }) => use), ...choices.map(({ use }) => use)])];
  const partiesOf = (some: Flow[]): string[] => [...new Set(some.map(({ to }) => to))];
  return names.map((use): Use => {
    const own = choices.find((choice) => choice.use === use), above = choiceAbout(use, choices.filter((choice) => choice.use !== use));
    const here = meant.filter((flow) => isBeneath(flow.use, use));
    const serves = here.filter((flow) => flow.kind === "gives" && !flow.toSubject && endsByObjection(flow) && flow.basis !== "consent" && servedBy.some(({ party }) => party === flow.to));
    const continues = (flow: Flow): boolean => flow.basis !== "consent" && !(endsByObjection(flow) && choiceAbout(flow.use, choices)?.choice === "objected");
    const asking = partiesOf(here.filter(({ basis }) => basis === "consent"));
    const asksAlways = here.length > 0 && here.every(({ basis }) => basis === "consent"), mayEnd = here.some(endsByObjection);
    const isRequired = here.length > 0 && !mayEnd, said = isRequired ? undefined : (own ?? above)?.choice;
    // A pause stops every flow but those that read a legal hold, and those that show the person their own data.
    const isStopped = isPaused && said !== "objected" && !here.some(({ readsHolds }) => readsHolds);
    const staying = flows.filter((flow) => isBeneath(flow.use, use) && (!isPaused || flow.readsHolds || showsOwnData(flow)));
    return {
      state: isStopped ? "paused" : (said ?? (asksAlways ? "off" : asking.length > 0 ? "partly" : mayEnd ? "on" : "required")),
      unasked: partiesOf(here.filter((flow) => continues(flow) && endsByObjection(flow))),
      otherwise: partiesOf(meant.filter((flow) => !here.includes(flow) && asking.includes(flow.to) && continues(flow))),
      use, parties: partiesOf(here),
      asks: here.some(({ basis }) => basis === "consent"),
      asksAlways, mayEnd,
      hasStatistics: here.some(({ kind }) => kind === "aggregate"), hasJobs: here.some(({ makes }) => makes),
      isCoveredTwice: own?.choice === "consented" && above?.choice === "consented",
      ...(own && { own }), ...(!own && !isRequired && above && { inherited: above }),
      stays: STAYS.map((why) => ({ why, parties: partiesOf(staying.filter((flow) => whyStays(flow, use, choices) === why)) })).filter(({ parties }) => parties.length > 0),
      shutsOut: partiesOf(serves),
    };
  });
}
