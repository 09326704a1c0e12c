/** What the server refused, or could not do. The codes are those of docs/reference/errors.md. */
export class Refusal extends Error {
  constructor(
    readonly code: string,
    readonly detail = "",
    readonly status = 0,
    readonly where = "",
    /** From Retry-After, in seconds; 0 if the response has none. */
    readonly retryAfter = 0,
  ) {
    super(detail || code);
  }
}

export const UNREACHABLE = "unreachable";
/** The answer of a server that has no session for this browser, or has it no more. */
export const ENDED = "session.none";

export interface Send {
  method?: "GET" | "POST" | "PUT" | "DELETE";
  /** An object goes as JSON, a text as it is. */
  body?: object | string;
  headers?: Record<string, string>;
  /** If the session has ended, the request waits for its owner to sign in again. */
  resumes?: boolean;
}

/** A request ends after this much silence. A large response may take longer, as long as it keeps arriving. Checking and adopting a version read all records first, and an export all of one person. */
const silenceMs = (path: string): number => (["v1/drafts/check", "v1/agreement"].includes(path) ? 3_600_000 : path.endsWith("/export") ? 300_000 : 30_000);
const base = new URL("./", document.baseURI);

/** Asks the server that this page came from. The header tells it that no other site's page asks. */
export async function send(path: string, { method = "GET", body, headers }: Send = {}): Promise<Response> {
  const type = typeof body === "string" ? "text/plain" : "application/json";
  if (!base.protocol.startsWith("http")) throw new Refusal(UNREACHABLE); // a page that somebody keeps has no server
  const stop = new AbortController();
  let answer: Response, timer = 0;
  const wait = (): void => { clearTimeout(timer); timer = window.setTimeout(() => stop.abort(), silenceMs(path)); };
  try {
    wait();
    answer = await fetch(new URL(path.replace(/^\//, ""), base), {
      method, cache: "no-store", signal: stop.signal,
      headers: { ...headers, "Holdfast-Console": "1", ...(body !== undefined && { "Content-Type": type }) },
      ...(body !== undefined && { body: typeof body === "string" ? body : JSON.stringify(body) }),
    });
    const whole = await new Response(answer.body?.pipeThrough(new TransformStream({ transform: (piece, out) => { wait(); out.enqueue(piece); } }))).arrayBuffer();
    answer = new Response(whole.byteLength ? whole : null, answer);
  } catch {
    throw new Refusal(UNREACHABLE);
  } finally {
    clearTimeout(timer);
  }
  if (answer.ok) return answer;
  const problem = (await answer.json().catch(() => ({}))) as Partial<Record<"code" | "detail" | "where", string>>;
  throw new Refusal(problem.code ?? (answer.status >= 502 ? UNREACHABLE : `status.${answer.status}`), problem.detail, answer.status, problem.where, Number(answer.headers.get("Retry-After")) || 0);
}
