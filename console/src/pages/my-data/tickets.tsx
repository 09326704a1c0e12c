import type { VNode } from "preact";

import { ask } from "../../log/client";
import type { TicketTold } from "../../log/tickets";
import { plain } from "../../parts/plain";
import { Busy, TroublePanel } from "../../parts/states";
import { refresh, useAnswer, useWords } from "../../state";
import { useLegalName } from "./use-names";

/** The tickets between two times, from the public log. That can be long, so they are shown on request. A person does not see the engineer. */
export function Tickets({ first, last, isMeant }: { first: string; last: string; isMeant: (ticket: TicketTold) => boolean }): VNode {
  const { t, moment } = useWords();
  const legalName = useLegalName();
  const period = { since: Date.parse(first), until: Date.parse(last) + 1 };
  const { value, trouble } = useAnswer((signal) => refresh().then(() => ask("report", period, undefined, signal)), [first, last]);
  if (!value) return trouble ? <TroublePanel trouble={trouble} /> : <Busy text={t.myData.got.searching} />;
  const line = ({ ticket, party, asked, staff, purpose, until }: TicketTold): VNode => (
    <li key={ticket}>{t.myData.ticket(legalName(party, asked), t.myData.access[staff?.access ?? "flow"], moment(until), plain(purpose))}</li>
  );
  return <ul class="warnings">{value.told.tickets.filter(isMeant).toReversed().map(line)}</ul>;
}
