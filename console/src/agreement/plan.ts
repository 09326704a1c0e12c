import { type Collection, readCollections } from "./collections";
import { findCountries } from "./control";
import type { Gap } from "./gap";
import { type MailSignIn, readMailSignIn } from "./mail-sign-in";
import type { Party, Role } from "./party";
import { countriesOf } from "./regions";
import { hoursOf, linkSecondsOf } from "./span";
import { readWaivers, type Waiver } from "./waivers";
import { readWorkloads, type TicketTerms, type Workload } from "./workloads";
import { at, listAt, membersAt, type Node, readYaml, textAt } from "./yaml";

export type { Party, Role };

export interface Field {
  collection: string;
  field: string;
  /** "clear", "first 3"; of what is read "clear" or "aggregate". */
  form: string;
  line: number;
}

/** An index that a flow's recipient may query or count. */
export interface Grant {
  /** "comments.by-video". */
  name: string;
  collection: string;
  index: string;
  line: number;
}

export type By = "" | "emergency" | "request";
const byOf = (text: string): By => (text === "emergency" || text === "request" ? text : "");

export interface Flow {
  name: string;
  line: number;
  kind: "gives" | "run" | "aggregate";
  to: string;
  toSubject: boolean;
  /** What opens it: nothing has to, or the parties in an emergency, or one of them for each request. */
  by: By;
  /** Of one that gives by request: who approves a ticket, and for how much at most. */
  request?: TicketTerms;
  /** Its recipient is told of an erasure, and has so many hours to erase its own copy; 0 where it is not told. */
  eraseHours: number;
  use: string;
  /** What makes it lawful, if it says so: "consent". */
  basis: string;
  /** A record key that the flow gives is among them. */
  fields: Field[];
  finds: Field[];
  queries: Grant[];
  counts: Grant[];
  /** True if it also reads restricted people, and the records that a legal hold keeps after an erasure. */
  readsHolds: boolean;
  /** Set if its recipient can get links to the files that it gives: how long one lasts at most, and how long browsers may cache its file. */
  links?: { seconds: number; cacheSeconds: number; line: number };
  module: string;
  /** The product that its module makes, or runs with. */
  makes: string;
  runsWith: string;
  limits: string[];
  /** Its own last day, "2027-06-30"; "" where it has none. */
  until: string;
  /** `gives` as its entries spell it. */
  givesJson: string;
}

export interface Prohibition {
  line: number;
  category: string;
  to: string[];
  /** True if `to` names a party, false if it names countries. */
  isAboutParty: boolean;
  /** Its `owned-from`, in millionths. */
  controlPpm: number | undefined;
  unless: string;
  /** Of a bulk prohibition: "100000 subjects per 12 months". */
  atMost: string;
}

export interface Quorum {
  /** Parties, all of whom sign. */
  all: string[];
  any: number;
}

/** Who must have cosigned a checkpoint (c2sp.org/tlog-policy). A group's members stand before it, and the last is the quorum. */
export interface WitnessPolicy {
  keys: { name: string; key: string }[];
  groups: { name: string; need: number; of: string[] }[];
}

export interface Escrow {
  keyholders: string[];
  /** How many of them can open a backup together. */
  threshold: number;
  /** An older copy is overdue. */
  maxAgeHours: number;
}

/** What a signed agreement says, as far as the console shows and checks it. The document was checked before it was adopted. */
export interface Plan {
  name: string;
  version: number;
  /** Its last day; "" where it has none. */
  until: string;
  subjectsCountry: string;
  waivers: Waiver[];
  /** "EU" or "EEA" if the home region has a name. */
  region: string;
  /** The countries that are not abroad. */
  home: string[];
  /** The category of subject ids; "" if they are uncategorised. */
  idCategory: string;
  /** The parties that read the private parts of entries. Without any, entries are not split. */
  auditors: string[];
  servedBy: { party: string; line: number }[];
  mailSignIn: MailSignIn | undefined;
  /** The party is "" if the vault mirrors no database. */
  mirror: { party: string; eraseHours: number };
  logKey: string;
  escrow: Escrow | undefined;
  gap: Gap | undefined;
  witnesses: WitnessPolicy;
  parties: Party[];
  collections: Collection[];
  flows: Flow[];
  workloads: Workload[];
  prohibitions: Prohibition[];
  packs: string[];
  /** The SHA-256 of each rule pack, in hex. */
  packHashes: string[];
  change: Quorum;
  /** Who can replace the trustee without its signature; empty if the agreement does not say. */
  changeTrustee: Quorum;
  /** Who replaces a key that its party has lost; nobody where it does not say. */
  lostKey: Quorum;
  /** Who signs that a sealed module may run. */
  module: Quorum;
  /** Who signs a workload's release. */
  workload: Quorum;
  /** The parties under `changes.workload.seen-by`. */
  workloadSeenBy: string[];
  /** Who stops something by signature alone; nobody where it does not say. */
  suspend: Quorum;
  /** Who opens a flow that is shut otherwise. */
  emergency: Quorum;
  /** For so many hours at most. */
  emergencyHours: number;
}

const ppmOf = (percentage: string): number => Math.round(parseFloat(percentage) * 10_000);

function readParty(name: string, line: number, value: Node, home: string): Party {
  const texts = (term: string): string[] => listAt(value, term).map((item) => item.text ?? "");
  // A block scalar ends in a line feed.
  const lineAt = (term: string): string => textAt(value, term).replace(/[ \n]+$/, "");
  return {
    legalName: lineAt("legal-name"), contact: lineAt("contact"), delegable: texts("may-delegate") as Party["delegable"],
    name, line, role: textAt(value, "role") as Role, country: textAt(value, "country") || home, key: textAt(value, "key"),
    operatedBy: textAt(value, "operated-by"), controlledBy: texts("controlled-by"), viewedFrom: texts("viewed-from"),
    sharesWith: texts("shares-with"), safeguard: textAt(value, "safeguard"), countries: [],
    owners: listAt(value, "owners").map((owner) => ({
      country: textAt(owner, "country"), party: textAt(owner, "party"),
      share: ppmOf(textAt(owner, "share")),
    })),
  };
}

/** What the flow lets out or has read, field by field, in the document's order. */
function readFields(value: Node, kind: Flow["kind"], collections: Collection[]): Field[] {
  switch (kind) {
    case "gives":
      return membersAt(value, "gives").flatMap(({ name: collection, value: fields }) =>
        membersAt(fields).map(({ name, line, value: form }) => ({ collection, field: name, form: form.text ?? "", line })));
    case "run":
      return membersAt(value, "reads").flatMap(({ name: collection, line, value: fields }) =>
        (fields.items ?? [fields]).map((field) => ({ collection, field: field.text ?? "", form: "read", line })));
    case "aggregate": {
      const collection = textAt(value, "aggregate", "from");
      const all = collections.find(({ name }) => name === collection)?.fields.map(({ name }) => name) ?? [];
      const measured = membersAt(value, "aggregate", "measure").flatMap(({ value: measure }) =>
        measure.text === "count" ? all : [/^sum of (\S+) within /.exec(measure.text ?? "")?.[1] ?? ""]);
      const named = new Set([...listAt(value, "aggregate", "by").map((field) => field.text ?? ""), ...measured]);
      const line = at(value, "aggregate", "from")?.line ?? 0;
      return Array.from(named, (field) => ({ collection, field, form: "aggregate", line }));
    }
  }
}

/** Canonical JSON, as entries have it: members sorted. */
function spellGives(fields: Field[]): string {
  const sorted: Record<string, Record<string, string>> = {};
  const order = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);
  for (const collection of [...new Set(fields.map((given) => given.collection))].sort(order)) {
    const own = fields.filter((given) => given.collection === collection).sort((a, b) => order(a.field, b.field));
    sorted[collection] = Object.fromEntries(own.map(({ field, form }) => [field, form]));
  }
  return JSON.stringify(sorted);
}

const readGrants = (node: Node | undefined): Grant[] =>
  listAt(node).map(({ text: name = "", line }) => {
    const [collection = "", index = ""] = name.split(".");
    return { name, collection, index, line };
  });

function readFlow(name: string, line: number, value: Node, trustee: string, parties: Party[], collections: Collection[]): Flow {
  const kind = at(value, "gives") ? "gives" : at(value, "run") ? "run" : "aggregate";
  const [, via, to] = /^(subject via )?(.*)$/.exec(textAt(value, "to")) ?? [];
  const fields = readFields(value, kind, collections), links = at(value, "links");
  return {
    name, line, kind, to: to || trustee, toSubject: via !== undefined, by: byOf(textAt(value, "by")),
    ...(textAt(value, "by") === "request" && { request: {
      approver: readQuorum(at(value, "approved-by"), parties).all[0] ?? "", minutes: hoursOf(textAt(value, "for-at-most")) * 60, subjects: Number(textAt(value, "subjects-at-most")),
    } }),
    eraseHours: hoursOf(textAt(value, "erase-within")),
    use: textAt(value, "use"), basis: textAt(value, "basis"), fields,
    finds: listAt(value, "finds").map((found) => {
      const [collection = "", field = ""] = (found.text ?? "").split(".");
      return { collection, field, form: "clear", line: found.line };
    }),
    queries: readGrants(at(value, "queries")), counts: readGrants(at(value, "counts")), readsHolds: textAt(value, "legal-hold") === "true",
    ...(links && { links: { seconds: linkSecondsOf(links.text ?? ""), cacheSeconds: linkSecondsOf(textAt(value, "link-cache")), line: links.line } }),
    module: textAt(value, "run"), makes: textAt(value, "makes"), runsWith: textAt(value, "with"),
    limits: [...listAt(value, "limit").map((limit) => limit.text ?? ""), ...(at(value, "output") ? [`${textAt(value, "output")} per release`] : [])],
    until: textAt(value, "until"), givesJson: spellGives(fields),
  };
}

function readProhibition(node: Node): Prohibition {
  const to = at(node, "to");
  return {
    line: node.line, category: textAt(node, "never") || textAt(node, "bulk"),
    to: [...listAt(to, "country"), ...listAt(to, "party")].map((item) => item.text ?? ""),
    isAboutParty: at(to, "party") !== undefined, controlPpm: at(to, "owned-from") && ppmOf(textAt(to, "owned-from")),
    unless: textAt(node, "unless"), atMost: textAt(node, "at-most"),
  };
}

function readQuorum(node: Node | undefined, parties: Party[]): Quorum {
  const any = /^any (\d+)$/.exec(node?.text ?? "")?.[1];
  if (any) return { all: [], any: Number(any) };
  const named = listAt(node).map((item) => item.text ?? "");
  return { any: 0, all: parties.filter(({ name, role }) => named.includes(name) || named.includes(role)).map(({ name }) => name) };
}

function readWitnesses(node: Node | undefined): WitnessPolicy {
  const groups = [...membersAt(node, "groups"), { name: "", value: at(node, "quorum") }].map(({ name, value }) => {
    const of = listAt(value, "of").map((item) => item.text ?? ""), need = textAt(value, "need");
    return { name, of, need: need === "all" ? of.length : need === "any" ? 1 : Number(need) };
  });
  return { keys: membersAt(node, "keys").map(({ name, value }) => ({ name, key: value.text ?? "" })), groups };
}

const readEscrow = (node: Node | undefined, parties: Party[]): Escrow | undefined => node && {
  keyholders: readQuorum(at(node, "keyholders"), parties).all, threshold: Number(textAt(node, "threshold")), maxAgeHours: hoursOf(textAt(node, "max-age") || "2d"),
};

const readGap = (node: Node | undefined): Gap | undefined => node && { from: Number(textAt(node, "from")), to: Number(textAt(node, "to")), root: textAt(node, "root") };

/** Nothing for a document that is no agreement. */
export function readPlan(document: string): Plan | undefined {
  const root = readYaml(document);
  // A draft under `holdfast dev` has blank countries, which are read as in src/agreement/sections/parties.cc.
  const subjectsCountry = textAt(root, "subjects", "country") || "ZZ";
  const parties = membersAt(root, "parties").map(({ name, line, value }) => readParty(name, line, value, subjectsCountry));
  const trustee = parties.find(({ role }) => role === "trustee")?.name;
  if (!root || !trustee) return undefined;
  findCountries(parties);
  const collections = readCollections(root);
  const region = listAt(root, "subjects", "region").map((item) => item.text ?? "");
  return {
    region: region.length === 1 && countriesOf(region[0]!).length > 1 ? region[0]! : "", home: [...new Set([subjectsCountry, ...region.flatMap(countriesOf)])],
    idCategory: textAt(root, "subjects", "id-category"), auditors: readQuorum(at(root, "auditors"), parties).all,
    name: textAt(root, "agreement"), version: Number(textAt(root, "version")), until: textAt(root, "until"), subjectsCountry, waivers: readWaivers(root),
    mirror: { party: textAt(root, "subjects", "mirrored-by", "party"), eraseHours: hoursOf(textAt(root, "subjects", "mirrored-by", "erase-within")) },
    mailSignIn: readMailSignIn(root, collections),
    servedBy: listAt(root, "subjects", "served-by").map((item) => ({ party: item.text ?? "", line: item.line })),
    logKey: textAt(root, "log"), witnesses: readWitnesses(at(root, "witnesses")), parties, collections,
    flows: membersAt(root, "flows").map(({ name, line, value }) => readFlow(name, line, value, trustee, parties, collections)),
    workloads: readWorkloads(root, (node) => readQuorum(node, parties).all[0] ?? ""), prohibitions: listAt(root, "prohibitions").map(readProhibition),
    packs: listAt(root, "under").map((pack) => textAt(pack, "rules")), packHashes: listAt(root, "under").map((pack) => textAt(pack, "sha256")),
    change: readQuorum(at(root, "changes", "agreement", "signed-by"), parties), module: readQuorum(at(root, "changes", "module", "signed-by"), parties),
    suspend: readQuorum(at(root, "changes", "suspend", "signed-by"), parties), emergency: readQuorum(at(root, "changes", "emergency", "signed-by"), parties),
    workload: readQuorum(at(root, "changes", "workload", "signed-by") ?? at(root, "changes", "module", "signed-by"), parties),
    workloadSeenBy: readQuorum(at(root, "changes", "workload", "seen-by"), parties).all,
    escrow: readEscrow(at(root, "escrow"), parties), gap: readGap(at(root, "gap")),
    changeTrustee: readQuorum(at(root, "changes", "trustee", "signed-by"), parties),
    lostKey: readQuorum(at(root, "changes", "lost-key", "signed-by"), parties),
    emergencyHours: hoursOf(textAt(root, "changes", "emergency", "for-at-most")),
  };
}
