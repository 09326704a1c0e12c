import type { Receipt } from "../log/api";
import { ask } from "../log/client";
import { namesSigner, originOf, parseKey } from "../log/note";
import { troubleOf } from "../state";
import { readKnown } from "../storage";

const FILE_BYTES_MAX = 100_000;
const HEADER = "c2sp.org/tlog-proof";
/** Every entry begins so, since its members are sorted. Any other file may be what an entry is about. */
const ENTRY = /^\s*\{\s*"agreement":\s*\d+,/;

/** What became of one file; `why`: a text of the catalogue's `receipt`, or a trouble with the log. */
export interface Judged {
  name: string;
  receipt?: Receipt;
  /** Its entry was there too, so the log was not read. */
  offline?: boolean;
  /** The files beside it that are neither receipt, entry nor key. */
  payloads?: File[];
  why?: string;
}

function whyOf(error: unknown): string {
  const { code } = troubleOf(error);
  return code === "malformed" ? "unread" : code === "forged" || code === "signature" ? "badText" : code;
}

/** Any number of receipts, with or without their entries; `isAlone`: no log is open, so the entries and the log's key must be among the files. */
export async function judgeReceipts(files: File[], isAlone: boolean): Promise<Judged[]> {
  const all = await Promise.all(files.map(async (file) => ({ file, name: file.name, text: file.size > FILE_BYTES_MAX ? "" : await file.text() })));
  const proofs = all.filter(({ text }) => text.startsWith(HEADER)), given = all.find(({ text }) => parseKey(text))?.text;
  if (proofs.length === 0) return [{ name: all[0]!.name, why: files[0]!.size > FILE_BYTES_MAX ? "large" : "unread" }];
  const others = all.filter((one) => !proofs.includes(one) && one.text !== given), payloads = others.filter(({ text }) => !ENTRY.test(text)).map(({ file }) => file);
  const entries = others.filter(({ text }) => ENTRY.test(text)).map(({ text }) => text.replace(/\n$/, "")), used = new Set<string>();

  const keyFor = (proof: string): string | undefined => {
    // The log's key has the name that stands above the signed root.
    const origin = proof.split("\n\n")[1]?.split("\n")[0];
    const keys = isAlone ? readKnown().map(({ key }) => key).filter((key) => originOf(key) === origin) : [];
    return given ?? keys.find((key) => namesSigner(proof, key)) ?? keys[0];
  };
  const check = async (name: string, proof: string, entry: string): Promise<Judged> => {
    const key = keyFor(proof);
    return ask("receipt", { proof, entry, ...(key !== undefined && { key }) }).then((receipt) => ({ name, receipt, payloads, offline: entry !== "" }), (error: unknown) => ({ name, why: whyOf(error) }));
  };
  // An entry does not say whose receipt is beside it: it is the one that the receipt leads from.
  const judged: { proof: string; of: Judged }[] = [];
  for (const { name, text: proof } of proofs) {
    let of: Judged = { name, why: "noEntry" };
    for (const entry of isAlone && keyFor(proof) === undefined ? [] : entries) {
      of = await check(name, proof, entry);
      if (!of.receipt) continue;
      used.add(entry);
      break;
    }
    judged.push({ proof, of });
  }
  // A receipt without its entry is held against the log.
  const hasOther = entries.some((entry) => !used.has(entry));
  return Promise.all(judged.map(({ proof, of }) => {
    if (of.receipt) return of;
    if (isAlone && keyFor(proof) === undefined) return { name: of.name, why: "noKey" };
    if (hasOther) return of;
    return isAlone ? { name: of.name, why: "noEntry" } : check(of.name, proof, "");
  }));
}
