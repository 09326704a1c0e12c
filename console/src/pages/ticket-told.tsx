/** How Evidence and Report describe a ticket of the log. */
import type { VNode } from "preact";

import type { Engineers, TicketTold } from "../log/tickets";
import { plain } from "../parts/plain";
import { useWords } from "../state";
import type { Words } from "../text";
import { accessOf } from "./sentence";
import { useNamed } from "./tickets/ticket";

export const accessOfTicket = (ticket: TicketTold, words: Words): string =>
  accessOf({ ...ticket, staff: ticket.staff?.access, subjects: ticket.subjects_at_most }, words);

/** A ticket expires without an entry, so the log alone can still have it as open. */
export const isOver = ({ state, until }: TicketTold, now: number): boolean => state === "ended" || state === "refused" || Date.parse(until) <= now;

export function Decision({ ticket, now }: { ticket: TicketTold; now: number }): VNode {
  const { t: all, moment, list, duration } = useWords();
  const t = all.admins.report;
  const { staff, state, reason } = ticket;
  const signers = list(ticket.signed_by.map(plain));
  const isApproved = staff ? staff.approved !== null : signers !== "" && state !== "refused";
  const undecided = isOver(ticket, now) ? t.undecided : t.waiting;
  const untilText = isOver(ticket, now) ? t.ended : isApproved ? t.openUntil : t.expires;
  return (
    <>
      {isApproved ? t.approved(signers, staff ? duration(staff.minutes * 60) : "") : signers ? t.refused(signers) : undecided}
      {staff?.approved && <small>{t.from(moment(staff.approved))}</small>}
      <small>{state === "refused" && !isApproved ? moment(ticket.until) : untilText(moment(ticket.until))}</small>
      {reason && <small>{plain(reason)}</small>}
    </>
  );
}

/** The engineers by ticket. Auditors know them from the log, and the trustee gets them from the server. */
export function useEngineers(tickets: TicketTold[], known: Engineers): Engineers {
  const named = useNamed(tickets.filter(({ ticket }) => !known[ticket]));
  return { ...Object.fromEntries(named.map(({ ticket, engineer }) => [ticket, engineer])), ...known };
}

export function Engineer({ ticket, of }: { ticket: TicketTold; of: Engineers }): VNode | null {
  const { t } = useWords();
  const name = of[ticket.ticket];
  if (!name && (!ticket.workload || ticket.code)) return null;
  return (
    <small>
      {t.workloads.logs.engineer + t.colon}
      {name ? <bdi>{plain(name)}</bdi> : t.admins.report.unnamed}
    </small>
  );
}
