import type { VNode } from "preact";

import type { Plan } from "../../agreement/plan";
import { ask } from "../../log/client";
import { plain } from "../../parts/plain";
import { callJson, useCall } from "../../session/session";
import { useWords } from "../../state";
import { type Envelope, payloadText } from "../modules/envelope";
import { ClusterRelease } from "./cluster-release";
import type { Cluster } from "./cluster-statement";
import { type Container, optionsOf, type Setting, settingsOf } from "./container-settings";
import { Assurances, Terms } from "./terms";
import { Volumes } from "./volumes";

/** Reads the bytes that a party signs, not the server's description of them. */
const containersOf = (envelope: Envelope): Container[] =>
  (JSON.parse(payloadText(envelope)) as { predicate: { containers?: Container[] } }).predicate.containers ?? [];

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

/** The containers of the workload's release in force. Nothing if there is none, or if it is the release `hash`. */
async function fetchInForce(name: string, hash: string): Promise<Container[] | undefined> {
  const { workloads } = await callJson<{ workloads: { workload: string; release?: { hash: string; statement: string } }[] }>("v1/workloads");
  const release = workloads.find(({ workload }) => workload === name)?.release;
  if (!release || release.hash === hash) return undefined;
  return containersOf(JSON.parse(await ask("statement", { hash: release.statement })) as Envelope);
}

interface Reviewed {
  name: string;
  hash: string;
  envelope: Envelope;
}

function Containers({ name, hash, envelope }: Reviewed): VNode {
  const {
    t: {
      workloads: { release: t },
    },
    list,
  } = useWords();
  const containers = containersOf(envelope);
  const { value: before, refusal } = useCall(() => fetchInForce(name, hash), [hash]);
  const removed = (before ?? []).filter((one) => !containers.some((other) => other.name === one.name));
  return (
    <>
      <h2>{t.containers}</h2>
      <p class="soft">{t.containersText}</p>
      {refusal && <p class="refused">{t.uncompared}</p>}
      {containers.map((container) => (
        <ContainerCard key={container.name} container={container} before={before} />
      ))}
      {removed.length > 0 && <p class="changed">{t.removed(list(removed.map((one) => plain(one.name))))}</p>}
    </>
  );
}

/** What a party reviews before it signs a workload's release. */
export function Release({ plan, cluster, ...reviewed }: Reviewed & { plan: Plan; cluster: Cluster | undefined }): VNode {
  const {
    workloads: { release: t },
    modules,
  } = useWords().t;
  const workload = plan.workloads.find(({ name }) => name === reviewed.name);
  return (
    <>
      {cluster ? <ClusterRelease cluster={cluster} /> : <Containers {...reviewed} />}
      <Volumes envelope={reviewed.envelope} />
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
