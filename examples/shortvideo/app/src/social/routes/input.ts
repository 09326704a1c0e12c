// Validates what the browser sends. Each function returns a value that is safe to use, or throws the error page.

import type { QueryOptions } from "holdfast";

import { HttpError, type Reply, type Request } from "../../server.js";
import { type Member, memberByHandle } from "../store/members.js";
import { type Post, type PostRecord, postById, postRecord } from "../store/posts.js";
import { TEXT_LENGTH_MAX, isValidText } from "../text.js";

/** Routes for a member who is logged in and has not paused the use of their data. */
export type MemberRoutes = Record<string, (request: Request, viewer: Member) => Promise<Reply> | Reply>;

/** Routes that get only the id in the session. That person may be erased or restricted, so a route must check before it shows anything. */
export type SessionRoutes = Record<string, (request: Request, viewer: string) => Promise<Reply>>;

export function textIn(given: URLSearchParams, name = "text"): string {
  const text = (given.get(name) ?? "").trim();
  if (!isValidText(text)) throw new HttpError(422, `Write 1 to ${TEXT_LENGTH_MAX} characters on one line.`);
  return text;
}

/** A form carries the key of the record that it creates, so sending it twice creates one record. */
export function keyIn(given: URLSearchParams, name = "key"): string {
  const key = given.get(name) ?? "";
  if (!/^[\w-]{1,40}$/.test(key)) throw new HttpError(404, "There is no such page.");
  return key;
}

export function searchIn(query: URLSearchParams): string {
  return (query.get("q") ?? "").trim();
}

export function cursorIn(query: URLSearchParams): string | undefined {
  return query.get("cursor") || undefined;
}

export async function memberIn(given: URLSearchParams): Promise<Member> {
  const member = await memberByHandle(given.get("handle") ?? "");
  if (!member) throw new HttpError(404, "There is no such person.");
  return member;
}

export async function otherMemberIn(given: URLSearchParams, viewer: Member): Promise<Member> {
  const member = await memberIn(given);
  if (member.subject === viewer.subject) throw new HttpError(400, "This is your own account.");
  return member;
}

function noSuchPost(): never {
  throw new HttpError(404, "There is no such post.");
}

export async function postIn(given: URLSearchParams, viewer: Member): Promise<Post> {
  return (await postById(viewer.subject, keyIn(given, "id"))) ?? noSuchPost();
}

export async function postRecordIn(given: URLSearchParams, options: QueryOptions = {}): Promise<PostRecord> {
  return (await postRecord(keyIn(given, "id"), options)) ?? noSuchPost();
}
