import { useMemo } from "preact/hooks";

import { plain } from "../../parts/plain";
import { useLog, useWords } from "../../state";
import { type Names, namesOf } from "./names";

export function useNames(): Names {
  const words = useWords();
  const log = useLog();
  const adoptions = log.phase === "open" ? log.adoptions : undefined;
  return useMemo(() => namesOf(adoptions?.flatMap(({ plan }) => plan.collections) ?? [], words), [adoptions, words]);
}

/** A party's legal name, or else its short one. With `at`, it is the name of that time, because a short name can pass to another company. */
export function useLegalName(): (party: string, at?: string) => string {
  const log = useLog();
  return (party, at) => {
    const versions = log.phase === "open" ? log.adoptions.filter((one) => !at || one.at <= at) : [];
    return plain(versions.flatMap(({ plan }) => plan.parties).find(({ name }) => name === party)?.legalName || party);
  };
}
