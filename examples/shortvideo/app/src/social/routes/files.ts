import { randomUUID } from "node:crypto";

import { type Place, checkedSize, downloadLink, passDownload, passUpload, uploadTarget, withLinks } from "../../files.js";
import { HttpError, json, redirect } from "../../server.js";
import { url } from "../pages/parts.js";
import { type Member, removeAvatar } from "../store/members.js";
import { type PostRecord, addPost, isUnfinished } from "../store/posts.js";
import { type MemberRoutes, memberIn, postRecordIn, textIn } from "./input.js";

const avatarOf = ({ subject }: Member): Place => ({ kind: "avatar", subject, key: null });
const videoOf = ({ subject, id }: Pick<PostRecord, "subject" | "id">): Place => ({ kind: "video", subject, key: id });

export const fileRoutes: MemberRoutes = {
  // The post is stored first, and appears when its last byte arrives. Its id is new, so nobody can swap the video of a reported post.
  "POST /posts/upload": async ({ form }, author) => {
    const [id, size] = [randomUUID(), checkedSize("video", form.get("size"))];
    await addPost(author, id, undefined, textIn(form));
    const target = await uploadTarget(videoOf({ subject: author.subject, id }), size, url("/post/video", { id }));
    return json({ ...target, post: id, next: url("/post", { id }) });
  },

  "PUT /post/video": async (request, viewer) => {
    const post = await postRecordIn(request.query);
    if (post.subject !== viewer.subject || !isUnfinished(post)) throw new HttpError(403, "You can upload only to your own new post.");
    return passUpload(videoOf(post), request);
  },

  // A page comes with its links. The player asks here when one has ended.
  "POST /post/link": async ({ form }) => {
    const field = form.get("kind") === "stream" ? "stream" : "upload";
    const post = await postRecordIn(form, withLinks(`posts.${field}`));
    if (post[field] === undefined) throw new HttpError(404, "There is no such file.");
    return json({ url: post[field] });
  },

  "GET /post/video": async (request) => passDownload(videoOf(await postRecordIn(request.query)), request),

  "POST /avatar/upload": async ({ form }, viewer) => {
    const target = await uploadTarget(avatarOf(viewer), checkedSize("avatar", form.get("size")), "/avatar");
    return json({ ...target, next: "/me?saved" });
  },

  "PUT /avatar": (request, viewer) => passUpload(avatarOf(viewer), request),

  // For a picture that came without a link: in the heading of a profile, or from a confined backend.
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
