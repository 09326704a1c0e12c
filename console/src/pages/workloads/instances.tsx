import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { closeDialog, Dialog } from "../../parts/dialog";
import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import type { Refusal } from "../../session/api";
import { callJson, refusalOf } from "../../session/session";
import { linkTo, useWords } from "../../state";

export interface Instance {
  /** The index of the entry that started it. */
  instance: number;
  machine: string;
  version: number;
  started: string;
  state: "running" | "no contact" | "stopped";
}

function Stop({ workload, instance, close, done }: { workload: string; instance: Instance; close: () => void; done: () => void }): VNode {
  const {
    t: {
      workloads: { stop: t },
      orders,
      evidence,
    },
    number,
  } = useWords();
  const [state, setState] = useState<{ isBusy?: boolean; receipt?: number; refusal?: Refusal }>({});
  const stop = (): void => {
    setState({ isBusy: true });
    callJson<{ receipt: number }>(`v1/workloads/${encodeURIComponent(workload)}/instances/${instance.instance}`, { method: "DELETE" }).then(
      ({ receipt }) => {
        setState({ receipt });
        done();
      },
      (error: unknown) => setState({ refusal: refusalOf(error) }),
    );
  };
  const { isBusy = false, receipt, refusal } = state;
  return (
    <Dialog title={receipt === undefined ? t.sure(plain(workload), plain(instance.machine)) : t.done} close={close} isBusy={isBusy}>
      <p>{receipt === undefined ? t.text : <a href={linkTo("evidence", { entry: receipt })}>{evidence.number(number(receipt))}</a>}</p>
      <p class="buttons">
        {receipt === undefined && (
          <button type="button" class="danger" disabled={isBusy} onClick={stop}>
            {t.now}
          </button>
        )}
        <button type="button" disabled={isBusy} onClick={closeDialog}>
          {receipt === undefined ? t.cancel : orders.close}
        </button>
      </p>
      {refusal && <RefusalPanel refusal={refusal} />}
    </Dialog>
  );
}

/** The last instance of a workload on each machine. */
export function Instances({
  workload,
  instances,
  mayStop,
  again,
}: {
  workload: string;
  instances: Instance[];
  mayStop: boolean;
  again: () => void;
}): VNode {
  const {
    t: { workloads: t, evidence, version },
    moment,
    number,
  } = useWords();
  const [stopping, setStopping] = useState<Instance>();
  if (instances.length === 0) return <p>{t.noInstances}</p>;
  return (
    <>
      <ul class="rules instances">
        {instances.map((one) => (
          <li key={one.instance}>
            <div>
              <b>{plain(one.machine)}</b> ·{" "}
              <span class={{ running: "good", "no contact": "refused", stopped: "soft" }[one.state]}>{t.states[one.state]}</span>
              <small>
                {t.started(version(one.version), moment(one.started))} ·{" "}
                <a href={linkTo("evidence", { entry: one.instance })}>{evidence.number(number(one.instance))}</a>
              </small>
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
      {stopping && <Stop workload={workload} instance={stopping} close={() => setStopping(undefined)} done={again} />}
    </>
  );
}
