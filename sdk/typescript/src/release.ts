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
  /**
   * Likewise, of the other people whom the records reference. It is null if there are more than 128, which no header can hold:
   * read them by a batch or page by page.
   */
  referenced?: string[] | null;
}

/** The members `pseudonym` and `referenced` for the headers of a release. */
export function pseudonymsIn({ headers }: Answer): Pick<Release<unknown>, "pseudonym" | "referenced"> {
  const { "holdfast-pseudonym": pseudonym, "holdfast-referenced": list, "holdfast-referenced-count": count } = headers;
  return { ...(pseudonym !== undefined && { pseudonym }), ...(count !== undefined && { referenced: list?.split(/, */) ?? null }) };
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
  return {
    data,
    receipt: Number(answer.headers["holdfast-receipt"]),
    salt: String(answer.headers["holdfast-salt"]),
    body,
    ...versionIn(answer.headers.etag),
    ...pseudonymsIn(answer),
  };
}

export interface Line {
  pseudonym?: string;
  referenced?: string[];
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
    ...(line.referenced !== undefined && { referenced: line.referenced }),
  };
}
