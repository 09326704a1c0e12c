import { tellsId } from "../agreement/carried";
import type { Plan } from "../agreement/plan";
import { isAbroad } from "../agreement/sheet";
import type { Entry } from "./entry";

/** What an entry disclosed, as in src/ledger/disclosed.cc. `plan` is always the agreement in force at the entry. */

export type Gives = Record<string, Record<string, string>>;

/** The channels by which a party receives everything about a person, outside any flow. */
export type Handover = "exports" | "link";

export function handoverOf({ kind, how, party }: Entry): Handover | undefined {
  if (party === "subject") return undefined;
  return kind === "subject.exported" ? "exports" : kind === "session.opened" && how === "link" ? "link" : undefined;
}

/** The entry's `gives`, with the fields of a lookup and the record keys, which the recipient learns in the clear. */
export function disclosedBy(plan: Plan | undefined, entry: Entry): Gives {
  const out = new Map(Object.entries(entry.gives ?? {}).map(([collection, fields]) => [collection, { ...fields }]));
  const add = (collection = "", field = ""): void => void out.set(collection, { ...out.get(collection), [field]: "clear" });
  const isWhole = handoverOf(entry) !== undefined;
  for (const found of entry.lookup ?? []) add(...(found.split(".") as [string, string]));
  for (const { name, key, from, fields } of plan?.collections ?? []) {
    if (isWhole) for (const field of fields) add(name, field.name);
    if (key && (isWhole || (name === entry.collection && from.includes(entry.to ?? "")))) add(name, key);
  }
  return Object.fromEntries(out);
}

/** One thing that a recipient learned in the clear, in the members of `holdfast report --json`. */
export interface Learned {
  name: string;
  /** "" if it is uncategorised. */
  category: string;
  form: "clear";
  collection?: string;
  field?: string;
}

/** The times at which a person acts are behavioural data. */
const ACTIVITY = "user.behavior";
type Collection = Plan["collections"][number];

/** What the recipient learned beyond the entry's `gives`. Of a handover that is everything. */
export function learnedBy(plan: Plan, entry: Entry): Learned[] {
  const other = (name: string, category: string): Learned => ({ name, category, form: "clear" });
  const fieldsOf = ({ name: collection, fields }: Collection): Learned[] => fields.map(({ name, category }) => ({ ...other(`${collection}.${name}`, category), collection, field: name }));
  const keyAndTimesOf = ({ name, key, keyCategory }: Collection): Learned[] =>
    [...(key ? [{ ...other(`${name}.${key} (the record key)`, keyCategory), collection: name, field: key }] : []), other(`the deposit times of ${name}`, ACTIVITY)];
  const ids = other("subject ids", plan.idCategory);
  if (handoverOf(entry)) {
    return [...plan.collections.flatMap((one) => [...fieldsOf(one), ...keyAndTimesOf(one)]), ids,
            other("a person's status and choices", ""), other("the times of a person's activity", ACTIVITY)];
  }
  const flow = plan.flows.find(({ name }) => name === entry.flow), fields = plan.collections.flatMap(fieldsOf);
  if (!flow) return [];
  const found = flow.finds.map(({ collection, field }) => `${collection}.${field}`).filter((name) => entry.lookup?.includes(name));
  return [...found.flatMap((name) => fields.filter((one) => one.name === name)), ...(entry.lookup && tellsId(plan, flow) ? [ids] : []),
          ...plan.collections.filter(({ name, key, from }) => name === entry.collection && key && from.includes(flow.to)).flatMap(keyAndTimesOf)];
}

export interface Place {
  countries: string[];
  abroad: boolean;
}

export function placeOf(plan: Plan | undefined, name: string): Place | undefined {
  const party = plan?.parties.find((one) => one.name === name);
  return plan && party && { countries: party.countries, abroad: isAbroad(plan, party) };
}

/** Equal for equal places. */
export const keyOf = (place: Place | undefined): string => (place ? `${place.countries.join()} ${place.abroad}` : "");
