import { sha256 } from "@noble/hashes/sha2.js";
import { useEffect, useState } from "preact/hooks";

import type { Plan } from "../../agreement/plan";
import { hexOfHash, toHex, utf8 } from "../../log/bytes";
import { ask } from "../../log/client";
import type { Entry } from "../../log/entry";
import { parseKey, parseNote, signersOf } from "../../log/note";
import { powerFor, STAFF_LABEL } from "../../log/staff";
import { fetchDelegations } from "../staff/delegations";
import { type About, type Order, readOrder } from "./order";
import type { Stands } from "./standing";

/** An order that has some signatures and may need more. It goes from hand to hand as a link or a file: the server gets it when it is whole. */
export interface Handed {
  note: string;
  text: string;
  /** The signature lines so far. */
  lines: string;
  order: Order;
  /** The parties whose signatures hold. */
  signed: string[];
  /** SHA-256 of the text, by which the server names it. */
  print: string;
}

const BYTES_MAX = 16_384;
/** An order must be given within this time of its signature. */
export const LASTS_MS = 7 * 24 * 3_600_000;

/** Nothing for what is no order of this agreement, and for one with a signature that does not hold. */
export async function readHanded(note: string, plan: Plan): Promise<Handed | undefined> {
  try {
    if (note.length > BYTES_MAX) return undefined;
    const parsed = parseNote(note, "order"), { text } = parsed, order = readOrder(text, plan.name);
    const power = order && note.includes(`\u2014 ${STAFF_LABEL}`) ? powerFor(`${order.wish.does} ${order.wish.what}`) : undefined;
    const staff = power ? (await fetchDelegations()).filter(({ powers }) => powers.includes(power)) : [];
    const holders = [...plan.parties, ...staff.map(({ party, key }) => ({ name: party, key }))];
    const signers = await signersOf(parsed, holders.flatMap(({ key }) => parseKey(key) ?? []), "order");
    const signed = [...new Set(holders.filter(({ key }) => signers.some((one) => one.text === key)).map(({ name }) => name))];
    return order && { note, text, lines: note.slice(text.length + 1), order, signed, print: toHex(sha256(utf8.encode(text))) };
  } catch {
    return undefined;
  }
}

/** A signer's clock may be this much ahead, as in src/ledger/governance/order.h. */
const AHEAD_MS = 5 * 60_000;

/** Whether the log, up to `size`, has the order. Undefined until that is known. The server forgets an order that was lifted or reviewed. */
export function useIsLogged(handed: Handed | undefined, size: number): boolean | undefined {
  const [looked, setLooked] = useState<{ print: string; to: number; isFound: boolean }>();
  const known = looked?.print === handed?.print ? looked : undefined;
  useEffect(() => {
    if (!handed || known?.isFound || known?.to === size) return;
    const { print, order: { signed } } = handed, stop = new AbortController();
    const look = async (): Promise<void> => {
      const from = known?.to ?? await ask("indexAt", { time: signed - AHEAD_MS }), orders: number[] = [];
      const to = Math.min(size, await ask("indexAt", { time: signed + LASTS_MS + 1 }));
      await ask("search", { filter: { kind: "order.given", party: "", flow: "" }, from, to }, ({ found }) => void orders.push(...found), stop.signal);
      const lines = await Promise.all(orders.map((index) => ask("entries", { from: index, to: index + 1 })));
      setLooked({ print, to: size, isFound: lines.some(([line]) => hexOfHash((JSON.parse(line ?? "{}") as Partial<Entry>).document) === print) });
    };
    look().catch(() => undefined); // what is wrong with the log is told elsewhere
    return () => stop.abort();
  }, [handed?.print, size]);
  return known?.isFound;
}

/** What the order would lift, end or review. `isMoot`: that is over, by another order or by time. `isStanding`: the server lists this order. */
export function progressOf({ order: { wish }, print }: Handed, stands: Omit<Stands, "again">): { about: About | undefined; isStanding: boolean; isMoot: boolean } {
  const all = [...stands.standing, ...stands.revoked];
  const about = (wish.what === "order" ? all : wish.what === "emergency" ? stands.emergencies : []).find(({ order }) => order === wish.name);
  const isOver = !about || (wish.does === "close" && "flow" in about && about.state !== "open");
  const isStanding = [...all, ...stands.emergencies].some(({ order }) => order === print);
  return { about, isStanding, isMoot: stands.isKnown && (wish.what === "order" || wish.what === "emergency") && isOver };
}
