// Releases, as they are read from a response's headers or from an item of its body.

import { noAnswer } from "./errors.js";
import { parsed } from "./json.js";
import type { Answer } from "./transport.js";

/** What left Holdfast, with what proves it. */
export interface Release<Data> {
  data: Data;
  /** Index of the entry in the evidence. */
  receipt: number;
  /** 16 bytes in hex. The entry has SHA-256 of these bytes and `body`. */
  salt: string;
  /** `data` in the exact bytes that came. */
  body: string;
  /**
   * Of the record, where the flow gives just one: for `ifVersion`. A text where the flow does not show all of it; the server
   * then lets nobody replace what was not shown.
   */
  version?: number | string;
  /** Of a flow with `erase-within`: keep it with your copy, since `notices` names by it who was erased. */
  pseudonym?: string;
}

/** The member `version` for an entity tag, or no member. */
export function versionIn(etag: string | undefined): { version?: number | string } {
  const version = /^"([^"]+)"$/.exec(etag ?? "")?.[1];
  if (version === undefined) return {};
  return { version: /^\d+$/.test(version) && Number.isSafeInteger(Number(version)) ? Number(version) : version };
}

export function releaseOf<Data>(answer: Answer): Release<Data> {
  const body = answer.body.toString();
  const data = parsed<Data>(body);
  if (answer.headers["holdfast-receipt"] === undefined) throw noAnswer(answer.status);
  const pseudonym = answer.headers["holdfast-pseudonym"];
  return {
    data,
    receipt: Number(answer.headers["holdfast-receipt"]),
    salt: String(answer.headers["holdfast-salt"]),
    body,
    ...versionIn(answer.headers.etag),
    ...(pseudonym !== undefined && { pseudonym }),
  };
}

export interface Line {
  pseudonym?: string;
  subject?: string;
  receipt: number;
  salt: string;
  data: unknown;
  error?: { status: number; code: string; detail: string; retry_after?: number };
}

export function releaseIn<Data>(line: Line, text: string): Release<Data> {
  // A quote within a text is escaped, so this is where the member begins. It is the last.
  const body = text.slice(text.indexOf(',"data":') + 8, text.lastIndexOf("}"));
  return {
    data: line.data as Data,
    receipt: line.receipt,
    salt: line.salt,
    body,
    ...(line.pseudonym !== undefined && { pseudonym: line.pseudonym }),
  };
}
