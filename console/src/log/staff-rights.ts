// Tickets for administering a workload's app, and the rights that they give (src/ledger/governance/tickets.cc and staff_rights.cc).
import { hasEnded } from "../agreement/ends";
import type { Plan } from "../agreement/plan";
import { hasStaffPort, staffPartiesOf } from "../agreement/workloads";
import { hexOfHash } from "./bytes";
import { placeOf } from "./disclosed";
import { type Entry, isRestore } from "./entry";
import { minutesOf } from "./lasts";
import { isWithheld } from "./private";
import { partyOfStaff } from "./staff";
import { type StaffTold, WAITS_HOURS } from "./tickets";

export interface StaffTicket {
  workload: string;
  party: string;
  /** The pseudonym of the account that gets the rights, if the private part is known. */
  account: string | undefined;
  /** In ms. */
  until: number;
  confirmMs: number;
  told: StaffTold;
}

const ANSWER = /^(?:approve|refuse) ticket (\d+) to administer (\S+)(?: for (\w+))?$/;
const SUSPENSION = /^suspend party (\S+)(?: until (\S+))?$/;
const UNFIT = "workload-rights";

const workloadNamed = (plan: Plan, name: string | undefined) => plan.workloads.find((one) => one.name === name);

/** The browser does not check the signatures of orders. It ignores a request or an answer that the ledger would refuse. */
export class StaffRights {
  readonly tickets = new Map<number, StaffTicket>();
  /** By the hash of the order. */
  private readonly suspensions = new Map<string, { party: string; until: number }>();

  /** Returns the code of a finding about a `workload.rights` entry. Without `knowsHistory`, any ticket may exist. */
  judge(entry: Entry, plan: Plan, knowsHistory = true): string | undefined {
    const { result, party } = entry;
    const workload = workloadNamed(plan, entry.workload);
    const isSignIn = result === "signed-in";
    const isEnd = result === "revoked" || result === "confirmed";
    if (party !== (isSignIn ? workload?.party : plan.mirror.party)) return "party";
    if (entry.ticket === undefined) return (isEnd || result === "unticketed") && workload?.staff?.hasRights ? undefined : UNFIT;
    if (!isSignIn && !isEnd && result !== "granted") return UNFIT;
    if (!knowsHistory) return undefined;
    const ticket = this.tickets.get(entry.ticket);
    if (!ticket?.told.approved || ticket.told.rights_ended || ticket.workload !== entry.workload) return UNFIT;
    if (Date.parse(entry.at) < ticket.until === isEnd) return UNFIT;
    if (isSignIn) return undefined;
    return ticket.told.access === "rights" && (isWithheld(entry) || !ticket.account || ticket.account === entry.subject) ? undefined : UNFIT;
  }

  /** Records the effects of a valid entry of any kind. */
  apply(index: number, entry: Entry, plan: Plan): void {
    const { kind, at } = entry;
    const named = this.tickets.get(entry.ticket ?? -1);
    if (kind === "ticket.asked") this.ask(entry.ticket ?? index, entry, plan);
    else if (kind === "order.given") this.obey(entry, plan);
    else if (kind === "agreement.adopted" || isRestore(entry)) this.end(at, () => true);
    else if (kind === "ticket.ended") this.end(at, (one) => one === named);
    else if (kind === "workload.rights" && named) {
      const { told } = named;
      if (entry.result === "signed-in") Object.assign(told, { sign_ins: told.sign_ins + 1, last_sign_in: at });
      else if (entry.result === "granted") told.granted ??= at;
      else told.rights_ended = at;
    }
  }

  private end(at: string, isMeant: (ticket: StaffTicket) => boolean): void {
    for (const one of this.tickets.values()) if (isMeant(one)) one.until = Math.min(one.until, Date.parse(at));
  }

  /** A suspension covers the parties that the suspended one operates. */
  private mayAdminister({ workload, party }: Pick<StaffTicket, "workload" | "party">, plan: Plan, at: string): boolean {
    const chain = new Set([party, workloadNamed(plan, workload)?.party]);
    for (const name of chain) chain.add(plan.parties.find((one) => one.name === name)?.operatedBy);
    const time = Date.parse(at);
    return !hasEnded(plan.until, time) && ![...this.suspensions.values()].some((one) => time < one.until && chain.has(one.party));
  }

  private ask(number: number, entry: Entry, plan: Plan): void {
    const { staff: access, flow = "", party, at, minutes = 0, subject, engineer } = entry;
    const workload = workloadNamed(plan, flow);
    if (!workload?.staff || (access !== "rights" && access !== "port") || !staffPartiesOf(workload).includes(party)) return;
    const isOffered = access === "rights" ? workload.staff.hasRights : hasStaffPort(workload);
    const isNamed = isWithheld(entry) || (Boolean(engineer) && (subject !== undefined) === (access === "rights"));
    if (!isOffered || !isNamed || minutes > workload.staff.request.minutes || !this.mayAdminister({ workload: flow, party }, plan, at)) return;
    const { countries = [], abroad = false } = placeOf(plan, party) ?? {};
    const times = { approved: null, granted: null, rights_ended: null, sign_ins: 0, last_sign_in: null };
    this.tickets.set(number, {
      workload: flow,
      party,
      account: subject,
      until: Date.parse(at) + WAITS_HOURS * 3_600_000,
      confirmMs: workload.staff.confirmSeconds * 1000,
      told: { access, engineer: engineer ?? null, countries, abroad, minutes, ...times },
    });
  }

  private obey(entry: Entry, plan: Plan): void {
    const { order = "", at } = entry;
    const [, party, until] = SUSPENSION.exec(order) ?? [];
    if (party) {
      this.suspensions.set(hexOfHash(entry.document), { party, until: until ? Date.parse(until) : Infinity });
      this.end(at, (one) => one.told.approved !== null && !this.mayAdminister(one, plan, at));
    } else if (order.startsWith("resume ")) this.suspensions.delete(order.slice("resume ".length));
    else this.answer(entry, plan);
  }

  private answer({ order = "", at, signed_by: keys = [] }: Entry, plan: Plan): void {
    const [, number, workload, lasts] = ANSWER.exec(order) ?? [];
    const ticket = this.tickets.get(Number(number));
    const time = Date.parse(at);
    if (!ticket || ticket.workload !== workload || ticket.until <= time) return;
    const approver = plan.parties.find(({ name }) => name === workloadNamed(plan, workload)?.staff?.request.approver);
    if (!approver || !keys.some((key) => key === approver.key || partyOfStaff(key) === approver.name)) return;
    if (!lasts) return this.end(at, (one) => one === ticket);
    const minutes = minutesOf(lasts);
    if (ticket.told.approved || minutes > ticket.told.minutes || !this.mayAdminister(ticket, plan, at)) return;
    ticket.until = Math.min(time + minutes * 60_000, plan.until ? Date.parse(plan.until) + 86_400_000 : Infinity);
    Object.assign(ticket.told, { minutes, approved: at });
  }
}
