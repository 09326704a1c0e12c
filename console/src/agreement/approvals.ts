// Who approves releases and tickets, as in Plan::release_quorum and Plan::ticket_terms.
import type { Plan, Quorum } from "./plan";
import type { TicketTerms } from "./workloads";

/** Who signs a release of the module or workload `name`. */
export const releaseQuorumOf = (plan: Plan, name: string | undefined): Quorum =>
  plan.workloads.some((one) => one.name === name) ? plan.workload : plan.module;

/** True if the party's signature counts towards the quorum. */
export const isSignerOf = ({ parties }: Plan, { all, any }: Quorum, party: string): boolean =>
  all.includes(party) || (any > 0 && parties.some(({ name, role }) => name === party && role !== "recipient"));

/** As `withdraws` in src/ledger/modules/modules.cc. */
export const mayWithdraw = (plan: Plan, name: string | undefined, party: string): boolean =>
  plan.parties.some((one) => one.name === party && one.role === "trustee") ||
  (plan.workloads.some((one) => one.name === name) && plan.workloadSeenBy.includes(party)) ||
  isSignerOf(plan, releaseQuorumOf(plan, name), party);

/** Of a ticket, or of the entry that asks for one. Without either member, it is for a flow or a workload's output. */
export interface TicketKind {
  staff?: unknown;
  code?: unknown;
}

/** The terms for such tickets of the flow or workload `name`. */
export const ticketTermsOf = ({ workloads, flows }: Plan, name: string, { staff, code }: TicketKind = {}): TicketTerms | undefined =>
  staff || code
    ? workloads.find((one) => one.name === name)?.[code ? "code" : "staff"]?.request
    : [...workloads, ...flows].find((one) => one.name === name && one.request)?.request;
