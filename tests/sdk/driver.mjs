// Calls the installed client as the tests say: a JSON object a line in, what came of it a line out. driver.py is its twin.
import { File } from "node:buffer";
import dns from "node:dns";
import { createReadStream, createWriteStream, existsSync, readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { runInNewContext } from "node:vm";

import * as sdk from "holdfast";

// Every name is this machine's, so that a test can name a server that is not exempt from proxies.
const { lookup } = dns;
dns.lookup = (_, ...others) => lookup("127.0.0.1", ...others);

const camel = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());

/** Options as the tests write them: Python's names, and seconds. */
function optionsOf(given) {
  const seconds = { timeout: "timeoutMs", retry_for: "retryForMs", wait: "waitMs" };
  return Object.fromEntries(Object.entries(given).map(([name, value]) =>
    name in seconds ? [seconds[name], value * 1000] : [camel(name), value]));
}

/** So many numbered things, one at a time; `made` counts them. */
const made = { count: 0 };
function* numbered({ from = 0, count, row }) {
  for (let number = from; number < from + count; ++number) {
    ++made.count;
    yield row ? { subject: `n-${number}`, event: "e", video: "v".repeat(200), at: new Date().toISOString() } : `n-${number}`;
  }
}
/** The first row, and when a file is there the others. */
async function* slow({ slow: [first, ...others], until }) {
  yield first;
  while (!existsSync(until)) await sleep(10);
  yield* others;
}
/** The rows of a file of JSON lines, from sources that can be read only once. */
function readOnce({ once: kind, path }) {
  const all = readFileSync(path, "utf8").trim().split("\n").map((line) => JSON.parse(line));
  const left = all.values();
  let given = 0;
  async function* parse(lines) {
    for await (const line of lines) yield JSON.parse(line);
  }
  const same = (source) => () => source;
  return {
    constant: () => same({ [Symbol.iterator]() { return this; }, next: () => ({ value: all[0], done: ++given > 100_000 }) }),
    iterator: () => left,
    iterable: () => ({ [Symbol.iterator]: () => ({ next: () => left.next() }) }),
    wrapped: () => () => ({ [Symbol.iterator]: () => ({ next: () => left.next() }) }),
    function: () => same(left),
    stream: () => same(Readable.from(all)),
    file: () => parse(createInterface({ input: createReadStream(path) })),
    late: () => same((async function* () {
      await sleep(300);
      yield* all;
    })()),
    reopened: () => () => parse(createInterface({ input: createReadStream(path) })),
  }[kind]();
}
class Getters {
  #name = "Ada";
  get name() { return this.#name; }
  get email() { return "ada@example.org"; }
}
class Mixed {
  name = "Ada";
  save = () => undefined;
  get email() { return "ada@example.org"; }
}
class Misnamed {
  name = "Eve";
  get emial() { return "eve@example.org"; }
}
class Computed extends Mixed {
  get initial() { return this.name[0]; }
  toJSON() { return { name: this.name, email: this.email }; }
}
const ada = { name: "Ada", email: "ada@example.org" };
/** Values and records that JSON cannot write, or would write as something else. */
const odd = {
  nan: NaN, undefined, infinite: -Infinity, date: new Date("soon"), "2^60": 2 ** 60, "1e21": 1e21, digits: 9007199254740993n,
  function: () => 7, symbol: Symbol("7"), set: new Set(["7"]), map: new Map(Object.entries(ada)), promise: Promise.resolve(7),
  getters: new Getters(), subclass: new (class extends Getters {})(), mixed: new Mixed(), inherited: Object.create(ada),
  bare: Object.assign(Object.create(null), ada), realm: runInNewContext(`(${JSON.stringify(ada)})`), model: { toJSON: () => new Getters() },
  row: Object.assign(new Getters(), { subject: "getters" }), misnamed: new Misnamed(), computed: new Computed(),
  hidden: new (class { #name = "Ada"; name() { return this.#name; } })(), misspelt: new (class { get nmae() { return "Ada"; } })(),
  proxy: new Proxy({}, { get: (_, name) => ada[name] }), query: { then: () => undefined }, error: new Error("no such row"),
};
const meant = (value) => {
  if (value?.once) return readOnce(value);
  if (typeof value?.file === "string") return value.as === "bytes" ? readFileSync(value.file) : pathToFileURL(value.file);
  if (value?.numbered) return value.again ? () => numbered(value.numbered) : numbered(value.numbered);
  if (value?.slow) return slow(value);
  if (value?.odd) return odd[value.odd];
  if (Array.isArray(value)) return value.map(meant);
  return value?.constructor === Object ? Object.fromEntries(Object.entries(value).map(([name, each]) => [name, meant(each)])) : value;
};

/** The bytes of a file, as each kind of source that an upload takes. */
function sourceOf(kind, path) {
  async function* pieces() {
    for (const bytes = readFileSync(path); ; ) {
      yield* [bytes.subarray(0, 1000), Buffer.alloc(0), bytes.subarray(1000)];
      if (kind === "failing") throw new RangeError("of the source");
      if (kind !== "endless") return;
    }
  }
  const kinds = {
    bytes: () => readFileSync(path),
    named: () => new File([readFileSync(path)], "clip.mp4", { type: "video/mp4" }),
    stream: () => createReadStream(path),
    text: () => createReadStream(path, "latin1"),
    same: () => source,
  };
  return (source = (kinds[kind] ?? pieces)());
}

let client, source, opened;
const calls = {
  async upload(place, kind, path, options = {}) {
    const progress = [];
    const onProgress = (sent, size) => progress.push([sent, size ?? null]);
    return { ...(await client.uploadFile(...place, sourceOf(kind, path), { ...optionsOf(options), onProgress })), progress };
  },
  /** Returns what is known before the stream is read. `save` or `abandon` follows. */
  async begin_download(call, args, { range, ...options } = {}) {
    if (range) options.range = Array.isArray(range) ? { start: range[0], end: range[1] ?? undefined } : range;
    const { stream, range: sent, contentSize, ...others } = await client[camel(call)](...args, optionsOf(options));
    opened = stream;
    return { ...others, range: sent ? [sent.start, sent.end] : null, content_size: contentSize };
  },
  save: (path) => pipeline(opened, createWriteStream(path)),
  abandon: () => void opened.destroy(),
  open: (options = {}) => void (client = new sdk.Holdfast(optionsOf(meant(options)))),
  is_exempt: async (host, list) => (await import("./node_modules/holdfast/sdk/typescript/dist/proxy.js")).isExempt(host, list),
  /** The caller tries again with the same source, after an import that got no connection. */
  async import_after_refusal(collection, rows, nowhere) {
    await new sdk.Holdfast(optionsOf(nowhere)).importRows(collection, rows).catch((error) => {
      if (error.code !== "client.refused") throw error;
    });
    return client.importRows(collection, rows);
  },
  import_from_failing_source(collection) {
    function* rows() {
      yield { subject: "u-1" };
      throw new sdk.Unavailable({ status: 0, code: "client.refused", detail: "of the source" });
    }
    return client.importRows(collection, rows());
  },
  check_receipt: sdk.checkReceipt,
  check_notice: sdk.checkNotice,
  ask_ticket: (flow, purpose, { lasts, ...others } = {}) => client.askTicket(flow, { purpose, for: lasts, ...others }),
  write: (subject, writes, options = {}) => client.write(subject, writes.map(optionsOf), optionsOf(options)),
  /** Returns the outcomes, how far the writes got ahead of them, and what the writer threw. */
  async write_many(lines, { listens = true } = {}) {
    const out = { outcomes: [], ahead: 0, failure: null };
    const writer = client.writer(listens ? { onOutcome: (each) => out.outcomes.push([each.subject, each.outcome ?? each.error.code]) } : {});
    try {
      for (const [number, [subject, write]] of lines.entries()) {
        await (write ? writer.write(subject, optionsOf(write)) : writer.erase(subject));
        out.ahead = Math.max(out.ahead, number - out.outcomes.length);
      }
      await writer.flush();
    } catch (error) {
      out.failure = error.code;
    }
    return { ...out, unconfirmed: writer.unconfirmed.length };
  },
  async share_writer(lines) {
    const writer = client.writer();
    const send = ([subject, write]) => writer.write(subject, optionsOf(write)).then(() => writer.flush()).then(() => null, (error) => error.code);
    return [...(await Promise.all(lines.map(send))), await send(lines[0])];
  },
  async changes(collection, take, { end_after: seconds, ...options } = {}) {
    const out = [];
    if (seconds) options.signal = AbortSignal.timeout(seconds * 1000);
    for await (const one of client.changes(collection, optionsOf(options))) {
      out.push(one);
      if (out.length === take) break;
    }
    return out;
  },
  /** Answers how many rows were read of an import that was aborted at the tenth. */
  async aborted_import(collection) {
    const stop = new AbortController();
    let read = 0;
    const left = new Promise((resolve) => {
      async function* rows() {
        try {
          for (; read < 100_000; await sleep(0)) {
            if (++read === 10) stop.abort();
            yield { subject: `n-${read}` };
          }
        } finally {
          resolve();
        }
      }
      client.importRows(collection, rows(), { signal: stop.signal }).catch(() => undefined);
    });
    await left;
    return read;
  },
  async batch(flow, subjects, { take = Infinity, ...options } = {}) {
    const lines = [];
    made.count = 0;
    let ahead = 0;
    for await (const line of client.batch(flow, meant(subjects), optionsOf(options))) {
      lines.push({ ...line, ...(line.error && { error: problemOf(line.error) }) });
      ahead = Math.max(ahead, made.count - lines.length);
      if (lines.length === take) break;
    }
    return { lines, ahead, made: made.count };
  },
};

function problemOf(error) {
  const { name, status, code, detail, where, traceparent, retryAfter } = error;
  return { class: name, status, code, detail: detail ?? String(error), where, traceparent, retry_after: retryAfter };
}

for await (const line of createInterface({ input: process.stdin })) {
  const { call, args, options } = JSON.parse(line);
  let answer;
  try {
    const given = [...args.map(meant), ...(options ? [call in calls ? options : optionsOf(options)] : [])];
    let came = await (calls[call] ? calls[call](...given) : client[camel(call)](...given));
    if (came?.[Symbol.asyncIterator]) {
      const pages = [];
      for await (const page of came) pages.push(page);
      came = pages;
    }
    answer = { ok: came ?? null };
  } catch (error) {
    answer = { error: problemOf(error) };
  }
  console.log(JSON.stringify(answer));
}
