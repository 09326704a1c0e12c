import type { VNode } from "preact";

import type { Plan } from "../../agreement/plan";
import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import { Fold } from "./fold";

export function Keyholders({ plan: { escrow, parties } }: { plan: Plan }): VNode | null {
  const { t, countries, list, number } = useWords();
  if (!escrow) return null;
  const holders = parties
    .filter(({ name }) => escrow.keyholders.includes(name))
    .map((one) => `${plain(one.legalName || one.name)} (${countries(one.countries)})`);
  return (
    <Fold title={t.custody.mine.title}>
      <p>{t.custody.mine.text(list(holders), number(escrow.threshold))}</p>
    </Fold>
  );
}
