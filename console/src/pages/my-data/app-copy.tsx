import type { VNode } from "preact";

import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import { Fold } from "./fold";
import type { HeldWorkload } from "./held";

/** What the app keeps outside the vault. */
export function AppCopy({ workloads, isMirrored }: { workloads: HeldWorkload[]; isMirrored: boolean }): VNode | null {
  const { t: all, duration } = useWords();
  const t = all.workloads.mine;
  if (workloads.length === 0 && !isMirrored) return null;
  return (
    <Fold title={all.mySummary.appDatabase}>
      {isMirrored && <p>{t.mirror}</p>}
      {workloads.length > 0 && (
        <p>
          {t.database} {workloads.every(({ destinations }) => destinations.length === 0) && t.none} {t.devices}
        </p>
      )}
      {workloads.map(
        ({ name, "snapshots-kept-seconds": kept, "last-snapshot-kept": keepsLast }) =>
          kept && (
            <p key={name}>
              {all.custody.snapshots.mine(plain(name), duration(kept))} {keepsLast && all.custody.snapshots.last}
            </p>
          ),
      )}
    </Fold>
  );
}
