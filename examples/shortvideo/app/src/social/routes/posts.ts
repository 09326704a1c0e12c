import { clipOf, popularVideos, videoIn } from "../../clips.js";
import { HttpError, redirect } from "../../server.js";
import { url } from "../pages/parts.js";
import { newPostPage, postPage, tagPage, timelinePage } from "../pages/posts.js";
import { addComment, commentsOn, removeComment } from "../store/comments.js";
import { followedIds } from "../store/follows.js";
import { addPost, newestPosts, postsBy, postsTagged, removePost } from "../store/posts.js";
import { normalTag } from "../text.js";
import { type MemberRoutes, cursorIn, keyIn, postIn, textIn } from "./input.js";

const CLIP_CHOICES = 8;

export const postRoutes: MemberRoutes = {
  "GET /posts": async ({ query }) => timelinePage("Newest", await newestPosts(cursorIn(query))),

  "GET /posts/following": async ({ query }, viewer) => timelinePage("Following", await postsBy(await followedIds(viewer), cursorIn(query))),

  "GET /posts/tag": async ({ query }) => {
    const tag = normalTag(textIn(query, "tag"));
    return tagPage(tag, await postsTagged(tag, cursorIn(query)));
  },

  "GET /posts/new": () => newPostPage(popularVideos().slice(0, CLIP_CHOICES).map(clipOf)),

  "POST /posts/new": async ({ form }, viewer) => {
    const id = keyIn(form);
    await addPost(viewer, id, videoIn(form), textIn(form));
    return redirect(url("/post", { id }));
  },

  "GET /post": async ({ query }, viewer) => {
    const post = await postIn(query);
    return postPage(post, await commentsOn(post.id, cursorIn(query)), viewer);
  },

  "POST /post/delete": async ({ form }, viewer) => {
    const post = await postIn(form);
    if (post.author.subject !== viewer.subject) throw new HttpError(403, "You can delete only your own posts.");
    await removePost(viewer.subject, post.id);
    return redirect(url("/person", { handle: viewer.handle }));
  },

  "POST /comment": async ({ form }, viewer) => {
    const post = await postIn(form);
    await addComment(viewer, keyIn(form), post, textIn(form));
    return redirect(url("/post", { id: post.id }));
  },

  // The key is looked up among the viewer's own records, so no further check of ownership is needed.
  "POST /comment/delete": async ({ form }, viewer) => {
    await removeComment(viewer.subject, keyIn(form));
    return redirect(url("/post", { id: keyIn(form, "id") }));
  },
};
