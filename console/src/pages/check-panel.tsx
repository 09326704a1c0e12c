import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import type { Checked, Trouble } from "../log/api";
import { ask } from "../log/client";
import { Fault } from "../log/fault";
import { parseKey } from "../log/note";
import { Gaps } from "../parts/gaps";
import { NotChecked } from "../parts/not-checked";
import { PartlyChecked } from "../parts/partly-checked";
import { plain } from "../parts/plain";
import { ReplacedKeys } from "../parts/replaced-keys";
import { Restores } from "../parts/restores";
import { TroublePanel } from "../parts/states";
import { linkTo, type Open, rememberCheck, tellForged, troubleOf, useRoute, useWords } from "../state";
import { storage } from "../storage";
import { SeenBy, Unwitnessed } from "./witnessed";

type State = { phase: "idle" } | { phase: "running"; done: number } | { phase: "done"; checked: Checked } | { phase: "failed"; trouble: Trouble };

function Verdict({ checked }: { checked: Checked }): VNode {
  const { t, number, list } = useWords();
  const { findings, missingKeys, replacedKeys, witnessed } = checked;
  const replaced = replacedKeys.length > 0 && <ReplacedKeys keys={replacedKeys} />;
  const missing = missingKeys.length > 0 && (
    <>
      <p><b>{t.check.missing(missingKeys.length, list(missingKeys.map(plain)))}</b></p>
      <p>{t.check.missingText}</p>
    </>
  );
  const partly = checked.withheld > 0 && <PartlyChecked count={checked.withheld} />;
  if (findings.length === 0) {
    if (witnessed && !witnessed.isMet) return <><Unwitnessed of={witnessed} />{partly}{replaced}</>;
    return (
      <div class={missing || replaced || partly ? "verdict open" : "verdict good"} role="status">
        {partly}
        {replaced}
        {missing}
        <p><b>✓ {(partly ? t.partial.good : t.check.good)(number(checked.size))}</b></p>
        <p>{t.check.goodText(number(checked.releases), t.check.agreements(checked.adoptions, number(checked.adoptions)))}</p>
        {witnessed && <SeenBy of={witnessed} />}
        {checked.believesLog && <p>{t.check.believesLog}</p>}
        <NotChecked />
      </div>
    );
  }
  return (
    <div class="verdict bad" role="alert">
      <p><b>✕ {t.check.bad(findings.length, number(findings.length))}</b></p>
      <p>{t.check.badText}</p>
      <ul>
        {findings.map(({ index, code }, i) => (
          <li key={i}><a href={linkTo("evidence", { entry: index })}>{t.evidence.number(number(index))}</a>: {t.check.findings[code] ?? code}</li>
        ))}
      </ul>
      {replaced}
      {missing}
    </div>
  );
}

export function CheckPanel({ log }: { log: Open }): VNode {
  const { t, number } = useWords();
  const route = useRoute();
  const [state, setState] = useState<State>({ phase: "idle" });
  const [keys, setKeys] = useState(storage.get("keys") ?? "");
  const stop = useRef(new AbortController());
  const lines = keys.split("\n").map((line) => line.trim());
  const wrong = lines.findIndex((line) => line !== "" && !parseKey(line));

  const start = (): void => {
    stop.current.abort();
    stop.current = new AbortController();
    setState({ phase: "running", done: 0 });
    ask("check", { keys: lines.filter(Boolean) }, ({ done }) => setState({ phase: "running", done }), stop.current.signal).then(
      (checked) => {
        setState({ phase: "done", checked });
        rememberCheck(log.opened, checked.findings.length > 0 || checked.witnessed?.isMet === false);
        const forged = checked.findings.find(({ code }) => code === "forged");
        if (forged) tellForged(forged.index);
      },
      (error: unknown) => {
        if (error instanceof Fault && error.code !== "unreachable" && error.code !== "newer") rememberCheck(log.opened, true);
        setState({ phase: "failed", trouble: troubleOf(error) });
      },
    );
  };
  const isAsked = route.get("check") !== "";
  useEffect(() => void (isAsked && start()), [isAsked]);
  useEffect(() => () => stop.current.abort(), []);
  return (
    <section class={state.phase === "idle" ? "panel" : "panel checking"} aria-labelledby="check">
      <h2 id="check">{t.check.title}</h2>
      <p>{t.check.text}</p>
      {state.phase === "running" ? (
        <div class="progress">
          <progress max={log.opened.size} value={state.done} aria-label={t.check.title} />
          <span class="soft">{t.check.running(number(state.done), number(log.opened.size))}</span>
          <button type="button" onClick={() => { stop.current.abort(); setState({ phase: "idle" }); }}>{t.check.stop}</button>
        </div>
      ) : (
        <button type="button" class="main" disabled={wrong >= 0} onClick={start}>{t.check.start}</button>
      )}
      {state.phase === "done" && <><Verdict checked={state.checked} /><Gaps gaps={state.checked.gaps} /><Restores restores={state.checked.restores} /></>}
      {state.phase === "failed" && <TroublePanel trouble={state.trouble} retry={start} />}
      <details>
        <summary>{t.check.keys}</summary>
        <p class="soft" id="keys-text">{t.check.keysText}</p>
        <textarea rows={4} spellcheck={false} aria-label={t.check.keys} aria-describedby="keys-text" aria-invalid={wrong >= 0} value={keys}
          onInput={(event) => { setKeys(event.currentTarget.value); storage.set("keys", event.currentTarget.value || undefined); }} />
        {wrong >= 0 && <p class="refused" role="status">{t.check.keysBad(wrong + 1)}</p>}
      </details>
      <details>
        <summary>{t.check.left}</summary>
        <NotChecked />
      </details>
    </section>
  );
}
