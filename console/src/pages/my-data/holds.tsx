import type { VNode } from "preact";

import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import type { Hold } from "./erasure";
import { useNames } from "./use-names";

/** What outlasts an erasure, until when and why. `keptReferences` names the collections in which other people's records do. */
export function Holds({ holds, keptReferences }: { holds: Hold[]; keptReferences: string[] }): VNode {
  const {
    t: {
      dataModel: { mine: t },
      colon,
    },
    day,
    number,
    holdBasis,
  } = useWords();
  const names = useNames();
  return (
    <ul class="warnings">
      {holds.map(({ collection, records, until, basis, reason }) => (
        <li key={collection}>
          <b>{names.collection(collection)}</b>
          {colon}
          {records === 0 ? t.erase.referencesUntil(day(until)) : t.erase.until(number(records), day(until))}
          {records > 0 && keptReferences.includes(collection) && ` ${t.erase.alsoReferences}`}
          <br />
          {t.reason} {plain(reason)}
          <br />
          {t.basis} {holdBasis(basis)}
        </li>
      ))}
    </ul>
  );
}
