import { getSession, type Session } from "./session/session";
import { linkTo, type Page } from "./state";

const open: Page[] = ["front", "border", "agreement", "evidence", "report"];

/** Each role's pages; the first is where it begins. */
const pages: Record<string, Page[]> = {
  trustee: ["border", "health", "evidence", "agreement", "proposals", "modules", "workloads", "report", "front"],
  overseer: ["border", "health", "evidence", "agreement", "proposals", "modules", "workloads", "report", "front"],
  operator: ["agreement", "proposals", "modules", "workloads", "border", "evidence", "report", "front"],
};

/** A person sees their own data alone, with a way to the open pages, and back. */
export function pagesOf(session: Session, shown?: Page): Page[] {
  if (shown === "my-data") return ["my-data"];
  if (session.phase !== "in" && session.phase !== "ended") return open;
  if (session.who.subject) return ["my-data", ...open];
  return session.who.roles.map((role) => pages[role]).find(Boolean) ?? open;
}

/** To the page that this caller sees first. */
export function goHome(): void {
  location.replace(linkTo(pagesOf(getSession())[0]!));
}
