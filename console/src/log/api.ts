import type { Gap } from "../agreement/gap";
import type { Plan } from "../agreement/plan";
import type { CountryTotal } from "./countries";
import type { Place } from "./disclosed";
import type { Entry } from "./entry";
import type { FaultCode } from "./fault";

/** The data in the requests and responses of the worker (requests.ts). Everything here goes through structured cloning. */

/** Where a log is read: at an address, or from files that somebody chose, by their paths in the log. */
export type Source = { base: string; /** Fetch the private parts too, with this browser's session. */ asAuditor?: boolean } | { files: Map<string, File> };

/** What this browser remembers of the log from the last time. */
export interface Seen {
  key: string;
  size: number;
  /** In hex. */
  root: string;
  at: string;
  /** The hashes of its agreements, newest first. Records of earlier releases lack them. */
  documents?: string[];
}

export interface Trouble {
  code: FaultCode;
  where: string;
}

export interface Opened {
  origin: string;
  /** The log's verifier key. */
  key: string;
  size: number;
  root: string;
  /** As the server has it: another one says that there is more. */
  checkpoint: string;
  /** When the newest entry was made, and under which version of the agreement; of an empty log "" and 0. */
  newest: string;
  version: number;
  /** The log goes on from what was seen: its past is the same. */
  consistent: boolean;
  /** The record that the log was compared with. */
  seen?: Seen;
  /** Set if the parties have declared the loss of entries that were seen. */
  lost?: Gap;
  /** The private parts of split entries are read too. */
  isAudited: boolean;
  /** What is wrong with it, if it can be shown all the same. */
  trouble?: Trouble;
}

/** An agreement that is or was in force, newest first. */
export interface Adoption {
  version: number;
  /** Of its entry. */
  index: number;
  at: string;
  /** SHA-256 of the document, in hex. */
  document: string;
  text: string;
  plan: Plan;
  /** The parties whose signatures stand under it. */
  signedBy: string[];
}

export const NO_FLOW = "-";
export interface Filter {
  /** "refused" finds what counts as a refusal, and "condition" the entries of findings' conditions. */
  kind: string;
  party: string;
  /** NO_FLOW finds the entries that name none. */
  flow: string;
  /** A pseudonym. */
  subject?: string;
  workload?: string;
}

/** What went by one flow to one party, or was refused it, in a time. */
export interface Passage {
  /** A flow's name, a handover's after HANDOVER_MARK, or an endpoint's label after ENDPOINT_MARK. */
  flow: string;
  party: string;
  /** Where the party was by the agreement of the time. */
  place?: Place | undefined;
  /** Some private parts are not known, so `records`, `bytes` and `people` are too low. */
  isPartial?: boolean;
  releases: number;
  /** Only of a workload's endpoint, which has no releases. For a log reader, it counts the reads. */
  connections?: number;
  records: number;
  bytes: number;
  /** 0 where the entries name nobody, as those of totals do. */
  people: number;
  /** In which data went, by the entries: "clear", "first 3". */
  forms: string[];
  /** The fields that went in the clear, sorted: "profile.email". */
  clear: string[];
  /** Refused requests by their operation and reason: "export caller.serves". */
  refused: Record<string, number>;
  /** Runs of a sealed module that released no output. */
  failed?: number;
  /** Releases in each of TREND equal parts of the time. */
  trend: number[];
}
export const TREND = 24;
/** No flow's name begins with it. */
export const HANDOVER_MARK = ":";
/** Likewise. */
export const ENDPOINT_MARK = "@";

export interface Counted {
  passages: Passage[];
  countries: CountryTotal[];
  /** Entries of the time, and how many of them were read. */
  all: number;
  done: number;
}

export interface Finding {
  /** The entry. */
  index: number;
  code: string;
}

export interface Witnessed {
  isMet: boolean;
  by: string[];
  missing: string[];
}

/** The key that a party got without its own signature. */
export interface ReplacedKey {
  entry: number;
  party: string;
  key: string;
}

/** A start from a backup. */
export interface Restore {
  entry: number;
  at: string;
}

/** `from` is also the index of the entry that declares it. */
export interface DeclaredGap extends Pick<Gap, "from" | "to"> {
  at: string;
}

/** The entries that a person's export names. */
export interface OwnEntries {
  entries: { index: number; entry: Entry }[];
  /** The leaf commits to another private part, or the part is about somebody else. */
  wrong: number[];
  /** How many are newer than the checkpoint. */
  pending: number;
}

export interface Checked {
  size: number;
  releases: number;
  adoptions: number;
  /** Entries whose private part was not read. */
  withheld: number;
  restores: Restore[];
  gaps: DeclaredGap[];
  findings: Finding[];
  /** The parties' keys were those of the log's first agreement: the reader entered none. */
  believesLog: boolean;
  /** Parties whose keys the reader would have to enter too, to know that the first agreement is theirs. */
  missingKeys: string[];
  replacedKeys: ReplacedKey[];
  witnessed: Witnessed | undefined;
}

export interface Receipt {
  index: number;
  size: number;
  origin: string;
  entry: string;
  /** Of an entry under the agreement in force, if its log is open. */
  witnessed?: Witnessed | undefined;
}
