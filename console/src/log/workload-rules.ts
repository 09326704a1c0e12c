import { hasEnded } from "../agreement/ends";
import type { Plan } from "../agreement/plan";
import { findEndpoint, logReadersOf, type Workload } from "../agreement/workloads";
import type { Entry } from "./entry";

/** The code of a finding, or nothing if the entry follows the rules. */
type Code = string | undefined;

interface Release {
  hash: string | undefined;
  version: number | undefined;
}
interface Instance extends Release {
  workload: string | undefined;
  machine: string | undefined;
  isStopped: boolean;
}

const MACHINE_NAME = /^[\w.-]{1,253}$/;
const judgeTerm = (plan: Plan, { at }: Entry): Code => (hasEnded(plan.until, Date.parse(at)) ? "ended" : undefined);

/** `findings` is private, so without it either result is accepted. */
function judgeCheck({ isKubernetes }: Workload, { result = "", findings }: Entry): Code {
  const expected = findings ? [findings.length === 0 ? "passed" : "failed"] : ["passed", "failed"];
  return isKubernetes && expected.includes(result) ? undefined : "workload-check";
}

function isValidTest({ result, untested }: Entry): boolean {
  if (!Array.isArray(untested) || (result !== "passed" && result !== "failed")) return false;
  return ["vault", "destinations", "mirror", "ports"].filter((part) => untested.includes(part)).length === untested.length;
}

/** The rules of src/ledger/modules/workload_rules.cc, without those that not-checked.ts lists. */
export class WorkloadRules {
  /** Those that are not withdrawn, newest first. The first is undefined while none is in force. */
  private readonly releases = new Map<string | undefined, (Release | undefined)[]>();
  /** The last instance on each machine, by the index of the entry that started it. */
  private readonly instances = new Map<number | undefined, Instance>();
  /** The index of each workload's last good snapshot. */
  private readonly snapshots = new Map<string | undefined, number>();
  private readonly failedSnapshots = new Map<string | undefined, number>();
  /** False once an entry was not read. Rules about releases and instances could then accuse an honest entry. */
  private knowsHistory = true;

  skip(): void {
    this.knowsHistory = false;
  }

  judge(entry: Entry, plan: Plan): Code {
    const { kind, party } = entry;
    const workload = plan.workloads.find(({ name }) => name === entry.workload);
    const isTrustee = plan.parties.some(({ name, role }) => name === party && role === "trustee");
    // The trustee can stop an instance after its workload has left the agreement.
    if (kind === "workload.stopped" && isTrustee) return this.judgeRunning(entry);
    if (!workload) return "workload";
    if (kind === "workload.checked") return isTrustee ? judgeCheck(workload, entry) : "party";
    if (kind === "workload.accessed") {
      const { operation = "", machine = "" } = entry;
      if (!isTrustee && (operation !== "load" || party !== workload.party)) return "party";
      return ["exec", "load"].includes(operation) && MACHINE_NAME.test(machine) ? undefined : "workload-access";
    }
    if (kind === "workload.log-read") {
      if (isTrustee && entry.ticket === undefined) return undefined;
      return logReadersOf(workload).includes(party) ? judgeTerm(plan, entry) : "party";
    }
    if (kind === "workload.code-read")
      return (isTrustee && entry.ticket === undefined) || workload.code?.readers.includes(party) ? undefined : "party";
    if (kind === "workload.rehearsed") return (entry.result === "skipped" ? isTrustee : party === workload.party) ? undefined : "party";
    if (party !== workload.party) return "party";
    const endpoint = findEndpoint(workload, entry.destination ?? entry.endpoint);
    switch (kind) {
      case "workload.started":
        return (
          judgeTerm(plan, entry) ?? this.judgeRelease(workload, entry) ?? (MACHINE_NAME.test(entry.machine ?? "") ? undefined : "workload-machine")
        );
      case "workload.stopped":
        return this.judgeRunning(entry);
      case "workload.connected":
      case "workload.reserved":
        return (
          this.judgeRunning(entry) ??
          this.judgeRelease(workload, this.instances.get(entry.instance)) ??
          (endpoint?.kind === "destination" && endpoint.party === entry.to ? judgeTerm(plan, entry) : "workload-destination")
        );
      case "workload.saved":
      case "workload.restored":
      case "workload.tested":
        return this.judgeRunning(entry) ?? (workload.snapshots && this.isValidSnapshot(entry) ? undefined : "workload-snapshot");
      // Totals describe the time before their entry, so they may follow a stop.
      case "workload.traffic":
        return this.judgeKnown(entry) ?? (endpoint ? undefined : "workload-destination");
      default:
        return this.judgeKnown(entry);
    }
  }

  /** Records the effects of a valid entry of any kind. */
  apply(index: number, { kind, module, hash, version, workload, machine, instance, result }: Entry): void {
    const releases = this.releases.get(module) ?? [];
    if (kind === "module.released") this.releases.set(module, [{ hash, version }, ...releases]);
    else if (kind === "module.withdrawn")
      this.releases.set(
        module,
        releases.map((one) => (one?.hash === hash ? undefined : one)),
      );
    else if (kind === "workload.saved") (result === "failed" ? this.failedSnapshots : this.snapshots).set(workload, index);
    else if (kind === "workload.started") {
      for (const [earlier, other] of this.instances) if (other.workload === workload && other.machine === machine) this.instances.delete(earlier);
      this.instances.set(index, { workload, machine, hash, version, isStopped: false });
    } else if (kind === "workload.stopped") {
      const stopped = this.instances.get(instance);
      if (stopped) stopped.isStopped = true;
    }
  }

  private isValidSnapshot(entry: Entry): boolean {
    const { kind, workload, result = "", snapshot, marked, proven } = entry;
    if (proven !== undefined && (proven !== 1 || result !== "passed")) return false;
    if ((kind === "workload.tested" && !isValidTest(entry)) || (marked !== undefined && marked !== 1)) return false;
    if (snapshot === undefined) return ["saved", "final", "failed"].includes(result);
    return !this.knowsHistory || (snapshot > 0 && snapshot <= ((marked ? this.failedSnapshots : this.snapshots).get(workload) ?? 0));
  }

  /** An earlier release may serve while the one in force waits for its rehearsal. */
  private judgeRelease({ name, snapshots, isKubernetes }: Workload, running: Partial<Release> | undefined): Code {
    // A hold outlasts the agreement that had the snapshots.
    const mayBeHeld = !isKubernetes && (snapshots || this.snapshots.has(name) || this.failedSnapshots.has(name));
    const allowed = (this.releases.get(name) ?? []).slice(0, mayBeHeld ? undefined : 1);
    const isAllowed = allowed.some((one) => one && one.hash === running?.hash && one.version === running?.version);
    return !this.knowsHistory || isAllowed ? undefined : "workload-release";
  }

  private judgeKnown({ workload, instance }: Entry): Code {
    return !this.knowsHistory || this.instances.get(instance)?.workload === workload ? undefined : "workload-instance";
  }

  private judgeRunning(entry: Entry): Code {
    return this.judgeKnown(entry) ?? (this.instances.get(entry.instance)?.isStopped ? "workload-stopped" : undefined);
  }
}
