import type { VNode } from "preact";
import { useEffect } from "preact/hooks";

import { Manual } from "../../parts/command";
import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { Busy, WithLog } from "../../parts/states";
import { WithWho } from "../../parts/with-who";
import { callJson, useCall, type Who } from "../../session/session";
import { type Open, useRoute, useWords } from "../../state";
import { Snapshots } from "../custody/snapshots";
import { polled } from "../findings/store";
import { Cards, fetchModules, isHash, One } from "../modules/modules";
import type { Module } from "../modules/shown";
import { useStanding } from "../orders/standing";
import { TicketFacts, useTickets } from "../tickets/facts";
import { isOver, type Ticket } from "../tickets/ticket";
import { Activity, fetchActivity } from "./activity";
import { ClosedPorts, type PortsState } from "./closed-ports";
import { ClusterStatus } from "./cluster-status";
import { Endpoints } from "./endpoints";
import { Instances, type Runtime } from "./instances";

const REFRESH_MS = 5000;

interface Status extends PortsState {
  workload: string;
  release?: { version: number; released: string };
  /** What a gateway may start. It is an earlier release while the one in force is held. */
  serving?: { version: number };
  held?: "pending" | "failed";
  runs_on: Runtime;
  release_status: boolean;
  rollout: { status: string } | undefined;
  releases: Module[];
}

async function fetchStatus(): Promise<Status[]> {
  const [listed, modules] = await Promise.all([
    callJson<{ workloads: Omit<Status, "releases" | "activity" | "rollout">[]; sees_activity: boolean; sees_rollout: boolean }>("v1/workloads"),
    fetchModules(),
  ]);
  return Promise.all(
    listed.workloads.map(async (one) => ({
      ...one,
      releases: modules.filter(({ module }) => module === one.workload),
      // The server would log a refusal for any other party.
      activity: listed.sees_activity ? await fetchActivity(one.workload) : undefined,
      rollout:
        listed.sees_rollout && one.release_status
          ? await callJson<Status["rollout"]>(`v1/workloads/${encodeURIComponent(one.workload)}/rollout`)
          : undefined,
    })),
  );
}

function Held({ version, held, step = "" }: { version: number; held: "pending" | "failed"; step: string | undefined }): VNode {
  const t = useWords().t.workloads.rehearsal;
  const failed = new Map(Object.entries(t.steps)).get(step);
  return (
    <p class={held === "failed" ? "refused" : ""}>
      {t[held](version)} {failed && t.step(failed)}
    </p>
  );
}

/** An ended ticket stays while its rights do, because those close the ports. */
function Tickets({ tickets }: { tickets: Ticket[] }): VNode | null {
  const { title } = useWords().t.tickets;
  const current = tickets.filter((one) => !isOver(one) || one.rights === "ending");
  if (current.length === 0) return null;
  return (
    <>
      <h3>{title}</h3>
      <ul class="rules">
        {current.map((one) => (
          <li key={one.ticket}>
            <TicketFacts one={one} />
          </li>
        ))}
      </ul>
    </>
  );
}

function List({ log, who }: { log: Open; who: Who }): VNode {
  const {
    t: { workloads: t },
    moment,
  } = useWords();
  const { value, refusal, again } = useCall(fetchStatus);
  const { standing } = useStanding(log);
  const tickets = useTickets(log);
  const snapshots = polled.use().last?.status.snapshots ?? [];
  // The next request follows the last response, so that a slow server still gets to answer.
  useEffect(() => {
    const timer = setTimeout(again, REFRESH_MS);
    return () => clearTimeout(timer);
  }, [value, refusal]);
  return (
    <>
      <h1>{t.title}</h1>
      <p class="lead">{t.lead}</p>
      {refusal && <RefusalPanel refusal={refusal} again={again} />}
      {!refusal && tickets.refusal && <RefusalPanel refusal={tickets.refusal} again={tickets.again} />}
      {!value && !refusal && <Busy text="…" />}
      {value?.length === 0 && <p class="panel">{t.none}</p>}
      {value?.map(({ workload, release, serving, held, ports, instances, releases, activity, rollout, runs_on: runtime }) => (
        <section key={workload} class="workload" aria-label={plain(workload)}>
          <h2>{plain(workload)}</h2>
          <ClosedPorts ports={ports} instances={instances} activity={activity} hasRelease={Boolean(serving ?? release)} />
          {release && !held && <p>{t.review.running(release.version, moment(release.released))}</p>}
          {serving && serving.version !== release?.version && <p>{t.rehearsal.stays(serving.version)}</p>}
          {!serving && !release && <p>{t.unreleased}</p>}
          {release && held && <Held version={release.version} held={held} step={activity?.failed_step} />}
          {runtime === "kubernetes" && <ClusterStatus log={log} workload={workload} rollout={rollout?.status} />}
          {runtime === "runc" && release && !held && rollout && (
            <p class={rollout.status === "failed" ? "refused" : ""}>{new Map(Object.entries(t.releaseStatus.words)).get(rollout.status)}</p>
          )}
          <h3>{t.instances}</h3>
          <Instances
            workload={workload}
            instances={instances}
            runtime={runtime}
            activity={activity}
            mayStop={!who.staff && who.roles.includes("trustee")}
            again={again}
          />
          <Tickets tickets={tickets.value?.filter((one) => one.workload === workload) ?? []} />
          <Snapshots rows={snapshots.filter((row) => row.workload === workload)} />
          <h3>{t.releases}</h3>
          {releases.length > 0 ? (
            <Cards modules={releases} Heading="h4" />
          ) : (
            <p>
              {t.noReleases} <Manual page="move-in/workloads" />
            </p>
          )}
          {releases.length > 0 && <p class="soft small">{t.review.openText}</p>}
          <h3>{t.endpoints}</h3>
          <Endpoints plan={log.adoptions[0]!.plan} only={workload} standing={standing} />
          {activity ? <Activity activity={activity} /> : <p class="soft">{t.activityPrivate}</p>}
        </section>
      ))}
    </>
  );
}

export default function Workloads(): VNode {
  const hash = useRoute().get("hash");
  return (
    <WithWho isFor={({ party }) => party !== ""}>
      {(who) =>
        isHash(hash) ? <One key={hash} hash={hash} who={who} page="workloads" /> : <WithLog>{(log) => <List log={log} who={who} />}</WithLog>
      }
    </WithWho>
  );
}
