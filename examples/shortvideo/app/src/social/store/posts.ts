import type { QueryPage } from "holdfast";

import type { Flows } from "../../agreement.js";
import { hf } from "../../client.js";
import { tagsIn } from "../text.js";
import { commentCounts, removeCommentsOn } from "./comments.js";
import type { Member } from "./members.js";
import { PAGE_SIZE, type Page, withMembers } from "./paging.js";
import { unlessAbsent, unlessPresent } from "./repeats.js";

export interface Post {
  id: string;
  author: Member;
  /** A clip of the catalogue. A post has either this or an upload. */
  video: string | undefined;
  hasUpload: boolean;
  caption: string;
  at: string;
  comments: number;
}

/** The post's upload is still running, or was abandoned. */
export function isUnfinished({ video, hasUpload }: Post): boolean {
  return video === undefined && !hasUpload;
}

/** Adds authors and comment counts with two requests, however long the page is. */
async function postsOf(found: QueryPage<Flows["social"]["posts"][number]>): Promise<Page<Post>> {
  const counts = await commentCounts(found.records.map(({ data }) => data.id ?? ""));
  return withMembers(
    found,
    ({ subject }) => subject,
    ({ data: { id = "", video, upload, caption = "", at = "" } }, author) => {
      return { id, author, video, hasUpload: upload !== undefined, caption, at, comments: counts.get(id) ?? 0 };
    },
  );
}

export async function newestPosts(cursor?: string): Promise<Page<Post>> {
  return postsOf(await hf.query("social", "posts.newest", {}, { limit: PAGE_SIZE, cursor }));
}

export async function postsTagged(tag: string, cursor?: string): Promise<Page<Post>> {
  return postsOf(await hf.query("social", "posts.by-tag", { tags: tag }, { limit: PAGE_SIZE, cursor }));
}

/** Holdfast merges the posts of up to 1,000 authors, so a timeline needs no copies. */
export async function postsBy(authors: string[], cursor?: string): Promise<Page<Post>> {
  return postsOf(await hf.query("social", "posts.by-author", { subject: authors }, { limit: PAGE_SIZE, cursor }));
}

export async function postById(id: string): Promise<Post | undefined> {
  return (await postsOf(await hf.query("social", "posts.by-id", { id }))).items[0];
}

/** `ifExists` keeps a late request from bringing back an author who was erased meanwhile. */
export async function addPost(author: Member, id: string, video: string | undefined, caption: string): Promise<void> {
  const fields = { ...(video && { video }), caption, tags: tagsIn(caption), at: new Date() };
  await unlessPresent(hf.append("posts", author.subject, id, fields, { ifExists: true }));
}

/** Writes for different people are not atomic. The comments go first, so that a failure leaves a post that can be deleted again. */
export async function removePost(author: string, id: string): Promise<void> {
  await removeCommentsOn(id);
  await unlessAbsent(hf.remove("posts", author, id));
}
