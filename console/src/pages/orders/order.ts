import type { Plan, Quorum } from "../../agreement/plan";

/** What orders can stop here: `certificate` is one, by its number, `certificates` all of a party's that were issued before a time. */
export const WHATS = ["party", "flow", "module", "certificate", "certificates"] as const;
export type What = (typeof WHATS)[number];

/** What an order has stopped, as `GET /v1/orders` tells it. */
export interface Standing {
  /** Its SHA-256, by which it is lifted. */
  order: string;
  says: string;
  what: string;
  name: string;
  since: string;
  until?: string;
  "signed-by": string[];
  reason?: string;
  receipt: number;
}
/** A flow that is shut otherwise was opened by an order. */
export interface Emergency extends Pick<Standing, "order" | "since" | "signed-by" | "receipt"> {
  flow: string;
  state: "open" | "unreviewed";
  purpose: string;
  until: string;
  releases: number;
}
/** Notices of erasures that a recipient has not acknowledged yet. */
export interface Notices {
  party: string;
  waiting: number;
  overdue: number;
  /** Of the earliest. */
  due: string;
}

/** What an order can be about: it goes on, is ended or is reviewed. */
export type About = Standing | Emergency;
/** What somebody wants to do; `flows`: those that can be opened. */
export type Task = { does: "stop"; party?: string } | { does: "open"; flows: string[] } | { does: "resume"; about: Standing } | { does: "close" | "review"; about: Emergency };
export const nameOf = (about: About): string => ("flow" in about ? about.flow : about.name);

/** Each thing that parties do by signature alone. Times are in ms. */
export type Wish =
  | { does: "suspend"; what: "party" | "flow" | "module"; name: string; until?: number }
  | { does: "suspend" | "revoke"; what: "certificate"; name: string; party: string; until?: number }
  | { does: "revoke"; what: "certificates"; name: string; before: number }
  | { does: "resume"; what: "order"; name: string }
  | { does: "open"; what: "flow"; name: string; lasts: string }
  | { does: "close" | "review"; what: "emergency"; name: string };
export interface Order {
  wish: Wish;
  signed: number;
  reason: string;
}

const rfc3339 = (at: number): string => new Date(at).toISOString();

function says(wish: Wish): string {
  switch (wish.what) {
    case "order": return `resume ${wish.name}`;
    case "emergency": return `${wish.does} ${wish.name}`;
    case "certificates": return `revoke certificates of ${wish.name} before ${rfc3339(wish.before)}`;
    case "certificate": return `${wish.does} certificate ${wish.name}${wish.party && ` of ${wish.party}`}${wish.until ? ` until ${rfc3339(wish.until)}` : ""}`;
    default: return wish.does === "open" ? `open flow ${wish.name} for ${wish.lasts}` : `suspend ${wish.what} ${wish.name}${wish.until ? ` until ${rfc3339(wish.until)}` : ""}`;
  }
}

/** The text that src/ledger/governance/order.h says, byte for byte. */
export const textAround = (agreement: string, order: string, signed: number, reason: string): string =>
  `Holdfast order\nagreement: ${agreement}\norder: ${order}\nsigned: ${rfc3339(signed)}\n${reason && `reason: ${reason}\n`}`;
export const orderText = (agreement: string, { wish, signed, reason }: Order): string => textAround(agreement, says(wish), signed, reason);

/** An order takes a reason on one line, of what can be seen. */
export const toReason = (typed: string): string => typed.replaceAll(/\p{Cf}/gu, "").replaceAll(/[\p{Cc}\s]+/gu, " ").trim();

/** As certificates' numbers are written in orders: "1a:2b" is "1A2B". Nothing for what is none. */
export function toSerial(typed: string): string {
  const digits = typed.replaceAll(/[:\s]/g, "").toUpperCase(), whole = digits.length % 2 ? `0${digits}` : digits;
  return /^([0-9A-F]{2}){1,20}$/.test(whole) && (whole === "00" || !whole.startsWith("00")) ? whole : "";
}

function readWish(line: string): Wish | undefined {
  const words = line.split(" "), [does = "", what = "", name = ""] = words;
  const after = (word: string): string => words[words.indexOf(word, 3) + 1] ?? "";
  const until = words.includes("until", 3) ? { until: Date.parse(after("until")) } : {};
  if (does === "resume") return { does, what: "order", name: what };
  if (does === "close" || does === "review") return { does, what: "emergency", name: what };
  if (does === "open" && what === "flow") return { does, what, name, lasts: after("for") };
  if (does === "revoke" && what === "certificates") return { does, what, name: words[3] ?? "", before: Date.parse(after("before")) };
  if ((does === "suspend" || does === "revoke") && what === "certificate") return { does, what, name, party: words.includes("of", 3) ? after("of") : "", ...until };
  return does === "suspend" && (what === "party" || what === "flow" || what === "module") ? { does, what, name, ...until } : undefined;
}

/** Reads an order that somebody else wrote. Nothing for one that would be written in another way: its words could say something else than they seem to. */
export function readOrder(text: string, agreement: string): Order | undefined {
  const [, , order = "", signed = "", reason = ""] = text.split("\n").map((line) => line.slice(line.indexOf(": ") + 2));
  const wish = readWish(order), read = wish && { wish, signed: Date.parse(signed), reason };
  try {
    return read && /^[\w.: -]+$/.test(order) && toReason(reason) === reason && orderText(agreement, read) === text ? read : undefined;
  } catch {
    return undefined; // a time that is none
  }
}

/** Who still has to sign: `count` of `of`. */
export interface Lacking {
  count: number;
  of: string[];
}

function lackingOf({ parties }: Plan, { all, any }: Quorum, signed: string[]): Lacking {
  const of = (any ? parties.filter(({ role }) => role !== "recipient").map(({ name }) => name) : all).filter((name) => !signed.includes(name));
  return { of, count: any ? Math.max(any - signed.filter((name) => parties.some((party) => party.name === name && party.role !== "recipient")).length, 0) : of.length };
}

/** Whose signatures bring it about: each of these is enough by itself. */
function quorumsOf(plan: Plan, wish: Wish, about?: About): Quorum[] {
  const all = (...names: string[]): Quorum => ({ all: names, any: 0 });
  const trustee = plan.parties.find(({ role }) => role === "trustee")!.name;
  const givers = about?.["signed-by"] ?? [];
  // Who looks at what left should be another than who opened it.
  const others = plan.parties.filter(({ name, role }) => role !== "recipient" && !givers.includes(name)).map(({ name }) => all(name));
  const quorums = (): Quorum[] => {
    switch (wish.what) {
      case "order": return [plan.suspend, ...(about && "what" in about && about.what.startsWith("certificate") ? [all(...givers)] : []), plan.change];
      case "emergency": return wish.does === "close" ? [...givers.map((name) => all(name)), plan.suspend] : others.length ? others : [plan.change];
      case "certificate": return [plan.suspend, all(trustee), ...(wish.party ? [all(wish.party)] : [])];
      case "certificates": return [plan.suspend, all(trustee), all(wish.name)];
      default: return [wish.does === "open" ? plan.emergency : plan.suspend];
    }
  };
  return quorums().filter((one) => one.any > 0 || one.all.length > 0);
}

/** The nearest way to enough signatures; a count of 0 says that they are there. Nothing where the agreement lets nobody do it. */
export function lacking(plan: Plan, wish: Wish, signed: string[], about?: About): Lacking | undefined {
  return quorumsOf(plan, wish, about).map((quorum) => lackingOf(plan, quorum, signed)).toSorted((a, b) => a.count - b.count)[0];
}
/** Does this party's signature help? Only those who stop things are offered to let them go on, though who may change the agreement may too. */
export const maySign = (plan: Plan, party: string, wish: Wish, about?: About, signed: string[] = []): boolean =>
  quorumsOf(plan, wish, about).some((quorum) => lackingOf(plan, quorum, signed).of.includes(party));
export const mayLift = (plan: Plan, party: string, lifts: Standing): boolean =>
  maySign({ ...plan, change: { all: [], any: 0 } }, party, { does: "resume", what: "order", name: lifts.order }, lifts);
