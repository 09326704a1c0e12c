import type { VNode } from "preact";

import { ENDED, type Refusal } from "../session/api";
import { useSession } from "../session/session";
import { useWords } from "../state";
import { useServerText } from "./command";
import { plain } from "./plain";

/** What the server did not do, why, and what comes next. */
export function RefusalPanel({ refusal, again }: { refusal: Refusal; again?: (() => void) | undefined }): VNode | null {
  const { t } = useWords(), serverText = useServerText();
  // Pages keep their last refusal, and this one is obsolete after a new sign-in.
  if (useSession().phase === "in" && refusal.code === ENDED) return null;
  const [title, text] = t.refusals[refusal.code] ?? (refusal.status >= 500 ? t.refusals["fault"]! : t.refusals["refused"]!);
  return (
    <section class={refusal.code === "unreachable" ? "panel off" : "panel bad"} role="alert">
      <h2>{title}</h2>
      <p>{(t.remedies as Record<string, string>)[refusal.code] ?? text}</p>
      {refusal.status === 429 && refusal.retryAfter > 0 && refusal.retryAfter <= 3600 && <p>{t.retryIn(Math.ceil(refusal.retryAfter / 60))}</p>}
      {refusal.detail && <p class="soft small lines"><span lang="en">{serverText(refusal.detail)}</span> <code>{plain(refusal.code)}</code></p>}
      {again && <button type="button" onClick={again}>{t.retry}</button>}
    </section>
  );
}
