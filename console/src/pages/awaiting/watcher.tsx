import type { ComponentType, VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { useSession, type Who } from "../../session/session";

/** Starts the watcher once a party has signed in. Its code is fetched only then, which keeps a first visit small. */
export function AwaitingWatcher(): VNode | null {
  const session = useSession();
  const who = session.phase === "in" && session.who.party ? session.who : undefined;
  const [loaded, setLoaded] = useState<{ default: ComponentType<{ who: Who }> }>();
  // If the fetch fails, the pages work without badges.
  useEffect(() => void (who && import("./watch").then(setLoaded, () => undefined)), [who]);
  return who && loaded ? <loaded.default key={`${who.party} ${who.until}`} who={who} /> : null;
}
