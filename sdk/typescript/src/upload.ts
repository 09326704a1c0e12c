// The bytes and headers of an upload.

import type { Blob } from "node:buffer";
import { Readable } from "node:stream";
import { types } from "node:util";

import { Invalid } from "./errors.js";
import type { CallOptions } from "./transport.js";
import type { Conditions } from "./writes.js";

/** Node's `Blob` and `File`, and those that the DOM's types describe. */
interface BlobLike extends Pick<Blob, "size" | "type"> {
  name?: string;
  slice(start: number, end: number): Pick<Blob, "arrayBuffer">;
}

/** A `Readable` and a web stream are async iterables. */
export type FileSource = Uint8Array | BlobLike | AsyncIterable<Uint8Array>;

export interface FileLabels {
  /** The file's name, which is stored with it. */
  name?: string | undefined;
  /** Its media type, such as "video/mp4". The default is "application/octet-stream". */
  type?: string | undefined;
}

export interface StreamOptions {
  /** The length of a stream, if it is known. The server can then refuse a file that is too large before it is sent. */
  size?: number | undefined;
  /** Called with the bytes handed to the connection so far. A retry counts from 0 again. */
  onProgress?: ((sent: number, size: number | undefined) => void) | undefined;
}

/** The conditions must hold at the creation, and again when the last byte arrives. */
export interface CreateUploadOptions extends CallOptions, FileLabels, Conditions {
  /** How long the upload may go without new bytes. The default is an hour. */
  seconds?: number | undefined;
}

const PIECE_BYTES = 256 * 1024;
/** Iterators and web streams that an upload has read from. Their remainder would be stored as the whole file. */
const used = new WeakSet<object>();

function invalid(detail: string): Invalid {
  return new Invalid({ status: 0, code: "client.file", detail });
}

function requireSize(size: number): void {
  if (!Number.isSafeInteger(size) || size < 0) throw invalid("the size must be a whole number of bytes");
}

function isBlob(source: FileSource): source is BlobLike {
  return "arrayBuffer" in source && "slice" in source;
}

/** The headers that create an upload by tus 1.0. */
export function creationHeaders(size: number, { name, type }: FileLabels): Record<string, string> {
  requireSize(size);
  const metadata = Object.entries({ filename: name, filetype: type }).flatMap(([key, text]) =>
    text ? [`${key} ${Buffer.from(text).toString("base64")}`] : [],
  );
  return { "Tus-Resumable": "1.0.0", "Upload-Length": String(size), ...(metadata.length > 0 && { "Upload-Metadata": metadata.join(",") }) };
}

/** The body of one PUT. It reads its source only as fast as the connection takes the bytes. */
export class UploadBody {
  /** True for a stream, which cannot be sent a second time. */
  readonly once: boolean;
  readonly name: string | undefined;
  readonly headers: Record<string, string>;
  readonly #source: FileSource;
  readonly #size: number | undefined;
  readonly #onProgress: StreamOptions["onProgress"];

  constructor(source: FileSource, options: FileLabels & StreamOptions) {
    const isSource =
      typeof source === "object" && source !== null && (types.isUint8Array(source) || isBlob(source) || Symbol.asyncIterator in source);
    if (!isSource) throw invalid("expected a Buffer, a Blob, a stream or an async iterable of bytes; for a path, pass createReadStream(path)");
    if (used.has(source) || (source instanceof Readable && (source.readableEnded || (source.destroyed && !source.errored)))) {
      throw invalid("this stream has already been read or closed: open the file again");
    }
    // An error before the first read, such as a missing file, would end the process. The first read throws it instead.
    if (source instanceof Readable) source.on("error", () => undefined);
    const blob = isBlob(source) ? source : undefined;
    const ownSize = types.isUint8Array(source) ? source.length : blob?.size;
    this.#source = source;
    this.#size = options.size ?? ownSize;
    this.#onProgress = options.onProgress;
    if (this.#size !== undefined) requireSize(this.#size);
    this.once = ownSize === undefined;
    this.name = options.name ?? blob?.name;
    this.headers = {
      "Content-Type": options.type || blob?.type || "application/octet-stream",
      ...(this.#size !== undefined && { "Content-Length": String(this.#size) }),
    };
  }

  /** The server stores the file when it has the declared size, so the last piece waits until the source has ended there. */
  async *pieces(): AsyncGenerator<Uint8Array, void, undefined> {
    const size = this.#size;
    let sent = 0;
    let last: Uint8Array | undefined;
    for await (const piece of this.#read()) {
      sent += piece.length;
      if (size !== undefined && sent > size) throw invalid(`the source has more than the ${size} bytes that \`size\` declares`);
      if (sent === size) {
        last = piece;
      } else {
        yield piece;
        this.#onProgress?.(sent, size);
      }
    }
    if (size !== undefined && sent < size) throw invalid(`the source ended after ${sent} of the ${size} bytes that \`size\` declares`);
    if (last === undefined) return;
    this.#onProgress?.(sent, size);
    yield last;
  }

  /** Frees the descriptor of a stream that was not read to its end. An HTTP request stays open, so that its sender can get the error. */
  close(): void {
    const source = this.#source;
    if (!(source instanceof Readable)) return;
    // Unlike resume(), a listener also discards the rest once the upload's iterator has let go.
    if ("httpVersion" in source) source.on("data", () => undefined);
    else source.destroy();
  }

  async *#read(): AsyncGenerator<Uint8Array, void, undefined> {
    const source = this.#source;
    if (isBlob(source)) {
      for (let at = 0; at < source.size; at += PIECE_BYTES) yield new Uint8Array(await source.slice(at, at + PIECE_BYTES).arrayBuffer());
      return;
    }
    if ("next" in source || "getReader" in source || source instanceof Readable) used.add(source);
    const chunks = types.isUint8Array(source) ? [source] : source instanceof Readable ? source.iterator({ destroyOnReturn: false }) : source;
    for await (const chunk of chunks as AsyncIterable<unknown>) {
      if (!types.isUint8Array(chunk)) throw invalid("the source must yield bytes, not text: open it without an encoding");
      for (let at = 0; at < chunk.length; at += PIECE_BYTES) yield chunk.subarray(at, at + PIECE_BYTES);
    }
  }
}
