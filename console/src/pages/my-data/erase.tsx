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
import { attachedByOthers, forecastErasure, type Hold } from "./erasure";
import { ErasureProgress } from "./erasure-receipt";
import type { Held } from "./held";
import { Holds } from "./holds";
import { MissingFiles } from "./missing-files";
import { SaveArchive } from "./save-archive";
import { useNames } from "./use-names";

/** Says that the app follows an erasure; "" if the agreement names no mirror. */
function useMirrorErasure(): string {
  const { t, duration } = useWords(), log = useLog();
  const hours = log.phase === "open" ? log.adoptions[0]?.plan.mirror.eraseHours : 0;
  return hours ? t.workloads.mine.mirrorErasure(duration(hours * 3600)) : "";
}

interface Done {
  /** The entry that says that the erasure is done. */
  index: number;
  token: string;
  at: string;
  holds: Hold[];
  keptReferences: string[];
}

/** It outlives the session of who was erased. */
const erased = new Shared<Done | undefined>(undefined);
export const useErased = (): Done | undefined => erased.use();

export function Erased({ index, token, at, holds, keptReferences }: Done): VNode {
  const { t: { myData: { erase: t }, dataModel: { mine } }, moment, number } = useWords();
  const log = useLog(), heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => { heading.current?.focus(); scrollTo(0, 0); void refresh(); }, []);
  const isThere = log.phase === "open" && log.opened.size > index;
  return (
    <section class="panel empty">
      <h1 ref={heading} tabIndex={-1}>{t.done}</h1>
      <p>{t.doneText(moment(at))}</p>
      {holds.length > 0 && (
        <>
          <h2>{mine.erase.kept}</h2>
          <Holds holds={holds} keptReferences={keptReferences} />
          <p>{mine.erase.keptText}</p>
          <p><button type="button" onClick={() => save("kept.json", "application/json", JSON.stringify({ done: index, kept: holds }, null, 1))}>{mine.erase.save}</button></p>
        </>
      )}
      {token && <ErasureProgress token={token} />}
      <p>{t.receipt(number(index))}</p>
      <p class="buttons">
        <button type="button" disabled={!isThere} onClick={() => void ask("proof", { index }).then((proof) => save(`${index}.tlog-proof`, "text/plain", proof))}>{t.saveReceipt}</button>
        <button type="button" disabled={!isThere} onClick={() => void ask("entries", { from: index, to: index + 1 }).then(([entry]) => entry && save(`${index}.entry`, "text/plain", entry))}>{t.saveEntry}</button>
      </p>
      <p class="soft">{t.receiptText}</p>
    </section>
  );
}

interface Properties {
  held: Held;
  hasFiles: boolean;
  /** Saves the export as JSON, which has no files. */
  saveAll: () => void;
  close: () => void;
}

export function EraseDialog({ held, hasFiles, close, saveAll }: Properties): VNode {
  const { t: { myData: all, workloads, files, dataModel: { mine } }, list } = useWords(), called = useNames().collection;
  const t = all.erase, mirrorErasure = useMirrorErasure();
  const [isUnderstood, setUnderstood] = useState(false);
  const [isGoing, setGoing] = useState(false);
  const [refusal, setRefusal] = useState<Refusal>();
  const { deleted, removed, blanked, keptReferences, holds } = forecastErasure(held, Date.now());
  const log = useLog(), flows = log.phase === "open" ? log.adoptions.flatMap(({ plan }) => plan.flows) : [];
  // The page promises a notice only where every version of the flow had one.
  const isTold = ({ flow }: Held["recipients"][number]): boolean => flows.some(({ name }) => name === flow) && flows.every(({ name, eraseHours }) => name !== flow || eraseHours > 0);
  const inForce = log.phase === "open" ? log.adoptions[0]?.plan : undefined, mirror = inForce?.mirror.party;
  const attached = inForce ? attachedByOthers(inForce, deleted) : [];
  const partiesOf = (some: Held["recipients"]): string[] => [...new Set(some.filter(({ to }) => to !== mirror).map(({ to }) => plain(to)))];
  const receivers = partiesOf(held.recipients.filter((one) => !isTold(one))), told = partiesOf(held.recipients).filter((party) => !receivers.includes(party));
  const erase = async (): Promise<void> => {
    setGoing(true);
    setRefusal(undefined);
    try {
      const { done, token = "", kept = [] } = await callJson<{ done: number; token?: string; kept?: Hold[] }>(`v1/subjects/${encodeURIComponent(held.subject)}`, { method: "DELETE" });
      erased.set({ index: done, token, at: new Date().toISOString(), holds: kept, keptReferences });
      await signOut().catch(() => leave()); // there is nobody left to be signed in
    } catch (error) {
      setGoing(false);
      setRefusal(refusalOf(error));
    }
  };
  return (
    <Dialog title={t.sure} close={close} isBusy={isGoing}>
      <p>{t.text}</p>
      <ul class="warnings">
        {deleted.length > 0 && <li>{t.gone(list(deleted.map(called)))}</li>}
        {removed.length > 0 && <li>{mine.erase.removed(list(removed.map(called)))}</li>}
        {attached.length > 0 && <li>{mine.erase.attached(list(attached.map(called)))}</li>}
        {blanked.length > 0 && <li>{mine.erase.blanked(list(blanked.map(called)))}</li>}
        <li>{mirrorErasure || t.app}</li>
        {told.length > 0 && <li>{t.told(list(told))}</li>}
        {receivers.length > 0 && <li>{t.stays(list(receivers))}</li>}
        {held.recipients.some(({ channel, linked }) => channel === "file-link" || linked) && <li>{files.mine.erasure}</li>}
        {held.workloads && !mirrorErasure && <li>{workloads.mine.erasure}</li>}
      </ul>
      {holds.length > 0 && <><h3>{mine.erase.willKeep}</h3><Holds holds={holds} keptReferences={keptReferences} /></>}
      <MissingFiles held={held} />
      {hasFiles ? <div class="save-all">{t.save} {files.mine.wait} <SaveArchive subject={held.subject} look="quiet" /></div>
        : <p>{t.save} <button type="button" class="quiet" onClick={saveAll}>{all.take.json}</button></p>}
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
