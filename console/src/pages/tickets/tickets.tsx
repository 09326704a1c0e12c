import type { ComponentChildren, VNode } from "preact";
import { useState } from "preact/hooks";

import { ticketTermsOf } from "../../agreement/approvals";
import { hasStaffPort } from "../../agreement/workloads";
import { Confirm } from "../../parts/confirm";
import { lazily } from "../../parts/lazily";
import { useLinkedTask } from "../../parts/linked-task";
import { RefusalPanel } from "../../parts/refusal";
import { Told } from "../../parts/told";
import { call, may, type Who } from "../../session/session";
import { type Open, refresh, useWords } from "../../state";
import { TicketFacts, useTickets } from "./facts";
import { sourcesOf } from "./sources";
import { isOver, type Ticket } from "./ticket";

const Request = lazily(() => import("./request"));
const Answer = lazily(() => import("./answer"));
const StaffLinks = lazily(() => import("./staff-links"));

type Task = { does: "ask" } | { does: "approve" | "refuse" | "end"; ticket: Ticket };
/** A busy desk has hundreds, and the page has more to show below them. */
const FIRST = 4;

function Rows({ tickets, actions }: { tickets: Ticket[]; actions?: (one: Ticket) => ComponentChildren }): VNode {
  const { t, number } = useWords();
  const [isAll, setAll] = useState(false);
  return (
    <>
      <ul class="rules">{(isAll ? tickets : tickets.slice(0, FIRST)).map((one) => <li key={one.ticket}><TicketFacts one={one} />{actions?.(one)}</li>)}</ul>
      {tickets.length > FIRST && <p><button type="button" class="quiet" aria-expanded={isAll} onClick={() => setAll(!isAll)}>{isAll ? t.tickets.fewer : t.tickets.all(number(tickets.length))}</button></p>}
    </>
  );
}

/** The tickets for flows and for workloads, for everybody to see; the party `who` asks, answers and ends as far as it may. */
export default function Tickets({ log, who }: { log: Open; who: Who | undefined }): VNode | null {
  const { t: { tickets: t, admins }, number } = useWords();
  const { plan } = log.adoptions[0]!;
  const own = !who || who.staff ? [] : sourcesOf(plan, who.party);
  const { value, refusal, again } = useTickets(log);
  const [task, setTask] = useState<Task>();
  const [last, setLast] = useState<{ does: Task["does"]; ticket: number; isForStaff: boolean }>();
  const [linked, setLinked] = useState<Ticket>();
  useLinkedTask(["approve", "refuse"], who !== undefined && value !== undefined, (does, route) => {
    const ticket = value?.find((one) => String(one.ticket) === route.get("ticket"));
    if (ticket?.state === "waiting" && ticket.approver === who?.party && may(who, "decide-tickets")) setTask({ does, ticket });
  });
  if (!value) return refusal ? <RefusalPanel refusal={refusal} again={again} /> : null;

  const begin = (next: Task): void => {
    setLast(undefined);
    setTask(next);
  };
  const close = (): void => {
    setTask(undefined);
    again();
  };
  const done = (ticket: number, isForStaff = false): void => {
    setLast({ does: task!.does, ticket, isForStaff });
    close();
    void refresh();
  };
  const end = ({ ticket }: Ticket): Promise<void> => call(`v1/tickets/${ticket}`, { method: "DELETE" }).then(() => done(ticket));
  // The engineer's name can arrive after a link has opened the dialog.
  const chosen = task && task.does !== "ask" ? value.find(({ ticket }) => ticket === task.ticket.ticket) ?? task.ticket : undefined;
  const actions = (ticket: Ticket): ComponentChildren => {
    if (!who || isOver(ticket)) return null;
    const approves = may(who, "decide-tickets") && ticketTermsOf(plan, ticket.flow, ticket)?.approver === who.party;
    const mayEnd = approves || ticket.party === who.party || who.roles.includes("trustee");
    const offered = approves && ticket.state === "waiting" ? (["approve", "refuse"] as const)
      : who.staff ? (approves ? (["refuse"] as const) : []) : mayEnd ? (["end"] as const) : [];
    const mayOpen = ticket.staff && ticket.state === "open" && ticket.party === who.party && !who.staff
      && plan.workloads.some((one) => one.name === ticket.flow && hasStaffPort(one));
    return offered.length > 0 && (
      <span class="buttons">
        {mayOpen && <button type="button" onClick={() => setLinked(ticket)}>{admins.links.title} …<span class="hidden"> {t.name(ticket.ticket)}</span></button>}
        {offered.map((does) => <button key={does} type="button" onClick={() => begin({ does, ticket })}>{t.tasks[does]} …<span class="hidden"> {t.name(ticket.ticket)}</span></button>)}
      </span>
    );
  };
  // What has waited longest stands first.
  const current = [...["waiting", "open"].flatMap((state) => value.filter((one) => one.state === state)), ...value.filter(({ rights }) => rights === "ending")];
  const over = value.filter((one) => isOver(one) && one.rights !== "ending").reverse();
  return (
    <section class="panel tickets" aria-labelledby="tickets">
      <h2 id="tickets">{t.title}</h2>
      {last && <Told>✓ {(last.isForStaff ? admins.requested : t.done[last.does])(last.ticket)}</Told>}
      {refusal && <RefusalPanel refusal={refusal} again={again} />}
      {current.length > 0 ? <Rows tickets={current} actions={actions} /> : <p class="soft">{t.none}</p>}
      {over.length > 0 && <details><summary>{t.over(number(over.length))}</summary><Rows tickets={over} /></details>}
      {own.length > 0 && <p><button type="button" onClick={() => begin({ does: "ask" })}>{t.tasks.ask} …</button></p>}
      {task?.does === "ask" && own.length > 0 && <Request sources={own} close={close} done={done} />}
      {who && chosen && (task?.does === "approve" || task?.does === "refuse") && <Answer plan={plan} party={who.party} does={task.does} ticket={chosen} close={close} done={done} />}
      {chosen && task?.does === "end" && <Confirm title={t.answer.end(chosen.ticket)} action={t.endNow} act={() => end(chosen)} close={close}><TicketFacts one={chosen} /><p>{t.endText}</p></Confirm>}
      {linked !== undefined && <StaffLinks one={linked} close={() => setLinked(undefined)} />}
    </section>
  );
}
