import { callJson } from "../../session/session";
import type { TicketState } from "../../log/tickets";

/** As `GET /v1/tickets` tells it. */
export interface Ticket {
  /** The index of the entry that asked for it. */
  ticket: number;
  flow: string;
  /** Set if the ticket is for this workload's output or staff. `flow` then has the same name, and `subjects` is 0. */
  workload?: string;
  /** Set if it is for administering the workload: with an account's rights, or only by the staff ports. */
  staff?: "rights" | "port";
  /** Set if it is for reading the workload's code. */
  code?: true;
  /** What the mirror has reported of an approved ticket's rights. */
  rights?: "pending" | "granted" | "ending" | "ended";
  party: string;
  state: TicketState;
  purpose: string;
  subjects: number;
  /** "2h" */
  for: string;
  asked: string;
  until: string;
  approver?: string;
  "signed-by"?: string[];
  reason?: string;
  counted?: number;
  releases?: number;
  "ended-by"?: string;
  "ended-early"?: true;
  /** These two come from the workload's activity. */
  engineer?: string | undefined;
  account?: string | undefined;
}

export const isOver = ({ state }: Ticket): boolean => state === "ended" || state === "refused";

type Named = Required<Pick<Ticket, "ticket" | "engineer" | "account">>;

/** Of the open and the ended tickets of these workloads. The server logs a refusal unless the trustee or an auditor asks. */
export async function fetchEngineers(workloads: { name: string }[]): Promise<Named[]> {
  const paths = workloads.map(({ name }) => `v1/workloads/${encodeURIComponent(name)}/activity`);
  const all = await Promise.all(paths.map((path) => callJson<{ tickets?: Named[]; ended_tickets?: Named[] }>(path)));
  return all.flatMap((one) => [...(one.tickets ?? []), ...(one.ended_tickets ?? [])]);
}
