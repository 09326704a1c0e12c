import type { VNode } from "preact";

import type { Plan } from "../../agreement/plan";
import { useCurrent } from "../../parts/current";
import { plain } from "../../parts/plain";
import { useSession } from "../../session/session";
import { useWords } from "../../state";
import type { Holder } from "../custody/history";
import { judgeAbroad } from "../my-data/abroad";
import { findUncounted } from "./uncounted";

interface Properties {
  made: Parameters<typeof findUncounted>[0];
  /** The period's versions, newest first. */
  plans: Plan[];
  /** The report shows only the parties that count towards it. */
  country: string | null | undefined;
  since: number;
  until: number;
}

function Ways({ made, plans, country }: Properties): VNode | null {
  const { t: all, countries } = useWords();
  const t = all.custody.possible;
  const { ways, lost, hasLinks } = findUncounted(made, plans);
  const shown = ways.filter((one) => !country || one.countries.includes(country));
  const lines = [
    ...shown.map((one) => `${plain(one.party)} ${t.ways[one.way]} (${countries(one.countries)}).`),
    judgeAbroad({ recipients: [] }, plans).hasOpenPort && all.mySummary.abroad.pages,
    hasLinks && t.links,
    lost.length > 0 && all.mySummary.abroad.ways.lost(countries(lost)),
  ].filter(Boolean);
  if (lines.length === 0) return null;
  return (
    <div class="panel off possible-transfers">
      <b>{t.title}</b>
      <ul>
        {lines.map((line, i) => (
          <li key={i}>{line}</li>
        ))}
      </ul>
    </div>
  );
}

/** The period's entries do not show a handover or rehearsal that began earlier. The server's status does. */
function WaysWithStatus(given: Properties): VNode {
  const { value } = useCurrent<{ holders?: Holder[] }>("v1/status", 0, [], () => []);
  const during = value?.holders?.filter(({ since, until }) => Date.parse(since) < given.until && (!until || Date.parse(until) >= given.since));
  return <Ways {...given} made={{ ...given.made, holders: [...given.made.holders, ...(during ?? [])] }} />;
}

/** Qualifies the number of recipients abroad. */
export function PossibleTransfers(given: Properties): VNode {
  const session = useSession();
  const seesStatus = session.phase === "in" && session.who.roles.some((role) => role === "trustee" || role === "overseer");
  return seesStatus ? <WaysWithStatus {...given} /> : <Ways {...given} />;
}
