import type { VNode } from "preact";

import { lastDayOf } from "../agreement/ends";
import { ask } from "../log/client";
import { useAnalyses } from "../parts/analysis";
import { LastDay } from "../parts/ends";
import { LinkTerms } from "../parts/link-terms";
import { MarkSign } from "../parts/marks";
import { plain } from "../parts/plain";
import { Trend } from "../parts/trend";
import { type Limit, limitedFlow } from "../session/limits";
import { callJson, useCall, useSession } from "../session/session";
import { type Open, useAnswer, useWords } from "../state";
import { lanesOf } from "./lanes";

/** One flow to one party: its forms, its limit and what is left of it, and how it went in the time that is shown. */
export function FlowPanel({ log, flow, party, since, until }: { log: Open; flow: string; party: string; since: number; until: number }): VNode | null {
  const { t, term, number, moment, limit: limitOf } = useWords();
  const session = useSession();
  const plan = log.adoptions[0]!.plan, declared = plan.flows.find((one) => one.name === flow && one.to === party && !one.makes);
  const isTold = "who" in session && session.who.roles.some((role) => role === "trustee" || role === "overseer");
  // The border's page has counted this time already, so it is there at once.
  const { value: counted } = useAnswer(() => (since ? ask("passages", { since, until }) : Promise.resolve(undefined)), [since, until]);
  const { value: limits = [] } = useCall(async () => (isTold ? (await callJson<{ limits?: Limit[] }>("v1/status")).limits ?? [] : []), [isTold]);
  const [analysis] = useAnalyses([plan]).value ?? [];
  if (!declared) return null;
  const lane = lanesOf([plan], counted?.passages ?? [], analysis).flatMap(({ lanes }) => lanes).find((one) => one.flow === flow && one.party === party && one.isInForce);
  const lastDay = lastDayOf(plan, declared);
  const own = limits.filter(({ limit, text }) => limitedFlow(limit) === flow && declared.limits.includes(text));
  return (
    <section class="panel flow-panel" aria-labelledby="flow">
      <h2 id="flow">{t.flow.title(plain(flow), declared.toSubject ? t.border.subjects(plain(party)) : plain(party))}</h2>
      {lastDay && <p><LastDay until={lastDay} /></p>}
      <dl class="facts">
        <div><dt>{t.flow.use}</dt><dd>{term(declared.use)}</dd></div>
        <div><dt>{t.border.columns.form}</dt><dd>{lane?.marks.map((mark) => <span key={mark} class="form"><MarkSign mark={mark} /> {t.marks[mark]![0]} </span>)}</dd></div>
        <div><dt>{t.flow.limits}</dt>
          <dd>{declared.limits.length === 0 ? t.flow.none : declared.limits.map((text) => {
            const told = own.find((one) => one.text === text);
            return <p key={text}>{limitOf(text)}{told && <><progress max={told.amount} value={told.spent} aria-label={limitOf(text)} /><small>{t.flow.left(number(told.amount - told.spent), moment(told.renews))}</small></>}</p>;
          })}</dd>
        </div>
        {declared.links && <div><dt>{t.files.links.label}</dt><dd><LinkTerms plan={plan} flow={declared} /></dd></div>}
        {counted && lane && <div><dt>{t.flow.trend}</dt><dd><Trend trend={lane.passage.trend} /> {t.border.releases(lane.passage.releases, number(lane.passage.releases))}</dd></div>}
      </dl>
      {!isTold && declared.limits.length > 0 && <p class="soft small">{t.flow.leftText}</p>}
    </section>
  );
}
