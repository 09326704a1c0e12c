// What a report says about the administrators of apps (src/audit/report/staff.cc).
import type { Plan } from "../agreement/plan";
import { hasUncountedAdministrators } from "../agreement/workloads";
import type { Adoption } from "./api";
import type { Entry } from "./entry";
import type { Log } from "./log";
import { StaffRights } from "./staff-rights";
import type { TicketTold } from "./tickets";

/** A time in which administrators could see everything that a workload holds, as in `staff-access` of a person's export. Days are in UTC. */
export interface StaffAccess {
  workload: string;
  by: "ticket" | "unticketed" | "unrecorded";
  "first-day"?: string;
  /** Absent only while unrecorded access continues. */
  "last-day"?: string;
  to?: string;
  countries?: string[];
  abroad?: boolean;
}

/** A `workload.rights` entry that no ticket explains: the mirror's check of all administrators, or a violation. */
export interface RightsCheck {
  entry: number;
  at: string;
  workload: string;
  result: string;
  right: boolean;
}

/** A workload whose administrators needed no ticket, until this time if it has ended. */
export interface UncountedAdministrators {
  workload: string;
  until: string | null;
}

const CONCERNS_STAFF = /"kind":"(ticket\.|order\.given|agreement\.adopted|server\.started|workload\.rights)/;
const dayOf = (time: number): string => new Date(time).toISOString().slice(0, 10);
const staffOf = ({ plan }: Adoption, workload: string) => plan.workloads.find(({ name }) => name === workload)?.staff;

async function findConfirmation(log: Log, workload: string, from: number, to: number): Promise<string | null> {
  for await (const { first, entries } of log.bundles(from, to)) {
    for (const [i, line] of entries.entries()) {
      const entry = first + i >= from && first + i < to && line?.includes('"result":"confirmed"') ? (JSON.parse(line) as Entry) : undefined;
      if (entry?.workload === workload && entry.ticket === undefined) return entry.at;
    }
  }
  return null;
}

/** `later` has the versions after the last that needed no ticket, newest first. The term takes effect when the mirror has confirmed it. */
function findEnd(log: Log, workload: string, later: Adoption[], to: number): Promise<string | null> | string | null {
  const terms = later[0] && staffOf(later[0], workload);
  if (!terms) return later.at(-1)?.at ?? null;
  const other = later.findIndex((one) => staffOf(one, workload)?.hasRights !== terms.hasRights);
  const begun = later.at(other < 0 ? -1 : other - 1)!;
  return terms.hasRights ? findConfirmation(log, workload, begun.index, to) : begun.at;
}

/** `adoptions` are those before the period's end, newest first, and `to` is the index of the first entry after it. */
export async function findUncountedAdministrators(log: Log, adoptions: Adoption[], since: number, to: number): Promise<UncountedAdministrators[]> {
  const ends = new Map<string, string | null>();
  for (const [i, { plan }] of adoptions.entries()) {
    for (const { name } of plan.workloads.filter(hasUncountedAdministrators)) {
      if (!ends.has(name)) ends.set(name, await findEnd(log, name, adoptions.slice(0, i), to));
    }
  }
  return Array.from(ends, ([workload, until]) => ({ workload, until })).filter(({ until }) => until === null || Date.parse(until) >= since);
}

/** Follows the entries before, in and after the period [since, until). */
export class StaffReport {
  readonly checks: RightsCheck[] = [];
  private readonly rights = new StaffRights();
  private readonly unticketed: { workload: string; from: number; until: number; isConfirmed: boolean }[] = [];

  constructor(
    private readonly plans: Plan[],
    private readonly since: number,
    private readonly until: number,
  ) {}

  add(index: number, line: string): void {
    if (!CONCERNS_STAFF.test(line)) return;
    const entry = JSON.parse(line) as Entry;
    const plan = this.plans.find(({ version }) => version === entry.agreement);
    if (!plan) return;
    const isValid = entry.kind !== "workload.rights" || !this.rights.judge(entry, plan);
    if (isValid) this.rights.apply(index, entry, plan);
    if (entry.kind !== "workload.rights" || (isValid && entry.ticket !== undefined)) return;
    const { at, workload = "", result = "" } = entry;
    if (this.since <= Date.parse(at) && Date.parse(at) < this.until) this.checks.push({ entry: index, at, workload, result, right: isValid });
    if (isValid) this.followUnticketed(entry, plan);
  }

  /** Adds what the tickets for staff gave. A suspension or a restore may have ended one before the period. */
  describe(tickets: TicketTold[], now: number): TicketTold[] {
    return tickets.flatMap((told): TicketTold[] => {
      const ticket = this.rights.tickets.get(told.ticket);
      if (!ticket) return [told];
      const state = told.state !== "refused" && ticket.until <= now ? "ended" : told.state;
      return ticket.until > this.since ? [{ ...told, state, until: new Date(ticket.until).toISOString(), staff: ticket.told }] : [];
    });
  }

  /** Rights can be used after their ticket's end, until they are revoked or the ports close. */
  access(uncounted: UncountedAdministrators[], now: number): StaffAccess[] {
    const within = (from: number, until: number, access: StaffAccess): StaffAccess[] => {
      const [first, last] = [Math.max(from, this.since), Math.min(until, Math.max(now, this.since), this.until - 1)];
      return first <= last ? [{ ...access, "first-day": dayOf(first), "last-day": dayOf(last) }] : [];
    };
    const tickets = [...this.rights.tickets.values()].flatMap(({ workload, party, until, confirmMs, told }) => {
      const end = told.access === "port" ? until : Math.min(until + confirmMs, told.rights_ended ? Date.parse(told.rights_ended) : Infinity);
      const { approved, countries, abroad } = told;
      return approved ? within(Date.parse(approved), end, { workload, by: "ticket", to: party, countries, abroad }) : [];
    });
    return [
      ...uncounted.map(({ workload, until }): StaffAccess => ({ workload, by: "unrecorded", ...(until && { "last-day": until.slice(0, 10) }) })),
      ...tickets,
      ...this.unticketed.flatMap(({ workload, from, until }) => within(from, until, { workload, by: "unticketed" })),
    ];
  }

  private followUnticketed({ at, workload = "", result }: Entry, plan: Plan): void {
    const time = Date.parse(at);
    const run = this.unticketed.find((one) => one.workload === workload && !one.isConfirmed);
    const seconds = plan.workloads.find(({ name }) => name === workload)?.staff?.confirmSeconds ?? 0;
    if (result === "unticketed" && !run) this.unticketed.push({ workload, from: time, until: time + seconds * 1000, isConfirmed: false });
    if (result === "confirmed" && run) Object.assign(run, { until: Math.min(run.until, time), isConfirmed: true });
  }
}
