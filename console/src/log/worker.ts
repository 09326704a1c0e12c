import { type Counted, type Filter, NO_FLOW, type OwnEntries, type Restore } from "./api";
import { utf8 } from "./bytes";
import { Checker } from "./check";
import { type Entry, isCondition, isRestore } from "./entry";
import { sumByCountry } from "./countries";
import { Fault } from "./fault";
import { formerKeys } from "./lineage";
import { type Line, Log } from "./log";
import { parseKey } from "./note";
import { Passages } from "./passages";
import { reveal } from "./private";
import { findTicket, makeReport } from "./report";
import { checkReceipt, checkReceiptIn, parseProof } from "./receipt";
import type { FromWorker, Name, Progress, Requests, ToWorker } from "./requests";
import { isRelease, refusalOf } from "./tally";
import { WIDTH } from "./tiles";
import { judgeWitnesses } from "./witnesses";

/** Fetches, hashes and checks beside the page, so that the page stays quick. */

let log: Log | undefined;
/** The time that was counted last. When the log has grown, only what is new is read. */
let counted: { of: object; since: number; until: number; to: number; passages: Passages } | undefined;
/** Another one for each log that does not go on from the one before. */
let lineage = {};
const cancelled = new Set<number>();
class Cancelled extends Error {}

/** A picture of what was counted so far is made no more often. */
const PICTURE_MS = 250;
/** Other requests, and a cancellation, get their turn at least this often. */
const TURN_MS = 30;
let turn = performance.now();
async function giveWay(): Promise<void> {
  if (performance.now() - turn < TURN_MS) return;
  await new Promise((resume) => setTimeout(resume));
  turn = performance.now();
}

function opened(): Log {
  if (!log) throw new Fault("unreachable");
  return log;
}

function fitting(line: string, { kind, party, flow, subject = "", workload = "" }: Filter): Entry | undefined {
  // Most lines are passed over without being read: what is looked for must stand in them as a JSON string.
  const has = (value: string): boolean => !value || line.includes(JSON.stringify(value));
  if (!(kind === "refused" ? has(kind) || has("lookup.missed") : has(kind === "condition" ? "refused" : kind)) || ![party, flow === NO_FLOW ? "" : flow, subject].every(has)) return undefined;
  const entry = JSON.parse(line) as Entry;
  const isKind = !kind || (kind === "refused" ? refusalOf(entry) : kind === "condition" ? isCondition(entry) : entry.kind === kind);
  return isKind && (!party || entry.party === party || entry.to === party) && (!flow || (entry.flow || NO_FLOW) === flow) && (!subject || entry.subject === subject)
    && (!workload || entry.workload === workload) ? entry : undefined;
}

type Handlers = { [N in Name]: (ask: Requests[N]["ask"], tell: (progress: Progress<N>) => Promise<void>) => Promise<Requests[N]["answer"]> };

const handlers: Handlers = {
  async open({ source, seen, known }) {
    const next = await Log.open(source, seen, known, !log);
    if (!log) void next.log.adoptions().catch(() => undefined); // what is asked next is read meanwhile
    if (!log || !(await next.log.goOnFrom(log))) lineage = {};
    log = next.log;
    return next.opened;
  },
  entries: ({ from, to }) => opened().entries(from, to),
  indexAt: ({ time }) => opened().firstWhere((entry) => Date.parse(entry.at) >= time),
  adoptions: () => opened().adoptions(),
  async search({ filter, from, to }, tell) {
    for await (const { first, entries } of opened().bundles(from, to, true)) {
      const found: number[] = [], tally = { releases: 0, refused: 0 };
      for (let i = entries.length - 1; i >= 0; i--) {
        const index = first + i, line = entries[i], entry = line && index >= from && index < to && fitting(line, filter);
        if (!entry) continue;
        found.push(index);
        tally.releases += Number(isRelease(entry));
        tally.refused += refusalOf(entry)?.requests ?? 0;
      }
      await tell({ found, ...tally, at: (JSON.parse(entries.find((line) => line !== null) ?? "{}") as Partial<Entry>).at ?? "" });
    }
    return null;
  },
  async passages({ since, until }, tell) {
    const all = opened(), of = lineage;
    const start = await all.firstWhere((entry) => Date.parse(entry.at) >= since), to = await all.firstWhere((entry) => Date.parse(entry.at) >= until);
    const before = counted?.of === of && counted.since === since && counted.until === until && counted.to <= to ? counted : undefined;
    counted = undefined; // until this is whole
    const passages = before?.passages ?? new Passages(since, until);
    const adoptions = await all.adoptions(), home = adoptions.find(({ at }) => Date.parse(at) < until)?.plan.home ?? [];
    passages.plans = adoptions.map(({ plan }) => plan);
    const from = before?.to ?? start;
    const soFar = (unread: number): Counted => ({ passages: passages.result(), countries: sumByCountry(passages.shares(), home), all: to - start, done: to - start - unread });
    let told = performance.now();
    for await (const { first, entries } of all.bundles(from, to, true)) {
      entries.forEach((entry, i) => {
        if (entry !== null && first + i >= from && first + i < to) passages.add(JSON.parse(entry) as Entry);
      });
      await giveWay();
      if (performance.now() - told < PICTURE_MS) continue;
      await tell(soFar(Math.max(first - from, 0)));
      told = performance.now();
    }
    counted = { of, since, until, to, passages };
    return soFar(0);
  },
  check: ({ keys }, tell) => new Checker(opened(), keys).run((done) => tell({ done })),
  report: ({ since, until }, tell) => makeReport(opened(), since, until, tell),
  ticket: ({ index }, tell) => findTicket(opened(), index, () => tell(null)),
  async own({ parts, pseudonym }) {
    const all = opened(), out: OwnEntries = { entries: [], wrong: [], pending: 0 };
    let bundle: { number: number; leaves: Line[] } | undefined;
    for (const { index, private: part } of parts) {
      if (index >= all.size) {
        out.pending++;
        continue;
      }
      const number = Math.floor(index / WIDTH);
      if (bundle?.number !== number) bundle = { number, leaves: await all.leaves(number) };
      const leaf = bundle.leaves[index % WIDTH], entry = leaf ? reveal(JSON.parse(leaf) as Entry, utf8.encode(part)) : undefined;
      if (entry?.subject === pseudonym) out.entries.push({ index, entry });
      else out.wrong.push(index);
    }
    return out;
  },
  async restores({ from, to }) {
    const out: Restore[] = [];
    for await (const { first, entries } of opened().bundles(from, to)) {
      entries.forEach((line, i) => {
        const entry = line?.includes('"server.started"') ? (JSON.parse(line) as Entry) : undefined;
        if (entry && isRestore(entry)) out.push({ entry: first + i, at: entry.at });
      });
    }
    return out;
  },
  statement: ({ hash }) => opened().statement(hash),
  proof: ({ index }) => opened().proof(index),
  async receipt({ proof, entry, key }) {
    const parsed = parseProof(proof), own = key === undefined ? opened().key : parseKey(key);
    if (!own) throw new Fault("malformed", "log.vkey");
    if (!log || (own.text !== log.key.text && !(await formerKeys(log)).includes(own.text))) return checkReceipt(parsed, entry, own);
    const receipt = await checkReceiptIn(log, parsed, entry);
    const [inForce] = await log.adoptions().catch(() => []);
    const isUnder = inForce && parsed.index >= inForce.index;
    return isUnder ? { ...receipt, witnessed: await judgeWitnesses(inForce.plan.witnesses, parsed.checkpoint) } : receipt;
  },
};

const answer = (message: FromWorker): void => self.postMessage(message);

async function serve<N extends Name>(id: number, name: N, ask: Requests[N]["ask"]): Promise<void> {
  const tell = async (progress: Progress<N>): Promise<void> => {
    answer({ id, progress });
    await giveWay();
    if (cancelled.delete(id)) throw new Cancelled();
  };
  try {
    answer({ id, answer: await handlers[name](ask, tell) });
  } catch (error) {
    if (error instanceof Cancelled) return;
    answer({ id, trouble: error instanceof Fault ? { code: error.code, where: error.where } : { code: "malformed", where: String(error) } });
  }
}

self.onmessage = ({ data }: MessageEvent<ToWorker>): void => {
  if ("cancel" in data) cancelled.add(data.id);
  else void serve(data.id, data.name, data.ask as never);
};
