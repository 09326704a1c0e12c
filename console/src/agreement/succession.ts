// Versions that replace the trustee or the log's key (src/agreement/signing/succession.cc).
import type { Gap } from "./gap";
import type { Party, Plan } from "./plan";
import { at, membersAt, type Node, readYaml } from "./yaml";

export interface Version {
  plan: Plan;
  text: string;
}

const REPLACEABLE_SECTIONS = ["version", "log", "gap", "witnesses", "escrow"];
const PARTY_TERMS = ["to", "from", "party", "signed-by", "seen-by", "auditors", "approved-by", "operated-by", "served-by", "shares-with", "for"];
/** The authors choose the keys below these terms, so none of them names a party. */
const DATA_TERMS = ["gives", "reads", "fields", "withhold", "aggregate"];
/** The keys directly below these terms are names, so a flow may be called "reads". */
const NAMING_TERMS = ["parties", "collections", "flows", "workloads", "destinations", "ports"];

export const trusteeOf = ({ parties }: Plan): Party => parties.find(({ role }) => role === "trustee")!;

export const changesLogKey = (before: Plan, next: Plan): boolean => before.logKey !== "" && next.logKey !== "" && before.logKey !== next.logKey;

export const isSuccession = (before: Plan, next: Plan): boolean => changesLogKey(before, next) && trusteeOf(before).key !== trusteeOf(next).key;

/** The gap that `next` declares, unless it only repeats the previous version's. */
export const newGap = (before: Plan, next: Plan): Gap | undefined => (JSON.stringify(before.gap) === JSON.stringify(next.gap) ? undefined : next.gap);

/** The gaps that these versions declare, oldest first. `adoptions` has the newest first. */
export function gapsOfVersions(adoptions: { plan: Plan; at: string }[]): { from: number; to: number; at: string }[] {
  const gaps = adoptions.slice(0, -1).flatMap(({ plan, at }, i) => {
    const gap = newGap(adoptions[i + 1]!.plan, plan);
    return gap ? [{ from: gap.from, to: gap.to, at }] : [];
  });
  return gaps.reverse();
}

/** The node without its lines, and with the trustee's role in place of its name. `term` is the key under which it stands. */
function normalise(node: Node, term: string, trustee: string | undefined): unknown {
  const name = DATA_TERMS.includes(term) ? undefined : trustee;
  if (node.items) return node.items.map((item) => normalise(item, term, name));
  if (node.members)
    return { members: membersAt(node).map((member) => [member.name, normalise(member.value, NAMING_TERMS.includes(term) ? "" : member.name, name)]) };
  if (name !== undefined && term === "to" && node.text === `subject via ${name}`) return "subject via trustee";
  return node.text === name && PARTY_TERMS.includes(term) ? "trustee" : node.text;
}

function keptSections({ plan, text }: Version): Map<string, string> {
  const trustee = trusteeOf(plan).name;
  const sections = membersAt(readYaml(text)).filter(({ name }) => !REPLACEABLE_SECTIONS.includes(name));
  sections.find(({ name }) => name === "parties")?.value.members?.delete(trustee);
  // A successor that runs the mail relay itself names its own server.
  if (plan.mailSignIn?.relay === trustee) at(sections.find(({ name }) => name === "subjects")?.value, "mail-sign-in")?.members?.delete("relay");
  return new Map(sections.map(({ name, value }) => [name, JSON.stringify(normalise(value, name, trustee))]));
}

/** The sections that differ in more than the signers of `changes.trustee` may change. */
export function changedSections(before: Version, next: Version): string[] {
  const old = keptSections(before);
  const fresh = keptSections(next);
  // A successor must not gain powers to delegate.
  if (trusteeOf(next.plan).delegable.some((power) => !trusteeOf(before.plan).delegable.includes(power))) fresh.delete("parties");
  return [...new Set([...old.keys(), ...fresh.keys()])].filter((name) => old.get(name) !== fresh.get(name));
}

/** True if sign-in codes would still go to the former trustee's server, although the agreement names another party for it. */
export function keepsFormerRelay(before: Plan, { mailSignIn: now }: Plan): boolean {
  const was = before.mailSignIn;
  if (!was || !now || was.relay !== trusteeOf(before).name || was.host !== now.host) return false;
  return !["localhost", "127.0.0.1", "::1"].includes(now.host) && was.relay !== now.relay;
}

/** The keys that these versions give the log. Both lists have the oldest first. */
export function logKeysOf(plans: Plan[]): string[] {
  const first = plans.findIndex(({ logKey }) => logKey !== "");
  return plans.filter((plan, i) => i === first || (i > 0 && changesLogKey(plans[i - 1]!, plan))).map(({ logKey }) => logKey);
}
