import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { Confirm } from "../../parts/confirm";
import { plain } from "../../parts/plain";
import { Told } from "../../parts/told";
import { callJson } from "../../session/session";
import { linkTo, useWords } from "../../state";
import type { ContainerState, WorkloadActivity } from "./activity";

export type Runtime = "runc" | "kubernetes";

export interface Instance {
  /** The index of the entry that started it. */
  instance: number;
  machine: string;
  version: number;
  started: string;
  state: "running" | "no contact" | "stopped";
}

const STATE_CLASSES = {
  running: "good",
  starting: "soft",
  connected: "soft",
  degraded: "refused",
  finished: "soft",
  "no contact": "refused",
  stopped: "soft",
};

/** Without the states of its containers, a party knows only that an instance's gateway calls the server. */
function stateOf({ state }: Instance, containers: ContainerState[], failingPorts: string[]): keyof typeof STATE_CLASSES {
  if (state !== "running") return state;
  if (failingPorts.length > 0) return "degraded";
  if (containers.length === 0) return "connected";
  if (containers.some((one) => ["restarting", "unhealthy", "failed"].includes(one.state))) return "degraded";
  if (containers.some((one) => one.state === "waiting" || one.state === "starting")) return "starting";
  return containers.some((one) => one.state === "running") ? "running" : "finished";
}

/** The last instance of a workload on each machine. */
export function Instances({
  workload,
  runtime,
  instances,
  activity,
  mayStop,
  again,
}: {
  workload: string;
  runtime: Runtime;
  instances: Instance[];
  activity: WorkloadActivity | undefined;
  mayStop: boolean;
  again: () => void;
}): VNode {
  const {
    t: { workloads: t, evidence, version },
    moment,
    number,
  } = useWords();
  const [stopping, setStopping] = useState<Instance>();
  const [receipt, setReceipt] = useState<number>();
  const stop = async ({ instance }: Instance): Promise<void> => {
    const path = `v1/workloads/${encodeURIComponent(workload)}/instances/${instance}`;
    setReceipt((await callJson<{ receipt: number }>(path, { method: "DELETE" })).receipt);
    again();
  };
  const containersOf = ({ instance }: Instance): ContainerState[] => activity?.instances.find((one) => one.instance === instance)?.containers ?? [];
  const failingOf = ({ instance }: Instance): string[] => activity?.instances.find((one) => one.instance === instance)?.failing_ports ?? [];
  const shownState = (one: Instance): keyof typeof STATE_CLASSES => stateOf(one, containersOf(one), failingOf(one));
  if (instances.length === 0) return <p>{t.noInstances}</p>;
  return (
    <>
      <ul class="rules instances">
        {instances.map((one) => (
          <li key={one.instance}>
            <div>
              <b>{plain(one.machine)}</b> · <span class={STATE_CLASSES[shownState(one)]}>{t.states[shownState(one)]}</span>
              <small>
                {t.started(version(one.version), moment(one.started))} ·{" "}
                <a href={linkTo("evidence", { entry: one.instance })}>{evidence.number(number(one.instance))}</a>
              </small>
              {containersOf(one).map(({ name, state, restarts }) => (
                <small key={name}>{t.container(plain(name), t.containerStates[state], number(restarts))}</small>
              ))}
              {failingOf(one).map((port) => (
                <small key={port}>{t.rehearsal.failingPort(plain(port))}</small>
              ))}
              {one.state === "no contact" && <small>{t.noContactText}</small>}
            </div>
            {mayStop && one.state !== "stopped" && (
              <button type="button" onClick={() => setStopping(one)}>
                {t.stop.open} …<span class="hidden"> {plain(one.machine)}</span>
              </button>
            )}
          </li>
        ))}
      </ul>
      {receipt !== undefined && (
        <Told key={receipt}>
          ✓ {t.stop.done} · <a href={linkTo("evidence", { entry: receipt })}>{evidence.number(number(receipt))}</a>
        </Told>
      )}
      {stopping && (
        <Confirm
          title={t.stop.sure(plain(workload), plain(stopping.machine))}
          action={t.stop.now}
          act={() => stop(stopping)}
          close={() => setStopping(undefined)}
        >
          <p>{t.stop.text[runtime]}</p>
        </Confirm>
      )}
    </>
  );
}
