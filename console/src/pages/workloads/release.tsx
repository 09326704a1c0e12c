import type { VNode } from "preact";

import type { Plan } from "../../agreement/plan";
import { ask } from "../../log/client";
import { plain } from "../../parts/plain";
import { callJson, useCall } from "../../session/session";
import { useWords } from "../../state";
import type { Envelope } from "../modules/envelope";
import { Changes } from "./changes";
import { ClusterRelease } from "./cluster-release";
import type { Cluster } from "./cluster-statement";
import { compareStatements } from "./compare-statements";
import { type Container, optionsOf, type Setting, settingsOf } from "./container-settings";
import { readPredicate, type ShownPredicate } from "./predicate";
import { Assurances, Terms } from "./terms";
import { Volumes } from "./volumes";

/** These come from the image if the statement leaves them empty. */
const FROM_IMAGE: Setting[] = ["command", "environment", "user", "workdir"];

/** `before`: the containers of the release in force, if that is another one. */
function ContainerCard({ container, before }: { container: Container; before: Container[] | undefined }): VNode {
  const {
    workloads: { release: t },
    none,
  } = useWords().t;
  const earlier = before?.find(({ name }) => name === container.name);
  const show = (setting: Setting, lines: string[]): VNode =>
    lines.length > 0 ? (
      <>
        {lines.map((line, i) => (
          <div key={i}>
            <code>{plain(line)}</code>
          </div>
        ))}
      </>
    ) : (
      <span class="soft">{FROM_IMAGE.includes(setting) ? t.fromImage : none}</span>
    );
  return (
    <section class="panel container">
      <h3>
        {plain(container.name)} {before && !earlier && <span class="changed">{t.added}</span>}
      </h3>
      <dl class="facts">
        {(Object.entries(settingsOf(container)) as [Setting, string[]][]).map(([setting, lines]) => {
          const was = earlier && settingsOf(earlier)[setting];
          const isChanged = was && JSON.stringify(was) !== JSON.stringify(lines);
          if (lines.length === 0 && !isChanged && setting in optionsOf(container)) return null;
          return (
            <div key={setting}>
              <dt>{t.settings[setting]}</dt>
              <dd>
                {show(setting, lines)}
                {isChanged && (
                  <div class="was">
                    <span class="changed">{t.changed}</span> {show(setting, was)}
                  </div>
                )}
              </dd>
            </div>
          );
        })}
      </dl>
    </section>
  );
}

/** The workload's release in force. Nothing if there is none. */
async function fetchInForce(name: string, settings: string | undefined): Promise<{ version: number; predicate: ShownPredicate } | undefined> {
  const { workloads } = await callJson<{ workloads: { workload: string; release?: { version: number; statement: string } }[] }>("v1/workloads");
  const release = workloads.find(({ workload }) => workload === name)?.release;
  if (!release) return undefined;
  const envelope = JSON.parse(await ask("statement", { hash: release.statement })) as Envelope;
  return { version: release.version, predicate: readPredicate(envelope, settings) };
}

interface Reviewed {
  name: string;
  envelope: Envelope;
  settingsInForce: string | undefined;
  /** True if it waits for signatures. */
  isSubmitted: boolean;
  plan: Plan;
  cluster: Cluster | undefined;
}

/** What a party reviews before it signs a workload's release. The changes come first. */
export function Release({ name, envelope, settingsInForce, isSubmitted, plan, cluster }: Reviewed): VNode {
  const {
    workloads: { release: t, cluster: ofCluster },
    modules,
  } = useWords().t;
  const workload = plan.workloads.find((one) => one.name === name);
  const predicate = readPredicate(envelope);
  const { value, refusal } = useCall(async () => (isSubmitted ? fetchInForce(name, settingsInForce) : undefined), [name, envelope.payload]);
  // An outline lacks the settings, so a comparison with it would be wrong.
  const inForce = predicate.isOutline || value?.predicate.isOutline ? undefined : value;
  // Only the server can compare a cluster's manifests.
  const since = cluster ? cluster.isIntact && cluster.compared_with : inForce?.version;
  const changes = [...(cluster?.changes ?? []), ...(inForce && inForce.version === since ? compareStatements(inForce.predicate, predicate) : [])];
  return (
    <>
      {(refusal || (value && !inForce)) && <p class="refused">{t.uncompared}</p>}
      {since && <Changes changes={changes} since={since} source={cluster ? ofCluster.changesText : t.changesText} />}
      {cluster ? (
        <ClusterRelease cluster={cluster} />
      ) : (
        <>
          <h2>{t.containers}</h2>
          <p class="soft">{predicate.isOutline ? t.outlineText : t.containersText}</p>
          {predicate.containers?.map((container) =>
            predicate.isOutline ? (
              <p key={container.name}>
                <b>{plain(container.name)}</b> <code>{plain(container.image)}</code>
              </p>
            ) : (
              <ContainerCard key={container.name} container={container} before={inForce?.predicate.containers} />
            ),
          )}
        </>
      )}
      <Volumes envelope={envelope} />
      <h2>{modules.does}</h2>
      <p class="soft">{workload ? t.termsText : t.undeclared}</p>
      {workload && (
        <>
          <Terms plan={plan} workload={workload} />
          <Assurances workloads={[workload]} />
        </>
      )}
    </>
  );
}
