// The formats of a signed note (https://c2sp.org/signed-note), a checkpoint and a cosignature.
// The web console imports this file too. It must not import anything or use Node's globals, so the caller hashes and verifies.

/** The first byte of a verifier key. */
export const KEY_TYPE = { log: 0x01, witness: 0x04 };

const ID_BYTES = 4;
const KEY_BYTES = 32;
const HASH_BYTES = 32;
const TIME_BYTES = 8;
const SIGNATURE_BYTES = 64;

export type Sha256 = (bytes: Uint8Array) => Uint8Array;

/** An Ed25519 public key with a name. */
export interface VerifierKey {
  /** `name+id+base64(type || key)` */
  text: string;
  name: string;
  id: Uint8Array;
  key: Uint8Array;
}

export interface Signature {
  name: string;
  id: Uint8Array;
  bytes: Uint8Array;
}

export interface Note {
  /** What is signed, with its last newline. */
  text: string;
  /** Of the lines that could be parsed. */
  signatures: Signature[];
  /** True if there is a signature line, and each is valid in form and ends in a newline. */
  isWellFormed: boolean;
}

export function toHex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

export function equal(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}

/** Bytes of canonical base64 (RFC 4648 §4); undefined for any other spelling. */
export function fromBase64(text: string): Uint8Array | undefined {
  try {
    const raw = atob(text);
    return btoa(raw) === text ? Uint8Array.from(raw, (character) => character.charCodeAt(0)) : undefined;
  } catch {
    return undefined;
  }
}

/** `typed` is the key with its type as the first byte. */
export function keyId(name: string, typed: Uint8Array, sha256: Sha256): Uint8Array {
  return sha256(new Uint8Array([...new TextEncoder().encode(`${name}\n`), ...typed])).subarray(0, ID_BYTES);
}

/** Undefined if the key is malformed or of another type. */
export function parseKey(spelled: string, type: number, sha256: Sha256): VerifierKey | undefined {
  const text = spelled.trim();
  const [, name, hex, encoded] = /^([^\s+]+)\+([0-9a-f]{8})\+(\S+)$/.exec(text) ?? [];
  const typed = fromBase64(encoded ?? "");
  if (name === undefined || typed?.length !== 1 + KEY_BYTES || typed[0] !== type) return undefined;
  const id = keyId(name, typed, sha256);
  return toHex(id) === hex ? { text, name, id, key: typed.slice(1) } : undefined;
}

function parseSignature(line: string): Signature | undefined {
  const [, name, encoded] = /^\u2014 ([^\s+]+) (\S+)$/.exec(line) ?? [];
  const raw = fromBase64(encoded ?? "");
  return name === undefined || raw === undefined ? undefined : { name, id: raw.slice(0, ID_BYTES), bytes: raw.slice(ID_BYTES) };
}

export function parseNote(whole: string): Note {
  const blank = whole.lastIndexOf("\n\n");
  if (blank < 0) return { text: "", signatures: [], isWellFormed: false };
  const lines = whole.slice(blank + 2).replace(/\n$/, "");
  const parsed = lines.split("\n").map(parseSignature);
  return {
    text: whole.slice(0, blank + 1),
    signatures: parsed.filter((signature) => signature !== undefined),
    isWellFormed: whole.endsWith("\n") && parsed.every((signature) => signature !== undefined && signature.bytes.length > 0),
  };
}

/** The signatures that have this key's name and id. They are not verified yet. */
export function signaturesBy(key: VerifierKey, note: Note): Uint8Array[] {
  return note.signatures.filter(({ name, id }) => name === key.name && equal(id, key.id)).map(({ bytes }) => bytes);
}

/** A witness's cosignatures (https://c2sp.org/tlog-cosignature), each with the message that it signs. They are not verified yet. */
export function cosignaturesBy(key: VerifierKey, note: Note): { message: string; signature: Uint8Array }[] {
  return signaturesBy(key, note).flatMap((bytes) => {
    if (bytes.length !== TIME_BYTES + SIGNATURE_BYTES) return [];
    const time = new DataView(bytes.buffer, bytes.byteOffset).getBigInt64(0); // The specification allows at most 2^63 - 1.
    return time < 0n ? [] : [{ message: `cosignature/v1\ntime ${time}\n${note.text}`, signature: bytes.slice(TIME_BYTES) }];
  });
}

/** The size and root in a checkpoint's text (https://c2sp.org/tlog-checkpoint). Undefined if it is malformed or of another log. */
export function parseCheckpoint(text: string, origin: string): { size: bigint; root: Uint8Array } | undefined {
  const [named, size = "", encoded = ""] = text.split("\n");
  const root = fromBase64(encoded);
  return named === origin && /^(0|[1-9]\d{0,18})$/.test(size) && root?.length === HASH_BYTES ? { size: BigInt(size), root } : undefined;
}
