import { type Kind, KINDS } from "./kinds";

export type { Kind };

/** One entry of the evidence (docs/reference/evidence.md). The members that not every kind has may be missing. */
export interface Entry {
  agreement: number;
  at: string;
  kind: string;
  party: string;
  flow?: string;
  to?: string;
  gives?: Record<string, Record<string, string>>;
  collection?: string;
  subject?: string;
  subjects?: number;
  records?: number;
  size?: number;
  count?: number;
  groups?: number;
  reason?: string;
  use?: string;
  operation?: string;
  lookup?: string[];
  /** The index that was queried or counted: "comments.by-video". */
  query?: string;
  /** Set if the record is another person's, and names the entry's subject in this field: "messages.sender". */
  reference?: string;
  /** Set if only the bytes of this file were released: "posts.video". */
  file?: string;
  /** Set if a link to `file`, or links to the files of `linked`, were released: the lifetime in seconds. */
  link?: number;
  /** The fields whose files got links together with the records. Such an entry has no `file`. */
  linked?: string[];
  /** Of `query.answered`: "count", or "none" for a query without results. Of a check or a rehearsal: "passed" or "failed". Of a snapshot: "saved", "final" or "failed". */
  result?: string;
  until?: string;
  document?: string;
  name?: string;
  version?: number;
  signed_by?: string[];
  module?: string;
  order?: string;
  purpose?: string;
  ticket?: number;
  minutes?: number;
  /** Of a ticket for a workload. `flow` then names the workload, and `subjects` is 0. */
  engineer?: string;
  /** 1 if the ticket is for a workload's code. */
  code?: number;
  notices?: number;
  /** Of `notices.reported`. */
  outcome?: string;
  erasures?: number[];
  hash?: string;
  product?: string;
  ending?: string;
  software?: string;
  started?: number;
  from?: string;
  digest?: string;
  run?: { module: string; product?: number };
  how?: string;
  /** Of a sign-in by staff: the person's key. */
  key?: string;
  /** Private: the name of who signed in, or the names of those who signed an order or to whom it delegates. Of `ticket.asked`, public: "rights" or "port". */
  staff?: string | string[];
  name_salt?: string;
  rules?: number;
  /** Of `certificate.used`: the certificate's serial number in hex. */
  serial?: string;
  workload?: string;
  /** The index of the entry that started the workload's instance. */
  instance?: number;
  machine?: string;
  destination?: string;
  endpoint?: string;
  connections?: number;
  sent?: number;
  listener?: string;
  findings?: string[];
  /** Of `workload.restored` and `workload.tested`: the index of the `workload.saved`. */
  snapshot?: number;
  /** 1 if the restored snapshot was logged as failed, because its files never settled. */
  marked?: number;
  /** 1 if the tested snapshot lacks nothing, and the restored data equalled it. */
  proven?: number;
  untested?: string[];
  /** Of `escrow.stored` and `escrow.rehearsed`: the index of the `escrow.fetched`. */
  backup?: number;
  /** Of a handover: the successor's address. */
  url?: string;
  /** Of a split entry: the commitment to its private part. */
  private?: string;
  /** Present once the private part is known. */
  salt?: string;
  spent?: { delta: string; epsilon: string };
}

/** True for the first start after a restore. The entries made between the backup and this one may be missing. */
export const isRestore = ({ kind, software = "" }: Entry): boolean => kind === "server.started" && software.endsWith("restored from a backup");

/** True for the start, end or confirmation of a finding's condition. Its kind is `refused`, but it counts no request. */
export const isCondition = ({ kind, count, operation = "" }: Pick<Entry, "kind" | "count" | "operation">): boolean =>
  kind === "refused" && count === 0 && operation.startsWith("condition-");

export function isKind(kind: string): kind is Kind {
  return (KINDS as readonly string[]).includes(kind);
}
