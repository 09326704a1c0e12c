// Cosignatures of a checkpoint (https://c2sp.org/tlog-cosignature), and the quorum that they must meet (https://c2sp.org/tlog-policy).

import { Forged, Invalid } from "./errors.js";
import { sha256, verifies } from "./note.js";
import { KEY_TYPE, type Note, type VerifierKey, cosignaturesBy, equal, parseKey } from "./signed-note.js";

export interface WitnessGroup {
  need: number | "all" | "any";
  /** Names of witnesses and of other groups. */
  of: readonly string[];
}

/** Who must have cosigned a checkpoint: the section `witnesses` of the agreement. */
export interface Witnesses {
  /** Verifier keys by name, as `holdfast witness` prints them. */
  keys: Record<string, string>;
  groups?: Record<string, WitnessGroup>;
  quorum: WitnessGroup;
}

/** A witness, or a group of which `need` members must be satisfied. */
export type Policy = { name: string; key: VerifierKey } | { need: number; members: Policy[] };

const isObject = (value: unknown): boolean => typeof value === "object" && value !== null && !Array.isArray(value);

function invalid(detail: string): Invalid {
  return new Invalid({ status: 0, code: "client.option", detail, where: "witnesses" });
}

function readKeys(given: Record<string, unknown>): Map<string, VerifierKey> {
  const keys = new Map<string, VerifierKey>();
  for (const [name, text] of Object.entries(given)) {
    const key = typeof text === "string" ? parseKey(text, KEY_TYPE.witness, sha256) : undefined;
    if (key === undefined) throw invalid(`'${name}' has no valid witness key: pass the whole line that 'holdfast witness' prints`);
    if ([...keys.values()].some((other) => equal(other.key, key.key))) throw invalid(`'${name}' has the same key as another witness`);
    keys.set(name, key);
  }
  return keys;
}

/** Throws `Invalid` for a policy that is malformed, needs no cosignature, or would count one twice. */
export function readPolicy(given: Witnesses): Policy {
  if (!isObject(given) || !isObject(given.keys) || !isObject(given.groups ?? {})) {
    throw invalid("expected keys, quorum and optionally groups, as in the agreement's section 'witnesses'");
  }
  const [keys, groups, used] = [readKeys(given.keys), new Map(Object.entries(given.groups ?? {})), new Set<string>()];

  function readMember(name: string): Policy {
    if (used.has(name)) throw invalid(`'${name}' is listed twice, so one cosignature would count twice`);
    used.add(name);
    if (keys.has(name) === groups.has(name)) throw invalid(`'${name}' must name either a witness or a group`);
    const key = keys.get(name);
    return key ? { name, key } : readGroup(name, groups.get(name));
  }

  function readGroup(name: string, group: WitnessGroup | undefined): Policy {
    if (!Array.isArray(group?.of) || group.of.length === 0) throw invalid(`'${name}' lacks 'of', a list of witnesses and groups`);
    const need = group.need === "all" ? group.of.length : group.need === "any" ? 1 : group.need;
    if (!Number.isInteger(need) || need < 1 || need > group.of.length) throw invalid(`'need' of '${name}' must be all, any, or 1 to ${group.of.length}`);
    return { need, members: group.of.map(readMember) };
  }

  return readGroup("quorum", given.quorum);
}

function hasCosigned(key: VerifierKey, note: Note): boolean {
  return cosignaturesBy(key, note).some(({ message, signature }) => verifies(key, message, signature));
}

/** The witnesses for lack of whom the policy is not met; empty if it is met. */
function missing(policy: Policy, note: Note): string[] {
  if ("key" in policy) return hasCosigned(policy.key, note) ? [] : [`'${policy.name}'`];
  const each = policy.members.map((member) => missing(member, note));
  return each.filter((names) => names.length === 0).length >= policy.need ? [] : each.flat();
}

export function requireQuorum(policy: Policy, note: Note): void {
  const names = missing(policy, note);
  if (names.length === 0) return;
  const detail = `the checkpoint lacks the quorum: no valid cosignature from ${names.join(", ")}. If a witness was unreachable, fetch the proof again`;
  throw new Forged({ status: 0, code: "client.receipt.witnesses", detail });
}
