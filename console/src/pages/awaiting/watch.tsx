import type { VNode } from "preact";
import { useEffect } from "preact/hooks";

import { isSignerOf } from "../../agreement/approvals";
import type { Plan } from "../../agreement/plan";
import { Refusal, send } from "../../session/api";
import { ownChanges, type Who } from "../../session/session";
import { useLog, useWords } from "../../state";
import type { Module } from "../modules/shown";
import { useWaiting } from "../orders/kept";
import { type OrdersTold, standsOf } from "../orders/standing";
import { type Proposal, undecidedOf } from "../proposals/proposal";
import type { Ticket } from "../tickets/ticket";
import { countOrders, moduleAwaits } from "./items";
import { type Awaiting, awaiting, useAwaitingTotal } from "./store";

/** Proposals are not logged, so the log's event stream does not announce them. */
const POLL_MS = 10_000;
const HIDDEN_POLL_MS = 60_000;

/** It does not use `call()`: a request in the background must not open the dialog of an ended session. */
const get = async <T,>(path: string): Promise<T> => (await (await send(path)).json()) as T;

/** Asks only for what can concern this party. None of these requests is logged. */
async function fetchAwaiting(plan: Plan, { party, roles }: Who, note: string): Promise<Awaiting> {
  const approves = [...plan.flows, ...plan.workloads].some(({ request }) => request?.approver === party);
  const hasOrders = note !== "" || plan.flows.some(({ by }) => by === "emergency");
  const [{ proposals }, { tickets }, { modules }, orders] = await Promise.all([
    roles.includes("recipient") ? { proposals: [] } : get<{ proposals: Proposal[] }>("v1/proposals"),
    approves ? get<{ tickets: Ticket[] }>("v1/tickets") : { tickets: [] },
    [plan.module, plan.workload].some((quorum) => isSignerOf(plan, quorum, party)) ? get<{ modules: Module[] }>("v1/modules") : { modules: [] },
    hasOrders ? get<OrdersTold>("v1/orders") : undefined,
  ]);
  const unsigned = modules.filter((module) => moduleAwaits(module, plan, party));
  const waiting = tickets.filter(({ state, approver }) => state === "waiting" && approver === party);
  const counts = {
    proposals: proposals.filter((proposal) => undecidedOf(proposal).includes(party)).length,
    border: waiting.length + (await countOrders(standsOf(orders), note, plan, party)),
    modules: unsigned.filter(({ kind }) => kind !== "workload").length,
    workloads: unsigned.filter(({ kind }) => kind === "workload").length,
  };
  return { counts, proposals };
}

/** Polls until the returned function is called, or until the server refuses the session. */
function poll(load: () => Promise<Awaiting>): () => void {
  let isStopped = false;
  let isBusy = false;
  let last = 0;
  const ask = async (): Promise<void> => {
    if (isStopped || isBusy || (document.visibilityState !== "visible" && Date.now() - last < HIDDEN_POLL_MS)) return;
    isBusy = true;
    last = Date.now();
    try {
      const next = await load();
      if (!isStopped && JSON.stringify(next) !== JSON.stringify(awaiting.get())) awaiting.set(next);
    } catch (error) {
      // After any other failure, the last counts stay until the server responds again.
      if (error instanceof Refusal && (error.status === 401 || error.status === 403)) isStopped = true;
    }
    isBusy = false;
  };
  const go = (): void => void ask();
  const timer = setInterval(go, POLL_MS);
  document.addEventListener("visibilitychange", go);
  go();
  return () => {
    isStopped = true;
    clearInterval(timer);
    document.removeEventListener("visibilitychange", go);
  };
}

/** Keeps `awaiting` up to date, and announces its total to screen readers. */
export default function Watch({ who }: { who: Who }): VNode {
  const { t, number } = useWords();
  const log = useLog();
  const plan = log.phase === "open" ? log.adoptions[0]?.plan : undefined;
  const note = useWaiting();
  const changes = ownChanges.use();
  useEffect(() => plan && poll(() => fetchAwaiting(plan, who, note)), [plan, note, changes]);
  useEffect(() => () => awaiting.set({ counts: {} }), []);
  const total = useAwaitingTotal();
  return (
    <span class="hidden" aria-live="polite">
      {total > 0 && t.parties.awaiting.count(number(total))}
    </span>
  );
}
