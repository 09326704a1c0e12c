// The program's analysis of one version of an agreement (src/analysis/matrix.h). The console has none of its own.
import { hasEnded } from "./ends";
import type { Party, Plan } from "./plan";
import { isAbroad, type Mark } from "./sheet";

/** One way by which a category reaches a party. */
export interface Way {
  party: string;
  category: string;
  mark: Mark;
  /** As written: "first 3". */
  form: string;
  /** As in an export: "fields", "lookup", "destination". */
  channel: string;
  use: string;
  line: number;
  /** Its last day. */
  until?: string;
  by?: "emergency" | "request";
  /** The party that passes it on. */
  through?: string;
  flow?: string;
  module?: string;
  index?: string;
  workload?: string;
  /** The name of a destination or port, or an origin. */
  endpoint?: string;
}

export interface Analysis {
  /** For each party and category, the most revealing first. */
  cells: Way[];
  flows: Record<string, Mark[]>;
  /** What each workload can hold, by category. */
  workloads: Record<string, Record<string, Mark>>;
  /** How anybody's values can get abroad at any time, without an entry about that person. */
  standing: { party: string; channel: string; countries: string[] }[];
  /** The further foreign countries that each party's data can reach. */
  onward: Record<string, string[]>;
  linking_flows: string[];
  release_countries: string[];
  /** These carry statistics or facts about a person, but no stored values. */
  lesser_channels: string[];
}

/** `forms` has more than one if they cannot be compared. An expired way fills only a cell that would be empty. */
export type Cell = Way & { forms: string[]; isExpired: boolean };

/** A workload's way out, briefly: "mail", "cdn.example", "logs", "staff". */
export const endpointOf = ({ endpoint, channel }: Way): string =>
  endpoint?.replace("https://", "") ?? (channel === "workload-logs" ? "logs" : "staff");

/** The cells at one time, by "category party". */
export function cellsOf({ cells }: Analysis, at: number): Map<string, Cell> {
  const out = new Map<string, Cell>();
  for (const way of cells) {
    const key = `${way.category} ${way.party}`;
    const known = out.get(key);
    const isExpired = hasEnded(way.until ?? "", at);
    if (!known || (known.isExpired && !isExpired)) out.set(key, { ...way, forms: [way.form], isExpired });
    else if (known.mark === way.mark && known.isExpired === isExpired && !known.forms.includes(way.form)) known.forms.push(way.form);
  }
  return out;
}

export type Sheet = { columns: Party[]; rows: { category: string; cells: (Cell | undefined)[] }[] };

/** The parties abroad come first. The trustee has no column: it holds everything. */
export function sheetOf(plan: Plan, analysis: Analysis, at: number): Sheet {
  const cells = cellsOf(analysis, at);
  const reached = new Set(analysis.cells.map(({ party }) => party));
  const columns = plan.parties.filter(({ name }) => reached.has(name)).sort((a, b) => Number(isAbroad(plan, b)) - Number(isAbroad(plan, a)));
  const categories = [...new Set(analysis.cells.map(({ category }) => category))].sort();
  return { columns, rows: categories.map((category) => ({ category, cells: columns.map(({ name }) => cells.get(`${category} ${name}`)) })) };
}
