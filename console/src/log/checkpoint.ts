import { parseCheckpoint } from "../../../sdk/typescript/src/signed-note";
import { Fault } from "./fault";
import { parseNote, signersOf, type VerifierKey } from "./note";

/** The signed size and root of the tree (c2sp.org/tlog-checkpoint). */
export interface Checkpoint {
  origin: string;
  size: number;
  root: Uint8Array;
}

export async function openCheckpoint(whole: string, key: VerifierKey, where = "checkpoint"): Promise<Checkpoint> {
  const note = parseNote(whole, where);
  if ((await signersOf(note, [key], where)).length === 0) throw new Fault("signature", where);
  const tree = parseCheckpoint(note.text, key.name);
  if (!tree || tree.size > Number.MAX_SAFE_INTEGER) throw new Fault("malformed", where);
  return { origin: key.name, size: Number(tree.size), root: tree.root };
}
