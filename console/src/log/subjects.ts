import type { Flow } from "../agreement/plan";
import { covers } from "../agreement/prohibitions";
import type { Entry } from "./entry";

/** An objection does not stop a flow with one of these bases (GDPR 21(1)). */
const OVERRIDING_BASES = ["contract", "legal obligation", "vital interests"];

const showsOwnData = ({ toSubject, kind }: Flow): boolean => toSubject && kind === "gives";
const yieldsToObjection = (flow: Flow): boolean => covers("marketing", flow.use) || !(showsOwnData(flow) || OVERRIDING_BASES.includes(flow.basis));

/** What people have asked for so far, by pseudonym: erasures, restrictions, objections and consents (src/ledger/subjects/choices.cc). */
export class Subjects {
  private readonly erasures = new Map<string, "asked" | "done">();
  private readonly restricted = new Set<string>();
  private readonly choices = new Map<string, Map<string, "objected" | "consented">>();

  /** The code of the finding, if the entry goes against what its subject asked for. `flow` is the one that the entry names. */
  judge({ kind, subject, reference }: Entry, flow: Flow | undefined): string | undefined {
    if (subject === undefined || kind === "subject.unrestricted" || kind === "hold.placed") return undefined;
    // An account's rights must be granted and revoked on record, also if it is erased during its ticket.
    if (kind === "ticket.asked" || kind === "workload.rights") return undefined;
    const erasure = this.erasures.get(subject);
    if (kind === "erasure.done") return erasure === "asked" ? undefined : "erasure-unasked";
    if (kind === "erasure.asked") return erasure === "done" ? "erased" : undefined;
    if (erasure) return "erased";
    if (!flow) return undefined;
    // A person who is only referenced is not the one who looks. A legal hold is an exception of GDPR 18(2).
    const ignoresRestriction = (showsOwnData(flow) && reference === undefined) || flow.readsHolds;
    if (this.restricted.has(subject) && !ignoresRestriction) return "restricted";
    const choice = this.choiceAbout(subject, flow.use);
    if (flow.basis === "consent") return choice === "consented" ? undefined : "unconsented";
    return choice === "objected" && yieldsToObjection(flow) ? "objected" : undefined;
  }

  apply({ kind, subject = "", use = "" }: Entry): void {
    if (kind === "subject.restricted" || kind === "hold.placed") this.restricted.add(subject);
    else if (kind === "subject.unrestricted") this.restricted.delete(subject);
    else if (kind === "erasure.asked" && !this.erasures.has(subject)) this.erasures.set(subject, "asked");
    else if (kind === "erasure.done") this.erasures.set(subject, "done");
    else if (kind === "choice.withdrawn") this.choices.get(subject)?.delete(use);
    else if (kind === "subject.objected") this.choose(subject, use, "objected");
    else if (kind === "subject.consented") this.choose(subject, use, "consented");
  }

  private choose(subject: string, use: string, choice: "objected" | "consented"): void {
    const own = this.choices.get(subject) ?? new Map<string, typeof choice>();
    // An objection replaces every earlier choice about a use beneath it.
    if (choice === "objected") for (const other of own.keys()) if (covers(use, other)) own.delete(other);
    this.choices.set(subject, own.set(use, choice));
  }

  /** The choice about the use itself, or else about the nearest use above it. */
  private choiceAbout(subject: string, use: string): string | undefined {
    const own = this.choices.get(subject);
    for (let term = use; own && term; term = term.slice(0, Math.max(term.lastIndexOf("."), 0))) {
      if (own.has(term)) return own.get(term);
    }
    return undefined;
  }
}
