import type { VNode } from "preact";

import { ownText } from "../../parts/plain";
import { useWords } from "../../state";
import type { Held } from "./held";
import { useNames } from "./use-names";

/** Names the files that the app has and that a download lacks. */
export function MissingFiles({ held }: { held: Held }): VNode | null {
  const { t: all, number } = useWords();
  const t = all.files.mine;
  const names = useNames();
  const files = [...Object.entries(held.collections), ...Object.entries(held["referenced-in"] ?? {})].flatMap(([collection, { records }]) =>
    records.flatMap(({ fields, "missing-files": missing = [] }) =>
      missing.map((file) => ({ ...file, collection, hasCopy: Object.hasOwn(fields, file.field) })),
    ),
  );
  const count = held["missing-file-count"] ?? files.length;
  if (count === 0) return null;
  return (
    <details class="panel off" open={files.length <= 3}>
      <summary>{t.missing.title(number(count))}</summary>
      <ul>
        {files.map(({ name, collection, reason, hasCopy }, i) => (
          <li key={i}>
            <bdi>{ownText(name) || t.unnamed}</bdi> ({names.collection(collection)}). {t.missing.reasons[reason]} {hasCopy && t.missing.outdated}
          </li>
        ))}
      </ul>
      <p>
        {count > files.length && all.myData.held.partial} {t.missing.advice}
      </p>
    </details>
  );
}
