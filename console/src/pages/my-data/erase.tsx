import type { VNode } from "preact";
import { useEffect, useRef } from "preact/hooks";

import { ask } from "../../log/client";
import { Confirm } from "../../parts/confirm";
import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { save } from "../../parts/save";
import { Busy } from "../../parts/states";
import { callJson, ownErasure, signOut, useCall } from "../../session/session";
import { refresh, replaceRoute, useLog, useWords } from "../../state";
import { attachedByOthers, forecastErasure, type Hold } from "./erasure";
import { ErasureProgress } from "./erasure-receipt";
import { type Held, isAbridged } from "./held";
import { Holds } from "./holds";
import { MissingFiles } from "./missing-files";
import { personOf } from "./names";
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
  holds: Hold[];
}

/** It is stored before the request leaves. Only a retry with the same `key` gets the receipt again. */
interface Erasure {
  key: string;
  keptReferences: string[];
  done?: Done;
}
export const readErasure = (text: string): Erasure | undefined => (text ? (JSON.parse(text) as Erasure) : undefined);

async function erase(subject: string, keptReferences: string[] = []): Promise<void> {
  const erasure = readErasure(ownErasure.get()) ?? { key: crypto.getRandomValues(new Uint32Array(4)).join("-"), keptReferences };
  ownErasure.set(JSON.stringify(erasure));
  const { done, token = "", kept = [] } = await callJson<{ done: number; token?: string; kept?: Hold[] }>(
    `v1/subjects/${encodeURIComponent(subject)}`, { method: "DELETE", headers: { "Idempotency-Key": erasure.key } });
  if (!ownErasure.get()) return; // Somebody else has signed in meanwhile.
  ownErasure.set(JSON.stringify({ ...erasure, done: { index: done, token, holds: kept } }));
  replaceRoute("my-data", { deleted: erasure.key });
  signOut();
}

/** The records are gone, but the response was lost. */
export function Unconfirmed({ subject }: { subject: string }): VNode {
  const t = useWords().t.myData.erase, { refusal, again } = useCall(() => erase(subject));
  useEffect(() => void (refusal?.status === 404 && ownErasure.set("")), [refusal]); // Another request deleted them.
  return refusal ? <RefusalPanel refusal={refusal} again={again} /> : <Busy text={t.going} />;
}

export function Erased({ index, token, holds, keptReferences }: Done & Pick<Erasure, "keptReferences">): VNode {
  const { t: { myData: { erase: t }, dataModel: { mine } }, number } = useWords();
  const log = useLog(), heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => { heading.current?.focus(); scrollTo(0, 0); void refresh(); }, []);
  const isThere = log.phase === "open" && log.opened.size > index;
  return (
    <section class="panel empty">
      <h1 ref={heading} tabIndex={-1}>{t.done}</h1>
      <p>{t.doneText}</p>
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
      <button type="button" onClick={() => ownErasure.set("")}>{t.forget}</button>
    </section>
  );
}

interface Properties {
  held: Held;
  hasFiles: boolean;
  close: () => void;
}

export function EraseDialog({ held, hasFiles, close }: Properties): VNode {
  const { t: { myData: all, workloads, files, dataModel: { mine } }, list } = useWords(), called = useNames().collection;
  const t = all.erase, mirrorErasure = useMirrorErasure(), isSent = ownErasure.use() !== "";
  const { deleted, removed, blanked, keptReferences, holds } = forecastErasure(held, Date.now());
  const log = useLog(), flows = log.phase === "open" ? log.adoptions.flatMap(({ plan }) => plan.flows) : [];
  // The page promises a notice only where every version of the flow had one.
  const isTold = ({ flow }: Held["recipients"][number]): boolean => flows.some(({ name }) => name === flow) && flows.every(({ name, eraseHours }) => name !== flow || eraseHours > 0);
  const inForce = log.phase === "open" ? log.adoptions[0]?.plan : undefined, mirror = inForce?.mirror.party;
  const isLarge = hasFiles || isAbridged(held);
  const attached = inForce ? attachedByOthers(inForce, deleted) : [];
  const partiesOf = (some: Held["recipients"]): string[] => [...new Set(some.filter(({ to }) => to !== mirror).map((one) => plain(one["legal-name"] ?? one.to)))];
  const receivers = partiesOf(held.recipients.filter((one) => !isTold(one))), told = partiesOf(held.recipients).filter((party) => !receivers.includes(party));
  return (
    <Confirm title={t.sure} action={t.now} act={() => erase(held.subject, keptReferences)} close={close}>
      <p><b><bdi>{personOf(held)}</bdi></b></p>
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
      <div class="save-all">{t.save} {isLarge && files.mine.wait} <SaveArchive held={held} look="quiet" {...(isLarge ? { label: files.mine.zip } : { label: all.take.json, only: "json" })} /></div>
      <label class="check"><input type="checkbox" required /><span>{t.understood}</span></label>
      {isSent && <p class="soft small" role="status">{t.sent}</p>}
    </Confirm>
  );
}
