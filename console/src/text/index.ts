import type { Plan } from "../agreement/plan";
import { ENDPOINT_MARK, HANDOVER_MARK } from "../log/api";
import { plain } from "../parts/plain";
import { type Language, textsOf } from "./catalogue";
import type { Texts } from "./en";

export const UNITS = ["hour", "day", "week", "year"] as const;
export type Unit = (typeof UNITS)[number];

/** The log, the agreement, receipts and the program all count days in UTC. With the reader's own zone, one event would have two dates. */
const timeZone = "UTC";

function once<T>(make: () => T): () => T {
  let made: T | undefined;
  return () => (made ??= make());
}

/** An initialism, as in "IP address", keeps its capitals. */
const lower = (text: string): string => text.replace(/^\p{Lu}(?!\p{Lu})/u, (first) => first.toLowerCase());

/** Everything that depends on the language: words, and how numbers, times and countries are written. Its texts are loaded. */
export class Words {
  private readonly locale: string;

  constructor(readonly language: Language) {
    this.locale = navigator.languages.find((own) => own.startsWith(language)) ?? language;
  }

  /** A getter, because the single-file verifier evaluates all its modules before it has loaded the texts. */
  get t(): Texts {
    return textsOf(this.language);
  }

  // Browsers take long to make the first of each, and the page has other things to do then.
  private readonly numbers = once(() => new Intl.NumberFormat(this.locale));
  private readonly regions = once(() => new Intl.DisplayNames(this.locale, { type: "region" }));
  private readonly lists = once(() => new Intl.ListFormat(this.locale, { type: "conjunction" }));
  private readonly moments = once(() =>
    new Intl.DateTimeFormat(this.locale, { day: "numeric", month: "short", year: "numeric", hour: "2-digit", minute: "2-digit", second: "2-digit", timeZoneName: "short", timeZone }));
  private readonly days = once(() => new Intl.DateTimeFormat(this.locale, { dateStyle: "long", timeZone }));

  /** Makes the formats that nearly every page needs, while it waits for something else. */
  prepare(): void {
    this.moment(0);
    this.country("US");
    this.list([this.number(0)]);
  }

  number = (value: number): string => this.numbers().format(value);
  list = (items: string[]): string => this.lists().format(items);
  /** Whose signatures are missing: all of these, or some of them. */
  lacking = (left: { count: number; of: string[] } | undefined): string => {
    const names = this.list((left?.of ?? []).map(plain));
    return left && left.count < left.of.length ? this.t.orders.someOf(this.number(left.count), names) : names;
  };
  term = (key: string): string => plain(this.termOf(key));
  /** Why something was refused, by its code: what is rare is told by its kind. */
  reason = (code: string): string => {
    const { reasons } = this.t;
    return reasons[code] ?? (code.endsWith(".quorum") ? reasons["agreement.quorum"] : reasons[code.split(".")[0]!]) ?? reasons["other"]!;
  };
  /** What a refused request asked for. */
  operation = (name: string): string => this.t.report.operations[name] ?? plain(name);
  /** Several in one sentence: the first begins it. */
  terms = (keys: string[]): string => this.list(keys.map((key, i) => (i === 0 ? this.term(key) : lower(this.term(key)))));
  /** Entries name no person: "subject" asked. A caller outside the agreement has no name. */
  party = (name: string): string => (name === "subject" ? this.t.somebody : plain(name) || this.t.border.outsider);
  /** With seconds and the zone. */
  moment = (at: string | number): string => this.format(this.moments(), at);
  day = (at: string | number): string => this.format(this.days(), at);

  month = (at: string): string => new Intl.DateTimeFormat(this.locale, { month: "long", year: "numeric", timeZone }).format(new Date(at));
  time = (at: number): string => new Intl.DateTimeFormat(this.locale, { timeStyle: "long", timeZone }).format(at);
  bytes = (count: number): string => {
    const units = ["byte", "kilobyte", "megabyte", "gigabyte", "terabyte"] as const;
    const power = Math.min(Math.floor(Math.log10(Math.max(count, 1)) / 3), units.length - 1);
    return new Intl.NumberFormat(this.locale, { style: "unit", unit: units[power]!, unitDisplay: power ? "short" : "long", maximumSignificantDigits: 3 }).format(count / 1000 ** power);
  };
  /** In the binary units of the agreement's byte limits. */
  binaryBytes = (count: number, round = Math.round): string => {
    const units = ["B", "KiB", "MiB", "GiB", "TiB"];
    const power = Math.min(Math.floor(Math.log2(Math.max(count, 1)) / 10), units.length - 1);
    return `${this.number(round((count / 1024 ** power) * 10) / 10)} ${units[power]}`;
  };
  /** Of seconds, in at most two units. */
  duration = (seconds: number): string => {
    const units = [["day", 86_400], ["hour", 3600], ["minute", 60], ["second", 1]] as const;
    if (seconds > 0 && seconds < 0.05) return new Intl.NumberFormat(this.locale, { style: "unit", unit: "millisecond", unitDisplay: "short", maximumSignificantDigits: 2 }).format(seconds * 1000);
    const first = seconds < 1 ? 3 : units.findIndex(([, size]) => seconds >= size);
    const parts: string[] = [];
    let rest = seconds;
    for (const [unit, size] of units.slice(first, first + 2)) {
      const count = size === 1 ? Math.round(rest * 10) / 10 : Math.floor(rest / size);
      rest -= count * size;
      if (count || seconds < 1) parts.push(new Intl.NumberFormat(this.locale, { style: "unit", unit, unitDisplay: "short" }).format(count));
    }
    return parts.join(" ");
  };

  holdBasis = (basis: string): string => this.t.dataModel.holds.bases[basis] ?? plain(basis);
  holdDuration = (seconds: number): string => (seconds % 86_400 === 0 ? this.t.dataModel.holds.days(this.number(seconds / 86_400)) : this.duration(seconds));

  /** "first 3", as agreements write forms. */
  form = (text: string): string => {
    const [, words = "", count = ""] = /^([a-z ]+?)(?: (\d+).*)?$/.exec(text) ?? [];
    const said = this.t.part[words];
    return (typeof said === "function" ? said(count) : said) ?? plain(text);
  };
  /** "5000 subjects per day" or "16KiB per release", as agreements write them. */
  limit = (text: string): string => {
    const { counted, period, months } = this.t.limits;
    const [, amount = "", what = "", many = "", per = ""] = /^(\d+) ?(\S+) per (?:(\d+) )?([a-z]+)$/.exec(text) ?? [];
    const when = many && per.startsWith("month") ? months(many) : many ? undefined : period[per];
    const size = per === "release" && /^[KMG]?i?B$/.test(what) ? what : counted[what]?.[amount === "1" ? 0 : 1];
    return when && size ? `${this.number(Number(amount))} ${size} ${when}` : plain(text);
  };

  /** "10MiB per day" or "100MiB per address and hour", as agreements write a workload's limits. */
  byteLimit = (text: string): string => {
    const [, count = "", unit = "", per = ""] = /^(\d+) ?([A-Za-z]+) per (.+)$/.exec(text) ?? [];
    const when = per === "address and hour" ? this.t.workloads.perAddress : this.t.limits.period[per];
    return when ? `${this.number(Number(count))} ${unit} ${when}` : plain(text);
  };

  /** A whole hour, day, week or year. */
  span = (unit: Unit, since: number, until: number): string => {
    const parts: Record<Unit, Intl.DateTimeFormatOptions> = {
      hour: { weekday: "short", day: "numeric", month: "long", hour: "2-digit", minute: "2-digit" },
      day: { weekday: "long", day: "numeric", month: "long", year: "numeric" },
      week: { day: "numeric", month: "long", year: "numeric" },
      year: { year: "numeric" },
    };
    const format = new Intl.DateTimeFormat(this.locale, { ...parts[unit], timeZone });
    return `${unit === "hour" || unit === "week" ? format.formatRange(since, until - (unit === "week" ? 1 : 0)) : format.format(since)} (${timeZone})`;
  };

  country = (code: string): string => {
    try {
      return this.regions().of(code) ?? code;
    } catch {
      return plain(code); // none that there is
    }
  };
  countries = (codes: string[]): string => this.list(codes.map(this.country));
  /** The region outside which a party is abroad. */
  home = ({ region, home }: Plan): string => this.t.regions[region] ?? this.countries(home);
  /** A flow or a workload's endpoint by its name, or a handover or the requests without a flow in words. */
  channel = (flow: string): string => (flow === "" && this.t.border.other) || (flow.startsWith(HANDOVER_MARK) && this.t.handovers[flow.slice(HANDOVER_MARK.length)]) || plain(flow.startsWith(ENDPOINT_MARK) ? flow.slice(ENDPOINT_MARK.length) : flow);

  /** The words for a term, or for the nearest one above it with the rest of its key. */
  private termOf(key: string): string {
    for (let known = key; known; known = known.slice(0, Math.max(known.lastIndexOf("."), 0))) {
      const words = (this.t.terms as Record<string, string>)[known];
      if (words) return words + (known === key ? "" : ` (${key.slice(known.length + 1).replaceAll("_", " ")})`);
    }
    return key;
  }
  private format(format: Intl.DateTimeFormat, at: string | number): string {
    const date = new Date(typeof at === "string" && /T[\d:.]+$/.test(at) ? `${at}Z` : at); // browsers read a time without a zone as local
    return Number.isNaN(date.getTime()) ? plain(String(at)) : format.format(date);
  }
}
