import type { Party, Plan } from "../agreement/plan";
import { findBrokenProhibition } from "../agreement/prohibitions";
import { logKeysOf } from "../agreement/succession";
import type { Adoption, Checked, Finding, ReplacedKey, Restore } from "./api";
import { concernsCustody, CustodyRules } from "./custody-rules";
import { type Entry, isKind, isRestore } from "./entry";
import { Fault } from "./fault";
import type { Log } from "./log";
import { ALWAYS_PRIVATE } from "./kinds";
import { hasMembersOfKind } from "./members";
import { isAboutPerson, isWithheld, showsPrivateMembers } from "./private";
import { isMet, judgeNextVersion, signingParties } from "./quorum";
import { replacedKeys } from "./replaced-keys";
import { Rules } from "./rules";
import { judgeWitnesses } from "./witnesses";

/** More would be of one cause. */
const FINDINGS_MAX = 50;

/** The newest revision of the rules that this page knows: kRulesRevision in the program. */
const RULES_REVISION = 4;

/** The finding for a document that cannot be read. An outage is not a finding. */
function codeOfFault(fault: unknown): string {
  if (!(fault instanceof Fault) || fault.code === "unreachable") throw fault;
  return fault.code === "signature" ? "quorum" : "document";
}

/**
 * Reads the whole log and checks it as `holdfast verify` does: every entry leads to the signed root, each agreement has the quorum
 * of the one before, and each other entry follows the agreement then in force. not-checked.ts lists what only the program checks.
 */
export class Checker {
  private readonly rules = new Rules();
  private readonly custody: CustodyRules;
  /** The agreements that came into force, oldest first. */
  private readonly accepted: Adoption[] = [];
  private at = "";
  private releases = 0;
  private adoptions = 0;
  private withheld = 0;
  private revision = 1;
  private isNewer = false;
  private readonly restores: Restore[] = [];
  private readonly findings: Finding[] = [];
  private readonly replacedKeys: ReplacedKey[] = [];
  private missingKeys: string[] = [];

  /** `keys`: those that the reader has from the parties themselves; without any, the first agreement's own are believed. */
  constructor(
    private readonly log: Log,
    private readonly keys: readonly string[],
  ) {
    this.custody = new CustodyRules(log);
  }

  async run(tell: (done: number) => Promise<void>): Promise<Checked> {
    for await (const { first, entries } of this.log.bundles(0, this.log.size)) {
      for (const [i, line] of entries.entries()) {
        if (line === null) this.skip(first + i, "forged");
        else if (!this.isNewer) await this.judge(first + i, JSON.parse(line) as Entry);
      }
      await tell(first + entries.length);
      if (this.findings.length >= FINDINGS_MAX) break;
    }
    // A claim of newer rules must not hide the violations before it.
    if (this.isNewer && this.findings.length === 0) throw new Fault("newer");
    this.judgeLogKeys();
    return { size: this.log.size, releases: this.releases, adoptions: this.adoptions, withheld: this.withheld, restores: this.restores, findings: this.findings, replacedKeys: this.replacedKeys,
             gaps: this.custody.gaps, believesLog: this.keys.length === 0, missingKeys: this.missingKeys, witnessed: await judgeWitnesses(this.accepted.at(-1)?.plan.witnesses, this.log.signed) };
  }

  /** An agreement may name an earlier key only if later ones lead from it to the key that signs the log. */
  private judgeLogKeys(): void {
    const named = logKeysOf(this.accepted.map(({ plan }) => plan)), keys = named.at(-1) === this.log.key.text ? named : [this.log.key.text];
    for (const { index, plan } of this.accepted) if (plan.logKey && !keys.includes(plan.logKey)) this.find(index, "log-key");
    this.findings.sort((a, b) => a.index - b.index);
  }

  private find(index: number, code: string): void {
    if (this.findings.length < FINDINGS_MAX) this.findings.push({ index, code });
  }

  /** Reports an entry that cannot be read, and so cannot be judged. */
  private skip(index: number, code: string): void {
    this.find(index, code);
    this.rules.skip();
  }

  private async judge(index: number, entry: Entry): Promise<void> {
    const { kind } = entry, inForce = this.accepted.at(-1);
    this.isNewer = (entry.rules ?? 1) > RULES_REVISION;
    if (this.isNewer) return;
    if (!isKind(kind)) return this.skip(index, "kind");
    if (!hasMembersOfKind(entry)) return this.skip(index, "members");
    if (entry.at < this.at) this.find(index, "time");
    this.at = entry.at;
    if (kind === "agreement.adopted" || kind === "server.started") this.judgeRevision(index, entry.rules ?? 1);
    if (isRestore(entry)) this.restores.push({ entry: index, at: entry.at });
    // Once the first agreement is rejected, a finding for each later entry would only repeat that.
    if (!inForce && (this.adoptions > 0 || (this.findings.length > 0 && kind !== "agreement.adopted"))) return;
    if (kind === "agreement.adopted") return this.adopt(index, entry);
    if (!inForce) return this.find(index, "no-agreement");
    if (kind === "released" || kind === "aggregate.released") this.releases++;
    if (this.custody.isStopped) return this.find(index, "moved");
    let code = this.rules.judge(index, kind, entry, inForce.plan);
    if (!code && concernsCustody(entry)) code = await this.custody.judge(index, entry, inForce).catch(codeOfFault);
    if (code) this.find(index, code);
    this.judgeSplit(index, entry, inForce.plan);
  }

  private judgeRevision(index: number, revision: number): void {
    if (revision < this.revision) this.find(index, "rules-backwards");
    else this.revision = revision;
  }

  /** An entry about a person is split exactly if the agreement in force names auditors. */
  private judgeSplit(index: number, entry: Entry, { auditors }: Plan): void {
    const fault = this.log.privateFaults.get(index);
    if (entry.private === undefined) {
      if (auditors.length > 0 && (isAboutPerson(entry) || (entry.engineer ?? entry.staff) !== undefined || ALWAYS_PRIVATE.includes(entry.kind))) this.find(index, "private-exposed");
    } else if (auditors.length === 0) this.find(index, "private-undeclared");
    else if (fault) this.find(index, fault);
    else if (!this.log.isAudited && showsPrivateMembers(entry)) this.find(index, "private-exposed");
    if (isWithheld(entry)) this.withheld++;
  }

  /** A rejected agreement does not come into force, so entries that rely on it are reported too. */
  private async adopt(index: number, entry: Entry): Promise<void> {
    this.adoptions++;
    try {
      const adoption = await this.log.adoption(index, entry), { plan } = adoption, before = this.accepted.at(-1)?.plan;
      const code = await this.judgeAdoption(entry, adoption);
      if (code) return this.find(index, code);
      if (![...plan.parties, ...(before?.parties ?? [])].some(({ name }) => name === entry.party)) this.find(index, "party");
      if (before) this.replacedKeys.push(...(await replacedKeys(this.log, before, adoption)));
      const gapCode = before && (await this.custody.adopt(index, entry, before, plan));
      if (gapCode) this.find(index, gapCode);
      if (before) this.rules.staff.adopt(before, plan);
      this.rules.rights.apply(index, entry, plan);
      this.accepted.push(adoption);
    } catch (fault) {
      this.find(index, codeOfFault(fault));
    }
  }

  /** The code of the finding, if the agreement must be rejected. */
  private async judgeAdoption(entry: Entry, adoption: Adoption): Promise<string | undefined> {
    const { plan, document } = adoption, before = this.accepted.at(-1);
    if (plan.version !== entry.version || plan.version !== entry.agreement || plan.name !== entry.name) return "document";
    const signers = await signingParties(before?.plan ?? plan, await this.log.note(document), document), listed = entry.signed_by ?? [];
    if (!before && !isMet(plan.change, signers)) return "quorum";
    const code = before && judgeNextVersion(before, adoption, signers);
    if (code) return code;
    if (listed.length !== signers.length || !signers.every(({ key }) => listed.includes(key))) return "signers";
    for (const hash of plan.packHashes) if (!(await this.log.hasRulePack(hash))) return "rule-pack";
    if (findBrokenProhibition(plan)) return "prohibition";
    return !before && this.keys.length > 0 ? this.judgeFirst(plan, signers) : undefined;
  }

  /**
   * The first agreement has the signatures by its own keys. Does it by those that the reader knows? A known key that is not in
   * it speaks against it; one that the reader has not entered yet leaves it open.
   */
  private judgeFirst(plan: Plan, signers: Party[]): string | undefined {
    if (isMet(plan.change, signers.filter(({ key }) => this.keys.includes(key)))) return undefined;
    if (this.keys.some((known) => !plan.parties.some(({ key }) => key === known))) return "first-quorum";
    const { all } = plan.change;
    this.missingKeys = plan.parties
      .filter(({ name, role, key }) => (all.length > 0 ? all.includes(name) : role !== "recipient" && key) && !this.keys.includes(key))
      .map(({ name }) => name);
    return undefined;
  }
}
