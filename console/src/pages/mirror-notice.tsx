import type { VNode } from "preact";

import type { Plan } from "../agreement/plan";
import { plain } from "../parts/plain";
import { useWords } from "../state";

/** Says what a page's figures leave out, if the agreement names a mirror. */
export function MirrorNotice({ plan }: { plan: Plan }): VNode | null {
  const { t } = useWords();
  return plan.mirror.party ? <p class="panel off">{t.workloads.mirror(plain(plan.mirror.party))}</p> : null;
}
