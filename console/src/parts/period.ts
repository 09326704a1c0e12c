import type { Unit } from "../text";

/** When the hour, day, week (from Monday) or year begins that `time` is in, by the reader's own clock; `steps` on from there. */
export function startOf(unit: Unit, time: number, steps = 0): number {
  const date = new Date(time);
  const [year, month, day] = [date.getFullYear(), date.getMonth(), date.getDate()];
  switch (unit) {
    case "hour":
      return new Date(year, month, day, date.getHours() + steps).getTime();
    case "day":
      return new Date(year, month, day + steps).getTime();
    case "week":
      return new Date(year, month, day - ((date.getDay() + 6) % 7) + 7 * steps).getTime();
    case "year":
      return new Date(year + steps, 0).getTime();
  }
}

/** The Monday and the Sunday of the last full week before `time`, in UTC. */
export function lastWeek(time: number): [string, string] {
  const sinceMonday = (new Date(time).getUTCDay() + 6) % 7;
  const day = (back: number): string => new Date(time - (sinceMonday + back) * 86_400_000).toISOString().slice(0, 10);
  return [day(7), day(1)];
}
