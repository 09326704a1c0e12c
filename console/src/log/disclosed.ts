import { tellsId } from "../agreement/carried";
import type { Collection } from "../agreement/collections";
import { carriedByCount, carriedByQuery, isDepositor, isHiddenReference, isReferenceOf } from "../agreement/data-model";
import { findGivenFile } from "../agreement/files";
import type { Field, Flow, Grant, Plan } from "../agreement/plan";
import { isAbroad } from "../agreement/sheet";
import type { Entry } from "./entry";

/** What an entry disclosed, as in src/ledger/subjects/disclosed.cc. `plan` is always the agreement in force at the entry. */

export type Gives = Record<string, Record<string, string>>;

/** The channels by which a party receives data outside any flow: everything about a person, or their address with a sign-in code. */
export type Handover = "exports" | "link" | "sign-in-mail";

/** A request for an unknown address is logged with a pseudonym of zeros, and no mail leaves. */
export const isMailedToNobody = ({ kind, subject }: Entry): boolean => kind === "sign-in.mailed" && subject === "A".repeat(22);

export function handoverOf(entry: Entry): Handover | undefined {
  const { kind, how, party } = entry;
  if (kind === "sign-in.mailed") return isMailedToNobody(entry) ? undefined : "sign-in-mail";
  if (party === "subject") return undefined;
  return kind === "subject.exported" ? "exports" : kind === "session.opened" && how === "link" ? "link" : undefined;
}

/** The flow's grant for the query or count that the entry records. */
export function grantOf(flow: Flow, { kind, query, result }: Entry): Grant | undefined {
  const grants = kind === "released" || result === "none" ? flow.queries : result === "count" ? flow.counts : [];
  return grants.find(({ name }) => name === query);
}

/** What the entry's query or count disclosed by itself. */
export function indexedFieldsOf(plan: Plan | undefined, entry: Entry): Field[] {
  const flow = plan?.flows.find(({ name }) => name === entry.flow), grant = flow && grantOf(flow, entry);
  return plan && grant ? (entry.result === "count" ? carriedByCount : carriedByQuery)(plan, grant) : [];
}

/** True if the release gave the person's id: by a reference in the clear, or with a query result for a depositor. */
function givesId(plan: Plan, flow: Flow, entry: Entry): boolean {
  const { kind, reference = "" } = entry, grant = grantOf(flow, entry);
  if (isReferenceOf(plan, flow, reference)) return flow.fields.some(({ collection, field, form }) => `${collection}.${field}` === reference && form === "clear");
  return kind === "released" && grant !== undefined && isDepositor(plan, flow.to, grant.collection);
}

/** The entry's `gives`, with the fields of a lookup or a query and the record keys, which the recipient learns in the clear. Of a file, only its field. */
export function disclosedBy(plan: Plan | undefined, entry: Entry): Gives {
  const single = handoverOf(entry) === "sign-in-mail" ? plan?.mailSignIn?.address : entry.file;
  if (single !== undefined) {
    const [collection = "", field = ""] = single.split(".");
    return { [collection]: { [field]: "clear" } };
  }
  // A query releases records of one collection, and a reference names the person in one.
  const only = (entry.reference ?? entry.query)?.split(".")[0];
  const out = new Map(Object.entries(entry.gives ?? {}).filter(([collection]) => collection === (only ?? collection)).map(([collection, fields]) => [collection, { ...fields }]));
  const add = (collection = "", field = ""): void => void out.set(collection, { ...out.get(collection), [field]: "clear" });
  const isWhole = handoverOf(entry) !== undefined, flow = plan?.flows.find(({ name }) => name === entry.flow), { reference = "" } = entry;
  if (plan && flow && only && isHiddenReference(plan, flow, reference)) out.set(only, { ...out.get(only), [reference.slice(only.length + 1)]: "token" });
  for (const found of entry.lookup ?? []) add(...(found.split(".") as [string, string]));
  for (const { collection, field } of indexedFieldsOf(plan, entry)) add(collection, field);
  for (const { name, key, from, fields } of plan?.collections ?? []) {
    if (isWhole) for (const field of fields) add(name, field.name);
    if (key && (isWhole || (name === entry.collection && from.includes(entry.to ?? "")))) add(name, key);
  }
  return Object.fromEntries(out);
}

/** One thing that a recipient learned, in the members of `holdfast report --json`. */
export interface Learned {
  name: string;
  /** "" if it is uncategorised. */
  category: string;
  form: "clear" | "token";
  collection?: string;
  field?: string;
}

/** The times at which a person acts are behavioural data. */
const ACTIVITY = "user.behavior";

/** What the recipient learned beyond the entry's `gives`. Of a handover that is everything. */
export function learnedBy(plan: Plan, entry: Entry): Learned[] {
  const other = (name: string, category: string): Learned => ({ name, category, form: "clear" });
  const fieldsOf = ({ name: collection, fields }: Collection): Learned[] => fields.map(({ name, category }) => ({ ...other(`${collection}.${name}`, category), collection, field: name }));
  const keyOf = ({ name, key, keyCategory }: Collection): Learned[] => (key ? [{ ...other(`${name}.${key} (the record key)`, keyCategory), collection: name, field: key }] : []);
  const keyAndTimesOf = (one: Collection): Learned[] => [...keyOf(one), other(`the deposit times of ${one.name}`, ACTIVITY)];
  const ids = other("subject ids", plan.idCategory);
  const activity = other("the times of a person's activity", ACTIVITY);
  if (handoverOf(entry) === "sign-in-mail") return [...plan.collections.flatMap(fieldsOf).filter(({ name }) => name === plan.mailSignIn?.address), activity];
  if (handoverOf(entry)) {
    return [...plan.collections.flatMap((one) => [...fieldsOf(one), ...keyAndTimesOf(one)]), ids,
            other("a person's status and choices", ""), activity];
  }
  const flow = plan.flows.find(({ name }) => name === entry.flow), fields = plan.collections.flatMap(fieldsOf);
  if (!flow) return [];
  if (entry.file !== undefined) return findGivenFile(plan, flow, entry.file) ? fields.filter(({ name }) => name === entry.file) : [];
  const found = flow.finds.map(({ collection, field }) => `${collection}.${field}`).filter((name) => entry.lookup?.includes(name));
  const indexable = [...fields, ...plan.collections.flatMap(keyOf)];
  const all = [...found.flatMap((name) => fields.filter((one) => one.name === name)), ...(entry.lookup && tellsId(plan, flow) ? [ids] : []),
               ...plan.collections.filter(({ name, key, from }) => name === entry.collection && key && from.includes(flow.to)).flatMap(keyAndTimesOf),
               ...indexedFieldsOf(plan, entry).flatMap(({ collection, field }) => indexable.filter((one) => one.collection === collection && one.field === field)),
               ...(givesId(plan, flow, entry) ? [ids] : []),
               ...fields.filter(({ name }) => name === entry.reference && isHiddenReference(plan, flow, name)).map((one): Learned => ({ ...one, form: "token" }))];
  return all.filter((one, i) => all.findIndex(({ name }) => name === one.name) === i);
}

/** The files whose links came with the entry's records, and so can reach anybody. */
export const learnedByLinks = (plan: Plan, entry: Entry): Learned[] => (entry.linked ?? []).flatMap((file) => learnedBy(plan, { ...entry, file }));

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
