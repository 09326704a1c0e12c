import { Invalid } from "./errors.js";

// JavaScript passes over an option that it does not know. A misspelt guard would guard nothing, and a misspelt bound read everything.

const CALL = ["signal", "timeoutMs", "retryForMs", "traceparent", "ticket"];

/** The names of the options that each kind of call takes. */
const OPTIONS = {
  deposit: ["ifVersion", "ifNew", "ifExists", "recreate", "idempotencyKey", ...CALL],
  writes: ["recreate", "idempotencyKey", ...CALL],
  writer: ["onOutcome", ...CALL],
  write: ["op", "collection", "key", "fields", "ifVersion", "ifNew", "ifExists"],
  query: ["order", "limit", "cursor", "range", "search", "links", ...CALL],
  queryAll: ["order", "limit", "pageSize", "cursor", "range", "search", "links", ...CALL],
  import: ["merge", "ifExists", "recreate", "idempotencyKey", ...CALL],
  records: ["newest", "pageSize", "after", "before", "since", "until", ...CALL],
  changes: ["cursor", "keepAlives", ...CALL],
  upload: ["name", "type", "size", "onProgress", "ifVersion", "ifNew", "ifExists", "idempotencyKey", ...CALL],
  createUpload: ["name", "type", "seconds", "ifVersion", "ifNew", "ifExists", ...CALL],
  download: ["range", "ifRange", ...CALL],
  fileLink: ["seconds", ...CALL],
  wait: ["waitMs", ...CALL],
};

/** Throws `Invalid` for an option that this kind of call does not take. */
export function requireOptions(kind: keyof typeof OPTIONS, given: object): void {
  const known = OPTIONS[kind];
  const name = Object.keys(given).find((each) => !known.includes(each));
  if (name === undefined) return;
  const meant = known.find((each) => each.toLowerCase() === name.replace(/[_-]/g, "").toLowerCase());
  const detail = `there is no option ${name}; ${meant ? `use ${meant}` : `this call takes ${known.join(", ")}`}`;
  throw new Invalid({ status: 0, code: "client.option", detail });
}
