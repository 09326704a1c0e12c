// A person's export. An export that an earlier release saved can lack the optional members.

/** What one party received in one way, and how often. */
export interface ExportRecipient {
  to: string;
  /** Empty for exports and links. */
  flow: string;
  channel?: "fields" | "module-output" | "exports" | "link" | "file-link" | "sign-in-mail";
  use?: string;
  /** By the agreement that was in force at the time, as are `countries` and `abroad`. */
  "legal-name"?: string;
  countries?: string[];
  abroad?: boolean;
  /** The form of each field, by collection. */
  gives: Record<string, Record<string, string>>;
  /** The fields by which the party found the person. */
  "found-by"?: string[];
  /** The index that led to the person's records, such as "comments.by-video". */
  query?: string;
  /** The field by which another subject's record named the person, such as "messages.sender". */
  "referenced-by"?: string;
  /** The field whose file it downloaded or got a link to, such as "posts.video". */
  file?: string;
  /** The fields to whose files it got links together with the records. Anybody who holds a link can use it. */
  linked?: string[];
  /** What it received besides fields and keys, such as the subject id. */
  also?: string[];
  times: number;
  first: string;
  last: string;
}

/** A standing channel, which leaves no entry for each person. */
export interface ExportChannel {
  channel: string;
  /** A description for people. */
  does: string;
  /** Absent for the public log and for links to files, as are `countries` and `abroad`. */
  to?: string;
  countries?: string[];
  abroad?: boolean;
  /** Of the public log: whether anybody can link the entries about one person. */
  linkable?: boolean;
  /** Of links to files: how long a browser may show its cached copy, also after an erasure. */
  "link-cache-seconds"?: number;
  flow?: string;
  collection?: string;
  "in-force": boolean;
  /** What the channel can disclose, such as "profile.email" or "subject ids". */
  carries?: string[];
}

/** A party that has a legal name or a contact. The parties state these themselves, so show them as text. */
export interface ExportParty {
  name: string;
  role: "operator" | "trustee" | "overseer" | "recipient";
  "legal-name"?: string;
  /** An e-mail address, an https URL, or other text such as a postal address. */
  contact?: string;
  countries: string[];
  /** False for a party or a legal name that only an earlier version of the agreement has. */
  "in-force": boolean;
}

export interface ExportCollection {
  categories: Record<string, string>;
  "kept-for-seconds"?: number;
  /** For each reference field, what the erasure of the person in it does. */
  "on-erasure"?: Record<string, "remove" | "blank" | "keep">;
  /** What this export leaves out, and why. */
  withheld?: { fields: string[]; reason: string }[];
  /** The terms under which the records would outlast an erasure. */
  "legal-hold"?: { basis: string; "for-seconds": number; reason: string };
  records: { key?: string; deposited: string; fields: Record<string, unknown>; "missing-files"?: MissingFile[] }[];
}

/** Other subjects' records that name the person. */
export interface ExportReferences extends Omit<ExportCollection, "records"> {
  /** `as` has the fields that name the person. `subject` is the id of the record's subject. If it is withheld, so is `deposited`. */
  records: { as: string[]; subject?: string; key?: string; deposited?: string; fields: Record<string, unknown>; "missing-files"?: MissingFile[] }[];
}

/** The app has this file, and the vault lacks it or has an earlier copy. */
interface MissingFile {
  field: string;
  name: string;
  reason: "queued" | "failed" | "too-large";
  detail: string;
}

export interface SubjectExport {
  subject: string;
  pseudonym: string;
  agreement: string;
  version: number;
  exported: string;
  restricted: boolean;
  /** What the restriction does not stop, in English. */
  "restriction-exceptions"?: string;
  "missing-file-count"?: number;
  /** Releases before the last restore may be missing. They could reach these foreign countries, or by links any. */
  restored?: { at: string; detail: string; countries: string[]; links: boolean };
  choices: { use: string; choice: "objected" | "consented"; since: string }[];
  collections: Record<string, ExportCollection>;
  "referenced-in"?: Record<string, ExportReferences>;
  recipients: ExportRecipient[];
  channels?: ExportChannel[];
  parties?: ExportParty[];
  /** The private parts of the log entries about this person. Anybody who has them can link those entries. */
  entries?: { index: number; private: string }[];
  [member: string]: unknown;
}
