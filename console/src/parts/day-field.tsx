import type { VNode } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

/** While 2027 is typed, the browser reports the years 2, 20 and 202. The field keeps those to itself, and is not written to meanwhile. */
export function DayField({ value, change }: { value: string; change: (day: string) => void }): VNode {
  const field = useRef<HTMLInputElement>(null);
  const reported = useRef<string>(undefined);
  const show = (): void => {
    reported.current = value;
    if (field.current) field.current.value = value;
  };
  useLayoutEffect(() => void (value !== reported.current && show()), [value]);
  const take = ({ value: day, validity }: HTMLInputElement): void => {
    if (validity.rangeUnderflow || validity.rangeOverflow) return;
    reported.current = day;
    change(day);
  };
  return <input ref={field} type="date" min="1970-01-01" max="2999-12-31" onInput={(event) => take(event.currentTarget)} onBlur={show} />;
}
