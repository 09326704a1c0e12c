import { Invalid, noAnswer } from "./errors.js";
import { fieldsOf } from "./fields.js";

/** Where JSON may have another value than was given: null, a half of a character, a whole number of more than 15 digits. */
const SUSPECT = /null|\\ud|\d{16}|\de\+/;
/** Only a float or json field takes a number this large, so it cannot be stored as a rounded integer. */
const BEYOND_INTEGERS = 2 ** 63;

function invalid(where: string, what: string, row?: number): Invalid {
  const detail = row === undefined ? what : `row ${row}: ${what}`;
  return new Invalid({ status: 0, code: "client.value", detail, where: where || undefined });
}

/** Why JSON would have another value than was given; undefined: it has the same. `made`: what toJSON answered. */
function whyChanged(given: unknown, made: unknown): string | undefined {
  const removed = "which JSON cannot represent: use null to remove the stored value";
  if (made === null && given !== null) return `this is ${given instanceof Date ? "an invalid date" : "a value"}, ${removed}`;
  if (typeof made === "string" && !made.isWellFormed()) {
    return "the string has an unpaired surrogate, such as half of an emoji: use Array.from(text) to split it into whole characters";
  }
  if (typeof made !== "number" || Number.isSafeInteger(made)) return undefined;
  if (!Number.isFinite(made)) return `this is ${made}, ${removed}`;
  if (!Number.isInteger(made) || Math.abs(made) >= BEYOND_INTEGERS) return undefined;
  return "JavaScript rounds integers this large: pass it as a string of digits or a BigInt";
}

/** As JSON.stringify, but throws `Invalid` for a value that would not come out as it went in, and writes a BigInt's digits. */
function writeWithCare(value: object, row?: number): string {
  let record: unknown;
  let field = "";
  return JSON.stringify(value, function (this: Record<string, unknown>, name: string, made: unknown) {
    if (record === undefined) record = made;
    else if (this === record) field = name;
    const why = whyChanged(this[name], made instanceof Number ? made.valueOf() : made) ?? whyChanged(name, name);
    if (why) throw invalid(field, why, row);
    return typeof made === "bigint" ? made.toString() : made;
  });
}

/** A record's fields as a plain object. Throws `Invalid` where JSON would have an empty object, which would replace what is held. */
export function recordFields(given: unknown, row?: number): Record<string, unknown> {
  const { then, toJSON } = (given ?? {}) as { then?: unknown; toJSON?: unknown };
  if (typeof then === "function") throw invalid("", "the record is a promise: await it", row);
  if (given === undefined || given === null) throw invalid("", "the record is missing: pass an object with a property for each field", row);
  const record: unknown = typeof toJSON === "function" ? toJSON.call(given, "") : given;
  if (typeof record !== "object" || record === null || Symbol.iterator in record) {
    throw invalid("", `expected an object with a property for each field${record instanceof Map ? ": Object.fromEntries(map)" : ""}`, row);
  }
  const fields = fieldsOf(record);
  if (fields === undefined) throw invalid("", "this object has no properties or getters: pass one with a property for each field", row);
  for (const name in fields) {
    const kind = typeof fields[name];
    if (kind === "function" || kind === "symbol") throw invalid(name, `this is a ${kind}, which JSON would omit: pass a value`, row);
  }
  return fields;
}

/** Fields as JSON. Throws `Invalid`, naming the field, where JSON would change a value in silence. `row`: of many, counted from 1. */
export function recordText(given: unknown, row?: number): string {
  const record = recordFields(given, row);
  let text: string;
  try {
    text = JSON.stringify(record);
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    return writeWithCare(record, row); // It may have a BigInt.
  }
  return SUSPECT.test(text) ? writeWithCare(record, row) : text;
}

/** Values that select people or records. JSON would leave out an undefined one, and fewer values would select more. */
export function selectionText(values: unknown): string {
  const fields = recordFields(values);
  const text = recordText(fields);
  const missing = Object.keys(fields).find((name) => fields[name] === undefined);
  if (missing !== undefined) throw invalid(missing, "this is undefined: pass a value, or omit the field");
  return text;
}

/** The exact text of each object in the arrays of an object, such as `{"records":[{…},{…}]}`. A receipt covers exact bytes. */
export function itemTexts(text: string): string[] {
  const items: string[] = [];
  let [depth, start] = [0, 0];
  for (const { 0: token, index } of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]/g)) {
    if ((token === "{" || token === "[") && ++depth === 3) start = index;
    if ((token === "}" || token === "]") && depth-- === 3) items.push(text.slice(start, index + 1));
  }
  return items;
}

/** An id as JSON has it. What is wrong with one is told in its line of the answer. */
export function idText(id: string): string {
  const given: unknown = id;
  return typeof given === "bigint" ? given.toString() : (JSON.stringify(given) ?? "null");
}

/** Why this names nobody and nothing; undefined: it may. */
export function whyNoText(name: string, value: unknown): string | undefined {
  if (value === "") return `the ${name} is empty`;
  if (value === undefined || value === null) return `the ${name} is ${String(value)}, not a string`;
  if (value instanceof Promise) return `the ${name} is a promise: await it`;
  if (typeof value === "object") return `the ${name} is an object, not a string: pass String(id)`;
  if (typeof value !== "string") return `the ${name} is a ${typeof value}, not a string: pass String(id)`;
  return value.isWellFormed() ? undefined : `the ${name} has an unpaired surrogate, such as half of an emoji`;
}

export function requireText(name: string, value: unknown): asserts value is string {
  const detail = whyNoText(name, value);
  if (detail) throw new Invalid({ status: 0, code: "client.path", detail });
}

function keepDigits(_name: string, value: unknown, { source = "" } = {}): unknown {
  return /^-?\d{16,}$/.test(source) && !Number.isSafeInteger(value) ? source : value;
}

/**
 * What came, with all its values: JSON.parse rounds whole numbers beyond Number.MAX_SAFE_INTEGER. Those come as texts of
 * their digits. Holdfast answers with objects only.
 */
export function parsed<Value>(text: string): Value {
  let value: unknown;
  try {
    value = JSON.parse(text, /\d{16}/.test(text) ? keepDigits : undefined);
  } catch {
    // Told below.
  }
  if (typeof value !== "object" || value === null) throw noAnswer(200);
  return value as Value;
}
