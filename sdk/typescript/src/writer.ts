// Collects writes for many people, and sends them in batches.

import { HoldfastError, Invalid, type Problem, errorOf, noAnswer } from "./errors.js";
import { parsed, requireText } from "./json.js";
import { versionIn } from "./release.js";
import type { CallOptions } from "./transport.js";
import { UnreportedWrites } from "./unreported.js";
import { type Kept, type Write, type WriteResult, writeText } from "./writes.js";

/** The server reads this much before it responds. */
const BATCH_WRITES = 2048;
const BATCH_BYTES = 1 << 20;
const PENDING = "unconfirmed (the process exited first)";

export interface QueuedWrite<Collections> {
  subject: string;
  /** Absent for an erasure. */
  write?: Write<Collections>;
}

/** Has an `outcome` or an `error`. */
export interface WriteOutcome<Collections> extends QueuedWrite<Collections> {
  outcome?: WriteResult["outcome"] | "erased";
  version?: number | string;
  receipt?: number;
  kept?: Kept[];
  error?: HoldfastError;
}

export interface WriterOptions<Collections> extends CallOptions {
  /** Gets every outcome, in the order of the writes. It is not awaited. */
  onOutcome?: (outcome: WriteOutcome<Collections>) => void;
}

interface OutcomeLine {
  line: number;
  outcome: WriteResult["outcome"] | "erased";
  etag?: string;
  receipt?: number;
  done: number;
  kept?: Kept[];
  error?: Problem;
}

interface Batch<Collections> {
  writes: QueuedWrite<Collections>[];
  body: string;
  bytes: number;
  isSent: boolean;
  /** Resolves when the batch has its outcomes, or the writer has failed. */
  finished: Promise<void>;
}

/** From `Holdfast.writer`. One batch is in flight while the next fills, which keeps each subject's order. */
export class Writer<Collections> {
  readonly #send: (body: string, erases: boolean) => Promise<string>;
  readonly #onOutcome: (outcome: WriteOutcome<Collections>) => void;
  readonly #batches: Batch<Collections>[] = [];
  #failure: { error: unknown } | undefined;
  /** The flushes that wait at one time share it, so that none succeeds because another took the error. */
  #rejection: { error?: HoldfastError } = {};
  readonly #rejectedWrites = new UnreportedWrites();
  readonly #unconfirmedWrites = new UnreportedWrites();

  constructor(send: (body: string, erases: boolean) => Promise<string>, onOutcome?: (outcome: WriteOutcome<Collections>) => void) {
    this.#send = send;
    this.#onOutcome = onOutcome ?? ((outcome) => this.#noteRejection(outcome));
  }

  /** Queues a write. Await it, because it waits while the next batch is full. */
  async write(subject: string, write: Write<Collections>): Promise<void> {
    if (typeof write !== "object" || write === null || Array.isArray(write)) {
      throw new Invalid({ status: 0, code: "client.value", detail: 'expected one write, such as { op: "put", collection, key, fields }' });
    }
    return this.#add({ subject, write }, writeText(write));
  }

  /** Queues the erasure of a person. */
  erase(subject: string): Promise<void> {
    return this.#add({ subject }, '{"op":"erase"}');
  }

  /** Resolves when all earlier writes have an outcome. Without `onOutcome`, it throws the first error among them. */
  async flush(): Promise<void> {
    const rejection = this.#rejection;
    await this.#batches.at(-1)?.finished;
    this.#requireRunning();
    if (!rejection.error) return;
    if (this.#rejection === rejection) {
      this.#rejection = {};
      this.#rejectedWrites.clear();
    }
    throw rejection.error;
  }

  /** The writes of unfinished batches. After a failure, some of them may have been applied. */
  get unconfirmed(): QueuedWrite<Collections>[] {
    return this.#batches.flatMap((batch) => batch.writes);
  }

  #noteRejection({ subject, error }: WriteOutcome<Collections>): void {
    if (!error) return;
    const { status, code, where, detail } = error;
    this.#rejectedWrites.add(`rejected (${code})`, 1);
    this.#rejection.error ??= errorOf({ status, code, where, detail: `a write for subject ${JSON.stringify(subject)} was rejected: ${detail}` });
  }

  #requireRunning(): void {
    if (!this.#failure) return;
    this.#unconfirmedWrites.clear();
    throw this.#failure.error;
  }

  // The write is queued before the first await, so concurrent calls keep their order.
  async #add(queued: QueuedWrite<Collections>, text: string): Promise<void> {
    this.#requireRunning();
    requireText("subject", queued.subject);
    const line = `{"subject":${JSON.stringify(queued.subject)},${text.slice(1)}\n`;
    const batch = this.#openBatch();
    batch.writes.push(queued);
    this.#unconfirmedWrites.add(PENDING, 1);
    batch.body += line;
    batch.bytes += Buffer.byteLength(line);
    await this.#batches.at(-3)?.finished;
  }

  #openBatch(): Batch<Collections> {
    const last = this.#batches.at(-1);
    if (last && !last.isSent && last.writes.length < BATCH_WRITES && last.bytes < BATCH_BYTES) return last;
    const finished = Promise.resolve(last?.finished).then(() => this.#sendBatch(batch));
    const batch: Batch<Collections> = { writes: [], body: "", bytes: 0, isSent: false, finished };
    this.#batches.push(batch);
    return batch;
  }

  async #sendBatch(batch: Batch<Collections>): Promise<void> {
    if (this.#failure) return; // Later writes must not overtake a batch that failed.
    batch.isSent = true;
    try {
      const erases = batch.writes.some(({ write }) => !write);
      const texts = (await this.#send(batch.body, erases)).split("\n");
      for (const [index, queued] of batch.writes.entries()) {
        const { line, error, outcome, etag, receipt, done, kept } = parsed<OutcomeLine>(texts[index] ?? "");
        if (line !== index + 1) throw noAnswer(200);
        const result = error ? { error: errorOf(error) } : { outcome, receipt: receipt ?? done, ...versionIn(etag), ...(kept && { kept }) };
        this.#unconfirmedWrites.add(PENDING, -1);
        this.#onOutcome({ ...queued, ...result });
      }
      this.#batches.shift();
    } catch (error) {
      this.#failure = { error };
      const cause = error instanceof HoldfastError ? error.code : error instanceof Error ? error.name : "error";
      this.#unconfirmedWrites.clear();
      this.#unconfirmedWrites.add(`unconfirmed (${cause})`, this.unconfirmed.length);
    }
  }
}
