import type { VNode } from "preact";

import { Identity } from "../../parts/identity";
import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import { Fold } from "./fold";
import type { HeldParty } from "./held";

/** The companies and agencies behind the parties' short names, and how to reach them. */
export function Contacts({ parties }: { parties: HeldParty[] }): VNode | null {
  const { t, countries } = useWords();
  if (parties.length === 0) return null;
  return (
    <Fold title={t.parties.contacts.title}>
      <p class="soft">{t.parties.contacts.stated}</p>
      <ul class="cards">
        {parties.map((party, i) => (
          <li key={i} class="card">
            <p class="kicker">{t.roles[party.role]}</p>
            <h4>{plain(party.name)}</h4>
            <Identity legalName={party["legal-name"]} contact={party.contact} />
            <p class="place">
              {countries(party.countries)}
              {!party["in-force"] && ` · ${t.myData.channels.earlier}`}
            </p>
          </li>
        ))}
      </ul>
    </Fold>
  );
}
