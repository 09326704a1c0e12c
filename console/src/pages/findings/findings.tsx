import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { lazily } from "../../parts/lazily";
import { RefusalPanel } from "../../parts/refusal";
import { TroublePanel } from "../../parts/states";
import { WithWho } from "../../parts/with-who";
import { pagesOf } from "../../roles";
import { ENDED } from "../../session/api";
import { POLL_MS } from "../../session/poll";
import { askSession, noteOwnChange, useSession, type Who } from "../../session/session";
import { hasFailedCheck, linkTo, type LogState, type Open, useLog, useWords } from "../../state";
import { problemsOf } from "../health/checks";
import { useWaiting } from "../orders/kept";
import { useStanding } from "../orders/standing";
import { needsAttention } from "./finding";
import { FindingList } from "./list";
import { polled } from "./store";
import { type Known, summarise } from "./summary";

const Waiting = lazily(() => import("../orders/waiting"));

const STALE_MS = 3 * POLL_MS;

function verdictOn(log: LogState): Known["log"] {
  if (log.phase === "opening") return "pending";
  const trouble = log.phase === "failed" ? log.trouble : log.opened.trouble;
  if (trouble && trouble.code !== "unreachable") return "bad";
  if (log.phase === "failed") return "unread";
  if (log.opened.lost || hasFailedCheck(log.opened)) return "bad";
  return trouble || log.offlineSince ? "unread" : "good";
}

/** A request that hangs changes no state, so the page needs its own timer to notice an old list. */
function useIsOld(at: number | undefined): boolean {
  const [, setNow] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), POLL_MS / 2);
    return () => clearInterval(timer);
  }, []);
  return at !== undefined && Date.now() - at > STALE_MS;
}

/** The server does not know of an order that still lacks signatures. Only this browser keeps it. */
function KeptOrder({ log }: { log: Open }): VNode {
  return <Waiting log={log} stands={useStanding(log)} />;
}

function Shown({ who }: { who: Who }): VNode {
  const {
    t: { findings: t, pages },
    moment,
  } = useWords();
  const session = useSession();
  const log = useLog();
  const order = useWaiting();
  const { last, refusal } = polled.use();
  useEffect(() => void (refusal?.code === ENDED && askSession()), [refusal]);
  const findings = last?.status.attention;
  const isStale = useIsOld(last?.at) || refusal !== undefined || session.phase !== "in" || (last !== undefined && !findings);
  const isPartial = last?.status["attention-partial"] ?? false;
  const problems = last && pagesOf(session).includes("health") ? problemsOf({ status: last.status, consoleUntil: who.consoleUntil }, last.at) : [];
  const hasServerProblem = problems.some(({ level }) => level !== "note");
  const summary = summarise({ findings, isStale, isPartial, log: verdictOn(log), hasServerProblem });
  const open = findings?.filter((one) => needsAttention(one) && !one.acknowledged) ?? [];
  const urgent = open.filter(({ severity }) => severity === "critical").length;
  return (
    <>
      <h1>{pages.findings}</h1>
      <section class={`panel summary ${summary === "well" ? "well" : summary === "distrusted" || urgent > 0 ? "bad" : ""}`} data-summary={summary}>
        <p role="status">{summary === "attention" ? t.attention(open.length, urgent) : t.summary[summary]}</p>
        {last && findings && (
          <p class="soft small">
            {t.source(moment(last.at))} {isPartial && t.partial}
          </p>
        )}
        {summary === "distrusted" && (
          <p>
            <a class="button" href={linkTo("evidence", { check: 1 })}>
              {t.actions.check}
            </a>
          </p>
        )}
        {hasServerProblem && (
          <p>
            <a class="button" href={linkTo("health")}>
              {t.actions.problems}
            </a>
          </p>
        )}
      </section>
      {refusal && <RefusalPanel refusal={refusal} again={noteOwnChange} />}
      {log.phase === "failed" && <TroublePanel trouble={log.trouble} />}
      {order && log.phase === "open" && log.adoptions.length > 0 && <KeptOrder log={log} />}
      <FindingList title={t.open} findings={open} who={who} />
      <FindingList title={t.acknowledge.list} findings={findings?.filter((one) => one.acknowledged) ?? []} who={who} />
      <FindingList title={t.notes} findings={findings?.filter((one) => !needsAttention(one)) ?? []} who={who} />
    </>
  );
}

export default function Findings(): VNode {
  return <WithWho isFor={({ party }) => party !== ""}>{(who) => <Shown who={who} />}</WithWho>;
}
