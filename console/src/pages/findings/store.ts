import type { Refusal } from "../../session/api";
import { useSession } from "../../session/session";
import { Shared } from "../../shared";
import type { Page } from "../../state";
import type { Status } from "../health/checks";
import { type Finding, pageOfRelease } from "./finding";

/** The server's status for the party that is signed in. `watch.tsx` keeps it up to date. */
export interface Polled {
  /** The last response, and when it arrived. */
  last?: { status: Status; at: number };
  /** Set if the latest request failed. */
  refusal?: Refusal;
}

export const polled = new Shared<Polled>({});

function pageToSign(finding: Finding): Page | undefined {
  const { kind, values } = finding;
  if (kind === "ticket.waiting" || kind === "emergency.unreviewed") return "border";
  if (kind === "proposal.waiting" && values["state"] !== "complete") return "proposals";
  return kind === "release.waiting" ? pageOfRelease(finding) : undefined;
}

/** For each finding that awaits this party's signature, the page on which it signs. */
export function useAwaiting(): Page[] {
  const session = useSession();
  const findings = polled.use().last?.status.attention ?? [];
  const own = findings.filter(({ parties }) => "who" in session && parties.includes(session.who.party));
  return own.flatMap((finding) => pageToSign(finding) ?? []);
}
