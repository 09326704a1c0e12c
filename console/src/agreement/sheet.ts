import type { Party, Plan } from "./plan";

/** How much of a value arrives; the last reveals most. */
export const MARKS = ["aggregate", "token", "generalised", "sealed", "asked", "clear"] as const;
export type Mark = (typeof MARKS)[number];
/** The letters that `holdfast agreement show` prints too. In every language, a mark's label begins with its letter. */
export const LETTERS: Record<Mark, string> = { aggregate: "A", token: "T", generalised: "G", sealed: "S", asked: "R", clear: "C" };

/** Nothing for what is redacted: it does not arrive. */
export function markOf(form: string): Mark | undefined {
  if (form === "redacted") return undefined;
  if (form === "clear" || form === "token" || form === "aggregate") return form;
  return form === "read" ? "sealed" : "generalised";
}

export function isAbroad(plan: Plan, party: Party): boolean {
  return party.countries.some((country) => !plan.home.includes(country));
}
