/** What went wrong, as the server's problem document (RFC 9457) or this client tells it. */
export interface Problem {
  /** HTTP status; 0 where no answer came. */
  status: number;
  /** Stable, and meant for programs: docs/reference/errors.md lists the server's; this client's own begin with `client.`. */
  code: string;
  /** What is wrong and what to do about it, for people. */
  detail: string;
  /** The field, line or resource at fault. */
  where?: string | undefined;
  /** Names the request in the server's log (W3C Trace Context). Tell it to the trustee. */
  traceparent?: string | undefined;
  /** Seconds after which the server takes the request again. */
  retryAfter?: number | undefined;
}

/** Every error of this client is of this class. */
export class HoldfastError extends Error implements Problem {
  readonly status: number;
  readonly code: string;
  readonly detail: string;
  readonly where: string | undefined;
  readonly traceparent: string | undefined;
  readonly retryAfter: number | undefined;

  constructor(problem: Problem, options?: { cause?: unknown }) {
    super(`${problem.code}: ${problem.detail}${problem.where ? ` (${problem.where})` : ""}`, options);
    this.name = new.target.name;
    this.status = problem.status;
    this.code = problem.code;
    this.detail = problem.detail;
    this.where = problem.where;
    this.traceparent = problem.traceparent;
    this.retryAfter = problem.retryAfter;
  }
}

/** The client was not given what it needs: the server's address, a certificate. */
export class Misconfigured extends HoldfastError {}
/** The request is wrong, and will be next time. */
export class Invalid extends HoldfastError {}
/** The certificate is missing, has expired or names no caller. */
export class Unauthenticated extends HoldfastError {}
/** The agreement does not allow it. The refusal is in the evidence. */
export class Refused extends HoldfastError {}
/** Nothing is held on this subject, or there is no such entry. */
export class NotFound extends HoldfastError {}
/** Somebody was quicker, or an idempotency key was used for something else: read again, then decide. */
export class Conflict extends HoldfastError {}
/** A limit of the agreement is spent; `retryAfter` says when there is room. */
export class LimitSpent extends HoldfastError {}
/** The server, or something that it needs, is not there now. It was tried again for as long as `retryForMs` says. */
export class Unavailable extends HoldfastError {}
/** A fault of the server. Tell the trustee, with `traceparent`. */
export class Failed extends HoldfastError {}
/** A receipt does not prove what it should. */
export class Forged extends HoldfastError {}

/** The error of the class that goes with its status, or with its code where the status says too little. */
export function errorOf(problem: Problem): HoldfastError {
  if (problem.code === "request.path") {
    const detail = "the server has no such route: check that `server` has no extra path, and that the server is not older than this client";
    return new Misconfigured({ ...problem, detail });
  }
  if (problem.code === "choice.use.unknown") return new Invalid(problem);
  if (problem.code === "client.answer" && (problem.status === 404 || problem.status < 400)) {
    // It says nothing of what is held, or was done.
    return new Misconfigured({ ...problem, detail: `${problem.detail}: check that \`server\` is the address of Holdfast` });
  }
  switch (problem.status) {
    case 401:
      return new Unauthenticated(problem);
    case 403:
      return new Refused(problem);
    case 404:
      return new NotFound(problem);
    case 409:
    case 412:
      return new Conflict(problem);
    case 429:
      return new LimitSpent(problem);
    case 408:
    case 502:
    case 503:
    case 504:
      return new Unavailable(problem);
    default:
      return problem.status >= 500 ? new Failed(problem) : new Invalid(problem);
  }
}

/** Of an answer that Holdfast never gives, such as the page on which a proxy asks people to sign in. */
export function noAnswer(status: number): HoldfastError {
  return errorOf({ status, code: "client.answer", detail: `the response (status ${status}) is not from Holdfast, and may be from a proxy` });
}
