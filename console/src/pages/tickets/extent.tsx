import type { VNode } from "preact";

import { useWords } from "../../state";

export interface Extent {
  minutes: number;
  /** As it was typed. */
  subjects: string;
}
export interface Most {
  minutes: number;
  subjects: number;
}
const MINUTES = [15, 30, 60, 2 * 60, 4 * 60, 8 * 60, 24 * 60, 72 * 60, 168 * 60];

export const isWithin = ({ subjects }: Extent, most: Most): boolean => most.subjects === 0 || (/^\s*[1-9]\d*\s*$/.test(subjects) && Number(subjects) <= most.subjects);

/** For how many people, and for how long. A ticket for a workload's output has no number of people. */
export function ExtentFields({ extent, most, change }: { extent: Extent; most: Most; change: (next: Extent) => void }): VNode {
  const { t: { tickets: t, orders }, duration, number } = useWords();
  const isRight = isWithin(extent, most);
  return (
    <div class="pair">
      {most.subjects > 0 && <label class="field">{t.howMany}
        <input type="text" inputMode="numeric" autocomplete="off" value={extent.subjects} aria-invalid={!isRight} onInput={(event) => change({ ...extent, subjects: event.currentTarget.value })} />
        <small class={isRight ? "" : "refused"}>{t.upTo(number(most.subjects))}</small>
      </label>}
      <label class="field">{orders.long}
        <select value={extent.minutes} onChange={(event) => change({ ...extent, minutes: Number(event.currentTarget.value) })}>
          {[...MINUTES.filter((one) => one < most.minutes), most.minutes].map((one) => <option key={one} value={one}>{duration(one * 60)}</option>)}
        </select>
        <small>{t.fromApproval}</small>
      </label>
    </div>
  );
}
