import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { endpointOf, type Sheet, sheetOf } from "../agreement/analysis";
import type { Party, Plan } from "../agreement/plan";
import { isAbroad, type Mark, MARKS } from "../agreement/sheet";
import { Claim, WithAnalyses } from "../parts/analysis";
import { LastDay } from "../parts/ends";
import { Identity } from "../parts/identity";
import { lazily } from "../parts/lazily";
import { MarkSign } from "../parts/marks";
import { plain } from "../parts/plain";
import { WithLog } from "../parts/states";
import { linkTo, type Open, useWords } from "../state";
import { StandsNow } from "./orders/standing";

const Custody = lazily(() => import("./custody/custody"));

/** Who takes part, in the order in which one would tell of them. */
const ROLES = ["operator", "trustee", "overseer", "recipient"];

function PartyCard({ plan, party, signed }: { plan: Plan; party: Party; signed: boolean }): VNode {
  const { t, countries } = useWords();
  const workload = plan.workloads.find((one) => one.party === party.name);
  return (
    <li class={`card ${isAbroad(plan, party) ? "abroad" : ""}`}>
      <p class="kicker">{t.roles[party.role]}</p>
      <h3>{plain(party.name)}</h3>
      <Identity legalName={party.legalName} contact={party.contact} />
      <p class="place">{countries(party.countries)}</p>
      <p>{t.does[party.role]} {party.operatedBy && t.operatedBy(plain(party.operatedBy))} {workload && t.workloads.confined(plain(workload.name))}</p>
      {signed && <p class="good small">✓ {t.signed}</p>}
    </li>
  );
}

/** What can reach one party, by how much of it arrives. */
function Reach({ plan, sheet, column }: { plan: Plan; sheet: Sheet; column: number }): VNode {
  const { t, terms, countries } = useWords();
  const party = sheet.columns[column]!;
  // The inner key is the name of an expired flow, or "" for the categories that still arrive.
  const byMark = new Map<Mark, Map<string, string[]>>();
  for (const { category, cells } of sheet.rows) {
    const cell = cells[column];
    if (!cell) continue;
    const groups = byMark.get(cell.mark) ?? new Map<string, string[]>(), expired = cell.isExpired ? (cell.flow ?? endpointOf(cell)) : "";
    byMark.set(cell.mark, groups.set(expired, [...(groups.get(expired) ?? []), category]));
  }
  return (
    <li class={`card ${isAbroad(plan, party) ? "abroad" : ""}`}>
      <h3>{plain(party.name)}</h3>
      <p class="place">{countries(party.countries)}</p>
      <dl class="reach">
        {MARKS.toReversed().filter((mark) => byMark.has(mark)).map((mark) => (
          <div key={mark}>
            <dt><MarkSign mark={mark} /> {t.marks[mark]![0]}</dt>
            {[...byMark.get(mark)!].sort(([a], [b]) => a.localeCompare(b)).map(([expired, categories]) => (
              <dd key={expired}>{terms(categories)}{expired && <small class="refused">{t.ends.expired(plain(expired))}</small>}</dd>
            ))}
          </div>
        ))}
      </dl>
    </li>
  );
}

function Checked({ log }: { log: Open }): VNode {
  const { t, number, moment } = useWords();
  const { opened, seen, adoptions } = log;
  const { until } = adoptions[0]!.plan;
  return (
    <section class="panel checked" aria-labelledby="checked">
      <div>
        <h2 id="checked">{t.front.checked}</h2>
        <ul class="ticks">
          <li>{t.front.signature(number(opened.size))}</li>
          {!opened.lost && <li>{seen ? t.front.again(moment(seen.at)) : t.front.first}</li>}
          {seen && seen.key !== opened.key && <li>{t.custody.keyChanged}</li>}
        </ul>
        {opened.lost && <p><b>⚠</b> {t.custody.gap.seen} <a href={linkTo("evidence", { entry: opened.lost.from })}>{t.evidence.number(number(opened.lost.from))}</a></p>}
        <a class="button" href={linkTo("evidence", { check: 1 })}>{t.front.checkAll}</a>
      </div>
      <dl class="figures">
        <div><dt>{t.front.entries}</dt><dd>{number(opened.size)}</dd></div>
        <div><dt>{t.front.newest}</dt><dd>{moment(opened.newest)}</dd></div>
        <div><dt>{t.front.force}</dt><dd>{moment(adoptions[0]!.at)}{until && <small><LastDay until={until} /></small>}</dd></div>
      </dl>
    </section>
  );
}

/** What nobody sees before they scroll: it is drawn right after what they see first. */
function Below({ log }: { log: Open }): VNode | null {
  const { t } = useWords();
  const [isShown, setShown] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setShown(true));
    return () => clearTimeout(timer);
  }, []);
  if (!isShown) return null;
  const { plan } = log.adoptions[0]!;
  const cards = (sheet: Sheet): VNode => (
    <><ul class="cards wide">{sheet.columns.map((party, column) => <Reach key={party.name} plan={plan} sheet={sheet} column={column} />)}</ul><Claim /></>
  );
  return (
    <>
      <Custody log={log} />
      <h2>{t.front.reaches}</h2>
      <p class="soft">{t.front.reachesText} {plan.workloads.length > 0 && `${t.workloads.matrixText} `}
        {plan.flows.some(({ links }) => links) && `${t.files.links.overview} `}<a href={linkTo("agreement")}>{t.front.matrix}</a></p>
      <WithAnalyses plans={[plan]}>{([analysis]) => cards(sheetOf(plan, analysis!, Date.now()))}</WithAnalyses>
      <h2>{t.front.how}</h2>
      <ol class="cards steps">
        {t.front.steps.map(([title, text]) => <li key={title} class="card"><h3>{title}</h3><p>{text}</p></li>)}
      </ol>
      <p><a class="button" href={linkTo("evidence")}>{t.front.toEvidence}</a></p>
    </>
  );
}

export function Front(): VNode {
  const { t, countries } = useWords();
  return (
    <WithLog>
      {(log) => {
        const { plan, signedBy } = log.adoptions[0]!;
        const trustee = plan.parties.find(({ role }) => role === "trustee")!;
        const parties = plan.parties.toSorted((a, b) => ROLES.indexOf(a.role) - ROLES.indexOf(b.role));
        return (
          <>
            <h1>{t.front.title(countries([plan.subjectsCountry]))}</h1>
            <p class="lead">{t.front.lead(plain(trustee.name))}</p>
            <StandsNow log={log} />
            {!log.opened.trouble && <Checked log={log} />}
            <h2>{t.front.parties}</h2>
            <ul class="cards">
              {parties.map((party) => <PartyCard key={party.name} plan={plan} party={party} signed={signedBy.includes(party.name)} />)}
            </ul>
            {parties.some(({ legalName, contact }) => legalName || contact) && <p class="soft small">{t.parties.contacts.stated}</p>}
            <Below log={log} />
          </>
        );
      }}
    </WithLog>
  );
}
