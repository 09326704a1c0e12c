import { carried, tellsId } from "./carried";
import { findSpread } from "./control";
import { carriedByCount, carriedByQuery, categoryOf, givesRecordIds, isKey, revealedKeys, shownByChildren } from "./data-model";
import { hasEnded, lastDayOf } from "./ends";
import { holdingsOf } from "./holdings";
import { SIGN_IN_USE } from "./mail-sign-in";
import type { By, Field, Flow, Party, Plan } from "./plan";
import { administratorsOf } from "./waivers";
import type { Endpoint } from "./workloads";

/** How much of a value arrives; the last reveals most. */
export const MARKS = ["aggregate", "token", "generalised", "sealed", "asked", "clear"] as const;
export type Mark = (typeof MARKS)[number];
/** The letters that `holdfast agreement show` prints too. In every language, a mark's label begins with its letter. */
export const LETTERS: Record<Mark, string> = { aggregate: "A", token: "T", generalised: "G", sealed: "S", asked: "R", clear: "C" };

/** Nothing for what is redacted: it does not arrive. */
export function markOf(form: string): Mark | undefined {
  if (form === "redacted") return undefined;
  if (form === "clear" || form === "token" || form === "aggregate") return form;
  return form === "read" ? "sealed" : "generalised";
}

/** The most revealing form in which a category can reach a party. */
export interface Cell {
  mark: Mark;
  /** As written, "first 3"; of a sealed module its name. */
  form: string;
  /** Empty where subjects' own requests are passed on. */
  flow: string;
  line: number;
  /** By whom, when it does not leave to the party itself. */
  passedOn: string;
  /** Through what a module writes to its log. */
  log: boolean;
  /** People are found by it. */
  finds: boolean;
  /** The index whose queries or counts disclose it. */
  index?: { name: string; access: "query" | "count" };
  /** What opens the flow, as of Flow. */
  by: By;
  /** The flow's last day has passed, and the category arrives in no other way. */
  isExpired: boolean;
  /** The destination, port or log access through which a workload can send it. `flow` is then empty. */
  endpoint?: Endpoint;
  /** The party carries sign-in mail, or can sign in with a mailed code. `flow` is then empty. */
  signIn?: "mail" | "code";
  /** The workload that the party administers without a ticket, because `staff` is waived. `flow` is then empty. */
  administers?: string;
}

export interface Sheet {
  /** Abroad first. The trustee has no column: it holds everything. */
  columns: Party[];
  rows: { category: string; cells: (Cell | undefined)[] }[];
}

export function isAbroad(plan: Plan, party: Party): boolean {
  return party.countries.some((country) => !plan.home.includes(country));
}

interface Source extends Cell {
  to: string;
  category: string;
  use: string;
  level: number;
}

const LEVELS = ["aggregate", "token", "generalised", "clear"];
const levelOf = (mark: Mark): number => (mark === "sealed" || mark === "asked" ? LEVELS.indexOf("clear") : LEVELS.indexOf(mark));

function sourcesOf(plan: Plan, at: number): Source[] {
  const categories = new Map(plan.collections.flatMap(({ name, fields }) => fields.map((field) => [`${name}.${field.name}`, field.category])));
  const out: Source[] = [];
  const add = (to: string, flow: Flow | undefined, name: string, mark: Mark, form: string, line: number, how: Partial<Source> = {}): void => {
    const isExpired = flow !== undefined && hasEnded(how.log ? plan.until : lastDayOf(plan, flow), at);
    out.push({ isExpired, to, flow: flow?.name ?? "", use: flow?.use ?? "", category: categories.get(name) ?? name, mark, form, line, level: levelOf(mark),
               passedOn: "", log: false, finds: false, by: flow?.by ?? "", ...how });
  };
  const held = [...categories.keys(), ...plan.collections.map(({ keyCategory }) => keyCategory), plan.idCategory].filter(Boolean);
  for (const { party, line } of plan.servedBy) for (const name of held) add(party, undefined, name, "asked", "", line);
  for (const flow of plan.flows) {
    if (flow.kind === "run") {
      const all = carried(plan, flow);
      for (const { name } of plan.parties.filter(({ role }) => role === "overseer")) {
        for (const read of all) add(name, flow, `${read.collection}.${read.field}`, "sealed", flow.module, read.line, { log: true });
      }
      if (!flow.makes) for (const read of all) add(flow.to, flow, `${read.collection}.${read.field}`, "sealed", flow.module, read.line);
      continue;
    }
    const addAll = (fields: Field[], how: Partial<Cell> = {}): void => {
      for (const given of fields) {
        const mark = markOf(given.form), category = categoryOf(plan, given);
        if (mark && category) add(flow.to, flow, category, mark, given.form, given.line, how);
      }
    };
    const addIds = (isGiven: boolean): void => void (isGiven && plan.idCategory && add(flow.to, flow, plan.idCategory, "clear", "clear", flow.line));
    // The order is that of the program's channels, because the first of two equal sources fills the cell.
    addAll(flow.fields.filter((given) => !isKey(plan, given)));
    addAll(flow.finds, { finds: true });
    addIds(tellsId(plan, flow));
    addAll(revealedKeys(plan, flow));
    addIds(givesRecordIds(plan, flow));
    for (const grant of flow.queries) addAll(carriedByQuery(plan, grant), { index: { name: grant.name, access: "query" } });
    for (const grant of flow.counts) addAll(carriedByCount(plan, grant), { index: { name: grant.name, access: "count" } });
  }
  for (const flow of plan.flows) {
    for (const { collection, field } of shownByChildren(plan, flow)) {
      const isOfOthers = plan.collections.some(({ name, from }) => name === collection && from.some((party) => party !== flow.to));
      if (isOfOthers) add(flow.to, flow, `${collection}.${field}`, "clear", "clear", flow.line);
    }
  }
  if (plan.mailSignIn) {
    const { relay, address, parties, line } = plan.mailSignIn;
    add(relay, undefined, address, "clear", "clear", line, { signIn: "mail", use: SIGN_IN_USE });
    for (const party of parties) for (const name of held) add(party, undefined, name, "asked", "", line, { signIn: "code", use: SIGN_IN_USE });
  }
  return [...out, ...sourcesOfWorkloads(plan, at), ...sourcesOfRights(plan, at)];
}

/** A workload can send all that it holds to each destination and log reader, and through each port to a party. Times make no cell, as in exports. */
function sourcesOfWorkloads(plan: Plan, at: number): Source[] {
  return plan.workloads.flatMap((workload) => {
    const holdings = holdingsOf(plan, workload).filter(({ kind }) => kind !== "time");
    const ways: Pick<Source, "to" | "use" | "line" | "by" | "endpoint" | "administers">[] = [
      ...workload.endpoints.filter(({ party }) => party).map((endpoint) => ({
        to: endpoint.party, use: endpoint.use, line: endpoint.line, by: endpoint.kind === "logs" || endpoint.kind === "staff" ? "request" as const : "" as const, endpoint })),
      ...administratorsOf(plan, workload).map(({ party, line }) => ({ to: party, use: "essential.service.operations", line, by: "" as const, administers: workload.name })),
    ];
    return ways.flatMap((way) => holdings.map(({ category, form }): Source => {
      const mark = markOf(form) ?? "clear";
      return { ...way, isExpired: hasEnded(plan.until, at), flow: "", category, mark, form, level: levelOf(mark), passedOn: "", log: false, finds: false };
    }));
  });
}

/** A request for rights is refused if the vault does not know its account, so staff can test ids. */
function sourcesOfRights(plan: Plan, at: number): Source[] {
  return plan.workloads.filter(({ staff }) => staff?.hasRights && plan.idCategory).flatMap(({ endpoints }) =>
    endpoints.filter(({ kind }) => kind === "staff").map((endpoint): Source => ({
      isExpired: hasEnded(plan.until, at), to: endpoint.party, flow: "", use: endpoint.use, category: plan.idCategory, mark: "clear", form: "clear",
      line: endpoint.line, level: levelOf("clear"), passedOn: "", log: false, finds: false, by: "request", endpoint,
    })));
}

/** Of two forms of one sort the more precise: a longer prefix, a narrower band, a month before a year. */
function precision(form: string): number {
  const [, words = "", number = "0"] = /^([a-z ]+?) ?(\d+)?(?: decimals?)?$/.exec(form) ?? [];
  if (words === "first" || words === "place to") return Number(number);
  return words === "range of" || words === "age band of" ? -Number(number) : Number(words === "month");
}

/**
 * Which category can reach whom in which form, ownership, operation and passing on followed to their end. It says what
 * `holdfast agreement show` says; a test holds the one against the other. A flow that has expired by `at` fills only cells that
 * would be empty otherwise.
 */
export function makeSheet(plan: Plan, at = 0): Sheet {
  const sources = sourcesOf(plan, at);
  const spread = findSpread(plan.parties);
  const columns = plan.parties.filter(({ role }) => role !== "trustee");
  const rows = new Map<string, (Cell | undefined)[]>();
  const better = (a: [Source, number], b: [Source, number]): number =>
    Number(a[0].isExpired) - Number(b[0].isExpired) || b[0].level - a[0].level || Number(a[0].by !== "") - Number(b[0].by !== "") || a[1] - b[1] || precision(b[0].form) - precision(a[0].form) || sources.indexOf(a[0]) - sources.indexOf(b[0]);
  columns.forEach(({ name }, column) => {
    // For each category and use the best way; of these the mark that reveals most.
    const best = new Map<string, [Source, number]>();
    for (const source of sources) {
      const way = spread.get(source.to)?.get(name);
      const key = `${source.category}\n${source.use}`;
      const before = best.get(key);
      if (way && (!before || better([source, way.steps], before) < 0)) best.set(key, [source, way.steps]);
    }
    for (const [, [source, steps]] of [...best].sort(([a], [b]) => (a < b ? -1 : 1))) {
      const cells = rows.get(source.category) ?? Array<Cell | undefined>(columns.length).fill(undefined);
      rows.set(source.category, cells);
      const before = cells[column];
      const more = before ? Number(before.isExpired) - Number(source.isExpired) || MARKS.indexOf(source.mark) - MARKS.indexOf(before.mark) : 1;
      // Of two that reveal as much the one that is always open says more than one that somebody has to open.
      if (more < 0 || (more === 0 && (before?.by === "" || source.by !== ""))) continue;
      cells[column] = { ...source, passedOn: steps > 0 ? (spread.get(source.to)?.get(name)?.by ?? "") : "" };
    }
  });
  const used = columns.map((party, i) => ({ party, i })).filter(({ i }) => [...rows.values()].some((cells) => cells[i]));
  used.sort((a, b) => Number(isAbroad(plan, b.party)) - Number(isAbroad(plan, a.party)));
  return {
    columns: used.map(({ party }) => party),
    rows: [...rows].sort(([a], [b]) => (a < b ? -1 : 1)).map(([category, cells]) => ({ category, cells: used.map(({ i }) => cells[i]) })),
  };
}
