// Pieces that several social pages share.

import { avatar } from "../../file-parts.js";
import { type Markup, type Piece, html } from "../../html.js";
import { field, page } from "../../layout.js";
import { MEMBER } from "../../pages.js";
import type { Reply } from "../../server.js";
import type { Member } from "../store/members.js";
import { TEXT_LENGTH_MAX } from "../text.js";

/** A path with a query. Parameters without a value are left out. */
export function url(path: string, parameters: Record<string, string | undefined>): string {
  const query = new URLSearchParams(Object.entries(parameters).filter((pair): pair is [string, string] => pair[1] !== undefined));
  return query.size > 0 ? `${path}?${query.toString()}` : path;
}

export function memberPage(title: string, content: Piece): Reply {
  return page({ title, links: MEMBER, body: html`<main>${content}</main>` });
}

export function counted(count: number, noun: string): string {
  return `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;
}

export function memberLink({ handle, name, hasAvatar, avatarLink }: Member): Markup {
  return html`<a class="member" href="${url("/person", { handle })}">${avatar(handle, hasAvatar, avatarLink)}${name} <small>@${handle}</small></a>`;
}

export function list(className: string, rows: Markup[], empty: string): Markup {
  if (rows.length === 0) return html`<p class="empty">${empty}</p>`;
  return html`<ol class="${className}">
    ${rows}
  </ol>`;
}

/** A link to the next page, if there is one. */
export function nextLink(label: string, path: string, parameters: Record<string, string | undefined>, cursor: string | undefined): Piece {
  return cursor !== undefined && html`<p class="actions"><a class="button quiet" href="${url(path, { ...parameters, cursor })}">${label}</a></p>`;
}

export function tabs(links: Record<string, string>, current: string): Markup {
  const tab = ([label, href]: [string, string]) => html`<a href="${href}" aria-current="${href === current ? "page" : "false"}">${label}</a>`;
  return html`<nav class="tabs">${Object.entries(links).map(tab)}</nav>`;
}

export function form(action: string, hidden: Record<string, string>, content: Piece): Markup {
  const inputs = Object.entries(hidden).map(([name, value]) => html`<input type="hidden" name="${name}" value="${value}" />`);
  return html`<form method="post" action="${action}">${inputs}${content}</form>`;
}

export function button(label: string, className = "button"): Markup {
  return html`<button class="${className}">${label}</button>`;
}

/** A line of text with its submit button beside it. */
export function composer(label: string, submit: string): Markup {
  return html`<div class="composer">${field({ name: "text", label, required: true, maxlength: TEXT_LENGTH_MAX })}${button(submit)}</div>`;
}
