import type { VNode } from "preact";

import type { Plan } from "../../agreement/plan";
import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import { Fold } from "./fold";

/** The parties that could obtain this person's sign-in code. */
export function CodeHolders({ plan: { mailSignIn, parties } }: { plan: Plan }): VNode | null {
  const { t, countries, list } = useWords();
  if (!mailSignIn) return null;
  const holders = parties
    .filter(({ name }) => mailSignIn.parties.includes(name))
    .map((one) => `${plain(one.legalName || one.name)} (${countries(one.countries)})`);
  return (
    <Fold title={t.mailSignIn.mine.title}>
      <p>{t.mailSignIn.mine.text(list(holders))}</p>
    </Fold>
  );
}
