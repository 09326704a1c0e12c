import { getSession, may, type Session } from "./session/session";
import { linkTo, type Page, previousRoute } from "./state";

const open: Page[] = ["front", "border", "agreement", "evidence", "report"];

/** Each role's pages, after Findings. */
const pages: Record<string, Page[]> = {
  trustee: ["border", "health", "evidence", "agreement", "proposals", "modules", "workloads", "report", "front"],
  overseer: ["border", "health", "evidence", "agreement", "proposals", "modules", "workloads", "report", "front"],
  operator: ["agreement", "proposals", "modules", "workloads", "border", "evidence", "report", "front"],
};

/** A person sees their own data alone, with a way to the open pages, and back. */
export function pagesOf(session: Session, shown?: Page): Page[] {
  if (shown === "my-data") return ["my-data"];
  if (session.phase !== "in") return open;
  if (session.who.subject) return ["my-data", ...open];
  if (!may(session.who, "read")) return ["border", ...open.filter((page) => page !== "border")];
  return ["findings", ...(session.who.roles.map((role) => pages[role]).find(Boolean) ?? open)];
}

/** Goes to the caller's first page. A party that came by a link to a particular view, or to a page that needs a session, returns there. */
export function goHome(): void {
  const own = pagesOf(getSession()), from = previousRoute();
  const returns = from && own[0] === "findings" && own.includes(from.page) && (from.hash.includes("?") || !open.includes(from.page));
  location.replace(returns ? from.hash : linkTo(own[0]!));
}
