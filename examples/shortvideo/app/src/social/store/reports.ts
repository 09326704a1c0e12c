import { randomUUID } from "node:crypto";

import { hf } from "../../client.js";
import { type Member, membersById } from "./members.js";
import { PAGE_SIZE, type Page } from "./paging.js";
import { type Post, removePost } from "./posts.js";
import { unlessAbsent, unlessPresent } from "./repeats.js";

export const REASONS: Record<string, string> = { harassment: "Harassment", spam: "Spam", illegal: "Illegal content" };

export type Status = "open" | "upheld";

export interface Report {
  id: string;
  post: string;
  /** The author's user name and the caption at the time of the report. */
  handle: string;
  caption: string;
  reason: string;
  at: string;
  /** Undefined for a person who is erased or restricted. */
  reporter: Member | undefined;
  accused: Member | undefined;
  /** Set once the reporter or the author is erased. */
  heldUntil: string | undefined;
}

/** The unique index `once` admits one report for each reporter and post. */
export async function addReport(reporter: Member, { id, author, caption }: Post, reason: string): Promise<void> {
  const fields = { accused: author.subject, post: id, handle: author.handle, caption, reason, status: "open", at: new Date() };
  await unlessPresent(hf.append("reports", reporter.subject, randomUUID(), fields, { ifExists: true }));
}

/** Open reports come oldest first, and upheld ones newest first. */
export async function reportsWith(status: Status, cursor?: string): Promise<Page<Report>> {
  const order = status === "open" ? "oldest" : "newest";
  const { records, next } = await hf.query("moderation", "reports.queue", { status }, { order, limit: PAGE_SIZE, cursor });
  const members = await membersById(records.flatMap(({ subject, erasedSubject, data }) => [erasedSubject ? undefined : subject, data.accused]));
  const items = records.map(({ subject = "", heldUntil, data }) => {
    const { id = "", post = "", handle = "", caption = "", reason = "", at = "", accused = "" } = data;
    return { id, post, handle, caption, reason, at, heldUntil, reporter: members.get(subject), accused: members.get(accused) };
  });
  return { items, next };
}

/** `owner` is the reporter, or the legal hold that took the report over. Writes accept either id. */
async function openReport(id: string): Promise<{ owner: string; accused: string; post: string } | undefined> {
  const [found] = (await hf.query("moderation", "reports.by-id", { id })).records;
  if (found?.data.status !== "open") return undefined;
  return { owner: found.subject ?? "", accused: found.data.accused ?? "", post: found.data.post ?? "" };
}

/** The post goes first, so that a failure leaves the report in the queue. */
export async function upholdReport(id: string): Promise<void> {
  const report = await openReport(id);
  if (!report) return;
  await removePost(report.accused, report.post);
  await hf.correct("reports", report.owner, id, { status: "upheld" });
}

/** An unfounded report is no evidence, so it is not kept. */
export async function dismissReport(id: string): Promise<void> {
  const report = await openReport(id);
  if (report) await unlessAbsent(hf.remove("reports", report.owner, id));
}
