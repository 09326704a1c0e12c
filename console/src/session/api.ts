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
  signal?: AbortSignal;
}

const base = new URL("./", document.baseURI);

/** Asks the server that this page came from. The header tells it that no other site's page asks. */
export async function send(path: string, { method = "GET", body, headers, signal }: Send = {}): Promise<Response> {
  const type = typeof body === "string" ? "text/plain" : "application/json";
  if (!base.protocol.startsWith("http")) throw new Refusal(UNREACHABLE); // a page that somebody keeps has no server
  let answer: Response;
  try {
    answer = await fetch(new URL(path.replace(/^\//, ""), base), {
      method, cache: "no-store", signal: signal ?? null,
      headers: { ...headers, "Holdfast-Console": "1", ...(body !== undefined && { "Content-Type": type }) },
      ...(body !== undefined && { body: typeof body === "string" ? body : JSON.stringify(body) }),
    });
  } catch {
    throw new Refusal(UNREACHABLE);
  }
  if (answer.ok) return answer;
  const problem = (await answer.json().catch(() => ({}))) as Partial<Record<"code" | "detail" | "where", string>>;
  throw new Refusal(problem.code ?? `status.${answer.status}`, problem.detail, answer.status, problem.where, Number(answer.headers.get("Retry-After")) || 0);
}
