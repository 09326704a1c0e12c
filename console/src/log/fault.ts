/** What can be wrong with a log, or with the way to it. The catalogues have the words for each. */
export type FaultCode =
  | "unreachable" // no answer, or a server's error
  | "newer" // the log states a revision of the rules that this page does not know
  | "missing" // the server says that there is no such file
  | "malformed" // something is not in the form that the specification gives it
  | "signature" // a signature does not stand
  | "key" // the log is signed by another key than before
  | "root" // the hashes do not lead to the signed root
  | "forged" // an entry is not the one that was signed
  | "rewound" // the log is shorter than it was, or its past is another
  | "document"; // an agreement is not the one that its entry names

export class Fault extends Error {
  constructor(
    readonly code: FaultCode,
    /** The file, or the entry. */
    readonly where = "",
  ) {
    super(where ? `${code}: ${where}` : code);
  }
}
