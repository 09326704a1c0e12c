import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";

import Ask from "../../parts/ask";
import { ConfirmButton } from "../../parts/confirm";
import { RefusalPanel } from "../../parts/refusal";
import { save } from "../../parts/save";
import { type Refusal, UNREACHABLE } from "../../session/api";
import { callJson, refusalOf, useSession } from "../../session/session";
import { linkTo, type Open, useWords } from "../../state";
import { type Checked, checkDraft, isOpening, keptDraft } from "./draft";
import { Editor } from "./editor";

const PAUSE_MS = 400;
/** A server that does not answer is asked again so often. */
const AGAIN_MS = 5000;

/** The agreement in force, as the next version. */
function nextOf(log: Open): string {
  const { text, version } = log.adoptions[0]!;
  return text.replace(/^version: *\d+/m, `version: ${version + 1}`);
}

/** What keeps a text without errors from being proposed: it is not the next version of this agreement. */
function withSuccession(checked: Checked, text: string, { plan: { name }, version }: Open["adoptions"][number], says: (version: number, name: string) => string): Checked {
  const lineOf = (pattern: RegExp): number => text.split("\n").findIndex((line) => pattern.test(line)) + 1;
  const typed = /^version: *(\d+)/m.exec(text)?.[1], isNext = Number(typed) === version + 1;
  const isSame = /^agreement: *["']?([^\s"'#]+)/m.exec(text)?.[1] === name;
  if (!checked.ok || !typed || (isNext && isSame)) return checked;
  const finding = { code: "agreement.version.stale", line: lineOf(isNext ? /^agreement:/ : /^version:/), column: 1, detail: says(version + 1, name), isOwn: true };
  return { ...checked, ok: false, findings: [...checked.findings, finding] };
}

export function Write({ log }: { log: Open }): VNode {
  const { t: { proposals: all, inEnglish }, number } = useWords();
  const t = all.draft;
  const { phase } = useSession();
  const [text, setText] = useState(() => keptDraft.get() || nextOf(log));
  const [checked, setChecked] = useState<{ of: string; result: Checked }>();
  const [refusal, setRefusal] = useState<Refusal>();
  const [goal, setGoal] = useState<{ line: number }>();
  const change = (next: string): void => {
    setText(next);
    keptDraft.set(next);
  };
  useEffect(() => {
    if (phase !== "in") return;
    let isOver = false;
    let timer = 0;
    const check = (): void => void checkDraft(text).then(
      (result) => { if (!isOver) { setChecked({ of: text, result }); setRefusal(undefined); } },
      (error: unknown) => {
        if (isOver) return;
        const why = refusalOf(error);
        setRefusal(why);
        if (why.code === UNREACHABLE || why.status >= 500) wait(AGAIN_MS);
      });
    const wait = (time: number): void => { timer = setTimeout(check, time) as unknown as number; };
    wait(PAUSE_MS);
    return () => { isOver = true; clearTimeout(timer); };
  }, [text, phase]);
  const propose = (): void => {
    callJson<{ id: string }>("v1/proposals", { method: "POST", body: text }).then(
      ({ id }) => { keptDraft.set(""); location.hash = linkTo("proposals", { id }); }, (error: unknown) => setRefusal(refusalOf(error)));
  };
  const result = useMemo(() => checked && withSuccession(checked.result, checked.of, log.adoptions[0]!, t.next), [checked, log.adoptions, t]), isCurrent = checked?.of === text;
  const errors = result?.findings.length ?? 0, first = Math.min(...(result?.findings ?? []).map(({ line }) => line)), opening = (result?.changes ?? []).filter(isOpening).length;
  return (
    <>
      <p><a href={linkTo("proposals")}>← {all.back}</a></p>
      <h1>{t.title}</h1>
      <p class="lead">{t.lead}</p>
      <div class="buttons">
        <ConfirmButton label={t.again} title={t.again} action={t.againSure} look="" act={() => Promise.resolve(setText(nextOf(log))).then(() => keptDraft.set(""))}><p>{t.againText}</p></ConfirmButton>
        <label class="button">{t.load}<input type="file" class="hidden" onChange={(event) => { void event.currentTarget.files?.[0]?.text().then(change); event.currentTarget.value = ""; }} /></label>
        <button type="button" onClick={() => save("agreement.yaml", "application/yaml", text)}>{t.save}</button>
      </div>
      <p id="draft-state" role="status" class="state">
        {!result || !isCurrent ? (refusal ? t.unchecked : t.checking) : <><b class={errors ? "refused" : "good"}>{errors ? `✕ ${t.errors(errors, number(errors))}` : `✓ ${t.good}`}</b>
          {errors > 0 && first > 0 && <> <button type="button" class="quiet" onClick={() => setGoal({ line: first })}>{t.first}</button></>}{opening > 0 && <> · {t.opening(opening, number(opening))}</>}</>}
      </p>
      {inEnglish && errors + opening > 0 && <p class="soft small">{inEnglish}</p>}
      <Editor text={text} checked={result} change={change} goal={goal} />
      {refusal && <RefusalPanel refusal={refusal} />}
      <p class="buttons after"><button type="button" class="main" disabled={!isCurrent || !result?.ok} onClick={propose}>{t.propose}</button></p>
      <p class="soft small">{t.proposeText} {t.kept}</p>
      <Ask draft={text} />
    </>
  );
}
