import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import type { Refusal } from "../session/api";
import { callJson, refusalOf } from "../session/session";
import { useWords } from "../state";
import { plain } from "./plain";
import { toQuestion } from "./question";
import { RefusalPanel } from "./refusal";

const PAUSE_MS = 200;
/** The field itself offers them all. */
const SHOWN = 6;

interface Answered {
  question?: string;
  sentence?: string;
  path?: { line: number; text: string }[];
  /** The text of the public log's way is empty, because a note describes it. */
  ways?: { text: string }[];
  notes?: string[];
  /** The notes that are for programs. */
  detail_notes?: string[];
  completions: string[];
}

/** Questions as `holdfast agreement ask` takes them, of a draft or of the agreement in force. The server says how one can go on. */
export default function Ask({ draft }: { draft?: string }): VNode {
  const { t: { proposals: { ask: t }, terms, inEnglish } } = useWords();
  const [question, setQuestion] = useState("who can learn ");
  const [next, setNext] = useState<string[]>([]);
  const [answer, setAnswer] = useState<Answered>();
  const [refusal, setRefusal] = useState<Refusal>();
  const send = (text: string): Promise<Answered> => callJson<Answered>("v1/drafts/ask", { method: "POST", body: { question: text, ...(draft !== undefined && { draft }) } });
  // While somebody types nothing is wrong yet: what cannot go on has no completions.
  useEffect(() => {
    let isOver = false;
    const take = (completions: string[]): void => void (isOver || setNext(completions));
    const timer = setTimeout(() => void send(toQuestion(question, {})).then(({ completions }) => take(completions), () => take([])), PAUSE_MS);
    return () => { isOver = true; clearTimeout(timer); };
  }, [question]);
  const ask = (text: string): void => {
    setQuestion(text);
    setRefusal(undefined);
    send(toQuestion(text, terms)).then(setAnswer, (error: unknown) => { setAnswer(undefined); setRefusal(refusalOf(error)); });
  };
  const lines = (answer?.ways?.length ? answer.ways : answer?.path)?.filter(({ text }) => text);
  const notes = answer?.notes?.filter((note) => !answer.detail_notes?.includes(note));
  return (
    <section class="panel ask" aria-labelledby="ask">
      <h2 id="ask">{draft === undefined ? t.titleNow : t.title}</h2>
      <form onSubmit={(event) => { event.preventDefault(); ask(question); }}>
        <label class="field">{t.label}
          <input type="text" value={question} list="questions" autocomplete="off" spellcheck={false} onInput={(event) => setQuestion(event.currentTarget.value)} />
        </label>
        <datalist id="questions">{next.map((one) => <option key={one} value={one} />)}</datalist>
        <button type="submit">{t.go}</button>
      </form>
      {inEnglish && <p class="soft small">{t.english}</p>}
      <div role="status">
        {answer?.sentence && <p lang="en"><b>{plain(answer.sentence)}</b></p>}
        {lines && <ul class="rules small" lang="en">{lines.map(({ text }) => <li key={text}>{plain(text)}</li>)}</ul>}
        {notes?.map((note) => <p key={note} class="soft small" lang="en">{plain(note)}</p>)}
      </div>
      {next.length > 0 && (
        <ul class="ways-on soft small" aria-label={t.next}>
          {next.slice(0, SHOWN).map((one) => <li key={one}><button type="button" class="quiet" onClick={() => ask(one)}>{plain(one)}</button></li>)}
        </ul>
      )}
      {refusal && <RefusalPanel refusal={refusal} />}
    </section>
  );
}
