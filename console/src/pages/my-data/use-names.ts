import { useMemo } from "preact/hooks";

import { useLog, useWords } from "../../state";
import { type Names, namesOf } from "./names";

export function useNames(): Names {
  const words = useWords();
  const log = useLog();
  const adoptions = log.phase === "open" ? log.adoptions : undefined;
  return useMemo(() => namesOf(adoptions?.flatMap(({ plan }) => plan.collections) ?? [], words), [adoptions, words]);
}
