import type { VNode } from "preact";

import type { Plan } from "../../agreement/plan";
import { useWords } from "../../state";
import { judgeAbroad } from "../my-data/abroad";

/** Qualifies the number of recipients abroad. `plans` has the period's versions, newest first. */
export function PossibleTransfers({ recipients, plans }: { recipients: string[]; plans: Plan[] }): VNode | null {
  const { t: all, countries } = useWords();
  const t = all.mySummary.abroad;
  const { ways, hasOpenPort } = judgeAbroad({ recipients: recipients.map((to) => ({ to })) }, plans);
  const lines = [...ways.map((one) => t.ways[one.way](countries(one.countries))), ...(hasOpenPort ? [t.pages] : [])];
  return lines.length > 0 ? <p class="panel off">{lines.join(" ")}</p> : null;
}
