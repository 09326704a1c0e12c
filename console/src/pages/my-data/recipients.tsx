import type { VNode } from "preact";

import type { Plan } from "../../agreement/plan";
import type { OwnEntries } from "../../log/api";
import { capital } from "../../parts/plain";
import { useWords } from "../../state";
import { foreignCountries } from "./abroad";
import { byParty, givenBy, groupBy, type Held, type Received } from "./held";
import { PartyCard } from "./party-card";
import { Release } from "./received";
import { useNames } from "./use-names";

interface Properties {
  held: Held;
  plan: Plan;
  own: OwnEntries | undefined;
}

/** The fields that a party's releases covered: a line for each collection and form. */
function Covered({ releases }: { releases: Received[] }): VNode {
  const { t, form: inWords } = useWords();
  const names = useNames();
  return (
    <dl class="covered">
      {groupBy(releases.flatMap(givenBy), ({ collection }) => collection).map((fields) => (
        <div key={fields[0].collection}>
          <dt>{names.collection(fields[0].collection)}</dt>
          {groupBy(fields, ({ form }) => form).map((alike) => (
            <dd key={alike[0].form}>
              <span class="soft">{capital(t.mySummary.recipient.forms[alike[0].form] ?? inWords(alike[0].form)) + t.colon}</span>
              {[...new Set(alike.map(({ collection, field }) => names.field(collection, field)))].join(", ")}
            </dd>
          ))}
        </div>
      ))}
    </dl>
  );
}

function Recipient({ held, plan, own, releases }: Properties & { releases: [Received, ...Received[]] }): VNode {
  const { t: all, term, list, number, day } = useWords();
  const t = all.mySummary.recipient;
  const isAbroad = (one: Received): boolean => foreignCountries(one, plan).length > 0;
  const isWhole = ({ channel }: Received): boolean => channel === "exports" || channel === "link";
  const isComputed = ({ channel }: Received): boolean => channel === "module-output";
  const purposes = new Set(releases.flatMap(({ use }) => (use ? [term(use)] : [])));
  if (releases.some(isWhole)) purposes.add(t.requests);
  if (releases.some(({ channel }) => channel === "sign-in-mail")) purposes.add(term("essential.service.authentication"));
  const times = releases.reduce((sum, one) => sum + one.times, 0);
  const covering = releases.filter((one) => !isWhole(one) && !isComputed(one) && givenBy(one).length > 0);
  const hasMoved = groupBy(releases, (one) => JSON.stringify([one.countries, one.abroad])).length > 1;
  return (
    <PartyCard items={releases} isAbroad={releases.some(isAbroad)}>
      <p>{capital(list([...purposes]))}</p>
      <p class="soft small">{all.myData.got.times(times, number(times), day(releases[0].last))}</p>
      <details>
        <summary>{t.details}</summary>
        {releases.some(isWhole) && <p>{t.everything}</p>}
        {releases.some(isComputed) && <p>{t.computed}</p>}
        {covering.length > 0 && (
          <>
            <p>{t.covered}</p>
            <Covered releases={covering} />
          </>
        )}
        <details>
          <summary>{t.releases}</summary>
          <p class="soft small">{all.myData.got.text}</p>
          <ul>
            {releases.map((one, i) => (
              <Release key={`${i} ${one.first}`} held={held} own={own} received={one} isAbroad={isAbroad(one)} showsPlace={hasMoved} />
            ))}
          </ul>
        </details>
      </details>
    </PartyCard>
  );
}

/** A card for each party that received data: those abroad first, and then the most recent. */
export function Recipients(properties: Properties): VNode {
  const t = useWords().t.myData.got;
  const parties = byParty(properties.held.recipients.toSorted((a, b) => b.last.localeCompare(a.last)));
  const rank = (releases: Received[]): number => (releases.some(({ abroad }) => abroad) ? 0 : 1);
  parties.sort((a, b) => rank(a) - rank(b));
  return (
    <section aria-labelledby="recipients">
      <h2 id="recipients">{t.title}</h2>
      {parties.length === 0 && <p class="panel">{t.nothing}</p>}
      <ul class="cards">
        {parties.map((releases) => (
          <Recipient key={`${releases[0].to} ${releases[0]["legal-name"]}`} {...properties} releases={releases} />
        ))}
      </ul>
    </section>
  );
}
