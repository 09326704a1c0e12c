// Reports, when the process exits, the writes whose failure no caller has seen.

/** The sums of all writers, by problem. It holds no writer, so those that an app drops are freed. */
const totals = new Map<string, number>();

function report(): void {
  const problems = [...totals].map(([problem, count]) => `${count} ${problem}`);
  console.error(`holdfast: writes were not flushed: ${problems.join(", ")}. Await the writer's flush() to get the error.`);
  if (!Number(process.exitCode)) process.exitCode = 1;
}

function addToTotals(problem: string, count: number): void {
  if (totals.size === 0) process.on("exit", report);
  const total = (totals.get(problem) ?? 0) + count;
  if (total === 0) totals.delete(problem);
  else totals.set(problem, total);
  if (totals.size === 0) process.off("exit", report);
}

/** Counts writes by problem, such as "rejected (vault.record.unknown)". A problem must not name a subject. */
export class UnreportedWrites {
  readonly #counts = new Map<string, number>();

  add(problem: string, count: number): void {
    this.#counts.set(problem, (this.#counts.get(problem) ?? 0) + count);
    addToTotals(problem, count);
  }

  clear(): void {
    for (const [problem, count] of this.#counts) addToTotals(problem, -count);
    this.#counts.clear();
  }
}
