import { Forged, Invalid } from "./errors.js";
import { sha256, verifies } from "./note.js";
import { KEY_TYPE, type Note, fromBase64, parseCheckpoint, parseKey, parseNote, signaturesBy } from "./signed-note.js";
import { type Witnesses, readPolicy, requireQuorum } from "./witnesses.js";

/** All that it takes to show later what came, and when. Plain JSON: keep it with the data. */
export interface Receipt {
  /** The place of the entry in the log. */
  index: number;
  /** The entry's exact bytes, UTF-8. */
  entry: string;
  /** C2SP tlog-proof: the way from the entry to the log's signed root. */
  proof: string;
  /** Of what was received: the salt and the body, as they came. */
  salt?: string;
  body?: string;
  /** The exact text of the entry's private part, if it was asked for. It has the subject's pseudonym. */
  private?: string;
}

/** Somebody whom you received has been erased: erase your copies by `due`. */
export interface Notice {
  /** Index of the erasure's entry in the evidence, which `proof` proves. */
  notice: number;
  pseudonym: string;
  erased: string;
  due: string;
  proof: string;
  /** The exact text of the erasure's entry. */
  entry?: string;
  /** Under an agreement with auditors: the exact text of the entry's private part, which has the pseudonym. */
  private?: string;
}

/** What the evidence says of one operation; docs/reference/evidence.md lists the kinds and their members. */
export interface Entry {
  kind: string;
  /** RFC 3339, in UTC. */
  at: string;
  party: string;
  /** Version of the agreement that was in force. */
  agreement: number;
  digest?: string;
  /** Under an agreement with auditors: SHA-256 of the private part, in base64url. */
  private?: string;
  /** The subject's pseudonym. If the entry has `private`, it is known only from the private part. */
  subject?: string;
  [member: string]: unknown;
}

function forged(code: string, detail: string): Forged {
  return new Forged({ status: 0, code: `client.receipt.${code}`, detail });
}

/** The size and root of a checkpoint (C2SP tlog-checkpoint) that bears the signature of `logKey`. */
function openCheckpoint(note: Note, logKey: string): { size: bigint; root: Uint8Array } {
  const log = parseKey(logKey, KEY_TYPE.log, sha256);
  if (log === undefined) {
    const detail = "invalid log key: pass the whole text of log.vkey, one line such as name+1a2b3c4d+AQOhB7…, and not its path";
    throw new Invalid({ status: 0, code: "client.log-key", detail });
  }
  const signatures = signaturesBy(log, note);
  if (signatures.length === 0 || !signatures.every((one) => verifies(log, note.text, one))) {
    const hint = "If the log's key has changed, pass the one that was in force when the receipt was fetched";
    throw forged("signature", `the checkpoint is not signed by this key of the log ${log.name}, or was changed after signing. ${hint}`);
  }
  const tree = parseCheckpoint(note.text, log.name);
  if (tree === undefined) throw forged("checkpoint", "the checkpoint is malformed, or belongs to another log");
  return tree;
}

/** RFC 9162 §2.1.3.2: the root to which `path` leads from a leaf; undefined when it is too long or too short. */
function rootOf(leaf: Buffer, index: bigint, size: bigint, path: Uint8Array[]): Buffer | undefined {
  if (index >= size) return undefined;
  let [at, last, hash] = [index, size - 1n, leaf];
  const node = Buffer.from([1]);
  for (const sibling of path) {
    if (last === 0n) return undefined;
    if (at % 2n === 1n || at === last) {
      hash = sha256(node, sibling, hash);
      while (at % 2n === 0n && at !== 0n) [at, last] = [at / 2n, last / 2n];
    } else {
      hash = sha256(node, hash, sibling);
    }
    [at, last] = [at / 2n, last / 2n];
  }
  return last === 0n ? hash : undefined;
}

/** The digest covers salt and body joined, so a longer salt could take the beginning of the body. */
function checkDigest(entry: Entry, salt: string, body: string): void {
  if (!/^[0-9a-f]{32}$/i.test(salt)) throw forged("salt", "the salt must be 32 hex digits (16 bytes): pass it as it was received with the body");
  const digest = sha256(Buffer.from(salt, "hex"), Buffer.from(body)).toString("base64url");
  if (digest !== entry.digest) throw forged("digest", "the entry's digest does not match: the body or the salt was changed");
}

/** The entry with the members of its private part. Throws `Forged` unless the entry commits to this part. */
export function withPrivate(entry: Entry, part: string): Entry {
  if (sha256(Buffer.from(part)).toString("base64url") !== entry.private) {
    throw forged("private", "the entry does not commit to this private part: it was changed, or belongs to another entry");
  }
  const members = JSON.parse(part) as Record<string, unknown>;
  delete members.salt; // It is not the salt of the body.
  return { ...members, ...entry };
}

/**
 * Checks a receipt offline, and returns its entry, with the members of the private part if the receipt has one. Throws `Forged` unless the
 * entry is in the log that this key signs, and matches the receipt's body and private part.
 *
 * @param logKey the text of `log.vkey`, from somewhere you trust: the agreement has it
 * @param witnesses who must have cosigned the checkpoint. Without it no cosignature is checked.
 */
export function checkReceipt(receipt: Receipt, logKey: string, witnesses?: Witnesses): Entry {
  const policy = witnesses === undefined ? undefined : readPolicy(witnesses);
  const blank = receipt.proof.indexOf("\n\n");
  const lines = receipt.proof.slice(0, blank).split("\n");
  if (blank < 0 || lines.shift() !== "c2sp.org/tlog-proof@v1") throw forged("proof", "the proof is not a complete tlog-proof");
  if (lines[0]?.startsWith("extra ")) lines.shift();
  const index = /^index (0|[1-9]\d{0,18})$/.exec(lines.shift() ?? "")?.[1];
  const path = lines.map(fromBase64);
  if (index === undefined || !path.every((hash): hash is Uint8Array => hash?.length === 32)) {
    throw forged("proof", "the proof is not a complete tlog-proof");
  }
  const note = parseNote(receipt.proof.slice(blank + 2));
  const tree = openCheckpoint(note, logKey);
  const leaf = sha256(Buffer.from([0]), Buffer.from(receipt.entry));
  if (index !== String(receipt.index) || !rootOf(leaf, BigInt(index), tree.size, path)?.equals(tree.root)) {
    throw forged("entry", "the entry is not in the log at this index: it was changed, or belongs to another receipt");
  }
  const entry = JSON.parse(receipt.entry) as Entry;
  // A receipt that Python stored has null for what it lacks.
  const [salt, body, part] = [receipt.salt, receipt.body, receipt.private].map((each) => each ?? undefined);
  if (body !== undefined || salt !== undefined) checkDigest(entry, salt ?? "", body ?? "");
  const whole = part === undefined ? entry : withPrivate(entry, part);
  if (policy) requireQuorum(policy, note);
  return whole;
}

/**
 * Checks a notice as `checkReceipt` does, and returns its entry. Throws `Forged` unless the entry records the erasure of the notice's
 * pseudonym. `erased` and `due` are not checked.
 */
export function checkNotice(notice: Notice, logKey: string, witnesses?: Witnesses): Entry {
  const receipt = { index: notice.notice, entry: notice.entry ?? "", proof: notice.proof, ...(notice.private !== undefined && { private: notice.private }) };
  const entry = checkReceipt(receipt, logKey, witnesses);
  if (entry.kind !== "erasure.done") throw forged("notice", "the notice's entry does not record an erasure");
  if (entry.subject === undefined) throw forged("private", "the notice lacks its private part, which is needed to prove the pseudonym");
  if (entry.subject !== notice.pseudonym) throw forged("notice", "the entry records the erasure of another pseudonym");
  return entry;
}
