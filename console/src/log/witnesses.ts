import { cosignaturesBy, KEY_TYPE } from "../../../sdk/typescript/src/signed-note";
import type { WitnessPolicy } from "../agreement/plan";
import type { Witnessed } from "./api";
import { utf8 } from "./bytes";
import { holds, type Note, parseKey, parseNote } from "./note";

async function hasCosigned(spelled: string, note: Note): Promise<boolean> {
  const key = parseKey(spelled, KEY_TYPE.witness);
  if (!key) return false;
  for (const { message, signature } of cosignaturesBy(key, note)) {
    if (await holds(signature, utf8.encode(message), key.key)) return true;
  }
  return false;
}

/** Who has cosigned the checkpoint, and whether they are enough. Nothing where the agreement names no witnesses. */
export async function judgeWitnesses(policy: WitnessPolicy | undefined, checkpoint: string): Promise<Witnessed | undefined> {
  if (!policy?.keys.length) return undefined;
  const note = parseNote(checkpoint, "checkpoint"), by: string[] = [], missing: string[] = [];
  for (const { name, key } of policy.keys) ((await hasCosigned(key, note)) ? by : missing).push(name);
  const met = new Set(by);
  for (const { name, need, of } of policy.groups) if (of.filter((member) => met.has(member)).length >= need) met.add(name);
  return { isMet: met.has(""), by, missing };
}
