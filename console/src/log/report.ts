import { categoryOf } from "../agreement/data-model";
import { type End, endsOf } from "../agreement/ends";
import { gapOfOrder } from "../agreement/gap";
import { MARKS, markOf } from "../agreement/sheet";
import type { Party, Plan } from "../agreement/plan";
import { gapsOfVersions, trusteeOf } from "../agreement/succession";
import type { Adoption, DeclaredGap, Passage, ReplacedKey, Restore } from "./api";
import { hexOfHash as hex, toHex } from "./bytes";
import { type CountryTotal, type Share, sumByCountry } from "./countries";
import { rehearserOf } from "./custody-rules";
import { handoverOf, keyOf, type Learned, learnedBy, learnedByLinks, placeOf } from "./disclosed";
import { type Entry, isRestore } from "./entry";
import { minutesOf } from "./lasts";
import type { Log } from "./log";
import { Passages } from "./passages";
import { isAboutPerson, isWithheld } from "./private";
import { partyOfStaff } from "./staff";
import { findUncountedAdministrators, type RightsCheck, type StaffAccess, StaffReport, type UncountedAdministrators } from "./staff-report";
import { replacedKeys } from "./replaced-keys";
import { isRelease, refusalOf } from "./tally";
import { answersTicket, type Engineers, Tickets, type TicketTold, WAITS_HOURS } from "./tickets";

/**
 * What the entries say of a period, in the members of `holdfast report --json` (docs/oversee/report.md). How far limits were spent
 * needs the state before each entry, and is left to the program; so is whether each entry was right.
 */

/** Where a figure comes from: first and last index of each run of entries. */
export interface Trace {
  figure: string;
  entries: number;
  runs: [number, number][];
  more_runs: number;
}

/** Null if it needs private parts that are not known. */
export type Figure = number | null;

export interface PartyTold {
  name: string;
  legal_name?: string;
  contact?: string;
  role?: string;
  countries?: string[];
  owners?: string[];
  operated_by?: string;
  safeguard?: string;
  key?: string;
}

export interface FlowTold {
  flow: string;
  to: string;
  agreement: number;
  use: string;
  gives: { collection: string; field: string; category: string; form: string }[];
  limits: string[];
  releases: number;
  records: Figure;
  groups: number;
  bytes: Figure;
  subjects: Figure;
  first: string;
  last: string;
  releases_by_day: Record<string, number>;
  contained: number;
  from: Trace;
  contained_from: Trace;
}

/** What a party learned beyond the fields of a flow: by lookups, queries, counts, references, files, pages of records, exports or links. */
export interface DisclosureTold {
  channel: string;
  party: PartyTold;
  abroad: boolean;
  /** "" for exports and links. */
  flow: string;
  agreement: number;
  learned: Learned[];
  subjects: Figure;
  first: string;
  last: string;
  from: Trace;
}

export interface RecipientTold {
  party: PartyTold;
  abroad: boolean;
  subjects: Figure;
  releases: number;
  records: Figure;
  bytes: Figure;
  categories: { category: string; forms: string[]; subjects: Figure; releases: number; figures: string[] }[];
  figures: string[];
}

export interface RefusalTold {
  party: PartyTold;
  operation: string;
  flow: string;
  use: string;
  categories: string[];
  reason: string;
  requests: number;
  first: string;
  last: string;
  requests_by_day: Record<string, number>;
  from: Trace;
}

export interface HandledTold {
  what: string;
  collection: string;
  party: PartyTold;
  count: Figure;
  first: string;
  last: string;
  from: Trace;
}

export interface ChangeTold {
  entry: number;
  kind: string;
  at: string;
  by: string;
  name?: string;
  version?: number;
  staff?: string | string[];
  /** What an order says. */
  order?: string;
  flow?: string;
  notices?: number;
  outcome?: string;
  workload?: string;
  result?: string;
  operation?: string;
  sha256?: string;
  signed_by?: string[];
  in_period?: boolean;
}

/** A flow that is shut otherwise, as it stands at the end of the evidence. */
export interface EmergencyTold {
  entry: number;
  flow: string;
  purpose: string;
  /** The SHA-256 of the order that opened it. */
  order: string;
  since: string;
  until: string;
  signed_by: string[];
  releases: number;
  reviewed: boolean;
  reviewed_by: string[];
  review: string;
}

export interface ErasureTold {
  asked_entry: number;
  asked: string;
  done_entry?: number;
  done?: string;
  took_ms?: number;
}

export const RIGHTS = {
  "subject.exported": "exported", "subject.restricted": "restricted", "subject.unrestricted": "unrestricted", "subject.objected": "objected",
  "subject.consented": "consented", "choice.withdrawn": "choice-withdrawn", "erasure.asked": "erasure-asked", "erasure.done": "erasure-done",
} as const;
export type Right = (typeof RIGHTS)[keyof typeof RIGHTS];

export interface Told {
  agreement: string;
  subjects_country: string;
  trustee: string;
  entries: number;
  /** Entries of the period whose private part is not known. */
  withheld: number;
  first_entry?: number;
  last_entry?: number;
  recipients: RecipientTold[];
  countries: CountryTotal[];
  flows: FlowTold[];
  disclosures: DisclosureTold[];
  refusals: RefusalTold[];
  emergencies: EmergencyTold[];
  tickets: TicketTold[];
  uncounted_administrators?: UncountedAdministrators[];
  rights_checks?: RightsCheck[];
  /** As they stand at the end of the period, or of the evidence if that comes first. */
  ends: End[];
  /** Of the whole log, whatever the period. */
  replaced_keys: ReplacedKey[];
  changes: ChangeTold[];
  deposits: HandledTold[];
  handled: HandledTold[];
  retention: { collection: string; records: number; subjects: number; from: Trace }[];
  sign_ins: { parties: { from: Trace }; subjects: { from: Trace } };
  rights: Record<Right, Trace> & { export_bytes: Figure; passed_on: { party: PartyTold; abroad: boolean; subjects: Figure; bytes: Figure; from: Trace }[]; erasures: ErasureTold[] | null };
}

const RUNS_MAX = 1000;

class Tracer implements Trace {
  entries = 0;
  runs: [number, number][] = [];
  more_runs = 0;
  private last = -2;
  constructor(readonly figure: string) {}

  add(index: number): void {
    this.entries++;
    const isNext = index === this.last + 1, run = this.runs.at(-1);
    this.last = index;
    if (isNext && this.more_runs === 0 && run) run[1] = index;
    else if (!isNext && this.runs.length < RUNS_MAX) this.runs.push([index, index]);
    else if (!isNext) this.more_runs++;
  }
  told = (): Trace => ({ figure: this.figure, entries: this.entries, runs: this.runs, more_runs: this.more_runs });
}

/** What rows of one figure have in common. */
interface Row {
  trace: Tracer;
  first: string;
  last: string;
  days: Map<string, number>;
  isPartial?: boolean;
}
const row = (figure: string): Row => ({ trace: new Tracer(figure), first: "", last: "", days: new Map() });

function count(to: Row, index: number, at: string, amount = 1): void {
  if (to.trace.entries === 0) to.first = at;
  to.last = at; // entries never go back in time
  to.trace.add(index);
  const day = at.slice(0, 10);
  to.days.set(day, (to.days.get(day) ?? 0) + amount);
}

interface FlowRow extends Row {
  told: Omit<FlowTold, "first" | "last" | "releases_by_day" | "contained" | "subjects" | "records" | "bytes" | "from" | "contained_from"> & { records: number; bytes: number };
  givesJson: string;
  people: Set<string>;
  contained: Tracer;
}
interface DisclosureRow extends Row {
  told: Omit<DisclosureTold, "subjects" | "first" | "last" | "from">;
  /** The row that counts the same entries as releases. */
  flow: FlowRow | undefined;
  people: Set<string>;
}
interface RefusalRow extends Row {
  told: Pick<RefusalTold, "party" | "operation" | "flow" | "use" | "categories" | "reason">;
  requests: number;
}
interface HandledRow extends Row {
  told: Pick<HandledTold, "what" | "collection" | "party">;
  count: number;
}

const order = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);
/** A sealed program reads what it reads whole. */
const level = (form: string): number => { const mark = markOf(form); return mark === undefined ? -1 : MARKS.indexOf(mark === "sealed" ? "clear" : mark); };

const known = (rows: Row[], figure: number): Figure => (rows.some(({ isPartial }) => isPartial) ? null : figure);
const union = (rows: (FlowRow | DisclosureRow)[]): Figure => known(rows, new Set(rows.flatMap(({ people }) => [...people])).size);
const sum = (flows: FlowRow[], member: "releases" | "records" | "bytes"): number => flows.reduce((all, { told }) => all + told[member], 0);
const figures = (rows: Row[]): string[] => rows.map(({ trace }) => trace.figure);

function categoriesOf(flows: FlowRow[], disclosures: DisclosureRow[]): RecipientTold["categories"] {
  const items = [...flows.flatMap(({ told }) => told.gives), ...disclosures.flatMap(({ told }) => told.learned)];
  return [...new Set(items.map(({ category }) => category))].sort(order).map((category) => {
    const isIt = (item: { category: string }): boolean => item.category === category;
    const giving = flows.filter(({ told }) => told.gives.some(isIt)), telling = disclosures.filter(({ told }) => told.learned.some(isIt));
    const isOwnEntry = ({ flow, told }: DisclosureRow): boolean => !flow || !giving.includes(flow) || ["count", "empty-query"].includes(told.channel);
    const besides = telling.filter(isOwnEntry).reduce((all, { trace }) => all + trace.entries, 0);
    return { category, forms: [...new Set(items.filter(isIt).map(({ form }) => form))].sort((a, b) => level(b) - level(a)),
             subjects: union([...giving, ...telling]), releases: sum(giving, "releases") + besides, figures: figures([...giving, ...telling]) };
  });
}

const UPKEEP = ["server.started", "root-key.rotated", "backup.taken", "job.started", "job.finished", "job.failed", "job.cancelled", "module.log-read",
  "certificate.used", "workload.started", "workload.stopped", "workload.log-read", "workload.code-read", "escrow.fetched", "handover.started", "handover.stopped", "recovery.settled",
  "subjects.recreated"];

export class Reporter {
  private entries = 0;
  private withheld = 0;
  private bounds: [number, number] | undefined;
  private readonly flows: FlowRow[] = [];
  private readonly disclosures = new Map<string, DisclosureRow>();
  private readonly refusals = new Map<string, RefusalRow>();
  private readonly handled = new Map<string, HandledRow>();
  private readonly sweeps = new Map<string, { trace: Tracer; collection: string; records: number; subjects: number }>();
  private readonly passedOn = new Map<string, { trace: Tracer; party: string; version: number; bytes: number; people: Set<string>; isPartial: boolean }>();
  private readonly rights = Object.fromEntries(Object.values(RIGHTS).map((name) => [name, new Tracer(name)])) as Record<Right, Tracer>;
  private readonly signIns = { party: new Tracer("party-signed-in"), subject: new Tracer("subject-signed-in") };
  private readonly erasures: ErasureTold[] = [];
  private readonly open = new Map<string, ErasureTold>();
  private readonly changes: ChangeTold[] = [];
  private readonly emergencies: EmergencyTold[] = [];
  private readonly standings = new Map<string, string>();
  private readonly places = new Map<string, string[]>();
  private exportBytes: Figure = 0;

  /** `adoptions`: those before the period's end, newest first. */
  constructor(private readonly adoptions: Adoption[], private readonly tickets: Tickets) {}

  /** Erasures that were asked for in the period and did not end yet, tickets that may last, and emergencies that nobody reviewed. */
  get awaits(): boolean {
    return this.open.size > 0 || this.tickets.awaits || this.emergencies.some(({ reviewed }) => !reviewed);
  }

  add(index: number, entry: Entry): void {
    this.entries++;
    if (isWithheld(entry)) this.withheld++;
    this.bounds = [this.bounds?.[0] ?? index, index];
    const { at, kind, party, collection = "" } = entry;
    const right = RIGHTS[kind as keyof typeof RIGHTS] as Right | undefined;
    if (right) this.rights[right].add(index);
    this.follow(index, entry);
    const handover = handoverOf(entry);
    if (handover) this.disclose(index, entry, handover, `${handover}:${entry.to ?? party}@${entry.agreement}`);
    const refusal = refusalOf(entry);
    if (refusal) return this.refuse(index, entry, refusal.operation, refusal.reason, refusal.requests);
    if (isRelease(entry)) return this.release(this.flowOf(entry, entry.flow ?? "", entry.to ?? "", JSON.stringify(entry.gives ?? {})), index, entry);
    switch (kind) {
      case "run.failed":
      case "query.answered": {
        const declared = this.planOf(entry.agreement)?.flows.find(({ name }) => name === entry.flow);
        if (!declared) return;
        const flow = this.flowOf(entry, declared.name, declared.to, declared.givesJson);
        if (flow.told.releases === 0) flow.first = flow.last = at;
        if (kind === "run.failed") return flow.contained.add(index);
        return this.discloseByFlow(index, entry, entry.result === "count" ? "count" : "empty-query", flow);
      }
      case "session.opened":
        return this.signIns[isAboutPerson(entry) ? "subject" : "party"].add(index);
      case "deposited":
        return this.handle(index, entry, "deposited", entry.records ?? 0);
      case "record.corrected":
        return this.handle(index, entry, "corrected", 1);
      case "record.removed":
        return this.handle(index, entry, "removed", 1);
      case "hold.placed":
        return this.handle(index, entry, "held", entry.records ?? 0);
      case "subjects.listed":
        return this.handle(index, entry, "listed", entry.subjects ?? 0);
      case "retention.swept": {
        const sweep = this.sweeps.get(collection) ?? { trace: new Tracer(`retention:${collection}`), collection, records: 0, subjects: 0 };
        this.sweeps.set(collection, sweep);
        sweep.trace.add(index);
        sweep.records += entry.records ?? 0;
        sweep.subjects += entry.subjects ?? 0;
        return;
      }
      case "subject.exported": {
        this.exportBytes = this.exportBytes === null || isWithheld(entry) ? null : this.exportBytes + (entry.size ?? 0);
        if (party === "subject") return;
        const figure = this.figureOf(`exported:${party}`, entry);
        const passed = this.passedOn.get(figure) ?? { trace: new Tracer(figure), party, version: entry.agreement, bytes: 0, people: new Set<string>(), isPartial: false };
        this.passedOn.set(figure, passed);
        passed.isPartial ||= isWithheld(entry);
        passed.trace.add(index);
        passed.bytes += entry.size ?? 0;
        passed.people.add(entry.subject ?? "");
        return;
      }
      case "erasure.asked": {
        if (isWithheld(entry) || this.open.has(entry.subject ?? "")) return;
        const erasure: ErasureTold = { asked_entry: index, asked: at };
        this.erasures.push(erasure);
        this.open.set(entry.subject ?? "", erasure);
        return;
      }
      case "erasure.done":
        return this.close(index, entry);
      case "agreement.adopted":
        this.changes.push({ ...this.adopted(index, entry), in_period: true });
        return;
      case "module.submitted":
      case "module.shown":
      case "module.released":
      case "module.withdrawn":
        this.changes.push({ entry: index, kind, at, by: party, sha256: hex(entry.hash), ...(entry.module && { name: entry.module }),
                            ...(entry.version && { version: entry.version }), ...(entry.signed_by && { signed_by: entry.signed_by }) });
        return;
      case "workload.accessed":
        this.changes.push({ entry: index, kind, at, by: party, workload: entry.workload ?? "", operation: entry.operation ?? "" });
        return;
      case "workload.checked":
      case "workload.saved":
      case "workload.restored":
      case "workload.tested":
      case "escrow.rehearsed":
        if (entry.result === "saved") return; // Scheduled snapshots are routine.
        this.changes.push({ entry: index, kind, at, by: party, workload: entry.workload ?? "", result: entry.result ?? "" });
        return;
      case "workload.rehearsed":
        this.changes.push({ entry: index, kind, at, by: party, workload: entry.workload ?? "", result: entry.result ?? "", version: entry.version ?? 0 });
        return;
      case "notices.reported":
        this.changes.push({ entry: index, kind, at, by: party, outcome: entry.outcome ?? "", ...(entry.erasures && { notices: entry.erasures.length }) });
        return;
      case "notices.acknowledged":
        this.changes.push({ entry: index, kind, at, by: party, ...(entry.notices !== undefined && { notices: entry.notices }) });
        return;
      case "order.given":
      case "emergency.ended":
        if (answersTicket(entry) && entry.private === undefined) return; // Tickets have a table of their own, but it names only parties.
        this.changes.push({ entry: index, kind, at, by: party, ...(entry.order && { order: entry.order }), ...(entry.staff && { staff: entry.staff }), ...(entry.flow && { flow: entry.flow }), ...(entry.signed_by && { signed_by: entry.signed_by }) });
        return;
      default:
        if (UPKEEP.includes(kind)) this.changes.push({ entry: index, kind, at, by: party });
    }
  }

  /** What opens a flow in an emergency or by a ticket, leaves by it, ends it or reviews it; also before the period and after it. */
  follow(index: number, entry: Entry): void {
    const { kind, at, flow = "", order = "", document, signed_by: keys = [] } = entry;
    this.tickets.follow(index, entry);
    const isOpen = (one: EmergencyTold): boolean => one.until > at;
    const end = (some: EmergencyTold[]): void => some.filter(isOpen).forEach((one) => { one.until = at; });
    if (isRelease(entry)) this.emergencies.filter((one) => one.flow === flow && isOpen(one)).forEach((one) => one.releases++);
    else if (kind === "agreement.adopted") end(this.emergencies);
    else if (kind === "emergency.ended") end(this.emergencies.filter((one) => one.order === hex(document)));
    if (kind !== "order.given") return;
    const parties = this.adoptions.flatMap(({ plan }) => plan.parties), signers = keys.map((key) => parties.find((party) => party.key === key)?.name ?? partyOfStaff(key) ?? key.split("+")[0]!);
    this.tickets.answer(entry, hex(document), signers);
    const [, does = "", name = "", lasts = ""] = /^(open flow|close|review) (\S+)(?: for (\d+[hm]))?$/.exec(order) ?? [];
    const named = this.emergencies.filter((one) => one.order === name);
    if (does === "open flow") {
      const until = new Date(Date.parse(at) + minutesOf(lasts) * 60_000).toISOString();
      this.emergencies.push({ entry: index, flow: name, purpose: "", order: hex(document), since: at, until, signed_by: signers, releases: 0, reviewed: false, reviewed_by: [], review: "" });
    } else if (does === "close") {
      end(named);
    } else if (does === "review") {
      for (const one of named) Object.assign(one, { reviewed: true, reviewed_by: signers, review: hex(document) });
    }
  }

  /** An entry after the period: it may end an erasure that was asked for in it, or an emergency. */
  finish(index: number, entry: Entry): void {
    this.follow(index, entry);
    this.close(index, entry);
  }
  private close(index: number, { kind, subject = "", at }: Entry): void {
    const erasure = kind === "erasure.done" ? this.open.get(subject) : undefined;
    if (!erasure) return;
    Object.assign(erasure, { done_entry: index, done: at, took_ms: Date.parse(at) - Date.parse(erasure.asked) });
    this.open.delete(subject);
  }

  /** Of those that stood in the period; what they were for, and what was found, stands in the orders. */
  async emergenciesIn(since: number, until: number, reasonOf: (order: string) => Promise<string>): Promise<EmergencyTold[]> {
    const stood = this.emergencies.filter((one) => Date.parse(one.since) < until && Date.parse(one.until) > since);
    return Promise.all(stood.map(async (one) => ({ ...one, purpose: await reasonOf(one.order), review: one.review && (await reasonOf(one.review)) })));
  }

  /** The agreement in force when the period began is of interest too. */
  begin(index: number, entry: Entry): void {
    this.changes.push({ ...this.adopted(index, entry), in_period: false });
  }

  /** `traffic`: what workloads sent. */
  result(traffic: Share[]): Omit<Told, "ends" | "replaced_keys"> {
    const plan = this.adoptions[0]?.plan;
    const flows = this.flows.map((flow): FlowTold => ({
      ...flow.told, subjects: flow.people.size, ...(flow.isPartial && { subjects: null, records: null, bytes: null }), first: flow.first, last: flow.last, releases_by_day: Object.fromEntries(flow.days),
      contained: flow.contained.entries, from: flow.trace.told(), contained_from: flow.contained.told(),
    }));
    const [handled, deposits] = [false, true].map((isDeposit) => [...this.handled.values()].filter(({ told }) => (told.what === "deposited") === isDeposit)
      .map(({ told, count: number, first, last, trace, isPartial }): HandledTold => ({ ...told, count: isPartial ? null : number, first, last, from: trace.told() })));
    return {
      agreement: plan?.name ?? "", subjects_country: plan?.subjectsCountry ?? "", trustee: plan?.parties.find(({ role }) => role === "trustee")?.name ?? "",
      entries: this.entries, withheld: this.withheld, ...(this.bounds && { first_entry: this.bounds[0], last_entry: this.bounds[1] }),
      recipients: this.recipients(), countries: sumByCountry([...this.shares(), ...traffic], plan?.home ?? []), flows,
      disclosures: [...this.disclosures.values()].map((one) => ({ ...one.told, subjects: union([one]), first: one.first, last: one.last, from: one.trace.told() })),
      refusals: [...this.refusals.values()].map(({ told, requests, first, last, days, trace }) =>
        ({ ...told, requests, first, last, requests_by_day: Object.fromEntries(days), from: trace.told() })),
      emergencies: [], tickets: [], changes: this.changes, deposits: deposits!, handled: handled!,
      retention: [...this.sweeps.values()].map(({ trace, ...sweep }) => ({ ...sweep, from: trace.told() })),
      sign_ins: { parties: { from: this.signIns.party.told() }, subjects: { from: this.signIns.subject.told() } },
      rights: {
        ...(Object.fromEntries(Object.entries(this.rights).map(([name, trace]) => [name, trace.told()])) as Record<Right, Trace>),
        export_bytes: this.exportBytes, erasures: this.withheld > 0 ? null : this.erasures,
        passed_on: [...this.passedOn.values()].map(({ trace, party, version, bytes, people, isPartial }) =>
          ({ party: this.partyOf(party, version), abroad: this.isAbroad(party, version), subjects: isPartial ? null : people.size, bytes: isPartial ? null : bytes, from: trace.told() })),
      },
    };
  }

  private adopted(index: number, { at, name = "", version = 0, document, party, signed_by = [] }: Entry): ChangeTold {
    return { entry: index, kind: "agreement.adopted", at, by: party, name, version, sha256: hex(document), signed_by };
  }

  private planOf(version: number): Plan | undefined {
    return this.adoptions.find((adoption) => adoption.version === version)?.plan;
  }

  /** As the last agreement up to `version` that names it has it. */
  private partyIn(name: string, version = Infinity): Party | undefined {
    return this.adoptions.filter((adoption) => adoption.version <= version).flatMap(({ plan }) => plan.parties).find((party) => party.name === name);
  }
  private partyOf(name: string, version?: number): PartyTold {
    const party = this.partyIn(name, version);
    if (!party) return { name };
    return {
      name, ...(party.legalName && { legal_name: party.legalName }), ...(party.contact && { contact: party.contact }),
      role: party.role, countries: party.countries, owners: party.owners.map((owner) => `${owner.party || owner.country} ${owner.share / 10_000} %`),
      ...(party.operatedBy && { operated_by: party.operatedBy }), ...(party.safeguard && { safeguard: party.safeguard }), ...(party.key && { key: party.key }),
    };
  }
  private isAbroad(name: string, version: number): boolean {
    return placeOf(this.planOf(version), name)?.abroad ?? false;
  }
  /** A party counts as another recipient once an agreement places it elsewhere, or gives it another safeguard or legal name. */
  private recipientOf(name: string, version: number): string {
    const party = this.partyIn(name, version);
    return `${name} ${keyOf(placeOf(this.planOf(version), name))} ${party?.safeguard ?? ""} ${party?.legalName ?? ""}`;
  }
  /** A figure's name, numbered from the second place on in which its party stood. */
  private figureOf(name: string, { party, agreement }: Entry): string {
    const key = `${party} ${agreement}`, recipient = this.standings.get(key) ?? this.recipientOf(party, agreement), places = this.places.get(name) ?? [];
    this.standings.set(key, recipient);
    if (!places.includes(recipient)) places.push(recipient);
    this.places.set(name, places);
    return places[0] === recipient ? name : `${name}#${places.indexOf(recipient) + 1}`;
  }

  private release(flow: FlowRow, index: number, entry: Entry): void {
    count(flow, index, entry.at);
    flow.told.releases++;
    flow.told.bytes += entry.size ?? 0;
    flow.told.records += entry.records ?? 0;
    flow.told.groups += entry.groups ?? 0;
    if (entry.subject) flow.people.add(entry.subject);
    if (isWithheld(entry)) flow.isPartial = true;
    if (entry.linked && !entry.reference) this.disclose(index, entry, "file-link", `${flow.trace.figure.replace("flow", "file-link")}:${entry.linked.join("+")}`, flow);
    const channel = entry.reference ? "reference" : entry.file ? (entry.link === undefined ? "file" : "file-link")
      : entry.query ? "query" : entry.lookup ? "lookup" : entry.collection && "page";
    if (channel) this.discloseByFlow(index, entry, channel, flow);
  }

  private discloseByFlow(index: number, entry: Entry, channel: string, flow: FlowRow): void {
    const figure = [flow.trace.figure.replace("flow", channel), entry.lookup?.join("+"), entry.collection, entry.query, entry.reference, entry.file,
                    entry.reference && entry.link !== undefined && "link"].filter(Boolean).join(":");
    this.disclose(index, entry, channel, figure, flow);
  }

  private disclose(index: number, entry: Entry, channel: string, figure: string, flow?: FlowRow): void {
    let disclosure = this.disclosures.get(figure);
    if (!disclosure) {
      const { agreement, to = entry.party } = entry, plan = this.planOf(agreement);
      const learned = plan ? (channel === "file-link" && entry.linked ? learnedByLinks : learnedBy)(plan, entry) : [];
      if (learned.length === 0) return;
      disclosure = { ...row(figure), flow, people: new Set(),
                     told: { channel, party: this.partyOf(to, agreement), abroad: this.isAbroad(to, agreement), flow: entry.flow ?? "", agreement, learned } };
      this.disclosures.set(figure, disclosure);
    }
    count(disclosure, index, entry.at);
    if (entry.subject) disclosure.people.add(entry.subject);
    if (isWithheld(entry)) disclosure.isPartial = true;
  }

  private flowOf(entry: Entry, name: string, to: string, givesJson: string): FlowRow {
    const found = this.flows.find(({ told, givesJson: gives }) => told.agreement === entry.agreement && told.flow === name && told.to === to && gives === givesJson);
    if (found) return found;
    const same = this.flows.filter(({ told }) => told.flow === name && told.agreement === entry.agreement).length;
    const figure = `${name}@${entry.agreement}${same ? `#${same + 1}` : ""}`;
    const plan = this.planOf(entry.agreement), declared = plan?.flows.find((flow) => flow.name === name);
    const gives = Object.entries(JSON.parse(givesJson) as Record<string, Record<string, string>>).flatMap(([collection, fields]) =>
      Object.entries(fields).map(([field, form]) => ({ collection, field, form, category: plan ? categoryOf(plan, { collection, field }) : "" })));
    const fresh: FlowRow = {
      ...row(`flow:${figure}`), givesJson, people: new Set(), contained: new Tracer(`contained:${figure}`),
      told: { flow: name, to, agreement: entry.agreement, use: declared?.use ?? "", gives, limits: declared?.limits ?? [], releases: 0, records: 0, groups: 0, bytes: 0 },
    };
    this.flows.push(fresh);
    return fresh;
  }

  private refuse(index: number, entry: Entry, operation: string, reason: string, requests: number): void {
    const { at, party, flow = "", agreement } = entry, figure = this.figureOf(`refused:${party}:${operation}:${flow}:${reason}`, entry);
    let refusal = this.refusals.get(figure);
    if (!refusal) {
      const plan = this.planOf(agreement), declared = flow ? plan?.flows.find(({ name }) => name === flow) : undefined;
      const categories = new Set(declared?.fields.map((given) => categoryOf(plan!, given)));
      refusal = { ...row(figure), requests: 0,
                  told: { party: this.partyOf(party, agreement), operation, flow, use: declared?.use ?? "", categories: [...categories].sort(order), reason } };
      this.refusals.set(figure, refusal);
    }
    count(refusal, index, at, requests);
    refusal.requests += requests;
  }

  private handle(index: number, entry: Entry, what: string, amount: number): void {
    const { at, party, agreement, collection = "" } = entry;
    const figure = this.figureOf(`${what}:${collection}:${party}`, entry);
    const handled: HandledRow = this.handled.get(figure) ?? { ...row(figure), count: 0, told: { what, collection, party: this.partyOf(party, agreement) } };
    this.handled.set(figure, handled);
    count(handled, index, at, amount);
    handled.count += amount;
    if ((what === "deposited" || what === "held") && isWithheld(entry)) handled.isPartial = true;
  }

  private shares(): Share[] {
    const flows = this.flows.filter(({ told }) => told.releases > 0).map(({ told: { to, agreement, releases, records, bytes }, people, isPartial }): Share =>
      ({ party: to, countries: this.partyIn(to, agreement)?.countries ?? [], releases, records, bytes, people, isPartial }));
    const disclosures = [...this.disclosures.values()].map(({ told: { party, channel }, flow, trace, people, isPartial }): Share =>
      ({ party: party.name, countries: party.countries ?? [], handovers: flow ? 0 : trace.entries, counts: channel === "count" ? trace.entries : 0, people, isPartial }));
    return [...flows, ...disclosures];
  }

  private recipients(): RecipientTold[] {
    const released = this.flows.filter(({ told }) => told.releases > 0), disclosures = [...this.disclosures.values()];
    const nameOf = ({ told }: FlowRow | DisclosureRow): string => ("to" in told ? told.to : told.party.name);
    const recipientOf = (one: FlowRow | DisclosureRow): string => this.recipientOf(nameOf(one), one.told.agreement);
    return [...new Set([...released, ...disclosures].map(recipientOf))].sort(order).map((recipient): RecipientTold => {
      const own = released.filter((one) => recipientOf(one) === recipient), besides = disclosures.filter((one) => recipientOf(one) === recipient);
      const all = [...own, ...besides], newest = own.at(-1) ?? besides.at(-1)!, name = nameOf(newest), version = newest.told.agreement;
      return {
        party: this.partyOf(name, version), abroad: this.isAbroad(name, version), subjects: union(all), releases: sum(own, "releases"),
        records: known(all, sum(own, "records")), bytes: known(all, sum(own, "bytes")), categories: categoriesOf(own, besides), figures: figures(all),
      };
    }).sort((a, b) => Number(b.abroad) - Number(a.abroad) || order(a.party.name, b.party.name));
  }
}

export interface Made {
  /** The checkpoint that was counted. The log can have grown since. */
  evidence: { origin: string; size: number; root: string; key: string };
  /** When it was counted, and the time of the log's last entry then. */
  made: { at: string; evidence_until: string };
  /** False if the log ends before the period, or begins after it. */
  covered: boolean;
  told: Told;
  engineers: Engineers;
  /** Entries that are not as signed, and were left out. */
  forged: number[];
  /** Entries whose private part is missing or forged. */
  unrevealed: number[];
  /** The restores that may have lost entries of the period. */
  restores: Restore[];
  /** Likewise. */
  gaps: DeclaredGap[];
  /** The successors and rehearsers that the period's entries allow to copy all data. */
  holders: { party: string; countries: string[] }[];
  /** The traffic of workloads, by destination and port. */
  traffic: Passage[];
  staffAccess: StaffAccess[];
}

async function holdersNamedBy(log: Log, index: number, entry: Entry, adoptions: Adoption[]): Promise<Made["holders"]> {
  const parties = entry.kind.startsWith("handover.")
    ? [trusteeOf((await log.adoption(index, entry)).plan)]
    : (adoptions.find((one) => one.index < index)?.plan.parties.filter(({ name }) => name === rehearserOf(entry.order)) ?? []);
  return parties.map(({ name, countries }) => ({ party: name, countries }));
}

/** Follows the ticket that the entry `index` asks for, up to its end. */
export async function findTicket(log: Log, index: number, giveWay: () => Promise<void>): Promise<{ ticket: TicketTold; engineers: Engineers } | undefined> {
  const asked = await log.entry(index), adoptions = await log.adoptions();
  if (asked?.kind !== "ticket.asked") return undefined;
  const number = asked.ticket ?? index, tickets = new Tickets(Date.parse(asked.at) + 1);
  const reporter = new Reporter(adoptions, tickets), staff = new StaffReport(adoptions.map(({ plan }) => plan), 0, 0);
  for await (const { first, entries } of log.bundles(index, log.size)) {
    for (const [i, line] of entries.entries()) {
      if (line === null || first + i < index) continue;
      reporter.follow(first + i, JSON.parse(line) as Entry);
      staff.add(first + i, line);
    }
    if (tickets.hasEnded(number)) break;
    await giveWay();
  }
  const ticket = staff.describe(await tickets.after(0, (order) => log.reasonOf(order)), Date.parse((await log.newest())?.at ?? "")).find((one) => one.ticket === number);
  return ticket && { ticket, engineers: tickets.engineers };
}

/** Of [since, until), in ms. */
export async function makeReport(log: Log, since: number, until: number, tell: (progress: { done: number; all: number }) => Promise<void>): Promise<Made> {
  const from = await log.firstWhere((entry) => Date.parse(entry.at) >= since), to = await log.firstWhere((entry) => Date.parse(entry.at) >= until);
  const all = await log.adoptions(), adoptions = all.filter(({ at }) => Date.parse(at) < until);
  const tickets = new Tickets(until), reporter = new Reporter(adoptions, tickets), forged: number[] = [], restores: Restore[] = [];
  const gaps: DeclaredGap[] = gapsOfVersions(all).filter((gap) => from <= gap.from && gap.from <= to);
  const holders: Made["holders"] = [];
  const staff = new StaffReport(all.map(({ plan }) => plan), since, until);
  const traffic = new Passages(since, until);
  traffic.plans = adoptions.map(({ plan }) => plan);
  const begun = adoptions.find(({ at }) => Date.parse(at) < since);
  const line = begun && (await log.entries(begun.index, begun.index + 1))[0];
  if (begun && line) reporter.begin(begun.index, JSON.parse(line) as Entry);
  // An emergency or a ticket may have begun before the period.
  const hours = Math.max(...adoptions.flatMap(({ plan }) =>
    plan.flows.map(({ by, request }) => (request ? WAITS_HOURS + request.minutes / 60 : by === "emergency" ? plan.emergencyHours : 0))),
    ...adoptions.flatMap(({ plan }) => plan.workloads).flatMap(({ request, staff: terms }) =>
      [request ? WAITS_HOURS + request.minutes / 60 : 0, terms ? WAITS_HOURS + terms.request.minutes / 60 + terms.confirmSeconds / 3600 : 0]), 0);
  const early = hours ? await log.firstWhere((entry) => Date.parse(entry.at) >= since - hours * 3_600_000) : from;
  for await (const { first, entries } of log.bundles(early, from)) {
    for (const [i, entry] of entries.entries()) {
      if (entry === null || first + i < early || first + i >= from) continue;
      reporter.follow(first + i, JSON.parse(entry) as Entry);
      staff.add(first + i, entry);
    }
  }
  for await (const { first, entries } of log.bundles(from, log.size)) {
    if (first > to && !reporter.awaits) break;
    for (const [i, entry] of entries.entries()) {
      const index = first + i;
      if (index < from) continue;
      // The first entry after the period counts too: the gap before it reaches into the period.
      const started = index <= to && entry?.includes('"server.started"') ? (JSON.parse(entry) as Entry) : undefined;
      if (started && isRestore(started)) restores.push({ entry: index, at: started.at });
      const given = index <= to && entry?.includes('"declare gap ') ? (JSON.parse(entry) as Entry) : undefined, gap = given && gapOfOrder(given.order);
      if (gap) gaps.push({ from: gap.from, to: gap.to, at: given.at });
      if (index < to && entry?.includes('"kind":"workload.')) traffic.add(JSON.parse(entry) as Entry);
      if (index < to && entry && /"kind":"handover\.|"rehearse party /.test(entry)) holders.push(...(await holdersNamedBy(log, index, JSON.parse(entry) as Entry, all)));
      if (entry !== null) staff.add(index, entry);
      if (entry === null) forged.push(index);
      else if (index < to) reporter.add(index, JSON.parse(entry) as Entry);
      else if (reporter.awaits) reporter.finish(index, JSON.parse(entry) as Entry);
    }
    await tell({ done: Math.min(first + entries.length, to) - from, all: to - from });
  }
  const reasonOf = (order: string): Promise<string> => log.reasonOf(order);
  const emergencies = await reporter.emergenciesIn(since, until, reasonOf);
  const newest = await log.newest();
  const ends = adoptions[0] && newest ? endsOf(adoptions[0].plan, Math.min(until, Date.parse(newest.at))) : [];
  const replaced = await Promise.all(all.slice(1).map((before, i) => replacedKeys(log, before.plan, all[i]!)));
  const now = newest ? Date.parse(newest.at) : 0, uncounted = await findUncountedAdministrators(log, adoptions, since, to);
  const ofStaff = { tickets: staff.describe(await tickets.after(since, reasonOf), now), ...(uncounted.length > 0 && { uncounted_administrators: uncounted }),
                    ...(staff.checks.length > 0 && { rights_checks: staff.checks }) };
  const { origin, root } = log.tree.checkpoint;
  return { told: { ...reporter.result(traffic.shares()), emergencies, ends, replaced_keys: replaced.reverse().flat(), ...ofStaff }, forged, restores, gaps, holders,
           staffAccess: staff.access(uncounted, now), evidence: { origin, size: log.size, root: toHex(root), key: log.key.text },
           made: { at: new Date().toISOString(), evidence_until: newest?.at ?? "" }, covered: from < log.size && to > 0, engineers: tickets.engineers,
           traffic: traffic.result(), unrevealed: [...log.privateFaults.keys()].filter((index) => index >= from && index < to).sort((a, b) => a - b) };
}
