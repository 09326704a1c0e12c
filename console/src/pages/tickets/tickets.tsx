import type { ComponentChildren, VNode } from "preact";
import { useState } from "preact/hooks";

import { ticketTermsOf } from "../../agreement/approvals";
import { hasStaffPort } from "../../agreement/workloads";
import { minutesOf } from "../../log/lasts";
import { useCurrent } from "../../parts/current";
import { lazily } from "../../parts/lazily";
import { useLinkedTask } from "../../parts/linked-task";
import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { Told } from "../../parts/told";
import type { Refusal } from "../../session/api";
import { call, may, refusalOf, type Who } from "../../session/session";
import { linkTo, type Open, refresh, useWords } from "../../state";
import { sourcesOf } from "./sources";
import { isOver, type Ticket } from "./ticket";

const Request = lazily(() => import("./request"));
const Answer = lazily(() => import("./answer"));
const StaffLinks = lazily(() => import("./staff-links"));

type Task = { does: "ask" } | { does: "approve" | "refuse" | "end"; ticket: Ticket };
/** A busy desk has hundreds, and the page has more to show below them. */
const FIRST = 4;
/** From this number on, which only a restored log uses, a ticket's number is not the index of its entry. */
const FIRST_STATED_NUMBER = 2 ** 40;
const KINDS = ["ticket.asked", "ticket.ended", "order.given", "agreement.adopted", "workload.rights", "server.started"];

function Row({ one, children }: { one: Ticket; children: ComponentChildren }): VNode {
  const { t: { tickets: t, orders, flow, colon, admins, workloads: { logs, code } }, moment, list, number, duration } = useWords();
  const signers = list((one["signed-by"] ?? []).map(plain)), until = moment(one.until), { releases = 0, counted = 0 } = one;
  const lasts = duration(minutesOf(one.for) * 60);
  const stands = {
    waiting: t.waits(plain(one.approver ?? ""), moment(one.asked)), open: t.approved(signers, until), refused: t.refused(signers, until),
    // A suspension, a restore or a new agreement can also end it, so it need not have expired.
    ended: one.staff && !one["ended-by"] ? admins.report.ended(until) : t.ended(plain(one["ended-by"] ?? ""), until),
  }[one.state];
  return (
    <li>
      <div>
        <b>{one.ticket < FIRST_STATED_NUMBER ? <a href={linkTo("evidence", { entry: one.ticket })}>{t.name(one.ticket)}</a> : t.name(one.ticket)}{colon}{plain(one.purpose)}</b>
        <small>
          {one.staff ? admins.extent(admins.access[one.staff](plain(one.flow)), plain(one.party), lasts) : one.workload ? (one.code ? code : logs).extent(plain(one.workload), plain(one.party), lasts) : `${flow.title(plain(one.flow), plain(one.party))} · ${t.extent(one.subjects, number(one.subjects), lasts)}`}
          {releases > 0 && ` · ${t.given(orders.emergencies.releases(releases, number(releases)), counted, number(counted))}`}
        </small>
        <small class={one.state === "open" ? "good" : one.state === "refused" ? "refused" : ""}>{stands}</small>
        {one.rights && <small class={one.rights === "ending" ? "refused" : ""}>{admins.rights[one.rights]}</small>}
        {one.reason && <small>{orders.reason} {plain(one.reason)}</small>}
      </div>
      {children}
    </li>
  );
}

function Rows({ tickets, actions }: { tickets: Ticket[]; actions?: (one: Ticket) => ComponentChildren }): VNode {
  const { t, number } = useWords();
  const [isAll, setAll] = useState(false);
  return (
    <>
      <ul class="rules">{(isAll ? tickets : tickets.slice(0, FIRST)).map((one) => <Row key={one.ticket} one={one}>{actions?.(one)}</Row>)}</ul>
      {tickets.length > FIRST && <p><button type="button" class="quiet" aria-expanded={isAll} onClick={() => setAll(!isAll)}>{isAll ? t.tickets.fewer : t.tickets.all(number(tickets.length))}</button></p>}
    </>
  );
}

/** The tickets for flows and for workloads, for everybody to see; the party `who` asks, answers and ends as far as it may. */
export default function Tickets({ log, who }: { log: Open; who: Who | undefined }): VNode | null {
  const { t: { tickets: t, admins }, number } = useWords();
  const { plan } = log.adoptions[0]!, flows = plan.flows.filter(({ request }) => request);
  const own = !who || who.staff ? [] : sourcesOf(plan, who.party);
  const changes = [...KINDS.map((kind) => ({ kind })), ...flows.map(({ name }) => ({ kind: "released", flow: name }))];
  const { value, refusal: unread, again } = useCurrent<{ tickets: Ticket[] }>("v1/tickets", log.opened.size, changes, ({ tickets }) => tickets.map(({ until }) => until));
  const [task, setTask] = useState<Task>();
  const [last, setLast] = useState<{ does: Task["does"]; ticket: number; isForStaff: boolean }>();
  const [linked, setLinked] = useState<number>();
  const [refusal, setRefusal] = useState<Refusal>();
  useLinkedTask(["approve", "refuse"], who !== undefined && value !== undefined, (does, route) => {
    const ticket = value?.tickets.find((one) => String(one.ticket) === route.get("ticket"));
    if (ticket?.state === "waiting" && ticket.approver === who?.party && may(who, "decide-tickets")) setTask({ does, ticket });
  });
  if (!value) return unread ? <RefusalPanel refusal={unread} again={again} /> : null;

  const begin = (next: Task): void => {
    setLast(undefined);
    setRefusal(undefined);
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
  const end = ({ ticket }: Ticket): void => void call(`v1/tickets/${ticket}`, { method: "DELETE" }).then(() => done(ticket), (error: unknown) => {
    setRefusal(refusalOf(error));
    close();
  });
  const actions = (ticket: Ticket): ComponentChildren => {
    if (!who || isOver(ticket)) return null;
    const approves = may(who, "decide-tickets") && ticketTermsOf(plan, ticket.flow, ticket)?.approver === who.party;
    const mayEnd = approves || ticket.party === who.party || who.roles.includes("trustee");
    const offered = approves && ticket.state === "waiting" ? (["approve", "refuse"] as const)
      : who.staff ? (approves ? (["refuse"] as const) : []) : mayEnd ? (["end"] as const) : [];
    const isSure = task?.does === "end" && task.ticket.ticket === ticket.ticket;
    const mayOpen = ticket.staff && ticket.state === "open" && ticket.party === who.party && !who.staff
      && plan.workloads.some((one) => one.name === ticket.flow && hasStaffPort(one));
    return offered.length > 0 && (
      <span class="buttons">
        {mayOpen && <button type="button" onClick={() => setLinked(ticket.ticket)}>{admins.links.title} …<span class="hidden"> {t.name(ticket.ticket)}</span></button>}
        {offered.map((does) => (
          <button key={does} type="button" class={isSure ? "danger" : ""} onClick={() => (isSure ? end(ticket) : begin({ does, ticket }))}>
            {isSure ? t.endNow : `${t.tasks[does]} …`}<span class="hidden"> {t.name(ticket.ticket)}</span>
          </button>
        ))}
      </span>
    );
  };
  // What has waited longest stands first.
  const current = [...["waiting", "open"].flatMap((state) => value.tickets.filter((one) => one.state === state)), ...value.tickets.filter(({ rights }) => rights === "ending")];
  const over = value.tickets.filter((one) => isOver(one) && one.rights !== "ending").reverse();
  return (
    <section class="panel tickets" aria-labelledby="tickets">
      <h2 id="tickets">{t.title}</h2>
      {last && <Told>✓ {(last.isForStaff ? admins.requested : t.done[last.does])(last.ticket)}</Told>}
      {refusal && <RefusalPanel refusal={refusal} />}
      {current.length > 0 ? <Rows tickets={current} actions={actions} /> : <p class="soft">{t.none}</p>}
      {over.length > 0 && <details><summary>{t.over(number(over.length))}</summary><Rows tickets={over} /></details>}
      {own.length > 0 && <p><button type="button" onClick={() => begin({ does: "ask" })}>{t.tasks.ask} …</button></p>}
      {task?.does === "ask" && own.length > 0 && <Request sources={own} close={close} done={done} />}
      {who && (task?.does === "approve" || task?.does === "refuse") && <Answer plan={plan} party={who.party} does={task.does} ticket={task.ticket} close={close} done={done} />}
      {linked !== undefined && <StaffLinks ticket={linked} close={() => setLinked(undefined)} />}
    </section>
  );
}
