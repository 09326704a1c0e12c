import { Failed, HoldfastError, LimitSpent, NotFound, Refused, Unavailable } from "holdfast";

import { html } from "./html.js";
import { page } from "./layout.js";
import { HttpError, type Reply, type Request } from "./server.js";

function wait(seconds: number | undefined): string {
  if (seconds === undefined) return "in a moment";
  return seconds < 90 ? `in ${Math.max(seconds, 1)} seconds` : seconds < 5400 ? `in ${Math.ceil(seconds / 60)} minutes` : "in some hours";
}

/** What went wrong, for the person who looks at the page; the whole of it goes to the log, which has no values of theirs. */
export function troublePage(error: unknown, request: Request, brand?: string): Reply {
  let [status, title, text, after] = [500, "That did not work", "The fault is ours. Try again in a moment.", undefined as number | undefined];
  if (error instanceof HttpError) {
    [status, title, text] = [error.status, error.status === 404 ? "Not found" : "That did not work", error.message];
  } else if (error instanceof LimitSpent) {
    [status, title, text, after] = [429, "Too much at once", `This is not possible just now. Try again ${wait(error.retryAfter)}.`, error.retryAfter];
  } else if (error instanceof NotFound && error.code === "ticket.unknown") {
    [status, title, text] = [404, "Not found", "There is no such ticket."];
  } else if (error instanceof HoldfastError && error.code === "vault.reference.unknown") {
    [status, title, text] = [404, "Not found", "This person has deleted their account."];
  } else if (error instanceof HoldfastError && error.code === "vault.parent.unknown") {
    [status, title, text] = [404, "Not found", "There is no such post."];
  } else if (error instanceof HoldfastError && error.code === "page.cursor") {
    [status, title, text] = [404, "Not found", "This link to a further page is not valid any more."];
  } else if (error instanceof HoldfastError && error.code === "session.off") {
    [status, title, text] = [503, "My data is not available", "The trustee has not turned this page on."];
  } else if (error instanceof Refused) {
    [status, title, text] = [403, "This is not allowed now", `The trustee's server says: ${error.detail}.`];
  } else if (error instanceof Unavailable && error.code === "witness.away") {
    [status, title, text] = [503, "The witnesses are away", "Nothing crosses the border before they have seen it. Try again in a moment."];
    after = error.retryAfter;
  } else if (error instanceof Unavailable || error instanceof Failed) {
    [status, title, text] = [503, "We cannot reach your data", "The place where it is kept does not answer just now. Nothing is lost. Try again in a moment."];
    after = error.retryAfter ?? 10;
  }
  if (!(error instanceof HttpError)) console.error(error instanceof HoldfastError ? `${error.name} ${error.message}` : error);
  const headers: Record<string, string> = after === undefined ? {} : { "Retry-After": String(after) };
  if (request.byScript) return { status, headers: { ...headers, "Content-Type": "text/plain; charset=utf-8" }, body: text };
  const way = status === 404 ? html`<a class="button" href="/">To the start</a>` : html`<a class="button" href="">Try again</a>`;
  return page({ title, ...(brand && { brand }), body: html`<main><h1>${title}</h1><p>${text}</p><p class="actions">${way}</p></main>` }, status, headers);
}
