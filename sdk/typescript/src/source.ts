import { Readable } from "node:stream";

import { Invalid, Unavailable } from "./errors.js";

export type Several<Item> = Iterable<Item> | AsyncIterable<Item>;

/** So many of the first rows are compared between tries. */
const COMPARED = 10;
/** A source may stamp its rows with the time at which it makes them. */
const TIME = /\d{4}-\d\d-\d\dT[\d:.]+/g;

/** An iterator that was asked for its first row. */
interface Opened {
  from: Iterator<object> | AsyncIterator<object>;
  first: IteratorResult<object> | Promise<IteratorResult<object>>;
}

/** Sources of imports that got no connection. The caller may import them again, and no row is missing then. */
const unsent = new WeakMap<object, Opened>();

/** A text is one too, of its letters. */
export function requireSeveral(what: string, given: unknown): void {
  if (typeof given === "object" && given !== null && (Symbol.asyncIterator in given || Symbol.iterator in given)) return;
  throw new Invalid({ status: 0, code: "client.list", detail: `expected a list of ${what}, or a generator or stream of them` });
}

/** `spent` is the iterator from which an earlier try took rows. */
function open(rows: Several<object>, spent?: Opened["from"]): Opened {
  requireSeveral("rows", rows);
  const from = Symbol.asyncIterator in rows ? rows[Symbol.asyncIterator]() : rows[Symbol.iterator]();
  if (from === spent) throw notRepeated();
  const first = from.next();
  Promise.resolve(first).catch(() => undefined); // The try that reads this row gets its error.
  return { from, first };
}

/**
 * True if `line` repeats `first[index]`. Timestamps are ignored only if the rows differ without them: otherwise a source that continues
 * would look like one that starts again.
 */
function isRepeated(line: string, first: string[], index: number): boolean {
  if (line === first[index]) return true;
  const stripped = first.map((each) => each.replace(TIME, ""));
  return stripped.length > 1 && new Set(stripped).size === stripped.length && line.replace(TIME, "") === stripped[index];
}

function notRepeated(): Unavailable {
  const detail =
    "the import was interrupted, and its source did not yield the same rows again; some may have been deposited. Import all rows again: " +
    "an array, or a function that opens the source each time, can be retried";
  return new Unavailable({ status: 0, code: "client.connection", detail });
}

/**
 * The rows of one import, over all its tries. Each try must begin with the same rows as the earlier ones, and have no fewer. Comparing
 * iterators is not enough: a function may wrap the same stream or database cursor in a new iterator each time.
 */
export class RowSource {
  readonly #rows: Several<object> | (() => Several<object>);
  /** Set while no try has taken a row of it; the next try then continues with it. */
  #unread: Opened | undefined;
  #spent: Opened["from"] | undefined;
  #isTried = false;
  readonly #first: string[] = [];
  #most = 0;

  constructor(rows: Several<object> | (() => Several<object>)) {
    this.#rows = rows;
    if (typeof rows === "function") return;
    requireSeveral("rows", rows);
    // A source such as readline drops what arrives before it is iterated, so this cannot wait for the connection.
    if (Symbol.asyncIterator in rows) this.#unread = unsent.get(rows) ?? open(rows);
    unsent.delete(rows);
  }

  /** The rows of the next try. */
  begin(): Iterable<object> {
    this.#isTried = true;
    const opened = (this.#unread ??= this.#open());
    let asked = 0;
    const iterator = {
      next: () => (asked++ === 0 ? opened.first : opened.from.next()),
      return: () => (this.#unread === opened ? undefined : opened.from.return?.()),
    };
    return { [Symbol.iterator]: () => iterator as Iterator<object> }; // `pieces` awaits what is a promise.
  }

  #open(): Opened {
    const rows = typeof this.#rows === "function" ? this.#rows() : this.#rows;
    // The try before has destroyed this stream, which would only say that it was aborted.
    if (this.#most > 0 && rows instanceof Readable && rows.destroyed) throw notRepeated();
    return open(rows, this.#spent);
  }

  /** `number` counts the rows of a try from 1. `write` makes this row's line. */
  take(number: number, write: () => string): string {
    this.#spent = this.#unread?.from ?? this.#spent;
    this.#unread = undefined;
    this.#most = Math.max(this.#most, number);
    const line = write();
    if (number > COMPARED) return line;
    this.#first[number - 1] ??= line;
    if (!isRepeated(line, this.#first, number - 1)) throw notRepeated();
    return line;
  }

  /** The source of a try has ended after so many rows. */
  end(count: number): void {
    if (count < this.#most) throw notRepeated();
  }

  /** The import is over. */
  close(): void {
    if (this.#unread === undefined) return;
    if (this.#isTried) Promise.resolve(this.#unread.from.return?.()).catch(() => undefined);
    else unsent.set(this.#rows, this.#unread);
  }
}
