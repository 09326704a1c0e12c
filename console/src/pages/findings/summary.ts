import { type Finding, needsAttention } from "./finding";

export interface Known {
  /** Undefined until the server has sent a list. */
  findings: Finding[] | undefined;
  /** The latest request failed, or the list is old. */
  isStale: boolean;
  isPartial: boolean;
  /** The result of the browser's own checks of the log. */
  log: "pending" | "good" | "unread" | "bad";
  hasServerProblem: boolean;
}

export type Summary = "distrusted" | "loading" | "failed" | "stale" | "attention" | "server" | "unchecked" | "acknowledged" | "partial" | "well";

/** Chooses the page's one sentence. It is "well" only if every source is present, current and good. */
export function summarise({ findings, isStale, isPartial, log, hasServerProblem }: Known): Summary {
  if (log === "bad") return "distrusted";
  if (!findings) return isStale ? "failed" : "loading";
  if (isStale) return "stale";
  if (findings.some((one) => needsAttention(one) && !one.acknowledged)) return "attention";
  if (hasServerProblem) return "server";
  if (log !== "good") return log === "pending" ? "loading" : "unchecked";
  if (findings.some(needsAttention)) return "acknowledged";
  return isPartial ? "partial" : "well";
}
