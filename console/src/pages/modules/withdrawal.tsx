import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { useWords } from "../../state";
import type { Texts } from "../../text/en";

export interface Withdrawn {
  receipt: number;
  text: string;
}

interface Props {
  shown: { state: string; in_force?: { version: number } };
  isCluster: boolean;
  t: Texts["modules"];
  send: (query: string, doneText: string) => void;
}

/** Rejects a proposal, or withdraws a release. The server refuses a rejection if the proposal was released meanwhile. */
export function Withdrawal({ shown, isCluster, t, send }: Props): VNode | null {
  const { workloads } = useWords().t;
  const [isSure, setSure] = useState(false);
  // Pods of a cluster's superseded release can still be running.
  if (shown.state === "superseded" && !isCluster && !shown.in_force) return null;
  const rejects = shown.state === "submitted" && !shown.in_force;
  const other = shown.state === "in force" ? undefined : shown.in_force?.version;
  const words = rejects
    ? t.reject
    : {
        title: other ? t.withdrawActive(other) : t.withdraw,
        text: isCluster ? workloads.cluster.withdrawText : t.withdrawText,
        sure: t.withdrawSure,
        done: t.withdrawn,
      };
  return (
    <section class="panel apart">
      <h2>{words.title}</h2>
      {other && <p class="bad">{t.sameContent(other)}</p>}
      <p>{words.text}</p>
      <button type="button" class="danger" onClick={() => (isSure ? send(rejects ? "?keep=in-force" : "", words.done) : setSure(true))}>
        {isSure ? words.sure : `${words.title} …`}
      </button>
    </section>
  );
}
