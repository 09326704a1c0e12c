import type { VNode } from "preact";

import { plain } from "../../parts/plain";
import { numbers, Table } from "../../parts/table";
import { useWords } from "../../state";

interface ChangedValue {
  name: string;
  before: string;
  after: string;
}

/** As in src/protocol/review.h. */
export interface ChangedImage {
  containers: string[];
  claimed_names: string[];
  claimed_labels: ChangedValue[];
  claimed_packages: ChangedValue[];
  settings: ChangedValue[];
  files: number;
  folders: { path: string; added: number; changed: number; removed: number }[];
  programs: string[];
  left_out: string[];
}

const COUNTS = ["changed", "added", "removed"] as const;
const asLines = (values: ChangedValue[]): string[] => values.map(({ name, before, after }) => `${name}: ${before || "–"} → ${after || "–"}`);

export function ImageChanges({ image }: { image: ChangedImage }): VNode {
  const { t: all, number, list } = useWords();
  const t = all.workloads.comparison;
  const title = t.image(list(image.containers.map(plain)), number(image.files));
  const facts: [label: string, lines: string[], isClaimed?: true][] = [
    [t.leftOut, image.left_out],
    [t.names, image.claimed_names, true],
    [t.labels, asLines(image.claimed_labels), true],
    [t.packages, asLines(image.claimed_packages), true],
    [t.settings, asLines(image.settings)],
    [t.programs, image.programs],
  ];
  return (
    <section class="panel container">
      <h3>{title}</h3>
      <dl class="facts">
        {facts
          .filter(([, lines]) => lines.length > 0)
          .map(([label, lines, isClaimed]) => (
            <div key={label}>
              <dt>{label}</dt>
              <dd>
                {lines.map((line, i) => (
                  <div key={i}>
                    <code>{plain(line)}</code>
                  </div>
                ))}
                {isClaimed && <small>{t.claimed}</small>}
              </dd>
            </div>
          ))}
      </dl>
      {image.folders.length === 0 ? (
        image.left_out.length === 0 && <p>{t.unchanged}</p>
      ) : (
        <Table name={title} class="stacked" heads={[t.columns.folder, ...numbers(...COUNTS.map((count) => t.columns[count]))]}>
          {image.folders.map((folder, i) => (
            <tr key={i}>
              <th scope="row">
                <code>{plain(folder.path)}</code>
              </th>
              {COUNTS.map((count) => (
                <td key={count} class="n" data-label={t.columns[count]}>
                  {number(folder[count])}
                </td>
              ))}
            </tr>
          ))}
        </Table>
      )}
    </section>
  );
}
