// Queries and counts by an index across subjects.

import { type LinkOptions, type Linked, linksIn, wantedLinks } from "./files.js";
import { itemTexts, parsed, selectionText } from "./json.js";
import { type Line, type Release, releaseIn, versionIn } from "./release.js";
import type { CallOptions } from "./transport.js";

export type WhereValue = string | number | bigint | boolean | Date;

/** A value for each term of the index's `by`. One of them can be an array, which matches any of its values. */
export type Where = Record<string, WhereValue | readonly WhereValue[]>;

/** Bounds on an index's `sort` field: `gte` or `gt`, and `lte` or `lt`. */
export type SortRange = Partial<Record<"gte" | "gt" | "lte" | "lt", Exclude<WhereValue, boolean>>>;

export interface CountOptions extends CallOptions {
  /** For an index with `ranges: true`. */
  range?: SortRange | undefined;
  /** For an index with `words` or `prefixes`: the text as it was typed. All of its words must match. */
  search?: string | undefined;
}

export interface QueryOptions extends CountOptions, LinkOptions {
  /** The default is the order that the index declares, and "newest" if it declares both. */
  order?: "newest" | "oldest" | undefined;
  /** The page size: 1 to 200, and 20 by default. */
  limit?: number | undefined;
  /** The `next` of the previous page. */
  cursor?: string | null | undefined;
}

export interface QueryAllOptions extends Omit<QueryOptions, "limit"> {
  /** The most records over all pages. */
  limit?: number | undefined;
  /** 1 to 200, and 100 by default. */
  pageSize?: number | undefined;
}

/** One record, which is a release of its own. Only a depositor of the collection gets `subject`, `key`, `deposited` and `version`. */
export interface QueryResult<Fields> extends Release<Fields>, Linked {
  /** The hold's id, if the record outlasted its subject's erasure. */
  subject?: string;
  key?: string;
  deposited?: string;
  /** The former id of the erased person, for a record under a legal hold. */
  erasedSubject?: string;
  /** When the legal hold ends, if the record's subject or a person whom it references was erased. */
  heldUntil?: string;
}

export interface QueryPage<Fields> {
  records: QueryResult<Fields>[];
  /** Only its absence marks the end: an earlier page can be short or empty. */
  next?: string;
}

/** `capped` means that counting stopped at 1,000,000. */
export interface Count {
  count: number;
  capped?: true;
}

/** One count for each value of the array in `where`, in its order. */
export interface Counts {
  counts: number[];
  capped?: true;
}

type CountFor<Value> = Value extends readonly unknown[] ? Counts : Count;
type ArrayTerms<Given> = { [Name in keyof Given]-?: Given[Name] extends readonly unknown[] ? Name : never }[keyof Given];

/** `Counts` if a value of `where` is an array, `Count` if none is, and either if the type does not tell. */
export type Counted<Given> = [ArrayTerms<Given>] extends [never] ? Count | CountFor<Given[keyof Given]> : Counts;

type One<Records> = Records extends (infer Fields)[] ? Fields : Records;

/** What a flow gives of one record in the collection that `Index` names. */
export type Indexed<Flow, Index extends string> = 0 extends 1 & Flow
  ? Flow // It is `any` in a client without types.
  : Index extends `${infer Collection extends keyof Flow & string}.${string}`
    ? One<NonNullable<Flow[Collection]>>
    : never;

/** "collection.index", for a collection that the flow gives. */
export type IndexName<Flow> = 0 extends 1 & Flow ? string : `${keyof Flow & string}.${string}`;

interface ResultLine extends Line, Linked {
  key?: string;
  deposited?: string;
  etag?: string;
  erased_subject?: string;
  held_until?: string;
}

export function queryText(index: string, where: Where, { order, limit, cursor, range, search, links }: QueryOptions): string {
  const members = JSON.stringify({ index: String(index), order, limit, cursor, search: search ?? undefined, links: wantedLinks(links) });
  const bounds = range === undefined || range === null ? "" : `,"range":${selectionText(range)}`;
  return `${members.slice(0, -1)}${bounds},"where":${selectionText(where)}}`;
}

export function queryPageOf<Fields>(text: string): QueryPage<Fields> {
  const page = parsed<{ records: ResultLine[]; next?: string }>(text);
  const texts = itemTexts(text);
  const records = page.records.map((line, index) => ({
    ...releaseIn<Fields>(line, texts[index] as string),
    ...versionIn(line.etag),
    ...linksIn(line),
    ...(line.subject !== undefined && { subject: line.subject }),
    ...(line.key !== undefined && { key: line.key }),
    ...(line.deposited !== undefined && { deposited: line.deposited }),
    ...(line.erased_subject !== undefined && { erasedSubject: line.erased_subject }),
    ...(line.held_until !== undefined && { heldUntil: line.held_until }),
  }));
  return { ...page, records };
}
