// Delegations to a party's staff (src/ledger/governance/delegations.cc).
import { sha256 } from "@noble/hashes/sha2.js";

import type { Power } from "../agreement/party";
import type { Plan } from "../agreement/plan";
import { fromBase64Url, toHex, utf8 } from "./bytes";
import type { Entry } from "./entry";
import { isWithheld } from "./private";

export const STAFF_LABEL = "staff@";
/** The party in the label of a staff key. It is undefined for any other key. */
export const partyOfStaff = (key: string): string | undefined =>
  key.startsWith(STAFF_LABEL) ? key.split("+")[0]!.slice(STAFF_LABEL.length) : undefined;
/** "staff@treasury+1a2b3c4d" */
export const shortKey = (key: string): string => key.split("+", 2).join("+");
const bytesOf = (key: string): string => key.slice(shortKey(key).length);

export const nameDigest = (salt: Uint8Array, name: string): string =>
  toHex(sha256(new Uint8Array([...utf8.encode("holdfast staff name 1\n"), ...salt, ...utf8.encode(name)])));
export const namesIn = ({ staff = [] }: Pick<Entry, "staff">): string[] => [staff].flat().map(String);

/** The power that staff need for an order that begins with these words. Without one, only a party's own key counts. */
export function powerFor(order: string): Power | undefined {
  if (/^(suspend (party|flow|module)|close)\b/.test(order)) return "suspend";
  if (/^(approve|refuse)\b/.test(order)) return "decide-tickets";
  return /^review\b/.test(order) ? "review-emergencies" : undefined;
}

export interface Delegation {
  party: string;
  key: string;
  powers: Power[];
  until: string;
  name?: string | undefined;
}

/** Reads an order that delegates, or that revokes and then has no powers. */
export function readStaffOrder(order = ""): (Delegation & { digest: string }) | undefined {
  const match = /^delegate staff (\S+) of (\S+) with (\S+) named (\S+) until (\S+)$/.exec(order) ?? /^revoke staff (\S+) of (\S+)$/.exec(order);
  const [, key, party = "", powers, digest = "", until = ""] = match ?? [];
  return key ? { key, party, powers: (powers?.split(",") ?? []) as Power[], digest, until } : undefined;
}

const isKeyOfParty = ({ parties }: Plan, key: string): boolean => parties.some((party) => bytesOf(party.key) === bytesOf(key));

/** Follows the delegations as the entries state them. The browser does not check the signatures of orders. */
export class StaffRules {
  private readonly delegations = new Map<string, Delegation>();

  endAll(): void {
    this.delegations.clear();
  }

  adopt(before: Plan, next: Plan): void {
    for (const one of this.delegations.values()) {
      const [was, now] = [before, next].map(({ parties }) => parties.find(({ name }) => name === one.party));
      one.powers = one.powers.filter((power) => now?.delegable.includes(power));
      if (one.powers.length === 0 || was?.key !== now?.key || isKeyOfParty(next, one.key)) this.delegations.delete(one.key);
    }
  }

  /** Judges an order or a sign-in, and applies a valid delegation or revocation. Returns the code of a finding. */
  judge(entry: Entry, plan: Plan): string | undefined {
    const isOrder = entry.kind === "order.given";
    if (!isOrder && entry.key === undefined && entry.staff === undefined) return undefined;
    const keys = isOrder
      ? (entry.signed_by ?? []).filter((key) => partyOfStaff(key) && plan.parties.every((party) => party.key !== key))
      : [entry.key ?? ""];
    const acting = keys.map((key) => this.find(key, entry.at));
    const covers = (one: Delegation): boolean =>
      isOrder
        ? one.powers.some((power) => power === powerFor(entry.order ?? ""))
        : one.party === entry.party && entry.how === "key" && !entry.subject;
    if (!acting.every((one) => one && covers(one))) return "staff-power";
    const change = readStaffOrder(entry.order);
    if (change && !this.mayChange(change, entry, plan)) return "staff-delegation";
    const names = namesIn(entry);
    const count = change?.digest ? 1 : keys.length;
    const isNamed = (name: string, i: number): boolean =>
      change ? nameDigest(fromBase64Url(entry.name_salt ?? "") ?? new Uint8Array(), name) === change.digest : (acting[i]?.name ?? name) === name;
    if (isWithheld(entry) ? count === 0 : names.length !== count || !names.every(isNamed)) return "staff-name";
    if (change?.digest) this.delegations.set(change.key, { ...change, name: names[0] });
    else if (change) this.delegations.delete(change.key);
    return undefined;
  }

  private find(key: string, at: string): Delegation | undefined {
    const found = this.delegations.get(key);
    return found && at < found.until ? found : undefined;
  }

  private mayChange({ party, key, powers }: Delegation, entry: Entry, plan: Plan): boolean {
    if (party !== entry.party || party !== partyOfStaff(key)) return false;
    if (powers.length === 0) return this.find(key, entry.at) !== undefined;
    const isTaken = [...this.delegations.keys()].some((other) => other !== key && bytesOf(other) === bytesOf(key) && this.find(other, entry.at));
    const delegable = plan.parties.find(({ name }) => name === party)?.delegable ?? [];
    return !isTaken && !isKeyOfParty(plan, key) && powers.every((power) => delegable.includes(power));
  }
}
