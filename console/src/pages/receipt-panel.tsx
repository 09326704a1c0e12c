import { Fragment, type VNode } from "preact";
import { useState } from "preact/hooks";

import type { Entry } from "../log/entry";
import { lazily } from "../parts/lazily";
import { plain } from "../parts/plain";
import { linkTo, useLog, useWords } from "../state";
import { type Judged, judgeReceipts } from "./receipts";
import { SeenBy, Unwitnessed } from "./witnessed";

const PayloadCheck = lazily(() => import("./payload-check"));

function Verdict({ of: { name, receipt, offline, why = "" }, isAlone, isOne }: { of: Judged; isAlone: boolean; isOne: boolean }): VNode {
  const { t, number } = useWords();
  const file = !isOne && <p class="small">{plain(name)}</p>;
  if (!receipt) {
    const text = (t.receipt as unknown as Record<string, string>)[why] ?? t.trouble[why]?.[0];
    return <div class="verdict bad" role="alert">{file}<p><b>✕ {why === "noKey" || why === "noEntry" ? t.receipt.more : t.receipt.bad}</b></p><p>{text}</p></div>;
  }
  if (receipt.witnessed && !receipt.witnessed.isMet) return <Unwitnessed of={receipt.witnessed} file={file} />;
  return (
    <div class="verdict good" role="status">
      {file}
      <p><b>✓ {t.receipt.good(number(receipt.index))}</b></p>
      <p>{t.receipt.goodText(number(receipt.size))} {offline ? t.receipt.offline : t.receipt.fetched}</p>
      {receipt.witnessed && <SeenBy of={receipt.witnessed} />}
      {!isAlone && <a href={linkTo("evidence", { entry: receipt.index })}>{t.receipt.see}</a>}
    </div>
  );
}

/** Receipts, dropped or chosen, with or without their entries; where no log is open, with their entries and the log's key. */
export function ReceiptPanel(): VNode {
  const { t } = useWords();
  const isAlone = useLog().phase !== "open";
  const [judged, setJudged] = useState<Judged[]>([]);
  const [isOver, setOver] = useState(false);
  const check = (files: File[]): void => void (files.length > 0 && judgeReceipts(files, isAlone).then(setJudged));
  return (
    <section class={`panel drop ${isOver ? "over" : ""}`} aria-labelledby="receipt"
      onDragOver={(event) => { event.preventDefault(); setOver(true); }} onDragLeave={() => setOver(false)}
      onDrop={(event) => { event.preventDefault(); setOver(false); check([...(event.dataTransfer?.files ?? [])]); }}>
      <h2 id="receipt">{t.receipt.title}</h2>
      <p>{isAlone ? t.receipt.textAlone : t.receipt.text}</p>
      <label class="button">{t.receipt.choose}
        <input type="file" multiple class="hidden" onChange={(event) => { check([...(event.currentTarget.files ?? [])]); event.currentTarget.value = ""; }} />
      </label>
      {judged.map((one, i) => (
        <Fragment key={i}>
          <Verdict of={one} isAlone={isAlone} isOne={judged.length === 1} />
          {one.receipt && one.payloads?.[0] && <PayloadCheck entry={JSON.parse(one.receipt.entry) as Entry} files={one.payloads} />}
        </Fragment>
      ))}
    </section>
  );
}
