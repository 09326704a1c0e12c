import type { VNode } from "preact";

import type { Party, Plan } from "../agreement/plan";
import { originsOf } from "../agreement/workloads";
import { type CountryTotal, sumByCountry } from "../log/countries";
import { useWords } from "../state";
import { countriesOf, useCountry } from "./country-filter";
import { plain } from "./plain";
import { numbers, Table } from "./table";

/** Why a party counts towards a country in which it is not located. */
function tieOf(party: Party | undefined, country: string): "controlled" | "viewed" | "indirect" | undefined {
  if (!party || party.country === country) return undefined;
  return party.controlledBy.includes(country) ? "controlled" : party.viewedFrom.includes(country) ? "viewed" : "indirect";
}

/** True if a version lets browsers send to a party of this country, which no entry counts. */
const hasOriginIn = (country: string, plans: Plan[]): boolean =>
  plans.some(({ workloads, parties }) =>
    originsOf(workloads).some(({ party }) => parties.some(({ name, countries }) => name === party && countries.includes(country))),
  );

function Recipients({ total, plans }: { total: CountryTotal; plans: Plan[] }): VNode {
  const { t: common, number } = useWords();
  const t = common.parties.countries;
  const parties = plans.flatMap((plan) => plan.parties).filter(({ countries }) => countries.includes(total.country));
  const tied = (name: string): VNode => {
    const tie = tieOf(
      parties.find((party) => party.name === name),
      total.country,
    );
    return (
      <div key={name}>
        {plain(name)} {tie && <span class="soft small">({t.ties[tie]})</span>}
      </div>
    );
  };
  return (
    <>
      {total.parties.length > 0 ? total.parties.map(tied) : "–"}
      {total.exact_counts > 0 && <small>{t.counts(total.exact_counts, number(total.exact_counts))}</small>}
      {total.has_workload_traffic && <small>{t.workloads}</small>}
      {hasOriginIn(total.country, plans) && <small>{common.workloads.browser.omitted}</small>}
    </>
  );
}

interface Properties {
  totals: CountryTotal[];
  /** The agreement in force at the end of the period, then the earlier ones. */
  plans: [Plan, ...Plan[]];
  /** The address of this page for one country. */
  link: (country: string) => string;
}

/** How much went to each country. A country of the agreement has a row even if its parties received no data. */
export function CountryTotals({ totals, plans, link }: Properties): VNode {
  const { t: common, country: nameOf, number, bytes } = useWords();
  const t = common.parties.countries;
  const { columns } = common.border;
  const chosen = useCountry();
  const codes = chosen ? [chosen] : [...totals.map(({ country }) => country), ...countriesOf([plans[0]])];
  const rows = sumByCountry([], plans[0].home, codes)
    .map((empty) => totals.find(({ country }) => country === empty.country) ?? empty)
    .sort((a, b) => Number(b.abroad) - Number(a.abroad) || b.releases - a.releases);
  const figures = (row: CountryTotal): [string, string][] => {
    // Aggregates, counts and workload traffic name no person, so a 0 would read as if no data had gone there.
    const gotData = row.releases > 0 || row.exact_counts > 0 || row.has_workload_traffic || hasOriginIn(row.country, plans);
    const counted = (count: number | null, write = number): string =>
      count === null ? common.partial.unknown : count === 0 && gotData ? "–" : write(count);
    return [
      [columns.releases, number(row.releases)],
      [t.handovers, number(row.exports_and_links)],
      [columns.people, counted(row.subjects)],
      [columns.records, counted(row.records)],
      [columns.size, counted(row.bytes, bytes)],
    ];
  };
  return (
    <div class="country-totals">
      <Table
        name={t.totals}
        class="stacked"
        hasCaption
        heads={[t.country, t.recipients, ...numbers(columns.releases, t.handovers, columns.people, columns.records, columns.size)]}
      >
        {rows.map((row) => (
          <tr key={row.country}>
            <th scope="row">
              {chosen ? nameOf(row.country) : <a href={link(row.country)}>{nameOf(row.country)}</a>}{" "}
              {row.abroad && <span class="abroad-tag">{common.agreement.abroad}</span>}
            </th>
            <td data-label={t.recipients} class="whole">
              <Recipients total={row} plans={plans} />
            </td>
            {figures(row).map(([label, figure]) => (
              <td key={label} data-label={label} class="n">
                {figure}
              </td>
            ))}
          </tr>
        ))}
      </Table>
      <p class="soft small">{t.rule}</p>
    </div>
  );
}
