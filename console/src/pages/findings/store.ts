import type { Power } from "../../agreement/party";
import type { Refusal } from "../../session/api";
import { may, useSession } from "../../session/session";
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

const POWER_TO_SIGN: Partial<Record<string, Power>> = { "ticket.waiting": "decide-tickets", "emergency.unreviewed": "review-emergencies" };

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
  const own = findings.filter(
    ({ kind, parties }) => "who" in session && parties.includes(session.who.party) && may(session.who, POWER_TO_SIGN[kind]),
  );
  return own.flatMap((finding) => pageToSign(finding) ?? []);
}
