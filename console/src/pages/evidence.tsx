import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";

import type { Plan } from "../agreement/plan";
import { NO_FLOW } from "../log/api";
import { ask } from "../log/client";
import { type Entry, isCondition, isKind } from "../log/entry";
import { DayField } from "../parts/day-field";
import { LongList } from "../parts/long-list";
import { isoDay, startOf } from "../parts/period";
import { plain } from "../parts/plain";
import { Restores } from "../parts/restores";
import { TroublePanel, WithLog } from "../parts/states";
import { useWidth } from "../parts/width";
import { type Open, refresh, replaceRoute, useAnswer, useRoute, useWords } from "../state";
import { CheckPanel } from "./check-panel";
import { useEntries, useShown } from "./entries";
import { EntryDetail } from "./entry-detail";
import { FlowPanel } from "./flow-panel";
import { ReceiptPanel } from "./receipt-panel";
import { kindOf, sentence, ticketOf } from "./sentence";

const ROW = 56;
/** In a narrow list a sentence takes up to three lines. */
const HIGH_ROW = 98;
const NARROW = 620;
/** Of a longer log only the newest entries are searched for restores, so that it is not fetched whole. The check finds all. */
const SHORT_LOG = 4096, NEWEST = 128;

interface Values {
  kind: string;
  party: string;
  flow: string;
  since: string;
  until: string;
}

const plansOf = ({ adoptions }: Open): Plan[] => adoptions.map(({ plan }) => plan);

function Filters({ log, values, go }: { log: Open; values: Values; go: (change: Partial<Values> & { entry?: string }) => void }): VNode {
  const words = useWords();
  const { t, number, moment, party } = words;
  const [typed, setTyped] = useState("");
  // The pages write numbers in groups of three, and people copy them so.
  const receipt = /^\d{1,3}([\s,.’]\d{3})+$/.test(typed.trim()) ? typed.replaceAll(/\D/g, "") : typed.trim();
  const plans = log.adoptions.map(({ plan }) => plan);
  const parties = [...new Set([...plans.flatMap((plan) => plan.parties.map(({ name }) => name)), "subject"])];
  const flows = [...new Set(plans.flatMap((plan) => plan.flows.map(({ name }) => name)))];
  const isMissing = receipt !== "" && !(/^\d+$/.test(receipt) && Number(receipt) < log.opened.size);
  const choice = (name: "kind" | "party" | "flow", label: string, options: [string, string][]): VNode => (
    <label>{label}
      <select value={values[name]} onChange={(event) => go({ [name]: event.currentTarget.value })}>
        <option value="">{t.evidence.any}</option>
        {options.map(([value, text]) => <option key={value} value={value}>{text}</option>)}
      </select>
    </label>
  );
  const isFiltered = Object.values(values).some(Boolean);
  return (
    <form class="filters" aria-label={t.evidence.filters} onSubmit={(event) => { event.preventDefault(); if (receipt && !isMissing) go({ kind: "", party: "", flow: "", since: "", until: "", entry: receipt }); }}>
      {choice("kind", t.evidence.kind, [...Object.keys(t.kinds).filter(isKind).map((kind): [string, string] => [kind, kindOf({ kind }, words, plansOf(log))]), ["condition", t.findings.condition]])}
      {choice("party", t.evidence.party, parties.map((name) => [name, party(name)]))}
      {choice("flow", t.evidence.flow, [...flows.map((name): [string, string] => [name, plain(name)]), [NO_FLOW, t.evidence.noFlow]])}
      <label>{t.evidence.day}
        <DayField value={values.until && isoDay(Number(values.until) - 1)} change={(day) => go({ since: "", until: day && String(startOf("day", Date.parse(day), 1)) })} />
      </label>
      <label class="receipt-number">{t.evidence.receipt}
        <span>
          <input inputMode="numeric" autocomplete="off" value={typed} aria-invalid={isMissing} placeholder={number(log.opened.size - 1)}
            onInput={(event) => setTyped(event.currentTarget.value)} />
          <button type="submit" disabled={!receipt || isMissing}>{t.evidence.go}</button>
        </span>
      </label>
      {isFiltered && <button type="button" class="quiet" onClick={() => go({ kind: "", party: "", flow: "", since: "", until: "" })}>{t.evidence.clear}</button>}
      {isMissing && <p class="refused" role="status">{t.evidence.noReceipt}</p>}
      {values.since && <p class="soft">{moment(Number(values.since))} – {moment(Number(values.until))}</p>}
    </form>
  );
}

function TicketSentence({ entry, ticket, plans }: { entry: Entry; ticket: number; plans: Plan[] }): VNode {
  const { value: [asked] = [] } = useAnswer(() => ask("entries", { from: ticket, to: ticket + 1 }), [ticket]);
  return <>{sentence(entry, useWords(), plans, asked ? (JSON.parse(asked) as Entry) : undefined)}</>;
}

function Row({ index, raw, plans }: { index: number; plans: Plan[]; raw: string | null | undefined }): VNode {
  const words = useWords();
  const { t, number, moment } = words;
  if (raw === undefined) return <><span class="what waiting" /><span class="when">{number(index)}</span></>;
  if (raw === null) return <><span class="what refused">✕ {t.check.findings["forged"]}</span><span class="when">{number(index)}</span></>;
  const entry = JSON.parse(raw) as Entry, ticket = ticketOf(entry);
  const isBad = (entry.kind === "refused" && !isCondition(entry)) || entry.kind === "run.failed" || entry.kind === "job.failed" || entry.kind === "workload.blocked" || entry.result === "failed";
  return (
    <>
      <span class={ticket !== undefined || entry.kind === "ticket.asked" || entry.kind === "refused" ? "what wordy" : "what"}>{ticket === undefined ? sentence(entry, words, plans) : <TicketSentence entry={entry} ticket={ticket} plans={plans} />}</span>
      <span class="when"><span class={isBad ? "tag refused" : "tag"}>{kindOf(entry, words, plans)}</span> {number(index)} · {moment(entry.at)}</span>
    </>
  );
}

function Entries({ log }: { log: Open }): VNode {
  const words = useWords();
  const { t, number, moment } = words;
  const route = useRoute();
  // The list stands still while the log grows, until its reader wants the new ones.
  const [size, setSize] = useState(log.opened.size);
  useEffect(() => void (log.opened.size < size && setSize(log.opened.size)), [log.opened.size]);
  const values: Values = { kind: route.get("kind"), party: route.get("party"), flow: route.get("flow"), since: route.time("since"), until: route.time("until") };
  const entry = route.get("entry"), index = /^\d+$/.test(entry) ? Number(entry) : -1;
  const isThere = index >= 0 && index < log.opened.size;
  // An entry that was asked for by its number may be newer than the list, or than what this page knows of the log.
  useEffect(() => {
    if (index < size) return;
    if (isThere) setSize(log.opened.size);
    else void refresh();
  }, [index, isThere]);
  const go = (change: Partial<Values> & { entry?: string }): void => replaceRoute("evidence", { ...values, entry, ...change });

  const { value: bounds, trouble } = useAnswer(async () => ({
    from: values.since ? await ask("indexAt", { time: Number(values.since) }) : 0,
    to: values.until ? Math.min(await ask("indexAt", { time: Number(values.until) }), size) : size,
  }), [values.since, values.until, size]);
  const filter = useMemo(() => ({ kind: values.kind, party: values.party, flow: values.flow }), [values.kind, values.party, values.flow]);
  const shown = useShown(filter, bounds?.from ?? 0, bounds?.to ?? 0);
  const { get, need } = useEntries(size);
  const [sight, setSight] = useState<[number, number]>([0, 0]);
  useEffect(() => {
    const indexes = Array.from({ length: Math.max(Math.min(sight[1], shown.count) - sight[0], 0) }, (_, i) => shown.indexAt(sight[0] + i));
    need(index >= 0 && index < size ? [...indexes, index] : indexes);
  }, [sight, shown.count, index, bounds?.to, size]);
  const raw = index >= 0 ? get(index) : undefined;
  const [list, width] = useWidth<HTMLElement>();
  const isNarrow = width > 0 && width < NARROW;
  const { value: restores = [] } = useAnswer(() => ask("restores", { from: size <= SHORT_LOG ? 0 : size - NEWEST, to: size }), [size]);
  const { releases = 0, refused = 0 } = shown.tally ?? {};
  const tally = [releases && t.border.releases(releases, number(releases)), refused && t.evidence.refused(refused, number(refused))].filter(Boolean);
  const fresh = log.opened.size - size;
  return (
    <div class="columns">
      <section class={isNarrow ? "entries narrow" : "entries"} ref={list} aria-label={t.evidence.list}>
      <Restores restores={restores} />
      <Filters log={log} values={values} go={go} />
      {entry && !isThere && <p class="refused" role="status">{t.evidence.noReceipt}</p>}
      {trouble && <TroublePanel trouble={trouble} />}
      {shown.trouble && <TroublePanel trouble={shown.trouble} retry={() => location.reload()} />}
      <p class="found soft" role="status">
        {shown.searchedTo !== undefined
          ? t.evidence.searching(number(shown.count), shown.searchedTo && moment(shown.searchedTo))
          : t.evidence.found(number(shown.count))}
        {tally.length > 0 && <b class="tally">{tally.join(", ")}</b>}
        {fresh > 0 && <button type="button" class="quiet" onClick={() => setSize(log.opened.size)}>{t.evidence.fresh(fresh, number(fresh))}</button>}
      </p>
        {shown.count === 0 && bounds && shown.searchedTo === undefined && !shown.trouble
          ? <p class="panel">{t.evidence.nothing} <button type="button" class="quiet" onClick={() => go({ kind: "", party: "", flow: "", since: "", until: "" })}>{t.evidence.clear}</button></p>
          : <LongList count={shown.count} rowHeight={isNarrow ? HIGH_ROW : ROW} label={t.evidence.list} chosen={index < 0 ? -1 : shown.placeOf(index)}
              choose={(place) => go({ entry: String(shown.indexAt(place)) })} onSight={(from, to) => setSight([from, to])}
              row={(place) => <Row plans={plansOf(log)} index={shown.indexAt(place)} raw={get(shown.indexAt(place))} />} />}
      </section>
      <div class="side">
        {values.flow && values.party && <FlowPanel log={log} flow={values.flow} party={values.party} since={Number(values.since)} until={Number(values.until)} />}
        {raw && <EntryDetail size={size} plans={plansOf(log)} index={index} raw={raw} close={() => go({ entry: "" })} />}
        <CheckPanel log={log} />
        <ReceiptPanel />
      </div>
    </div>
  );
}

export function Evidence(): VNode {
  const { t } = useWords();
  return (
    <WithLog title={t.evidence.title} refreshFirst>
      {(log) => (
        <>
          <h1>{t.evidence.title}</h1>
          <p class="lead">{t.evidence.lead} {log.opened.isAudited ? t.partial.audited : log.adoptions[0]!.plan.auditors.length > 0 ? t.partial.split : t.partial.linkable}</p>
          <Entries key={log.opened.isAudited} log={log} />
        </>
      )}
    </WithLog>
  );
}

