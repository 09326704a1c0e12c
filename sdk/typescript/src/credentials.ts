import { execFile } from "node:child_process";
import { X509Certificate, createPrivateKey } from "node:crypto";
import { existsSync, readFileSync, readdirSync, statSync } from "node:fs";
import { basename, isAbsolute, join } from "node:path";
import { fileURLToPath } from "node:url";

import { Misconfigured } from "./errors.js";

/** Who calls, and whom. What is left out is taken from the environment variable named. */
export interface Credentials {
  /** The server's URL. HOLDFAST_SERVER, or the server that `folder` names. */
  server?: string;
  /** Your certificate, as a file's path or URL, or its PEM text. HOLDFAST_CERT. */
  cert?: string | URL | Uint8Array;
  /** Its private key, likewise. HOLDFAST_KEY. */
  key?: string | URL | Uint8Array;
  /** The authority by which you know the server, likewise. HOLDFAST_CA. */
  ca?: string | URL | Uint8Array;
  /**
   * Instead of the three: a folder that has them, as `holdfast enrol` or `init` made it or the trustee handed it out. HOLDFAST_DIR, or the
   * profile in ~/.config/holdfast.
   */
  folder?: string | URL;
  /** Whose certificate in `folder`, where it has several: a file's name without `.crt`. HOLDFAST_PARTY. */
  party?: string;
}

/** PEM texts. */
export interface Identity {
  cert: string;
  key: string;
  ca: string | undefined;
}

function misconfigured(code: string, detail: string, where?: string, cause?: unknown): Misconfigured {
  return new Misconfigured({ status: 0, code: `client.${code}`, detail, where }, { cause });
}

const isPem = (given: string) => given.includes("-----BEGIN ");

/** Where certificate, key and authority are: paths, or PEM texts. */
interface Places {
  cert: string;
  key: string;
  ca: string | undefined;
}

/** A path or a PEM text, of what `new URL(name, import.meta.url)` or `readFileSync(name)` returns too. */
function placeOf(given: Credentials, option: "cert" | "key" | "ca" | "folder"): string | undefined {
  const place: unknown = given[option] ?? undefined;
  if (place === undefined || typeof place === "string") return place;
  if (place instanceof URL && place.protocol === "file:") return fileURLToPath(place);
  // Other bytes may be a key in DER, which no error may repeat as a path.
  const text = ArrayBuffer.isView(place) ? new TextDecoder().decode(place as Uint8Array) : "";
  if (isPem(text)) return text;
  throw misconfigured("file", `\`${option}\` must be a path or a file URL${option === "folder" ? "" : ", or PEM text"}`);
}

/** What `holdfast enrol` saved there. A server's directory has the trustee's profile, which must not be a backend's default. */
function profileIn(folder: string): { name: string; server: string } | undefined {
  const path = join(folder, "profile.json");
  if (existsSync(join(folder, "holdfast.yaml"))) return undefined;
  let text: string;
  try {
    text = new TextDecoder().decode(readFileSync(path));
  } catch (cause) {
    if (["ENOENT", "ENOTDIR"].includes((cause as NodeJS.ErrnoException).code ?? "")) return undefined;
    throw misconfigured("file", "this file cannot be read: run as the user who enrolled", path, cause);
  }
  if (!existsSync(join(folder, "clients"))) return undefined;
  try {
    const { name, server = "" } = JSON.parse(text) as Record<string, unknown>;
    if (typeof name === "string" && name && typeof server === "string") return { name, server };
  } catch {
    // Reported below.
  }
  throw misconfigured("folder", "this profile is damaged: expected a JSON object with the strings `name` and `server`", path);
}

/** The folder that was named. If no certificate was named either, the one that `holdfast enrol` uses by default, if it has a profile. */
function folderOf(given: Credentials, environment: NodeJS.ProcessEnv): string | undefined {
  const named = placeOf(given, "folder") ?? (environment.HOLDFAST_DIR || undefined);
  if (named !== undefined || given.cert || environment.HOLDFAST_CERT) return named;
  const { XDG_CONFIG_HOME: config = "", HOME: home } = environment;
  const folder = isAbsolute(config) ? join(config, "holdfast") : home && join(home, ".config", "holdfast");
  return folder && existsSync(join(folder, "profile.json")) ? folder : undefined;
}

function inFolder(folder: string, party: string | undefined): Places {
  if (!existsSync(folder)) {
    throw misconfigured("folder", "the folder does not exist: specify one that contains your certificate, its key and ca.crt", folder);
  }
  const profile = profileIn(folder);
  // A profile or a working directory of `holdfast init` keeps them apart; what a trustee hands out lies side by side.
  const clients = existsSync(join(folder, "clients")) ? join(folder, "clients") : folder;
  const ca = [join(folder, "tls", "ca.crt"), join(folder, "ca.crt")].find((file) => existsSync(file));
  const keyOf = (name: string) => [join(clients, `${name}.key`), join(clients, `${name}.tls.key`)].find((file) => existsSync(file));
  const names = readdirSync(clients)
    .filter((name) => name.endsWith(".crt"))
    .map((name) => basename(name, ".crt"))
    .filter((name) => keyOf(name) && (clients !== folder || (name !== "ca" && name !== "server")))
    .sort();
  const name = party ?? profile?.name ?? (names.length === 1 ? names[0] : undefined);
  const key = name !== undefined && names.includes(name) ? keyOf(name) : undefined;
  if (key === undefined) {
    const there = names.length ? `available: ${names.join(", ")}` : "expected a certificate NAME.crt with its key NAME.key";
    const detail =
      name === undefined && names.length
        ? "choose a certificate with `party` or HOLDFAST_PARTY"
        : `no certificate${name === undefined ? "" : ` for ${name}`} in this folder`;
    throw misconfigured("party", `${detail}; ${there}`, clients);
  }
  return { cert: join(clients, `${name}.crt`), key, ca };
}

function placesOf(given: Credentials, environment: NodeJS.ProcessEnv): Places {
  const alone = given.folder === undefined;
  const cert = placeOf(given, "cert") ?? (alone ? environment.HOLDFAST_CERT : undefined);
  const key = placeOf(given, "key") ?? (alone ? environment.HOLDFAST_KEY : undefined);
  const ca = placeOf(given, "ca") ?? (alone ? environment.HOLDFAST_CA : undefined);
  if (cert && key) return { cert, key, ca };
  if (cert || key) throw misconfigured("pair", "the certificate or its key is missing: set both `cert` and `key`");
  const folder = folderOf(given, environment);
  if (!folder) {
    throw misconfigured(
      "certificate",
      "no client certificate: set `cert`, `key` and `ca` to the files that the trustee issued, or set `folder` to their folder, " +
        "such as the one from `holdfast enrol`; or set HOLDFAST_CERT, HOLDFAST_KEY and HOLDFAST_CA, or HOLDFAST_DIR",
    );
  }
  const found = inFolder(folder, given.party ?? environment.HOLDFAST_PARTY);
  return ca ? { ...found, ca } : found;
}

function urlOf(server: string): URL {
  try {
    const url = new URL(server);
    if (url.protocol === "https:") return url;
  } catch {
    // Told below.
  }
  throw misconfigured("server", "the server's URL must begin with https://, as in https://holdfast.example:8443", server);
}

function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

/**
 * Where the server of a folder runs, or else where its configuration has it listen, or which server its profile names. Empty: it takes
 * any port that is free, and has none yet. Undefined: the folder does not say.
 */
function serverIn(folder: string): string | undefined {
  const url = /"url"\s*:\s*"([^"]+)"/.exec(textOf(join(folder, "ready.json")))?.[1];
  if (url !== undefined) return url;
  const [, host, port] = /^listen:\s*["']?([^\s"'#]+):(\d+)/m.exec(textOf(join(folder, "holdfast.yaml"))) ?? [];
  if (host === undefined || port === undefined) return profileIn(folder)?.server || undefined;
  return port === "0" ? "" : `https://${host === "0.0.0.0" || host === "[::]" ? "localhost" : host}:${port}`;
}

const FOLLOW_TIMEOUT_MS = 30_000;
const FOLLOW_EVERY_MS = 1_000;

/** A caller's identity, read anew when its files change: certificates are renewed while a backend runs. */
export class Files {
  /** Undefined while the server of `folder` is not up and has no port yet. */
  server: URL | undefined;
  /** Where to look for the server; undefined: it was named. */
  readonly #folder: string | undefined;
  readonly #places: Places;
  readonly #logKey: string | undefined;
  #state = "";
  #following: Promise<void> | undefined;
  #followedAt = 0;

  constructor(given: Credentials, environment: NodeJS.ProcessEnv = process.env) {
    this.#places = placesOf(given, environment);
    const folder = folderOf(given, environment);
    this.#logKey = folder && join(folder, "keys", "log.vkey");
    const server = given.server ?? environment.HOLDFAST_SERVER;
    if (server) {
      this.server = urlOf(server);
      return;
    }
    this.#folder = folder;
    if (!this.#folder || serverIn(this.#folder) === undefined) {
      throw misconfigured("server", "no server address: set `server` or HOLDFAST_SERVER to a URL such as https://holdfast.example:8443");
    }
    this.lookForServer();
  }

  logKey(): string {
    const text = this.#logKey && textOf(this.#logKey).trim();
    if (text) return text;
    throw misconfigured("folder", "the log's key cannot be read: expected keys/log.vkey in the `folder` from `holdfast enrol`", this.#logKey);
  }

  /** One that starts anew may have another port. Answers whether it is elsewhere now. */
  lookForServer(): boolean {
    const before = this.server?.href;
    const found = this.#folder && serverIn(this.#folder);
    if (found) this.server = urlOf(found);
    return this.server?.href !== before;
  }

  /** Has the `holdfast` program check the successor, and move the profile. Without that program, nothing happens. */
  async followHandover(): Promise<void> {
    const folder = this.#folder;
    if (!folder || !profileIn(folder) || Date.now() - this.#followedAt < FOLLOW_EVERY_MS) return;
    this.#following ??= new Promise((resolve) => {
      execFile("holdfast", ["key", "renew", `--dir=${folder}`], { timeout: FOLLOW_TIMEOUT_MS }, () => resolve()).stdin?.end();
    });
    await this.#following;
    this.#following = undefined;
    this.#followedAt = Date.now();
  }

  /** What the files hold, if that is not what the last call answered. */
  changed(): Identity | undefined {
    const { cert, key, ca } = this.#places;
    const state = [cert, key, ca].map((place) => (place && !isPem(place) ? this.#mark(place) : "")).join();
    if (state === this.#state) return undefined;
    const identity = { cert: this.#read(cert, "cert"), key: this.#read(key, "key"), ca: ca && this.#read(ca, "ca") };
    let belongs: boolean;
    try {
      belongs = new X509Certificate(identity.cert).checkPrivateKey(createPrivateKey(identity.key));
    } catch (cause) {
      throw misconfigured("certificate", "the certificate or key cannot be read: both must be PEM, without a passphrase", this.#name(cert), cause);
    }
    if (!belongs) throw misconfigured("pair", "the certificate does not match the private key", this.#name(cert));
    this.#state = state;
    return identity;
  }

  #name(place: string): string | undefined {
    return isPem(place) ? undefined : place;
  }

  #mark(path: string): string {
    try {
      const { mtimeMs, size, ino } = statSync(path);
      return `${mtimeMs}/${size}/${ino}`;
    } catch (cause) {
      throw misconfigured("file", "this file cannot be read", path, cause);
    }
  }

  #read(place: string, option: string): string {
    if (isPem(place)) return place;
    let text: string;
    try {
      text = readFileSync(place, "utf8");
    } catch (cause) {
      throw misconfigured("file", `the \`${option}\` file cannot be read`, place, cause);
    }
    if (!isPem(text)) throw misconfigured("file", `the \`${option}\` file is not in PEM format: it has no -----BEGIN …----- line`, place);
    return text;
  }
}
