// Whose signatures a version or a gap needs (src/agreement/signing/quorum.cc).
import { replacedKeyOf } from "../agreement/lost-key";
import type { Party, Plan, Quorum } from "../agreement/plan";
import { changedSections, changesLogKey, isSuccession, type Version } from "../agreement/succession";
import { type Note, originOf, parseKey, signersOf } from "./note";

/** A recipient counts where a quorum names it, as a notary does, but is not one of "any 2". */
export const isMet = ({ all, any }: Quorum, signers: Party[]): boolean =>
  (all.length > 0 || any > 0) &&
  all.every((name) => signers.some((party) => party.name === name)) &&
  signers.filter(({ role }) => role !== "recipient").length >= any;

export async function signingParties({ parties }: Plan, note: Note, where: string): Promise<Party[]> {
  const keys = parties.map(({ key }) => parseKey(key)).filter((key) => key !== undefined);
  const signed = (await signersOf(note, keys, where)).map(({ text }) => text);
  return parties.filter(({ key }) => signed.includes(key));
}

function mayReplaceTrustee(plan: Plan, signers: Party[]): boolean {
  const others = signers.filter(({ role }) => role !== "trustee");
  return isMet(plan.changeTrustee, others);
}

export const mayDeclareGap = (plan: Plan, signers: Party[]): boolean => isMet(plan.change, signers) || mayReplaceTrustee(plan, signers);

/** Under `changes.lost-key`, two other parties can sign a version that only replaces one party's key. */
function replacesLostKey(before: Version, next: Version, signers: Party[]): boolean {
  const loser = replacedKeyOf(before, next);
  const quorum = { ...before.plan.lostKey, all: before.plan.lostKey.all.filter((name) => name !== loser) };
  const others = signers.filter(({ name }) => name !== loser);
  return loser !== undefined && quorum.all.length + quorum.any >= 2 && isMet(quorum, others);
}

/** The code of the finding, if `next` cannot follow `before` with these signers. */
export function judgeNextVersion(before: Version, next: Version, signers: Party[]): string | undefined {
  const { plan } = before;
  if (next.plan.name !== plan.name || next.plan.version !== plan.version + 1) return "succession";
  if (changesLogKey(plan, next.plan) && originOf(plan.logKey) !== originOf(next.plan.logKey)) return "log-origin";
  if (isMet(plan.change, signers) || replacesLostKey(before, next, signers)) return undefined;
  return isSuccession(plan, next.plan) && mayReplaceTrustee(plan, signers) && changedSections(before, next).length === 0 ? undefined : "quorum";
}
