import type { Plan } from "../../agreement/plan";
import { hasStaffPort, logReadersOf, staffPartiesOf, type TicketTerms } from "../../agreement/workloads";

/** What a ticket can be for: a flow that gives by request, a workload's logs, or the administration of its app. */
export interface Source {
  name: string;
  request: TicketTerms;
  staff?: { hasRights: boolean; hasPort: boolean };
}

/** What `party` may ask for. */
export function sourcesOf({ flows, workloads }: Plan, party: string): Source[] {
  const ofWorkloads = workloads.flatMap((workload) => {
    const { name, request, staff } = workload;
    const hasPort = hasStaffPort(workload);
    const sources: Source[] = request && logReadersOf(workload).includes(party) ? [{ name, request }] : [];
    if (staff && (staff.hasRights || hasPort) && staffPartiesOf(workload).includes(party))
      sources.push({ name, request: staff.request, staff: { hasRights: staff.hasRights, hasPort } });
    return sources;
  });
  return [...flows.flatMap(({ name, to, request }) => (request && to === party ? [{ name, request }] : [])), ...ofWorkloads];
}
