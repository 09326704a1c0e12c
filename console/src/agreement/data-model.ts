// What keys, references, queries and counts disclose (src/agreement/checks/channels.cc, indexes.cc and references.cc).
import { type Collection, type Index, OWNER } from "./collections";
import type { Field, Flow, Grant, Plan } from "./plan";

type Named = Pick<Field, "collection" | "field">;

export const collectionNamed = (plan: Plan, name: string): Collection | undefined => plan.collections.find((one) => one.name === name);
const declaredField = (plan: Plan, { collection, field }: Named) => collectionNamed(plan, collection)?.fields.find(({ name }) => name === field);

export const isKey = (plan: Plan, { collection, field }: Named): boolean => collectionNamed(plan, collection)?.key === field;
export const isDepositor = (plan: Plan, party: string, collection: string): boolean =>
  collectionNamed(plan, collection)?.from.includes(party) ?? false;

/** The category of a field or a record key; "" if it has none. */
export const categoryOf = (plan: Plan, named: Named): string =>
  (isKey(plan, named) ? collectionNamed(plan, named.collection)?.keyCategory : declaredField(plan, named)?.category) ?? "";

/** True if `name`, such as "messages.sender", is a reference in a collection that the flow gives. */
export function isReferenceOf(plan: Plan, flow: Flow, name: string): boolean {
  const [collection = "", field = "", ...rest] = name.split(".");
  const isGiven = flow.kind === "gives" && flow.fields.some((given) => given.collection === collection);
  return isGiven && rest.length === 0 && declaredField(plan, { collection, field })?.onErasure !== undefined;
}

/** True if the flow does not give this reference, although it causes entries. Their pseudonyms work like tokens. */
export function isHiddenReference(plan: Plan, flow: Flow, name: string): boolean {
  const [collection = "", field = ""] = name.split(".");
  const isGiven = flow.fields.some((given) => given.collection === collection && given.field === field && given.form !== "redacted");
  return isReferenceOf(plan, flow, name) && !isGiven && declaredField(plan, { collection, field })?.onErasure !== "blank";
}

/** The fields and the key by which the index finds records. */
export const indexedBy = ({ by, words, prefixes }: Index): string[] => [...by.filter((term) => term !== OWNER), ...words, ...prefixes];

function carriedBy(plan: Plan, grant: Grant, namesOf: (collection: Collection, index: Index) => string[]): Field[] {
  const collection = collectionNamed(plan, grant.collection);
  const index = collection?.indexes.find(({ name }) => name === grant.index);
  const names = new Set(collection && index ? namesOf(collection, index) : []);
  return Array.from(names, (field) => ({ collection: grant.collection, field, form: "clear", line: grant.line }));
}

/** A query confirms the values that it asks for, and shows the order of the sort field. */
export const carriedByQuery = (plan: Plan, grant: Grant): Field[] =>
  carriedBy(plan, grant, (_, index) => [...indexedBy(index), ...(index.sort ? [index.sort] : [])]);

/** A count for one person, or of all records, changes with one person's deposit. It therefore discloses every field. */
export const carriedByCount = (plan: Plan, grant: Grant): Field[] =>
  carriedBy(plan, grant, ({ key, fields }, index) => {
    const namesPerson = (term: string): boolean => term === OWNER || fields.some(({ name, onErasure }) => name === term && onErasure);
    if (indexedBy(index).length > 0 && !index.by.some(namesPerson))
      return [...indexedBy(index), ...(index.hasRanges && index.sort ? [index.sort] : [])];
    return [...indexedBy(index).filter((term) => term === key), ...fields.map(({ name }) => name)];
  });

const ANCESTORS_MAX = 3;

/** What writing a child confirms: its parent's key, and everything in the ancestors that are the same person's (src/agreement/sections/parents.cc). */
export function confirmedByChildren(plan: Plan, { parent }: Collection, level = 1): Field[] {
  const above = parent && collectionNamed(plan, parent.collection);
  if (!parent || !above || level > ANCESTORS_MAX) return [];
  const clear = (field: string): Field => ({ collection: above.name, field, form: "clear", line: parent.line });
  if (!parent.isSameSubject) return level === 1 ? [clear(above.key)] : [];
  return [clear(above.key), ...above.fields.map(({ name }) => clear(name)), ...confirmedByChildren(plan, above, level + 1)];
}

/** What a flow shows by giving or counting children: the same, without the keys. */
export const shownByChildren = (plan: Plan, flow: Flow): Field[] =>
  plan.collections
    .filter(({ name }) => [...flow.fields, ...flow.counts].some(({ collection }) => collection === name))
    .flatMap((child) => confirmedByChildren(plan, child))
    .filter((shown) => !isKey(plan, shown));

export const queriedFields = (plan: Plan, flow: Flow): Field[] => flow.queries.flatMap((grant) => carriedByQuery(plan, grant));
export const countedFields = (plan: Plan, flow: Flow): Field[] => flow.counts.flatMap((grant) => carriedByCount(plan, grant));

/** True if the flow's query results name their subjects, or if it gives a reference in the clear. */
export const givesRecordIds = (plan: Plan, flow: Flow): boolean =>
  flow.queries.some(({ collection }) => isDepositor(plan, flow.to, collection)) ||
  flow.fields.some((given) => given.form === "clear" && declaredField(plan, given)?.onErasure !== undefined);

/** The record keys that the flow reveals. A depositor gets them in the clear with each page, and learns none if it is the only depositor. */
export function revealedKeys(plan: Plan, flow: Flow): Field[] {
  const names = flow.kind === "gives" ? new Set(flow.fields.map(({ collection }) => collection)) : [];
  return [...names].flatMap((collection) => {
    const { key = "", from = [] } = collectionNamed(plan, collection) ?? {};
    if (!from.includes(flow.to)) return flow.fields.filter((given) => given.collection === collection && given.field === key);
    return key && from.length > 1 ? [{ collection, field: key, form: "clear", line: flow.line }] : [];
  });
}
