import type { Plan } from "../../agreement/plan";
import { fromBase64, text, toBase64, toHex, utf8 } from "../../log/bytes";
import { parseKey } from "../../log/note";
import { tab } from "../../parts/tab";
import type { Signer } from "../../session/key-file";

/** A DSSE envelope around an in-toto statement, as docs/develop/sealed-modules.md has it. */
export interface Envelope {
  payloadType: string;
  payload: string;
  signatures: { keyid: string; sig: string }[];
  /** The settings of a workload's containers, whose hash is in the statement. Only signers get them. */
  settings?: string;
}

/** The statement, byte for byte as it is signed. */
export const payloadText = ({ payload }: Envelope): string => text(fromBase64(payload) ?? new Uint8Array()) ?? "";

/** `keyid` is the first two parts of a verifier key. */
export const keyIdOf = (key: string): string => key.split("+").slice(0, 2).join("+");

/** What DSSE has signed: type and payload with their lengths, so that neither can pass for the other. */
function toBeSigned({ payloadType, payload }: Envelope): Uint8Array {
  const body = fromBase64(payload) ?? new Uint8Array();
  return new Uint8Array([...utf8.encode(`DSSEv1 ${utf8.encode(payloadType).length} ${payloadType} ${body.length} `), ...body]);
}

export async function sign(envelope: Envelope, signer: Signer): Promise<Envelope> {
  const { name, id } = parseKey(signer.key)!;
  const keyid = `${name}+${toHex(id)}`;
  const sig = toBase64(await signer.sign(toBeSigned(envelope)));
  return { ...envelope, signatures: [...envelope.signatures.filter((one) => one.keyid !== keyid), { keyid, sig }] };
}

/** The signatures of both, if they are of one statement. */
export function join(own: Envelope, other: Envelope): Envelope | undefined {
  if (other.payload !== own.payload || other.payloadType !== own.payloadType || !Array.isArray(other.signatures)) return undefined;
  const known = new Set(own.signatures.map(({ keyid }) => keyid));
  return { ...own, signatures: [...own.signatures, ...other.signatures.filter(({ keyid }) => !known.has(keyid))] };
}

/** The server keeps no signature before the release, so the tab does. */
export const keepSigned = (hash: string, envelope?: Envelope): void => tab.set(`statement.${hash}`, envelope ? JSON.stringify(envelope) : "");
export function withKept(hash: string, own: Envelope): Envelope {
  try {
    return join(own, JSON.parse(tab.get(`statement.${hash}`)) as Envelope) ?? own;
  } catch {
    return own;
  }
}

export const signersIn = ({ signatures }: Envelope, plan: Plan): string[] =>
  plan.parties.filter(({ key }) => key && signatures.some(({ keyid }) => keyid === keyIdOf(key))).map(({ name }) => name);
