// Node's cryptography for signed notes.

import { createHash, createPublicKey, verify } from "node:crypto";

import type { VerifierKey } from "./signed-note.js";

/** Of a raw Ed25519 key as SubjectPublicKeyInfo (RFC 8410 §4). */
const SPKI_PREFIX = Buffer.from("302a300506032b6570032100", "hex");

export function sha256(...parts: Uint8Array[]): Buffer {
  const hash = createHash("sha256");
  for (const part of parts) hash.update(part);
  return hash.digest();
}

export function verifies({ key }: VerifierKey, message: string, signature: Uint8Array): boolean {
  const spki = createPublicKey({ key: Buffer.concat([SPKI_PREFIX, key]), format: "der", type: "spki" });
  return verify(null, Buffer.from(message), spki, signature);
}
