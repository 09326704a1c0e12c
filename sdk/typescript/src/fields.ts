// Which fields a record has. JSON.stringify sees only an object's own enumerable properties, and a deposit removes what it leaves out.

import { types } from "node:util";

function isPlain(record: object): boolean {
  const parent = Object.getPrototypeOf(record) as object | null;
  return parent === null || isRoot(parent);
}

/** True of Object.prototype, also that of another realm such as a test runner's. */
function isRoot(object: object): boolean {
  return Object.getPrototypeOf(object) === null && Object.hasOwn(object, "isPrototypeOf");
}

/** The getters and inherited properties of a record, which JSON.stringify leaves out. */
function impliedNames(record: object): string[] {
  const seen = new Set<string>();
  const names: string[] = [];
  for (let holder: object | null = record; holder !== null && !isRoot(holder); holder = Object.getPrototypeOf(holder) as object | null) {
    for (const name of Object.getOwnPropertyNames(holder)) {
      if (seen.has(name)) continue;
      seen.add(name);
      const property = Object.getOwnPropertyDescriptor(holder, name);
      if (property?.enumerable ? holder !== record : property?.get) names.push(name);
    }
  }
  return names;
}

/** A plain object with the record's fields, or undefined if the record hides whatever it holds. */
export function fieldsOf(record: object): Record<string, unknown> | undefined {
  const [given, own, plain] = [record as Record<string, unknown>, Object.keys(record), isPlain(record)];
  if (plain && own.length === Object.getOwnPropertyNames(record).length) return own.length === 0 && types.isProxy(record) ? undefined : given;
  const names = [...own, ...impliedNames(record)];
  // A function of an instance is one of its methods.
  const fields = names.map((name) => [name, given[name]] as const).filter(([, value]) => plain || typeof value !== "function");
  return fields.length > 0 ? Object.fromEntries(fields) : undefined;
}

/** True if the record has this field as a getter or an inherited property, and no `toJSON` chose it. */
export function isImplied(record: object, name: string): boolean {
  return !("toJSON" in record) && impliedNames(record).includes(name);
}
