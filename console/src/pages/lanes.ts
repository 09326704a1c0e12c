import type { Analysis } from "../agreement/analysis";
import type { Flow, Plan } from "../agreement/plan";
import { type Mark, markOf, MARKS } from "../agreement/sheet";
import { type Endpoint, labelOf } from "../agreement/workloads";
import { ENDPOINT_MARK, type Passage, TREND } from "../log/api";
import { keyOf, type Place, placeOf } from "../log/disclosed";

/** One flow to one party, with what went by it. */
export interface Lane {
  flow: string;
  party: string;
  /** Tells lanes apart: a party whose countries changed has one for each place. */
  key: string;
  place: Place | undefined;
  /** It went while an earlier agreement placed the party elsewhere. */
  isEarlier: boolean;
  /** By the newest agreement that has it; nothing where none has such a flow to this party. */
  declared?: Flow;
  /** In place of `declared`, if the lane is a workload's destination, port or log access. */
  endpoint?: Endpoint;
  /** The agreement in force at the end of the period has it. */
  isInForce: boolean;
  /** Each form in which data went, the most revealing first; where nothing went, those in which it may. */
  marks: Mark[];
  passage: Passage;
  refused: number;
}

export interface Recipient {
  name: string;
  countries: string[];
  abroad: boolean;
  lanes: Lane[];
}

const none = (flow: string, party: string): Passage => ({
  flow, party, releases: 0, records: 0, bytes: 0, people: 0, forms: [], clear: [], refused: {}, trend: Array<number>(TREND).fill(0),
});

export const isOfWorkload = ({ flow }: { flow: string }): boolean => flow.startsWith(ENDPOINT_MARK);

const inOrder = (marks: (Mark | undefined)[]): Mark[] => MARKS.filter((mark) => marks.includes(mark)).reverse();

/**
 * Every flow out of custody, and whatever else went or was tried: those at home first. `plans`: the agreement in force at the
 * end of the period, then those before it, since what they gave may have gone in the period too. `analysis` is of the first.
 */
export function lanesOf(plans: [Plan, ...Plan[]], passages: Passage[], analysis?: Analysis): Recipient[] {
  const declaredFor = (flow: string, party: string): Flow | undefined =>
    plans.flatMap(({ flows }) => flows).find(({ name, to, makes }) => name === flow && to === party && !makes);
  // A port that is published to subjects leads to no party and no country, so it has no lane.
  const endpointsOf = (plan: Plan) => plan.workloads.flatMap((workload) =>
    workload.endpoints.filter(({ party }) => party).map((endpoint) => ({ name: ENDPOINT_MARK + labelOf(endpoint), to: endpoint.party, endpoint })));
  const newestPlace = (party: string): Place | undefined => plans.map((plan) => placeOf(plan, party)).find(Boolean);
  const isEarlier = ({ party, place }: Passage): boolean => place !== undefined && keyOf(place) !== keyOf(newestPlace(party));
  const laneOf = (passage: Passage, isInForce: boolean): Lane => {
    const { flow, party } = passage;
    const declared = declaredFor(flow, party);
    const agreed = plans.flatMap(endpointsOf).find(({ name, to }) => name === flow && to === party);
    const may = agreed ? Object.values(analysis?.workloads[agreed.endpoint.workload] ?? {}) : (analysis?.flows[flow] ?? []);
    const place = passage.place ?? newestPlace(party);
    return { flow, party, key: `${party} ${flow} ${keyOf(place)}`, place, isEarlier: isEarlier(passage),
             ...(declared && { declared }), ...(agreed && { endpoint: agreed.endpoint }), isInForce, marks: inOrder(passage.releases ? passage.forms.map(markOf) : isInForce ? may : []), passage, refused: sum(passage.refused) };
  };
  const inForce = [...plans[0].flows.filter(({ makes }) => !makes), ...endpointsOf(plans[0])];
  const isOf = ({ name, to }: Pick<Flow, "name" | "to">, passage: Passage): boolean => name === passage.flow && to === passage.party && !isEarlier(passage);
  const lanes = [
    ...inForce.map((flow) => laneOf(passages.find((passage) => isOf(flow, passage)) ?? none(flow.name, flow.to), true)),
    ...passages.filter((passage) => (passage.party !== "" || !isOfWorkload(passage)) && !inForce.some((flow) => isOf(flow, passage))).map((passage) => laneOf(passage, false)),
  ];
  const recipientOf = ({ party, place }: Lane): string => `${party} ${keyOf(place)}`;
  return [...new Set(lanes.map(recipientOf))]
    .map((recipient): Recipient => {
      const own = lanes.filter((lane) => recipientOf(lane) === recipient), { party, place } = own[0]!;
      return { name: party, countries: place?.countries ?? [], abroad: place?.abroad ?? false, lanes: own };
    })
    .sort((a, b) => Number(a.abroad) - Number(b.abroad));
}

function sum(counts: Record<string, number>): number {
  return Object.values(counts).reduce((all, count) => all + count, 0);
}
