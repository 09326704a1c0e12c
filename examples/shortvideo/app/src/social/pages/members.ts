import { avatar } from "../../file-parts.js";
import { type Markup, html } from "../../html.js";
import type { Reply } from "../../server.js";
import type { FollowCounts } from "../store/follows.js";
import type { Member } from "../store/members.js";
import type { Page } from "../store/paging.js";
import type { Post } from "../store/posts.js";
import { button, counted, form, list, memberLink, memberPage, nextLink, url } from "./parts.js";
import { postList } from "./posts.js";

export interface Profile {
  member: Member;
  counts: FollowCounts;
  posts: Page<Post>;
  isViewer: boolean;
  isFollowed: boolean;
}

export function personPage({ member: { handle, name, hasAvatar }, counts, posts, isViewer, isFollowed }: Profile): Reply {
  const follow = isFollowed ? form("/unfollow", { handle }, button("Unfollow", "button quiet")) : form("/follow", { handle }, button("Follow"));
  return memberPage(name, [
    html`<div class="person">
        ${avatar(handle, hasAvatar)}
        <h1>${name}</h1>
        <p class="under">@${handle}</p>
      </div>
      <p class="figures">
        <a href="${url("/person/followers", { handle })}">${counted(counts.followers, "follower")}</a>
        <a href="${url("/person/following", { handle })}">${counts.following.toLocaleString("en")} following</a>
      </p>`,
    !isViewer && html`<div class="actions">${follow}<a class="button quiet" href="${url("/conversation", { handle })}">Message</a></div>`,
    html`<section>
      <h2>Posts</h2>
      ${postList(posts, "No posts yet.", "/person", { handle }, isViewer)}
    </section>`,
  ]);
}

/** The fragment that browser/search.ts shows below the search field. */
export function suggestions(members: Member[]): Markup {
  const rows = members.map((member) => html`<li>${memberLink(member)}</li>`);
  return list("people", rows, "");
}

export function followsPage(side: keyof FollowCounts, { handle, name }: Member, { items, next }: Page<Member>): Reply {
  const title = side === "followers" ? `Followers of ${name}` : `Followed by ${name}`;
  const rows = items.map((member) => html`<li>${memberLink(member)}</li>`);
  return memberPage(title, [html`<h1>${title}</h1>`, list("entries", rows, "Nobody yet."), nextLink("More", `/person/${side}`, { handle }, next)]);
}
