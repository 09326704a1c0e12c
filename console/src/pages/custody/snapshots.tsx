import type { VNode } from "preact";

import { plain } from "../../parts/plain";
import { useWords } from "../../state";

interface SnapshotTest {
  at: string;
  result: string;
  untested: ("vault" | "destinations" | "mirror" | "ports")[];
}

/** An item of `snapshots` in the status. */
export interface LastSnapshots {
  workload: string;
  saved?: string;
  failed?: string;
  restored?: string;
  test?: SnapshotTest;
  failing: boolean;
  overdue: boolean;
  expired: boolean;
}

function TestResult({ at, result, untested }: SnapshotTest): VNode {
  const { t: all, moment, list } = useWords();
  const t = all.custody.snapshots;
  return (
    <>
      {result === "passed" ? t.passed : <b class="refused">⚠ {t.failed}</b>} {moment(at)}
      {untested.length > 0 && <div>{t.untested(list(untested.map((part) => t.parts[part])))}</div>}
    </>
  );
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
                <td>{row.test ? <TestResult {...row.test} /> : none}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </>
  );
}
