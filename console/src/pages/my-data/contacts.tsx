import type { VNode } from "preact";

import { Identity } from "../../parts/identity";
import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import type { HeldParty } from "./held";

/** The companies and agencies behind the parties' short names, and how to reach them. */
export function Contacts({ parties }: { parties: HeldParty[] }): VNode | null {
  const { t, countries } = useWords();
  if (parties.length === 0) return null;
  return (
    <section aria-labelledby="contacts">
      <h2 id="contacts">{t.parties.contacts.title}</h2>
      <p class="soft">{t.parties.contacts.stated}</p>
      <ul class="cards">
        {parties.map((party, i) => (
          <li key={i} class="card">
            <p class="kicker">{t.roles[party.role]}</p>
            <h3>{plain(party.name)}</h3>
            <Identity legalName={party["legal-name"]} contact={party.contact} />
            <p class="place">
              {countries(party.countries)}
              {!party["in-force"] && ` · ${t.myData.channels.earlier}`}
            </p>
          </li>
        ))}
      </ul>
    </section>
  );
}
