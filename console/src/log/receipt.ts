import type { Receipt } from "./api";
import { fromBase64, utf8 } from "./bytes";
import { openCheckpoint } from "./checkpoint";
import { Fault } from "./fault";
import { isIncluded, leafHash } from "./hashes";
import { formerKeys } from "./lineage";
import type { Log } from "./log";
import { namesSigner, parseKey, type VerifierKey } from "./note";
import { WIDTH } from "./tiles";

export interface Proof {
  index: number;
  hashes: Uint8Array[];
  checkpoint: string;
}

/** A .tlog-proof file (c2sp.org/tlog-proof). */
export function parseProof(file: string): Proof {
  const blank = file.indexOf("\n\n");
  const [header, ...lines] = file.slice(0, Math.max(blank, 0)).split("\n");
  if (lines[0]?.startsWith("extra ")) lines.shift();
  const index = /^index (0|[1-9]\d{0,15})$/.exec(lines.shift() ?? "")?.[1];
  const hashes = lines.map((line) => fromBase64(line));
  if (header !== "c2sp.org/tlog-proof@v1" || index === undefined) throw new Fault("malformed", "receipt");
  if (!hashes.every((hash): hash is Uint8Array => hash?.length === 32) || hashes.length > 64) throw new Fault("malformed", "receipt");
  return { index: Number(index), hashes, checkpoint: file.slice(blank + 2) };
}

/** Does the proof lead from the entry to a root that the log's key signed? Asks nobody. */
export async function checkReceipt(proof: Proof, entry: string, key: VerifierKey): Promise<Receipt> {
  const { origin, size, root } = await openCheckpoint(proof.checkpoint, key, "receipt");
  if (!isIncluded(leafHash(utf8.encode(entry)), proof.index, size, root, proof.hashes)) throw new Fault("forged", String(proof.index));
  return { index: proof.index, size, origin, entry };
}

/** Checks a receipt under any key that the log has had. If `entry` is empty, it is read from the log. */
export async function checkReceiptIn(log: Log, proof: Proof, entry: string): Promise<Receipt> {
  const { index, checkpoint } = proof;
  const readLeaf = async (): Promise<string> => (index < log.size && (await log.leaves(Math.floor(index / WIDTH)))[index % WIDTH]) || "";
  const keys = namesSigner(checkpoint, log.key.text) ? [] : await formerKeys(log);
  const former = parseKey(keys.find((key) => namesSigner(checkpoint, key)) ?? "");
  const receipt = await checkReceipt(proof, entry || (await readLeaf()), former ?? log.key);
  // A displaced trustee still has its key, so its signature alone does not put an entry in this log.
  if (former && receipt.entry !== (await readLeaf())) throw new Fault("rewound", String(index));
  return receipt;
}
