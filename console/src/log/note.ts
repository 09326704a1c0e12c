import { sha256 } from "@noble/hashes/sha2.js";

import * as format from "../../../sdk/typescript/src/signed-note";
import type { Note, VerifierKey } from "../../../sdk/typescript/src/signed-note";
import { toHex, utf8 } from "./bytes";
import { Fault } from "./fault";

export type { Note, VerifierKey };

export function parseKey(spelled: string, type = format.KEY_TYPE.log): VerifierKey | undefined {
  return format.parseKey(spelled, type, sha256);
}

export const originOf = (logKey: string): string => logKey.split("+")[0]!;

/** True if the note has a signature line of this key. The signature is not checked. */
export function namesSigner(whole: string, spelled: string): boolean {
  const key = parseKey(spelled);
  return key !== undefined && format.signaturesBy(key, format.parseNote(whole)).length > 0;
}

/** In hex. `typed`: the key after the byte of its type. */
export function keyIdOf(name: string, typed: Uint8Array): string {
  return toHex(format.keyId(name, typed, sha256));
}

export function parseNote(whole: string, where: string): Note {
  const note = format.parseNote(whole);
  if (!note.isWellFormed) throw new Fault("malformed", where);
  return note;
}

/** Which of the keys signed it. A line of a known key that does not hold is a fault; those of unknown keys are passed over. */
export async function signersOf(note: Note, keys: readonly VerifierKey[], where: string): Promise<VerifierKey[]> {
  const message = utf8.encode(note.text), signers: VerifierKey[] = [];
  for (const key of keys) {
    const own = format.signaturesBy(key, note);
    for (const signature of own) {
      if (!(await holds(signature, message, key.key))) throw new Fault("signature", where);
    }
    if (own.length > 0) signers.push(key);
  }
  return signers;
}

export async function holds(signature: Uint8Array, message: Uint8Array, key: Uint8Array): Promise<boolean> {
  try {
    const own = await crypto.subtle.importKey("raw", new Uint8Array(key), "Ed25519", false, ["verify"]);
    return await crypto.subtle.verify("Ed25519", own, new Uint8Array(signature), new Uint8Array(message));
  } catch {
    // Not there on plain HTTP, nor in older browsers. The library is slow to begin, so it is fetched for these alone.
  }
  const { ed25519 } = await import("@noble/curves/ed25519.js");
  try {
    return ed25519.verify(signature, message, key, { zip215: false });
  } catch {
    return false; // a signature or a key that is none
  }
}
