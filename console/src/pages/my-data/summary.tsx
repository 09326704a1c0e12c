import type { VNode } from "preact";

import type { Analysis } from "../../agreement/analysis";
import type { Plan } from "../../agreement/plan";
import { trusteeOf } from "../../agreement/succession";
import { Claim, WithAnalyses } from "../../parts/analysis";
import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import { judgeAbroad } from "./abroad";
import type { Held } from "./held";

interface Properties {
  held: Held;
  /** Every version, newest first. */
  plans: Plan[];
}

const mayHaveCopy = ({ held, plans }: Properties): boolean => Boolean(held.workloads?.length) || plans.some(({ mirror }) => mirror.party);

function Transfers({ held, plans, analyses }: Properties & { analyses: Analysis[] }): VNode {
  const { t: all, countries, home, day } = useWords();
  const t = all.mySummary;
  const { verdict, ways, hasLinks, hasOpenPort, hasLinkingPort, administrators, hasUnticketed } = judgeAbroad(held, plans, analyses);
  return (
    <section class={`panel transfers ${verdict}`} aria-labelledby="transfers">
      <h2 id="transfers">{t.abroad.verdicts[verdict]}</h2>
      <ul>
        {hasLinks && verdict !== "yes" && <li>{t.abroad.links}</li>}
        {ways.map((one) => (
          <li key={one.way}>{t.abroad.ways[one.way](countries(one.countries))}</li>
        ))}
        {hasLinks && verdict === "yes" && <li>{t.abroad.links}</li>}
        {administrators && <li>{t.abroad.administrators(administrators.lastDay && day(`${administrators.lastDay}T12:00`))}</li>}
        {hasUnticketed && <li>{t.abroad.unticketed}</li>}
        {hasOpenPort && <li>{t.abroad.pages}</li>}
        {hasLinkingPort && <li>{t.abroad.externalLinks}</li>}
        {held.restored && <li>{t.abroad.restored(day(held.restored.at))}</li>}
        {mayHaveCopy({ held, plans }) && verdict === "unrecorded" && <li>{t.abroad.app}</li>}
      </ul>
      <details>
        <summary>{t.abroad.explain}</summary>
        <p>{t.abroad.meaning(home(plans[0]!))}</p>
        <p>{t.abroad.limits}</p>
        <p>{t.abroad.publicLog}</p>
        <Claim />
      </details>
    </section>
  );
}

/** Who holds the data, and whether any went abroad. */
export function Summary(given: Properties): VNode {
  const { t, countries } = useWords();
  const plan = given.plans[0]!;
  const trustee = trusteeOf(plan);
  return (
    <>
      <p class="lead">
        {t.mySummary.holder(plain(trustee.legalName || trustee.name), countries(trustee.countries))}{" "}
        {plan.mirror.party ? t.mySummary.appCopy : mayHaveCopy(given) && t.mySummary.possibleAppCopy}
      </p>
      <WithAnalyses plans={given.plans}>{(analyses) => <Transfers {...given} analyses={analyses} />}</WithAnalyses>
    </>
  );
}
