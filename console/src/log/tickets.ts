import type { Entry } from "./entry";
import { minutesOf } from "./lasts";
import { isWithheld } from "./private";

export type TicketState = "waiting" | "open" | "refused" | "ended";

/** What a ticket for administering a workload gave. */
export interface StaffTold {
  access: "rights" | "port";
  /** Null if the private part is not known. */
  engineer: string | null;
  countries: string[];
  abroad: boolean;
  minutes: number;
  approved: string | null;
  granted: string | null;
  rights_ended: string | null;
  sign_ins: number;
  last_sign_in: string | null;
}

/** A ticket as it stands at the end of the evidence, in the members of `holdfast report --json`. */
export interface TicketTold {
  ticket: number;
  flow: string;
  party: string;
  purpose: string;
  state: TicketState;
  asked: string;
  until: string;
  signed_by: string[];
  reason: string;
  /** Null if private parts are not known, as is `releases`. */
  subjects: number | null;
  subjects_at_most: number;
  releases: number | null;
  /** Only a ticket for a workload has it, with one of the next two. Its `subjects` is null. */
  workload?: string;
  reads?: number;
  code?: true;
  staff?: StaffTold;
}

/** By ticket, where the private part is known. */
export type Engineers = Record<number, string>;

interface Followed {
  told: Omit<TicketTold, "reason" | "subjects" | "releases"> & { releases: number };
  /** A release of its flow, while it was open, may have used it. */
  isPartial?: boolean;
  people: Set<string>;
  /** The SHA-256 of the order that answered it, in hex. */
  answer: string;
}

/** A request that nobody answers is over after this time. */
export const WAITS_HOURS = 7 * 24;
const later = (at: string, minutes: number): string => new Date(Date.parse(at) + minutes * 60_000).toISOString();
export const answersTicket = ({ order = "" }: Entry): boolean => /^(approve|refuse) ticket /.test(order);

/** Follows the tickets that were asked for before `until` (ms) through the entries, as src/ledger/governance/tickets.cc does. */
export class Tickets {
  readonly engineers: Engineers = {};
  private readonly all = new Map<number, Followed>();
  /** No ticket lasts beyond this. */
  private last = "";
  private now = "";

  constructor(private readonly until: number) {}

  /** Can a later entry still change one of them? */
  get awaits(): boolean {
    return this.last > this.now;
  }

  hasEnded(number: number): boolean {
    return (this.all.get(number)?.told.until ?? "") <= this.now;
  }

  follow(index: number, entry: Entry): void {
    const { kind, at, party, flow = "", purpose = "", subject = "", subjects = 0, minutes = 0, ticket = -1 } = entry;
    this.now = at;
    const named = this.all.get(ticket);
    const end = ({ told }: Followed): void => { if (told.until > at) told.until = at; };
    if (kind === "ticket.asked" && Date.parse(at) < this.until) {
      const until = later(at, WAITS_HOURS * 60), atMost = later(until, minutes);
      if (atMost > this.last) this.last = atMost;
      const number = ticket < 0 ? index : ticket; // a restored log states the number
      if (entry.engineer) this.engineers[number] = entry.engineer;
      this.all.set(number, { people: new Set(), answer: "",
                             told: { ticket: number, flow, party, purpose, state: "waiting", asked: at, until, signed_by: [], subjects_at_most: subjects, releases: 0,
                                     ...(subjects === 0 && { workload: flow, ...(!entry.staff && { reads: 0 }), ...(entry.code && { code: true as const }) }) } });
    } else if (kind === "agreement.adopted") {
      this.all.forEach(end);
    } else if (kind === "ticket.ended" && named) {
      end(named);
    } else if ((kind === "workload.log-read" || kind === "workload.code-read") && named?.told.reads !== undefined) {
      named.told.reads++;
    } else if (kind === "released" && isWithheld(entry)) {
      for (const one of this.all.values()) one.isPartial ||= one.told.flow === flow && one.told.state === "open" && one.told.until >= at;
    } else if (kind === "released" && named?.told.flow === flow) {
      named.told.releases++;
      named.people.add(subject);
    }
  }

  /** Takes in an order that approves or refuses a ticket; others change nothing. */
  answer({ at, order = "" }: Entry, hash: string, signers: string[]): void {
    const [, number, subjects = 0, lasts] = /^(?:approve|refuse) ticket (\d+) (?:of flow|of workload|to administer) \S+(?: with (\d+) subjects)?(?: for (\w+))?$/.exec(order) ?? [];
    const one = this.all.get(Number(number));
    if (!one) return;
    one.answer = hash;
    one.told = { ...one.told, signed_by: signers,
                 ...(lasts ? { state: "open", until: later(at, minutesOf(lasts)), subjects_at_most: Number(subjects) } : { state: "refused", until: at }) };
  }

  /** Those that waited or were open after `since`. The reason for an answer stands in its order. */
  async after(since: number, reasonOf: (order: string) => Promise<string>): Promise<TicketTold[]> {
    const out: TicketTold[] = [];
    // One at a time: a year can have more of them than a browser lets a page fetch at once.
    for (const { told, people, answer, isPartial } of this.all.values()) {
      if (Date.parse(told.until) <= since) continue;
      const state = told.state !== "refused" && told.until <= this.now ? "ended" : told.state;
      out.push({ ...told, state, subjects: told.workload ? null : people.size, ...(isPartial && { subjects: null, releases: null }), reason: answer && (await reasonOf(answer)) });
    }
    return out;
  }
}
