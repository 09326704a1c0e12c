import type { ComponentChildren, VNode } from "preact";

import type { Analysis } from "../agreement/analysis";
import type { Plan } from "../agreement/plan";
import { send } from "../session/api";
import { useCall } from "../session/session";
import { useLog, useWords } from "../state";
import { Manual } from "./command";
import { Busy } from "./states";

/** `holdfast console --save` embeds these, by document. A page that has the element asks no server. */
const element = document.getElementById("analyses");
const known = new Map(Object.entries(JSON.parse(element?.textContent ?? "{}") as Record<string, Analysis>));

async function load(hash: string): Promise<void> {
  if (!element && !known.has(hash)) known.set(hash, (await (await send(`console-api/analysis/${hash}`)).json()) as Analysis);
}

/** The analyses of adopted versions, in their order. `value` is set only if all of them are there. */
export function useAnalyses(plans: Plan[]): { value: Analysis[] | undefined; isLoading: boolean; again: () => void } {
  const log = useLog();
  const adoptions = log.phase === "open" ? log.adoptions : [];
  const hashes = plans.map(({ version }) => adoptions.find((one) => one.version === version)?.document ?? "");
  const { refusal, again } = useCall(() => Promise.all(hashes.map(load)), [hashes.join()]);
  const found = hashes.flatMap((hash) => known.get(hash) ?? []);
  return { value: found.length === plans.length ? found : undefined, isLoading: !element && !refusal, again };
}

/** Shows its children once the analyses are there, and until then says why they are not. */
export function WithAnalyses({ plans, children }: { plans: Plan[]; children: (analyses: Analysis[]) => ComponentChildren }): VNode {
  const { analysis: t, retry } = useWords().t;
  const { value, isLoading, again } = useAnalyses(plans);
  if (value) return <>{children(value)}</>;
  if (isLoading) return <Busy text={t.loading} />;
  return (
    <p class="panel off" role="status">
      <b>{t.missing}</b> {element ? t.notSaved : t.notServed} {element && <Manual page="oversee/console" />}
      {!element && (
        <button type="button" class="quiet" onClick={again}>
          {retry}
        </button>
      )}
    </p>
  );
}

/** Says whose word an analysis is. */
export function Claim(): VNode {
  const t = useWords().t.analysis;
  return <p class="soft small claim">{element ? t.saved : t.claim}</p>;
}
