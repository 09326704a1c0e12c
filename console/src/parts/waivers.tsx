import type { VNode } from "preact";

import type { Waiver } from "../agreement/waivers";
import { useWords } from "../state";
import { plain } from "./plain";

/** Each waived protection, with what follows from it and the parties' reason. */
export function Waivers({ waivers }: { waivers: Omit<Waiver, "line">[] }): VNode | null {
  const t = useWords().t.waivers;
  const lines = waivers.flatMap(({ of, targets, reason }) =>
    (targets.length > 0 ? targets : [""]).map((target) => `${t.means[of](plain(target))} ${t.reason(plain(reason))}`),
  );
  if (lines.length === 0) return null;
  return (
    <section aria-labelledby="waivers">
      <h2 id="waivers">{t.title}</h2>
      <ul class="warnings">
        {[...new Set(lines)].map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
    </section>
  );
}
