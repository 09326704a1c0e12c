import type { VNode } from "preact";

import { ConfirmButton } from "../../parts/confirm";
import { useWords } from "../../state";
import type { Texts } from "../../text/en";

export interface Withdrawn {
  receipt: number;
  text: string;
}

interface Props {
  shown: { state: string; in_force?: { version: number } };
  /** The module or workload, and its version. */
  name: string;
  isCluster: boolean;
  t: Texts["modules"];
  send: (query: string, doneText: string) => Promise<void>;
}

/** Rejects a proposal, or withdraws a release. The server refuses a rejection if the proposal was released meanwhile. */
export function Withdrawal({ shown, name, isCluster, t, send }: Props): VNode | null {
  const { workloads, colon } = useWords().t;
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
  const consequence = (
    <>
      {other && <p class="bad">{t.sameContent(other)}</p>}
      <p>{words.text}</p>
    </>
  );
  return (
    <section class="panel apart">
      <h2>{words.title}</h2>
      {consequence}
      <ConfirmButton
        label={words.title}
        title={words.title + (other ? "" : colon + name)}
        action={words.sure}
        act={() => send(rejects ? "?keep=in-force" : "", words.done)}
      >
        {consequence}
      </ConfirmButton>
    </section>
  );
}
