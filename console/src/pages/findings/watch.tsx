import type { VNode } from "preact";
import { useEffect } from "preact/hooks";

import { poll } from "../../session/poll";
import { may, ownChanges, useSession } from "../../session/session";
import { useWords } from "../../state";
import type { Status } from "../health/checks";
import { polled, useAwaiting } from "./store";

const pollStatus = (): (() => void) =>
  poll<Status>(
    "v1/status",
    (status) => polled.set({ last: { status, at: Date.now() } }),
    (refusal) => polled.set({ ...polled.get(), refusal }),
  );

/** Keeps `polled` up to date while a party is signed in, and tells screen readers how much awaits its signature. */
export function FindingsWatch(): VNode {
  const { t, number } = useWords();
  const session = useSession();
  const name = session.phase === "in" && session.who.party && may(session.who, "read") ? `${session.who.party} ${session.who.until}` : "";
  const changes = ownChanges.use();
  useEffect(() => () => polled.set({}), [name]);
  useEffect(() => (name ? pollStatus() : undefined), [name, changes]);
  const total = useAwaiting().length;
  return (
    <span class="hidden" aria-live="polite">
      {total > 0 && t.parties.awaiting.count(number(total))}
    </span>
  );
}
