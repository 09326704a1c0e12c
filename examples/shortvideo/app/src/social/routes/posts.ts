import { clipOf, popularVideos, videoIn } from "../../clips.js";
import { redirect } from "../../server.js";
import { url } from "../pages/parts.js";
import { newPostPage, postPage, searchPage, tagPage, timelinePage } from "../pages/posts.js";
import { addComment, commentsOn, removeComment } from "../store/comments.js";
import { followedIds } from "../store/follows.js";
import { like, likesOf, unlike } from "../store/likes.js";
import { addPost, newestPosts, postsBy, postsTagged, postsWithWords, removePost } from "../store/posts.js";
import { normalTag } from "../text.js";
import { type MemberRoutes, type SessionRoutes, cursorIn, keyIn, postIn, searchIn, textIn } from "./input.js";

const CLIP_CHOICES = 8;

export const feedRoutes: SessionRoutes = {
  "GET /posts": async ({ query }, viewer) => timelinePage("Newest", await newestPosts(viewer, cursorIn(query))),

  "GET /posts/following": async ({ query }, viewer) => timelinePage("Following", await postsBy(viewer, await followedIds(viewer), cursorIn(query))),

  "GET /posts/tag": async ({ query }, viewer) => {
    const tag = normalTag(textIn(query, "tag"));
    return tagPage(tag, await postsTagged(viewer, tag, cursorIn(query)));
  },

  "GET /posts/search": async ({ query }, viewer) => {
    const search = searchIn(query);
    return searchPage(search, await postsWithWords(viewer, search, cursorIn(query)));
  },

  // The key is looked up among the viewer's own records, so this cannot delete somebody else's post.
  "POST /post/delete": async ({ form }, viewer) => {
    await removePost(viewer, keyIn(form, "id"));
    return redirect("/posts");
  },
};

export const postRoutes: MemberRoutes = {
  "GET /posts/new": () => newPostPage(popularVideos().slice(0, CLIP_CHOICES).map(clipOf)),

  "POST /posts/new": async ({ form }, viewer) => {
    const id = keyIn(form);
    await addPost(viewer, id, videoIn(form), textIn(form));
    return redirect(url("/post", { id }));
  },

  "GET /post": async ({ query }, viewer) => {
    const post = await postIn(query, viewer);
    const [comments, likes] = await Promise.all([commentsOn(post.id, cursorIn(query)), likesOf(post.id, viewer)]);
    return postPage(post, comments, likes, viewer);
  },

  "POST /post/like": async ({ form }, viewer) => {
    const id = keyIn(form, "id");
    await (form.get("liked") === "yes" ? like(viewer, id) : unlike(viewer, id));
    return redirect(url("/post", { id }));
  },

  "POST /comment": async ({ form }, viewer) => {
    const id = keyIn(form, "id");
    await addComment(viewer, keyIn(form), id, textIn(form));
    return redirect(url("/post", { id }));
  },

  // The key is looked up among the viewer's own records, so no further check of ownership is needed.
  "POST /comment/delete": async ({ form }, viewer) => {
    await removeComment(viewer.subject, keyIn(form));
    return redirect(url("/post", { id: keyIn(form, "id") }));
  },
};
