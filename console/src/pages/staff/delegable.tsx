import type { VNode } from "preact";

import type { Plan } from "../../agreement/plan";
import { plain } from "../../parts/plain";
import { useWords } from "../../state";

/** What the agreement lets each party delegate. */
export function Delegable({ plan }: { plan: Plan }): VNode | null {
  const { t, list } = useWords();
  const parties = plan.parties.filter(({ delegable }) => delegable.length > 0);
  if (parties.length === 0) return null;
  return (
    <>
      <h2>{t.staff.delegable}</h2>
      {parties.map(({ name, delegable }) => (
        <p key={name}>{plain(name) + t.colon + list(delegable.map((power) => t.staff.powers[power] ?? plain(power)))}</p>
      ))}
    </>
  );
}
