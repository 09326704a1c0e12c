import { randomUUID } from "node:crypto";

import { type Credentials, Files } from "./credentials.js";
import { type Archive, type Download, type DownloadOptions, archiveOf, downloadOf, rangeHeaders } from "./download.js";
import { type HoldfastError, Invalid, NotFound, Refused, errorOf } from "./errors.js";
import type { SubjectExport } from "./export.js";
import { isImplied } from "./fields.js";
import { type FileLink, type FileLinkOptions, type LinkOptions, type Linked, type UploadLink, fileLinkOf, linksIn, wantedLinks } from "./files.js";
import { idText, parsed, recordFields, recordText, requireText, selectionText, whyNoText } from "./json.js";
import { requireOptions } from "./options.js";
import { Lines, idsOf } from "./pieces.js";
import { Route } from "./proxy.js";
import type { CountOptions, Counted, IndexName, Indexed, QueryAllOptions, QueryOptions, QueryPage, QueryResult, Where } from "./queries.js";
import { queryPageOf, queryText } from "./queries.js";
import { type Entry, type Notice, type Receipt, withPrivate } from "./receipts.js";
import { type Line, type Release, releaseIn, releaseOf } from "./release.js";
import { RowSource, type Several, requireSeveral } from "./source.js";
import { type Ticket, type TicketRequest, neverOpens } from "./tickets.js";
import { type Answer, type Call, type CallOptions, Transport, rest } from "./transport.js";
import { type CreateUploadOptions, type FileLabels, type FileSource, type StreamOptions, UploadBody, creationHeaders } from "./upload.js";
import { Writer, type WriterOptions } from "./writer.js";
import type { Amounts, Changes, Conditions, Kept, UntypedWrite, Write, Written } from "./writes.js";
import { preconditionOf, writesText, writtenOf } from "./writes.js";

/** Of a client that was not told what its data looks like: anything goes. */
// eslint-disable-next-line @typescript-eslint/no-explicit-any -- so that `data.profile.email` reads without a cast
export type AnyFlows = Record<string, any>;
export type AnyCollections = Record<string, Record<string, unknown>>;

export interface Options extends Credentials {
  /** How long one try may take. 30 seconds. */
  timeoutMs?: number;
  /** For how long a call is tried again while the server is not there, or asks to wait. 30 seconds; 0: never. */
  retryForMs?: number;
  /** The URL of an HTTP proxy, or null for none. Without it HTTPS_PROXY counts. */
  proxy?: string | URL | null | undefined;
}

/** Whom a value belongs to, and what the flow gives on them. */
export interface Found<Data> extends Release<Data> {
  /** Only for those who deposit what people are found by. */
  subject?: string;
}

/** One of many records. `key` and `deposited` are only for those who deposit them. */
export interface KeyedRecord<Fields> {
  key?: string;
  deposited?: string;
  fields: Fields;
}

export interface RecordPage<Fields> {
  records: KeyedRecord<Fields>[];
}

/** Of a flow that gives many records of `Collection`: the fields of one, as they come back. Of others, as they are deposited. */
type Given<Flow, Collection extends string, Deposited> = 0 extends 1 & Flow // any
  ? Partial<Deposited>
  : [Flow] extends [Record<Collection, (infer Fields)[]>]
    ? Fields
    : Partial<Deposited>;

export interface RecordsOptions extends CallOptions {
  /** So many at most, over all pages. */
  newest?: number;
  /** 1 to 1000, else 100. */
  pageSize?: number;
  /** Only keys above and below these. Keys are ordered by length, then by bytes: 9, 10, 11. */
  after?: string;
  before?: string;
  /** Only what was deposited from then on, and before that (RFC 3339). */
  since?: Date | string;
  until?: Date | string;
}

export interface SubjectPage {
  subjects: string[];
  /** Further ones of this page whose id the server does not know: each has it again with its next deposit. */
  unnamed: number;
}

/** One subject's in a batch: what is given, or why nothing is. */
export type BatchLine<Data> =
  | (Release<Data> & Linked & { subject: string; error?: undefined })
  | { subject: string; error: HoldfastError; data?: undefined; links?: undefined };

/** Counts and sums over all subjects, with noise. */
export interface Groups {
  groups: Record<string, unknown>[];
  /** How many subjects a group must have to be told of. */
  hidden_below?: number;
  /** Each measure's standard deviation. */
  noise: Record<string, number>;
  privacy: string;
}

export interface Aggregate extends Release<Groups> {
  /** When there are other figures. Until then every call answers the same. */
  renewsAt?: string;
}

export interface Deposit {
  outcome: "created" | "replaced" | "unchanged" | "removed";
  version?: number;
  receipt?: number;
}

interface Recreation {
  /** For a sign-up that may reuse the id of an erased person. Otherwise that id is refused. */
  recreate?: boolean;
}

const recreation = ({ recreate }: Recreation): Record<string, string> => (recreate ? { "Holdfast-Recreate": "true" } : {});

export interface DepositOptions extends CallOptions, Conditions, Recreation {
  /** Made anew for each call. Give your own, such as an order's number, to have a call of another process count as a retry. */
  idempotencyKey?: string;
}

export interface UploadOptions extends Omit<DepositOptions, keyof Recreation>, FileLabels, StreamOptions {}

export interface Uploaded extends Deposit {
  size: number;
  /** In hex. */
  sha256: string;
}

export interface ImportOptions extends CallOptions, Recreation {
  /** Fields that a row does not have stay as they are held, and those with null go. Otherwise a row is the whole record. */
  merge?: boolean;
  /** Rows of people on whom nothing is held are passed over and told, so that nobody comes back who was erased. */
  ifExists?: boolean;
  idempotencyKey?: string;
}

export interface ReceiptOptions extends CallOptions {
  /** Also fetch the entry's private part, if it has one. Only its party, its subject and the auditors may: others get `Refused`. */
  private?: boolean;
}

export interface SubjectChange {
  subject: string;
  /** A newer server may send other kinds: read the subject again for those. */
  kind: "changed" | "restricted" | "unrestricted" | "erased";
}

export interface ChangesOfSubjects {
  missed: boolean;
  changes: SubjectChange[];
  cursor: string;
}

/** A subject's id, the collection's key if it has one, and fields. */
export type Row<Fields> = { subject: string } & Partial<Fields> & Record<string, unknown>;

/** Rows, or a function that begins them anew: what can be begun anew is sent again whole when the connection breaks. */
export type Rows<Item> = Several<Item> | (() => Several<Item>);

/** What a subject said of a use of their data. */
export type Choice = "objected" | "consented";

/** Opens the web console signed in: once, until then. Its token stands behind the `#`, which browsers send to nobody. */
export interface ConsoleLink {
  url: string;
  until: string;
}

export interface Erasure {
  asked: number;
  done: number;
  /** Absent if nothing was kept, and if `done` is 0. */
  kept?: Kept[];
  /** For the person: `GET /v1/erasures/{token}` shows whether the app and each recipient have finished. Absent if `done` is 0. */
  token?: string;
}

export interface ImportSummary {
  rows: number;
  accepted: number;
  unchanged: number;
  rejected: number;
  created: number;
  changed: number;
  replaced: number;
  emptied: number;
  without_values: number;
  first_receipt?: number;
  last_receipt?: number;
  /** The first hundred. `line` counts rows from 1. */
  errors: { line: number; field: string; code: string; detail: string }[];
}

const JSON_TYPE = { "Content-Type": "application/json" };
const NDJSON_TYPE = { "Content-Type": "application/x-ndjson" };
/** What takes long on the server: an erasure rewrites files, sums read all records. */
const LONG_MS = 600_000;
/** While nothing changes, the server holds a request for changes so long before it answers. */
const QUIET_MS = 15_000;
/** Between two looks at a ticket that waits. */
const TICKET_LOOK_MS = 1_000;

function segment(name: string, value: string): string {
  requireText(name, value);
  return encodeURIComponent(value);
}

function choicePath(subject: string, use: string): string {
  return `/v1/subjects/${segment("subject", subject)}/choices/${segment("use", use)}`;
}

function recordPath(collection: string, subject: string, key: string): string {
  return `/v1/collections/${segment("collection", collection)}/subjects/${segment("subject", subject)}/records/${segment("key", key)}`;
}

function flowRecordsPath(flow: string, subject: string, collection: string): string {
  return `/v1/flows/${segment("flow", flow)}/subjects/${segment("subject", subject)}/records/${segment("collection", collection)}`;
}

function uploadPath(collection: string, subject: string, key: string | null, field: string): string {
  const record = key === null ? `/v1/collections/${segment("collection", collection)}/subjects/${segment("subject", subject)}` : recordPath(collection, subject, key);
  return `${record}/files/${segment("field", field)}`;
}

function downloadPath(flow: string, subject: string, collection: string, key: string | null, field: string): string {
  const files =
    key === null
      ? `/v1/flows/${segment("flow", flow)}/subjects/${segment("subject", subject)}/files/${segment("collection", collection)}`
      : `${flowRecordsPath(flow, subject, collection)}/${segment("key", key)}/files`;
  return `${files}/${segment("field", field)}`;
}

function requireTicket(ticket: number): void {
  if (!Number.isSafeInteger(ticket)) throw new Invalid({ status: 0, code: "client.ticket", detail: "expected the ticket's number, as returned by `askTicket`" });
}

/** null is left out too: a database or a URL answers it where there is no cursor or key yet. */
function query(parameters: Record<string, string | number | Date | null | undefined>): string {
  const given = Object.entries(parameters).flatMap(([name, value]) => {
    if (value === undefined || value === null) return [];
    if (value instanceof Date && Number.isNaN(value.getTime())) {
      throw new Invalid({ status: 0, code: "client.value", detail: "the date is invalid", where: name });
    }
    return [`${name}=${encodeURIComponent(value instanceof Date ? value.toISOString() : value)}`];
  });
  return given.length > 0 ? `?${given.join("&")}` : "";
}

function conditionHeaders(conditions: Conditions): Record<string, string> {
  const { match, noneMatch } = preconditionOf(conditions);
  return { ...(match !== undefined && { "If-Match": match }), ...(noneMatch !== undefined && { "If-None-Match": noneMatch }) };
}

function writeHeaders(options: DepositOptions): Record<string, string> {
  return { "Idempotency-Key": options.idempotencyKey ?? randomUUID(), ...conditionHeaders(options) };
}

function batchLineOf<Data>(subject: string, text: string): BatchLine<Data> {
  const line = parsed<Line & Linked>(text);
  if (!line.error) return { subject, ...releaseIn<Data>(line, text), ...linksIn(line) };
  const why = whyNoText("subject", subject);
  const problem = why ? { status: 0, code: "client.path", detail: why } : { ...line.error, retryAfter: line.error.retry_after };
  return { subject, error: errorOf(problem) };
}

/**
 * A client of one Holdfast server. Make one for the whole process: it keeps its connections and shares them.
 *
 * `Flows` says what each flow gives, and `Collections` what each collection takes: `new Holdfast<Flows, Collections>()`.
 */
export class Holdfast<Flows extends object = AnyFlows, Collections extends object = AnyCollections> {
  readonly #files: Files;
  readonly #transport: Transport;

  constructor(options: Options = {}) {
    this.#files = new Files(options);
    this.#transport = new Transport(this.#files, new Route(options.proxy), options.timeoutMs ?? 30_000, options.retryForMs ?? 30_000);
  }

  /** The log's public key that was saved in `folder`, for `checkReceipt` and `checkNotice`. The server is not asked. */
  logKey(): string {
    return this.#files.logKey();
  }

  /** Ends the connections, after the calls that are under way. A process ends without it too. */
  async close(): Promise<void> {
    await this.#transport.close();
  }

  /** What a flow gives on one subject. */
  async get<Flow extends keyof Flows & string>(flow: Flow, subject: string, options?: CallOptions): Promise<Release<Flows[Flow]>> {
    const path = `/v1/flows/${segment("flow", flow)}/subjects/${segment("subject", subject)}`;
    return releaseOf(await this.#transport.send({ method: "GET", path }, options));
  }

  /**
   * What a flow gives on many subjects, in their order. They are asked for some hundred at a time while you read, so
   * neither they nor the answers need fit into memory. What fails for one subject is in its line.
   */
  async *batch<Flow extends keyof Flows & string>(
    flow: Flow,
    subjects: Several<string>,
    options?: LinkOptions,
  ): AsyncGenerator<BatchLine<Flows[Flow]>, void, undefined> {
    const path = `/v1/flows/${segment("flow", flow)}/batch${query({ links: wantedLinks(options?.links)?.toString() })}`;
    requireSeveral("ids", subjects);
    for await (const { items } of idsOf(subjects, options?.signal)) {
      for (let left = items; left.length > 0; ) {
        const body = left.map((subject) => idText(subject) + "\n").join("");
        const answer = await this.#transport.send({ method: "POST", path, body, headers: NDJSON_TYPE, partly: true }, options);
        const lines = answer.body.toString().split("\n").slice(0, -1);
        if (lines.length === 0) throw errorOf({ status: 500, code: "client.answer", detail: "the server's response to the batch has no lines" });
        yield* lines.map((line, index) => batchLineOf<Flows[Flow]>(left[index] as string, line));
        left = left.slice(lines.length); // Of an answer that broke off, the others are asked for again.
      }
    }
  }

  /** What a flow gives on the person who has these values, such as `{ "profile.email": "ada@example.org" }`. */
  async find<Flow extends keyof Flows & string>(
    flow: Flow,
    values: Record<string, unknown>,
    options?: CallOptions,
  ): Promise<Found<Flows[Flow]>> {
    const path = `/v1/flows/${segment("flow", flow)}/find`;
    const answer = await this.#transport.send({ method: "POST", path, headers: JSON_TYPE, body: selectionText(values) }, options);
    const text = answer.body.toString();
    const line = parsed<Line>(text);
    return { ...releaseIn<Flows[Flow]>(line, text), ...(line.subject !== undefined && { subject: line.subject }) };
  }

  /** The many records that a flow gives of one collection, page by page, the newest first. Each page is a release of its own. */
  async *records<Collection extends keyof Collections & string, Flow extends keyof Flows & string = keyof Flows & string>(
    flow: Flow,
    subject: string,
    collection: Collection,
    options: RecordsOptions = {},
  ): AsyncGenerator<Release<RecordPage<Given<Flows[Flow], Collection, Collections[Collection]>>>, void, undefined> {
    requireOptions("records", options);
    const { after, before, since, until } = options;
    const [newest, pageSize] = [options.newest ?? Infinity, options.pageSize ?? 100];
    const path = flowRecordsPath(flow, subject, collection);
    if (newest === 0) return;
    const asked = { newest: Math.min(newest, pageSize), after, before, since, until };
    let left = newest;
    for await (const page of this.#pages<RecordPage<Given<Flows[Flow], Collection, Collections[Collection]>>>(path, asked, options)) {
      yield page;
      left -= page.data.records.length;
      if (left <= 0) return;
      asked.newest = Math.min(left, pageSize);
    }
  }

  /** One of many records, by its key. A depositor also gets its `version`. `NotFound` if there is none. */
  async getRecord<Collection extends keyof Collections & string, Flow extends keyof Flows & string = keyof Flows & string>(
    flow: Flow,
    subject: string,
    collection: Collection,
    key: string,
    options?: CallOptions,
  ): Promise<Release<KeyedRecord<Given<Flows[Flow], Collection, Collections[Collection]>>>> {
    const path = `${flowRecordsPath(flow, subject, collection)}/${segment("key", key)}`;
    return releaseOf(await this.#transport.send({ method: "GET", path }, options));
  }

  /** One page of records across subjects, by an index such as "comments.by-video". */
  async query<Flow extends keyof Flows & string, Index extends IndexName<Flows[Flow]>>(
    flow: Flow,
    index: Index,
    where: Where = {},
    options: QueryOptions = {},
  ): Promise<QueryPage<Indexed<Flows[Flow], Index>>> {
    requireOptions("query", options);
    const call = { method: "POST", path: `/v1/flows/${segment("flow", flow)}/query`, headers: JSON_TYPE, body: queryText(index, where, options) };
    return queryPageOf((await this.#transport.send(call, options)).body.toString());
  }

  /** The records of all pages of a query. A whole page is released and logged at once, so give a `limit` if you need only some. */
  async *queryAll<Flow extends keyof Flows & string, Index extends IndexName<Flows[Flow]>>(
    flow: Flow,
    index: Index,
    where: Where = {},
    options: QueryAllOptions = {},
  ): AsyncGenerator<QueryResult<Indexed<Flows[Flow], Index>>, void, undefined> {
    requireOptions("queryAll", options);
    const { limit, pageSize, ...common } = options;
    for (let left = limit ?? Infinity, cursor = options.cursor; left !== 0; ) {
      const page = await this.query(flow, index, where, { ...common, cursor, limit: Math.min(left, pageSize ?? 100) });
      yield* page.records;
      if (page.next === undefined) return;
      [left, cursor] = [left - page.records.length, page.next];
    }
  }

  /** How many records a query would return: `data.count`, or `data.counts` if a value of `where` is an array. */
  async count<Flow extends keyof Flows & string, Terms extends Where = Record<never, never>>(
    flow: Flow,
    index: IndexName<Flows[Flow]>,
    where?: Terms,
    options?: CountOptions,
  ): Promise<Release<Counted<Terms>>> {
    const body = queryText(index, where ?? {}, { range: options?.range, search: options?.search });
    const call = { method: "POST", path: `/v1/flows/${segment("flow", flow)}/count`, headers: JSON_TYPE, body };
    return releaseOf(await this.#transport.send(call, options));
  }

  /** On whom a collection holds something, page by page, for those who deposit there. */
  async *subjects(collection: keyof Collections & string, options?: CallOptions): AsyncGenerator<Release<SubjectPage>, void, undefined> {
    yield* this.#pages(`/v1/collections/${segment("collection", collection)}/subjects`, { limit: 1000 }, options);
  }

  /**
   * What becomes of the subjects of a collection, as it happens, for those who deposit there: ids and kinds, never values.
   * Ends when its signal does. Keep `cursor` to go on later from there. Where `missed` is true, and so at the first, list
   * the `subjects` again: some changes may have been dropped. With `keepAlives` a quiet time yields its newer
   * `cursor` too, without changes.
   */
  async *changes(
    collection: keyof Collections & string,
    options: CallOptions & { cursor?: string; keepAlives?: boolean } = {},
  ): AsyncGenerator<ChangesOfSubjects, void, undefined> {
    const path = `/v1/collections/${segment("collection", collection)}/changes`;
    requireOptions("changes", options);
    for (let { cursor } = options; ; ) {
      let said: { missed: boolean; next: string; data?: SubjectChange[] };
      try {
        said = await this.#json({ method: "GET", path: path + query({ cursor }), headers: { Accept: "application/json" }, heldMs: QUIET_MS }, options);
      } catch (error) {
        if (options.signal?.aborted) return;
        throw error;
      }
      cursor = said.next;
      if (said.missed || said.data || options.keepAlives) yield { missed: said.missed, changes: said.data ?? [], cursor };
    }
  }

  /** What a flow that aggregates tells of all subjects. The first call of a period takes as long as all records take to read. */
  async aggregate(flow: keyof Flows & string, options?: CallOptions): Promise<Aggregate> {
    const path = `/v1/flows/${segment("flow", flow)}/aggregate`;
    const answer = await this.#transport.send({ method: "GET", path }, { timeoutMs: LONG_MS, ...options });
    const renewsAt = answer.headers["holdfast-renews-at"];
    return { ...releaseOf<Groups>(answer), ...(typeof renewsAt === "string" && { renewsAt }) };
  }

  /**
   * Asks for a ticket of a flow that gives by request alone, and answers its number. It is not sent again when its answer is
   * lost, since that would ask for a second one: `tickets` tells whether it arrived.
   */
  async askTicket(flow: keyof Flows & string, request: TicketRequest, options?: CallOptions): Promise<number> {
    const call: Call = { method: "POST", path: "/v1/tickets", headers: JSON_TYPE, body: recordText({ ...recordFields(request), flow }), once: true };
    return (await this.#json<{ ticket: number }>(call, options)).ticket;
  }

  /** The tickets of all parties that wait or are open, and the last that are over; the oldest first. */
  async tickets(options?: CallOptions): Promise<Ticket[]> {
    return (await this.#json<{ tickets: Ticket[] }>({ method: "GET", path: "/v1/tickets" }, options)).tickets;
  }

  /** Answers once a ticket is open. `Refused` if it never will be, or still waits after `waitMs`: ten minutes. */
  async waitForTicket(ticket: number, options: CallOptions & { waitMs?: number } = {}): Promise<Ticket> {
    requireTicket(ticket);
    requireOptions("wait", options);
    const end = performance.now() + (options.waitMs ?? LONG_MS);
    for (;;) {
      const found = (await this.tickets(options)).find((each) => each.ticket === ticket);
      if (found?.state === "open") return found;
      if (found?.state !== "waiting") throw neverOpens(ticket, found);
      const left = end - performance.now();
      if (!(left > 0)) throw new Refused({ status: 0, code: "ticket.waits", detail: `ticket ${ticket} is waiting for approval by '${found.approver}'` });
      await rest(Math.min(TICKET_LOOK_MS, left), options.signal);
    }
  }

  /** Ends a ticket before its time. One that is over already stays so; `NotFound` if there is none of this number. */
  async endTicket(ticket: number, options?: CallOptions): Promise<void> {
    requireTicket(ticket);
    try {
      await this.#json({ method: "DELETE", path: `/v1/tickets/${ticket}` }, options);
    } catch (error) {
      if (!(error instanceof NotFound && (await this.tickets(options)).some((each) => each.ticket === ticket))) throw error;
    }
  }

  /** Deposits the one record that a collection holds on a subject. It replaces the whole record that was there. */
  async put<Collection extends keyof Collections & string>(
    collection: Collection,
    subject: string,
    record: Collections[Collection],
    options: DepositOptions = {},
  ): Promise<Deposit> {
    const path = `/v1/collections/${segment("collection", collection)}/subjects/${segment("subject", subject)}`;
    return this.#write("PUT", path, record, options);
  }

  /** Changes some fields of that record: those with null go, and those that are left out stay. */
  async patch<Collection extends keyof Collections & string>(
    collection: Collection,
    subject: string,
    fields: Changes<Collections[Collection]>,
    options: DepositOptions = {},
  ): Promise<Deposit> {
    const path = `/v1/collections/${segment("collection", collection)}/subjects/${segment("subject", subject)}`;
    return this.#write("PATCH", path, fields, options);
  }

  /** Deposits a record under a key of its own, into a collection that holds many on a subject. */
  async append<Collection extends keyof Collections & string>(
    collection: Collection,
    subject: string,
    key: string,
    record: Collections[Collection],
    options: Omit<DepositOptions, "ifVersion" | "ifNew"> = {},
  ): Promise<Deposit> {
    return this.#write("POST", recordPath(collection, subject, key), record, options);
  }

  /** Creates the record under this key, or replaces the whole record that has it. */
  async upsert<Collection extends keyof Collections & string>(
    collection: Collection,
    subject: string,
    key: string,
    record: Collections[Collection],
    options: DepositOptions = {},
  ): Promise<Deposit> {
    return this.#write("PUT", recordPath(collection, subject, key), record, options);
  }

  /** Changes some fields of one of many records, as `patch` does. */
  async correct<Collection extends keyof Collections & string>(
    collection: Collection,
    subject: string,
    key: string,
    fields: Changes<Collections[Collection]>,
    options: Omit<DepositOptions, "ifNew"> = {},
  ): Promise<Deposit> {
    return this.#write("PATCH", recordPath(collection, subject, key), fields, options);
  }

  /** Removes one of many records. */
  async remove(
    collection: keyof Collections & string,
    subject: string,
    key: string,
    options: Omit<DepositOptions, "ifNew"> = {},
  ): Promise<Deposit> {
    return this.#deposit({ method: "DELETE", path: recordPath(collection, subject, key) }, options);
  }

  /**
   * Adds to numeric fields atomically. A missing record or field counts as 0. The sum is not returned: read it through a flow.
   *
   * @param key null for a collection without a key
   */
  async increment<Collection extends keyof Collections & string>(
    collection: Collection,
    subject: string,
    key: string | null,
    amounts: Amounts<Collections[Collection]>,
    options: DepositOptions = {},
  ): Promise<Deposit> {
    requireOptions("deposit", options);
    const { ifVersion, ifNew = false, ifExists = false } = options;
    const conditions = { ifNew, ifExists, ...("ifVersion" in options && { ifVersion }) };
    const write = { op: "increment", collection, ...(key !== null && { key }), fields: amounts, ...conditions };
    const { results, receipt } = await this.#writeAll(subject, [write], options);
    return { ...(results[0] as Deposit), receipt };
  }

  /** Applies up to 100 writes to one subject, in order. Either all apply or none does. */
  async write(subject: string, writes: readonly Write<Collections>[], options: Omit<DepositOptions, keyof Conditions> = {}): Promise<Written> {
    requireOptions("writes", options);
    return this.#writeAll(subject, writes, options);
  }

  /** Sends writes for many people in batches. Await its `flush` before the process ends. */
  writer(options: WriterOptions<Collections> = {}): Writer<Collections> {
    requireOptions("writer", options);
    const send = async (body: string, erases: boolean) => {
      const call = { method: "POST", path: "/v1/writes", headers: { ...NDJSON_TYPE, "Idempotency-Key": randomUUID() }, body };
      return (await this.#transport.send(call, { ...(erases && { timeoutMs: LONG_MS }), ...options })).body.toString();
    };
    return new Writer(send, options.onOutcome);
  }

  /**
   * Deposits any number of rows, as fast as they can be stored. A bad row is passed over and told in the sum. Rows that
   * can be begun anew (an array, a function) are sent again whole when the connection breaks; others once.
   */
  async importRows<Collection extends keyof Collections & string>(
    collection: Collection,
    rows: Rows<Row<Collections[Collection]>>,
    options: ImportOptions = {},
  ): Promise<ImportSummary> {
    requireOptions("import", options);
    const path = `/v1/collections/${segment("collection", collection)}/import`;
    options.signal?.throwIfAborted();
    const [source, lines] = [new RowSource(rows), new Lines()];
    const call: Call = {
      method: options.merge ? "PATCH" : "POST",
      path,
      headers: { ...NDJSON_TYPE, "Idempotency-Key": options.idempotencyKey ?? randomUUID(), ...(options.ifExists && { "If-Match": "*" }), ...recreation(options) },
      body: (over) => lines.of(source, over),
      once: typeof rows !== "function" && !Array.isArray(rows),
    };
    const answer = await this.#transport.send(call, options).finally(() => source.close());
    const summary = parsed<ImportSummary>(answer.body.toString());
    for (const error of summary.errors ?? []) {
      error.line = lines.rowOf(error.line);
      error.detail = error.detail.replace(/^line (\d+)/, (_, line) => `line ${lines.rowOf(Number(line))}`); // It has the same value.
    }
    return summary;
  }

  /**
   * Streams a file into a field. The record's other fields stay. A Buffer or Blob is sent again after a failure. A stream is sent once, and
   * closed afterwards.
   *
   * @param key null for a collection without a key
   */
  async uploadFile<Collection extends keyof Collections & string>(
    collection: Collection,
    subject: string,
    key: string | null,
    field: keyof Collections[Collection] & string,
    source: FileSource,
    options: UploadOptions = {},
  ): Promise<Uploaded> {
    const body = new UploadBody(source, options);
    try {
      requireOptions("upload", options);
      if (body.name) requireText("name", body.name);
      const path = uploadPath(collection, subject, key, field) + query({ name: body.name || undefined });
      const headers = { ...body.headers, ...writeHeaders(options) };
      return await this.#json({ method: "PUT", path, headers, body: () => body.pieces(), once: body.once }, options);
    } finally {
      body.close();
    }
  }

  /** Creates a resumable upload of `size` bytes. A browser gives its `url` to a tus client as `uploadUrl`, and needs no certificate. */
  async createUpload<Collection extends keyof Collections & string>(
    collection: Collection,
    subject: string,
    key: string | null,
    field: keyof Collections[Collection] & string,
    size: number,
    options: CreateUploadOptions = {},
  ): Promise<UploadLink> {
    requireOptions("createUpload", options);
    const path = uploadPath(collection, subject, key, field) + query({ seconds: options.seconds });
    return this.#json({ method: "POST", path, headers: { ...creationHeaders(size, options), ...conditionHeaders(options) } }, options);
  }

  /** Opens a file that a flow gives, or a range of it. The stream fails if it is truncated, or if a whole file has another SHA-256. */
  async downloadFile<Collection extends keyof Collections & string>(
    flow: keyof Flows & string,
    subject: string,
    collection: Collection,
    key: string | null,
    field: keyof Collections[Collection] & string,
    options: DownloadOptions = {},
  ): Promise<Download> {
    requireOptions("download", options);
    const call = { method: "GET", path: downloadPath(flow, subject, collection, key, field), headers: rangeHeaders(options) };
    return downloadOf(await this.#transport.open(call, options), options.signal);
  }

  /** A short-lived URL of a file, for a `<video>` or `<img>` element. The flow needs `links`. Whoever holds the URL can read the file. */
  async fileLink<Collection extends keyof Collections & string>(
    flow: keyof Flows & string,
    subject: string,
    collection: Collection,
    key: string | null,
    field: keyof Collections[Collection] & string,
    options: FileLinkOptions = {},
  ): Promise<FileLink> {
    requireOptions("fileLink", options);
    const path = `${downloadPath(flow, subject, collection, key, field)}/link${query({ seconds: options.seconds })}`;
    return fileLinkOf(await this.#transport.send({ method: "POST", path }, options));
  }

  /** A subject's export together with their files, as a ZIP archive. The stream fails if it is truncated. */
  async exportArchive(subject: string, options?: CallOptions): Promise<Archive> {
    const call = { method: "GET", path: `/v1/subjects/${segment("subject", subject)}/export.zip` };
    return archiveOf(await this.#transport.open(call, options), options?.signal);
  }

  /** Everything that is held on a subject, and who received what and when (GDPR 15 and 20). */
  async export(subject: string, options?: CallOptions): Promise<Release<SubjectExport>> {
    return releaseOf(await this.#transport.send({ method: "GET", path: `/v1/subjects/${segment("subject", subject)}/export` }, options));
  }

  /**
   * A link with which a person sees their own data in the web console, for a party that serves them: hand it to whom your app has
   * signed in, and to nobody else.
   */
  async link(subject: string, options?: CallOptions): Promise<ConsoleLink> {
    return this.#json({ method: "POST", path: `/v1/subjects/${segment("subject", subject)}/links` }, options);
  }

  /** From now on flows give nothing on this subject but to the subject itself, or with `legal-hold: true` (GDPR 18). */
  async restrict(subject: string, options?: CallOptions): Promise<{ receipt: number }> {
    return this.#json({ method: "PUT", path: `/v1/subjects/${segment("subject", subject)}/restriction` }, options);
  }

  /** Lifts the restriction. */
  async unrestrict(subject: string, options?: CallOptions): Promise<{ receipt: number }> {
    return this.#json({ method: "DELETE", path: `/v1/subjects/${segment("subject", subject)}/restriction` }, options);
  }

  /**
   * What a subject chose about a use of their data, such as "marketing", and all beneath it (GDPR 7 and 21). From now on
   * no flow gives anything against it.
   */
  async choose(subject: string, use: string, choice: Choice, options?: CallOptions): Promise<{ receipt: number }> {
    const body = JSON.stringify({ choice });
    return this.#json({ method: "PUT", path: choicePath(subject, use), headers: JSON_TYPE, body }, options);
  }

  /** Takes back the objection to this use, or else the consents to it and beneath it. `Conflict` if a broader consent still covers it. */
  async withdrawChoice(subject: string, use: string, options?: CallOptions): Promise<{ receipt: number }> {
    return this.#json({ method: "DELETE", path: choicePath(subject, use), headers: { "Idempotency-Key": randomUUID() } }, options);
  }

  /** What a subject chose, by use. */
  async choices(subject: string, options?: CallOptions): Promise<Record<string, Choice>> {
    const path = `/v1/subjects/${segment("subject", subject)}/choices`;
    return (await this.#json<{ choices: Record<string, Choice> }>({ method: "GET", path }, options)).choices;
  }

  /**
   * Erases a subject (GDPR 17). When it answers, the vault has only what is `kept`. A mirrored app and recipients finish later. Both numbers are
   * indices of entries; 0 where a try before had done it and its answer was lost.
   */
  async erase(subject: string, options?: CallOptions): Promise<Erasure> {
    const call: Call = { method: "DELETE", path: `/v1/subjects/${segment("subject", subject)}`, headers: { "Idempotency-Key": randomUUID() } };
    let lost = false;
    const onRetry = (error: HoldfastError) => (lost ||= error.status === 0 && error.code !== "client.refused");
    try {
      return await this.#json({ ...call, onRetry }, { timeoutMs: LONG_MS, ...options });
    } catch (error) {
      if (lost && error instanceof NotFound && error.code === "vault.subject.unknown") return { asked: 0, done: 0 };
      throw error;
    }
  }

  /** The oldest 500 erasures that you have not acknowledged, of people whom you received by a flow with `erase-within` (GDPR 19). */
  async notices(options?: CallOptions): Promise<Notice[]> {
    return (await this.#json<{ notices: Notice[] }>({ method: "GET", path: "/v1/notices" }, options)).notices;
  }

  /** Says on record that your copies are erased, for this notice and all before it. Answers how many of them still waited. */
  async acknowledge(notice: number, options?: CallOptions): Promise<number> {
    const path = `/v1/notices/${segment("notice", String(notice))}/acknowledgement`;
    return (await this.#json<{ acknowledged: number }>({ method: "POST", path }, options)).acknowledged;
  }

  /**
   * Fetches the proof of what was deposited or received, for `checkReceipt` and to be kept: it holds without the server.
   *
   * @param of what another call answered, or the index of an entry
   */
  async receipt(of: number | { receipt?: number; salt?: string; body?: string }, options?: ReceiptOptions): Promise<Receipt> {
    const { receipt: index, salt, body } = typeof of === "number" ? { receipt: of } : of;
    if (index === undefined) {
      throw new Invalid({ status: 0, code: "client.receipt", detail: "this result has no receipt, because the call changed nothing" });
    }
    const [entry, proof] = await Promise.all(
      ["entries", "receipts"].map(async (kind) => this.#transport.send({ method: "GET", path: `/v1/${kind}/${index}` }, options)),
    );
    const receipt: Receipt = {
      index,
      entry: (entry as Answer).body.toString(),
      proof: (proof as Answer).body.toString(),
      ...(salt !== undefined && body !== undefined && { salt, body }),
    };
    const leaf = options?.private ? parsed<Entry>(receipt.entry) : undefined;
    if (leaf?.private === undefined) return receipt;
    const part = (await this.#transport.send({ method: "GET", path: `/v1/entries/${index}/private` }, options)).body.toString();
    withPrivate(leaf, part);
    return { ...receipt, private: part };
  }

  /** Whoever reads a page may change what the next one is asked for. */
  async *#pages<Page extends object>(
    path: string,
    parameters: Record<string, string | number | Date | undefined>,
    options?: CallOptions,
  ): AsyncGenerator<Release<Page>, void, undefined> {
    for (let cursor: string | undefined; ; ) {
      const page = releaseOf<Page & { next?: string }>(await this.#transport.send({ method: "GET", path: path + query({ ...parameters, cursor }) }, options));
      yield page;
      cursor = page.data.next;
      if (cursor === undefined) return;
    }
  }

  async #json<Value>(call: Call, options?: CallOptions): Promise<Value> {
    return parsed<Value>((await this.#transport.send(call, options)).body.toString());
  }

  async #write(method: string, path: string, record: unknown, options: DepositOptions): Promise<Deposit> {
    const fields = recordFields(record);
    try {
      return await this.#deposit({ method, path, headers: JSON_TYPE, body: recordText(fields) }, options);
    } catch (error) {
      if (!(error instanceof Invalid && error.code === "record.field.unknown" && isImplied(record as object, error.where ?? ""))) throw error;
      const { status, code, where, traceparent } = error;
      const advice = `'${where}' is a getter or an inherited property: correct its name, or give the class a toJSON that returns only the fields`;
      throw new Invalid({ status, code, where, traceparent, detail: `${error.detail}; ${advice}` });
    }
  }

  async #deposit(call: Call, options: DepositOptions): Promise<Deposit> {
    requireOptions("deposit", options);
    return this.#json({ ...call, headers: { ...call.headers, ...writeHeaders(options), ...recreation(options) } }, options);
  }

  async #writeAll(subject: string, writes: readonly UntypedWrite[], options: DepositOptions): Promise<Written> {
    const headers = { ...JSON_TYPE, "Idempotency-Key": options.idempotencyKey ?? randomUUID(), ...recreation(options) };
    const call = { method: "POST", path: `/v1/subjects/${segment("subject", subject)}/writes`, headers, body: writesText(writes) };
    return writtenOf((await this.#transport.send(call, options)).body.toString());
  }
}
