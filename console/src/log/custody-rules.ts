import { hasEnded } from "../agreement/ends";
import { type Gap, gapOfOrder } from "../agreement/gap";
import type { Plan } from "../agreement/plan";
import { findBrokenProhibition } from "../agreement/prohibitions";
import { changedSections, isSuccession, keepsFormerRelay, newGap, trusteeOf, type Version } from "../agreement/succession";
import type { DeclaredGap } from "./api";
import { utf8 } from "./bytes";
import type { Entry } from "./entry";
import { isGapAt, isSignedCustodyOrder } from "./lineage";
import type { Log } from "./log";
import { judgeNextVersion, signingParties } from "./quorum";

/** The code of a finding, or nothing if the entry follows the rules. */
type Code = string | undefined;

const ADDRESS_BYTES_MAX = 300;

export const rehearserOf = (order = ""): string | undefined => /^rehearse party (\S+) until /.exec(order)?.[1];

export const concernsCustody = ({ kind, order }: Entry): boolean =>
  kind.startsWith("escrow.") || kind.startsWith("handover.") || (kind === "order.given" && (gapOfOrder(order) ?? rehearserOf(order)) !== undefined);

/** The rules for escrow, rehearsals, handovers and gaps (src/ledger/governance/custody.cc). */
export class CustodyRules {
  readonly gaps: DeclaredGap[] = [];
  /** After the stop of a handover, only an adoption can follow. */
  isStopped = false;
  /** The index of each keyholder's newest fetch. */
  private readonly fetched = new Map<string, number>();
  /** The party that each rehearsal order names, by the order's hash. */
  private readonly rehearsers = new Map<string | undefined, string>();

  constructor(private readonly log: Log) {}

  async adopt(index: number, entry: Entry, before: Plan, next: Plan): Promise<Code> {
    this.isStopped = false;
    for (const party of this.fetched.keys()) if (!next.escrow?.keyholders.includes(party)) this.fetched.delete(party);
    const gap = newGap(before, next);
    return gap && this.declare(index, entry, gap);
  }

  /** For an entry that concerns custody, and whose party and version `Rules` has accepted. */
  async judge(index: number, entry: Entry, inForce: Version): Promise<Code> {
    const gap = gapOfOrder(entry.order);
    if (gap) return (await isSignedCustodyOrder(this.log, entry, inForce.plan)) ? this.declare(index, entry, gap) : "gap-quorum";
    const rehearser = rehearserOf(entry.order);
    if (rehearser) return this.allowRehearsal(entry, inForce.plan, rehearser);
    if (entry.kind === "escrow.rehearsed") return this.judgeRehearsal(entry);
    if (entry.kind.startsWith("handover.")) return this.judgeHandover(index, entry, inForce);
    if (entry.kind === "escrow.stored") return entry.backup === this.fetched.get(entry.party) ? undefined : "escrow-stale";
    if (hasEnded(inForce.plan.until, Date.parse(entry.at))) return "ended";
    this.fetched.set(entry.party, index);
    return undefined;
  }

  private async allowRehearsal(entry: Entry, plan: Plan, rehearser: string): Promise<Code> {
    if (!(await isSignedCustodyOrder(this.log, entry, plan))) return "rehearsal-quorum";
    if (hasEnded(plan.until, Date.parse(entry.at))) return "ended";
    if (findBrokenProhibition(plan, rehearser)) return "rehearsal-prohibited";
    this.rehearsers.set(entry.document, rehearser);
    return undefined;
  }

  private judgeRehearsal({ document, party, backup, result }: Entry): Code {
    if (!this.rehearsers.has(document)) return "rehearsal";
    if (this.rehearsers.get(document) !== party) return "party";
    return backup && (result === "passed" || result === "failed") ? undefined : "rehearsal";
  }

  private async declare(index: number, { at }: Entry, gap: Gap): Promise<Code> {
    if (!(await isGapAt(this.log, index, gap))) return "gap-place";
    this.gaps.push({ from: gap.from, to: gap.to, at });
    return undefined;
  }

  private async judgeHandover(index: number, entry: Entry, inForce: Version): Promise<Code> {
    const { url = "" } = entry;
    if (!/^https:\/\/\P{Cc}*$/u.test(url) || utf8.encode(url).length > ADDRESS_BYTES_MAX) return "handover-address";
    const next = await this.log.adoption(index, entry);
    if (findBrokenProhibition(next.plan)) return "prohibition";
    if (!isSuccession(inForce.plan, next.plan)) return "successor";
    const code = judgeNextVersion(inForce, next, await signingParties(inForce.plan, await this.log.note(next.document), next.document));
    if (code) return code;
    if (keepsFormerRelay(inForce.plan, next.plan)) return "handover-relay";
    if (changedSections(inForce, next).includes("collections")) return "handover-collections";
    if (trusteeOf(next.plan).name !== entry.to) return "successor";
    this.isStopped = entry.kind === "handover.stopped";
    return undefined;
  }
}
