const HOURS: Record<string, number> = { h: 1, d: 24, w: 7 * 24, y: 365 * 24 };

/** The hours of a span such as "180d"; 0 for any other text. */
export function hoursOf(span: string): number {
  const [, count = 0, unit = ""] = /^(\d+)([hdwy])$/.exec(span) ?? [];
  return Number(count) * (HOURS[unit] ?? 0);
}
