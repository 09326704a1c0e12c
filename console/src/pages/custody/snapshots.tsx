import type { VNode } from "preact";

import { plain } from "../../parts/plain";
import { useWords } from "../../state";

/** An item of `snapshots` in the status. */
export interface LastSnapshots {
  workload: string;
  saved?: string;
  failed?: string;
  restored?: string;
  failing: boolean;
  overdue: boolean;
  expired: boolean;
}

export function Snapshots({ rows }: { rows: LastSnapshots[] }): VNode {
  const {
    t: { custody, none },
    moment,
  } = useWords();
  const t = custody.snapshots;
  const when = (time: string | undefined): string => (time ? moment(time) : none);
  return (
    <>
      <h3>{t.title}</h3>
      <div class="scroll" tabIndex={0} role="region" aria-label={t.title}>
        <table>
          <thead>
            <tr>
              {t.heads.map((head) => (
                <th key={head} scope="col">
                  {head}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row) => (
              <tr key={row.workload}>
                <th scope="row">{plain(row.workload)}</th>
                <td>
                  {(row.overdue || row.expired) && <b class="refused">⚠ {row.expired ? t.expired : custody.overdue} </b>}
                  {when(row.saved)}
                </td>
                <td>{row.failing ? <b class="refused">⚠ {when(row.failed)}</b> : when(row.failed)}</td>
                <td>{when(row.restored)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </>
  );
}
