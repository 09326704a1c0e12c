import { useEffect, useMemo, useState } from "preact/hooks";

import type { Adoption, Opened, Seen, Source, Trouble } from "./log/api";
import { beside, takeBegun } from "./log/begin";
import { ask } from "./log/client";
import { Fault } from "./log/fault";
import { getSession, may, onSession, takeLink } from "./session/session";
import { Shared } from "./shared";
import { readKnown, readSeen, storage } from "./storage";
import { Words } from "./text";
import { type Language, loadTexts, ownLanguage } from "./text/catalogue";

// ---- language and colours

const words = new Shared(new Words(ownLanguage()));
export const useWords = (): Words => words.use();
export const prepareWords = (): void => words.get().prepare();
export function setLanguage(language: Language): void {
  storage.set("language", language);
  void loadTexts(language).then(() => words.set(new Words(language)));
}

export const THEMES = ["auto", "light", "dark"] as const;
export type Theme = (typeof THEMES)[number];
const theme = new Shared<Theme>(THEMES.find((one) => one === storage.get("theme")) ?? "auto");
export const useTheme = (): Theme => theme.use();
export function setTheme(next: Theme): void {
  storage.set("theme", next);
  theme.set(next);
}

// ---- the log

export interface Open {
  phase: "open";
  opened: Opened;
  adoptions: Adoption[];
  /** What this browser knew when the page was opened. */
  seen: Seen | undefined;
  /** Since when the server does not answer. */
  offlineSince?: string;
}
export type LogState = { phase: "opening" } | { phase: "failed"; trouble: Trouble } | Open;

const POLL_MS = 10_000, PATIENCE_MS = 30_000, KNOWN_MAX = 100;
let source: Source = beside;
/** True if somebody chose the log. Only a page of one's own, which came from no server, has logs to choose from. */
let own = false;
const log = new Shared<LogState>({ phase: "opening" });
const seenAtStart = readSeen();
export const useLog = (): LogState => log.use();

function remember({ key, size, root }: Opened, adoptions: Adoption[]): void {
  const seen: Seen = { key, size, root, at: new Date().toISOString(), documents: adoptions.map(({ document }) => document) };
  if (own) storage.set("logs", JSON.stringify([seen, ...readKnown().filter((one) => one.key !== key)].slice(0, KNOWN_MAX)));
  else storage.set("seen", JSON.stringify(seen));
}

export function troubleOf(error: unknown): Trouble {
  return error instanceof Fault ? { code: error.code, where: error.where } : { code: "malformed", where: String(error) };
}

export async function fetchCheckpoint(base: string): Promise<string> {
  try {
    const answer = await fetch(`${base}checkpoint`, { signal: AbortSignal.timeout(PATIENCE_MS) });
    if (answer.ok) return await answer.text();
  } catch {
    // told below
  }
  throw new Fault("unreachable", `${base}checkpoint`);
}

/** Another one whenever the log is to be opened anew: what was asked before that is of no interest then. */
let round = {};
let looking: Promise<void> | undefined, isLate = false;

/** Looks for a newer checkpoint, and opens the log at it. Who asks meanwhile has it look once more. */
export function refresh(): Promise<void> {
  isLate = true;
  looking ??= (async () => {
    for (; isLate; ) {
      isLate = false;
      await look();
    }
    looking = undefined;
  })();
  return looking;
}

/** The session to which the server refused private parts. It is not asked again, because each refusal is an entry. */
let refusedSession = "";

/** Names the session if it is an auditor's; "" otherwise. */
function auditorSession(state: LogState): string {
  const session = getSession();
  if (own || state.phase !== "open" || session.phase !== "in" || !state.adoptions[0]?.plan.auditors.includes(session.who.party)) return "";
  if (!may(session.who, "read")) return "";
  const name = `${session.who.party} ${session.who.until}`;
  return name === refusedSession ? "" : name;
}

/** True if the log was opened with other access than the session now has. */
const hasOtherAccess = (state: LogState): boolean => !own && state.phase === "open" && state.opened.isAudited !== (auditorSession(state) !== "");

async function look(): Promise<void> {
  const before = log.get(), auditor = auditorSession(before), asked = round;
  const from: Source = auditor && "base" in source ? { ...source, asAuditor: true } : source;
  const tell = (next: LogState): void => void (asked === round && log.set(next));
  if (before.phase === "open" && !("base" in from)) return; // files that were chosen do not change
  try {
    if (before.phase === "open" && "base" in from && !hasOtherAccess(before) && before.opened.checkpoint === (await fetchCheckpoint(from.base))) {
      if (before.offlineSince) tell(omitOffline(before));
      return;
    }
    const seen = readSeen(), begun = takeBegun();
    const opened = await (begun?.opened ?? ask("open", { source: from, ...(own ? { known: readKnown() } : seen && { seen }) }));
    const isSame = before.phase === "open" && opened.consistent && opened.version === before.opened.version;
    const adoptions = isSame ? before.adoptions : await (begun?.adoptions ?? ask("adoptions", {}));
    if (asked !== round) return;
    if (isSame && before.opened.trouble?.code === "forged") opened.trouble ??= before.opened.trouble;
    // After an alarm the old state stays, so that the alarm does too.
    if (!opened.trouble) remember(opened, adoptions);
    if (before.phase === "open" && before.opened.lost) opened.lost ??= before.opened.lost;
    tell({ phase: "open", opened, adoptions, seen: own ? (before.phase === "open" ? before.seen : opened.seen) : seenAtStart });
    if (auditor && !opened.isAudited) refusedSession = auditor;
    if (hasOtherAccess(log.get())) isLate = true;
  } catch (error) {
    const trouble = troubleOf(error);
    if (before.phase === "open" && trouble.code === "unreachable") tell({ ...before, offlineSince: before.offlineSince ?? new Date().toISOString() });
    else tell({ phase: "failed", trouble });
  }
}

function omitOffline(before: Open): Open {
  const open = { ...before };
  delete open.offlineSince;
  return open;
}

/** An entry is not the one that was signed: said on every page from now on. */
export function tellForged(index: number): void {
  const open = log.get();
  if (open.phase === "open" && !open.opened.trouble) log.set({ ...open, opened: { ...open.opened, trouble: { code: "forged", where: String(index) } } });
}

/** The browser remembers a failed check of every entry until a later check of that log passes. */
export const rememberCheck = ({ origin }: Opened, hasFailed: boolean): void => storage.set("failed-check", hasFailed ? origin : undefined);
export const hasFailedCheck = ({ origin }: Opened): boolean => storage.get("failed-check") === origin;

/** Shows a log that somebody chose. */
export function openLog(next: Source): Promise<void> {
  source = next;
  own = true;
  round = {};
  log.set({ phase: "opening" });
  return refresh();
}

/** For a server that begins a new log at the same address. */
export function forgetLog(): Promise<void> {
  if (own) storage.set("logs", undefined);
  else storage.set("seen", undefined);
  round = {};
  log.set({ phase: "opening" });
  return refresh();
}

/** Does the server tell by itself how long the log is? */
const live = new Shared(false);
export const useLive = (): boolean => live.use();
/** Then it is asked as seldom: a connection can be gone without anybody telling. */
const LIVE_POLL_MS = 60_000;

export function followLog(): void {
  let last = Date.now();
  const go = (): void => {
    if (document.visibilityState !== "visible" || (live.get() && Date.now() - last < LIVE_POLL_MS)) return;
    last = Date.now();
    void refresh();
  };
  onSession(() => void (hasOtherAccess(log.get()) && refresh()));
  setInterval(go, POLL_MS);
  addEventListener("online", go);
  document.addEventListener("visibilitychange", go);
}

/**
 * Has the server tell how long the log is, by one connection, as long as the page is in sight. Where it does not, or no more,
 * the page goes on asking now and then.
 */
export function followSize(): () => void {
  let stream: EventSource | undefined;
  const end = (): void => {
    stream?.close();
    stream = undefined;
    live.set(false);
  };
  const go = (): void => {
    if (document.visibilityState !== "visible") return end();
    if (stream && stream.readyState !== EventSource.CLOSED) return;
    stream = new EventSource(new URL("./console-api/log-size", document.baseURI));
    stream.onmessage = ({ data }: MessageEvent<string>) => {
      live.set(true);
      const now = log.get();
      if (now.phase !== "open" || now.offlineSince || now.opened.size !== Number(data)) void refresh();
    };
    // The browser comes again by itself, unless it was told not to.
    stream.onerror = () => {
      if (live.get()) void refresh(); // the server may be gone
      live.set(false);
    };
  };
  go();
  document.addEventListener("visibilitychange", go);
  // A page that was left may be kept for the way back: it holds no place at the server meanwhile.
  addEventListener("pagehide", end);
  addEventListener("pageshow", go);
  return () => {
    document.removeEventListener("visibilitychange", go);
    removeEventListener("pagehide", end);
    removeEventListener("pageshow", go);
    end();
  };
}

// ---- which page

export const PAGES = ["front", "findings", "border", "agreement", "evidence", "report", "proposals", "modules", "workloads", "health", "staff", "my-data", "sign-in"] as const;
export type Page = (typeof PAGES)[number];
export interface Route {
  page: Page;
  /** "" for what is not there. */
  get: (name: string) => string;
  /** In ms; "" also for what is no time that a calendar has. */
  time: (name: string) => string;
}

/** A link to a page with what it shows; empty values are left out. */
export function linkTo(page: Page, values: Record<string, string | number> = {}): string {
  const query = new URLSearchParams(Object.entries(values).filter(([, value]) => value !== "").map(([name, value]) => [name, String(value)]));
  return `#/${page === "front" ? "" : page}${query.size ? `?${query}` : ""}`;
}

function readRoute(): Route {
  const [, name = "", query = ""] = /^#\/([a-z-]*)\??(.*)$/.exec(location.hash) ?? [];
  const values = new URLSearchParams(query);
  const get = (value: string): string => values.get(value) ?? "";
  return { page: PAGES.find((page) => page === name) ?? "front", get, time: (value) => (/^-?\d{1,14}$/.test(get(value)) ? get(value) : "") };
}

takeLink();
const route = new Shared(readRoute());
let previous: { page: Page; hash: string } | undefined;
/** Where the reader was before this page. */
export const previousRoute = (): typeof previous => previous;
window.addEventListener("hashchange", ({ oldURL }) => {
  previous = { page: route.get().page, hash: new URL(oldURL).hash };
  takeLink();
  route.set(readRoute());
});
export const useRoute = (): Route => route.use();
/** Another view of the same page, without a step in the browser's history. */
export function replaceRoute(page: Page, values: Record<string, string | number>): void {
  history.replaceState(null, "", linkTo(page, values));
  route.set(readRoute());
}

/** An answer of the worker that goes with what the component shows now. */
export function useAnswer<T>(ask: (signal: AbortSignal) => Promise<T>, keys: readonly unknown[]): { value?: T; trouble?: Trouble } {
  const [state, setState] = useState<{ key: symbol; value?: T; trouble?: Trouble }>();
  const key = useMemo(() => Symbol(), keys);
  useEffect(() => {
    const stop = new AbortController();
    ask(stop.signal).then(
      (value) => stop.signal.aborted || setState({ key, value }),
      (error: unknown) => stop.signal.aborted || setState({ key, trouble: troubleOf(error) }),
    );
    return () => stop.abort();
  }, [key]);
  return state?.key === key ? state : {};
}
