import { isLosslessNumber, LosslessNumber, parse, stringify } from "lossless-json";

import type { OnErasure } from "../../agreement/collections";
import { collectionNamed } from "../../agreement/data-model";
import type { Role } from "../../agreement/party";
import type { Plan } from "../../agreement/plan";
import { markOf } from "../../agreement/sheet";
import type { Waiver } from "../../agreement/waivers";
import type { StaffAccess } from "../../log/staff-report";
import type { Holder } from "../custody/history";

/** What `GET /v1/subjects/{id}/export` answers. A number that JavaScript would write in other digits keeps those that it came in. */
export type Value = string | number | LosslessNumber | boolean | null | Value[] | { [name: string]: Value };

/** The value of a field of type file. `path` is its place in the ZIP archive. */
export type HeldFile = { id: string; name: string; type: string; size: number; sha256: string; path: string };

/** The types of a collection's fields in the agreement in force, by their names. */
export type FieldTypes = Record<string, string>;

export interface Kept {
  /** Of another person's record: the fields that name this person. */
  as?: string[];
  /** Of another person's record: their id, unless it is withheld. */
  subject?: string;
  key?: string;
  /** Absent if the record is another person's whose id is withheld, because the time could identify them. */
  deposited?: string;
  fields: Record<string, Value>;
  /** The app has these files, and the vault lacks them or has an earlier copy. */
  "missing-files"?: { field: string; name: string; reason: "queued" | "failed" | "too-large"; detail: string }[];
}

export interface Collection {
  categories: Record<string, string>;
  "kept-for-seconds"?: number;
  "on-erasure"?: Record<string, OnErasure>;
  withheld?: { fields: string[]; reason: string }[];
  "legal-hold"?: { basis: string; "for-seconds": number; reason: string };
  records: Kept[];
  /** The records that a brief export leaves out, by their roles, and the fields that any record has. */
  omitted?: { as?: string[]; count: number }[];
  "stored-fields"?: string[];
}

export interface Received {
  to: string;
  /** "" for an export or a link. */
  flow?: string;
  channel?: string;
  /** By the agreement of the time, as are `countries` and `abroad`. */
  "legal-name"?: string;
  countries?: string[];
  abroad?: boolean;
  /** The fields by which the recipient found the person: "profile.email". */
  "found-by"?: string[];
  /** The index by which the recipient found the record: "comments.by-video". */
  query?: string;
  /** Set if the records were other people's, and name this person in this field: "messages.sender". */
  "referenced-by"?: string;
  /** Set if the recipient got this file's bytes, or with the channel "file-link" a link to them: "posts.video". */
  file?: string;
  /** The fields to whose files it got links together with the records. */
  linked?: string[];
  /** What it learned besides fields, in the server's words. */
  also?: string[];
  use?: string;
  /** By collection and field the form; of some flows a text. */
  gives: Record<string, Record<string, string> | string> | string;
  times: number;
  first: string;
  last: string;
}

/** A channel that leaves no entry for each person. */
export interface Standing {
  channel: string;
  does: string;
  /** Absent for the public log, and for the holders of links to files. */
  to?: string;
  countries?: string[];
  abroad?: boolean;
  rehearsal?: boolean;
  linkable?: boolean;
  "link-cache-seconds"?: number;
  flow?: string;
  collection?: string;
  "in-force": boolean;
}

/** A workload of any version of the agreement, with the parties that it could send data to. */
export interface HeldWorkload {
  name: string;
  "snapshots-kept-seconds"?: number;
  "last-snapshot-kept"?: boolean;
  destinations: { channel: string; to: string; "legal-name"?: string; address?: string; countries: string[]; abroad: boolean; use: string; "in-force": boolean }[];
}

/** A party that has a legal name or a contact, in any version of the agreement. */
export interface HeldParty {
  name: string;
  role: Role;
  "legal-name"?: string;
  contact?: string;
  countries: string[];
  "in-force": boolean;
}

export interface Choice {
  use: string;
  choice: "objected" | "consented";
  since: string;
}

export interface Held {
  subject: string;
  pseudonym?: string;
  restricted: boolean;
  /** Releases before the last restore may be missing. They could reach these foreign countries, or by links any. */
  restored?: { at: string; countries: string[]; links: boolean };
  choices?: Choice[];
  waivers?: (Pick<Waiver, "of" | "reason"> & { for: string })[];
  collections: Record<string, Collection>;
  /** Other people's records that reference this person. */
  "referenced-in"?: Record<string, Collection>;
  recipients: Received[];
  channels?: Standing[];
  holders?: Holder[];
  workloads?: HeldWorkload[];
  "staff-access"?: StaffAccess[];
  parties?: HeldParty[];
  /** The private parts of this person's split entries. */
  entries?: { index: number; private: string }[];
  "omitted-entries"?: number;
  "missing-file-count"?: number;
}

const toNumber = (written: string): number | LosslessNumber => (String(Number(written)) === written ? Number(written) : new LosslessNumber(written));
export const readHeld = (text: string): Held => parse(text, undefined, toNumber) as Held;

export const toText = (value: Value | undefined, yes: string, no: string): string => {
  if (value === undefined || value === null) return "";
  if (typeof value === "boolean") return value ? yes : no;
  // Any other array is a `json` value, whose structure must stay visible.
  if (Array.isArray(value) && value.every((item) => typeof item === "string")) return value.join(", ");
  if (isLosslessNumber(value)) return value.value;
  return typeof value === "object" ? stringify(value) ?? "" : String(value);
};

/** A `json` field can hold an object of the same shape, so the shape decides only for a field that is no longer declared. */
export function fileOf(value: Value | undefined, type = "file"): HeldFile | undefined {
  if (type !== "file" || typeof value !== "object" || value === null) return undefined;
  const file = value as Partial<HeldFile>;
  const isFile = typeof file.size === "number" && [file.id, file.name, file.type, file.sha256, file.path].every((member) => typeof member === "string");
  return isFile ? (file as HeldFile) : undefined;
}

export const typesOf = (plan: Plan, collection: string): FieldTypes =>
  Object.fromEntries(collectionNamed(plan, collection)?.fields.map((field) => [field.name, field.type]) ?? []);

export const hasFiles = (held: Held, plan: Plan): boolean =>
  [...Object.entries(held.collections), ...Object.entries(held["referenced-in"] ?? {})].some(([name, { records, "stored-fields": stored }]) => {
    const types = typesOf(plan, name);
    return stored?.some((field) => (types[field] ?? "file") === "file") || records.some(({ fields }) => Object.entries(fields).some(([field, value]) => fileOf(value, types[field])));
  });

/** True if the page has only a part of the person's records. */
export const isAbridged = (held: Held): boolean =>
  [held.collections, held["referenced-in"] ?? {}].flatMap((part) => Object.values(part)).some(({ omitted }) => omitted);

/** The fields in which other people's records name the person. If the records are withheld entirely, it may be any reference. */
export const rolesIn = ({ records, omitted = [], "on-erasure": onErasure = {} }: Collection): string[][] =>
  records.length + omitted.length > 0 ? [...records, ...omitted].map((record) => record.as ?? []) : Object.keys(onErasure).map((role) => [role]);

/** How many records are stored, or how many of them name the person in certain roles. */
export const countOf = (collection: Collection | undefined, isCounted: (roles: string[]) => boolean = () => true): number =>
  [...(collection?.records ?? []), ...(collection?.omitted ?? [])].reduce((sum, one) => sum + (isCounted(one.as ?? []) ? ("count" in one ? one.count : 1) : 0), 0);

export const fieldsOf = ({ categories, records }: Collection): string[] =>
  [...new Set([...Object.keys(categories), ...records.flatMap(({ fields }) => Object.keys(fields))])].filter((name) => records.some(({ fields }) => name in fields));

/** The groups are in the order of their first items. */
export function groupBy<T>(items: T[], keyOf: (item: T) => string): [T, ...T[]][] {
  const groups = new Map<string, [T, ...T[]]>();
  for (const item of items) {
    const group = groups.get(keyOf(item));
    if (group) group.push(item);
    else groups.set(keyOf(item), [item]);
  }
  return [...groups.values()];
}

export type Addressed = Pick<Received, "to" | "legal-name" | "countries">;

/** The same short name with another legal name may be another company. */
export const byParty = <T extends Addressed>(items: T[]): [T, ...T[]][] => groupBy(items, (one) => JSON.stringify([one.to, one["legal-name"]]));

/** The fields that a release disclosed in some form. */
export const givenBy = ({ gives }: Received): { collection: string; field: string; form: string }[] =>
  Object.entries(typeof gives === "string" ? {} : gives).flatMap(([collection, fields]) =>
    Object.entries(typeof fields === "string" ? {} : fields).flatMap(([field, form]) => (markOf(form) ? [{ collection, field, form }] : [])));
