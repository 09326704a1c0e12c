import type { Limit } from "../../session/limits";
import type { LastSnapshots } from "../custody/snapshots";
import type { Finding } from "../findings/finding";
import { type Figure, sumOf } from "./metrics";

/** What `GET /v1/status` answers. */
export interface Status {
  "not-ready"?: string;
  agreement: string;
  version: number;
  log: { entries: number };
  limits?: Limit[];
  flows?: { flow: string; to: string; version: number; releases: number; bytes: number; contained: number; last: string }[];
  "erasures-unfinished"?: number;
  "sweep-failed"?: string;
  clock: Record<string, string>;
  attention?: Finding[];
  "attention-partial"?: boolean;
  snapshots?: LastSnapshots[];
  witnesses?: { witness: string; "behind-since"?: string; problem?: string }[];
  servers?: { id: number | string; name: string; state: string }[];
  dropped?: { collection: string; "held-until": string }[];
  storage: Record<string, number>;
  certificates?: { "server-until": string; "authority-until": string };
}

export interface Problem {
  code: string;
  level: "bad" | "soon" | "note";
  /** In the server's words, and the code by which the catalogue may have its own. */
  detail?: string;
  reason?: string;
  command?: string;
  /** The witness or server that it is about. */
  name?: string;
  /** The time that the trustee confirms with a button. */
  confirm?: string;
}

const DAY = 86_400_000;
/** Those of packaging/prometheus/alerts.yaml. */
const DISK_BAD = 2e8,
  DISK_SOON = 2e9,
  DISK_DAYS = 14,
  SERVER_DAYS = 21,
  AUTHORITY_DAYS = 60;
const WITNESS_MS = 300_000;
const BACKUP_DAYS = 8;

/** An error's code stands in brackets behind its words. */
const reasonIn = (text = ""): { reason?: string } => {
  const code = /\[([a-z.-]+)\]$/.exec(text)?.[1];
  return code ? { reason: code } : {};
};

interface Seen {
  status: Status;
  /** What was counted since the page was opened. */
  recent?: Figure[];
  /** When the last was taken; 0 for never. */
  backup?: number | undefined;
  /** When the certificate of the address for browsers ends; "" where it has none. */
  consoleUntil: string;
  trustee?: string | undefined;
}

/** The problems of the server's machine, with the most severe first. What follows from the log is in `status.attention`. */
export function problemsOf({ status, recent = [], backup, consoleUntil, trustee = "TRUSTEE" }: Seen, now: number): Problem[] {
  const { storage, clock, certificates } = status;
  const out: Problem[] = [];
  const add = (is: boolean | undefined, problem: Problem): void => void (is && out.push(problem));
  const statistic = (name: string): number => storage[name] ?? 0;
  const left = (until: string | undefined): number => (until ? (Date.parse(until) - now) / DAY : Infinity);
  const doubt = Object.keys(clock).find((name) => name === "clock.unknown" || name === "clock.stepped" || name === "clock.absence");
  const today = new Date(now).toISOString().slice(0, 10);

  add(status["not-ready"] !== undefined, {
    code: "not-ready",
    level: "bad",
    detail: status["not-ready"]!,
    ...reasonIn(status["not-ready"]),
    command: "holdfast doctor",
  });
  add(statistic("files_lost") > 0, { code: "lost", level: "bad", command: "journalctl -u holdfast -p warning" });
  add(statistic("bytes_free") < DISK_BAD, { code: "disk", level: "bad" });
  add(doubt !== undefined, {
    code: "clock",
    level: "bad",
    detail: clock[doubt!]!,
    reason: doubt!,
    command: `holdfast clock confirm --as ${trustee}`,
    confirm: clock["machine"]!,
  });
  add(sumOf(recent, "holdfast_faults_total") > 0, { code: "faults", level: "bad", command: "journalctl -u holdfast -p err" });
  add(sumOf(recent, "holdfast_requests_total", ({ status: code }) => code === "503") > 0, {
    code: "refused",
    level: "bad",
    command: "journalctl -u holdfast -p err",
  });
  // The server's times are held against its own clock: the browser's may be off.
  const time = clock["time"] ? Date.parse(clock["time"]) : now;
  for (const { witness, problem, "behind-since": since } of status.witnesses ?? []) {
    const isBehind = since !== undefined && time - Date.parse(since) > WITNESS_MS;
    add(Boolean(problem) || isBehind, { code: "witness", level: "soon", name: witness, ...(problem && { detail: problem }) });
  }
  for (const { id, name, state } of status.servers ?? [])
    add(state === "away", { code: "server", level: "soon", name: `${name} (${id})`, command: "holdfast store servers" });
  add(status["sweep-failed"] !== undefined, { code: "sweep", level: "soon", detail: status["sweep-failed"]!, ...reasonIn(status["sweep-failed"]) });
  // A short-lived certificate is close to its end by design. The server knows whether its renewal is late.
  const isDue = (what: string): boolean =>
    (status.attention ?? []).some(({ kind, values }) => kind === "certificate.expiring" && values["what"] === what);
  add(isDue("server") && left(certificates?.["server-until"]) < SERVER_DAYS, {
    code: "certificate",
    level: "soon",
    command: "holdfast key certificate --server && systemctl reload holdfast",
  });
  add(isDue("console") && left(consoleUntil || undefined) < SERVER_DAYS, { code: "console", level: "soon", command: "systemctl reload holdfast" });
  add(left(certificates?.["authority-until"]) < AUTHORITY_DAYS, {
    code: "authority",
    level: "soon",
    command: "holdfast key authority && systemctl reload holdfast",
  });
  const isFilling = statistic("bytes_free") < DISK_SOON || (storage["disk_days_left"] ?? Infinity) < DISK_DAYS;
  add(isFilling && statistic("bytes_free") >= DISK_BAD, { code: "diskDays", level: "soon" });
  add(backup !== undefined && now - backup > BACKUP_DAYS * DAY, {
    code: "backup",
    level: "soon",
    command: `holdfast backup /backup/${today} --keys /keys-backup/${today} --as ${trustee}`,
  });
  add(statistic("files_put_back") > 0, { code: "back", level: "soon", command: "journalctl -u holdfast -p warning" });
  add(sumOf(recent, "holdfast_connections_evicted_total") > 0, { code: "crowded", level: "note" });
  add(sumOf(recent, "holdfast_handshakes_failed_total") > 10, { code: "handshakes", level: "note" });
  add(clock["clock.behind-log"] !== undefined, { code: "behind", level: "note", detail: clock["clock.behind-log"]!, reason: "clock.behind-log" });
  const levels = ["bad", "soon", "note"];
  return out.sort((a, b) => levels.indexOf(a.level) - levels.indexOf(b.level));
}
