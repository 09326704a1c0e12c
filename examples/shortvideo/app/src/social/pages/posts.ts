import { randomUUID } from "node:crypto";

import { type Clip, clipOf } from "../../clips.js";
import { fileInput, uploadedVideo } from "../../file-parts.js";
import { type Markup, type Piece, html } from "../../html.js";
import { field, moment } from "../../layout.js";
import { canvas } from "../../pages.js";
import type { Reply } from "../../server.js";
import type { Comment } from "../store/comments.js";
import type { Likes } from "../store/likes.js";
import type { Member } from "../store/members.js";
import type { Page } from "../store/paging.js";
import { type Post, isUnfinished } from "../store/posts.js";
import { HASHTAG, TEXT_LENGTH_MAX, normalTag } from "../text.js";
import { button, composer, counted, form, list, memberLink, memberPage, nextLink, tabs, url } from "./parts.js";

const TIMELINES = { Newest: "/posts", Following: "/posts/following" };

function withTagLinks(caption: string): Piece {
  return caption
    .split(HASHTAG)
    .map((part, index) => (index % 2 ? html`<a href="${url("/posts/tag", { tag: normalTag(part) })}">#${part}</a>` : part));
}

function preview({ id, video, upload }: Post): Markup {
  if (video !== undefined) return html`<a href="${url("/clip", { video })}">${canvas(clipOf(video), true)}</a>`;
  if (upload)
    return html`<a class="preview" href="${url("/post", { id })}" aria-label="Watch the video">${uploadedVideo(id, "upload", upload, false)}</a>`;
  return html`<a class="no-video" href="${url("/post", { id })}">Upload not finished</a>`;
}

/** `actions` are given on the post's own page, which also has the full player. */
function postCard(post: Post, actions?: Piece): Markup {
  const { id, author, caption, at, comments, upload, stream } = post;
  const hasPlayer = upload !== undefined && actions !== undefined;
  return html`<li class="post ${hasPlayer && "playing"}">
    ${hasPlayer ? uploadedVideo(id, stream ? "stream" : "upload", stream ?? upload, true) : preview(post)}
    <div>
      ${memberLink(author)}
      <p>${withTagLinks(caption)}</p>
      <div class="details">${moment(at)}<a href="${url("/post", { id })}">${counted(comments, "comment")}</a>${actions}</div>
    </div>
  </li>`;
}

/** Only a list of one's own posts shows the unfinished ones, so that they can be deleted. */
export function postList({ items, next }: Page<Post>, empty: string, path: string, parameters: Record<string, string> = {}, isOwn = false): Piece {
  const cards = items.filter((post) => isOwn || !isUnfinished(post)).map((post) => postCard(post));
  return [list("posts", cards, empty), nextLink("Older posts", path, parameters, next)];
}

function searchForm(value = ""): Markup {
  return html`<form role="search" action="/posts/search">
      <div class="composer">
        ${field({ name: "q", label: "Find people or posts", type: "search", value, required: true })}${button("Search", "button quiet")}
      </div>
      <div id="suggestions" aria-live="polite"></div>
    </form>
    <script type="module" src="/search.js"></script>`;
}

/** `posts` is undefined if the text cannot be searched for. */
export function searchPage(q: string, posts: Page<Post> | undefined): Reply {
  const results = posts
    ? postList(posts, "No caption has all of these words.", "/posts/search", { q })
    : html`<p class="empty">Type 1 to 16 words.</p>`;
  return memberPage("Search", [html`<h1>Search</h1>`, searchForm(q), results]);
}

export function timelinePage(timeline: keyof typeof TIMELINES, posts: Page<Post>): Reply {
  const path = TIMELINES[timeline];
  const empty = timeline === "Following" ? "Follow somebody, and their posts appear here." : "No posts yet.";
  const heading = html`<div class="heading">
    <h1>Posts</h1>
    <a class="button" href="/posts/new">New post</a>
  </div>`;
  return memberPage("Posts", [heading, searchForm(), tabs(TIMELINES, path), postList(posts, empty, path)]);
}

export function tagPage(tag: string, posts: Page<Post>): Reply {
  return memberPage(`#${tag}`, [html`<h1>#${tag}</h1>`, postList(posts, "No posts have this tag.", "/posts/tag", { tag })]);
}

export function newPostPage(clips: Clip[]): Reply {
  const choice = (clip: Clip, index: number) =>
    html`<label>${clip.title}<input type="radio" name="video" value="${clip.video}" ${index === 0 && html`checked`} />${canvas(clip, true)}</label>`;
  const content = [
    fileInput("video", false),
    html`<fieldset class="choices">
      <legend>Or one of our clips</legend>
      <div class="shelf">${clips.map(choice)}</div>
    </fieldset>`,
    field({ name: "text", label: "Caption", required: true, maxlength: TEXT_LENGTH_MAX, hint: "Add tags, such as #night." }),
    button("Post"),
  ];
  return memberPage("New post", [html`<h1>New post</h1>`, form("/posts/new", { key: randomUUID() }, content)]);
}

export function postPage(post: Post, comments: Page<Comment>, likes: Likes, viewer: Member): Reply {
  const { id } = post;
  const toggle = form("/post/like", { id, liked: likes.includesViewer ? "no" : "yes" }, button(likes.includesViewer ? "Unlike" : "Like", "link"));
  const action =
    post.author.subject === viewer.subject
      ? form("/post/delete", { id }, button("Delete post", "link"))
      : html`<a href="${url("/report", { id })}">Report</a>`;
  const row = ({ key, author, text, at }: Comment) =>
    html`<li>
      ${memberLink(author)}
      <p>${text}</p>
      <div class="details">${moment(at)}${author.subject === viewer.subject && form("/comment/delete", { id, key }, button("Delete", "link"))}</div>
    </li>`;
  return memberPage(`Post by @${post.author.handle}`, [
    html`<h1>Post</h1>`,
    list("posts", [postCard(post, [html`<span>${counted(likes.count, "like")}</span>`, toggle, action])], ""),
    form("/comment", { id, key: randomUUID() }, composer("Your comment", "Comment")),
    list("entries", comments.items.map(row), "No comments yet."),
    nextLink("Older comments", "/post", { id }, comments.next),
  ]);
}
