import { readFile } from "node:fs/promises";
import { type IncomingHttpHeaders, type IncomingMessage, type ServerResponse, createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Readable, pipeline } from "node:stream";

import { Markup } from "./html.js";

export interface Request {
  query: URLSearchParams;
  /** What a form sent. */
  form: URLSearchParams;
  /** The bytes of a PUT, still unread. */
  body: AsyncIterable<Uint8Array>;
  headers: IncomingHttpHeaders;
  cookies: Map<string, string>;
  /** The first language that the browser asks for, as "de". */
  language: string;
  /** Whether a script of ours asks, which wants no page. */
  byScript: boolean;
}

export interface Reply {
  status?: number;
  headers?: Record<string, string>;
  body?: Markup | string | Readable;
}

/** By method and path, as "GET /login". */
export type Routes = Record<string, (request: Request) => Promise<Reply> | Reply>;

export interface Site {
  routes: Routes;
  /** The page for an error that a route threw, and for a page that is not there. */
  failed: (error: unknown, request: Request) => Reply;
  port: number;
  /** Under which address people see the site. Where it begins with https:, cookies are sent over TLS alone. */
  origin?: string | undefined;
  /** The one other origin from which pages may load pictures and videos, and to which they may upload. */
  filesOrigin?: string | undefined;
}

/** An error with a status of HTTP, and a text for people. */
export class HttpError extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

const FORM_BYTES = 16_384;
const TYPES: Record<string, string> = { css: "text/css", js: "text/javascript", svg: "image/svg+xml" };
/** Node's default of five minutes is too short for a video on a slow line. */
const REQUEST_TIMEOUT_MS = 3_600_000;
const SECURITY = {
  "X-Content-Type-Options": "nosniff",
  "Referrer-Policy": "same-origin",
  "Cross-Origin-Opener-Policy": "same-origin",
};

function contentSecurityPolicy(filesOrigin: string | undefined): string {
  const sources = filesOrigin ? `'self' ${filesOrigin}` : "'self'";
  // hls.js feeds the player through a blob: URL.
  const files = `img-src ${sources}; media-src ${sources}${filesOrigin ? " blob:" : ""}; connect-src ${sources}`;
  return `default-src 'none'; script-src 'self'; style-src 'self'; ${files}; form-action 'self'; base-uri 'none'; frame-ancestors 'none'`;
}

export function json(value: unknown): Reply {
  return { body: JSON.stringify(value), headers: { "Content-Type": "application/json" } };
}

export function redirect(to: string, headers: Record<string, string> = {}): Reply {
  return { status: 303, headers: { Location: to, ...headers } };
}

async function formOf(message: IncomingMessage): Promise<URLSearchParams> {
  const pieces: Buffer[] = [];
  let bytes = 0;
  for await (const piece of message as AsyncIterable<Buffer>) {
    bytes += piece.length;
    if (bytes > FORM_BYTES) throw new HttpError(413, "That is more than this form takes.");
    pieces.push(piece);
  }
  return new URLSearchParams(Buffer.concat(pieces).toString());
}

/** A form of another site may not act for somebody who is logged in here. Browsers say where a POST comes from. */
function comesFrom(message: IncomingMessage, origin: string): boolean {
  const site = message.headers["sec-fetch-site"];
  return message.headers.origin === origin && (site === undefined || site === "same-origin");
}

async function fileReply(path: string): Promise<Reply & { file?: Buffer }> {
  const name = /^\/([a-z]+\.(css|js|svg))$/.exec(path);
  if (!name) throw new HttpError(404, "There is no such page.");
  try {
    const file = await readFile(new URL(`./public/${name[1]}`, import.meta.url));
    return { file, headers: { "Content-Type": `${TYPES[name[2] ?? ""]}; charset=utf-8`, "Cache-Control": "no-cache" } };
  } catch {
    throw new HttpError(404, "There is no such page.");
  }
}

function send(response: ServerResponse, reply: Reply & { file?: Buffer }): void {
  const page = reply.body instanceof Markup;
  const type = page ? { "Content-Type": "text/html; charset=utf-8" } : {};
  // Pages have people's data on them: neither a proxy nor the browser keeps them.
  response.writeHead(reply.status ?? 200, { ...SECURITY, "Cache-Control": "no-store", ...type, ...reply.headers });
  if (!(reply.body instanceof Readable)) {
    response.end(reply.file ?? (reply.body instanceof Markup ? reply.body.text : reply.body));
  } else if (response.req.method === "HEAD") {
    reply.body.destroy();
    response.end();
  } else {
    // Players drop connections when they seek, and an erasure cuts the source. Either way, both streams are closed.
    pipeline(reply.body, response, () => undefined);
  }
}

/** Serves a site on this machine, until the process is told to end; prints its address when it is there. */
export function serve(site: Site): void {
  let origin = site.origin === undefined ? "" : new URL(site.origin).origin;

  async function answer(message: IncomingMessage, response: ServerResponse): Promise<void> {
    response.setHeader("Content-Security-Policy", contentSecurityPolicy(site.filesOrigin));
    if (!URL.canParse(message.url ?? "", "http://any")) return send(response, { status: 400 });
    const url = new URL(message.url ?? "", "http://any");
    const request: Request = {
      query: url.searchParams,
      form: new URLSearchParams(),
      body: message,
      headers: message.headers,
      cookies: new Map((message.headers.cookie ?? "").split("; ").map((pair) => [pair.split("=", 1)[0] ?? "", pair.slice(pair.indexOf("=") + 1)])),
      language: (message.headers["accept-language"] ?? "en").slice(0, 2).toLowerCase(),
      byScript: message.headers["x-requested-by"] === "script",
    };
    try {
      const reading = message.method === "GET" || message.method === "HEAD";
      // Another name that leads here, such as a stranger's, is no name of this site.
      if (message.headers.host !== new URL(origin).host) {
        if (!reading) throw new HttpError(403, "This form was sent to another address than this site's.");
        return send(response, redirect(origin + url.pathname + url.search));
      }
      if (!reading) {
        if (!comesFrom(message, origin)) throw new HttpError(403, "This form was not sent from a page of this site. Open the page anew and try again.");
        if (message.method !== "PUT") request.form = await formOf(message);
      }
      const route = site.routes[`${reading ? "GET" : message.method} ${url.pathname}`];
      // "Try again" after a form that has no page of its own.
      if (!route && reading && site.routes[`POST ${url.pathname}`]) return send(response, redirect("/"));
      send(response, route ? await route(request) : await fileReply(url.pathname));
    } catch (error) {
      if (response.headersSent) response.destroy();
      else send(response, site.failed(error, request));
    }
  }

  const server = createServer({ requestTimeout: REQUEST_TIMEOUT_MS }, (message, response) => void answer(message, response));
  server.on("error", (error) => {
    console.error(`This site cannot be served: ${error.message}`);
    process.exit(1);
  });
  server.listen(site.port, "127.0.0.1", () => {
    origin ||= `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    console.log(origin);
  });
  const end = () => {
    server.close(() => process.exit(0));
    server.closeIdleConnections();
    setTimeout(() => server.closeAllConnections(), 2_000).unref();
  };
  process.once("SIGTERM", end).once("SIGINT", end);
}
