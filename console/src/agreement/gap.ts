/** Entries that no copy of the log has (src/agreement/gap.h). */
export interface Gap {
  /** How many entries survive. The declaration is the next one. */
  from: number;
  /** The most entries that the lost history can have had. */
  to: number;
  /** Of the surviving entries, in base64. */
  root: string;
}

export function gapOfOrder(order = ""): Gap | undefined {
  const [, from, to, root] = /^declare gap (\d+) to (\d+) after (\S+)$/.exec(order) ?? [];
  return root ? { from: Number(from), to: Number(to), root } : undefined;
}
