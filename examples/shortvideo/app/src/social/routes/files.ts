import { randomUUID } from "node:crypto";

import { type Place, checkedSize, downloadLink, passDownload, passUpload, uploadTarget } from "../../files.js";
import { HttpError, json, redirect } from "../../server.js";
import { url } from "../pages/parts.js";
import { type Member, removeAvatar } from "../store/members.js";
import { type Post, addPost, isUnfinished } from "../store/posts.js";
import { type MemberRoutes, memberIn, postIn, textIn } from "./input.js";

const avatarOf = ({ subject }: Member): Place => ({ kind: "avatar", subject, key: null });
const videoOf = ({ author, id }: Pick<Post, "author" | "id">): Place => ({ kind: "video", subject: author.subject, key: id });

export const fileRoutes: MemberRoutes = {
  // The post is stored first, and appears when its last byte arrives. Its id is new, so nobody can swap the video of a reported post.
  "POST /posts/upload": async ({ form }, author) => {
    const [id, size] = [randomUUID(), checkedSize("video", form.get("size"))];
    await addPost(author, id, undefined, textIn(form));
    const target = await uploadTarget(videoOf({ author, id }), size, url("/post/video", { id }));
    return json({ ...target, post: id, next: url("/post", { id }) });
  },

  "PUT /post/video": async (request, viewer) => {
    const post = await postIn(request.query);
    if (post.author.subject !== viewer.subject || !isUnfinished(post)) throw new HttpError(403, "You can upload only to your own new post.");
    return passUpload(videoOf(post), request);
  },

  "POST /post/link": async ({ form }) => {
    const post = await postIn(form);
    return json({ url: (await downloadLink(videoOf(post))) ?? url("/post/video", { id: post.id }) });
  },

  "GET /post/video": async (request) => passDownload(videoOf(await postIn(request.query)), request),

  "POST /avatar/upload": async ({ form }, viewer) => {
    const target = await uploadTarget(avatarOf(viewer), checkedSize("avatar", form.get("size")), "/avatar");
    return json({ ...target, next: "/me?saved" });
  },

  "PUT /avatar": (request, viewer) => passUpload(avatarOf(viewer), request),

  // A picture is loaded once, so a redirect to its link needs no script.
  "GET /avatar": async (request) => {
    const place = avatarOf(await memberIn(request.query));
    const link = await downloadLink(place);
    return link ? redirect(link) : passDownload(place, request);
  },

  "POST /avatar/delete": async (_, viewer) => {
    await removeAvatar(viewer);
    return redirect("/me?saved");
  },
};
