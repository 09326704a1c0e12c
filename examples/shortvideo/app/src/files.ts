// How bytes travel between a browser and Holdfast. With APP_FILES_ORIGIN, they go directly, through links at that origin.
// Without it, the backend passes them on as streams. A confined backend must, because its agreement can have no links.

import { type Holdfast, HoldfastError, NotFound, type QueryResult } from "holdfast";

import { hf } from "./client.js";
import { HttpError, type Reply, type Request } from "./server.js";

export const filesOrigin = process.env.APP_FILES_ORIGIN ? new URL(process.env.APP_FILES_ORIGIN).origin : undefined;

/** The app sets name and type itself. A user's file name can contain a date or a place, and a declared type can be false. */
const KINDS = {
  avatar: { flow: "directory", collection: "profile", field: "avatar", name: "avatar.jpg", type: "image/jpeg", megabytesMax: 1 },
  video: { flow: "social", collection: "posts", field: "upload", name: "video.mp4", type: "video/mp4", megabytesMax: 500 },
} as const;

/** TypeScript cannot pair a collection with its field across the rows of a table. */
const client = hf as unknown as Holdfast;

export type Kind = keyof typeof KINDS;

export interface Place {
  kind: Kind;
  subject: string;
  /** A post's id. A profile has no key. */
  key: string | null;
}

export interface UploadTarget {
  url: string;
  /** True for a tus upload, false for one PUT. */
  resumable: boolean;
}

export function megabytesMax(kind: Kind): number {
  return KINDS[kind].megabytesMax;
}

/** Holdfast has no quota per person, so the app limits each upload. */
export function checkedSize(kind: Kind, given: string | null | undefined): number {
  if (!/^[1-9]\d{0,14}$/.test(given ?? "")) throw new HttpError(422, "This file is empty, or its size is missing.");
  if (Number(given) > megabytesMax(kind) * 1e6) throw new HttpError(413, `This file is too large. The limit is ${megabytesMax(kind)} MB.`);
  return Number(given);
}

/** `ownUrl` is the app's route that calls `passUpload` for this place. */
export async function uploadTarget({ kind, subject, key }: Place, size: number, ownUrl: string): Promise<UploadTarget> {
  if (!filesOrigin) return { url: ownUrl, resumable: false };
  const { collection, field, name, type } = KINDS[kind];
  const { path } = await client.createUpload(collection, subject, key, field, size, { name, type, ifExists: true });
  return { url: filesOrigin + path, resumable: true };
}

export async function passUpload({ kind, subject, key }: Place, { headers, body }: Request): Promise<Reply> {
  const { collection, field, name, type } = KINDS[kind];
  const size = checkedSize(kind, headers["content-length"]);
  await client.uploadFile(collection, subject, key, field, body, { name, type, size, ifExists: true });
  return { status: 204 };
}

/** The file's owner is not the viewer, so their absence must not look like the viewer's erasure. */
function asMissingFile(error: unknown): never {
  throw error instanceof NotFound ? new HttpError(404, "There is no such file.") : error;
}

/** The option with which a query or a batch also returns links to the files in these fields. */
export function withLinks(...fields: string[]): { links?: string[] } {
  return filesOrigin ? { links: fields } : {};
}

/** The link that came with a record. Undefined without one: the browser then asks the route that calls `passDownload`. */
export function linkTo(file: { id: string } | undefined, links: QueryResult<unknown>["links"]): string | undefined {
  const link = file && links?.[file.id];
  return link && `${filesOrigin}${link.path}`;
}

/** A link of its own, for a file whose record was read without one. Undefined without links. */
export async function downloadLink({ kind, subject, key }: Place): Promise<string | undefined> {
  if (!filesOrigin) return undefined;
  const { flow, collection, field } = KINDS[kind];
  return filesOrigin + (await client.fileLink(flow, subject, collection, key, field).catch(asMissingFile)).path;
}

export async function passDownload({ kind, subject, key }: Place, { headers }: Request): Promise<Reply> {
  const { flow, collection, field, type } = KINDS[kind];
  const ifRange = headers["if-range"];
  const options = { ...(headers.range && { range: headers.range }), ...(typeof ifRange === "string" && { ifRange }) };
  try {
    const { stream, size, length, range, etag } = await client.downloadFile(flow, subject, collection, key, field, options);
    return {
      status: range ? 206 : 200,
      body: stream,
      headers: {
        // These bytes come from the origin that has the session cookie, so they must never be a page, whatever type was stored.
        "Content-Type": type,
        "Content-Security-Policy": "default-src 'none'; sandbox",
        "Content-Length": String(length),
        "Accept-Ranges": "bytes",
        ETag: etag,
        ...(range && { "Content-Range": `bytes ${range.start}-${range.end}/${size}` }),
      },
    };
  } catch (error) {
    if (error instanceof HoldfastError && error.code === "file.range") return { status: 416 };
    return asMissingFile(error);
  }
}
