import type { VNode } from "preact";

import { capital, plain } from "../../parts/plain";
import { useWords } from "../../state";
import { byParty, type HeldWorkload } from "./held";
import { PartyCard } from "./party-card";

/** The parties to which workloads could send this person's data. The list is the same for everybody. */
export function Destinations({ workloads }: { workloads: HeldWorkload[] }): VNode | null {
  const { t: all, countries, list, term } = useWords();
  const t = all.workloads.mine;
  const parties = byParty(workloads.flatMap(({ destinations }) => destinations));
  if (parties.length === 0) return null;
  return (
    <section aria-labelledby="destinations">
      <h2 id="destinations">{t.title}</h2>
      <p class="soft">{t.text}</p>
      <ul class="cards">
        {parties.map((ways, i) => (
          <PartyCard key={i} items={ways} isAbroad={ways.some(({ abroad }) => abroad)}>
            <p>{capital(list([...new Set(ways.map(({ use }) => term(use)))]))}</p>
            <details>
              <summary>{all.mySummary.recipient.how}</summary>
              <ul>
                {ways.map((one, j) => (
                  <li key={j} class="release">
                    <p>
                      {all.myData.got.for} {term(one.use)} ({countries(one.countries)})
                    </p>
                    {one.channel === "workload-logs" && <p>{t.logs}</p>}
                    {one.channel === "workload-staff" && <p>{all.admins.mine.may}</p>}
                    {one.channel === "administrators" && <p>{all.myData.channels.does.administrators}</p>}
                    {one.channel === "browser-origin" && <p>{t.origin}</p>}
                    {one.address && <code>{plain(one.address)}</code>}
                    {!one["in-force"] && <p class="soft small">{all.myData.channels.earlier}</p>}
                  </li>
                ))}
              </ul>
            </details>
          </PartyCard>
        ))}
      </ul>
    </section>
  );
}
