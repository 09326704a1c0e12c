import { secretbox } from "@noble/ciphers/salsa.js";
import { ed25519 } from "@noble/curves/ed25519.js";
import { argon2idAsync } from "@noble/hashes/argon2.js";

import { fromBase64, toBase64, utf8 } from "../log/bytes";
import { keyIdOf, parseKey } from "../log/note";

/** Private keys as `holdfast key new` writes them: "PRIVATE+KEY+name+hhhhhhhh+base64", or sealed with a passphrase. */

const ED25519 = 1;
const SEED = 32;
const PLAIN = "PRIVATE+KEY+", SEALED = "HOLDFAST+SEALED+KEY+";
const SALT = 16, NONCE = 24, MAC = 16;
/** libsodium's crypto_pwhash with OPSLIMIT_MODERATE and MEMLIMIT_INTERACTIVE. */
const ARGON2 = { t: 3, m: 64 * 1024, p: 1, dkLen: 32 };

export interface KeyFile {
  name: string;
  id: string;
  isSealed: boolean;
  payload: Uint8Array;
}

/** A private key that can sign, and the public half as agreements spell it. */
export interface Signer {
  key: string;
  sign: (message: Uint8Array) => Promise<Uint8Array>;
  /** The browser's own, which no page can read again; not there on plain HTTP, or in older browsers. */
  own?: CryptoKey;
}

export type KeyFault = "public" | "unread" | "passphrase";
export class KeyError extends Error {
  constructor(readonly code: KeyFault) {
    super(code);
  }
}

export function readKeyFile(text: string): KeyFile {
  const line = text.trim();
  const isSealed = line.startsWith(SEALED);
  if (!isSealed && !line.startsWith(PLAIN)) throw new KeyError(parseKey(line) ? "public" : "unread");
  const [, name, id, encoded] = /^([^\s+]+)\+([0-9a-f]{8})\+(\S+)$/.exec(line.slice(isSealed ? SEALED.length : PLAIN.length)) ?? [];
  const payload = fromBase64(encoded ?? "");
  const size = 1 + SEED + (isSealed ? SALT + NONCE + MAC : 0);
  if (!name || !id || payload?.length !== size) throw new KeyError("unread");
  return { name, id, isSealed, payload };
}

async function unseal({ payload }: KeyFile, passphrase: string, tell: (done: number) => void): Promise<Uint8Array> {
  const stretched = await argon2idAsync(utf8.encode(passphrase), payload.subarray(0, SALT), { ...ARGON2, onProgress: tell });
  try {
    return secretbox(stretched, payload.subarray(SALT, SALT + NONCE)).open(payload.subarray(SALT + NONCE));
  } catch {
    throw new KeyError("passphrase");
  }
}

/** A new key: the text of its sealed file, and its public half. */
export async function createKeyFile(name: string, passphrase: string, tell: (done: number) => void): Promise<{ file: string; key: string }> {
  const random = (size: number): Uint8Array => crypto.getRandomValues(new Uint8Array(size));
  const typed = random(1 + SEED).fill(ED25519, 0, 1), salt = random(SALT), nonce = random(NONCE);
  const publicHalf = new Uint8Array([ED25519, ...ed25519.getPublicKey(typed.subarray(1))]), head = `${name}+${keyIdOf(name, publicHalf)}+`;
  const stretched = await argon2idAsync(utf8.encode(passphrase), salt, { ...ARGON2, onProgress: tell });
  const payload = new Uint8Array([...salt, ...nonce, ...secretbox(stretched, nonce).seal(typed)]);
  typed.fill(0);
  stretched.fill(0);
  return { file: `${SEALED}${head}${toBase64(payload)}\n`, key: head + toBase64(publicHalf) };
}

/** RFC 8410: what stands before an Ed25519 seed in PKCS #8. */
const PKCS8 = Uint8Array.of(0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20);

async function toOwn(seed: Uint8Array): Promise<CryptoKey | undefined> {
  const encoded = new Uint8Array([...PKCS8, ...seed]);
  try {
    return await crypto.subtle.importKey("pkcs8", encoded, "Ed25519", false, ["sign"]);
  } catch {
    return undefined;
  } finally {
    encoded.fill(0);
  }
}

export const signerOf = (key: string, own: CryptoKey): Signer =>
  ({ key, own, sign: async (message) => new Uint8Array(await crypto.subtle.sign("Ed25519", own, new Uint8Array(message))) });

export async function openKeyFile(file: KeyFile, passphrase: string, tell: (done: number) => void): Promise<Signer> {
  const typed = file.isSealed ? await unseal(file, passphrase, tell) : file.payload.slice();
  const seed = typed.slice(1);
  const publicHalf = new Uint8Array([ED25519, ...ed25519.getPublicKey(seed)]);
  const id = keyIdOf(file.name, publicHalf);
  if (typed[0] !== ED25519 || id !== file.id) throw new KeyError("unread");
  const key = `${file.name}+${id}+${toBase64(publicHalf)}`;
  const own = await toOwn(seed);
  if (!own) return { key, sign: (message) => Promise.resolve(ed25519.sign(message, seed)) };
  seed.fill(0);
  typed.fill(0);
  return signerOf(key, own);
}

/** The text with a signature line (c2sp.org/signed-note); further lines may stand there already. */
export async function signNote(text: string, signer: Signer, lines = ""): Promise<string> {
  const verifier = parseKey(signer.key)!;
  const signature = await signer.sign(utf8.encode(text));
  return `${text}\n${lines}\u2014 ${verifier.name} ${toBase64(new Uint8Array([...verifier.id, ...signature]))}\n`;
}
