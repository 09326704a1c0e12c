import { redirect } from "../../server.js";
import { followsPage, personPage, suggestions } from "../pages/members.js";
import { url } from "../pages/parts.js";
import { follow, followCounts, followedBy, followersOf, isFollowing, unfollow } from "../store/follows.js";
import { membersNamed } from "../store/members.js";
import { postsBy } from "../store/posts.js";
import { type MemberRoutes, cursorIn, memberIn, otherMemberIn, searchIn } from "./input.js";

export const memberRoutes: MemberRoutes = {
  "GET /people": async ({ query }) => ({ body: suggestions(await membersNamed(searchIn(query))) }),

  "GET /person": async ({ query }, viewer) => {
    const member = await memberIn(query);
    const isViewer = member.subject === viewer.subject;
    const [counts, posts, isFollowed] = await Promise.all([
      followCounts(member),
      postsBy(viewer.subject, [member.subject], cursorIn(query)),
      !isViewer && isFollowing(viewer, member),
    ]);
    return personPage({ member, counts, posts, isViewer, isFollowed });
  },

  "GET /person/followers": async ({ query }) => {
    const member = await memberIn(query);
    return followsPage("followers", member, await followersOf(member, cursorIn(query)));
  },

  "GET /person/following": async ({ query }) => {
    const member = await memberIn(query);
    return followsPage("following", member, await followedBy(member, cursorIn(query)));
  },

  "POST /follow": async ({ form }, viewer) => {
    const member = await otherMemberIn(form, viewer);
    await follow(viewer, member);
    return redirect(url("/person", { handle: member.handle }));
  },

  "POST /unfollow": async ({ form }, viewer) => {
    const member = await otherMemberIn(form, viewer);
    await unfollow(viewer, member);
    return redirect(url("/person", { handle: member.handle }));
  },
};
