import type { VNode } from "preact";

import { OWNER } from "../../agreement/collections";
import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import { type Collection, rolesIn } from "./held";
import { useNames } from "./use-names";

/** What is withheld from a collection's records, and what an erasure does to them. */
export function CollectionNotes({ name, collection }: { name: string; collection: Collection }): VNode | null {
  const {
    t: {
      dataModel: { mine: t, quoted },
    },
    list,
    holdBasis,
    holdDuration,
  } = useWords();
  const names = useNames();
  const { withheld = [], "legal-hold": hold, "on-erasure": onErasure = {} } = collection;
  const roles = new Set(rolesIn(collection).flat());
  const effects = Object.entries(onErasure).filter(([role]) => roles.has(role));
  // Another person's record stays under the hold only by a `keep` reference.
  const isHeld = hold && (roles.size === 0 || effects.some(([, effect]) => effect === "keep"));
  if (withheld.length + effects.length === 0 && !isHeld) return null;
  return (
    <ul class="warnings small">
      {withheld.map(({ fields, reason }, i) => (
        <li key={i}>
          {t.withheld(list(fields.map((field) => (field === OWNER ? t.withheldOwner : quoted(names.field(name, field))))))} {t.reason} {plain(reason)}
        </li>
      ))}
      {effects.map(([role, effect]) => (
        <li key={role}>{t.effects[effect](names.field(name, role))}</li>
      ))}
      {isHeld && (
        <li>
          {t.hold(holdDuration(hold["for-seconds"]))} {t.reason} {plain(hold.reason)} {t.basis} {holdBasis(hold.basis)}
        </li>
      )}
    </ul>
  );
}
