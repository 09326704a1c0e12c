import type { VNode } from "preact";

import { plain } from "../../parts/plain";
import { numbers, Table } from "../../parts/table";
import { callJson } from "../../session/session";
import { useWords } from "../../state";

interface Usage {
  name: string;
  connections: number;
  sent_bytes: number;
  received_bytes: number;
  /** Only a destination has these three. */
  reserved_bytes?: number;
  left_bytes?: number;
  renews?: string;
}

export interface ContainerState {
  name: string;
  state: "running" | "restarting" | "finished" | "waiting" | "starting" | "unhealthy" | "failed";
  restarts: number;
}

/** The response of `GET /v1/workloads/{name}/activity`. */
export interface WorkloadActivity {
  workload: string;
  instances: { instance: number; containers: ContainerState[]; failing_ports?: string[]; closed_ports?: Record<string, string> }[];
  /** Of the release in force, if it has failed its rehearsal. */
  failed_step?: string;
  destinations: Usage[];
  ports: Usage[];
  blocked: { attempt: string; count: number; first: string; last: string }[];
}

export const fetchActivity = (workload: string): Promise<WorkloadActivity> => callJson(`v1/workloads/${encodeURIComponent(workload)}/activity`);

function Totals({ activity }: { activity: WorkloadActivity }): VNode {
  const {
    t: { workloads: t, colon, flow },
    number,
    binaryBytes,
    moment,
  } = useWords();
  const { columns } = t;
  return (
    <Table
      name={t.totals + colon + plain(activity.workload)}
      class="stacked"
      heads={[columns.endpoint, ...numbers(columns.connections, columns.sent, columns.reserved, columns.received), columns.limit]}
    >
      {[...activity.destinations, ...activity.ports].map((usage) => (
        <tr key={usage.name}>
          <th scope="row">{plain(usage.name)}</th>
          <td data-label={columns.connections} class="n">
            {number(usage.connections)}
          </td>
          <td data-label={columns.sent} class="n">
            {binaryBytes(usage.sent_bytes)}
          </td>
          <td data-label={columns.reserved} class="n">
            {usage.reserved_bytes === undefined ? "–" : binaryBytes(usage.reserved_bytes, Math.ceil)}
          </td>
          <td data-label={columns.received} class="n">
            {binaryBytes(usage.received_bytes)}
          </td>
          <td data-label={columns.limit} class={usage.left_bytes === 0 ? "refused" : "whole"}>
            {usage.renews ? flow.left(binaryBytes(usage.left_bytes ?? 0, Math.floor), moment(usage.renews)) : "–"}
          </td>
        </tr>
      ))}
    </Table>
  );
}

function Blocked({ activity }: { activity: WorkloadActivity }): VNode {
  const {
    t: { workloads: t, colon, report },
    number,
    moment,
  } = useWords();
  const meanings = new Map(Object.entries(t.attempts));
  return (
    <Table
      name={t.blocked + colon + plain(activity.workload)}
      class="stacked endpoints"
      heads={[t.columns.attempt, [report.number, true], report.first, report.last]}
    >
      {activity.blocked
        .toSorted((a, b) => b.last.localeCompare(a.last))
        .map(({ attempt, count, first, last }) => (
          <tr key={attempt}>
            <th scope="row">
              {meanings.get(attempt.split(" ")[0]!) ?? t.otherAttempt}
              <small>
                <code>{plain(attempt)}</code>
              </small>
            </th>
            <td data-label={report.number} class="n">
              {number(count)}
            </td>
            <td data-label={report.first}>{moment(first)}</td>
            <td data-label={report.last}>{moment(last)}</td>
          </tr>
        ))}
    </Table>
  );
}

/** A workload's byte counts and blocked attempts. Only auditors and the trustee get them. */
export function Activity({ activity }: { activity: WorkloadActivity }): VNode {
  const t = useWords().t.workloads;
  return (
    <>
      <h3>{t.blocked}</h3>
      <p class="soft">{activity.blocked.length > 0 ? t.blockedText : t.noneBlocked}</p>
      {activity.blocked.length > 0 && <Blocked activity={activity} />}
      {activity.destinations.length + activity.ports.length > 0 && (
        <>
          <h3>{t.totals}</h3>
          <p class="soft">{t.totalsText}</p>
          <Totals activity={activity} />
        </>
      )}
    </>
  );
}
