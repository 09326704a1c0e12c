import { mayWithdraw, type TicketKind, ticketTermsOf } from "../agreement/approvals";
import { collectionNamed, isReferenceOf } from "../agreement/data-model";
import { hasEnded, lastDayOf } from "../agreement/ends";
import { findGivenFile } from "../agreement/files";
import type { Flow, Plan } from "../agreement/plan";
import { logReadersOf, staffPartiesOf } from "../agreement/workloads";
import { grantOf } from "./disclosed";
import { type Entry, isRestore, type Kind } from "./entry";
import { isAboutPerson, isWithheld } from "./private";
import { partyOfStaff, StaffRules } from "./staff";
import { StaffRights } from "./staff-rights";
import { Subjects } from "./subjects";
import { WorkloadRules } from "./workload-rules";

/** The code of a finding, or nothing if the entry follows the rule. */
type Code = string | undefined;

/** The server may begin these under one version of the agreement and record them under the next. */
const MAY_CARRY_OLDER_VERSION: ReadonlySet<string> = new Set<Kind>([
  "server.started",
  "retention.swept",
  "root-key.rotated",
  "backup.taken",
  "escrow.stored",
  "escrow.rehearsed",
  "recovery.settled",
  "handover.started",
  "handover.stopped",
  "certificate.used",
  "refused",
  "subject.restricted",
  "subject.unrestricted",
  "subject.objected",
  "subject.consented",
  "choice.withdrawn",
  "erasure.asked",
  "erasure.done",
  "job.failed",
  "job.cancelled",
  "emergency.ended",
  "ticket.ended",
  "notices.acknowledged",
  "notices.reported",
]);
const USES_OF_FLOW = new Set<Kind>(["released", "aggregate.released", "lookup.missed", "query.answered", "run.failed"]);
const UNIT_BYTES: Record<string, number> = { B: 1, KiB: 1 << 10, MiB: 1 << 20 };

const flowNamed = (plan: Plan, name: string | undefined): Flow | undefined => plan.flows.find((flow) => flow.name === name);
const hasManyRecords = (plan: Plan, collection: string | undefined): boolean =>
  plan.collections.some(({ name, key }) => name === collection && key !== "");

function isTooLarge({ limits }: Flow, size = 0): boolean {
  return limits.some((limit) => {
    const [, count, unit = ""] = /^(\d+)(B|KiB|MiB) per release$/.exec(limit) ?? [];
    return count !== undefined && size > Number(count) * UNIT_BYTES[unit]!;
  });
}

const judgeTerm = (plan: Plan, flow: Flow, { at }: Entry): Code => (hasEnded(lastDayOf(plan, flow), Date.parse(at)) ? "ended" : undefined);
const judgeForm = (flow: Flow, { gives }: Entry): Code => (gives !== undefined && JSON.stringify(gives) !== flow.givesJson ? "form" : undefined);

function judgeDeposit(plan: Plan, { kind, collection, party }: Entry): Code {
  if (!plan.collections.find(({ name }) => name === collection)?.from.includes(party)) return "depositor";
  return kind.startsWith("record.") && !hasManyRecords(plan, collection) ? "collection" : undefined;
}

function judgeHold(plan: Plan, { collection = "", at, until = "" }: Entry): Code {
  const hold = collectionNamed(plan, collection)?.legalHold;
  return hold && Date.parse(until) <= Date.parse(at) + hold.hours * 3_600_000 ? undefined : "hold";
}

function judgeQueryAndReference(plan: Plan, flow: Flow, entry: Entry): Code {
  if (entry.query !== undefined && !grantOf(flow, entry)) return "query";
  return entry.reference !== undefined && !isReferenceOf(plan, flow, entry.reference) ? "reference" : undefined;
}

function judgeFile(plan: Plan, flow: Flow, { file, link, linked }: Entry): Code {
  if (file === undefined && link === undefined && linked === undefined) return undefined;
  if (linked !== undefined && (!Array.isArray(linked) || linked.length === 0 || file !== undefined || link === undefined)) return "link";
  if (!(linked ?? [file]).every((name) => findGivenFile(plan, flow, name))) return "file";
  return link === undefined || (flow.links && link <= flow.links.seconds) ? undefined : "link";
}

/** Judges a release, an aggregate, a missed lookup, a count, an empty query or a failed run. Each rule applies only to the kinds that have its member. */
function judgeUseOfFlow(plan: Plan, entry: Entry): Code {
  const { kind, party, to = party, collection, lookup, run } = entry,
    flow = flowNamed(plan, entry.flow);
  if (!flow || flow.makes) return "flow";
  if (flow.to !== to || party !== to) return "recipient";
  const flowKind = kind === "aggregate.released" ? "aggregate" : run ? "run" : "gives";
  if (kind !== "lookup.missed" && kind !== "query.answered" && flow.kind !== flowKind) return "flow-kind";
  if (collection !== undefined && !(hasManyRecords(plan, collection) && flow.fields.some((given) => given.collection === collection)))
    return "collection";
  if (lookup && !(lookup.length > 0 && lookup.every((name) => flow.finds.some((found) => name === `${found.collection}.${found.field}`))))
    return "lookup";
  if (kind === "released" && isTooLarge(flow, entry.size)) return "size";
  return judgeForm(flow, entry) ?? judgeTerm(plan, flow, entry) ?? judgeQueryAndReference(plan, flow, entry) ?? judgeFile(plan, flow, entry);
}

function judgeTicketRequest(plan: Plan, entry: Entry): Code {
  const flow = flowNamed(plan, entry.flow);
  if (flow) return flow.to === entry.party ? judgeTerm(plan, flow, entry) : "recipient";
  const workload = plan.workloads.find(({ name }) => name === entry.flow);
  const readers = workload && (entry.code ? workload.code?.readers : (entry.staff ? staffPartiesOf : logReadersOf)(workload));
  if (!readers?.includes(entry.party)) return "recipient";
  return hasEnded(plan.until, Date.parse(entry.at)) ? "ended" : undefined;
}

/** The rules of src/ledger/rules.cc for every entry except adoptions, without those that not-checked.ts lists. */
export class Rules {
  readonly staff = new StaffRules();
  readonly rights = new StaffRights();
  private readonly subjects = new Subjects();
  private readonly workloads = new WorkloadRules();
  /** The jobs that run, by the index of the entry that started them. */
  private readonly jobs = new Map<number, { flow: string; product: string; version: number }>();
  private readonly tickets = new Map<number, { flow: string; party: string } & TicketKind>();
  /** False once a private part or an entry was not read. Rules that need it could then accuse an honest entry. */
  private knowsSubjects = true;
  private knowsEntries = true;

  /** Records that an entry could not be read. */
  skip(): void {
    this.knowsSubjects = this.knowsEntries = false;
    this.workloads.skip();
  }

  /** Returns the first rule that the entry breaks, and records its effects either way. Entries come in the log's order. */
  judge(index: number, kind: Exclude<Kind, "agreement.adopted">, entry: Entry, plan: Plan): Code {
    if (isWithheld(entry)) this.knowsSubjects = false;
    const isStale = MAY_CARRY_OLDER_VERSION.has(kind) ? entry.agreement > plan.version : entry.agreement !== plan.version;
    const code =
      (isStale ? "version" : undefined) ??
      (this.mayMake(kind, entry, plan) ? undefined : "party") ??
      this.judgeContent(kind, entry, plan) ??
      (this.knowsSubjects ? this.subjects.judge(entry, flowNamed(plan, entry.flow)) : undefined);
    this.apply(index, entry, plan);
    if (!code) this.workloads.apply(index, entry);
    if (!code) this.rights.apply(index, entry, plan);
    return code;
  }

  private apply(index: number, entry: Entry, plan: Plan): void {
    const { kind, party, flow = "", started, ticket } = entry;
    if (isRestore(entry)) this.staff.endAll();
    if (kind === "job.started") this.jobs.set(index, { flow, product: flowNamed(plan, flow)?.makes ?? "", version: entry.agreement });
    else if (started !== undefined) this.jobs.delete(started);
    else if (kind === "ticket.asked") this.tickets.set(ticket ?? index, { flow, party, staff: entry.staff, code: entry.code });
    else if (this.knowsSubjects) this.subjects.apply(entry);
  }

  private mayMake(kind: Exclude<Kind, "agreement.adopted">, entry: Entry, plan: Plan): boolean {
    const { party: name, how } = entry,
      party = plan.parties.find((one) => one.name === name);
    const isTrustee = party?.role === "trustee",
      servesSubjects = plan.servedBy.some((one) => one.party === name);
    switch (kind) {
      case "server.started":
      case "retention.swept":
      case "root-key.rotated":
      case "backup.taken":
      case "erasure.done":
      case "hold.placed":
      case "emergency.ended":
      case "job.started":
      case "job.finished":
      case "job.failed":
      case "job.cancelled":
      case "handover.started":
      case "handover.stopped":
      case "recovery.settled":
      case "sign-in.mailed":
        return isTrustee;
      case "escrow.fetched":
      case "escrow.stored":
        return plan.escrow?.keyholders.includes(name) ?? false;
      case "subject.exported":
      case "subject.restricted":
      case "subject.unrestricted":
      case "subject.objected":
      case "subject.consented":
      case "choice.withdrawn":
        return name === "subject" || servesSubjects;
      case "erasure.asked":
        return name === "subject" || servesSubjects || isTrustee;
      case "session.opened":
        if (!isAboutPerson(entry)) return party !== undefined && (how === "certificate" || (how === "key" && party.key !== ""));
        return name === "subject" ? how === "certificate" || how === "openid" || how === "mail" : servesSubjects && how === "link";
      case "module.submitted":
        return Boolean(party?.key);
      case "certificate.used":
      case "escrow.rehearsed":
      case "module.shown":
      case "module.released":
        return party !== undefined;
      case "module.withdrawn":
        return mayWithdraw(plan, entry.module, name);
      case "module.log-read":
        return isTrustee || party?.role === "overseer";
      case "order.given":
        return party !== undefined && (party.key === entry.signed_by?.[0] || partyOfStaff(entry.signed_by?.[0] ?? "") === name);
      case "ticket.ended": {
        const asked = this.tickets.get(entry.ticket ?? -1);
        return !asked || isTrustee || asked.party === name || ticketTermsOf(plan, asked.flow, asked)?.approver === name;
      }
      case "workload.log-read":
      case "workload.code-read": {
        const asked = this.tickets.get(entry.ticket ?? -1);
        return !asked || asked.flow !== entry.workload || asked.party === name;
      }
      // The flow or the collection says who may make these.
      case "released":
      case "aggregate.released":
      case "lookup.missed":
      case "query.answered":
      case "run.failed":
      case "ticket.asked":
      case "deposited":
      case "record.corrected":
      case "record.removed":
      case "subjects.listed":
      case "subjects.recreated":
        return true;
      // WorkloadRules checks the party of these.
      case "workload.started":
      case "workload.stopped":
      case "workload.connected":
      case "workload.reserved":
      case "workload.traffic":
      case "workload.blocked":
      case "workload.checked":
      case "workload.saved":
      case "workload.restored":
      case "workload.tested":
      case "workload.rehearsed":
      case "workload.accessed":
        return true;
      // StaffRights checks it.
      case "workload.rights":
        return true;
      // A stranger can be refused, and a party that has left the agreement can still acknowledge its notices.
      case "refused":
      case "notices.acknowledged":
      case "notices.reported":
        return true;
    }
  }

  private judgeContent(kind: Kind, entry: Entry, plan: Plan): Code {
    if (USES_OF_FLOW.has(kind)) return judgeUseOfFlow(plan, entry);
    if (kind === "sign-in.mailed") return plan.mailSignIn?.relay === entry.to ? undefined : "sign-in";
    if (entry.how === "mail" && !plan.mailSignIn) return "sign-in";
    if (kind === "order.given" || kind === "session.opened") return this.knowsEntries ? this.staff.judge(entry, plan) : undefined;
    if (kind === "hold.placed") return judgeHold(plan, entry);
    if (kind === "deposited" || kind.startsWith("subjects.") || kind.startsWith("record.")) return judgeDeposit(plan, entry);
    if (kind === "workload.rights") return this.rights.judge(entry, plan, this.knowsEntries);
    if (kind.startsWith("workload.")) return this.workloads.judge(entry, plan);
    if (kind === "module.log-read") return hasEnded(plan.until, Date.parse(entry.at)) ? "ended" : undefined;
    if (kind === "job.started") return this.judgeStartOfJob(entry, plan);
    if (kind.startsWith("job.")) return this.knowsEntries ? this.judgeEndOfJob(entry, plan) : undefined;
    return kind === "ticket.asked" ? judgeTicketRequest(plan, entry) : undefined;
  }

  private judgeStartOfJob(entry: Entry, plan: Plan): Code {
    const flow = flowNamed(plan, entry.flow);
    if (!flow?.makes) return "flow";
    if (this.knowsEntries && [...this.jobs.values()].some(({ product }) => product === flow.makes)) return "job-running";
    return judgeForm(flow, entry) ?? judgeTerm(plan, flow, entry);
  }

  private judgeEndOfJob(entry: Entry, plan: Plan): Code {
    const job = this.jobs.get(entry.started ?? -1);
    if (!job) return "job-unknown";
    if (entry.kind !== "job.finished") return undefined;
    if (job.version !== plan.version) return "job-agreement";
    const flow = flowNamed(plan, job.flow);
    if (!flow) return "flow";
    if (entry.product !== flow.makes) return "job-product";
    return isTooLarge(flow, entry.size) ? "size" : judgeTerm(plan, flow, entry);
  }
}
