import { Shared } from "../../shared";
import type { Page } from "../../state";
import type { Proposal } from "../proposals/proposal";

/** What awaits the signature of the party that is signed in. `watch.tsx` keeps it up to date. */
export interface Awaiting {
  /** By the page on which it is signed. */
  counts: Partial<Record<Page, number>>;
  /** The last response of the server. The Proposals page reloads when this changes. */
  proposals?: Proposal[];
}

export const awaiting = new Shared<Awaiting>({ counts: {} });
export const useAwaitingTotal = (): number => Object.values(awaiting.use().counts).reduce((sum, count) => sum + count, 0);
