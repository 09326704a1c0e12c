import { Refused } from "./errors.js";

/** What a ticket is asked for. */
export interface TicketRequest {
  /** On one line. Everybody can read it in the evidence, so name nobody. */
  purpose: string;
  /** For how long from its approval on, as "2h" or "90m"; else as long as the agreement lets one last. */
  for?: string;
  /** Of how many people at most; else one. */
  subjects?: number;
}

/** By one that is open, a flow that is `by: request` gives. `for` and `subjects` are as asked for, then as approved. */
export interface Ticket extends Required<TicketRequest> {
  /** Its number, for the option `ticket` of a read. */
  ticket: number;
  flow: string;
  /** Who asked. */
  party: string;
  state: "waiting" | "open" | "refused" | "ended";
  asked: string;
  /** When it ends, or ended; while it waits, until when it can be approved. */
  until: string;
  /** For whom it waits. */
  approver?: string;
  /** What the approver said. */
  reason?: string;
  /** People whose data was given by it. */
  counted?: number;
}

/** Of a ticket that will never open: the error that a read by it would get. */
export function neverOpens(number: number, ticket: Ticket | undefined): Refused {
  if (!ticket) return new Refused({ status: 0, code: "ticket.unknown", detail: `ticket ${number} does not exist, or ended long ago` });
  const how = ticket.state === "refused" ? `was refused at ${ticket.until}: ${ticket.reason}` : `ended at ${ticket.until}; request a new one`;
  return new Refused({ status: 0, code: `ticket.${ticket.state}`, detail: `ticket ${number} ${how}`, where: ticket.flow });
}
