import type { VNode } from "preact";

import type { Analysis } from "../../agreement/analysis";
import type { Plan } from "../../agreement/plan";
import type { Made } from "../../log/report";
import { Claim, WithAnalyses } from "../../parts/analysis";
import { useCurrent } from "../../parts/current";
import { plain } from "../../parts/plain";
import { useSession } from "../../session/session";
import { useWords } from "../../state";
import type { Holder } from "../custody/history";
import { judgeAbroad } from "../my-data/abroad";
import { findUncounted } from "./uncounted";

interface Properties {
  made: Parameters<typeof findUncounted>[0] & Pick<Made, "staffAccess">;
  /** The period's versions, newest first. */
  plans: Plan[];
  analyses: Analysis[];
  /** The report shows only the parties that count towards it. */
  country: string | null | undefined;
  since: number;
  until: number;
}

function Ways({ made, plans, analyses, country }: Properties): VNode | null {
  const { t: all, countries, day } = useWords();
  const t = all.custody.possible;
  const { ways, lost, hasLinks } = findUncounted(made, plans, analyses);
  const shown = ways.filter((one) => !country || one.countries.includes(country));
  const abroad = judgeAbroad({ recipients: [], "staff-access": made.staffAccess }, plans, analyses);
  const { administrators } = abroad;
  const admitted = made.staffAccess.filter((one) => one.abroad && (!country || one.countries?.includes(country)));
  const lines = [
    administrators && all.admins.report.uncounted(administrators.lastDay && day(`${administrators.lastDay}T12:00`)),
    abroad.hasUnticketed && all.admins.report.unticketed,
    ...new Set(admitted.map((one) => all.admins.report.admitted(plain(one.to ?? ""), countries(one.countries ?? [])))),
    ...shown.map((one) => `${plain(one.party)} ${one.way === "other" ? all.analysis.otherWay : t.ways[one.way]} (${countries(one.countries)}).`),
    abroad.hasOpenPort && all.mySummary.abroad.pages,
    abroad.hasLinkingPort && all.mySummary.abroad.externalLinks,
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
      <Claim />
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
export function PossibleTransfers(given: Omit<Properties, "analyses">): VNode {
  const session = useSession();
  const seesStatus = session.phase === "in" && session.who.roles.some((role) => role === "trustee" || role === "overseer");
  const Shown = seesStatus ? WaysWithStatus : Ways;
  return <WithAnalyses plans={given.plans}>{(analyses) => <Shown {...given} analyses={analyses} />}</WithAnalyses>;
}
