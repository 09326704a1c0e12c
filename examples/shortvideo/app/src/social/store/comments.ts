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

/** Holdfast refuses a comment on a post that does not exist. */
export async function addComment(author: Member, key: string, post: string, text: string): Promise<void> {
  await unlessPresent(hf.append("comments", author.subject, key, { post, text, at: new Date() }, { ifExists: true }));
}

export async function removeComment(author: string, key: string): Promise<void> {
  await unlessAbsent(hf.remove("comments", author, key));
}
