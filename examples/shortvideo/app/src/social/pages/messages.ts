import { randomUUID } from "node:crypto";

import { avatar } from "../../file-parts.js";
import { html } from "../../html.js";
import { moment } from "../../layout.js";
import type { Reply } from "../../server.js";
import type { Member } from "../store/members.js";
import type { Conversation, Message } from "../store/messages.js";
import type { Page } from "../store/paging.js";
import { composer, form, list, memberLink, memberPage, nextLink, url } from "./parts.js";

export function inboxPage(conversations: Conversation[]): Reply {
  const row = ({ partner, last }: Conversation) =>
    html`<li>
      <a class="member" href="${url("/conversation", { handle: partner.handle })}"
        >${avatar(partner.handle, partner.hasAvatar, partner.avatarLink)}${partner.name}</a
      >
      <p>${last.isOwn && "You: "}${last.text}</p>
      <div class="details">${moment(last.at)}</div>
    </li>`;
  return memberPage("Messages", [
    html`<h1>Messages</h1>`,
    list("entries", conversations.map(row), "No messages yet. Write to somebody from their profile."),
  ]);
}

export function conversationPage(partner: Member, { items, next }: Page<Message>): Reply {
  const { handle } = partner;
  const bubble = ({ isOwn, text, at }: Message) =>
    html`<li class="${isOwn ? "own" : ""}">
      <p><span class="unseen">${isOwn ? "You" : partner.name}: </span>${text}</p>
      ${moment(at)}
    </li>`;
  return memberPage(`Messages with ${partner.name}`, [
    html`<h1>${memberLink(partner)}</h1>`,
    nextLink("Earlier messages", "/conversation", { handle }, next),
    list("bubbles", items.map(bubble).reverse(), "No messages yet."),
    form("/conversation", { handle, key: randomUUID() }, composer("Your message", "Send")),
  ]);
}
