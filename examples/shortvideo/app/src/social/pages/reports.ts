import { html } from "../../html.js";
import { field, moment } from "../../layout.js";
import { day } from "../../pages.js";
import type { Reply } from "../../server.js";
import type { Page } from "../store/paging.js";
import type { Post } from "../store/posts.js";
import { REASONS, type Report, type Status } from "../store/reports.js";
import { button, form, list, memberPage, nextLink, tabs, url } from "./parts.js";

const QUEUES: Record<Status, string> = { open: "/moderation", upheld: "/moderation/upheld" };

export function reportPage({ id, author, caption }: Post): Reply {
  return memberPage("Report a post", [
    html`<h1>Report a post</h1>
      <blockquote>${caption}</blockquote>
      <p>@${author.handle} is not told who reported it. The report is kept as evidence for a time, even if one of you deletes their account.</p>`,
    form("/report", { id }, [field({ name: "reason", label: "Reason", options: REASONS }), button("Send report")]),
  ]);
}

export function reportedPage(): Reply {
  return memberPage(
    "Report sent",
    html`<h1>Report sent</h1>
      <p>Thank you. A moderator will review the post.</p>
      <p class="actions"><a class="button" href="/posts">Back to posts</a></p>`,
  );
}

export function moderationPage(status: Status, { items, next }: Page<Report>): Reply {
  const row = ({ id, post, handle, caption, reason, at, reporter, accused, heldUntil }: Report) =>
    html`<li class="report">
      <h3>${REASONS[reason] ?? reason} <small>post by @${handle}</small></h3>
      <blockquote>${caption}</blockquote>
      <div class="details">
        ${moment(at)}<span>reported by ${reporter ? `@${reporter.handle}` : "a deleted or paused account"}</span>
        ${accused && status === "open" && html`<a href="${url("/post", { id: post })}">Open the post</a>`}
      </div>
      ${!accused && html`<p class="hold">The author's account is deleted or paused.</p>`}
      ${heldUntil !== undefined && html`<p class="hold">Under legal hold until ${day(heldUntil)}.</p>`}
      ${
        status === "open" &&
        html`<div class="actions">
          ${form("/moderation/uphold", { id }, button("Uphold and remove post", "button danger"))}
          ${form("/moderation/dismiss", { id }, button("Dismiss", "button quiet"))}
        </div>`
      }
    </li>`;
  return memberPage("Moderation", [
    html`<h1>Moderation</h1>`,
    tabs({ Open: QUEUES.open, Upheld: QUEUES.upheld }, QUEUES[status]),
    list("entries", items.map(row), "No reports."),
    nextLink("More reports", QUEUES[status], {}, next),
  ]);
}
