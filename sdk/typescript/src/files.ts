// Descriptions of files, and the links by which a browser reaches them.

import { Invalid, noAnswer } from "./errors.js";
import { parsed } from "./json.js";
import { pseudonymsIn, type Release } from "./release.js";
import type { Answer, CallOptions } from "./transport.js";

/** What a read gives for a field of `type: file`. */
export interface FileDescription {
  id: string;
  name: string;
  type: string;
  size: number;
  /** In hex. */
  sha256: string;
}

/** The evidence of a download or a link, for `receipt`. `body` is the file's SHA-256 in hex, to which the entry commits. */
export type FileEvidence = Pick<Release<unknown>, "receipt" | "salt" | "body" | "pseudonym" | "referenced">;

/** It works without a certificate, so whoever holds it can use it. */
export interface Link {
  /** At the console's address if the server has one. */
  url: string;
  /** It works at the main address too. */
  path: string;
  /** RFC 3339, in UTC. */
  expires: string;
}

export type UploadLink = Link;

export interface FileLink extends Link, FileEvidence {
  file: FileDescription;
}

export interface FileLinkOptions extends CallOptions {
  /** A shorter lifetime than the flow's `links`. */
  seconds?: number | undefined;
}

export interface LinkOptions extends CallOptions {
  /** Also return links to the files: to all of them, or to those of fields such as "posts.video". */
  links?: boolean | readonly string[] | undefined;
}

export interface Linked {
  /** By the file's `id`. Absent if there are none. */
  links?: Record<string, Link>;
}

/** The option as the server takes it, or undefined if it asks for no links. */
export function wantedLinks(links: LinkOptions["links"]): true | readonly string[] | undefined {
  if (!links) return undefined;
  if (links === true) return links;
  if (!Array.isArray(links))
    throw new Invalid({ status: 0, code: "client.list", detail: 'expected true, or a list of fields such as ["posts.video"]' });
  return links.length > 0 ? links : undefined;
}

export function linksIn({ links }: Linked): Linked {
  return links === undefined ? {} : { links };
}

export function evidenceOf(answer: Answer, sha256: string): FileEvidence {
  const { "holdfast-receipt": receipt, "holdfast-salt": salt } = answer.headers;
  if (receipt === undefined || salt === undefined) throw noAnswer(answer.status);
  return { receipt: Number(receipt), salt, body: sha256, ...pseudonymsIn(answer) };
}

export function fileLinkOf(answer: Answer): FileLink {
  const { url, path, expires, file } = parsed<Partial<FileLink> & Link>(answer.body.toString());
  if (file === undefined) throw noAnswer(answer.status);
  return { url, path, expires, file, ...evidenceOf(answer, file.sha256) };
}
