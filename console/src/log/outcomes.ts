/** What a party can claim about an erasure, as in src/ledger/subjects/outcome.h. */
export const OUTCOMES = ["checked", "residue-found", "partly-checked", "not-checked", "incomplete", "kept"] as const;
export type Outcome = (typeof OUTCOMES)[number];

export const isOutcome = (word: unknown): word is Outcome => OUTCOMES.some((one) => one === word);
