import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import { ask } from "../../log/client";
import { closeDialog, Dialog } from "../../parts/dialog";
import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { save } from "../../parts/save";
import type { Refusal } from "../../session/api";
import { callJson, leave, refusalOf, signOut } from "../../session/session";
import { Shared } from "../../shared";
import { refresh, useLog, useWords } from "../../state";
import type { Held } from "./held";

/** The entry that says that the erasure is done. It outlives the session of who was erased. */
const erased = new Shared<{ index: number; at: string } | undefined>(undefined);
export const useErased = (): { index: number; at: string } | undefined => erased.use();

export function Erased({ index, at }: { index: number; at: string }): VNode {
  const { t: { myData: { erase: t } }, moment, number } = useWords();
  const log = useLog(), heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => { heading.current?.focus(); void refresh(); }, []);
  const isThere = log.phase === "open" && log.opened.size > index;
  return (
    <section class="panel empty">
      <h1 ref={heading} tabIndex={-1}>{t.done}</h1>
      <p>{t.doneText(moment(at))}</p>
      <p>{t.receipt(number(index))}</p>
      <p class="buttons">
        <button type="button" class="main" disabled={!isThere} onClick={() => void ask("proof", { index }).then((proof) => save(`${index}.tlog-proof`, "text/plain", proof))}>{t.saveReceipt}</button>
        <button type="button" disabled={!isThere} onClick={() => void ask("entries", { from: index, to: index + 1 }).then(([entry]) => entry && save(`${index}.entry`, "text/plain", entry))}>{t.saveEntry}</button>
      </p>
      <p class="soft">{t.receiptText}</p>
    </section>
  );
}

function Sure({ held, close, saveAll }: { held: Held; close: () => void; saveAll: () => void }): VNode {
  const { t: { myData: all, workloads }, list, called } = useWords();
  const t = all.erase;
  const [isUnderstood, setUnderstood] = useState(false);
  const [isGoing, setGoing] = useState(false);
  const [refusal, setRefusal] = useState<Refusal>();
  const names = Object.entries(held.collections).filter(([, { records }]) => records.length > 0).map(([name]) => called(name));
  const log = useLog(), flows = log.phase === "open" ? log.adoptions.flatMap(({ plan }) => plan.flows) : [];
  // The page promises a notice only where every version of the flow had one.
  const isTold = ({ flow }: Held["recipients"][number]): boolean => flows.some(({ name }) => name === flow) && flows.every(({ name, eraseHours }) => name !== flow || eraseHours > 0);
  const partiesOf = (some: Held["recipients"]): string[] => [...new Set(some.map(({ to }) => plain(to)))];
  const receivers = partiesOf(held.recipients.filter((one) => !isTold(one))), told = partiesOf(held.recipients).filter((party) => !receivers.includes(party));
  const erase = async (): Promise<void> => {
    setGoing(true);
    setRefusal(undefined);
    try {
      const { done } = await callJson<{ done: number }>(`v1/subjects/${encodeURIComponent(held.subject)}`, { method: "DELETE" });
      erased.set({ index: done, at: new Date().toISOString() });
      await signOut().catch(() => leave()); // there is nobody left to be signed in
    } catch (error) {
      setGoing(false);
      setRefusal(refusalOf(error));
    }
  };
  return (
    <Dialog title={t.sure} close={close} isBusy={isGoing}>
      <ul class="warnings">
        {names.length > 0 && <li>{t.gone(list(names))}</li>}
        <li>{t.app}</li>
        {told.length > 0 && <li>{t.told(list(told))}</li>}
        {receivers.length > 0 && <li>{t.stays(list(receivers))}</li>}
        {held.workloads && <li>{workloads.mine.erasure}</li>}
      </ul>
      <p>{t.save} <button type="button" class="quiet" onClick={saveAll}>{all.take.json}</button></p>
      <label class="check"><input type="checkbox" checked={isUnderstood} disabled={isGoing} onChange={(event) => setUnderstood(event.currentTarget.checked)} /><span>{t.understood}</span></label>
      <p class="buttons">
        <button type="button" class="danger" disabled={!isUnderstood || isGoing} onClick={() => void erase()}>{t.now}</button>
        <button type="button" disabled={isGoing} onClick={closeDialog}>{t.keep}</button>
      </p>
      {isGoing && <p role="status">{t.going}</p>}
      {refusal && <RefusalPanel refusal={refusal} />}
    </Dialog>
  );
}

export function Erase({ held, saveAll }: { held: Held; saveAll: () => void }): VNode {
  const t = useWords().t.myData.erase;
  const [isOpen, setOpen] = useState(false);
  return (
    <section class="panel apart" aria-labelledby="erase">
      <h2 id="erase">{t.title}</h2>
      <p>{t.text}</p>
      <button type="button" class="danger" onClick={() => setOpen(true)}>{t.open}</button>
      {isOpen && <Sure held={held} close={() => setOpen(false)} saveAll={saveAll} />}
    </section>
  );
}
