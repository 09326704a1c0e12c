import type { ComponentChildren, VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import type { Trouble } from "../log/api";
import { forgetLog, linkTo, type LogState, type Open, refresh, useLog, useWords } from "../state";
import { Manual } from "./command";
import { plain } from "./plain";

export function Busy({ text }: { text?: string }): VNode {
  const { t } = useWords();
  return <p class="busy" role="status">{text ?? t.loading}</p>;
}

/** What is wrong, what it means, and what to do. */
export function TroublePanel({ trouble, retry = refresh }: { trouble: Trouble; retry?: () => void }): VNode {
  const { t, number } = useWords();
  const [title, text] = t.trouble[trouble.code] ?? t.trouble["malformed"]!;
  const isNew = trouble.code === "key" || trouble.code === "rewound";
  if (trouble.code === "forged") {
    return (
      <section class="panel bad" role="alert">
        <h2>{title}</h2>
        <p>{text} <a href={linkTo("evidence", { entry: trouble.where })}>{t.evidence.number(number(Number(trouble.where)))}</a></p>
      </section>
    );
  }
  return (
    <section class={["unreachable", "newer"].includes(trouble.code) ? "panel off" : "panel bad"} role="alert">
      <h2>{title}</h2>
      <p>{text}</p>
      {trouble.where && <p class="soft small">{t.where} <code>{plain(trouble.where)}</code></p>}
      <button type="button" onClick={() => void (isNew ? forgetLog() : retry())}>{isNew ? t.forget : t.retry}</button>
    </section>
  );
}

/** What leads to a first agreement. The page sees by itself when there is one. */
export function NoAgreement({ title, text }: { title?: string; text?: string }): VNode {
  const { t } = useWords();
  return (
    <section class="panel empty">
      <h1 tabIndex={-1}>{title ?? t.empty.title}</h1>
      <p>{text ?? t.empty.text}</p>
      <ol class="next">{t.empty.steps.map((step) => <li key={step}>{step}</li>)}</ol>
      <p class="soft small"><Manual page="getting-started" /> {t.empty.then}</p>
    </section>
  );
}

interface WithLogProperties {
  title?: string;
  /** A page that stands still while the log grows must start at the newest checkpoint. The last poll can be older than a finding. */
  refreshFirst?: boolean;
  children: (log: Open) => ComponentChildren;
}

/** Shows its children once there is a log with an agreement in it, and till then what is in the way, under the page's title if that is known. */
export function WithLog({ title, refreshFirst, children }: WithLogProperties): VNode {
  const known = useLog();
  const [isStale, setStale] = useState(Boolean(refreshFirst) && known.phase === "open");
  useEffect(() => void (isStale && refresh().then(() => setStale(false))), []);
  const log: LogState = isStale ? { phase: "opening" } : known;
  switch (log.phase) {
    case "opening":
      return <>{title && <h1>{title}</h1>}<Busy /></>;
    case "failed":
      return <TroublePanel trouble={log.trouble} />;
    case "open":
      return log.adoptions.length === 0 ? <NoAgreement /> : <>{children(log)}</>;
  }
}
