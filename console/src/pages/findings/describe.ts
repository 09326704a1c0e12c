import { plain } from "../../parts/plain";
import type { Words } from "../../text";
import type { Finding } from "./finding";

const PLACEHOLDER = /\{(\w+)\}/g;
const TIMES = ["until", "due", "last", "renews", "before"];
const NUMBERS = ["count", "releases", "spent", "amount"];

function format(words: Words, name: string, value: string): string {
  const t = words.t.findings;
  // A date without a time is the same day in every time zone.
  if (TIMES.includes(name)) return value.includes("T") ? words.moment(value) : words.day(`${value}T12:00`);
  if (NUMBERS.includes(name)) return words.number(Number(value));
  switch (name) {
    case "by":
    case "reviewers":
      return words.list(value.split(", ").map(plain));
    case "party":
      return value === "" ? t.stranger : value === "subject" ? t.people : plain(value);
    case "reason":
      return words.reason(value);
    case "text":
      return /^\d+ ?[KMGT]?i?B /.test(value) ? words.byteLimit(value) : words.limit(value);
    case "limit":
    case "target":
      return plain(value).replace(/^(certificates of|[a-z]+)[ :]/, (all, what: string) => (t.targets[what] ? `${t.targets[what]} ` : all));
    default:
      return plain(value);
  }
}

/** A finding's title and text in the reader's language. Returns undefined if the catalogue lacks its kind or needs other values. */
export function describe(words: Words, { kind, values }: Finding): { title: string; text: string } | undefined {
  const kinds: Partial<Record<string, string[]>> = words.t.findings.kinds;
  const [title, template] = kinds[`${kind}:${values["state"] ?? values["what"] ?? values["handover"]}`] ?? kinds[kind] ?? [];
  if (!title || !template) return undefined;
  const valuesIn = (part: string): (string | undefined)[] => Array.from(part.matchAll(PLACEHOLDER), ([, name]) => values[name!]);
  const text = template.replaceAll(/\[(.*?)\]/g, (_, part: string) => (valuesIn(part).every(Boolean) ? part : ""));
  if (valuesIn(text).includes(undefined)) return undefined;
  return { title, text: text.replaceAll(PLACEHOLDER, (_, name: string) => format(words, name, values[name]!)) };
}
