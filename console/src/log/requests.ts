import type { Adoption, Checked, Counted, Filter, Opened, OwnEntries, Receipt, Restore, Seen, Source, Trouble } from "./api";
import type { Made } from "./report";
import type { Tally } from "./tally";
import type { Engineers, TicketTold } from "./tickets";

/** The messages between the page and the worker. */
export interface Requests {
  /** `seen`: of the log at this address; `known`: of any logs, newest first. */
  open: { ask: { source: Source; seen?: Seen; known?: Seen[] }; answer: Opened };
  /** As they stand in the log, [from, to); null for one that is another than was signed. */
  entries: { ask: { from: number; to: number }; answer: (string | null)[] };
  /** The first entry that is not older. */
  indexAt: { ask: { time: number }; answer: number };
  adoptions: { ask: Record<string, never>; answer: Adoption[] };
  /** Newest first, [from, to). Progress: what was found since, and how far back it looked. */
  search: { ask: { filter: Filter; from: number; to: number }; answer: null; progress: Tally & { found: number[]; at: string } };
  /** What crossed the border in [since, until), in ms; on the way there what was counted so far, the newest first. */
  passages: { ask: { since: number; until: number }; answer: Counted; progress: Counted };
  check: { ask: { keys: string[] }; answer: Checked; progress: { done: number } };
  /** What the entries say of [since, until), in ms. */
  report: { ask: { since: number; until: number }; answer: Made; progress: { done: number; all: number } };
  /** The ticket that an entry asks for, as it stands now. */
  ticket: { ask: { index: number }; answer: { ticket: TicketTold; engineers: Engineers } | undefined; progress: null };
  /** Checks the private parts of a person's export against the leaves. */
  own: { ask: { parts: { index: number; private: string }[]; pseudonym: string }; answer: OwnEntries };
  /** The restores in [from, to). */
  restores: { ask: { from: number; to: number }; answer: Restore[] };
  /** The envelope of a module or workload, by its SHA-256 in hex. */
  statement: { ask: { hash: string }; answer: string };
  /** A .tlog-proof file of an entry. */
  proof: { ask: { index: number }; answer: string };
  /** `key`: of the log, where none is open. */
  receipt: { ask: { proof: string; entry: string; key?: string }; answer: Receipt };
}

export type Name = keyof Requests;
export type Progress<N extends Name> = Requests[N] extends { progress: infer P } ? P : never;

export type ToWorker = { id: number; name: Name; ask: unknown } | { id: number; cancel: true };
export type FromWorker = { id: number; answer: unknown } | { id: number; progress: unknown } | { id: number; trouble: Trouble };
