// The app's backend, inside the border: `node app.js`. It needs
//   HOLDFAST_SERVER, HOLDFAST_CERT, HOLDFAST_KEY, HOLDFAST_CA   whom it calls, and as whom
//   APP_SECRET    at least 32 characters that stay the same; with another one nobody's password fits any more
//   APP_ORIGIN    the address that people type, if that is not this machine's; PORT, by default 3000
//   APP_FILES_ORIGIN   where browsers reach Holdfast's links, usually its console; without it, the app passes files on itself

import { Conflict, NotFound, Refused, Unavailable } from "holdfast";

import { hf } from "./client.js";
import { type Clip, clipOf, popularVideos, videoIn } from "./clips.js";
import { filesOrigin } from "./files.js";
import {
  type Errors, LANGUAGES, clipPage, dataPage, deletePage, editPage, feedPage, goodbyePage, logInPage, pausedPage, picturePage, profilePage, signUpPage,
  watchedPage, welcomePage,
} from "./pages.js";
import { type Account, type Changes, FieldError, People, TooManyTries } from "./people.js";
import { Secrets } from "./secrets.js";
import { HttpError, type Reply, type Request, type Routes, redirect, serve } from "./server.js";
import { fileRoutes } from "./social/routes/files.js";
import type { MemberRoutes, SessionRoutes } from "./social/routes/input.js";
import { memberRoutes } from "./social/routes/members.js";
import { messageRoutes } from "./social/routes/messages.js";
import { feedRoutes, postRoutes } from "./social/routes/posts.js";
import { reportRoutes } from "./social/routes/reports.js";
import { isRestricted, memberById } from "./social/store/members.js";
import { troublePage } from "./troubles.js";

const origin = process.env.APP_ORIGIN;
const secrets = new Secrets(process.env.APP_SECRET ?? "", origin?.startsWith("https:") ?? false);
const people = new People(secrets);

const SHELF = 8;
const PAGE = 20;
const TOO_MANY = "There were too many wrong passwords. Try again in a quarter of an hour.";
const AWAY = "We cannot reach the place where your data is kept. Nothing is lost: try again in a moment.";
const WRONG: Record<string, [string, string]> = {
  handle: ["Somebody has this user name already. Choose another one.", "3 to 20 letters, digits, dots, dashes or underscores."],
  email: ["This e-mail address has an account already. Log in instead?", "This is no e-mail address, as ada@example.org."],
};

/** A route for people who are logged in; others are asked to. */
function member(route: (request: Request, subject: string) => Promise<Reply> | Reply) {
  return (request: Request) => {
    const subject = secrets.subjectOf(request.cookies);
    if (subject !== undefined) return route(request, subject);
    return request.byScript ? { status: 401 } : redirect("/login");
  };
}

/** Social pages first read the viewer's own entry in the directory. That fails if they are erased or have paused the use of their data. */
function social(routes: MemberRoutes): Routes {
  const withViewer = (route: MemberRoutes[string]) =>
    member(async (request, subject) => {
      const viewer = await memberById(subject).catch((error: unknown) => {
        if (!isRestricted(error)) throw error;
      });
      return viewer ? route(request, viewer) : pausedPage();
    });
  return Object.fromEntries(Object.entries(routes).map(([name, route]) => [name, withViewer(route)]));
}

/** These routes save that read, because one of their own calls checks the viewer. */
function selfChecking(routes: SessionRoutes): Routes {
  const orPaused = (route: SessionRoutes[string]) =>
    member((request, subject) =>
      route(request, subject).catch((error: unknown) => {
        if (!isRestricted(error)) throw error;
        return pausedPage();
      }),
    );
  return Object.fromEntries(Object.entries(routes).map(([name, route]) => [name, orPaused(route)]));
}

function text(form: URLSearchParams, name: string): string {
  return (form.get(name) ?? "").trim();
}

function profileIn(form: URLSearchParams): Account {
  return Object.fromEntries(["handle", "name", "email", "phone", "birthdate", "language"].map((name) => [name, text(form, name)]));
}

/** What is wrong with a profile as far as the app can tell; Holdfast holds the rest against the agreement. */
function wrongIn(profile: Account): Errors {
  const errors: Errors = {};
  if (!/^[\p{L}\p{N}][\p{L}\p{M}\p{N}._-]{2,19}$/u.test(profile.handle ?? "")) errors.handle = WRONG.handle?.[1];
  if (!/^[^\s@]+@[^\s@]+$/.test(profile.email ?? "")) errors.email = WRONG.email?.[1];
  const born = new Date(/^\d{4}-\d\d-\d\d$/.test(profile.birthdate ?? "") ? `${profile.birthdate}T00:00:00Z` : NaN);
  const years = (Date.now() - born.getTime()) / (365.25 * 86_400_000);
  if (!(years >= 0 && years < 125)) errors.birthdate = "This is no date of birth.";
  else if (years < 13) errors.birthdate = "You have to be 13 or older.";
  if (!Object.hasOwn(LANGUAGES, profile.language ?? "")) errors.language = "Choose one of these.";
  if (profile.phone && !/^\+?[\d ()./-]{5,}$/.test(profile.phone)) errors.phone = "A phone number, as +1 415 555 0100.";
  return errors;
}

function told(error: FieldError): Errors {
  return { [error.field]: WRONG[error.field]?.[error.taken ? 0 : 1] ?? "This cannot be kept as it is." };
}

/** What a profile's form leaves empty is removed. */
function changesIn(profile: Account): Changes {
  return Object.fromEntries(Object.entries(profile).map(([name, value]) => [name, value || null]));
}

async function home({ cookies }: Request): Promise<Reply> {
  const subject = secrets.subjectOf(cookies);
  if (subject === undefined) return welcomePage(clipOf("v000044"));
  try {
    const [feed, liked] = await Promise.all([people.feed(subject), people.liked(subject)]);
    return feedPage((feed ?? popularVideos()).map(clipOf), new Set(liked), feed !== undefined);
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    if (isRestricted(error)) return pausedPage();
    // No ranker is released, or it has no model yet.
    throw new HttpError(503, "Your feed is being prepared. Try again in a minute.");
  }
}

async function signUp({ form }: Request): Promise<Reply> {
  const profile = profileIn(form);
  const password = form.get("password") ?? "";
  const errors = wrongIn(profile);
  if (password.length < 10) errors.password = "This is too short.";
  if (Object.keys(errors).length > 0) return signUpPage(profile, errors, 422);
  try {
    return redirect("/", secrets.session(await people.signUp(changesIn(profile), password)));
  } catch (error) {
    if (error instanceof Unavailable) return signUpPage(profile, { form: AWAY }, 503);
    if (!(error instanceof FieldError)) throw error;
    return signUpPage(profile, told(error), error.taken ? 409 : 422);
  }
}

async function logIn({ form }: Request): Promise<Reply> {
  const email = text(form, "email");
  try {
    const subject = await people.logIn(email, form.get("password") ?? "");
    if (subject !== undefined) return redirect("/", secrets.session(subject));
    return logInPage(email, "E-mail address or password is wrong.", 401);
  } catch (error) {
    if (error instanceof Unavailable) return logInPage(email, AWAY, 503);
    if (!(error instanceof TooManyTries)) throw error;
    return logInPage(email, TOO_MANY, 429);
  }
}

async function profile({ query }: Request, subject: string): Promise<Reply> {
  const [account, watched, liked] = await Promise.all([people.account(subject), people.watched(subject, 4 * SHELF), people.liked(subject)]);
  const videos = [...new Set(watched.map(({ video }) => video))].slice(0, SHELF);
  return profilePage(account.data.profile, videos.map(clipOf), liked.slice(0, SHELF).map(clipOf), query.has("saved"));
}

async function edit({ form }: Request, subject: string): Promise<Reply> {
  const profile = profileIn(form);
  const version = text(form, "version");
  if (!/^[\w-]{1,100}$/.test(version)) throw new HttpError(400, "This form is incomplete. Open the page anew.");
  const errors = wrongIn(profile);
  if (Object.keys(errors).length > 0) return editPage(profile, version, errors, 422);
  try {
    await people.edit(subject, changesIn(profile), version);
    return redirect("/me?saved");
  } catch (error) {
    if (error instanceof Unavailable) return editPage(profile, version, { form: AWAY }, 503);
    if (error instanceof FieldError) return editPage(profile, version, told(error), error.taken ? 409 : 422);
    if (!(error instanceof Conflict)) throw error;
    const now = await people.account(subject);
    const form = "Your profile was changed elsewhere in the meantime. This is how it is now.";
    return editPage(now.data.profile, String(now.version), { form }, 409);
  }
}

async function watched({ query }: Request, subject: string): Promise<Reply> {
  const before = query.get("before") ?? undefined;
  if (before !== undefined && !/^\w{1,40}$/.test(before)) throw new HttpError(404, "There is no such page.");
  const rows = await people.watched(subject, PAGE, before);
  const clips: (Clip & { at: string })[] = rows.map(({ video, at }) => ({ ...clipOf(video), at }));
  return watchedPage(clips, rows.length === PAGE ? rows.at(-1)?.key : undefined);
}

async function watch({ form }: Request, subject: string): Promise<Reply> {
  const seconds = Number(form.get("seconds"));
  if (!(seconds > 0 && seconds < 3600)) throw new HttpError(400, "For how long was it watched?");
  await people.watch(subject, videoIn(form), seconds);
  return { status: 204 };
}

async function like({ form, byScript }: Request, subject: string): Promise<Reply> {
  const video = videoIn(form);
  await (form.get("liked") === "yes" ? people.like(subject, video) : people.unlike(subject, video));
  return byScript ? { status: 204 } : redirect(`/clip?video=${video}`);
}

async function clip({ query }: Request, subject: string): Promise<Reply> {
  const video = videoIn(query);
  return clipPage(clipOf(video), (await people.liked(subject)).includes(video));
}

async function download(_: Request, subject: string): Promise<Reply> {
  const { body } = await people.takeOut(subject);
  return { body, headers: { "Content-Type": "application/json", "Content-Disposition": 'attachment; filename="my-data.json"' } };
}

async function downloadArchive(_: Request, subject: string): Promise<Reply> {
  const body = await people.takeOutWithFiles(subject);
  return { body, headers: { "Content-Type": "application/zip", "Content-Disposition": 'attachment; filename="my-data.zip"' } };
}

async function pause({ form }: Request, subject: string): Promise<Reply> {
  await people.pause(subject, form.get("paused") === "yes");
  return redirect(form.get("to") === "feed" ? "/" : "/me/data");
}

async function remove({ form }: Request, subject: string): Promise<Reply> {
  try {
    const erasure = await people.delete(subject, form.get("password") ?? "");
    if (erasure) return goodbyePage(erasure.kept ?? [], secrets.noSession());
    return deletePage("This is not your password. Nothing was deleted.", 401);
  } catch (error) {
    if (!(error instanceof TooManyTries)) throw error;
    return deletePage(TOO_MANY, 429);
  }
}

function failed(error: unknown, request: Request): Reply {
  // Somebody has deleted their account on another device: a read finds nobody, and a deposit with `ifExists` is not taken.
  if ((error instanceof NotFound && error.code.startsWith("vault.")) || (error instanceof Conflict && error.code === "vault.record.version")) {
    return request.byScript ? { status: 401 } : logInPage("", "This account does not exist any more.", 401, secrets.noSession());
  }
  return troublePage(error, request);
}

/** The app keeps no copy of anybody's data, so it has nothing to delete before it confirms an erasure. */
async function confirmErasures(): Promise<void> {
  const last = (await hf.notices()).at(-1);
  if (last) await hf.acknowledge(last.notice);
}
// A failed attempt is repeated at the next interval.
setInterval(() => void confirmErasures().catch(() => undefined), 60_000).unref();

serve({
  port: Number(process.env.PORT ?? 3000),
  origin,
  filesOrigin,
  failed,
  routes: {
    "GET /": home,
    "GET /signup": ({ language }) => signUpPage({ language: Object.hasOwn(LANGUAGES, language) ? language : "en" }),
    "POST /signup": signUp,
    "GET /login": () => logInPage(),
    "POST /login": logIn,
    "POST /logout": () => redirect("/", secrets.noSession()),
    "GET /clip": member(clip),
    "POST /watched": member(watch),
    "POST /liked": member(like),
    "GET /me": member(profile),
    "GET /me/edit": member(async (_, subject) => {
      const { data, version } = await people.account(subject);
      return editPage(data.profile, String(version));
    }),
    "POST /me/edit": member(edit),
    "GET /me/picture": member(async (_, subject) => picturePage((await people.account(subject)).data.profile)),
    "GET /me/watched": member(watched),
    "GET /me/data": member(async (_, subject) => dataPage((await people.takeOut(subject)).data)),
    "POST /me/data": member(pause),
    "GET /me/data.json": member(download),
    "GET /me/data.zip": member(downloadArchive),
    "GET /me/my-data": member(async (_, subject) => redirect(await people.myDataLink(subject))),
    "GET /me/delete": member(() => deletePage()),
    "POST /me/delete": member(remove),
    ...selfChecking(feedRoutes),
    ...social({ ...postRoutes, ...fileRoutes, ...memberRoutes, ...messageRoutes, ...reportRoutes }),
  },
});
