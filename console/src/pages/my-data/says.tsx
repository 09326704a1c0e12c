import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { hasEnded, lastDayOf } from "../../agreement/ends";
import type { Plan } from "../../agreement/plan";
import { closeDialog, Dialog } from "../../parts/dialog";
import { capital, plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import type { Refusal } from "../../session/api";
import { call, refusalOf } from "../../session/session";
import { useWords } from "../../state";
import { Fold } from "./fold";
import type { Choice, Held } from "./held";
import { useNames } from "./use-names";
import { type Use, usesOf } from "./uses";

/** Runs one change at a time, and has the page fetched anew after it. */
export function useChange(again: () => void): { isBusy: boolean; refusal: Refusal | undefined; change: (act: () => Promise<unknown>) => void } {
  const [isBusy, setBusy] = useState(false);
  const [refusal, setRefusal] = useState<Refusal>();
  const change = (act: () => Promise<unknown>): void => {
    setBusy(true);
    setRefusal(undefined);
    act().then(again, (error: unknown) => setRefusal(refusalOf(error))).finally(() => setBusy(false));
  };
  return { isBusy, refusal, change };
}

/** Before somebody shuts out the app that they use. */
function Sure({ of, object, close }: { of: Use; object: () => void; close: () => void }): VNode {
  const { t: { myData: { say: t } }, term, list } = useWords();
  return (
    <Dialog title={t.sure(term(of.use))} close={close}>
      <p>{t.sureText(list(of.shutsOut.map(plain)))}</p>
      <p class="buttons">
        <button type="button" class="danger" onClick={(event) => { object(); closeDialog(event); }}>{t.sureNo}</button>
        <button type="button" onClick={closeDialog}>{t.leave}</button>
      </p>
    </Dialog>
  );
}

function UseRow({ of, held: { subject, restricted }, again }: { of: Use; held: Held; again: () => void }): VNode {
  const { t: { myData: { say: t }, mySummary: { choices } }, term, day, list } = useWords();
  const { isBusy, refusal, change } = useChange(again);
  const [isAsked, setAsked] = useState(false);
  const path = `v1/subjects/${encodeURIComponent(subject)}/choices/${encodeURIComponent(of.use)}`;
  const choose = (choice: Choice["choice"]): void => change(() => call(path, { method: "PUT", body: { choice } }));
  const held = of.own ?? of.inherited, isNo = held?.choice === "objected";
  const state = held?.choice ?? (of.asksAlways ? "off" : of.asks ? "partly" : of.mayEnd ? "on" : "required");
  // What was said yes to goes by that; and a pause stops all.
  const stays = restricted || (held && !isNo) || !of.mayEnd || of.asksAlways ? [] : of.stays;
  return (
    <Fold title={capital(term(of.use))} note={choices.states[state]}>
      {of.parties.length > 0 && <p class="place">{t.who(list(of.parties.map(plain)))}</p>}
      <p>
        {held ? (isNo ? t.saidNo : t.saidYes)(day(held.since)) : of.asksAlways ? t.ask : of.mayEnd ? t.go : t.need}
        {!held && of.asks && !of.asksAlways && ` ${t.askSome}`}
        {of.inherited && ` ${t.above(term(of.inherited.use))}`}
        {isNo && ` ${stays.length ? t.fewer : t.nobody}`}
      </p>
      {!held && !restricted && of.asks && of.unasked.length > 0 && <p>{t.unasked(list(of.unasked.map(plain)))}</p>}
      {!held && !restricted && of.otherwise.length > 0 && <p>{t.otherwise(list(of.otherwise.map(plain)))}</p>}
      {of.hasStatistics && <p>{choices.statistics}</p>}
      {of.hasJobs && <p>{choices.models}</p>}
      {stays.map(({ why, parties }) => <p key={why}>{t.stays[why](list(parties.map(plain)))}</p>)}
      <p class="buttons">
        {of.own && <button type="button" disabled={isBusy} onClick={() => (of.isCoveredTwice ? choose("objected") : change(() => call(path, { method: "DELETE" })))}>{t.back}</button>}
        {!of.own && of.asks && held?.choice !== "consented" && <button type="button" disabled={isBusy} onClick={() => choose("consented")}>{t.yes}</button>}
        {!of.own && of.mayEnd && !(of.asksAlways && !held) && !isNo && (
          <button type="button" disabled={isBusy} onClick={() => (of.shutsOut.length ? setAsked(true) : choose("objected"))}>{t.no}{of.shutsOut.length > 0 && " …"}</button>
        )}
      </p>
      {isAsked && <Sure of={of} object={() => choose("objected")} close={() => setAsked(false)} />}
      {refusal && <RefusalPanel refusal={refusal} />}
    </Fold>
  );
}

/** Belongs in each paragraph that says what a pause does. */
export function PauseExceptions({ plan }: { plan: Plan }): VNode | null {
  const { t: { dataModel: { mine } }, list } = useWords(), called = useNames().collection;
  const unpaused = plan.flows.filter((flow) => flow.readsHolds && !hasEnded(lastDayOf(plan, flow), Date.now()));
  const parties = new Set(unpaused.map(({ to }) => plain(to))), collections = new Set(unpaused.flatMap(({ fields }) => fields.map(({ collection }) => called(collection))));
  return unpaused.length > 0 ? <span>{mine.pause(list([...parties]), list([...collections]))}</span> : null;
}

export function Says({ held, plan, again }: { held: Held; plan: Plan; again: () => void }): VNode {
  const { myData: t, mySummary, workloads } = useWords().t;
  const pause = useChange(again);
  const path = `v1/subjects/${encodeURIComponent(held.subject)}/restriction`;
  return (
    <>
      <h2 id="choices" tabIndex={-1}>{t.say.title}</h2>
      <p class="soft">{t.say.text} {(held.workloads || plan.mirror.party) && workloads.mine.choices}</p>
      <ul class="fold-lines">
        {usesOf(plan, held.choices ?? []).map((use) => <li key={use.use} class="use"><UseRow of={use} held={held} again={again} /></li>)}
        <li>
          <Fold title={t.pause.title} note={held.restricted ? mySummary.choices.paused : ""}>
            <p>{held.restricted ? <b>{t.pause.isOn}</b> : t.pause.text} <PauseExceptions plan={plan} /></p>
            <p>
              <button type="button" disabled={pause.isBusy} onClick={() => pause.change(() => call(path, { method: held.restricted ? "DELETE" : "PUT" }))}>
                {held.restricted ? t.pause.end : t.pause.start}
              </button>
            </p>
            {pause.refusal && <RefusalPanel refusal={pause.refusal} />}
          </Fold>
        </li>
      </ul>
    </>
  );
}
