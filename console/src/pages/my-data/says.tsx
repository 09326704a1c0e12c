import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { hasEnded, lastDayOf } from "../../agreement/ends";
import type { Plan } from "../../agreement/plan";
import { Confirm } from "../../parts/confirm";
import { capital } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import type { Refusal, Send } from "../../session/api";
import { call, refusalOf } from "../../session/session";
import { useWords } from "../../state";
import { type Source, withChoice } from "./copy";
import { Fold } from "./fold";
import type { Choice, Held } from "./held";
import { useLegalName, useNames } from "./use-names";
import { type Use, usesOf } from "./uses";

/** A change replaces its button with the opposite one, which the second half of a double click or tap must not press. */
const SETTLE_MS = 1000;

interface Changes {
  isBusy: boolean;
  failed: { path: string; refusal: Refusal } | undefined;
  /** `path` is beneath the person's own, and `result` is their state once the server has confirmed the change. */
  change: (path: string, request: Send, result: Partial<Held>) => void;
}

/** Runs one change at a time. */
function useChanges(subject: string, saved: Source["refresh"]): Changes {
  const [isBusy, setBusy] = useState(false);
  const [failed, setFailed] = useState<Changes["failed"]>();
  const change: Changes["change"] = (path, request, result) => {
    setBusy(true);
    setFailed(undefined);
    void call(`v1/subjects/${encodeURIComponent(subject)}/${path}`, { ...request, resumes: true })
      .then(() => saved(result), (error: unknown) => setFailed({ path, refusal: refusalOf(error) }))
      .then(() => setTimeout(setBusy, SETTLE_MS, false));
  };
  return { isBusy, failed, change };
}

function UseRow({ of, held: { restricted, choices: made = [] }, isBusy, failed, change }: Changes & { of: Use; held: Held }): VNode {
  const { t: { myData: { say: t }, mySummary: { choices } }, term, day, list } = useWords(), legalName = useLegalName();
  const named = (parties: string[]): string => list(parties.map((party) => legalName(party)));
  const [isAsked, setAsked] = useState(false);
  const path = `choices/${encodeURIComponent(of.use)}`;
  const choose = (choice?: Choice["choice"]): void =>
    change(path, choice ? { method: "PUT", body: { choice } } : { method: "DELETE" }, { choices: withChoice(made, of.use, choice) });
  const held = of.state === "required" ? undefined : of.own ?? of.inherited, isNo = held?.choice === "objected";
  // What was said yes to goes by that.
  const stays = of.state === "paused" || (!isNo && (held || !of.mayEnd || of.asksAlways)) ? [] : of.stays;
  return (
    <Fold title={capital(term(of.use))} note={choices.states[of.state]}>
      {of.parties.length > 0 && <p class="place">{t.who(named(of.parties))}</p>}
      <p>
        {of.state === "paused" && `${choices.whilePaused} `}
        {held ? (isNo ? t.saidNo : t.saidYes)(day(held.since)) : of.state === "paused" ? "" : of.asksAlways ? t.ask : of.mayEnd ? t.go : t.need}
        {!held && of.asks && !of.asksAlways && ` ${t.askSome}`}
        {of.inherited && ` ${t.above(term(of.inherited.use))}`}
        {isNo && ` ${stays.length ? t.fewer : t.nobody}`}
      </p>
      {!held && !restricted && of.asks && of.unasked.length > 0 && <p>{t.unasked(named(of.unasked))}</p>}
      {!held && !restricted && of.otherwise.length > 0 && <p>{t.otherwise(named(of.otherwise))}</p>}
      {of.hasStatistics && <p>{choices.statistics}</p>}
      {of.hasJobs && <p>{choices.models}</p>}
      {stays.map(({ why, parties }) => <p key={why}>{(why === "own" ? choices.own : t.stays[why])(named(parties))}</p>)}
      <p class="buttons">
        {of.own && <button type="button" disabled={isBusy} onClick={() => choose(of.isCoveredTwice ? "objected" : undefined)}>{t.back}</button>}
        {!of.own && of.asks && held?.choice !== "consented" && <button type="button" disabled={isBusy} onClick={() => choose("consented")}>{t.yes}</button>}
        {!of.own && of.mayEnd && !(of.asksAlways && !held) && !isNo && (
          <button type="button" disabled={isBusy} onClick={() => (of.shutsOut.length ? setAsked(true) : choose("objected"))}>{t.no}{of.shutsOut.length > 0 && " …"}</button>
        )}
      </p>
      {isAsked && (
        <Confirm title={t.sure(term(of.use))} action={t.sureNo} act={() => Promise.resolve(choose("objected"))} close={() => setAsked(false)}>
          <p>{t.sureText(named(of.shutsOut))}</p>
        </Confirm>
      )}
      {failed?.path === path && <RefusalPanel refusal={failed.refusal} />}
    </Fold>
  );
}

/** Belongs in each paragraph that says what a pause does. */
export function PauseExceptions({ plan }: { plan: Plan }): VNode | null {
  const { t: { dataModel: { mine } }, list } = useWords(), called = useNames().collection, legalName = useLegalName();
  const unpaused = plan.flows.filter((flow) => flow.readsHolds && !hasEnded(lastDayOf(plan, flow), Date.now()));
  const parties = new Set(unpaused.map(({ to }) => legalName(to))), collections = new Set(unpaused.flatMap(({ fields }) => fields.map(({ collection }) => called(collection))));
  return unpaused.length > 0 ? <span>{mine.pause(list([...parties]), list([...collections]))}</span> : null;
}

export function Says({ held, plan, saved }: { held: Held; plan: Plan; saved: Source["refresh"] }): VNode {
  const { myData: t, mySummary, workloads } = useWords().t;
  const changes = useChanges(held.subject, saved), { isBusy, failed, change } = changes;
  return (
    <>
      <h2 id="choices" tabIndex={-1}>{t.say.title}</h2>
      <p class="soft">{t.say.text} {(held.workloads || plan.mirror.party) && workloads.mine.choices}</p>
      <ul class="fold-lines">
        {usesOf(plan, held.choices ?? [], held.restricted).map((use) => <li key={use.use} class="use"><UseRow of={use} held={held} {...changes} /></li>)}
        <li>
          <Fold title={t.pause.title} note={held.restricted ? mySummary.choices.states.paused : ""}>
            <p>{held.restricted ? <b>{t.pause.isOn}</b> : t.pause.text} <PauseExceptions plan={plan} /></p>
            <p>
              <button type="button" disabled={isBusy} onClick={() => change("restriction", { method: held.restricted ? "DELETE" : "PUT" }, { restricted: !held.restricted })}>
                {held.restricted ? t.pause.end : t.pause.start}
              </button>
            </p>
            {failed?.path === "restriction" && <RefusalPanel refusal={failed.refusal} />}
          </Fold>
        </li>
      </ul>
    </>
  );
}
