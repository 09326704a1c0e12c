import type { VNode } from "preact";

import { type End, hasEnded } from "../agreement/ends";
import { useWords } from "../state";
import { plain } from "./plain";

/** Whether it has `ended` goes by this browser's clock, where nobody knows better. */
export function LastDay({ until, ended = hasEnded(until, Date.now()) }: { until: string; ended?: boolean }): VNode {
  const { t: { ends: t }, day } = useWords();
  // Without a zone it is the same day wherever the reader is.
  return <span class={ended ? "refused" : ""}>{(ended ? t.ended : t.until)(day(`${until}T12:00`))}</span>;
}

function NamedEnd({ end }: { end: End }): VNode {
  const { t } = useWords();
  return <><b>{"flow" in end ? t.ends.flow(plain(end.flow)) : t.agreement.title(plain(end.agreement))}</b> · <LastDay until={end.until} ended={end.ended ?? false} /></>;
}

export function Ends({ ends }: { ends: End[] }): VNode | null {
  const { t: { ends: t } } = useWords();
  if (ends.length === 0) return null;
  return (
    <>
      <h2>{t.title}</h2>
      <p class="soft">{t.text}</p>
      <ul class="rules" aria-label={t.title}>{ends.map((end, i) => <li key={i}><span><NamedEnd end={end} /></span></li>)}</ul>
    </>
  );
}
