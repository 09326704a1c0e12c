// Downloads of files and archives, as streams that fail unless they are complete.

import { createHash } from "node:crypto";
import { unescape } from "node:querystring";
import { Readable } from "node:stream";

import { Failed, Invalid, Unavailable, noAnswer } from "./errors.js";
import { type FileEvidence, evidenceOf } from "./files.js";
import type { CallOptions, StreamedAnswer } from "./transport.js";

/** Both ends are included, as in HTTP and `createReadStream`. */
export interface ByteRange {
  start: number;
  end: number;
}

export interface DownloadOptions extends CallOptions {
  /** Without `end`, up to the last byte. A text is the value of a Range header, such as a browser's. */
  range?: { start: number; end?: number | undefined } | string | undefined;
  /** The `etag` of an earlier download. If the file has been replaced since, all of the new one comes instead of the range. */
  ifRange?: string | undefined;
}

export interface Download extends FileEvidence {
  /** Read it to its end or destroy it: it holds a connection. */
  stream: Readable;
  /** Of the whole file. */
  size: number;
  /** How many bytes the stream has. */
  length: number;
  /** Present if the server sent a range. */
  range?: ByteRange;
  /** The type under which a browser may get the file. That of HTML is "application/octet-stream". */
  type: string;
  /** Without path separators and control characters. */
  name: string;
  /** The Content-Disposition header, for a backend that passes the file on. */
  disposition: string;
  etag: string;
  /** Of the whole file, in hex. */
  sha256: string;
}

export interface Archive extends Pick<FileEvidence, "receipt" | "salt"> {
  /** A ZIP archive. Read it to its end or destroy it: it holds a connection. The entry commits to its `export.json`. */
  stream: Readable;
  /** The sum of its files' sizes, for a progress bar. The archive is slightly larger. */
  contentSize: number;
}

/** The last record of a ZIP archive without a comment (APPNOTE 4.3.16). */
const ZIP_END = { signature: Buffer.from("PK\x05\x06", "latin1"), bytes: 22 };

function truncated(cause?: unknown): Unavailable {
  const detail = "the download is incomplete: the connection failed, or access to the file ended. Discard the data";
  return new Unavailable({ status: 0, code: "client.truncated", detail }, { cause });
}

export function rangeHeaders({ range, ifRange }: DownloadOptions): Record<string, string> {
  if (range === undefined || range === null) return {};
  if (typeof range !== "string") {
    const { start, end = start } = range;
    if (!Number.isSafeInteger(start) || !Number.isSafeInteger(end) || start < 0 || end < start) {
      // The server would ignore it and send the whole file.
      throw new Invalid({ status: 0, code: "client.range", detail: "a range must be { start, end } in whole bytes, with 0 <= start <= end" });
    }
  }
  return { Range: typeof range === "string" ? range : `bytes=${range.start}-${range.end ?? ""}`, ...(ifRange && { "If-Range": ifRange }) };
}

async function* piecesOf(body: Readable, signal: AbortSignal | undefined): AsyncGenerator<Buffer, void, undefined> {
  try {
    yield* body;
  } catch (error) {
    signal?.throwIfAborted();
    throw truncated(error);
  }
}

/** The last piece waits for the check, so that nobody who counts bytes takes a changed file for complete. */
async function* checkedFile(pieces: AsyncIterable<Buffer>, length: number, sha256: string | undefined): AsyncGenerator<Buffer, void, undefined> {
  const hash = sha256 === undefined ? undefined : createHash("sha256");
  let received = 0;
  let last: Buffer | undefined;
  for await (const piece of pieces) {
    hash?.update(piece);
    received += piece.length;
    if (received < length) yield piece;
    else last = piece;
  }
  if (received !== length) throw truncated();
  if (hash?.digest("hex") !== sha256) {
    throw new Failed({ status: 0, code: "client.digest", detail: "the downloaded bytes do not match the file's SHA-256: discard them" });
  }
  if (last !== undefined) yield last;
}

/** An archive has no declared length, and undici takes a closed connection for the end of some responses. */
async function* checkedArchive(pieces: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void, undefined> {
  let tail = Buffer.alloc(0);
  for await (const piece of pieces) {
    tail = Buffer.concat([tail, piece.subarray(-ZIP_END.bytes)]).subarray(-ZIP_END.bytes);
    yield piece;
  }
  if (tail.length < ZIP_END.bytes || tail.indexOf(ZIP_END.signature) !== 0) throw truncated();
}

/** Unlike `Readable.from`, it frees the connection at once when it is destroyed, also before the first read or during one. */
function streamOver(body: Readable, pieces: AsyncIterator<Buffer, void>): Readable {
  return new Readable({
    read() {
      pieces.next().then(
        ({ done, value }) => this.push(done ? null : value),
        (error: Error) => this.destroy(error),
      );
    },
    destroy(error, callback) {
      body.destroy();
      callback(error);
    },
  });
}

export function downloadOf(answer: StreamedAnswer, signal: AbortSignal | undefined): Download {
  const { headers, status, stream: body } = answer;
  const digest = /sha-256=:([^:]+):/.exec(headers["repr-digest"] ?? "")?.[1];
  const part = /^bytes (\d+)-(\d+)\/(\d+)$/.exec(headers["content-range"] ?? "");
  const length = Number(headers["content-length"]);
  if (digest === undefined || !Number.isSafeInteger(length) || (status === 206) !== (part !== null)) {
    body.destroy();
    throw noAnswer(status);
  }
  const sha256 = Buffer.from(digest, "base64").toString("hex");
  const size = part ? Number(part[3]) : length;
  const disposition = headers["content-disposition"] ?? "attachment";
  return {
    stream: streamOver(body, checkedFile(piecesOf(body, signal), length, length === size ? sha256 : undefined)),
    size,
    length,
    ...(part && { range: { start: Number(part[1]), end: Number(part[2]) } }),
    type: headers["content-type"] ?? "application/octet-stream",
    name: unescape(/filename\*=UTF-8''([^;]*)/.exec(disposition)?.[1] ?? ""),
    disposition,
    etag: headers.etag ?? "",
    sha256,
    ...evidenceOf(answer, sha256),
  };
}

export function archiveOf(answer: StreamedAnswer, signal: AbortSignal | undefined): Archive {
  const { receipt, salt } = evidenceOf(answer, "");
  const stream = streamOver(answer.stream, checkedArchive(piecesOf(answer.stream, signal)));
  return { stream, contentSize: Number(answer.headers["holdfast-content-size"]), receipt, salt };
}
