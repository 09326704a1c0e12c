import type { QueryPage, QueryResult } from "holdfast";

import { type Member, membersById } from "./members.js";

export const PAGE_SIZE = 20;

export interface Page<Item> {
  items: Item[];
  /** Holdfast's cursor. Only its absence marks the end: a page can be short. */
  next: string | undefined;
}

/** Joins a page of records with one member each, in one request. A record is left out if its member has left since the query. */
export async function withMembers<Fields, Item>(
  { records, next }: QueryPage<Fields>,
  subjectOf: (record: QueryResult<Fields>) => string | undefined,
  itemOf: (record: QueryResult<Fields>, member: Member) => Item,
  viewer?: string,
): Promise<Page<Item>> {
  const members = await membersById(records.map(subjectOf), viewer);
  const items = records.flatMap((record) => {
    const member = members.get(subjectOf(record) ?? "");
    return member ? [itemOf(record, member)] : [];
  });
  return { items, next };
}
