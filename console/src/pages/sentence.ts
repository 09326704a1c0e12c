import { gapOfOrder } from "../agreement/gap";
import type { Plan } from "../agreement/plan";
import { isMailedToNobody } from "../log/disclosed";
import type { Entry, Kind } from "../log/entry";
import { isCondition, isKind, isRestore } from "../log/entry";
import { minutesOf } from "../log/lasts";
import { isOutcome } from "../log/outcomes";
import { isAboutPerson, isWithheld } from "../log/private";
import { namesIn, partyOfStaff, readStaffOrder, shortKey } from "../log/staff";
import { capital, plain } from "../parts/plain";
import type { Words } from "../text";

const staffLabel = (key: string, name: string | undefined): string => plain(name ? `${name} (${shortKey(key)})` : shortKey(key));

/** What an order did, by all who signed it. */
function ordered(entry: Entry, { t, list, duration, number, moment }: Words): string {
  const { order = "", party, signed_by: keys = [] } = entry, names = namesIn(entry), change = readStaffOrder(order);
  if (change) {
    const whom = staffLabel(change.key, names[0]), powers = list(change.powers.map((power) => t.staff.powers[power] ?? plain(power)));
    return change.digest ? t.staff.delegated(plain(party), whom, powers) : t.staff.revoked(plain(party), whom);
  }
  const signers = keys.length ? keys.map((key) => (partyOfStaff(key) ? staffLabel(key, names.shift()) : plain(key.split("+")[0]!))) : [plain(party)], by = list(signers), count = signers.length;
  const [, does = "", what = "", name = ""] = /^([a-z]+)(?: ([a-z]+))?(?: (?:of )?(\S+))?/.exec(order) ?? [];
  const [, lasts = ""] = / for (\d+[hm])$/.exec(order) ?? [];
  const says = t.orders.what[what], gap = gapOfOrder(order);
  if (gap) return t.custody.says.gap(t.custody.gap.title(number(gap.to - gap.from)), by);
  switch (does) {
    case "open":
      return t.says.emergency.opened(count, by, plain(name), duration(minutesOf(lasts) * 60));
    case "close":
      return t.says.emergency.closed(count, by);
    case "review":
      return t.says.emergency.reviewed(count, by);
    case "rehearse":
      return t.custody.says.allowed(plain(name), by);
    case "resume":
      return t.says.resumed(count, by);
    case "approve":
      return t.says.approved(count, by, plain(name), moment(Date.parse(entry.at) + minutesOf(lasts) * 60_000));
    case "refuse":
      return t.says.declined(count, by, plain(name));
    default:
      return t.says.ordered(count, by, says ? says(plain(name)) : plain(order));
  }
}

/** The name of an entry's kind. Workloads share the entries of modules, so `plans` decide which of the two is meant. */
export function kindOf(entry: Pick<Entry, "kind" | "module" | "count" | "operation">, { t }: Words, plans: Plan[]): string {
  if (isCondition(entry)) return t.findings.condition;
  const { kind, module } = entry;
  if (!isKind(kind)) return plain(kind);
  const isMeant = (name: string): boolean => name !== "" && (module === undefined || name === module);
  if (!(kind in t.workloads.kinds) || !plans.some(({ workloads }) => workloads.some(({ name }) => isMeant(name)))) return t.kinds[kind];
  const mayBeModule = plans.some(({ flows }) => flows.some((flow) => isMeant(flow.module)));
  return (mayBeModule ? t.workloads.eitherKinds : t.workloads.kinds)[kind as keyof typeof t.workloads.kinds];
}

function ofWorkload(entry: Entry, { t }: Words): string | undefined {
  const { says } = t.workloads, workload = plain(entry.workload ?? ""), destination = plain(entry.destination ?? ""), to = plain(entry.to ?? "");
  switch (entry.kind) {
    case "workload.started":
      return says.started(workload, t.version(entry.version ?? 0), plain(entry.machine ?? ""));
    case "workload.stopped":
      return says.stopped(workload, plain(entry.party));
    case "workload.connected":
      return says.connected(workload, destination, to);
    case "workload.reserved":
      return says.reserved(workload, destination, to);
    case "workload.traffic":
      return says.traffic(workload, plain(entry.endpoint ?? ""));
    case "workload.blocked":
      return says.blocked(workload);
    case "workload.log-read":
      return says.logRead(workload, plain(entry.party), plain(String(entry.ticket ?? "")));
    case "workload.code-read":
      return t.workloads.code.read(workload, plain(entry.party), entry.version ?? 0);
    case "workload.rehearsed":
      return new Map(Object.entries(t.workloads.rehearsal.results)).get(entry.result ?? "")?.(workload, entry.version ?? 0);
    case "workload.accessed":
      return says[entry.operation === "load" ? "loaded" : "executed"](workload, plain(entry.party));
    case "workload.rights":
      return entry.ticket === undefined
        ? t.admins.checks[entry.result ?? ""]?.(workload)
        : t.admins.says[entry.result ?? ""]?.(workload, plain(String(entry.ticket)));
    case "workload.saved":
      return t.custody.says[entry.result === "failed" ? "unsaved" : entry.result === "final" ? "final" : "saved"](workload);
    case "workload.restored":
      return t.custody.says[entry.marked ? "restoredMarked" : "restored"](workload);
    case "workload.tested":
      return t.custody.says[entry.proven ? "testProven" : entry.result === "passed" ? "testPassed" : "testFailed"](workload);
    case "workload.checked":
      return says[entry.result === "passed" ? "passed" : "failed"](workload, plain(entry.party));
    default:
      return undefined;
  }
}

/** Queries, counts, references, files and holds. Their sentences need no private part. */
function ofDataModel({ kind, party, to = party, flow = "", query, reference, file, link, result, collection = "", until = "" }: Entry, { t, day }: Words): string | undefined {
  const says = t.dataModel.entries;
  if (kind === "hold.placed") return says.held(plain(collection), day(until));
  if (reference !== undefined) return says.referenced(plain(to), plain(reference), plain(flow));
  if (file !== undefined) return t.files.entries[link === undefined ? "downloaded" : "linked"](plain(to), plain(file), plain(flow));
  if (query === undefined) return undefined;
  return (kind === "released" ? says.queried : result === "count" ? says.counted : says.empty)(plain(to), plain(query), plain(flow));
}

/** The ticket that an entry decides, ends or uses. */
export function ticketOf({ kind, ticket, order = "" }: Entry): number | undefined {
  const [, answered] = /^(?:approve|refuse) ticket (\d+) /.exec(order) ?? [];
  return answered ? Number(answered) : kind === "ticket.asked" ? undefined : ticket;
}

/** Which access a ticket is for. */
export function accessOf({ flow = "", staff, code, subjects }: { flow?: string; staff?: unknown; code?: unknown; subjects?: number }, { t, number }: Words): string {
  if (staff) return t.admins.access[staff === "port" ? "port" : "rights"](plain(flow));
  return subjects ? t.says.access(subjects, number(subjects), plain(flow)) : t.workloads[code ? "code" : "logs"].of(plain(flow));
}

/** An entry in one plain sentence. `plans`: the versions of the agreement. `asked`: the entry whose index is its ticket's number. */
export function sentence(entry: Entry, words: Words, plans: Plan[] = [], asked?: Entry): string {
  const { t } = words, own = ofKind(entry, words, plans), text = entry.linked ? t.files.entries.withLinks(own) : own;
  // In a restored log, another request can stand at that index.
  if (asked?.kind !== "ticket.asked" || (asked.ticket !== undefined && asked.ticket !== ticketOf(entry))) return text;
  return t.says.withTicket(text, accessOf(asked, words), plain(asked.party), plain(asked.purpose ?? ""), plain(asked.engineer ?? ""));
}

function ofKind(entry: Entry, words: Words, plans: Plan[]): string {
  const { t, number, list, term, party: nameOf } = words;
  const party = entry.party === "subject" || entry.party === "" ? capital(nameOf(entry.party)) : plain(entry.party);
  const flow = plain(entry.flow ?? ""), records = entry.records ?? 0;
  if (isRestore(entry)) return t.restored.entry;
  const special = ofDataModel(entry, words);
  if (special) return special;
  if (isWithheld(entry)) {
    if (entry.kind === "released") return t.partial.released(plain(entry.to ?? ""), flow);
    if (entry.kind === "deposited") return t.partial.deposited(party, plain(entry.collection ?? ""));
    if (entry.kind === "notices.acknowledged" || entry.kind in t.says.choice) return t.says.by(t.kinds[entry.kind as Kind], nameOf(entry.party));
  }
  switch (entry.kind) {
    case "released":
      return t.says.released(plain(entry.to ?? ""), records, number(records), flow);
    case "aggregate.released":
      return t.says.aggregate(plain(entry.to ?? ""), flow);
    case "refused": {
      const step = isCondition(entry) && t.findings.conditionSteps[entry.operation ?? ""];
      if (step) return step(party, plain(entry.reason ?? ""));
      const { count = 1, operation = "", reason = "" } = entry;
      return t.says.refused(party, count, number(count), words.operation(operation), flow, words.reason(reason));
    }
    case "deposited":
      return t.says.deposited(party, t.records(records, number(records)), plain(entry.collection ?? ""));
    case "lookup.missed":
      return t.says.missed(party, flow || list((entry.lookup ?? []).map(plain)));
    case "run.failed":
      return t.says.failed(flow, words.reason(`run.${entry.ending ?? ""}`));
    case "agreement.adopted":
      return t.says.adopted(plain(entry.name ?? ""), entry.version ?? 0);
    case "order.given":
      return ordered(entry, words);
    case "emergency.ended":
      return t.says.emergency.ended(flow);
    case "ticket.asked":
      return t.says.withTicket(t.says.requested(party, words.duration((entry.minutes ?? 0) * 60)), accessOf(entry, words), "", plain(entry.purpose ?? ""), plain(entry.engineer ?? ""));
    case "ticket.ended":
      return t.says.endedTicket(party, plain(String(entry.ticket)));
    case "notices.reported": {
      const count = entry.erasures?.length ?? entry.notices;
      return t.erasures.reported(party, isOutcome(entry.outcome) ? t.erasures.outcomes[entry.outcome][0]! : plain(String(entry.outcome)), count ? number(count) : "");
    }
    case "notices.acknowledged":
      return t.says.acknowledged(party, entry.notices ?? 0, number(entry.notices ?? 0));
    case "subject.objected":
    case "subject.consented":
    case "choice.withdrawn":
      return t.says.by(t.says.choice[entry.kind](term(entry.use ?? "")), nameOf(entry.party));
    case "escrow.fetched":
      return t.custody.says.fetched(party);
    case "escrow.stored":
      return t.custody.says.stored(party);
    case "escrow.rehearsed":
      return t.custody.says[entry.result === "passed" ? "passed" : "failed"](party);
    case "recovery.settled":
      return t.custody.says.settled(party);
    case "subjects.recreated":
      return t.erasures.recreated(party, number(entry.subjects ?? 0), plain(entry.collection ?? ""));
    case "handover.started":
      return t.custody.says.started(party, plain(entry.to ?? ""));
    case "handover.stopped":
      return t.custody.says.stopped(party, plain(entry.to ?? ""), plain(entry.url ?? ""));
    case "sign-in.mailed":
      return isMailedToNobody(entry) ? t.mailSignIn.says.nobody : t.mailSignIn.says[isWithheld(entry) ? "requested" : "mailed"](plain(entry.to ?? ""));
    case "session.opened":
      if (entry.key) return t.says.signedIn(staffLabel(entry.key, namesIn(entry)[0]));
      return t.says.signedIn(isAboutPerson(entry) ? "" : party);
    default:
      return ofWorkload(entry, words) ?? t.says.by(kindOf(entry, words, plans), nameOf(entry.party));
  }
}
