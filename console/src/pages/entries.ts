import { useEffect, useMemo, useRef, useState } from "preact/hooks";

import type { Filter, Trouble } from "../log/api";
import { ask } from "../log/client";
import type { Tally } from "../log/tally";
import { tellForged, troubleOf } from "../state";

/** So many are asked for at once, aligned, and no faster than this while the list moves. */
const PIECE = 128;
const PAUSE_MS = 40;
const KEPT = 200;

/** Entries by their index, fetched as they come into sight: undefined until then, null for one that was changed. */
export function useEntries(size: number): { get: (index: number) => string | null | undefined; need: (indexes: number[]) => void } {
  // The last piece grows with the log. Each size has its own map, so that a late response cannot store a piece that is too short.
  const pieces = useMemo(() => new Map<number, (string | null)[] | "asked">(), [size]);
  const timer = useRef(0);
  const [, redraw] = useState(0);
  useEffect(() => () => clearTimeout(timer.current), []);
  const get = (index: number): string | null | undefined => {
    const piece = pieces.get(Math.floor(index / PIECE));
    return piece === "asked" ? undefined : piece?.[index % PIECE];
  };
  const need = (indexes: number[]): void => {
    clearTimeout(timer.current);
    timer.current = setTimeout(() => {
      for (const number of new Set(indexes.map((index) => Math.floor(index / PIECE)))) {
        if (pieces.has(number)) continue;
        pieces.set(number, "asked");
        const [oldest] = pieces.keys();
        if (pieces.size > KEPT && oldest !== undefined) pieces.delete(oldest);
        const from = number * PIECE;
        ask("entries", { from, to: Math.min(from + PIECE, size) }).then(
          (entries) => {
            pieces.set(number, entries);
            const forged = entries.indexOf(null);
            if (forged >= 0) tellForged(from + forged);
          },
          () => void pieces.delete(number),
        ).finally(() => redraw((count) => count + 1));
      }
    }, PAUSE_MS) as unknown as number;
  };
  return { get, need };
}

/** The entries that are shown, newest first: all of [from, to), or those that were found in it. */
export interface Shown {
  count: number;
  indexAt: (place: number) => number;
  /** -1 for one that is not shown. */
  placeOf: (index: number) => number;
  /** What the entries that were found stand for. */
  tally?: Tally;
  /** How far back it was searched, while it is. */
  searchedTo?: string;
  /** Why the search broke off: more may fit than was found. */
  trouble?: Trouble;
}

export function useShown(filter: Filter, from: number, to: number): Shown {
  const isFiltered = Boolean(filter.kind || filter.party || filter.flow);
  const [search, setSearch] = useState<{ found: number[]; tally?: Tally; at: string; done: boolean; trouble?: Trouble }>({ found: [], at: "", done: false });
  useEffect(() => {
    if (!isFiltered) return;
    const stop = new AbortController();
    const found: number[] = [], tally = { releases: 0, refused: 0 };
    let drawn = 0;
    setSearch({ found, at: "", done: false });
    const progress = ({ found: more, at, releases, refused }: Tally & { found: number[]; at: string }): void => {
      tally.releases += releases;
      tally.refused += refused;
      for (const index of more) found.push(index);
      if (performance.now() - drawn < 100) return; // a drawing for each bundle would be slower than the search
      drawn = performance.now();
      setSearch({ found, at, done: false });
    };
    ask("search", { filter, from, to }, progress, stop.signal).then(
      () => setSearch({ found, tally, at: "", done: true }),
      (error: unknown) => stop.signal.aborted || setSearch({ found, at: "", done: true, trouble: troubleOf(error) }),
    );
    return () => stop.abort();
  }, [filter.kind, filter.party, filter.flow, from, to]);
  if (!isFiltered) {
    const count = Math.max(to - from, 0);
    return { count, indexAt: (place) => to - 1 - place, placeOf: (index) => (index >= from && index < to ? to - 1 - index : -1) };
  }
  return {
    count: search.found.length, indexAt: (place) => search.found[place] ?? 0, placeOf: (index) => search.found.indexOf(index),
    ...(search.tally && { tally: search.tally }), ...(!search.done && { searchedTo: search.at }), ...(search.trouble && { trouble: search.trouble }),
  };
}
