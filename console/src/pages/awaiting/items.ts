import { isSignerOf, releaseQuorumOf } from "../../agreement/approvals";
import type { Plan } from "../../agreement/plan";
import { keptSigners } from "../modules/envelope";
import type { Module } from "../modules/shown";
import { LASTS_MS, progressOf, readHanded } from "../orders/handed";
import { maySign } from "../orders/order";
import type { Stands } from "../orders/standing";

/** The server stores no signatures between submission and release, so this knows only of the submitter's and of those in this tab. */
export const moduleAwaits = (module: Module, plan: Plan, party: string): boolean =>
  module.state === "submitted" &&
  module.submitted.by !== party &&
  isSignerOf(plan, releaseQuorumOf(plan, module.module), party) &&
  !keptSigners(module.hash, plan).includes(party);

/** Emergencies that the party can review, and the order that this browser keeps (`note`) if the party's signature would help it. */
export async function countOrders(stands: Omit<Stands, "again">, note: string, plan: Plan, party: string): Promise<number> {
  const reviews = stands.emergencies.filter(
    (one) => one.state === "unreviewed" && maySign(plan, party, { does: "review", what: "emergency", name: one.order }, one),
  );
  const handed = note ? await readHanded(note, plan) : undefined;
  if (!handed) return reviews.length;
  const { wish, signed } = handed.order;
  const { about, isDone } = progressOf(handed, stands);
  const isCounted = wish.does === "review" && reviews.some(({ order }) => order === wish.name);
  const awaits = !isDone && !isCounted && signed + LASTS_MS >= Date.now() && maySign(plan, party, wish, about, handed.signed);
  return reviews.length + Number(awaits);
}
