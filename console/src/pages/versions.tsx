import { diffArrays } from "diff";
import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import type { Adoption } from "../log/api";
import { HowTo } from "../parts/command";
import { plain } from "../parts/plain";
import { Busy } from "../parts/states";
import { send } from "../session/api";
import { useCall } from "../session/session";
import { linkTo, replaceRoute, useWords } from "../state";
import { Changes } from "./proposals/changes";
import type { Change } from "./proposals/draft";
import { Shifts } from "./proposals/shifts";

/** Places in the two documents, from 0; one that only one of them has lacks the other. */
interface Row {
  old?: number;
  now?: number;
}
interface Part {
  isSame: boolean;
  rows: Row[];
}

/** Lines that stay around a change; longer stretches of the same are folded. */
const AROUND = 3;

/** The lines of both, side by side: what was taken away stands beside what came in its place. */
export function partsOf(before: string[], after: string[]): Part[] {
  const out: Part[] = [];
  let old = 0, now = 0;
  const changes = diffArrays(before, after);
  for (let i = 0; i < changes.length; i++) {
    const { added, removed, count } = changes[i]!;
    if (!added && !removed) {
      out.push({ isSame: true, rows: Array.from({ length: count }, () => ({ old: old++, now: now++ })) });
      continue;
    }
    const next = changes[i + 1], isPair = next !== undefined && (added ? next.removed : next.added);
    const gone = (removed ? count : 0) + (isPair && next.removed ? next.count : 0), come = (added ? count : 0) + (isPair && next.added ? next.count : 0);
    out.push({ isSame: false, rows: Array.from({ length: Math.max(gone, come) }, (_, n) => ({ ...(n < gone && { old: old + n }), ...(n < come && { now: now + n }) })) });
    old += gone;
    now += come;
    if (isPair) i++;
  }
  return out;
}

interface Place {
  line: number;
  isOld: boolean;
}

function Lines({ before, after, shown }: { before: Adoption; after: Adoption; shown: Place | undefined }): VNode {
  const { t: { agreement: { versions: t }, version }, number } = useWords();
  const [open, setOpen] = useState<number[]>([]);
  const own = useRef<HTMLTableRowElement>(null);
  const split = ({ text }: Adoption): string[] => text.replace(/\n$/, "").split("\n");
  const left = split(before), right = split(after);
  const parts = partsOf(left, right);
  const isShown = ({ old, now }: Row): boolean => shown !== undefined && (shown.isOld ? old : now) === shown.line - 1;
  useEffect(() => own.current?.scrollIntoView({ block: "center" }), [shown]);
  const cells = (lines: string[], at: number | undefined, side: "old" | "now", isSame: boolean): VNode[] => [
    <td key="n" class="n">{at === undefined ? "" : at + 1}</td>,
    <td key="t" class={isSame ? "" : at === undefined ? "gap" : side} data-label={version(side === "old" ? before.version : after.version)}>
      {at !== undefined && <>{!isSame && <span class="hidden">{side === "old" ? t.gone : t.come} </span>}<code>{plain(lines[at]!) || " "}</code></>}
    </td>,
  ];
  const draw = (row: Row, isSame: boolean): VNode => (
    <tr key={`${row.old} ${row.now}`} ref={isShown(row) ? own : null} class={isShown(row) ? "shown" : ""} aria-current={isShown(row) ? "true" : undefined}>
      {cells(left, row.old, "old", isSame)}{cells(right, row.now, "now", isSame)}
    </tr>
  );
  return (
    <div class="scroll versions" tabIndex={0} role="region" aria-label={t.lines}>
      <table>
        <colgroup><col class="n" /><col /><col class="n" /><col /></colgroup>
        <thead><tr><th scope="col" colSpan={2}>{version(before.version)}</th><th scope="col" colSpan={2}>{version(after.version)}</th></tr></thead>
        <tbody>
          {parts.flatMap(({ isSame, rows }, i) => {
            const head = i === 0 ? 0 : AROUND, tail = i === parts.length - 1 ? 0 : AROUND, folded = rows.length - head - tail;
            if (!isSame || folded < 2 || open.includes(i) || rows.slice(head, head + folded).some(isShown)) return rows.map((row) => draw(row, isSame));
            return [
              ...rows.slice(0, head).map((row) => draw(row, true)),
              <tr key={`fold ${i}`} class="fold"><td colSpan={4}><button type="button" class="quiet" onClick={() => setOpen([...open, i])}>{t.same(number(folded))}</button></td></tr>,
              ...rows.slice(head + folded).map((row) => draw(row, true)),
            ];
          })}
        </tbody>
      </table>
    </div>
  );
}

/** What one version changes as against another: the dangers first, then the lines of both. */
export default function Versions({ adoptions, before, after }: { adoptions: Adoption[]; before: Adoption; after: Adoption }): VNode {
  const { t: { agreement: all, proposals }, moment } = useWords();
  const t = all.versions;
  const [shown, setShown] = useState<Place>();
  const { value, refusal } = useCall(async () =>
    (await (await send(`console-api/changes/${before.document}/${after.document}`)).json()) as { changes: Change[]; notes: string[] }, [before.document, after.document]);
  const choice = (label: string, own: Adoption, name: "since" | "version"): VNode => (
    <label>{label}{" "}
      <select value={own.version} onChange={(event) => replaceRoute("agreement", { since: before.version, version: after.version, [name]: event.currentTarget.value })}>
        {adoptions.map(({ version, at }) => <option key={version} value={version}>{version}, {moment(at)}</option>)}
      </select>
    </label>
  );
  return (
    <>
      <p><a href={linkTo("agreement", { version: after.version })}>← {t.back}</a></p>
      <h1>{t.title(before.version, after.version)}</h1>
      <p class="making">{choice(t.from, before, "since")} {choice(t.to, after, "version")}</p>
      <h2>{proposals.changes}</h2>
      <Shifts before={before.plan} after={after.plan} />
      {!value && !refusal && <Busy text={t.looking} />}
      {value && <Changes checked={value} show={(line, isOld) => setShown({ line, isOld })} />}
      {refusal && (
        <section class="panel off">
          <h2>{t.none}</h2>
          <p>{t.noneText} <HowTo page="oversee/agreement-changes" line="holdfast agreement diff before.yaml after.yaml" /></p>
        </section>
      )}
      <h2>{t.lines}</h2>
      <Lines before={before} after={after} shown={shown} />
    </>
  );
}
