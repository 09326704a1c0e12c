import { useEffect, useMemo, useState } from "preact/hooks";

import type { Power } from "../agreement/party";
import { tab } from "../parts/tab";
import { Shared } from "../shared";
import { storage } from "../storage";
import { ENDED, Refusal, send, type Send } from "./api";

export interface SignIn {
  /** Where this server signs people in, and whether this page is there. */
  url: string;
  here: boolean;
  oidc: { name: string } | null;
  /** People can request a code by mail. */
  mail?: true;
}

export interface Staff {
  name: string;
  key: string;
  powers: Power[];
  until: string;
}

/** Who signed in: a party with its roles, or a person. What one has not is "". */
export interface Who {
  party: string;
  roles: string[];
  subject: string;
  /** "" for who comes with a certificate. */
  until: string;
  /** When the certificate of the address for browsers ends, told to trustee and overseer; "" where it has none of its own. */
  consoleUntil: string;
  /** Set if a member of the party's staff signed in. */
  staff?: Staff | undefined;
}

/** True for a party itself, and for its staff with this power. Without a power, the action is closed to staff. */
export const may = (who: Who | undefined, power?: Power): boolean => who !== undefined && (!who.staff || who.staff.powers.some((one) => one === power));

export type Session =
  | { phase: "asking" }
  /** `signIn`: null where it is not set up. A mirror of the log has no server that could tell. `lingers`: the end of a session whose sign-out failed. */
  | { phase: "out"; signIn: SignIn | null; isMirror: boolean; lingers?: string }
  /** An ended session keeps this phase, so that the pages stay as they are, with what was typed, until somebody signs in again. */
  | { phase: "in"; signIn: SignIn | null; who: Who; isEnded?: true };

interface Told {
  "sign-in"?: SignIn | null;
  party?: string;
  roles?: string[];
  subject?: string;
  until?: string;
  "certificate-until"?: string;
  staff?: Staff;
}

const session = new Shared<Session>({ phase: "asking" });
export const useSession = (): Session => session.use();
export const getSession = (): Session => session.get();
export const onSession = (changed: () => void): void => session.subscribe(changed);

/** The state of a person's deletion, as JSON. It outlasts their session and a reload, but not the next sign-in. */
export const ownErasure = new Shared(tab.get("erasure"));
ownErasure.subscribe((text) => tab.set("erasure", text));

const RESUME_MS = 15 * 60_000;
/** The calls that wait for a new sign-in. Each learns whether it is the same caller's. */
const waiting: ((isSame: boolean) => void)[] = [];

let timer = 0;
function take(told: Told): void {
  clearTimeout(timer);
  const signIn = told["sign-in"] ?? null, before = session.get();
  const { party = "", subject = "", roles = [], until = "", "certificate-until": consoleUntil = "" } = told;
  // A script cannot delete the cookie, so a sign-out that failed is repeated. The time of its end identifies a session.
  const isLeft = until === storage.get("left");
  if (isLeft && !link.get()) void closeSession(until); // A link replaces the cookie, which a late response would delete.
  // The pages stay after a session that expired, but not after one that another tab has ended.
  if (isLeft || (!party && !subject)) return before.phase === "in" && before.who.until !== storage.get("left") ? end() : session.set({ phase: "out", signIn, isMirror: false });
  if (tab.get("session") !== until) ownErasure.set("");
  tab.set("session", until);
  const who = { party, roles, subject, until, consoleUntil, staff: told.staff };
  // A role's pages need the power to read, so other staff get the public ones.
  session.set({ phase: "in", signIn, who: may(who, "read") ? who : { ...who, roles: [] } });
  for (const resume of waiting.splice(0)) resume(before.phase === "in" && before.who.party === party && before.who.subject === subject);
  if (until) timer = window.setTimeout(end, Math.max(Date.parse(until) - Date.now(), 0));
}

/** `asksAgain` opens the dialog even if it was dismissed. */
function end(asksAgain = false): void {
  const now = session.get();
  if (now.phase === "in" && (asksAgain || !now.isEnded)) session.set({ ...now, isEnded: true });
}

/** Asks the server who this browser is signed in as. */
export async function askSession(hasFailed = false): Promise<void> {
  const before = session.get();
  try {
    const told = (await (await send("console-api/session")).json()) as Told;
    // A sign-in can overtake this request, and the stale response would end the new session.
    if (session.get() === before) (hasFailed ? disown : take)(told);
  } catch (error) {
    const isKnown = session.get().phase !== "asking";
    if (!isKnown) session.set({ phase: "out", signIn: null, isMirror: !(error instanceof Refusal) || error.status !== 0 });
  }
}

/** Signs in by a call that answers as the session does. */
export async function signInBy(path: string, body: object | string): Promise<void> {
  take((await (await send(path, { method: "POST", body })).json()) as Told);
}

async function closeSession(until: string): Promise<void> {
  await send("console-api/sign-out", { method: "POST" }).catch(() => {
    const now = session.get();
    if (now.phase === "out" && Date.parse(until) > Date.now()) session.set({ ...now, lingers: until });
  });
}

/** The pages close at once, whether or not the server responds. */
export function signOut(): void {
  const now = session.get();
  if (now.phase !== "in") return;
  clearTimeout(timer);
  if (now.who.until) storage.set("left", now.who.until);
  session.set({ phase: "out", signIn: now.signIn, isMirror: false });
  if (!now.isEnded) void closeSession(now.who.until); // otherwise the cookie may be another tab's by now
}

/** Counts what this browser has changed or signed, so that the findings are updated at once. */
export const ownChanges = new Shared(0);
export const noteOwnChange = (): void => ownChanges.set(ownChanges.get() + 1);

/** A call in somebody's name. When the session is over, every page says so. */
export async function call(path: string, options?: Send): Promise<Response> {
  const isDraft = path.startsWith("v1/drafts/"), since = Date.now();
  try {
    const answer = await send(path, options);
    if (options?.method && options.method !== "GET" && !isDraft) noteOwnChange();
    return answer;
  } catch (error) {
    if (!(error instanceof Refusal) || error.code !== ENDED) throw error;
    end(options?.resumes);
    const waits = (options?.resumes ?? isDraft) && session.get().phase === "in";
    if (waits && (await new Promise((resume) => waiting.push(resume))) && Date.now() - since < RESUME_MS) return call(path, options);
    throw error;
  }
}

export const callJson = async <T>(path: string, options?: Send): Promise<T> => (await (await call(path, options)).json()) as T;

export const refusalOf = (error: unknown): Refusal => (error instanceof Refusal ? error : new Refusal("console.answer", String(error)));

export interface Answer<T> {
  /** The last one stays while the next is fetched. */
  value?: T;
  refusal?: Refusal;
  again: () => void;
}

/** What calls answer, asked anew when `keys` change, when told to, and when somebody signed in again. */
export function useCall<T>(load: () => Promise<T>, keys: readonly unknown[] = []): Answer<T> {
  const now = useSession();
  const [count, setCount] = useState(0);
  const [state, setState] = useState<{ value?: T; refusal?: Refusal }>({});
  const isEnded = "isEnded" in now && state.refusal?.code === ENDED;
  const key = useMemo(() => Symbol(), [...keys, count, isEnded]);
  useEffect(() => {
    if (isEnded) return;
    let isOver = false;
    load().then(
      (value) => isOver || setState({ value }),
      (error: unknown) => isOver || setState((before) => ({ ...before, refusal: refusalOf(error) })),
    );
    return () => { isOver = true; };
  }, [key]);
  return { ...state, again: () => setCount((now) => now + 1) };
}

// ---- links that sign in

const LINK = /^#\/enter\/([\w-]+)/; // Mail programs append punctuation and tracking parameters.
const link = new Shared("");
/** The link that this page was opened with and that did not sign in yet. */
export const useLink = (): string => link.use();

/** Takes the token out of the address before anything can keep or send it. */
export function takeLink(): void {
  const token = LINK.exec(location.hash)?.[1];
  if (!token) return;
  history.replaceState(null, "", "#/sign-in");
  link.set(token);
}
export const forgetLink = (): void => link.set("");

/** Whoever failed to sign in must not get the session that somebody else left in this browser. Returns whether there was one. */
function disown(told: Told): boolean {
  if (told.until) storage.set("left", told.until);
  ownErasure.set("");
  session.set({ phase: "out", signIn: told["sign-in"] ?? null, isMirror: false });
  if (told.until) void closeSession(told.until);
  return Boolean(told.until);
}

/** "ended-other": the link is not valid, and this browser's session has been ended. */
export async function enter(token: string): Promise<"entered" | "invalid" | "ended-other"> {
  let told: Told;
  try {
    told = (await (await send("console-api/enter", { method: "POST", body: { link: token } })).json()) as Told;
    storage.set("entered", `${token} ${told.until}`); // It is spent, and so no secret.
  } catch (error) {
    if (![403, 404].includes(refusalOf(error).status)) throw error;
    told = (await (await send("console-api/session")).json()) as Told;
    const isOwn = storage.get("entered") === `${token} ${told.until}` && storage.get("left") !== told.until;
    if (!isOwn) return disown(told) ? "ended-other" : "invalid";
  }
  forgetLink(); // before the pages are drawn anew, or they would use it twice
  take(told);
  return "entered";
}

export function followSession(): void {
  void askSession(location.hash.startsWith("#/sign-in?failed="));
  // Somebody may have signed in, or out, in another tab.
  document.addEventListener("visibilitychange", () => {
    const now = session.get();
    const isAsked = now.phase !== "asking" && !(now.phase === "out" && now.isMirror);
    if (document.visibilityState === "visible" && isAsked) void askSession();
  });
}
