import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import type { Adoption, OwnEntries, Trouble } from "../../log/api";
import { ask } from "../../log/client";
import { disclosedBy, handoverOf, placeOf } from "../../log/disclosed";
import type { Entry } from "../../log/entry";
import { plain } from "../../parts/plain";
import { save } from "../../parts/save";
import { Busy, TroublePanel } from "../../parts/states";
import { linkTo, refresh, troubleOf, useLog, useWords } from "../../state";
import { givenBy, type Held, type Received } from "./held";
import { Tickets } from "./tickets";
import { useNames } from "./use-names";

const SHOWN = 20;
const DEPOSIT_TIMES = "the deposit times of ";

const spell = (gives: Received["gives"]): string =>
  Object.entries(gives).flatMap(([collection, fields]) => Object.entries(fields).map(([field, form]) => `${collection}.${field}=${form}`)).sort().join();

/** True if the export counts the entry in this item. Another version of the agreement may describe the same flow differently. */
function isOf(received: Received, entry: Entry, adoptions: Adoption[]): boolean {
  const plan = adoptions.find(({ version }) => version === entry.agreement)?.plan, place = placeOf(plan, received.to);
  const isSameWay = received.flow ? entry.kind === "released" && entry.flow === received.flow : handoverOf(entry) === received.channel;
  return isSameWay && (entry.to ?? entry.party) === received.to && entry.at >= received.first && entry.at <= received.last
    && place?.countries.join() === received.countries?.join() && place?.abroad === received.abroad
    && (plan?.parties.find(({ name }) => name === received.to)?.legalName ?? "") === (received["legal-name"] ?? "")
    && plan?.flows.find(({ name }) => name === entry.flow)?.use === received.use
    && entry.query === received.query && entry.reference === received["referenced-by"]
    && entry.file === received.file && entry.linked?.join() === received.linked?.join()
    && (entry.link !== undefined && !entry.linked) === (received.channel === "file-link")
    && entry.lookup?.join() === received["found-by"]?.join() && spell(disclosedBy(plan, entry)) === spell(received.gives);
}

interface Properties {
  held: Held;
  received: Received;
  /** Nothing while they are being checked. */
  own: OwnEntries | undefined;
}

/** The newest first, as they are found; each is a place in the log and its time. */
function useTimes({ held, received, own }: Properties): { found: { index: number; at: string; ticket: number | undefined }[]; isDone: boolean; trouble?: Trouble } {
  const [state, setState] = useState<ReturnType<typeof useTimes>>({ found: [], isDone: false });
  const log = useLog(), adoptions = log.phase === "open" ? log.adoptions : [];
  useEffect(() => {
    if (!own) return;
    const stop = new AbortController();
    const kind = received.flow ? "released" : received.channel === "link" ? "session.opened" : "subject.exported";
    const filter = { ...(received.channel === "sign-in-mail" ? { kind: "sign-in.mailed" as const, party: "" } : { kind, party: received.to }), flow: received.flow ?? "", subject: held.pseudonym ?? "" };
    const found = own.entries.filter(({ entry }) => isOf(received, entry, adoptions)).map(({ index, entry }) => ({ index, at: entry.at, ticket: entry.ticket }));
    const show = (isDone: boolean): void => setState({ found: found.toSorted((a, b) => b.index - a.index), isDone });
    const take = async (indexes: number[]): Promise<void> => {
      for (const index of indexes) {
        const [line] = await ask("entries", { from: index, to: index + 1 });
        const entry = line ? (JSON.parse(line) as Entry) : undefined;
        if (entry && isOf(received, entry, adoptions)) found.push({ index, at: entry.at, ticket: entry.ticket });
      }
      if (found.length >= received.times) stop.abort(); // there are no more, and the log may be long
      show(found.length >= received.times);
    };
    const search = async (): Promise<void> => {
      if (found.length >= received.times) return show(true);
      await refresh(); // the entry of this very sign-in may be newer than the page
      const from = await ask("indexAt", { time: Date.parse(received.first) }), to = await ask("indexAt", { time: Date.parse(received.last) + 1 });
      let taken = Promise.resolve();
      await ask("search", { filter, from, to }, ({ found: indexes }) => { if (indexes.length) taken = taken.then(() => take(indexes)); }, stop.signal);
      await taken;
      show(own.pending === 0);
    };
    search().catch((error: unknown) => setState({ found, isDone: true, trouble: troubleOf(error) }));
    return () => stop.abort();
  }, [held, received, own]);
  return state;
}

/** Split entries are named by the export. The others are found in the public evidence by the person's pseudonym. */
function Times(properties: Properties): VNode {
  const { t: common, moment, number } = useWords();
  const t = common.myData;
  const [count, setCount] = useState(SHOWN);
  const { found, isDone, trouble } = useTimes(properties);
  if (trouble) return <TroublePanel trouble={trouble} />;
  const isPartial = isDone && "omitted-entries" in properties.held && found.length < properties.received.times;
  if (isDone && found.length === 0 && !isPartial) return <p class="verdict bad" role="alert">{t.got.none}</p>;
  return (
    <>
      {found.some(({ ticket }) => ticket) && <Tickets {...properties.received} isMeant={({ ticket }) => found.some((one) => one.ticket === ticket)} />}
      <ul class="times">
        {found.slice(0, count).map(({ index, at }) => (
          <li key={index}>
            <span>{moment(at)}</span>
            <a href={linkTo("evidence", { entry: index })}>{common.evidence.number(number(index))}</a>
            <button type="button" class="quiet" onClick={() => void ask("proof", { index }).then((proof) => save(`${index}.tlog-proof`, "text/plain", proof))}>{t.got.proof}</button>
          </li>
        ))}
      </ul>
      {found.length > count && <button type="button" onClick={() => setCount(found.length)}>{t.held.more(number(found.length))}</button>}
      {isPartial ? <p class="soft small">{t.held.partial}</p> : isDone ? <p class="good small" role="status">✓ {t.got.proved}</p> : <Busy text={t.got.searching} />}
    </>
  );
}

/** What a recipient learned besides fields. The export names these facts in the terms of the agreement's analysis. */
function Also({ facts }: { facts: string[] }): VNode {
  const { t: { myData, mySummary: { recipient: t } }, list } = useWords(), names = useNames();
  const timed = facts.filter((fact) => fact.startsWith(DEPOSIT_TIMES)).map((fact) => names.collection(fact.slice(DEPOSIT_TIMES.length)));
  const others = facts.filter((fact) => !fact.startsWith(DEPOSIT_TIMES)).map((fact) => t.facts[fact] ?? plain(fact));
  return <p class="small">{myData.got.also} {list([...others, ...(timed.length > 0 ? [t.storedWhen(timed.join(", "))] : [])])}</p>;
}

/** One item of the export's `recipients`. `showsPlace` is set if the party's countries differ between its items. */
export function Release({ held, received, own, isAbroad, showsPlace }: Properties & { isAbroad: boolean; showsPlace: boolean }): VNode {
  const { t: common, countries, term, list, day, number, form: inWords } = useWords(), names = useNames();
  const nameOf = (collection: string, field: string): string => {
    const category = (held.collections[collection] ?? held["referenced-in"]?.[collection])?.categories[field];
    return category ? term(category) : names.field(collection, field);
  };
  const t = common.myData;
  const [isOpen, setOpen] = useState(false);
  const { gives, use, times, last } = received;
  const log = useLog(), then = log.phase === "open" ? log.adoptions.find(({ at }) => Date.parse(at) <= Date.parse(last)) : undefined;
  const by = then?.plan.flows.find(({ name }) => name === received.flow)?.by;
  const keyOf = (collection: string): string | undefined => then?.plan.collections.find(({ name }) => name === collection)?.key;
  const foundBy = (received["found-by"] ?? []).map((name) => nameOf(...(name.split(".") as [string, string])));
  const [searched] = received.query?.split(".") ?? [], [referring, role = ""] = received["referenced-by"]?.split(".") ?? [];
  const stored = referring ? held["referenced-in"] : held.collections;
  const all = givenBy(received).map(({ collection, field, form }) =>
    ({ name: nameOf(collection, field), form, isHeld: stored?.[collection]?.["stored-fields"]?.includes(field) || stored?.[collection]?.records.some((record) => field in record.fields || field === keyOf(collection)) }));
  // Several fields can be of one kind: what is said of one is not said again.
  const items = all.filter(({ name, form, isHeld }, i) => isHeld && all.findIndex((other) => other.isHeld && other.name === name && other.form === form) === i);
  // What is not kept now may have been then: entries tell what a flow may give, not what there was to give.
  const gone = [...new Set(all.map(({ name }) => name))].filter((name) => !items.some((item) => item.name === name));
  const fileLabel = (name: string): string => {
    const [collection = "", field = ""] = name.split(".");
    return `${names.collection(collection)} › ${names.field(collection, field)}`;
  };
  return (
    <li class="release">
      {showsPlace && received.countries && <p class="place">{countries(received.countries)}{isAbroad && `, ${common.agreement.abroad}`}</p>}
      {!received.flow && <p>{received.channel === "sign-in-mail" ? t.got.mailed : received.channel === "link" ? t.got.link : t.got.exported}</p>}
      {received.file && <p>{common.files.mine[received.channel === "file-link" ? "linked" : "downloaded"](fileLabel(received.file))}</p>}
      {received.linked && <p>{common.files.mine.alsoLinked(list(received.linked.map(fileLabel)))}</p>}
      {foundBy.length > 0 && <p>{t.got.foundBy(list(foundBy))}</p>}
      {referring ? <p>{common.dataModel.mine.referenced(names.collection(referring), names.field(referring, role))}</p> : searched && <p>{common.dataModel.mine.queried(names.collection(searched))}</p>}
      {use && <p><span class="soft">{t.got.for}</span> {term(use)}</p>}
      {by && <p>{t.got.by[by]}</p>}
      {received.channel === "module-output" && <p>{common.mySummary.recipient.computed}</p>}
      {(items.length > 0 || typeof gives === "string") && <p class="soft">{t.got.what}</p>}
      <ul class="gave">
        {items.map(({ name, form }) => <li key={`${name} ${form}`}>{name} <span class="soft">({common.mySummary.recipient.forms[form] ?? inWords(form)})</span></li>)}
        {typeof gives === "string" && <li>{plain(gives)}</li>}
      </ul>
      {received.also && <Also facts={received.also} />}
      {gone.length > 0 && <p class="soft small">{t.got.maybe(list(gone))}</p>}
      <p class="soft small">{t.got.times(times, number(times), day(last))}</p>
      {held.pseudonym && <button type="button" class="quiet" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>{isOpen ? t.got.fewer : t.got.each}</button>}
      {isOpen && <Times held={held} received={received} own={own} />}
    </li>
  );
}
