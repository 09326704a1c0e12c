const HOURS: Record<string, number> = { h: 1, d: 24, w: 7 * 24, y: 365 * 24 };

/** The hours of a span such as "180d"; 0 for any other text. */
export function hoursOf(span: string): number {
  const [, count = 0, unit = ""] = /^(\d+)([hdwy])$/.exec(span) ?? [];
  return Number(count) * (HOURS[unit] ?? 0);
}

/** The seconds of a link's lifetime, such as "15m" or "2h". */
export const linkSecondsOf = (span: string): number => (/^\d+m$/.test(span) ? parseInt(span, 10) * 60 : hoursOf(span) * 3600);
