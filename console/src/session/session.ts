import { useEffect, useMemo, useState } from "preact/hooks";

import type { Power } from "../agreement/party";
import { Shared } from "../shared";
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
  /** `signIn`: null where it is not set up. A mirror of the log has no server that could tell. */
  | { phase: "out"; signIn: SignIn | null; isMirror: boolean }
  /** `ended`: the pages stay as they are, with what was typed, until somebody signs in again. */
  | { phase: "in" | "ended"; signIn: SignIn | null; who: Who };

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

let timer = 0;
function take(told: Told): void {
  clearTimeout(timer);
  const signIn = told["sign-in"] ?? null;
  const { party = "", subject = "", roles = [], until = "", "certificate-until": consoleUntil = "" } = told;
  if (!party && !subject) {
    const before = session.get();
    // Another page may have signed out, or the time is over.
    return session.set(before.phase === "in" || before.phase === "ended" ? { ...before, phase: "ended" } : { phase: "out", signIn, isMirror: false });
  }
  const who = { party, roles, subject, until, consoleUntil, staff: told.staff };
  // A role's pages need the power to read, so other staff get the public ones.
  session.set({ phase: "in", signIn, who: may(who, "read") ? who : { ...who, roles: [] } });
  if (until) timer = setTimeout(end, Math.max(Date.parse(until) - Date.now(), 0)) as unknown as number;
}

function end(): void {
  const now = session.get();
  if (now.phase === "in") session.set({ ...now, phase: "ended" });
}

/** Asks the server who this browser is signed in as. */
export async function askSession(): Promise<void> {
  const before = session.get();
  try {
    const told = (await (await send("console-api/session")).json()) as Told;
    // A sign-in can overtake this request, and the stale response would end the new session.
    if (session.get() === before) take(told);
  } catch (error) {
    const isKnown = session.get().phase !== "asking";
    if (!isKnown) session.set({ phase: "out", signIn: null, isMirror: !(error instanceof Refusal) || error.status !== 0 });
  }
}

/** Signs in by a call that answers as the session does. */
export async function signInBy(path: string, body: object | string): Promise<void> {
  take((await (await send(path, { method: "POST", body })).json()) as Told);
}

export async function signOut(): Promise<void> {
  const now = session.get();
  await send("console-api/sign-out", { method: "POST" }).catch((error: unknown) => {
    if (!(error instanceof Refusal) || error.code !== ENDED) throw error;
  });
  leave(now);
}

/** Goes on without signing in again. */
export function leave(now = session.get()): void {
  clearTimeout(timer);
  if (now.phase === "in" || now.phase === "ended") session.set({ phase: "out", signIn: now.signIn, isMirror: false });
}

/** Counts what this browser has changed or signed, so that the findings are updated at once. */
export const ownChanges = new Shared(0);
export const noteOwnChange = (): void => ownChanges.set(ownChanges.get() + 1);

/** A call in somebody's name. When the session is over, every page says so. */
export async function call(path: string, options?: Send): Promise<Response> {
  try {
    const answer = await send(path, options);
    if (options?.method && options.method !== "GET" && !path.startsWith("v1/drafts/")) noteOwnChange();
    return answer;
  } catch (error) {
    if (error instanceof Refusal && error.code === ENDED) end();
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
  const { phase } = useSession();
  const [count, setCount] = useState(0);
  const [state, setState] = useState<{ value?: T; refusal?: Refusal }>({});
  const isEnded = phase === "ended" && state.refusal?.code === ENDED;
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

const LINK = /^#\/enter\/([\w~.-]+)$/;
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

export async function enter(token: string): Promise<void> {
  const told = (await (await send("console-api/enter", { method: "POST", body: { link: token } })).json()) as Told;
  forgetLink(); // before the pages are drawn anew, or they would use it twice
  take(told);
}

export function followSession(): void {
  void askSession();
  // Somebody may have signed in, or out, in another tab.
  document.addEventListener("visibilitychange", () => {
    const now = session.get();
    const isAsked = now.phase !== "asking" && !(now.phase === "out" && now.isMirror);
    if (document.visibilityState === "visible" && isAsked) void askSession();
  });
}
