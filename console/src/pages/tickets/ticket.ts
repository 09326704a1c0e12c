import { callJson, may, useCall, useSession } from "../../session/session";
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

/** Who works under these tickets, if the reader may know. The server would log a refusal for anybody else. */
export function useNamed(tickets: { ticket: number; workload?: string | undefined }[]): Named[] {
  const session = useSession();
  const who = session.phase === "in" && session.who.party && may(session.who, "read") ? session.who.party : "";
  const workloads = new Set(tickets.flatMap(({ workload }) => (who && workload) || []));
  const { value } = useCall(async () => {
    if (workloads.size === 0 || !(await callJson<{ sees_activity: boolean }>("v1/workloads")).sees_activity) return { who, all: [] };
    const paths = [...workloads].map((name) => `v1/workloads/${encodeURIComponent(name)}/activity`);
    return { who, all: await Promise.all(paths.map((path) => callJson<{ tickets?: Named[]; ended_tickets?: Named[] }>(path))) };
  }, [who, tickets.map(({ ticket }) => ticket).join()]);
  return value?.who === who ? value.all.flatMap((one) => [...(one.tickets ?? []), ...(one.ended_tickets ?? [])]) : [];
}
