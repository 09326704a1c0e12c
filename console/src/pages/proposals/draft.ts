import type { Analysis } from "../../agreement/analysis";
import { tab } from "../../parts/tab";
import { callJson } from "../../session/session";
import { placeOf, refineLine } from "./places";

/** What `POST /v1/drafts/check` answers. */
export interface Change {
  kind: string;
  text: string;
  path: string;
  line: number;
  /** In the agreement that it is compared with; 0 when it is only in the new one. */
  old_line?: number;
}
/** What a version makes of the values held in one field; told once all have signed who must. */
export interface Converted {
  /** "profile.birthdate" */
  field: string;
  held: number;
  removed: number;
  unfit: number;
}
/** One effect of a version on the data that is held; counted at the same time. */
export interface Consequence {
  kind: "expired" | "orphaned" | "removed" | "snapshots" | "outdated" | "replaced" | "hidden" | "tokens" | "unfindable" | "shared" | "truncated";
  /** A collection, a workload, or a field: "profile.email". */
  name: string;
  count: number;
  held: number;
  destroys: boolean;
}
export interface Checked {
  ok: boolean;
  /** `isOwn`: found by the page, in the reader's language. */
  findings: { code: string; line: number; column: number; detail: string; isOwn?: boolean }[];
  changes?: Change[];
  notes?: string[];
  analysis?: Analysis;
  /** The consequences of the whole version, as lines in English. */
  preview?: Record<"stored" | "recipients" | "abroad" | "destroyed" | "waivers", string[]>;
  converted?: Converted[];
  consequences?: Consequence[];
}

export async function checkDraft(text: string): Promise<Checked> {
  const checked = await callJson<Checked>("v1/drafts/check", { method: "POST", body: text });
  const lineOf = (change: Change): number => (change.line ? refineLine(text, change.text, change.line) : change.old_line ? 0 : placeOf(text, change.text));
  return { ...checked, ...(checked.changes && { changes: checked.changes.map((change) => ({ ...change, line: lineOf(change) })) }) };
}

/** The others bind more, or give less. */
const OPENING = ["opens", "widens", "counts", "loosens", "signs", "alters", "destroys"];
export const isOpening = ({ kind }: Change): boolean => OPENING.includes(kind);

/** What somebody types outlives the session. */
export const keptDraft = { get: (): string => tab.get("draft"), set: (text: string): void => tab.set("draft", text) };
