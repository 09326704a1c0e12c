import type { VNode } from "preact";
import { useEffect, useRef } from "preact/hooks";

import { ENDED, type Refusal } from "../session/api";
import { useSession } from "../session/session";
import { useRoute, useWords } from "../state";
import { useServerText } from "./command";
import { plain } from "./plain";

/** What the server did not do, why, and what comes next. A person gets the code alone: the server's own words are for developers. */
export function RefusalPanel({ refusal, again, isForPerson }: { refusal: Refusal; again?: (() => void) | undefined; isForPerson?: true }): VNode | null {
  const { t } = useWords(), serverText = useServerText(), session = useSession(), panel = useRef<HTMLElement>(null);
  const isPlain = useRoute().page === "my-data" || (isForPerson ?? (session.phase === "in" && !session.who.party));
  useEffect(() => void (panel.current?.closest("dialog, .fold-line") && panel.current.scrollIntoView({ block: "center" })), [refusal]);
  // Pages keep their last refusal, and this one is obsolete after a new sign-in.
  if (session.phase === "in" && !session.isEnded && refusal.code === ENDED) return null;
  const [title, text] = t.refusals[refusal.code] ?? t.refusals[isPlain ? "person" : refusal.status >= 500 ? "fault" : "refused"]!;
  return (
    <section ref={panel} class={refusal.code === "unreachable" ? "panel off" : "panel bad"} role="alert">
      <h2>{title}</h2>
      <p>{(t.remedies as Record<string, string>)[refusal.code] ?? text}</p>
      {refusal.status === 429 && refusal.retryAfter > 0 && refusal.retryAfter <= 3600 && <p>{t.retryIn(Math.ceil(refusal.retryAfter / 60))}</p>}
      {refusal.detail && <p class="soft small lines"><span lang="en">{!isPlain ? serverText(refusal.detail) : refusal.code === "handover.moved" && plain(refusal.where)}</span> <code>{plain(refusal.code)}</code></p>}
      {again && <button type="button" onClick={again}>{t.retry}</button>}
    </section>
  );
}
