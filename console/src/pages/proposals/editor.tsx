import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";

import { useServerText } from "../../parts/command";
import { useWords } from "../../state";
import { type Checked, isOpening } from "./draft";

/** Of a line, as the style sheet has it. */
const LINE = 22;
const GAP = 4;

interface Remark {
  line: number;
  text: string;
  kind: "error" | "opens";
  title: string;
  isOwn?: boolean;
}

interface Properties {
  text: string;
  checked: Checked | undefined;
  change: (text: string) => void;
  /** The line to go to; another object for each time. */
  goal: { line: number } | undefined;
}

/** A text with what is said of its lines beside them; on a phone beneath. */
export function Editor({ text, checked, change, goal }: Properties): VNode {
  const { t: { proposals: t }, language } = useWords(), serverText = useServerText();
  const area = useRef<HTMLTextAreaElement>(null), margin = useRef<HTMLOListElement>(null);
  const lines = text.split("\n");
  const remarks: Remark[] = [
    ...(checked?.findings ?? []).map(({ line, detail, isOwn = false }): Remark => ({ line, text: detail, kind: "error", title: "✕", isOwn })),
    ...(checked?.changes ?? []).filter(isOpening).map((one): Remark => ({ line: one.line, text: one.text, kind: "opens", title: t.kinds[one.kind] ?? one.kind })),
  ].sort((a, b) => a.line - b.line);
  const marks = new Map(remarks.toReversed().map(({ line, kind }) => [line, kind]));

  // Each stands beside its line, or beneath the one before it.
  useLayoutEffect(() => {
    let end = 0;
    for (const [i, note] of [...(margin.current?.children ?? [])].entries()) {
      const top = Math.max((Math.max(remarks[i]!.line, 1) - 1) * LINE, end);
      (note as HTMLElement).style.top = `${top}px`;
      end = top + (note as HTMLElement).offsetHeight + GAP;
    }
    if (margin.current) margin.current.style.minHeight = `${end}px`;
  }, [checked, language]);
  const goTo = (line: number): void => {
    const from = lines.slice(0, line - 1).join("\n").length + Number(line > 1);
    area.current?.focus({ preventScroll: true });
    area.current?.setSelectionRange(from, from + (lines[line - 1]?.length ?? 0));
    // Browsers bring a whole field into sight, and this one is as high as its text.
    const frame = area.current?.parentElement;
    if (!frame) return;
    const top = area.current!.getBoundingClientRect().top - frame.getBoundingClientRect().top + frame.scrollTop + (line - 1) * LINE;
    if (top < frame.scrollTop || top + LINE > frame.scrollTop + frame.clientHeight) frame.scrollTop = top - frame.clientHeight / 3;
    frame.scrollIntoView({ block: "nearest" });
  };
  useEffect(() => void (goal && goTo(goal.line)), [goal]);
  return (
    <div class="editor">
      <ol class="gutter" aria-hidden="true">{lines.map((_, i) => <li key={i} class={marks.get(i + 1) ?? ""}>{i + 1}</li>)}</ol>
      <textarea ref={area} wrap="off" spellcheck={false} autocapitalize="off" aria-label={t.draft.label} aria-describedby="draft-state" rows={lines.length + 1} value={text}
        onInput={(event) => change(event.currentTarget.value)} />
      <ol class="margin" ref={margin}>
        {remarks.map((remark, i) => (
          <li key={i} class={remark.kind}>
            {remark.line > 0 && <button type="button" class="quiet" onClick={() => goTo(remark.line)}>{t.line(remark.line)}</button>} <b>{remark.title}</b> <span lang={remark.isOwn ? undefined : "en"}>{serverText(remark.text)}</span>
          </li>
        ))}
      </ol>
    </div>
  );
}
