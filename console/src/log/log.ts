import { readPlan } from "../agreement/plan";
import { sha256 } from "@noble/hashes/sha2.js";
import type { Adoption, Opened, Seen, Source } from "./api";
import { equal, fromBase64Url, text, toBase64, toHex, utf8 } from "./bytes";
import { openCheckpoint } from "./checkpoint";
import type { Entry } from "./entry";
import { Fault } from "./fault";
import { compareWithSeen, findSeen, formerKeys, lineOfOrder } from "./lineage";
import { namesSigner, type Note, parseKey, parseNote, type VerifierKey } from "./note";
import { reveal } from "./private";
import { signingParties } from "./quorum";
import { splitBundle, tilePath, Tree, WIDTH } from "./tiles";

/** Bundles that are kept once read: some 40 MB. */
const KEPT = 600;
/** A browser has so many connections to one server, more would wait. */
const AT_ONCE = 6;

/** An entry as it stands in the log, with the members of its private part if that is read; null for one that is another than was signed. */
export type Line = string | null;

/** A log at an address, or in a folder that somebody chose. */
export class Log {
  private readonly kept = new Map<number, Promise<Line[]>>();
  private readonly adopted = new Map<number, Promise<Adoption>>();
  /** By entry. Such an entry is given as its leaf alone. */
  readonly privateFaults = new Map<number, "private-missing" | "private-forged">();

  private constructor(
    private readonly fetch: Fetch,
    readonly key: VerifierKey,
    readonly tree: Tree,
    /** The checkpoint as it was signed. */
    readonly signed: string,
    /** Only an auditor has it. */
    private readonly fetchPrivate: Fetch | undefined,
  ) {}

  /** `seen`: of the log at this address; `known`: of any logs; `isFirst`: nothing of it was read yet. */
  static async open(source: Source, seen?: Seen, known: Seen[] = [], isFirst = true): Promise<{ log: Log; opened: Opened }> {
    const { fetchFile, begin } = ahead(fetcherOf(source));
    const [spelled, signed] = await Promise.all([
      fetchFile("log.vkey").then((file) => text(file) ?? "").catch(async (fault: unknown) => {
        // A mirror may lack this file; there the key is what was seen before, or what the agreement names.
        if (!(fault instanceof Fault) || fault.code !== "missing") throw fault;
        return seen?.key ?? (await pinnedKey(fetchFile)) ?? Promise.reject(fault);
      }),
      fetchFile("checkpoint"),
    ]);
    const given = parseKey(spelled);
    if (!given) throw new Fault("malformed", "log.vkey");
    const key = namesSigner(text(signed) ?? "", spelled) ? given : ((await claimedKey(fetchFile)) ?? given);
    const checkpoint = await openCheckpoint(text(signed) ?? "", key);
    const last = Math.floor((checkpoint.size - 1) / WIDTH);
    const newestEntries = last >= 0 ? begin(tilePath("entries", last, checkpoint.size - last * WIDTH)) : undefined;
    if (isFirst) {
      // Where the first agreement stands, what proves that, and the document itself.
      const firstEntries = last > 0 ? begin(tilePath("entries", 0, WIDTH)) : newestEntries;
      for (let level = 1; checkpoint.size >= WIDTH ** (level + 1); level++) void begin(tilePath(level, 0, WIDTH));
      void firstEntries?.then((bundle) => begin(documentIn(bundle))).catch(() => undefined); // told to whoever reads them
    }
    const tree = await Tree.open(checkpoint, fetchFile);
    const log = new Log(fetchFile, key, tree, text(signed) ?? "", await privateFetcherOf(source, tree));
    if (key.text !== given.text && !(await formerKeys(log)).includes(given.text)) throw new Fault("signature", "checkpoint");
    seen ??= await findSeen(log, known);
    const newest = await log.newest();
    const opened: Opened = { origin: checkpoint.origin, key: key.text, size: tree.size, root: toHex(checkpoint.root), checkpoint: text(signed) ?? "",
                             newest: newest?.at ?? "", version: newest?.agreement ?? 0, consistent: false, isAudited: log.isAudited };
    return { log, opened: seen ? { ...opened, seen, ...(await compareWithSeen(log, seen)) } : opened };
  }

  /** Takes over what was read of the same log when it was shorter; false for another log, or one read with other access. */
  async goOnFrom(before: Log): Promise<boolean> {
    if (before.isAudited !== this.isAudited || before.key.text !== this.key.text || before.size > this.size) return false;
    if (!equal(await this.tree.rootOf(before.size), before.tree.checkpoint.root)) return false;
    for (const [number, entries] of before.kept) if ((number + 1) * WIDTH <= before.size) this.kept.set(number, entries);
    for (const [index, fault] of before.privateFaults) if (this.kept.has(Math.floor(index / WIDTH))) this.privateFaults.set(index, fault);
    for (const [index, adoption] of before.adopted) this.adopted.set(index, adoption);
    return true;
  }

  get size(): number {
    return this.tree.size;
  }

  get isAudited(): boolean {
    return this.fetchPrivate !== undefined;
  }

  /** The exact leaves of a bundle, as receipts need them. */
  async leaves(number: number): Promise<Line[]> {
    return (await this.tree.bundle(number)).map((bytes) => (bytes && text(bytes)) ?? null);
  }

  private async withPrivateParts(number: number, leaves: Line[]): Promise<Line[]> {
    const maySplit = (line: Line): line is string => line?.includes('"private":') ?? false;
    if (!this.fetchPrivate || !leaves.some(maySplit)) return leaves;
    const path = privatePath(number, leaves.length);
    const parts = await this.fetchPrivate(path).then((bundle) => splitBundle(bundle, leaves.length, path)).catch((fault: unknown) => {
      if (fault instanceof Fault && fault.code !== "unreachable") return []; // each missing part becomes a finding below
      throw fault;
    });
    return leaves.map((line, i) => {
      const leaf = maySplit(line) ? (JSON.parse(line) as Entry) : undefined, part = parts[i], index = number * WIDTH + i;
      if (leaf?.private === undefined) return line;
      const whole = part?.length ? reveal(leaf, part) : undefined;
      if (whole) this.privateFaults.delete(index);
      else this.privateFaults.set(index, part?.length ? "private-forged" : "private-missing");
      return whole ? JSON.stringify(whole) : line;
    });
  }

  /** Every entry of a bundle. What is answered leads to the signed root. */
  bundle(number: number): Promise<Line[]> {
    const known = this.kept.get(number);
    if (known) {
      this.kept.delete(number); // to the end: the one that was used last goes last
      this.kept.set(number, known);
      return known;
    }
    const entries = this.leaves(number).then((leaves) => this.withPrivateParts(number, leaves));
    entries.catch(() => this.kept.delete(number));
    this.kept.set(number, entries);
    const [oldest] = this.kept.keys();
    if (this.kept.size > KEPT && oldest !== undefined) this.kept.delete(oldest);
    return entries;
  }

  /** The entry at `index`, or the next one that can be relied on; nothing if there is none. */
  private async from(index: number): Promise<{ index: number; entry: Entry } | undefined> {
    for await (const { first, entries } of this.bundles(index, this.size, false, 1)) {
      const start = Math.max(index - first, 0), found = entries.findIndex((line, i) => i >= start && line !== null);
      if (found >= 0) return { index: first + found, entry: JSON.parse(entries[found]!) as Entry };
    }
    return undefined;
  }

  /** The newest entry that can be relied on. */
  async newest(): Promise<Entry | undefined> {
    for await (const { entries } of this.bundles(0, this.size, true, 1)) {
      const line = entries.findLast((one) => one !== null);
      if (line) return JSON.parse(line) as Entry;
    }
    return undefined;
  }

  /** Nothing if the log is shorter, or the entry is forged. */
  async entry(index: number): Promise<Entry | undefined> {
    const [line] = index < this.size ? await this.entries(index, index + 1) : [];
    return line ? (JSON.parse(line) as Entry) : undefined;
  }

  async entries(from: number, to: number): Promise<Line[]> {
    const first = Math.floor(from / WIDTH);
    const numbers = Array.from({ length: Math.floor(Math.max(to - 1, from) / WIDTH) - first + 1 }, (_, i) => first + i);
    return (await Promise.all(numbers.map((number) => this.bundle(number)))).flat().slice(from - first * WIDTH, to - first * WIDTH);
  }

  /** The bundles that [from, to) lies in, several fetched ahead; `backwards` begins with the newest. */
  async *bundles(from: number, to: number, backwards = false, atOnce = AT_ONCE): AsyncGenerator<{ first: number; entries: Line[] }> {
    if (to <= from) return;
    const low = Math.floor(from / WIDTH), high = Math.floor((to - 1) / WIDTH);
    const order = Array.from({ length: high - low + 1 }, (_, i) => (backwards ? high - i : low + i));
    const ahead: Promise<Line[]>[] = [];
    for (let i = 0; i < order.length; i++) {
      for (let next = i + ahead.length; ahead.length < atOnce && next < order.length; next++) {
        const entries = this.bundle(order[next]!);
        entries.catch(() => undefined); // told when its turn comes
        ahead.push(entries);
      }
      yield { first: order[i]! * WIDTH, entries: await ahead.shift()! };
    }
  }

  /** The first entry of which `isLate` is true; it must be so of all behind it. */
  async firstWhere(isLate: (entry: Entry) => boolean): Promise<number> {
    const first = await this.from(0); // most of what is looked for is there, or everything is
    if (!first || isLate(first.entry)) return 0;
    const newest = await this.newest();
    if (newest && !isLate(newest)) return this.size;
    let low = 0, high = this.size;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      const found = await this.from(middle);
      if (!found || isLate(found.entry)) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** A receipt that anybody can check without the server (c2sp.org/tlog-proof). */
  async proof(index: number): Promise<string> {
    const path = await this.tree.pathOf(index);
    return `c2sp.org/tlog-proof@v1\nindex ${index}\n${path.map((hash) => `${toBase64(hash)}\n`).join("")}\n${this.signed}`;
  }

  /** Every agreement, newest first. The first entry that carries a version is its adoption. */
  async adoptions(): Promise<Adoption[]> {
    const newest = (await this.newest())?.agreement ?? 0;
    const versions = Array.from({ length: newest }, (_, i) => newest - i);
    const found = await Promise.all(versions.map(async (version) => {
      const found = await this.from(await this.firstWhere((entry) => entry.agreement >= version));
      return found?.entry.kind === "agreement.adopted" && found.entry.version === version ? this.adoption(found.index, found.entry) : undefined;
    }));
    return found.filter((adoption) => adoption !== undefined);
  }

  /** The document that an adoption or a handover names, held up to its hash, and who signed it. */
  adoption(index: number, entry: Entry): Promise<Adoption> {
    const known = this.adopted.get(index);
    if (known) return known;
    const adoption = this.readAdoption(index, entry);
    adoption.catch(() => this.adopted.delete(index));
    this.adopted.set(index, adoption);
    return adoption;
  }

  private async readAdoption(index: number, entry: Entry): Promise<Adoption> {
    const hash = fromBase64Url(entry.document ?? "") ?? new Uint8Array();
    const where = `agreement/${toHex(hash)}`;
    const note = parseNote(text(await this.fetch(where)) ?? "", where);
    const plan = readPlan(note.text);
    if (!equal(sha256(utf8.encode(note.text)), hash) || !plan) throw new Fault("document", where);
    return {
      version: entry.version ?? 0, index, at: entry.at, document: toHex(hash), text: note.text, plan,
      signedBy: (await signingParties(plan, note, where)).map(({ name }) => name),
    };
  }

  /** True if the rule pack with this SHA-256, in hex, is stored beside the log unchanged. */
  async hasRulePack(hash: string): Promise<boolean> {
    try {
      return /^[0-9a-f]{64}$/.test(hash) && toHex(sha256(await this.fetch(`agreement/${hash}`))) === hash;
    } catch (fault) {
      if (fault instanceof Fault && fault.code === "missing") return false;
      throw fault;
    }
  }

  /** The signed statement of a module or workload, by the SHA-256 of its envelope in hex. */
  async statement(hash: string): Promise<string> {
    const path = `statement/${hash}`, bytes = await this.fetch(path);
    if (toHex(sha256(bytes)) !== hash) throw new Fault("malformed", path);
    return text(bytes) ?? "";
  }

  /** Why an order was given, in its signers' words; `order` is its SHA-256 in hex. Nothing where there is no copy of it. */
  async reasonOf(order: string): Promise<string> {
    return lineOfOrder(await this.order(order).catch(() => undefined), "reason");
  }

  /** A signed order, by its SHA-256 in hex. Nothing if it is missing or was changed. */
  async order(hash: string): Promise<Note | undefined> {
    const note = await this.fetch(`order/${hash}`).then((file) => parseNote(text(file) ?? "", hash)).catch(rethrowOutage);
    return note && toHex(sha256(utf8.encode(note.text))) === hash ? note : undefined;
  }

  lineage(): Promise<string[]> {
    return readLineage(this.fetch);
  }

  /** The note of an agreement as it came, for who checks whose signatures it needs. */
  async note(document: string): Promise<Note> {
    return parseNote(text(await this.fetch(`agreement/${document}`)) ?? "", `agreement/${document}`);
  }
}

type Fetch = (path: string) => Promise<Uint8Array>;

function fetcherOf(source: Source): Fetch {
  if ("base" in source) return (path) => fetchBytes(source.base + path);
  return async (path) => {
    const file = source.files.get(path);
    if (!file) throw new Fault("missing", path);
    return new Uint8Array(await file.arrayBuffer());
  };
}

const privatePath = (number: number, width: number): string => tilePath("entries", number, width).replace("tile/", "private/");

/** Nothing if the source has no private parts, or refuses them: a suspended auditor still reads the public log. */
async function privateFetcherOf(source: Source, tree: Tree): Promise<Fetch | undefined> {
  if ("files" in source) return [...source.files.keys()].some((path) => path.startsWith("private/")) ? fetcherOf(source) : undefined;
  if (!source.asAuditor || tree.size === 0) return undefined;
  const options: RequestInit = { cache: "no-store", headers: { "Holdfast-Console": "1" } };
  const probe = await fetch(source.base + privatePath(0, tree.widthOf(0)), options).catch(() => undefined);
  await probe?.arrayBuffer().catch(() => undefined); // frees the connection
  return probe?.status === 401 || probe?.status === 403 ? undefined : (path) => fetchBytes(source.base + path, options);
}

/**
 * The log's key as the first agreement in it names it. What is read here is not proved yet: whoever opens the log with the
 * key proves it then, and the agreement has the parties' signatures.
 */
async function pinnedKey(fetchFile: Fetch): Promise<string | undefined> {
  const size = Number((text(await fetchFile("checkpoint")) ?? "").split("\n")[1]);
  if (!(size > 0)) return undefined;
  const document = text(await fetchFile(documentIn(await fetchFile(tilePath("entries", 0, Math.min(size, WIDTH))))));
  return document ? readPlan(parseNote(document, "agreement").text)?.logKey || undefined : undefined;
}

function rethrowOutage(fault: unknown): undefined {
  if (!(fault instanceof Fault) || fault.code === "unreachable") throw fault;
  return undefined;
}

/** The paths of the versions and of the orders that declare gaps. Most logs have no such file, so it is read only after a mismatch. */
async function readLineage(fetchFile: Fetch): Promise<string[]> {
  const paths = await fetchFile("lineage").then(text, rethrowOutage);
  return paths?.match(/^(agreement|order)\/[0-9a-f]{64}$/gm) ?? [];
}

/** The newest log key in the lineage. It is only a claim until the log's adoptions have been checked. */
async function claimedKey(fetchFile: Fetch): Promise<VerifierKey | undefined> {
  for (const path of (await readLineage(fetchFile)).reverse()) {
    const key = parseKey(readPlan(parseNote(text(await fetchFile(path)) ?? "", path).text)?.logKey ?? "");
    if (key) return key;
  }
  return undefined;
}

/** The file of the agreement that the log's first entry names. */
function documentIn(bundle: Uint8Array): string {
  const first = text(bundle.subarray(2, 2 + (bundle[0]! << 8) + bundle[1]!));
  const hash = fromBase64Url(/"document":"([\w-]+)"/.exec(first ?? "")?.[1] ?? "");
  if (!hash?.length) throw new Fault("malformed", "tile/entries/000");
  return `agreement/${toHex(hash)}`;
}

/** What `begin` was told is on its way already when it is asked for. */
function ahead(fetchFile: Fetch): { fetchFile: Fetch; begin: Fetch } {
  const begun = new Map<string, Promise<Uint8Array>>();
  return {
    begin: (path) => {
      const file = fetchFile(path);
      file.catch(() => undefined); // told to whoever asks for it
      begun.set(path, file);
      return file;
    },
    fetchFile: (path) => {
      const file = begun.get(path);
      begun.delete(path);
      return file ?? fetchFile(path);
    },
  };
}

async function fetchBytes(url: string, options?: RequestInit): Promise<Uint8Array> {
  let answer: Response;
  try {
    answer = await fetch(url, options);
    if (answer.ok) return new Uint8Array(await answer.arrayBuffer());
  } catch {
    throw new Fault("unreachable", url);
  }
  throw new Fault(answer.status === 404 ? "missing" : "unreachable", url);
}
