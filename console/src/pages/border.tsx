import type { ComponentChildren, VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { hasEnded, lastDayOf } from "../agreement/ends";
import type { Plan } from "../agreement/plan";
import { type Counted, HANDOVER_MARK, NO_FLOW, type Trouble } from "../log/api";
import { ask } from "../log/client";
import { useAnalyses } from "../parts/analysis";
import { countsTowards, CountryFilter, CountryNotice, useCountry } from "../parts/country-filter";
import { CountryTotals } from "../parts/country-totals";
import { LastDay } from "../parts/ends";
import { Legend, MarkSign } from "../parts/marks";
import { startOf } from "../parts/period";
import { plain } from "../parts/plain";
import { Busy, TroublePanel, WithLog } from "../parts/states";
import { numbers, Table } from "../parts/table";
import { Trend } from "../parts/trend";
import { useSession } from "../session/session";
import { followSize, linkTo, type Open, troubleOf, useLive, useRoute, useWords } from "../state";
import { type Unit, UNITS } from "../text";
import { BorderPicture } from "./border-picture";
import { ClearAbroad, ClearFields } from "./clear-fields";
import { isOfWorkload, type Lane, lanesOf, type Recipient } from "./lanes";
import { isStopped, useStanding } from "./orders/standing";
import { Stopped } from "./orders/stopped";
import { ErasureOutcomes } from "./erasure-outcomes";
import { MirrorNotice } from "./mirror-notice";
import { closedBy, WorkloadTraffic } from "./workloads/endpoints";

interface Period {
  unit: Unit;
  since: number;
  until: number;
}

function PeriodChoice({ period, now, children }: { period: Period; now: number; children: ComponentChildren }): VNode {
  const { t, span } = useWords();
  const isLive = useLive(), country = useCountry();
  const { unit, since, until } = period;
  const go = (to: Unit, time: number): void => { location.hash = linkTo("border", { unit: to, at: time, country }); }; // the browser's way back leads to what was shown
  // Another unit shows what was shown, or its newest part.
  const within = Math.min(until - 1, now);
  return (
    <div class="period">
      <fieldset class="segments">
        <legend class="hidden">{t.border.unit}</legend>
        {UNITS.map((one) => (
          <label key={one}>
            <input type="radio" name="unit" checked={one === unit} onChange={() => go(one, within)} />
            <span>{t.border.units[one]}</span>
          </label>
        ))}
      </fieldset>
      <button type="button" aria-label={t.border.before} title={t.border.before} onClick={() => go(unit, startOf(unit, since, -1))}>‹</button>
      <strong aria-live="polite">{span(unit, since, until)}</strong>
      <button type="button" aria-label={t.border.after} title={t.border.after} disabled={until > now} onClick={() => go(unit, until)}>›</button>
      {isLive && since <= now && now < until && <span class="live">{t.border.live}</span>}
      {children}
    </div>
  );
}

function PassageTable({ plan, at, recipients, link, isHeld }: { plan: Plan; at: number; recipients: Recipient[]; link: (lane: Lane) => string; isHeld: (lane: Lane) => boolean }): VNode | null {
  const { t, number, limit: limitOf, party: nameOf, reason, operation, channel, countries, duration } = useWords();
  const { columns } = t.border;
  // Several codes can say the same to whoever reads it.
  const reasonsOf = ({ flow, passage }: Lane): [string, number][] => {
    const out = new Map<string, number>();
    for (const [key, count] of Object.entries(passage.refused)) {
      const [asked = "", code = ""] = key.split(" "), text = flow ? reason(code) : `${reason(code)} (${operation(asked)})`;
      out.set(text, (out.get(text) ?? 0) + count);
    }
    return [...out];
  };
  // Entries about totals name nobody, so there is nothing to count.
  const counted = ({ passage, declared }: Lane, count: number): string =>
    passage.isPartial ? t.partial.unknown : declared?.kind === "aggregate" || (passage.releases > 0 && passage.people === 0) ? "–" : number(count);
  const rows = recipients.flatMap(({ lanes }) => lanes).filter((lane) => !isOfWorkload(lane));
  if (rows.length === 0) return null;
  return (
    <Table name={t.border.table} class="stacked flows" hasCaption heads={[columns.flow, columns.to, columns.form, ...numbers(columns.releases, columns.people, columns.records), columns.refused, t.border.limit, columns.trend]}>
      {rows.map((lane) => {
        const { flow, party, declared, isInForce, marks, passage, refused } = lane;
        const isHandover = flow.startsWith(HANDOVER_MARK);
        const lastDay = isInForce && declared && lastDayOf(plan, declared);
        return (
          <tr key={lane.key}>
            <th scope="row"><a href={link(lane)}>{channel(flow)}</a></th>
            <td data-label={columns.to}>{declared?.toSubject ? t.border.subjects(plain(party)) : nameOf(party)}{lane.isEarlier && <small>{countries(lane.place?.countries ?? [])}</small>}
              {declared?.links && <small>{t.files.links.short(duration(declared.links.seconds))}</small>}</td>
            <td data-label={columns.form}>{marks.length ? marks.map((mark) => <div key={mark} class="form"><MarkSign mark={mark} /> {t.marks[mark]![0]}
              {mark === "clear" && passage.clear.length > 0 && <small class="clear-fields"><ClearFields lane={lane} /></small>}</div>) : "–"}</td>
            <td data-label={columns.releases} class="n">{number(passage.releases)}</td>
            <td data-label={columns.people} class="n">{counted(lane, passage.people)}</td>
            <td data-label={columns.records} class="n">{isHandover ? "–" : counted(lane, passage.records)}</td>
            <td data-label={columns.refused} class={refused ? "refused" : ""}>
              {refused ? reasonsOf(lane).map(([reason, count]) => <div key={reason}>{number(count)}{t.colon}{reason}</div>) : isHandover ? "–" : "0"}
              {passage.failed && <small>{t.report.contained(passage.failed, number(passage.failed))}</small>}
            </td>
            <td data-label={t.border.limit} class="limit">
              {!isInForce && (lane.isEarlier ? t.border.earlier : isHandover || !flow ? "–" : declared ? t.border.dropped : t.border.undeclared)}
              {isInForce && isHeld(lane) && <div class="refused">{t.orders.mark}</div>}
              {isInForce && declared?.by && <div>{t.agreement.because.alone[declared.by]}</div>}
              {isInForce && (declared?.limits.length ? declared.limits.map((limit) => <div key={limit}>{limitOf(limit)}</div>) : !isHeld(lane) && !declared?.by && !lastDay && "–")}
              {lastDay && <small><LastDay until={lastDay} ended={hasEnded(lastDay, at)} /></small>}
            </td>
            <td data-label={columns.trend}><Trend trend={passage.trend} /></td>
          </tr>
        );
      })}
    </Table>
  );
}

function Totals({ lanes }: { lanes: Lane[] }): VNode {
  const { t, number } = useWords();
  const tile = (name: string, figure: (lane: Lane) => number): VNode => <div><dt>{name}</dt><dd>{number(lanes.reduce((sum, lane) => sum + figure(lane), 0))}</dd></div>;
  return (
    <dl class="tiles panel">
      {tile(t.report.tiles.releases, ({ flow, passage }) => (flow.startsWith(HANDOVER_MARK) ? 0 : passage.releases))}
      {tile(t.parties.countries.handovers, ({ flow, passage }) => (flow.startsWith(HANDOVER_MARK) ? passage.releases : 0))}
      {tile(t.report.tiles.refused, ({ refused }) => refused)}
    </dl>
  );
}

/** What crossed the border in a time, drawn while it is counted first; then what is new comes at once. A log that grows meanwhile waits for its turn. */
function useCounted(since: number, until: number, size: number, isAudited: boolean): { counted?: Counted; trouble?: Trouble; again: () => void } {
  const [round, setRound] = useState({ size });
  const [state, setState] = useState<{ since: number; until: number; isAudited?: boolean; isOver?: boolean; counted?: Counted; trouble?: Trouble }>({ since, until });
  useEffect(() => {
    const stop = new AbortController();
    const take = (counted: Counted, isOver = false): void => setState({ since, until, isAudited, counted, isOver });
    const isFirst = !state.counted || state.since !== since || state.until !== until;
    ask("passages", { since, until }, (counted) => isFirst && take(counted), stop.signal).then(
      (counted) => take(counted, true),
      (error: unknown) => stop.signal.aborted || setState({ since, until, isAudited, isOver: true, trouble: troubleOf(error) }),
    );
    return () => stop.abort();
  }, [since, until, isAudited, round]);
  useEffect(() => void (state.isOver && !state.trouble && size !== round.size && setRound({ size })), [state, size]);
  const again = (): void => setRound({ size });
  return state.since === since && state.until === until && state.isAudited === isAudited ? { ...state, again } : { again };
}

function Crossing({ log }: { log: Open }): VNode {
  const { t, home, number } = useWords();
  const route = useRoute(), country = useCountry();
  const session = useSession(), hasServer = session.phase !== "asking" && !(session.phase === "out" && session.isMirror);
  useEffect(() => (hasServer ? followSize() : undefined), [hasServer]);
  // A page that stays open moves on to the next hour or day, also where no entry comes.
  const [, setHour] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setHour(startOf("hour", Date.now())), 10_000);
    return () => clearInterval(timer);
  }, []);
  const newest = Date.parse(log.opened.newest), now = Math.max(Date.now(), newest);
  const unit = UNITS.find((one) => one === route.get("unit")) ?? "day";
  const since = startOf(unit, Number(route.time("at")) || now), until = startOf(unit, since, 1);
  const { counted, trouble, again } = useCounted(since, until, log.opened.size, log.opened.isAudited);
  // The agreement that was in force at the end of the period; before the first there is nothing to show.
  const [plan = log.adoptions.at(-1)!.plan, ...earlier] = log.adoptions.filter(({ at }) => Date.parse(at) < until).map((adoption) => adoption.plan);
  const link = ({ flow, party, isInForce, passage, endpoint }: Lane): string => (isOfWorkload(passage)
    ? linkTo("evidence", endpoint?.kind === "port" || endpoint?.kind === "origin" ? { kind: "workload.traffic", since, until }
      : endpoint?.kind === "staff" ? { kind: "workload.rights", since, until }
      : { kind: endpoint?.kind === "logs" ? "workload.log-read" : "workload.connected", party, since, until })
    : flow.startsWith(HANDOVER_MARK)
    ? linkTo("evidence", { ...(flow.endsWith("mail") ? { kind: "sign-in.mailed" } : { kind: flow.endsWith("link") ? "session.opened" : "subject.exported", party }), since, until })
    : linkTo("evidence", { kind: isInForce || passage.releases || passage.failed ? "" : "refused", flow: flow || NO_FLOW, party, since, until }));
  const plans: [Plan, ...Plan[]] = [plan, ...earlier];
  const linkFor = (code: string): string => linkTo("border", { unit: route.get("unit"), at: route.time("at"), country: code });
  const [analysis] = useAnalyses([plan]).value ?? [];
  const recipients = counted && lanesOf(plans, counted.passages, analysis).filter(({ countries }) => countsTowards(country, countries));
  // What is stopped is so now, whatever time is shown.
  const orders = useStanding(log), isNow = until > now;
  const isHeld = ({ declared, endpoint, isInForce }: Lane): boolean =>
    isNow && isInForce && (endpoint ? closedBy(orders.standing, plan, endpoint) === "suspended" : declared !== undefined && isStopped(orders.standing, plan, declared));
  return (
    <>
      <h1>{t.border.title}</h1>
      <p class="lead">{t.border.lead(home(plan))}{plan.workloads.length > 0 && ` ${t.workloads.borderLead}`}</p>
      <Stopped log={log} {...orders} />
      <MirrorNotice plan={plan} />
      <PeriodChoice period={{ unit, since, until }} now={now}>
        <CountryFilter plans={plans} choose={(code) => { location.hash = linkFor(code); }} />
      </PeriodChoice>
      <CountryNotice plans={plans} />
      {trouble && <TroublePanel trouble={trouble} retry={again} />}
      {!counted && !trouble && <Busy text={t.border.looking} />}
      {counted && counted.done < counted.all && (
        <div class="progress counting">
          <progress max={counted.all} value={counted.done} aria-label={t.border.counting(number(counted.done), number(counted.all))} />
          <span class="soft">{t.border.counting(number(counted.done), number(counted.all))}</span>
        </div>
      )}
      {counted?.done === counted?.all && counted?.passages.length === 0 && (
        <p class="panel">{t.border.nothing} {(newest < since || newest >= until) && <a href={linkTo("border", { unit, at: newest, country })}>{t.border.newest}</a>}</p>
      )}
      {recipients && (
        <>
          <Totals lanes={recipients.flatMap(({ lanes }) => lanes)} />
          {counted.done === counted.all && counted.passages.length > 0 && <ClearAbroad recipients={recipients} link={link} plan={plan} />}
          <CountryTotals totals={counted.countries} plans={plans} link={linkFor} />
          <BorderPicture plan={plan} recipients={recipients} link={link} isHeld={isHeld} />
          <Legend marks={recipients.flatMap(({ lanes }) => lanes.flatMap(({ marks }) => marks))} />
          <PassageTable plan={plan} at={Math.min(until - 1, Date.now())} recipients={recipients} link={link} isHeld={isHeld} />
          {recipients.some(({ lanes }) => lanes.some(({ declared }) => declared?.links)) && <p class="soft">{t.files.links.border}</p>}
          {counted.passages.some((passage) => passage.isPartial && !isOfWorkload(passage)) && <p class="soft">{t.partial.figures} {t.partial.how}</p>}
          <WorkloadTraffic plan={plan} standing={isNow ? orders.standing : undefined} traffic={{ passages: counted.passages, earlier, since, until }} country={country} />
        </>
      )}
      <ErasureOutcomes log={log} />
    </>
  );
}

export function Border(): VNode {
  return <WithLog title={useWords().t.border.title}>{(log) => <Crossing log={log} />}</WithLog>;
}
