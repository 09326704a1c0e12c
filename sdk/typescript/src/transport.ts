import type { Socket } from "node:net";
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";

import { type Dispatcher, Pool, buildConnector } from "undici";

import type { Files, Identity } from "./credentials.js";
import { HoldfastError, Invalid, Misconfigured, Unauthenticated, Unavailable, errorOf, noAnswer } from "./errors.js";
import type { Route } from "./proxy.js";

/** For one call. */
export interface CallOptions {
  /** Ends the call, also while it waits to be tried again. */
  signal?: AbortSignal;
  /** Instead of the client's. */
  timeoutMs?: number;
  /** Instead of the client's. */
  retryForMs?: number;
  /** W3C Trace Context of the caller, which the server goes on with. */
  traceparent?: string;
  /** The number of the ticket, for flows that give by request alone. */
  ticket?: number;
}

export interface Call {
  method: string;
  path: string;
  headers?: Record<string, string>;
  /** A function makes the body anew for each try, which ends with `over`; a stream that cannot be made anew is sent once. */
  body?: string | ((over: AbortSignal) => AsyncIterable<string | Uint8Array>);
  once?: boolean;
  /** For how long the server may hold back its answer on purpose; the timeout begins after that. */
  heldMs?: number;
  /** Is an answer that broke off still of use? */
  partly?: boolean;
  /** True if the body of a release is passed on as it comes. */
  streamed?: boolean;
  /** Told why, each time before it is sent again. */
  onRetry?: (error: HoldfastError) => void;
}

export interface Answer {
  status: number;
  /** By their names in small letters. */
  headers: Record<string, string | undefined>;
  body: Buffer;
  /** Takes the place of `body` in the response to a `streamed` call, if that is a release. */
  stream?: Readable;
}

export type StreamedAnswer = Required<Answer>;

/** Waits between tries: 50 ms, then twice as long each time up to this, half of it by chance so that clients spread. */
const LONGEST_PAUSE_MS = 5_000;
/** A stream may stand still for so long, while its rows are made or stored. */
const STREAM_IDLE_MS = 300_000;
/** So much of a download is read ahead of its reader. */
const STREAM_BUFFER_BYTES = 256 * 1024;
/** Node takes a longer time, such as Infinity, for 1 ms. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;
const CONNECTIONS = 100;
/** The server closes a connection that was idle for a minute. */
const IDLE_MS = 50_000;
/** How often the certificate's files are looked at. */
const RENEWAL_MS = 1_000;

/** An error of the caller's own rows, which is thrown on as it came. */
class SourceFailed extends Error {
  constructor(readonly error: unknown) {
    super();
  }
}

function streamOf(source: AsyncIterable<string | Uint8Array>): Readable {
  async function* watched() {
    try {
      yield* source;
    } catch (error) {
      throw new SourceFailed(error);
    }
  }
  // Of a call that has ended already, an error of its rows is nobody's.
  return Readable.from(watched(), { objectMode: false }).on("error", () => undefined);
}

function unavailable(code: string, detail: string, cause?: unknown): Unavailable {
  return new Unavailable({ status: 0, code: `client.${code}`, detail }, { cause });
}

/** What Node says of a connection that failed, in words that help. `note`: about the proxy. */
function connectionError(error: NodeJS.ErrnoException & { reason?: string }, server: URL, hasAuthority: boolean, note: string): HoldfastError {
  if (error instanceof HoldfastError) return error;
  const code = error.code ?? "";
  if (/ALERT/.test(code)) {
    const detail = `the server rejected this certificate (${error.reason ?? code}): ask the trustee for a new one${note && `.${note}`}`;
    return new Unauthenticated({ status: 0, code: "client.certificate", detail }, { cause: error });
  }
  if (/CERT|ISSUER|SELF_SIGNED|ALTNAME/.test(code)) {
    const detail = hasAuthority
      ? `the certificate of ${server.origin} cannot be verified with \`ca\` (${error.message}): check the address, and that \`ca\` is the trustee's current ca.crt${note && `.${note}`}`
      : `the certificate of ${server.origin} cannot be verified (${error.message}): set \`ca\` to the ca.crt that its trustee issued${note && `.${note}`}`;
    return new Misconfigured({ status: 0, code: "client.authority", detail }, { cause: error });
  }
  if (code === "UND_ERR_INVALID_ARG") {
    return new Invalid({ status: 0, code: "client.header", detail: `the request cannot be sent: ${error.message}` }, { cause: error });
  }
  // Nobody took the connection: the request was certainly not carried out.
  const kind = code === "ECONNREFUSED" ? "refused" : "connection";
  return unavailable(kind, `no response from ${server.origin} (${code || error.message}): check that the server is running at this address${note && `.${note}`}`, error);
}

function headersOf(call: Call, options: CallOptions): Record<string, string> {
  return {
    ...call.headers,
    ...(options.traceparent ? { traceparent: options.traceparent } : {}),
    ...(options.ticket === undefined || options.ticket === null ? {} : { "Holdfast-Ticket": String(options.ticket) }),
  };
}

function errorIn(answer: Answer): HoldfastError {
  const after = Number(answer.headers["retry-after"]);
  const common = {
    status: answer.status,
    traceparent: answer.headers.traceparent,
    retryAfter: Number.isInteger(after) && after >= 0 && answer.headers["retry-after"] ? after : undefined,
  };
  try {
    const problem = JSON.parse(answer.body.toString()) as { code?: unknown; detail?: unknown; where?: unknown };
    if (typeof problem.code === "string") {
      const where = typeof problem.where === "string" ? problem.where : undefined;
      return errorOf({ ...common, code: problem.code, detail: String(problem.detail), where });
    }
  } catch {
    // No problem document: told below.
  }
  return errorOf({ ...common, code: "client.answer", detail: `a proxy or another server responded with status ${answer.status}` });
}

/** How long to wait before this is tried again; undefined: trying again is of no use. */
function pauseMs(error: unknown, tries: number): number | undefined {
  const backoff = Math.min(50 * 2 ** tries, LONGEST_PAUSE_MS) * (0.5 + Math.random() / 2);
  if (error instanceof Unavailable) {
    // Without Retry-After the trustee has something to mend first. What came from before Holdfast, or not at all, passes.
    if (error.status === 503 && error.retryAfter === undefined && error.code !== "client.answer") return undefined;
    return Math.max(backoff, (error.retryAfter ?? 0) * 1000);
  }
  const { status, code, retryAfter } = error as HoldfastError;
  if (status === 429 && retryAfter !== undefined) return retryAfter * 1000 + backoff;
  // An agreement came into force while the request was under way.
  return code === "agreement.version.stale" ? backoff : undefined;
}

/** Waits, unless the signal ends it: then it throws the signal's reason. */
export async function rest(milliseconds: number, signal: AbortSignal | undefined): Promise<void> {
  await sleep(milliseconds, undefined, signal && { signal }).catch(() => signal?.throwIfAborted());
}

/** Connections that are kept and shared, and requests that are sent again where that is safe. */
export class Transport {
  readonly #files: Files;
  readonly #route: Route;
  readonly #timeoutMs: number;
  readonly #retryForMs: number;
  #identity: Identity;
  /** Made when it is needed. */
  #pool: Pool | undefined;
  #lookedAt = Date.now();

  constructor(files: Files, route: Route, timeoutMs: number, retryForMs: number) {
    this.#files = files;
    this.#route = route;
    this.#timeoutMs = timeoutMs;
    this.#retryForMs = retryForMs;
    this.#identity = files.changed() as Identity; // The first time it is always new.
  }

  /** Lets what is under way end, and then its connections. */
  async close(): Promise<void> {
    const old = this.#pool;
    this.#pool = undefined;
    await old?.close();
  }

  /**
   * Answers what came with a status below 400. Every call that is not `once` is safe to repeat: deposits bear an idempotency
   * key, and the others read or say the same again.
   */
  async send(call: Call, options: CallOptions = {}): Promise<Answer> {
    const end = Date.now() + (options.retryForMs ?? this.#retryForMs);
    let renewed = false;
    for (let tries = 0; ; ++tries) {
      options.signal?.throwIfAborted();
      if (Date.now() - this.#lookedAt > RENEWAL_MS) this.#renew();
      const server = this.#files.server?.href;
      try {
        const answer = await this.#sendOnce(call, options);
        if (answer.stream) return answer;
        if (answer.status >= 400) throw errorIn(answer);
        if (answer.status >= 300 || /html/i.test(answer.headers["content-type"] ?? "")) throw noAnswer(answer.status);
        return answer;
      } catch (error) {
        if (error instanceof SourceFailed) throw error.error;
        if (!(error instanceof HoldfastError)) throw error;
        if (["handover.moved", "client.authority"].includes(error.code) && (await this.#hasLeft(server, error)) && !call.once) {
          call.onRetry?.(error);
          continue;
        }
        if (call.once && error.code !== "client.refused") throw error; // Nothing was read of it before there was a connection.
        if (error instanceof Unauthenticated && !renewed && this.#renew()) {
          renewed = true;
          continue;
        }
        const pause = pauseMs(error, tries);
        if (pause === undefined || Date.now() + pause > end) throw error;
        await rest(pause, options.signal);
        call.onRetry?.(error);
        if (this.#files.lookForServer()) this.close().catch(() => undefined);
      }
    }
  }

  /** Returns when the headers have come. It retries as `send` does until then, and never afterwards. */
  async open(call: Call, options?: CallOptions): Promise<StreamedAnswer> {
    const { stream, ...answer } = await this.send({ ...call, streamed: true }, options);
    if (stream === undefined) throw noAnswer(answer.status);
    return { ...answer, stream };
  }

  #connect(server: URL): Pool {
    const open = buildConnector({ ...this.#identity, minVersion: "TLSv1.3", allowH2: false });
    const secure = (options: buildConnector.Options, tunnel?: Socket) =>
      new Promise<Socket>((resolve, reject) => {
        open({ ...options, ...(tunnel && { httpSocket: tunnel }) }, (error, socket) => {
          if (error) return reject(error);
          // In TLS 1.3 a server refuses a certificate after the handshake. Its reason comes before the connection's end, and would be lost by that.
          resolve(socket.once("error", (reason: Error) => socket.destroy(reason)));
        });
      });
    return new Pool(server.origin, {
      // The server speaks HTTP/1.1. While HTTP/2 is possible, undici holds all requests back until one connection is open.
      allowH2: false,
      connections: CONNECTIONS,
      keepAliveTimeout: IDLE_MS,
      connect: (options, callback) =>
        void this.#route.connect(server, Math.min(this.#timeoutMs, LONGEST_TIMER_MS), (tunnel) => secure(options, tunnel)).then(
          (socket) => callback(null, socket),
          (error: Error) => callback(error, null),
        ),
    });
  }

  /** True if the profile has followed a handover since a call went to `server`. */
  async #hasLeft(server: string | undefined, error: HoldfastError): Promise<boolean> {
    if (error.code === "handover.moved") await this.#files.followHandover();
    if (this.#files.lookForServer()) this.close().catch(() => undefined);
    this.#renew();
    return this.#files.server?.href !== server;
  }

  /** Takes up a renewed certificate. */
  #renew(): boolean {
    this.#lookedAt = Date.now();
    let identity;
    try {
      identity = this.#files.changed();
    } catch {
      return false; // Half written: what was read before still counts.
    }
    if (identity === undefined) return false;
    this.#identity = identity;
    this.close().catch(() => undefined); // Whoever waits for an answer is told by that call.
    return true;
  }

  #sendOnce(call: Call, options: CallOptions): Promise<Answer> {
    const { server } = this.#files;
    if (server === undefined) throw unavailable("refused", "the server in `folder` is not running: start it, or set `server`");
    const pool = (this.#pool ??= this.#connect(server));
    const hasAuthority = this.#identity.ca !== undefined;
    const streams = typeof call.body === "function";
    const timeoutMs = Math.min((options.timeoutMs ?? this.#timeoutMs) + (call.heldMs ?? 0), LONGEST_TIMER_MS);
    const idleMs = streams ? Math.max(timeoutMs, STREAM_IDLE_MS) : 0; // 0: the timer below counts.
    return new Promise((resolve, reject) => {
      const { signal } = options;
      const answer: Answer = { status: 0, headers: {}, body: Buffer.alloc(0) };
      const pieces: Buffer[] = [];
      let request: Dispatcher.DispatchController | undefined;
      let ended: Error | undefined;
      let complete = false;
      // Only streams get one: aborting makes an exception, which takes half as long as a whole read.
      let over: AbortController | undefined;
      const settle = () => {
        over?.abort();
        clearTimeout(timer);
        signal?.removeEventListener("abort", cancel);
      };
      const fail = (error: Error) => {
        settle();
        answer.stream?.destroy(error);
        reject(error);
      };
      /** Also of a request that waits for a connection: it is not sent then. */
      const end = (error: Error) => {
        ended = error;
        request?.abort(error);
        fail(error);
      };
      const finish = () => {
        settle();
        complete = true;
        answer.stream?.push(null);
        answer.body = pieces.length === 1 ? (pieces[0] as Buffer) : Buffer.concat(pieces);
        resolve(answer);
      };
      const cancel = () => end(signal?.reason as Error);
      const route = this.#route;
      const late = () => end(unavailable("timeout", `no response within ${timeoutMs} ms: \`timeoutMs\` sets how long to wait${route.note && `.${route.note}`}`));
      const timer = streams ? undefined : setTimeout(late, timeoutMs);
      signal?.addEventListener("abort", cancel);
      pool.dispatch(
        {
          method: call.method,
          path: server.pathname.replace(/\/$/, "") + call.path,
          headers: headersOf(call, options),
          body: typeof call.body === "function" ? streamOf(call.body((over = new AbortController()).signal)) : (call.body ?? null),
          headersTimeout: idleMs,
          bodyTimeout: call.streamed ? timeoutMs : idleMs, // It does not count while the reader holds the stream back.
        },
        {
          onRequestStart(controller) {
            if (ended) controller.abort(ended);
            else request = controller;
          },
          onResponseStart(controller, status, headers) {
            answer.status = status;
            for (const [name, value] of Object.entries(headers)) answer.headers[name] = Array.isArray(value) ? value.at(-1) : value;
            if (call.streamed && status >= 200 && status < 300 && answer.headers["holdfast-receipt"] !== undefined) {
              clearTimeout(timer);
              const destroy = (error: Error | null, callback: (error: Error | null) => void) => {
                if (!complete && !ended) end(error ?? new Error("the download was closed"));
                callback(error);
              };
              // An error before the first read is thrown by that read.
              answer.stream = new Readable({ read: () => controller.resume(), destroy, highWaterMark: STREAM_BUFFER_BYTES }).on("error", () => undefined);
              resolve(answer);
            }
          },
          onResponseData(controller, piece) {
            if (!answer.stream) pieces.push(piece);
            else if (!answer.stream.push(piece)) controller.pause();
          },
          onResponseEnd: finish,
          onResponseError(_, error) {
            if (ended) return;
            if (call.partly && pieces.some((piece) => piece.includes("\n"))) finish();
            else fail(error instanceof SourceFailed ? error : connectionError(error, server, hasAuthority, route.note));
          },
        },
      );
    });
  }
}
