import type { VNode } from "preact";

import { Identity } from "../../parts/identity";
import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import type { HeldWorkload } from "./held";

/** The parties to which workloads could send this person's data. The list is the same for everybody. */
export function Destinations({ workloads }: { workloads: HeldWorkload[] }): VNode | null {
  const {
    t: {
      workloads: { mine: t },
      myData,
      agreement,
      custody,
    },
    countries,
    duration,
    term,
  } = useWords();
  const all = workloads.flatMap(({ destinations }) => destinations);
  if (workloads.length === 0) return null;
  return (
    <section aria-labelledby="destinations">
      <h2 id="destinations">{t.title}</h2>
      <p class="soft">
        {t.database} {all.length > 0 ? t.text : t.none}
      </p>
      {workloads.map(({ name, "snapshots-kept-seconds": kept }) => kept && <p key={name}>{custody.snapshots.mine(plain(name), duration(kept))}</p>)}
      <ul class="cards">
        {all.map((one, i) => (
          <li key={i} class={`card ${one.abroad ? "abroad" : ""}`}>
            <h3>{plain(one.to)}</h3>
            <Identity legalName={one["legal-name"]} />
            <p class="place">
              {countries(one.countries)}
              {one.abroad && `, ${agreement.abroad}`}
            </p>
            <p>
              {myData.got.for} {term(one.use)}
            </p>
            {one.channel === "workload-logs" && <p>{t.logs}</p>}
            {one.address && (
              <p>
                <code>{plain(one.address)}</code>
              </p>
            )}
            {!one["in-force"] && <p class="soft small">{myData.channels.earlier}</p>}
          </li>
        ))}
      </ul>
    </section>
  );
}
