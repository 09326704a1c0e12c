import type { VNode } from "preact";
import { useEffect } from "preact/hooks";

import { plain } from "../../parts/plain";
import { callJson, useCall } from "../../session/session";
import { useWords } from "../../state";

const REFRESH_MS = 3000;

type Presence = "present" | "missing" | "unknown";
interface Listed {
  workload: string;
  instances: { machine: string; prepared?: Record<string, { images: Presence | "importing"; secrets: Presence }> }[];
}

const fetchListed = (): Promise<{ workloads: Listed[] }> => callJson("v1/workloads");
const classOf = (word: string): string => (word === "present" ? "good" : word === "missing" ? "refused" : "soft");

/** Whether each running machine has the images and secrets of the proposal `hash`. */
export function Preparation({ name, hash }: { name: string; hash: string }): VNode | null {
  const t = useWords().t.workloads.preparation;
  const { value, refusal, again } = useCall(fetchListed);
  useEffect(() => {
    const timer = setTimeout(again, REFRESH_MS);
    return () => clearTimeout(timer);
  }, [value, refusal]);
  const machines = value?.workloads.find(({ workload }) => workload === name)?.instances.filter(({ prepared }) => prepared) ?? [];
  if (machines.length === 0) return null;
  return (
    <>
      <h2>{t.title}</h2>
      <p class="soft">{t.text}</p>
      <dl class="facts">
        {machines.map(({ machine, prepared }) => {
          const { images = "unknown", secrets = "unknown" } = prepared?.[hash] ?? {};
          return (
            <div key={machine}>
              <dt>{plain(machine)}</dt>
              <dd>
                <span class={classOf(images)}>{t.images[images]}</span> · <span class={classOf(secrets)}>{t.secrets[secrets]}</span>
              </dd>
            </div>
          );
        })}
      </dl>
    </>
  );
}
