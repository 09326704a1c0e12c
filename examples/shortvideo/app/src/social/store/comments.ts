import { hf } from "../../client.js";
import type { Member } from "./members.js";
import { PAGE_SIZE, type Page, withMembers } from "./paging.js";
import { unlessAbsent, unlessPresent } from "./repeats.js";

export interface Comment {
  key: string;
  author: Member;
  text: string;
  at: string;
}

/** Newest first. */
export async function commentsOn(post: string, cursor?: string): Promise<Page<Comment>> {
  return withMembers(
    await hf.query("social", "comments.by-post", { post }, { limit: PAGE_SIZE, cursor }),
    ({ subject }) => subject,
    ({ key = "", data: { text = "", at = "" } }, author) => ({ key, author, text, at }),
  );
}

/** Counted from the index. A counter in the post would not drop when a commenter is erased. */
export async function commentCounts(posts: string[]): Promise<Map<string, number>> {
  if (posts.length === 0) return new Map();
  const { counts } = (await hf.count("social", "comments.by-post", { post: posts })).data;
  return new Map(posts.map((post, index) => [post, counts[index] ?? 0]));
}

export async function addComment(author: Member, key: string, post: { id: string; author: Member }, text: string): Promise<void> {
  const fields = { post: post.id, "post-author": post.author.subject, text, at: new Date() };
  await unlessPresent(hf.append("comments", author.subject, key, fields, { ifExists: true }));
}

export async function removeComment(author: string, key: string): Promise<void> {
  await unlessAbsent(hf.remove("comments", author, key));
}

/** A query skips restricted people, so their comments stay in their own data. */
export async function removeCommentsOn(post: string): Promise<void> {
  for await (const { subject = "", key = "" } of hf.queryAll("social", "comments.by-post", { post })) await removeComment(subject, key);
}
