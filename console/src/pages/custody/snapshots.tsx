import type { VNode } from "preact";

import { plain } from "../../parts/plain";
import { Table } from "../../parts/table";
import { useWords } from "../../state";

interface SnapshotTest {
  at: string;
  result: string;
  untested: ("vault" | "destinations" | "mirror" | "ports")[];
}

interface Proof {
  at: string;
  saved?: string;
  expired: boolean;
  lost?: boolean;
}

/** An item of `snapshots` in the status. */
export interface LastSnapshots {
  workload: string;
  saved?: string;
  failed?: string;
  restored?: string;
  test?: SnapshotTest;
  proven?: Proof;
  gaps?: string[];
  lost?: boolean;
  untestable?: boolean;
  /** It is present only under the term `test-every`. */
  "test-overdue"?: boolean;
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

function Proven({ row: { proven, test, untestable, "test-overdue": isOverdue } }: { row: LastSnapshots }): VNode {
  const { t: all, duration, moment } = useWords();
  const t = all.custody.snapshots;
  if (!proven) return <>{untestable ? t.untestable : !test ? t.neverTested : isOverdue === undefined ? t.notLogged : t.unproven}</>;
  const minutes = Math.floor((Date.now() - Date.parse(proven.saved ?? proven.at)) / 60_000);
  return (
    <>
      {proven.expired || proven.lost ? <b class="refused">⚠ {proven.expired ? t.expired : t.lost} </b> : <span class="good">✓ </span>}
      {!proven.saved ? t.before(moment(proven.at)) : minutes < 1 ? all.custody.fresh : all.custody.age(duration(minutes * 60))}
    </>
  );
}

function Gaps({ gaps }: { gaps: string[] }): VNode {
  const t = useWords().t.custody.snapshots.gaps;
  return (
    <>
      {gaps.map((gap) => {
        const [kind = "", volume = ""] = gap.split("/");
        const text = Object.hasOwn(t, kind) ? t[kind as keyof typeof t](plain(volume)) : plain(gap);
        return <div key={gap}>{kind === "unlisted" ? <b class="refused">⚠ {text}</b> : <span class="soft">{text}</span>}</div>;
      })}
    </>
  );
}

export function Snapshots({ rows }: { rows: LastSnapshots[] }): VNode | null {
  const {
    t: { custody, none },
    moment,
  } = useWords();
  const t = custody.snapshots;
  const when = (time: string | undefined): string => (time ? moment(time) : none);
  if (rows.length === 0) return null;
  return (
    <>
      <h3>{t.title}</h3>
      <Table name={[t.title, ...rows.map((row) => plain(row.workload))].join(" ")} class="stacked" heads={t.heads}>
        {rows.map((row) => (
          <tr key={row.workload}>
            <th scope="row">{plain(row.workload)}</th>
            <td data-label={t.heads[1]}>
              {(row.overdue || row.expired || row.lost) && <b class="refused">⚠ {row.expired ? t.expired : row.lost ? t.lost : custody.overdue} </b>}
              {when(row.saved)}
              <Gaps gaps={row.gaps ?? []} />
            </td>
            <td data-label={t.heads[2]}>
              <Proven row={row} />
            </td>
            <td data-label={t.heads[3]}>{row.failing ? <b class="refused">⚠ {when(row.failed)}</b> : when(row.failed)}</td>
            <td data-label={t.heads[4]}>{when(row.restored)}</td>
            <td data-label={t.heads[5]}>
              {row["test-overdue"] && <b class="refused">⚠ {custody.overdue} </b>}
              {row.test ? <TestResult {...row.test} /> : none}
            </td>
          </tr>
        ))}
      </Table>
    </>
  );
}
