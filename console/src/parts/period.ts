import type { Unit } from "../text";

export const isoDay = (time: number): string => new Date(time).toISOString().slice(0, 10);

/** When the hour, day, week (from Monday), month or year begins that `time` is in, in UTC as in the program; `steps` on from there. */
export function startOf(unit: Unit | "month", time: number, steps = 0): number {
  const date = new Date(time);
  const [year, month, day] = [date.getUTCFullYear(), date.getUTCMonth(), date.getUTCDate()];
  switch (unit) {
    case "hour":
      return Date.UTC(year, month, day, date.getUTCHours() + steps);
    case "day":
      return Date.UTC(year, month, day + steps);
    case "week":
      return Date.UTC(year, month, day - ((date.getUTCDay() + 6) % 7) + 7 * steps);
    case "month":
      return Date.UTC(year, month + steps);
    case "year":
      return Date.UTC(year + steps, 0);
  }
}
