import type { VNode } from "preact";

import { linkedFiles } from "../agreement/files";
import type { Flow, Plan } from "../agreement/plan";
import { useWords } from "../state";
import { plain } from "./plain";

/** Who can use the flow's links to files, and for how long. Empty if it makes none. */
export function LinkTerms({ plan, flow }: { plan: Plan; flow: Flow }): VNode | null {
  const { t, list, duration } = useWords();
  if (!flow.links) return null;
  const names = linkedFiles(plan, flow).map(({ collection, field }) => t.dataModel.quoted(plain(`${collection}.${field}`)));
  return (
    <p>
      {t.files.links.terms(list(names), duration(flow.links.seconds))}
      {flow.links.cacheSeconds > 0 && ` ${t.files.links.cached(duration(flow.links.cacheSeconds))}`}
    </p>
  );
}
