// Connections to the server: direct, or through an HTTP proxy's tunnel (CONNECT, RFC 9110 section 9.3.6).
// The environment's variables mean what curl(1) and CURLOPT_NOPROXY(3) say. proxy.py of the Python client has the same rules.

import { request } from "node:http";
import { BlockList, type Socket, isIP } from "node:net";
import { unescape } from "node:querystring";

import { type HoldfastError, Misconfigured, Unavailable } from "./errors.js";

/** The first that is set counts. */
const VARIABLES = ["https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"];
const DEFAULT_PORT = 1080;
const LOOPBACK = ["localhost", "127.0.0.0/8", "::1", "::ffff:127.0.0.0/104"];

interface Proxy {
  /** Without credentials. */
  name: string;
  host: string;
  port: number;
  headers: Record<string, string>;
}

const unbracketed = (host: string) => host.replace(/^\[|\]$/g, "");

function proxyOf(given: string): Proxy | undefined {
  const text = given.includes("://") ? given : `http://${given}`;
  const url = URL.parse(text);
  if (!url) return undefined;
  // An @ after the host is part of a password with an unescaped / or #, and the "host" is then the user's name.
  if (url.protocol !== "http:" || url.port === "0" || (url.pathname + url.search + url.hash).includes("@")) return undefined;
  const port = Number(url.port || (/:0*80(?:[/?#][^@]*)?$/.test(text) ? 80 : DEFAULT_PORT)); // URL drops a port 80.
  const secret = Buffer.from(unescape(`${url.username}:${url.password}`)).toString("base64");
  const headers = url.username || url.password ? { "Proxy-Authorization": `Basic ${secret}` } : {};
  return { name: `http://${url.hostname}:${port}`, host: unbracketed(url.hostname), port, headers };
}

function isInNetwork(address: string, entry: string): boolean {
  const [, network = "", bits] = /^([^/]+)(?:\/(\d+))?$/.exec(entry) ?? [];
  const [family, most] = isIP(address) === 4 ? (["ipv4", 32] as const) : (["ipv6", 128] as const);
  if (isIP(network) !== isIP(address) || Number(bits ?? most) > most) return false;
  const list = new BlockList();
  list.addSubnet(network, Number(bits ?? most), family);
  return list.check(address, family);
}

/** True if this host is loopback or listed in `noProxy`. An IPv6 address has no brackets here. */
export function isExempt(host: string, noProxy: string): boolean {
  if (noProxy === "*") return true;
  const entries = [...LOOPBACK, ...(noProxy.toLowerCase().match(/[^\s,]+/g) ?? [])];
  if (isIP(host)) return entries.some((entry) => isInNetwork(host, entry));
  const name = `.${host.toLowerCase().replace(/\.$/, "")}`;
  return entries.some((entry) => name.endsWith(`.${entry.replace(/^\.|\.$/g, "")}`));
}

class TunnelRefused extends Error {
  constructor(readonly status: number) {
    super(`status ${status}`);
  }
}

function openTunnel({ host, port, headers }: Proxy, target: string, signal: AbortSignal): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const sent = request({ host, port, method: "CONNECT", path: target, headers: { Host: target, Connection: "keep-alive", ...headers }, agent: false, signal });
    sent.on("error", (error) => reject(signal.aborted ? signal.reason : error));
    sent.on("connect", ({ statusCode = 0 }, socket) => {
      if (statusCode >= 200 && statusCode < 300) return resolve(socket);
      socket.destroy();
      reject(new TunnelRefused(statusCode));
    });
    sent.end();
  });
}

const reasonOf = (error: unknown) => (error as NodeJS.ErrnoException).code ?? (error as Error).message;

function noTunnel(detail: string, cause: unknown): HoldfastError {
  const isFinal = cause instanceof TunnelRefused && cause.status < 500 && ![408, 429].includes(cause.status);
  return isFinal ? new Misconfigured({ status: 0, code: "client.proxy", detail }) : new Unavailable({ status: 0, code: "client.refused", detail });
}

/** How one client reaches its server. The environment is read once. */
export class Route {
  /** What an error adds about the proxy of the newest connection; empty if there was none. */
  note = "";
  /** Undefined: the proxy was an option. */
  readonly #variable: string | undefined;
  readonly #proxy: Proxy | undefined;
  readonly #noProxy: string;

  constructor(proxy: string | URL | null | undefined, environment: NodeJS.ProcessEnv = process.env) {
    this.#variable = proxy === undefined ? VARIABLES.find((name) => environment[name]) : undefined;
    const given = this.#variable ? environment[this.#variable] : proxy && proxy !== "none" ? String(proxy) : "";
    this.#proxy = given ? proxyOf(given.trim()) : undefined;
    if (given && !this.#proxy && !this.#variable) {
      // The URL may hold a password, so it is not repeated.
      const detail = "`proxy` must be a URL such as http://proxy.example:3128, or null; percent-encode its password";
      throw new Misconfigured({ status: 0, code: "client.proxy", detail });
    }
    this.#noProxy = environment.no_proxy || environment.NO_PROXY || "";
  }

  /** `secure` makes a TLS connection to the server: in a tunnel if it gets one, else directly. */
  async connect(server: URL, timeoutMs: number, secure: (tunnel?: Socket) => Promise<Socket>): Promise<Socket> {
    const host = unbracketed(server.hostname);
    if (!(this.#proxy || this.#variable) || isExempt(host, this.#noProxy)) {
      this.note = "";
      return secure();
    }
    const advice = `list ${host} in NO_PROXY to connect directly`;
    if (!this.#proxy) {
      this.note = ` The proxy in ${this.#variable} was not used, because it is not an http:// URL: correct it, or ${advice}.`;
      return secure();
    }
    const { name } = this.#proxy;
    const target = `${server.hostname}:${server.port || 443}`;
    this.note = ` The proxy ${name} was used: ${advice}.`;
    const late = new AbortController();
    let tunnel: Socket | undefined;
    const timer = setTimeout(() => {
      late.abort(new Error("timed out"));
      tunnel?.destroy(late.signal.reason as Error);
    }, timeoutMs);
    try {
      tunnel = await openTunnel(this.#proxy, target, late.signal);
      return await secure(tunnel);
    } catch (error) {
      tunnel?.destroy();
      const setting = this.#variable ?? "`proxy`";
      throw tunnel ? error : noTunnel(`the proxy ${name} did not open a tunnel to ${target} (${reasonOf(error)}): correct ${setting}, or ${advice}`, error);
    } finally {
      clearTimeout(timer);
    }
  }
}
