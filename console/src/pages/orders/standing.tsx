import type { ComponentChildren, VNode } from "preact";

import type { Flow, Plan } from "../../agreement/plan";
import { useCurrent } from "../../parts/current";
import { plain } from "../../parts/plain";
import { linkTo, type Open, useWords } from "../../state";
import type { About, Emergency, Notices, Standing } from "./order";

export interface Stands {
  /** For the time being. */
  standing: Standing[];
  /** Certificates that are never taken again. */
  revoked: Standing[];
  emergencies: Emergency[];
  /** Of the parties that are late with some. */
  notices: Notices[];
  /** The server has told. */
  isKnown: boolean;
  again: () => void;
}

/** The response of `GET /v1/orders`. */
export interface OrdersTold {
  suspended: Standing[];
  emergencies?: Emergency[];
  notices?: Notices[];
}
/** What the log calls the changes of what stands. */
const CHANGES = ["order.given", "emergency.ended", "agreement.adopted", "notices.acknowledged", "notices.reported"].map((kind) => ({ kind }));
const endsOf = ({ suspended, emergencies = [], notices = [] }: OrdersTold): (string | undefined)[] =>
  [...[...suspended, ...emergencies].map(({ until }) => until), ...notices.map(({ due }) => due)];

/** What stands by order, as the server tells it. */
export function useStanding({ opened: { size } }: Open): Stands {
  const { value, again } = useCurrent("v1/orders", size, CHANGES, endsOf);
  return { ...standsOf(value), again };
}

export function standsOf(value: OrdersTold | undefined): Omit<Stands, "again"> {
  const { suspended = [], emergencies = [], notices = [] } = value ?? {}, now = Date.now();
  const hasEnded = (until: string | undefined): boolean => until !== undefined && Date.parse(until) <= now;
  return {
    standing: suspended.filter(({ says, until }) => says.startsWith("suspend ") && !hasEnded(until)), revoked: suspended.filter(({ says }) => says.startsWith("revoke ")),
    emergencies, notices: notices.filter(({ overdue }) => overdue > 0), isKnown: value !== undefined,
  };
}

/** Does an order stop what this flow gives? */
export function isStopped(standing: Standing[], plan: Plan, flow: Pick<Flow, "name" | "to" | "module" | "runsWith">): boolean {
  const has = (what: string, name: string): boolean => standing.some((one) => one.what === what && one.name === name);
  for (let at = plan.parties.find(({ name }) => name === flow.to), steps = 0; at && steps <= plan.parties.length; steps++) {
    if (has("party", at.name)) return true;
    const by = at.operatedBy;
    at = plan.parties.find(({ name }) => name === by);
  }
  const maker = plan.flows.find(({ makes }) => makes && makes === flow.runsWith);
  return has("flow", flow.name) || has("module", flow.module) || (maker !== undefined && has("module", maker.module));
}

/** Orders that stop the same as one that is lifted. */
export function stillStopped(standing: Standing[], plan: Plan, lifted: Standing): Standing[] {
  const flow = plan.flows.find(({ name }) => name === lifted.name), none = { name: "", module: "", runsWith: "" };
  const stops = (one: Standing): boolean => (one.what === lifted.what && one.name === lifted.name)
    || (lifted.what === "flow" && flow !== undefined && isStopped([one], plan, flow)) || (lifted.what === "party" && isStopped([one], plan, { ...none, to: lifted.name }));
  return standing.filter((one) => one.order !== lifted.order && stops(one));
}

/** What is stopped, and what is open in an emergency: who ordered it, and until when. `action`: what stands beside each. */
export function StandingList({ standing, revoked, emergencies, notices, action }: Stands & { action?: (one: About) => ComponentChildren }): VNode {
  const { t: { orders: t, evidence, notices: late }, moment, list, number } = useWords();
  const entry = (index: number): VNode => <a href={linkTo("evidence", { entry: index })}>{evidence.number(number(index))}</a>;
  const stopped = (one: Standing): VNode => (
    <li key={one.order}>
      <div>
        <b>{(t.what[one.what] ?? t.other)(plain(one.name))}</b>
        <small>{t.since(moment(one.since), list(one["signed-by"].map(plain)))}{one.until && ` ${t.until(moment(one.until))}`} · {entry(one.receipt)}</small>
        {one.reason && <small>{t.reason} {plain(one.reason)}</small>}
      </div>
      {action?.(one)}
    </li>
  );
  const opened = (one: Emergency): VNode => (
    <li key={one.order}>
      <div>
        <b>{t.emergencies[one.state](plain(one.flow))}</b>
        <small>{t.since(moment(one.since), list(one["signed-by"].map(plain)))} {t.until(moment(one.until))} · {t.emergencies.releases(one.releases, number(one.releases))} · {entry(one.receipt)}</small>
        <small>{t.emergencies.purpose} {plain(one.purpose)}</small>
      </div>
      {action?.(one)}
    </li>
  );
  return (
    <>
      {emergencies.length > 0 && (
        <>
          <h2>{t.emergencies.title}</h2>
          <ul class="rules">{emergencies.map(opened)}</ul>
        </>
      )}
      {standing.length > 0 && <><h2>{t.title}</h2><ul class="rules">{standing.map(stopped)}</ul></>}
      {notices.length > 0 && (
        <>
          <h2>{late.title}</h2>
          <ul class="rules">
            {notices.map(({ party, overdue, due }) => <li key={party}><div><b>{late.overdue(plain(party), overdue, number(overdue))}</b><small>{late.due(moment(due))}</small></div></li>)}
          </ul>
        </>
      )}
      {revoked.length > 0 && (
        <details>
          <summary>{t.revoked(revoked.length, number(revoked.length))}</summary>
          <ul class="rules">{revoked.map(stopped)}</ul>
        </details>
      )}
    </>
  );
}

export const hasAny = (stands: Stands): boolean => isUrgent(stands) || stands.revoked.length > 0;
/** Is there anything that nobody should overlook? */
export const isUrgent = ({ standing, emergencies, notices }: Stands): boolean => standing.length + emergencies.length + notices.length > 0;

/** For pages where nothing is ordered. */
export function StandsNow({ log }: { log: Open }): VNode | null {
  const { t: { orders: t } } = useWords();
  const stands = useStanding(log);
  return hasAny(stands) ? <section class={`panel ${isUrgent(stands) ? "stopped-now" : ""}`} aria-label={t.title}><StandingList {...stands} /></section> : null;
}
