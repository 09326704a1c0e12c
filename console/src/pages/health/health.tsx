import type { ComponentChildren, VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import { ask } from "../../log/client";
import type { Entry } from "../../log/entry";
import { Command, useServerText } from "../../parts/command";
import { ConfirmButton } from "../../parts/confirm";
import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { Busy } from "../../parts/states";
import { numbers, Table } from "../../parts/table";
import { WithWho } from "../../parts/with-who";
import type { Refusal } from "../../session/api";
import { limitedFlow } from "../../session/limits";
import { call, callJson, ownChanges, refusalOf, useSession, type Who } from "../../session/session";
import { useLog, useWords } from "../../state";
import { Snapshots } from "../custody/snapshots";
import { needsAttention } from "../findings/finding";
import { FindingList, Level } from "../findings/list";
import { type Problem, problemsOf, type Status } from "./checks";
import { Curve, type Rate, SAMPLES } from "./curve";
import { between, type Figure, parseMetrics, quantile, sumOf } from "./metrics";

const EVERY_MS = 5000;

interface Sample {
  at: number;
  status: Status;
  /** Nothing where this address has none. */
  figures?: Figure[];
}

/** Some addresses give none; then they are not asked for again. */
let hasMetrics = true;
async function fetchFigures(): Promise<Figure[] | undefined> {
  if (!hasMetrics) return undefined;
  try {
    return parseMetrics(await (await call("metrics")).text());
  } catch (error) {
    hasMetrics = refusalOf(error).status !== 404;
    return undefined;
  }
}

/** Samples as long as the page is in sight; the first stays, to count from. */
function useSamples(): { first?: Sample; last?: Sample; rates: Rate[]; refusal?: Refusal; again: () => void } {
  const [state, setState] = useState<{ first?: Sample; last?: Sample; rates: Rate[]; refusal?: Refusal }>({ rates: [] });
  const { phase } = useSession(), changes = ownChanges.use();
  const go = useRef<() => Promise<void>>(async () => undefined);
  go.current = async () => {
    try {
      const [status, figures] = await Promise.all([callJson<Status>("v1/status"), fetchFigures()]);
      const sample: Sample = { at: Date.now(), status, ...(figures && { figures }) };
      setState(({ first = sample, last, rates }) => {
        const count = last?.figures && sample.figures ? sumOf(between(last.figures, sample.figures), "holdfast_requests_total") : undefined;
        const rate = count === undefined ? [] : [{ at: sample.at, requests: (1000 * count) / (sample.at - last!.at) }];
        return { first, last: sample, rates: [...rates, ...rate].slice(-SAMPLES) };
      });
    } catch (error) {
      setState((before) => ({ ...before, refusal: refusalOf(error) }));
    }
  };
  useEffect(() => {
    if (phase !== "in") return;
    void go.current();
    const timer = setInterval(() => void (document.visibilityState === "visible" && go.current()), EVERY_MS);
    return () => clearInterval(timer);
  }, [phase, changes]);
  return { ...state, again: () => void go.current() };
}

/** So many entries are looked through by themselves: some megabytes. */
const BACK = 50_000;

interface Newest {
  /** Nothing while it is looked for; null where it is not among those that were looked through. */
  entry?: Entry | null;
  /** Looks through the rest of the log. */
  further?: () => void;
}

/** The newest entry of a kind. */
function useNewest(kind: string): Newest {
  const log = useLog();
  const size = log.phase === "open" ? log.opened.size : 0;
  const [isWhole, setWhole] = useState(false);
  const [state, setState] = useState<{ entry: Entry | null; from: number; to: number }>();
  useEffect(() => {
    if (!size) return;
    const stop = new AbortController();
    // What was looked through before is not looked through again.
    const start = isWhole ? 0 : Math.max(size - BACK, 0), from = state && state.from <= start ? state.to : start;
    const take = (index: number): void => {
      stop.abort(); // older ones are of no interest
      void ask("entries", { from: index, to: index + 1 }).then(([line]) => line && setState({ entry: JSON.parse(line) as Entry, from: start, to: size }));
    };
    ask("search", { filter: { kind, party: "", flow: "" }, from, to: size }, ({ found: [index] }) => void (index !== undefined && take(index)), stop.signal)
      .then(() => setState((before) => ({ entry: before?.entry ?? null, from: before ? Math.min(before.from, start) : start, to: size })), () => undefined);
    return () => stop.abort();
  }, [size, kind, isWhole]);
  return { ...(state && { entry: state.entry }), ...(state && !state.entry && state.from > 0 && { further: () => setWhole(true) }) };
}

/** Of a flow's limit the flow, of a prohibition's what it forbids, of a law's the law, its rule and the country. */
function useLimitName(): (limit: string) => string {
  const { t, term, country } = useWords();
  const log = useLog();
  const bulk = log.phase === "open" ? (log.adoptions[0]?.plan.prohibitions ?? []).filter(({ atMost }) => atMost) : [];
  return (limit) => {
    const own = bulk[Number(/^bulk:(\d+)$/.exec(limit)?.[1] ?? 0) - 1];
    if (own) return t.agreement.prohibitedTo(term(own.category), own.to.map((to) => (/^[A-Z]{2}$/.test(to) ? t.place(country(to)) : plain(to))).join(", "));
    return plain(limitedFlow(limit) ?? limit.replaceAll("/", " · "));
  };
}

const keyOf = ({ code, name, detail }: Problem): string => `${code} ${name ?? detail ?? ""}`;

function ProblemRow({ problem, clock, isTrustee, again }: { problem: Problem; clock: Status["clock"]; isTrustee: boolean; again: () => void }): VNode {
  const { t: { health: t }, moment } = useWords();
  const serverText = useServerText();
  const { code, level, detail, reason, command, confirm, name } = problem;
  const known = t.details[reason ?? ""]?.(moment(clock["machine"] ?? ""), moment(clock["time"] ?? ""));
  const [title, text] = t.find[code]!;
  return (
    <li class={`panel finding ${level}`}>
      <Level level={level} />
      <h3>{title}</h3>
      <p>{text}</p>
      {name && <p class="soft"><b>{plain(name)}</b></p>}
      {known ? <p class="soft">{known}</p> : detail && <p class="soft" lang="en">{serverText(detail)}</p>}
      {confirm && isTrustee && (
        <p><ConfirmButton label={t.confirm(moment(confirm))} title={title} action={t.confirm(moment(confirm))} act={() => call("v1/clock", { method: "POST", body: { time: confirm } }).then(again)}>
          <p>{text} {t.confirmText}</p></ConfirmButton></p>
      )}
      {!isTrustee && <p class="soft small">{t.askTrustee}</p>}
      {command && isTrustee && <p><span class="soft small">{t.mend}</span> <Command line={command} /></p>}
    </li>
  );
}

function Now({ first, last, rates }: { first: Sample; last: Sample; rates: Rate[] }): VNode {
  const { t: { health: t }, number, duration } = useWords();
  if (!last.figures || !first.figures) return <p class="panel">{t.now.missing}</p>;
  // Of a page that was just opened nothing has been counted yet.
  const since = between(first.figures, last.figures);
  const isFresh = sumOf(since, "holdfast_flow_duration_seconds_count") === 0;
  const times = isFresh ? last.figures : since;
  const within = (share: number): string => {
    const found = quantile(times, share);
    return found === undefined ? t.now.none : found === Infinity ? `> ${duration(5)}` : found < 1 ? `${number(found * 1000)} ms` : duration(found);
  };
  const count = (name: string, pattern = /^/): string => number(sumOf(name === "holdfast_requests_total" ? times : last.figures!, name, ({ status = "" }) => pattern.test(status)));
  const waiting = (queue: string): string => number(sumOf(last.figures!, "holdfast_statistic", ({ name }) => name === queue));
  return (
    <div class="panel now">
      <Curve rates={rates} />
      <dl class="tiles">
        <div><dt>{t.now.requests}</dt><dd>{number(Math.round((rates.at(-1)?.requests ?? 0) * 10) / 10)}</dd></div>
        <div><dt>{t.now.median}</dt><dd>{within(0.5)}</dd></div>
        <div><dt>{t.now.slow}</dt><dd>{within(0.99)}</dd></div>
        <div><dt>{t.now.underway}</dt><dd>{count("holdfast_requests_in_flight")}</dd></div>
        <div><dt>{t.now.entriesWaiting}</dt><dd>{waiting("evidence_waiting")}</dd></div>
        <div><dt>{t.now.erasuresWaiting}</dt><dd>{waiting("erasures_waiting")}</dd></div>
        <div><dt>{t.now.connections}</dt><dd>{count("holdfast_connections")}</dd></div>
        <div><dt>{t.now.failed}</dt><dd>{count("holdfast_requests_total", /^5/)}</dd></div>
        <div><dt>{t.now.refused}</dt><dd>{count("holdfast_requests_total", /^4/)}</dd></div>
      </dl>
      <p class="soft small">{isFresh ? t.start : t.since}</p>
    </div>
  );
}

function Storage({ status }: { status: Status }): VNode {
  const { t: { health: { disk: t } }, bytes, number } = useWords();
  const { storage } = status, days = storage["disk_days_left"], used = storage["bytes_on_disk"] ?? 0, free = storage["bytes_free"] ?? 0;
  const parts = [[t.records, "records_bytes_on_disk"], [t.keys, "keys_bytes_on_disk"], [t.log, "log_bytes_on_disk"]] as const;
  return (
    <section class="panel" aria-labelledby="disk">
      <h2 id="disk">{t.title}</h2>
      <p class="large">{bytes(free)} <small>{t.free}</small></p>
      <meter min={0} max={free + used} low={0.1 * (free + used)} high={0.3 * (free + used)} optimum={free + used} value={free} aria-label={t.free} />
      <p>{days === undefined ? t.steady : t.days(days, number(days))}</p>
      <dl class="facts">{parts.map(([name, key]) => <div key={key}><dt>{name}</dt><dd>{bytes(storage[key] ?? 0)}</dd></div>)}</dl>
    </section>
  );
}

function Dates({ status, consoleUntil, now }: { status: Status; consoleUntil: string; now: number }): VNode | null {
  const { t: { health: { dates: t } }, day, number } = useWords();
  if (!status.certificates) return null;
  const rows = [[t.server, status.certificates["server-until"]], [t.console, consoleUntil], [t.authority, status.certificates["authority-until"]]].filter((row): row is [string, string] => Boolean(row[1]));
  return (
    <section class="panel" aria-labelledby="dates">
      <h2 id="dates">{t.title}</h2>
      <dl class="facts">
        {rows.map(([name, until]) => {
          const days = Math.max(Math.floor((Date.parse(until) - now) / 86_400_000), 0);
          return <div key={name}><dt>{name}</dt><dd>{day(until)}<small>{t.left(days, number(days))}</small></dd></div>;
        })}
      </dl>
    </section>
  );
}

function Care({ status, backup, jobs }: { status: Status; backup: Newest; jobs: number | undefined }): VNode {
  const { t: { health: { care: t } }, moment, day, number } = useWords();
  const sweep = useNewest("retention.swept");
  const when = ({ entry, further }: Newest): ComponentChildren => (entry === undefined ? t.looking : entry ? moment(entry.at) : further ? (
    <>{t.notLately(number(BACK))} <button type="button" class="quiet" onClick={further}>{t.further}</button></>
  ) : t.never);
  return (
    <section class="panel" aria-labelledby="care">
      <h2 id="care">{t.title}</h2>
      <dl class="facts">
        <div><dt>{t.backup}</dt><dd>{when(backup)}</dd></div>
        <div><dt>{t.erasures}</dt><dd>{status["erasures-unfinished"] ? number(status["erasures-unfinished"]) : t.none}</dd></div>
        <div><dt>{t.sweep}</dt><dd>{when(sweep)}{sweep.entry && <small>{t.swept(sweep.entry.records ?? 0, number(sweep.entry.records ?? 0))}</small>}</dd></div>
        {jobs !== undefined && <div><dt>{t.jobs}</dt><dd>{jobs ? number(jobs) : t.none}</dd></div>}
        <div><dt>{t.version}</dt><dd>{plain(status.agreement)}, {number(status.version)}</dd></div>
        <div><dt>{t.entries}</dt><dd>{number(status.log.entries)}</dd></div>
      </dl>
      {status.dropped?.map((one) => <p key={one.collection} class="soft small">{t.dropped(plain(one.collection), day(one["held-until"]))}</p>)}
    </section>
  );
}

function Tables({ status, figures }: { status: Status; figures: Figure[] }): VNode {
  const { t: { health: t, version: versionOf }, number, moment, bytes, limit: limitOf } = useWords();
  const nameOf = useLimitName();
  const slow = (flow: string): string => {
    const found = quantile(figures, 0.99, flow);
    return found === undefined ? "–" : found === Infinity ? "> 5 s" : `${number(found * 1000)} ms`;
  };
  return (
    <>
      {status.limits && status.limits.length > 0 && (
        <Table name={t.limits.title} hasCaption heads={[t.limits.limit, t.limits.spent, t.limits.renews]}>
          {status.limits.map(({ limit, text, amount, spent, renews }) => (
            <tr key={limit}><th scope="row">{limitOf(text)}<small>{nameOf(limit)}</small></th>
              <td><progress max={amount} value={spent} aria-label={plain(limit)} /><small>{t.limits.of(number(spent), number(amount))}</small></td><td class="form">{moment(renews)}</td></tr>
          ))}
        </Table>
      )}
      {status.flows && status.flows.length > 0 && (
        <Table name={t.flows.title} hasCaption heads={[t.flows.flow, t.flows.to, ...numbers(t.flows.releases, t.flows.size, t.flows.slow, t.flows.contained), t.flows.last]}>
          {status.flows.map(({ flow, to, version, releases, bytes: size, contained, last }) => (
            <tr key={`${flow} ${to} ${version}`}>
              <th scope="row">{plain(flow)}<small>{versionOf(version)}</small></th><td>{plain(to)}</td><td class="n">{number(releases)}</td><td class="n">{bytes(size)}</td>
              <td class="n">{slow(flow)}</td><td class="n">{number(contained)}</td><td class="form">{moment(last)}</td>
            </tr>
          ))}
        </Table>
      )}
    </>
  );
}

function Shown({ who }: { who: Who }): VNode {
  const { t: { health: t, pages, findings: { acknowledge } }, moment } = useWords();
  const log = useLog();
  const { first, last, rates, refusal, again } = useSamples();
  const backup = useNewest("backup.taken");
  const [jobs, setJobs] = useState<number>();
  useEffect(() => {
    callJson<{ jobs: { state: string }[] }>("v1/jobs").then(({ jobs: all }) => setJobs(all.filter(({ state }) => !["finished", "failed", "cancelled"].includes(state)).length), () => undefined);
  }, [last?.status.log.entries]);
  if (!last || !first) return refusal ? <RefusalPanel refusal={refusal} again={again} /> : <Busy text="…" />;
  const { status } = last;
  const trustee = log.phase === "open" ? log.adoptions[0]?.plan.parties.find(({ role }) => role === "trustee")?.name : undefined;
  const recent = first.figures && last.figures ? between(first.figures, last.figures) : [];
  const lastBackup = backup.entry ? Date.parse(backup.entry.at) : backup.entry === null && !backup.further ? 0 : undefined;
  const problems = problemsOf({ status, recent, backup: lastBackup, consoleUntil: who.consoleUntil, trustee }, last.at);
  const findings = status.attention?.filter(needsAttention) ?? [];
  return (
    <>
      <h1>{t.title}</h1>
      <p class="lead">{t.lead}</p>
      {refusal && <RefusalPanel refusal={refusal} again={again} />}
      {problems.length === 0 ? (
        findings.length === 0 && !refusal && <section class="panel well"><h2>✓ {t.well}</h2><p class="soft">{t.wellText(moment(last.at))}</p></section>
      ) : (
        <>
          <h2 class="hidden">{t.first}</h2>
          <ul class="findings">{problems.map((problem) => <ProblemRow key={keyOf(problem)} problem={problem} clock={status.clock} isTrustee={!who.staff && who.roles.includes("trustee")} again={again} />)}</ul>
        </>
      )}
      <FindingList title={pages.findings} findings={findings.filter(({ acknowledged }) => !acknowledged)} who={who} />
      <FindingList title={acknowledge.list} findings={findings.filter(({ acknowledged }) => acknowledged)} who={who} />
      <h2>{t.now.title}</h2>
      <Now first={first} last={last} rates={rates} />
      <div class="trio">
        <Storage status={status} />
        <Dates status={status} consoleUntil={who.consoleUntil} now={last.at} />
        <Care status={status} backup={backup} jobs={jobs} />
      </div>
      <Snapshots rows={status.snapshots ?? []} />
      <Tables status={status} figures={last.figures ?? []} />
    </>
  );
}

export default function Health(): VNode {
  return <WithWho isFor={({ roles }) => roles.includes("trustee") || roles.includes("overseer")}>{(who) => <Shown who={who} />}</WithWho>;
}
