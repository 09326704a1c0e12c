// Validates what the browser sends. Each function returns a value that is safe to use, or throws the error page.

import { HttpError, type Reply, type Request } from "../../server.js";
import { type Member, memberByHandle } from "../store/members.js";
import { type Post, postById } from "../store/posts.js";
import { TEXT_LENGTH_MAX, isValidText } from "../text.js";

/** Routes for a member who is logged in and has not paused the use of their data. */
export type MemberRoutes = Record<string, (request: Request, viewer: Member) => Promise<Reply> | Reply>;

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

export async function postIn(given: URLSearchParams): Promise<Post> {
  const post = await postById(keyIn(given, "id"));
  if (!post) throw new HttpError(404, "There is no such post.");
  return post;
}
