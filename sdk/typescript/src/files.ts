// Descriptions of files, and the links by which a browser reaches them.

import { noAnswer } from "./errors.js";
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
export interface UploadLink {
  /** At the console's address if the server has one. */
  url: string;
  /** It works at the main address too. */
  path: string;
  /** RFC 3339, in UTC. */
  expires: string;
}

export interface FileLink extends UploadLink, FileEvidence {
  file: FileDescription;
}

export interface FileLinkOptions extends CallOptions {
  /** A shorter lifetime than the flow's `links`. */
  seconds?: number | undefined;
}

export function evidenceOf(answer: Answer, sha256: string): FileEvidence {
  const { "holdfast-receipt": receipt, "holdfast-salt": salt } = answer.headers;
  if (receipt === undefined || salt === undefined) throw noAnswer(answer.status);
  return { receipt: Number(receipt), salt, body: sha256, ...pseudonymsIn(answer) };
}

export function fileLinkOf(answer: Answer): FileLink {
  const { url, path, expires, file } = parsed<Partial<FileLink> & UploadLink>(answer.body.toString());
  if (file === undefined) throw noAnswer(answer.status);
  return { url, path, expires, file, ...evidenceOf(answer, file.sha256) };
}
