// Conditions of writes, and several writes in one request.

import { Invalid } from "./errors.js";
import { parsed, recordText, requireText } from "./json.js";
import { requireOptions } from "./options.js";
import { versionIn } from "./release.js";

/** If a condition fails, nothing is written and the call throws `Conflict`. */
export interface Conditions {
  /** The record must still have this version. */
  ifVersion?: number | string | undefined;
  /** The record must not exist. */
  ifNew?: boolean;
  /** The record must exist, so that nobody returns who was erased meanwhile. For `append`, the subject must exist. */
  ifExists?: boolean;
}

/** Fields to set, and null for those that are to go. */
export type Changes<Fields> = { [Name in keyof Fields]?: Fields[Name] | null };

/** What to add to integer, decimal and float fields. */
export type Amounts<Fields> = { [Name in keyof Fields]?: number | bigint | string };

type Operation<Fields> =
  | { op: "create" | "put"; fields: Fields }
  | { op: "merge"; fields: Changes<Fields> }
  | { op: "increment"; fields: Amounts<Fields> }
  | { op: "remove"; fields?: undefined };

/** One of several writes. Leave out `key` for a collection without one. */
export type Write<Collections> = {
  [Collection in keyof Collections & string]: { collection: Collection; key?: string } & Operation<Collections[Collection]> & Conditions;
}[keyof Collections & string];

export interface WriteResult {
  outcome: "created" | "replaced" | "unchanged" | "removed";
  /** For `ifVersion`. It is absent after `create` and `remove`. */
  version?: number | string;
}

export interface Written {
  /** One for each write, in their order. */
  results: WriteResult[];
  receipt: number;
}

/** Records of one collection that outlast an erasure under a legal hold. Tell the person. */
export interface Kept {
  collection: string;
  records: number;
  until: string;
  /** The exception of GDPR 17(3). */
  basis: string;
  reason: string;
  /** Works in place of a subject's id to read, correct or remove the held records. */
  hold: string;
}

/** The values of If-Match and If-None-Match. */
export function preconditionOf(given: Conditions): { match?: string; noneMatch?: string } {
  if ("ifVersion" in given && given.ifVersion === undefined) {
    // It would look like a guard, and guard nothing.
    const detail =
      "this release has no version, because its flow gives more than one record: change fields with `patch`, or read the record through " +
      "a flow that gives only that record";
    throw new Invalid({ status: 0, code: "client.version", detail });
  }
  return {
    ...(given.ifExists && { match: "*" }),
    ...(given.ifVersion !== undefined && { match: `"${given.ifVersion}"` }), // A record that has the version exists.
    ...(given.ifNew && { noneMatch: "*" }),
  };
}

export interface UntypedWrite extends Conditions {
  op: string;
  collection: string;
  key?: string;
  fields?: unknown;
}

export function writeText(write: UntypedWrite): string {
  requireOptions("write", write);
  const { op, collection, key, fields } = write;
  requireText("collection", collection);
  if (key !== undefined) requireText("key", key);
  const { match, noneMatch } = preconditionOf(write);
  const head = JSON.stringify({ op, collection, key, if_match: match, if_none_match: noneMatch });
  return op === "remove" && fields === undefined ? head : `${head.slice(0, -1)},"fields":${recordText(fields)}}`;
}

export function writesText(writes: readonly UntypedWrite[]): string {
  if (!Array.isArray(writes) || !writes.every((write) => typeof write === "object" && write !== null)) {
    throw new Invalid({ status: 0, code: "client.value", detail: 'expected an array of writes, such as [{ op: "put", collection, key, fields }]' });
  }
  return `{"writes":[${writes.map(writeText).join(",")}]}`;
}

export function writtenOf(text: string): Written {
  const { results, receipt } = parsed<{ results: (WriteResult & { etag?: string })[]; receipt: number }>(text);
  return { results: results.map(({ etag, ...result }) => ({ ...result, ...versionIn(etag) })), receipt };
}
