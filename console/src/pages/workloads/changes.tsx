import type { VNode } from "preact";

import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import type { Change } from "./cluster-statement";

export const asJson = (value: unknown): string => JSON.stringify(value, null, 2).split("\n").map(plain).join("\n");

/** Each line of a text gets a line of its own, in quotes. */
const asLines = (value: unknown): string => (typeof value === "string" ? value.split(/(?<=\n)/) : [value]).map(asJson).join("\n");

/** `source` says who compared the releases. */
export function Changes({ changes, since, source }: { changes: Change[]; since: number; source: string }): VNode {
  const t = useWords().t.workloads.cluster;
  const show = (value: unknown): VNode | string => (value === undefined || value === null ? "–" : <code>{asLines(value)}</code>);
  return (
    <div class="manifests">
      <h2>{t.changes(since)}</h2>
      <p class="soft">{source}</p>
      {changes.length === 0 ? (
        <p>{t.unchanged}</p>
      ) : (
        <div class="scroll" tabIndex={0} role="region" aria-label={t.changes(since)}>
          <table class="stacked endpoints">
            <thead>
              <tr>
                {Object.values(t.columns).map((head) => (
                  <th key={head} scope="col">
                    {head}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {changes.map(({ object, change, field, before, after }, i) => (
                <tr key={i}>
                  <th scope="row">
                    {plain(object)}
                    {field && <small>{plain(field)}</small>}
                  </th>
                  <td data-label={t.columns.before}>{show(before)}</td>
                  <td data-label={t.columns.after}>{change === "changed" ? show(after) : <span class="changed">{t[change]}</span>}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </div>
  );
}
