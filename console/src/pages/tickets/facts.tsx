import type { VNode } from "preact";

import { minutesOf } from "../../log/lasts";
import { useCurrent } from "../../parts/current";
import { plain } from "../../parts/plain";
import type { Answer } from "../../session/session";
import { linkTo, type Open, useWords } from "../../state";
import "./facts.css";
import { type Ticket, useNamed } from "./ticket";

/** From this number on, which only a restored log uses, a ticket's number is not the index of its entry. */
const FIRST_STATED_NUMBER = 2 ** 40;
const KINDS = ["ticket.asked", "ticket.ended", "order.given", "agreement.adopted", "workload.rights", "server.started"];

/** All tickets, kept current. The trustee and auditors also get the engineers. Call it once for a page. */
export function useTickets(log: Open): Answer<Ticket[]> {
  const { flows } = log.adoptions[0]!.plan;
  const releases = flows.filter(({ request }) => request).map(({ name }) => ({ kind: "released", flow: name }));
  const changes = [...KINDS.map((kind) => ({ kind })), ...releases];
  const listed = useCurrent<{ tickets: Ticket[] }>("v1/tickets", log.opened.size, changes, ({ tickets }) => tickets.map(({ until }) => until));
  const names = new Map(useNamed(listed.value?.tickets ?? []).map(({ ticket, engineer, account }) => [ticket, { engineer, account }]));
  const value = listed.value?.tickets.map((one) => ({ ...one, ...names.get(one.ticket) }));
  return { ...(value && { value }), ...(listed.refusal && { refusal: listed.refusal }), again: listed.again };
}

/** Who has a ticket, why, for which access and until when. `one` comes from `useTickets()`. */
export function TicketFacts({ one }: { one: Ticket }): VNode {
  const { t: all, moment, list, number, duration } = useWords();
  const { tickets: t, orders, colon, admins, workloads } = all;
  const { releases = 0, counted = 0, state } = one;
  const [party, flow, until] = [plain(one.party), plain(one.flow), moment(one.until)];
  const signers = list((one["signed-by"] ?? []).map(plain));
  const lasts = duration(minutesOf(one.for) * 60);
  const ending = one["ended-early"] ? t.endedEarly(until) : signers ? t.expired(until) : t.unanswered(until);
  const stands = {
    waiting: t.waits(plain(one.approver ?? ""), moment(one.asked), until),
    open: t.approved(signers, until),
    refused: t.refused(signers, until),
    ended: one["ended-by"] ? (signers ? t.ended : t.withdrawn)(plain(one["ended-by"]), until) : ending,
  }[state];
  const access = one.staff
    ? admins.extent(admins.access[one.staff](flow), party, lasts)
    : one.workload
      ? workloads[one.code ? "code" : "logs"].extent(flow, party, lasts)
      : `${all.flow.title(flow, party)} · ${t.extent(one.subjects, number(one.subjects), lasts)}`;
  const name = t.name(one.ticket);
  return (
    <div class="ticket-facts">
      <b>
        {one.ticket < FIRST_STATED_NUMBER ? <a href={linkTo("evidence", { entry: one.ticket })}>{name}</a> : name}
        {colon + plain(one.purpose)}
      </b>
      <small>
        {access}
        {releases > 0 && ` · ${t.given(orders.emergencies.releases(releases, number(releases)), counted, number(counted))}`}
      </small>
      {one.engineer && (
        <small>
          {workloads.logs.engineer + colon}
          <bdi>{plain(one.engineer)}</bdi>
          {one.account && ` · ${admins.account}${colon}${plain(one.account)}`}
        </small>
      )}
      <small class={state === "open" ? "good" : state === "refused" ? "refused" : ""}>{stands}</small>
      {one.rights && <small class={one.rights === "ending" ? "refused" : ""}>{admins.rights[one.rights]}</small>}
      {one.reason && <small>{`${orders.reason} ${plain(one.reason)}`}</small>}
    </div>
  );
}
