export { Holdfast } from "./client.js";
export type {
  Aggregate,
  AnyCollections,
  AnyFlows,
  BatchLine,
  ChangesOfSubjects,
  Choice,
  ConsoleLink,
  Deposit,
  DepositOptions,
  Erasure,
  Found,
  Groups,
  ImportOptions,
  ImportSummary,
  KeyedRecord,
  Options,
  ReceiptOptions,
  RecordPage,
  RecordsOptions,
  Row,
  Rows,
  SubjectChange,
  SubjectPage,
  Uploaded,
  UploadOptions,
} from "./client.js";
export type { Credentials } from "./credentials.js";
export type { Archive, ByteRange, Download, DownloadOptions } from "./download.js";
export type { FileDescription, FileLink, FileLinkOptions, Link, LinkOptions, UploadLink } from "./files.js";
export type { CreateUploadOptions, FileSource } from "./upload.js";
export type { Count, Counted, CountOptions, Counts, SortRange } from "./queries.js";
export type { Indexed, IndexName, QueryAllOptions, QueryOptions, QueryPage, QueryResult, Where, WhereValue } from "./queries.js";
export type { Release } from "./release.js";
export type { Amounts, Changes, Conditions, Kept, Write, WriteResult, Written } from "./writes.js";
export type { QueuedWrite, WriteOutcome, Writer, WriterOptions } from "./writer.js";
export type { Ticket, TicketRequest } from "./tickets.js";
export type { CallOptions } from "./transport.js";
export {
  Conflict,
  Failed,
  Forged,
  HoldfastError,
  Invalid,
  LimitSpent,
  Misconfigured,
  NotFound,
  Refused,
  Unauthenticated,
  Unavailable,
} from "./errors.js";
export type { Problem } from "./errors.js";
export type { ExportChannel, ExportCollection, ExportParty, ExportRecipient, ExportReferences, SubjectExport } from "./export.js";
export { checkNotice, checkReceipt } from "./receipts.js";
export type { Entry, Notice, Receipt } from "./receipts.js";
export type { WitnessGroup, Witnesses } from "./witnesses.js";
