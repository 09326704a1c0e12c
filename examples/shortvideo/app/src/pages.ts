import type { ExportRecipient, Kept, SubjectExport } from "holdfast";

import type { Clip } from "./clips.js";
import { avatar, fileInput } from "./file-parts.js";
import { type Markup, type Piece, html } from "./html.js";
import { type Field, alert, field, moment, page } from "./layout.js";
import type { Account } from "./people.js";
import type { Reply } from "./server.js";

// The app's pages. They get what they show, and ask for nothing.

/** In their own names. The ranker knows what the speakers of each look at. */
export const LANGUAGES: Record<string, string> = {
  en: "English", es: "Español", "zh-Hans": "简体中文", de: "Deutsch", fr: "Français", pt: "Português", ja: "日本語", ko: "한국어",
};
/** What people call the fields of the agreement. */
const FIELDS: Record<string, string> = {
  handle: "user name", name: "name", email: "e-mail address", phone: "phone number", birthdate: "date of birth", language: "language",
  joined: "the day you joined", password: "password (scrambled)", video: "clips", watched: "how long you watched", at: "when",
  "post-author": "whose post", followed: "who follows whom", accused: "who was reported", id: "reference number",
  avatar: "profile picture", upload: "videos you uploaded", stream: "videos you uploaded",
};
const USES: Record<string, string> = {
  login: "to log you in", account: "to show you your profile", history: "to show you what you watched and liked",
  feed: "to choose your clips", train: "to learn what people like", support: "to help you on the phone",
  "name-search": "to let other members find you by name",
  directory: "to show other members who you are", social: "to show posts, comments, likes and follows", messaging: "to deliver messages",
  moderation: "to review reports of abuse",
};
const COLLECTIONS: Record<string, [string, string]> = {
  profile: ["profile", "profiles"], views: ["clip watched", "clips watched"], likes: ["clip liked", "clips liked"], "post-likes": ["post liked", "posts liked"],
  posts: ["post", "posts"], comments: ["comment", "comments"], follows: ["follow", "follows"], messages: ["message", "messages"],
  "last-messages": ["inbox preview", "inbox previews"], reports: ["report", "reports"],
};
export type Errors = Record<string, string | undefined>;

export const MEMBER = html`<a href="/">Feed</a><a href="/posts">Posts</a><a href="/messages">Messages</a><a href="/me">You</a>`;
const GUEST = html`<a href="/login">Log in</a>`;
const myData = (text: string) => html`<a href="/me/my-data">${text}</a>`;
export const day = (date: string | undefined) => (date ? new Date(date).toLocaleDateString("en", { dateStyle: "long", timeZone: "UTC" }) : "");

export function canvas({ scene, seed, title }: Clip, still = false): Markup {
  return html`<canvas${still && html` class="still"`} data-scene="${scene}" data-seed="${seed}" role="img" aria-label="${title}"></canvas>`;
}

function player(clip: Clip, liked: boolean): Markup {
  return html`<article class="clip" data-video="${clip.video}">
${canvas(clip)}<button class="play" type="button" aria-label="Pause"></button>
<div class="about"><h2>${clip.title}</h2><p>@${clip.maker}</p></div>
<form class="like" method="post" action="/liked"><input type="hidden" name="video" value="${clip.video}"><input type="hidden" name="liked" value="${liked ? "no" : "yes"}">
<button aria-label="Like" aria-pressed="${liked ? "true" : "false"}"><svg viewBox="0 0 24 24" aria-hidden="true"><path d="M12 20.5 4.3 13a5 5 0 0 1 7.1-7.1l.6.6.6-.6a5 5 0 0 1 7.1 7.1z"/></svg></button></form>
<div class="progress"></div></article>`;
}

export function feedPage(clips: Clip[], liked: Set<string>, isPersonalised: boolean): Reply {
  const title = isPersonalised ? "For you" : "Popular";
  const notice = !isPersonalised && html`<p class="notice">Not personalised, as you asked: these clips are popular with everybody. ${myData("Change that")}</p>`;
  const last = html`<section class="end"><p>That was this round.</p><a class="button" href="/">Show me more</a></section>`;
  const body = html`<main class="feed" tabindex="0" aria-label="${isPersonalised ? "Clips for you" : "Popular clips"}"><h1 class="unseen">${title}</h1>${notice}
${clips.map((clip) => player(clip, liked.has(clip.video)))}${last}</main>`;
  return page({ title, look: "full", links: MEMBER, body });
}

export function clipPage(clip: Clip, liked: boolean): Reply {
  return page({ title: clip.title, look: "full", links: MEMBER, body: html`<main class="feed">${player(clip, liked)}</main>` });
}

export function welcomePage(clip: Clip): Reply {
  const body = html`<main class="welcome">${canvas(clip, true)}<div><h1>Twelve seconds at a time.</h1>
<p>Short clips, chosen for you by a ranker that never takes your data home.</p>
<p class="actions"><a class="button" href="/signup">Sign up</a><a class="button quiet" href="/login">Log in</a></p></div></main>`;
  return page({ title: "Short clips", links: GUEST, look: "full", body });
}

function profileFields(values: Account, errors: Errors): Field[] {
  return [
    { name: "handle", label: "User name", value: values.handle, error: errors.handle, autocomplete: "username", required: true, maxlength: 20,
      hint: "Others see it, and you say it when you call us." },
    { name: "email", label: "E-mail address", type: "email", value: values.email, error: errors.email, autocomplete: "email", required: true },
    { name: "birthdate", label: "Date of birth", type: "date", value: values.birthdate, error: errors.birthdate, autocomplete: "bday", required: true },
    { name: "language", label: "Language", value: values.language, error: errors.language, options: LANGUAGES, autocomplete: "language" },
  ];
}

export function signUpPage(values: Account, errors: Errors = {}, status = 200): Reply {
  const password: Field = { name: "password", label: "Password", type: "password", error: errors.password, autocomplete: "new-password", required: true,
    hint: "At least 10 characters. A few words are fine." };
  const body = html`<main><h1>Sign up</h1>${alert(errors.form)}
<form method="post" action="/signup">${[...profileFields(values, errors), password].map(field)}<button class="button">Create account</button></form>
<p>You have an account? <a href="/login">Log in</a></p></main>`;
  return page({ title: "Sign up", links: GUEST, body }, status);
}

export function logInPage(email = "", error?: string, status = 200, headers: Record<string, string> = {}): Reply {
  const body = html`<main><h1>Log in</h1>${alert(error)}
<form method="post" action="/login">${field({ name: "email", label: "E-mail address", type: "email", value: email, autocomplete: "email", required: true })}
${field({ name: "password", label: "Password", type: "password", autocomplete: "current-password", required: true })}<button class="button">Log in</button></form>
<p>New here? <a href="/signup">Sign up</a></p></main>`;
  return page({ title: "Log in", links: html`<a href="/signup">Sign up</a>`, body }, status, headers);
}

function shelf(clips: Clip[], empty: string): Markup {
  if (clips.length === 0) return html`<p class="empty">${empty}</p>`;
  return html`<ul class="shelf">${clips.map((clip) => html`<li><a href="/clip?video=${clip.video}">${canvas(clip, true)}<span>${clip.title}</span></a></li>`)}</ul>`;
}

export function profilePage(account: Account, watched: Clip[], liked: Clip[], saved: boolean): Reply {
  const facts: [string, Piece][] = [
    ["E-mail", account.email], ["Phone", account.phone], ["Born", day(account.birthdate)], ["Language", LANGUAGES[account.language ?? ""] ?? account.language],
  ];
  const body = html`<main>${saved && html`<p class="done" role="status">Your profile is saved.</p>`}
<div class="person">${avatar(account.handle ?? "", account.avatar !== undefined)}
<h1>${account.name ?? account.handle}</h1><p class="under">@${account.handle} · here since ${day(account.joined)}</p></div>
<dl>${facts.filter(([, value]) => value).map(([name, value]) => html`<div><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>
<p class="actions"><a class="button quiet" href="/me/edit">Edit profile</a><a class="button quiet" href="/me/picture">Change picture</a>
<a class="button quiet" href="/person?handle=${encodeURIComponent(account.handle ?? "")}">Public profile</a>
${account.role === "moderator" && html`<a class="button quiet" href="/moderation">Moderation</a>`}</p>
<section><h2>Watched last</h2>${shelf(watched, "Nothing yet. Your feed is waiting.")}${watched.length > 0 && html`<p><a href="/me/watched">Everything you watched</a></p>`}</section>
<section><h2>Liked</h2>${shelf(liked, "Tap the heart on a clip, and it is kept here.")}</section>
<section><h2>Your account</h2><ul class="list"><li><a href="/me/data">Your data, and who has seen it</a></li><li>${myData("My data, at the trustee")}</li>
<li><a href="/me/delete">Delete your account</a></li></ul>
<form method="post" action="/logout"><button class="button quiet">Log out</button></form></section></main>`;
  return page({ title: "You", links: MEMBER, body });
}

export function editPage(values: Account, version: string, errors: Errors = {}, status = 200): Reply {
  const more: Field[] = [
    { name: "name", label: "Name", value: values.name, error: errors.name, autocomplete: "name" },
    { name: "phone", label: "Phone number", type: "tel", value: values.phone, error: errors.phone, autocomplete: "tel", maxlength: 40 },
  ];
  const body = html`<main><h1>Edit profile</h1>${alert(errors.form)}
<form method="post" action="/me/edit"><input type="hidden" name="version" value="${version}">${[...profileFields(values, errors), ...more].map(field)}
<p class="actions"><button class="button">Save</button><a class="button quiet" href="/me">Cancel</a></p></form></main>`;
  return page({ title: "Edit profile", links: MEMBER, body }, status);
}

export function picturePage(account: Account): Reply {
  const body = html`<main><div class="person">${avatar(account.handle ?? "", account.avatar !== undefined)}
<h1>Your picture</h1><p class="under">Other members see it beside your name.</p></div>
<form>${fileInput("avatar", true)}<p class="actions"><button class="button" disabled>Upload</button><a class="button quiet" href="/me">Cancel</a></p></form>
${account.avatar && html`<form method="post" action="/avatar/delete"><button class="link">Remove my picture</button></form>`}</main>`;
  return page({ title: "Your picture", links: MEMBER, body });
}

export function watchedPage(clips: (Clip & { at: string })[], next: string | undefined): Reply {
  const rows = clips.map((clip) => html`<li><a href="/clip?video=${clip.video}">${canvas(clip, true)}<span>${clip.title}</span></a>
${moment(clip.at)}</li>`);
  const body = html`<main><h1>What you watched</h1>${clips.length > 0 ? html`<ol class="rows">${rows}</ol>` : html`<p class="empty">Nothing before that.</p>`}
${next !== undefined && html`<p><a class="button quiet" href="/me/watched?before=${next}">Earlier</a></p>`}</main>`;
  return page({ title: "What you watched", links: MEMBER, body });
}

const FORMS: Record<string, string> = { clear: "", read: "", token: " (as a code)", year: " (only the year)", month: " (only month and year)" };
const WITHOUT_FLOW: Record<string, string> = {
  exports: "to show you this page or your download: all your data", link: "to open My data for you: a link to all your data",
};
const isFileLink = (channel: string | undefined) => channel === "file-link";
const PARTIES: Record<string, string> = { "app-us": "This app", bytedance: "Bytedance, who make it" };

function recipientRow({ to, flow, channel, countries = [], gives, times, last }: ExportRecipient): Markup {
  const place = countries.map((code) => new Intl.DisplayNames("en", { type: "region" }).of(code) ?? code).join(", ");
  const seen = Object.values(gives).flatMap((fields) => Object.entries(fields).map(([name, form]) => (FIELDS[name] ?? name) + (FORMS[form] ?? ` (${form})`)));
  const use = isFileLink(channel) ? "to show your files, by short-lived links that work for whoever holds them" : (USES[flow] ?? flow);
  const what = WITHOUT_FLOW[channel ?? ""] ?? `${use}: ${[...new Set(seen)].join(", ")}`;
  return html`<li><h3>${PARTIES[to] ?? to} <small>in ${place}</small></h3><p>${what}</p>
<p class="under">${times === 1 ? "once" : `${times} times`}, last on ${day(last)}</p></li>`;
}

/** Links that came with records are part of those records' row. They are shown like any other link. */
function withLinkRow(row: ExportRecipient): ExportRecipient[] {
  if (!row.linked) return [row];
  const files = Object.fromEntries(row.linked.map((field) => [field.slice(field.indexOf(".") + 1), "clear"]));
  return [row, { ...row, channel: "file-link", gives: { files } }];
}

/** The export has a row for each index and reference. People want one for each party and purpose. */
function byPurpose(recipients: ExportRecipient[]): ExportRecipient[] {
  const merged = new Map<string, ExportRecipient>();
  for (const row of recipients.flatMap(withLinkRow)) {
    const purpose = JSON.stringify([row.to, row.countries, isFileLink(row.channel) || row.flow, WITHOUT_FLOW[row.channel ?? ""]]);
    const before = merged.get(purpose) ?? { ...row, gives: {}, times: 0 };
    // The prefix keeps both forms of a field that was given in two.
    const gives = Object.fromEntries(Object.entries(row.gives).map(([collection, fields]) => [`${before.times} ${collection}`, fields]));
    merged.set(purpose, { ...before, gives: { ...before.gives, ...gives }, times: before.times + row.times, last: row.last > before.last ? row.last : before.last });
  }
  return [...merged.values()];
}

export function pausedPage(): Reply {
  const body = html`<main><h1>Your feed is paused</h1><p>You have asked us not to use your data. Your feed, posts and messages need it.</p>
<form method="post" action="/me/data"><input type="hidden" name="paused" value="no"><input type="hidden" name="to" value="feed"><button class="button">Go on</button></form></main>`;
  return page({ title: "Paused", links: MEMBER, body });
}

function recordNoun(collection: string, count: number): string {
  return COLLECTIONS[collection]?.[count === 1 ? 0 : 1] ?? collection;
}

function recordCounts(collections: Record<string, { records: unknown[] }>): Markup {
  return html`<dl class="counts">${Object.entries(collections).map(([name, { records }]) =>
    html`<div><dt>${recordNoun(name, records.length)}</dt><dd>${records.length}</dd></div>`)}</dl>`;
}

export function dataPage({ collections, "referenced-in": referenced, recipients, restricted }: SubjectExport): Reply {
  const withheld = [...Object.values(collections), ...Object.values(referenced ?? {})].flatMap((each) => each.withheld ?? []);
  const othersFirst = byPurpose(recipients).sort((one, other) => Number(one.to === "app-us") - Number(other.to === "app-us")); // The others are what people look for.
  const body = html`<main><h1>Your data</h1><p>A trustee keeps it, apart from the people who make this app. This is all there is:</p>
${recordCounts(collections)}${referenced && html`<section><h2>From others, about you or to you</h2>${recordCounts(referenced)}</section>`}
<p class="actions"><a class="button" href="/me/data.zip" download>Download everything</a><a class="button quiet" href="/me/data.json" download>Without files, as JSON</a></p>
${withheld.map(({ reason }) => html`<p class="under">The download leaves something out. ${reason}</p>`)}
<section><h2>Say yes or no to a use</h2><p>On the trustee's own page you can turn personalisation off or on, and see the proof of who got what.</p>
<p class="actions"><a class="button quiet" href="/me/my-data">Open My data</a></p></section>
<section><h2>${restricted ? "Its use is paused" : "Pause its use"}</h2>
<p>${restricted ? "It is kept, and only you see it. There is no feed, others do not see your posts or messages, and support cannot find you." : "It is kept, but only you see it: no feed, no posts or messages, and no support on the phone until you go on."} Moderators can still read reports of abuse.</p>
<form method="post" action="/me/data"><input type="hidden" name="paused" value="${restricted ? "no" : "yes"}"><button class="button quiet">${restricted ? "Go on" : "Pause"}</button></form></section>
<section><h2>Who has seen it</h2><ul class="seen">${othersFirst.map(recipientRow)}</ul></section></main>`;
  return page({ title: "Your data", links: MEMBER, body });
}

export function deletePage(error?: string, status = 200): Reply {
  const body = html`<main><h1>Delete your account</h1>${alert(error)}
<p>Your profile, picture, posts, videos, comments, follows and messages, and what you watched and liked, are erased at once. Nobody can bring them back.
You may want to <a href="/me/data">take your data out</a> first.</p>
<p>Reports of abuse by you or about you are kept for a limited time. The next page lists them.</p>
<form method="post" action="/me/delete">${field({ name: "password", label: "Your password", type: "password", autocomplete: "current-password", required: true })}
<p class="actions"><button class="button danger">Delete for good</button><a class="button quiet" href="/me">Keep my account</a></p></form></main>`;
  return page({ title: "Delete your account", links: MEMBER, body }, status);
}

export function goodbyePage(kept: Kept[], headers: Record<string, string>): Reply {
  const rows = kept.map(({ collection, records, until, basis, reason }) => html`<li><h3>${records} ${recordNoun(collection, records)}, until ${day(until)}</h3>
<p>${reason}</p><p class="under">Legal basis: ${basis} (GDPR Article 17(3))</p></li>`);
  const left = kept.length === 0 ? html`<p>Nothing of you is left here. Thank you for watching.</p>`
    : html`<p>Everything here is erased except the following, which only moderators can see.</p><ul class="seen">${rows}</ul>`;
  const body = html`<main><h1>Your account is deleted</h1>${left}<p class="actions"><a class="button" href="/">To the start</a></p></main>`;
  return page({ title: "Deleted", links: GUEST, body }, 200, headers);
}
