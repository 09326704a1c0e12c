import { sha256 } from "@noble/hashes/sha2.js";
import { text, toBase64Url } from "./bytes";
import type { Entry } from "./entry";
import { PRIVATE_MEMBERS } from "./kinds";

/** The rules that need private parts, as in src/ledger/partial.h. */
export const PRIVATE_CHECKS = ["limits", "restrictions", "choices", "tickets", "erasures", "notices"] as const;

/** True if the entry has a private part that is not known. */
export const isWithheld = (entry: Entry): boolean => entry.private !== undefined && entry.salt === undefined;
export const isAboutPerson = (entry: Entry): boolean => (entry.private !== undefined && entry.key === undefined) || entry.subject !== undefined;
/** It depends on the kind: `ticket` is private in a release, and public in a read of a workload's output. */
export const privateMembersOf = ({ kind }: Entry): readonly string[] => PRIVATE_MEMBERS.get(kind) ?? [];
export const showsPrivateMembers = (entry: Entry): boolean => privateMembersOf(entry).some((name) => name in entry);

/** The leaf with the members of its private part. Nothing if the leaf commits to another part, or if the part would override the leaf. */
export function reveal(leaf: Entry, part: Uint8Array): Entry | undefined {
  if (toBase64Url(sha256(part)) !== leaf.private || showsPrivateMembers(leaf)) return undefined;
  try {
    const members = JSON.parse(text(part) ?? "") as Partial<Entry>;
    return typeof members.salt === "string" && Object.keys(members).every((name) => privateMembersOf(leaf).includes(name)) ? { ...leaf, ...members } : undefined;
  } catch {
    return undefined;
  }
}
