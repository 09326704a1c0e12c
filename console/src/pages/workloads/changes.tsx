import type { VNode } from "preact";

import { plain } from "../../parts/plain";
import { Table } from "../../parts/table";
import { useWords } from "../../state";
import type { Change } from "./cluster-statement";
import type { Setting } from "./container-settings";

export const asJson = (value: unknown): string => JSON.stringify(value, null, 2).split("\n").map(plain).join("\n");

/** The fields of a container whose setting has another name, or whose number has a unit. */
const FIELDS: Record<string, [Setting, ((count: number) => string)?]> = {
  memory_bytes: ["memory", (count) => `${count / 2 ** 20} MiB`],
  shm_bytes: ["shm", (count) => `${count / 2 ** 20} MiB`],
  millicpus: ["cpus", (count) => String(count / 1000)],
  stop_grace_s: ["stopGrace", (count) => `${count} s`],
  secret_commitments: ["uploadedSecrets"],
};

/** A text has quotes, so that its ends show, and each of its lines gets a line. */
function linesOf(value: unknown, unit?: (count: number) => string): string[] {
  if (typeof value === "string") return value.split(/(?<=\n)/).map(asJson);
  if (typeof value === "number") return [unit?.(value) ?? String(value)];
  if (typeof value === "boolean") return [value ? "✓" : "✗"];
  if (Array.isArray(value)) return value.flatMap((item) => linesOf(item).map((line, i) => (i === 0 ? "• " : "  ") + line));
  return Object.entries(value ?? {}).flatMap(([name, inner]) => {
    const lines = linesOf(inner);
    return lines.length === 1 ? [`${plain(name)}: ${lines[0]}`] : [plain(name), ...lines.map((line) => `  ${line}`)];
  });
}

/** `source` says who compared the releases. */
export function Changes({ changes, since, source }: { changes: Change[]; since: number; source: string }): VNode {
  const { workloads, none } = useWords().t;
  const t = workloads.cluster;
  const show = (value: unknown, field = ""): VNode | string => {
    const lines = linesOf(value, FIELDS[field]?.[1]);
    return lines.length === 0 ? none : <code>{lines.join("\n")}</code>;
  };
  const labelOf = (object: string, field: string): string => {
    const [first = "", ...rest] = field.split(".");
    const setting = FIELDS[first]?.[0] ?? first.replaceAll(/_(.)/g, (_, letter: string) => letter.toUpperCase());
    // The setting `files` lists only the public ones.
    const label = object.startsWith("container/") && first !== "files" && (workloads.release.settings as Record<string, string>)[setting];
    return label ? [label, rest.join(".")].filter(Boolean).join(" · ") : field;
  };
  return (
    <div class="manifests">
      <h2>{t.changes(since)}</h2>
      <p class="soft">{source}</p>
      {changes.length === 0 ? (
        <p>{t.unchanged}</p>
      ) : (
        <Table name={t.changes(since)} class="stacked endpoints" heads={Object.values(t.columns)}>
          {changes.map(({ object, change, field, before, after }, i) => (
            <tr key={i}>
              <th scope="row">
                {plain(object)}
                {field && <small>{plain(labelOf(object, field))}</small>}
              </th>
              <td data-label={t.columns.before}>{change === "changed" ? show(before, field) : "–"}</td>
              <td data-label={t.columns.after}>{change === "changed" ? show(after, field) : <span class="changed">{t[change]}</span>}</td>
            </tr>
          ))}
        </Table>
      )}
    </div>
  );
}
