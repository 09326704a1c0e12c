import { useEffect, useState } from "preact/hooks";

import { poll } from "../../session/poll";
import { callJson, ownChanges, useSession } from "../../session/session";

/** An item of `GET /v1/proposals`. */
export interface Proposal {
  id: string;
  name?: string;
  version?: number;
  at: string;
  by: string;
  "signed-by": string[];
  /** It includes the parties that have declined, because they can still sign. */
  "to-sign": string[];
  "may-decline": string[];
  declined: { party: string; at: string; reason: string }[];
  /** It cannot be adopted unless a party that has declined signs it. */
  blocked: boolean;
  complete: boolean;
  /** Set if it changes the log's key, so that the running server cannot adopt it. */
  "adopted-by"?: "takeover" | "offline";
  missing?: string;
}

export const fetchProposals = async (): Promise<Proposal[]> => (await callJson<{ proposals: Proposal[] }>("v1/proposals")).proposals;

/** Polls the proposals. They are not logged, so the log does not announce a change. */
export function usePolledProposals(): Proposal[] | undefined {
  const [value, setValue] = useState<{ proposals: Proposal[] }>();
  const { phase } = useSession();
  const changes = ownChanges.use();
  useEffect(() => (phase === "in" ? poll<{ proposals: Proposal[] }>("v1/proposals", setValue) : undefined), [phase, changes]);
  return value?.proposals;
}

export const hasDeclined = ({ declined }: Proposal, party: string): boolean => declined.some((one) => one.party === party);

/** The parties that have neither signed nor declined, and whose signature would help. */
export const undecidedOf = (proposal: Proposal): string[] => proposal["to-sign"].filter((party) => !hasDeclined(proposal, party));
