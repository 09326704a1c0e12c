import type { QueryOptions, QueryResult, Where } from "holdfast";

import type { Flows } from "../../agreement.js";
import { hf } from "../../client.js";
import { linkTo, withLinks } from "../../files.js";
import { tagsIn } from "../text.js";
import { commentCounts } from "./comments.js";
import type { Member } from "./members.js";
import { PAGE_SIZE, type Page, withMembers } from "./paging.js";
import { unlessAbsent, unlessPresent } from "./repeats.js";
import { ifSearchable } from "./search.js";

export interface PostRecord {
  id: string;
  /** The author's id. */
  subject: string;
  /** A clip of the catalogue. A post has either this or an upload. */
  video: string | undefined;
  /** The URL of the uploaded file: a link, or else the app's own route. */
  upload: string | undefined;
  /** The URL of its HLS playlist, which only a link can serve. */
  stream: string | undefined;
  caption: string;
  at: string;
}

export interface Post extends PostRecord {
  author: Member;
  comments: number;
}

/** The post's upload is still running, or was abandoned. */
export function isUnfinished({ video, upload }: PostRecord): boolean {
  return video === undefined && upload === undefined;
}

function recordOf({ subject = "", data, links }: QueryResult<Flows["social"]["posts"][number]>): PostRecord {
  const { id = "", video, caption = "", at = "" } = data;
  const upload = data.upload && (linkTo(data.upload, links) ?? `/post/video?id=${id}`);
  const set = linkTo(data.stream, links);
  return { id, subject, video, upload, stream: set && `${set}/index.m3u8`, caption, at };
}

/** Three calls, however long the page is: the posts with their links, the comment counts, and the authors together with the viewer. */
async function findPosts(viewer: string, index: `posts.${string}`, where: Where, options: QueryOptions): Promise<Page<Post>> {
  const found = await hf.query("social", index, where, { limit: PAGE_SIZE, ...withLinks("posts.upload"), ...options });
  const counts = await commentCounts(found.records.map(({ data }) => data.id ?? ""));
  return withMembers(
    found,
    ({ subject }) => subject,
    (record, author) => ({ ...recordOf(record), author, comments: counts.get(record.data.id ?? "") ?? 0 }),
    viewer,
  );
}

export function newestPosts(viewer: string, cursor?: string): Promise<Page<Post>> {
  return findPosts(viewer, "posts.newest", {}, { cursor });
}

export function postsTagged(viewer: string, tag: string, cursor?: string): Promise<Page<Post>> {
  return findPosts(viewer, "posts.by-tag", { tags: tag }, { cursor });
}

/** Holdfast merges the posts of up to 1,000 authors, so a timeline needs no copies. */
export function postsBy(viewer: string, authors: string[], cursor?: string): Promise<Page<Post>> {
  return findPosts(viewer, "posts.by-author", { subject: authors }, { cursor });
}

export function postsWithWords(viewer: string, search: string, cursor?: string): Promise<Page<Post> | undefined> {
  return ifSearchable(findPosts(viewer, "posts.by-words", {}, { search, cursor }));
}

export async function postById(viewer: string, id: string): Promise<Post | undefined> {
  return (await findPosts(viewer, "posts.by-id", { id }, withLinks("posts.upload", "posts.stream"))).items[0];
}

/** One call, for routes that do not show the post. */
export async function postRecord(id: string, options: QueryOptions): Promise<PostRecord | undefined> {
  return (await hf.query("social", "posts.by-id", { id }, options)).records.map(recordOf)[0];
}

/** `ifExists` keeps a late request from bringing back an author who was erased meanwhile. */
export async function addPost(author: Member, id: string, video: string | undefined, caption: string): Promise<void> {
  const fields = { ...(video && { video }), caption, tags: tagsIn(caption), at: new Date() };
  await unlessPresent(hf.append("posts", author.subject, id, fields, { ifExists: true }));
}

/** Its files, comments and likes go with it. */
export async function removePost(author: string, id: string): Promise<void> {
  await unlessAbsent(hf.remove("posts", author, id));
}
