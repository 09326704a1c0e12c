import { linkOfContact } from "../../agreement/contact";
import type { Plan } from "../../agreement/plan";
import { powerFor } from "../../log/staff";
import { plain } from "../../parts/plain";
import { may, type Who } from "../../session/session";
import { linkTo } from "../../state";
import type { Texts } from "../../text/en";
import { type Emergency, maySign } from "../orders/order";
import { type Finding, isResolved, pageOfRelease } from "./finding";

export type Action = [label: string, link: string];
type Labels = Texts["findings"]["actions"];

const SUSPENDS_PARTY = ["erasure.overdue", "erasure.incomplete", "erasure.residue", "refusals.burst", "limit.refused"];
const SUSPENDS_WORKLOAD = ["workload.blocked", "border.failed", "staff.unticketed"];

/** The orders that `who` can sign about the finding. Each link opens the order's form. */
function ordersOf(t: Labels, { kind, values, parties }: Finding, plan: Plan, who: Who): Action[] {
  const { order = "", ticket = "", by = "", party, workload } = values;
  if (kind === "ticket.waiting" && parties.includes(who.party) && may(who, "decide-tickets")) {
    return (["approve", "refuse"] as const).map((does) => [t[does], linkTo("border", { does, ticket })]);
  }
  if (kind === "emergency.open" || kind === "emergency.unreviewed") {
    const does = kind === "emergency.open" ? "close" : "review";
    const isAllowed = maySign(plan, who.party, { does, what: "emergency", name: order }, { "signed-by": by.split(", ") } as Emergency);
    return isAllowed && may(who, powerFor(does)) ? [[t[does], linkTo("border", { does, emergency: order })]] : [];
  }
  const name = SUSPENDS_WORKLOAD.includes(kind) ? plan.workloads.find((one) => one.name === workload)?.party : SUSPENDS_PARTY.includes(kind) && party;
  if (!name || name === who.party || !plan.parties.some((one) => one.name === name)) return [];
  return may(who, "suspend") && maySign(plan, who.party, { does: "suspend", what: "party", name })
    ? [[t.suspend(plain(name)), linkTo("border", { does: "stop", party: name })]]
    : [];
}

/** The page that has the finding's details, or its form if that is no order. */
function viewOf(t: Labels, finding: Finding): Action | undefined {
  const { kind, values } = finding;
  const { flow = "", party = "", proposal = "", hash = "", version = "" } = values;
  if (/\.end(ing|ed)$/.test(kind)) return [t.extend, linkTo("proposals", { write: 1 })];
  if (kind === "refusals.burst" || kind === "limit.refused") return [t.refusals, linkTo("evidence", { kind: "refused", party, flow })];
  if (kind === "erasure.unfinished" || kind === "certificate.expiring" || kind === "backup.overdue") return [t.health, linkTo("health")];
  if (kind === "staff.admitted") return [t.tickets, linkTo("border")];
  if (kind === "staff.unticketed") return [t.rights, linkTo("evidence", { kind: "workload.rights" })];
  if (kind === "staff.unconfirmed" || kind === "staff.unwatched" || kind === "mirror.failing") return [t.workload, linkTo("workloads")];
  if (kind === "agreement.undecided") return [t.border, linkTo("agreement")];
  switch (kind.split(".")[0]) {
    case "emergency":
      return [t.releases, linkTo("evidence", { kind: "released", flow })];
    case "proposal":
      return [t.proposal, linkTo("proposals", { id: proposal })];
    case "release":
      return [t.release, linkTo(pageOfRelease(finding), { hash })];
    case "agreement":
      return [t.changes, linkTo("agreement", { since: Number(version) - 1, version })];
    case "ticket":
    case "suspension":
    case "certificate":
    case "erasure":
    case "mirror":
    case "recovery":
      return [t.border, linkTo("border")];
    case "staff":
      return [t.staff, linkTo("staff")];
    case "limit":
      return [t.limits, linkTo(values["limit"]?.startsWith("workload:") ? "workloads" : "health")];
    case "workload":
    case "upgrade":
    case "code":
    case "border":
    case "snapshot":
      return [t.workload, linkTo("workloads")];
    case "escrow":
    case "rehearsal":
    case "handover":
    case "trustee":
      return [t.custody, linkTo("front", { show: "holders" })];
    case "key":
    case "log":
      return [t.check, linkTo("evidence", { check: 1 })];
    default:
      return undefined;
  }
}

/** The buttons of a finding, with the most direct first. `pages` are the links of the pages that `who` can open. */
export function actionsOf(t: Labels, finding: Finding, plan: Plan, who: Who, pages: string[]): Action[] {
  if (isResolved(finding)) return [];
  // Staff can neither propose a version nor open a release.
  const view = who.staff && /^release\.|\.end(ing|ed)$/.test(finding.kind) ? undefined : viewOf(t, finding);
  const contacts = plan.parties.flatMap(({ name, contact }): Action[] => {
    const link = name !== who.party && finding.parties.includes(name) && contact && linkOfContact(contact);
    return link ? [[t.contact(plain(name)), link]] : [];
  });
  return [...ordersOf(t, finding, plan, who), ...(view && [...pages, linkTo("staff")].includes(view[1].split("?")[0]!) ? [view] : []), ...contacts];
}
