import { replacedKeyOf } from "../agreement/lost-key";
import type { Party, Plan, Quorum } from "../agreement/plan";
import { findBrokenProhibition } from "../agreement/prohibitions";
import type { Adoption, Checked, Finding, ReplacedKey, Restore } from "./api";
import { type Entry, isKind, isRestore } from "./entry";
import { Fault } from "./fault";
import type { Log } from "./log";
import { ALWAYS_PRIVATE } from "./kinds";
import { hasMembersOfKind } from "./members";
import { parseKey, signersOf } from "./note";
import { isAboutPerson, isWithheld, showsPrivateMembers } from "./private";
import { replacedKeys } from "./replaced-keys";
import { Rules } from "./rules";
import { judgeWitnesses } from "./witnesses";

/** More would be of one cause. */
const FINDINGS_MAX = 50;

/** The newest revision of the rules that this page knows: kRulesRevision in the program. */
const RULES_REVISION = 3;

/** A recipient counts where a quorum names it, as a notary does, but is not one of "any 2". */
const isMet = ({ all, any }: Quorum, signers: Party[]): boolean =>
  (all.length > 0 || any > 0) && all.every((name) => signers.some((party) => party.name === name)) && signers.filter(({ role }) => role !== "recipient").length >= any;

/**
 * Reads the whole log and checks it as `holdfast verify` does: every entry leads to the signed root, each agreement has the quorum
 * of the one before, and each other entry follows the agreement then in force. not-checked.ts lists what only the program checks.
 */
export class Checker {
  private readonly rules = new Rules();
  private plan: Plan | undefined;
  private text = "";
  private at = "";
  private releases = 0;
  private adoptions = 0;
  private withheld = 0;
  private revision = 1;
  private readonly restores: Restore[] = [];
  private readonly findings: Finding[] = [];
  private readonly replacedKeys: ReplacedKey[] = [];
  private missingKeys: string[] = [];

  /** `keys`: those that the reader has from the parties themselves; without any, the first agreement's own are believed. */
  constructor(
    private readonly log: Log,
    private readonly keys: readonly string[],
  ) {}

  async run(tell: (done: number) => Promise<void>): Promise<Checked> {
    for await (const { first, entries } of this.log.bundles(0, this.log.size)) {
      for (const [i, line] of entries.entries()) {
        if (line === null) this.skip(first + i, "forged");
        else await this.judge(first + i, JSON.parse(line) as Entry);
      }
      await tell(first + entries.length);
      if (this.findings.length >= FINDINGS_MAX) break;
    }
    return { size: this.log.size, releases: this.releases, adoptions: this.adoptions, withheld: this.withheld, restores: this.restores, findings: this.findings, replacedKeys: this.replacedKeys,
             believesLog: this.keys.length === 0, missingKeys: this.missingKeys, witnessed: await judgeWitnesses(this.plan?.witnesses, this.log.signed) };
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
    const { kind } = entry;
    if (!isKind(kind)) return this.skip(index, "kind");
    if (!hasMembersOfKind(entry)) return this.skip(index, "members");
    if (entry.at < this.at) this.find(index, "time");
    this.at = entry.at;
    if (kind === "agreement.adopted" || kind === "server.started") this.judgeRevision(index, entry.rules ?? 1);
    if (isRestore(entry)) this.restores.push({ entry: index, at: entry.at });
    // Once the first agreement is rejected, a finding for each later entry would only repeat that.
    if (!this.plan && (this.adoptions > 0 || (this.findings.length > 0 && kind !== "agreement.adopted"))) return;
    if (kind === "agreement.adopted") return this.adopt(index, entry);
    if (!this.plan) return this.find(index, "no-agreement");
    if (kind === "released" || kind === "aggregate.released") this.releases++;
    const code = this.rules.judge(index, kind, entry, this.plan);
    if (code) this.find(index, code);
    this.judgeSplit(index, entry, this.plan);
  }

  private judgeRevision(index: number, revision: number): void {
    if (revision < this.revision) this.find(index, "rules-backwards");
    else if (revision > RULES_REVISION) this.find(index, "rules-unknown");
    else this.revision = revision;
  }

  /** An entry about a person is split exactly if the agreement in force names auditors. */
  private judgeSplit(index: number, entry: Entry, { auditors }: Plan): void {
    const fault = this.log.privateFaults.get(index);
    if (entry.private === undefined) {
      if (auditors.length > 0 && (isAboutPerson(entry) || entry.engineer !== undefined || ALWAYS_PRIVATE.includes(entry.kind))) this.find(index, "private-exposed");
    } else if (auditors.length === 0) this.find(index, "private-undeclared");
    else if (fault) this.find(index, fault);
    else if (!this.log.isAudited && showsPrivateMembers(entry)) this.find(index, "private-exposed");
    if (isWithheld(entry)) this.withheld++;
  }

  /** A rejected agreement does not come into force, so entries that rely on it are reported too. */
  private async adopt(index: number, entry: Entry): Promise<void> {
    this.adoptions++;
    try {
      const adoption = await this.log.adoption(index, entry), { plan } = adoption, before = this.plan;
      const code = await this.judgeAdoption(entry, adoption);
      if (code) return this.find(index, code);
      if (![...plan.parties, ...(before?.parties ?? [])].some(({ name }) => name === entry.party)) this.find(index, "party");
      if (plan.logKey && plan.logKey !== this.log.key.text) this.find(index, "log-key");
      if (before) this.replacedKeys.push(...(await replacedKeys(this.log, before, adoption)));
      this.plan = plan;
      this.text = adoption.text;
    } catch (fault) {
      if (!(fault instanceof Fault) || fault.code === "unreachable") throw fault;
      this.find(index, fault.code === "signature" ? "quorum" : "document");
    }
  }

  /** The code of the finding, if the agreement must be rejected. */
  private async judgeAdoption(entry: Entry, adoption: Adoption): Promise<string | undefined> {
    const { plan, document } = adoption, before = this.plan;
    if (plan.version !== entry.version || plan.version !== entry.agreement || plan.name !== entry.name) return "document";
    if (before && (plan.name !== before.name || plan.version !== before.version + 1)) return "succession";
    if (!(await this.hasQuorum(before ?? plan, document)) && !(await this.replacesLostKey(adoption))) return "quorum";
    if (!(await this.listsSigners(entry, before ?? plan, document))) return "signers";
    for (const hash of plan.packHashes) if (!(await this.log.hasRulePack(hash))) return "rule-pack";
    if (findBrokenProhibition(plan)) return "prohibition";
    return !before && this.keys.length > 0 ? this.judgeFirst(plan, document) : undefined;
  }

  /**
   * The first agreement has the signatures by its own keys. Does it by those that the reader knows? A known key that is not in
   * it speaks against it; one that the reader has not entered yet leaves it open.
   */
  private async judgeFirst(plan: Plan, document: string): Promise<string | undefined> {
    if (await this.hasQuorum(plan, document, this.keys)) return undefined;
    if (this.keys.some((known) => !plan.parties.some(({ key }) => key === known))) return "first-quorum";
    const { all } = plan.change;
    this.missingKeys = plan.parties
      .filter(({ name, role, key }) => (all.length > 0 ? all.includes(name) : role !== "recipient" && key) && !this.keys.includes(key))
      .map(({ name }) => name);
    return undefined;
  }

  /** A version that only replaces one party's key needs no signature of that party, where the agreement says so; but those of two others. */
  private async replacesLostKey(next: Adoption): Promise<boolean> {
    const { plan, text } = this, loser = plan && replacedKeyOf({ plan, text }, next);
    if (!plan || !loser) return false;
    const isOther = (name: string): boolean => name !== loser, quorum = { ...plan.lostKey, all: plan.lostKey.all.filter(isOther) };
    return quorum.all.length + quorum.any >= 2 && isMet(quorum, (await this.signers(plan, next.document)).filter(({ name }) => isOther(name)));
  }

  /** True if `signed_by` lists exactly the parties whose signatures are valid, each once. */
  private async listsSigners({ signed_by: listed = [] }: Entry, inForce: Plan, document: string): Promise<boolean> {
    const signers = await this.signers(inForce, document);
    return listed.length === signers.length && signers.every(({ key }) => listed.includes(key));
  }

  /** Of the agreement in force, by the keys in it; of these by the known ones, if any are given. */
  private async hasQuorum(inForce: Plan, document: string, known?: readonly string[]): Promise<boolean> {
    return isMet(inForce.change, await this.signers(inForce, document, known));
  }

  private async signers(inForce: Plan, document: string, known?: readonly string[]): Promise<Party[]> {
    const counting = inForce.parties.filter(({ key }) => !known || known.includes(key));
    const keys = counting.map(({ key }) => parseKey(key)).filter((key) => key !== undefined);
    const signed = (await signersOf(await this.log.note(document), keys, document)).map(({ text }) => text);
    return counting.filter(({ key }) => signed.includes(key));
  }
}
