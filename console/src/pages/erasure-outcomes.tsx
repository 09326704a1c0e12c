import { Fragment, type VNode } from "preact";

import { type Outcome, OUTCOMES } from "../log/outcomes";
import { useCurrent } from "../parts/current";
import { plain } from "../parts/plain";
import { type Open, useWords } from "../state";

interface Counted {
  erasure_outcomes?: { party: string; counts: Record<Outcome, number> }[];
}
const CHANGES = [{ kind: "notices.acknowledged" }, { kind: "notices.reported" }];

function Totals({ size }: { size: number }): VNode {
  const {
    t: { erasures: t, colon },
    number,
  } = useWords();
  const { value } = useCurrent<Counted>("v1/orders", size, CHANGES, () => []);
  const parties = value?.erasure_outcomes ?? [];
  return (
    <section class="panel">
      <h2>{t.title}</h2>
      {value && parties.length === 0 && <p>{t.none}</p>}
      {parties.map(({ party, counts }) => (
        <Fragment key={party}>
          <p>
            <b>{plain(party)}</b> <span class="soft">{t.since}</span>
          </p>
          <ul class="warnings">
            {OUTCOMES.filter((one) => counts[one] > 0).map((one) => (
              <li key={one}>
                <b>{t.outcomes[one][0] + colon + number(counts[one])}.</b> {t.outcomes[one][1]}
              </li>
            ))}
          </ul>
        </Fragment>
      ))}
      <p class="soft">
        {t.claim} {t.unsearched}
      </p>
    </section>
  );
}

/** What a mirror claims about its erasures. A copy of the log has no server to count them, so it shows only the caveat. */
export function ErasureOutcomes({ log }: { log: Open }): VNode | null {
  return log.adoptions.some(({ plan }) => plan.mirror.party) ? <Totals size={log.opened.size} /> : null;
}
