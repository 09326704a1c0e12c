import type { VNode } from "preact";

import type { Plan } from "../agreement/plan";
import { useRoute, useWords } from "../state";
import { plain } from "./plain";

/** The country in the page's address; "" for all countries. */
export function useCountry(): string {
  const code = useRoute().get("country").toUpperCase();
  return /^[A-Z]{2}$/.test(code) ? code : "";
}

/** True if a party with these countries (`Party.countries`) passes the filter. */
export const countsTowards = (country: string, countries: string[] | undefined): boolean => !country || (countries ?? []).includes(country);

export const countriesOf = (plans: Plan[]): string[] => [...new Set(plans.flatMap(({ parties }) => parties.flatMap(({ countries }) => countries)))];

/** `plans`: the versions whose parties' countries are offered. */
export function CountryFilter({ plans, choose }: { plans: Plan[]; choose: (country: string) => void }): VNode {
  const { t, country: nameOf, language } = useWords();
  const chosen = useCountry();
  const codes = [...new Set([...countriesOf(plans), chosen])].filter(Boolean).sort((a, b) => nameOf(a).localeCompare(nameOf(b), language));
  return (
    <label class="field country-filter">
      {t.parties.countries.country}
      <select value={chosen} onChange={(event) => choose(event.currentTarget.value)}>
        <option value="">{t.parties.countries.all}</option>
        {codes.map((code) => (
          <option key={code} value={code}>
            {nameOf(code)}
          </option>
        ))}
      </select>
    </label>
  );
}

/** Says what the filter leaves out. It is part of the page, so a printed or saved copy says so too. `plans` has the newest first. */
export function CountryNotice({ plans, more }: { plans: Plan[]; more?: string }): VNode | null {
  const { t: common, country: nameOf } = useWords();
  const t = common.parties.countries;
  const country = useCountry();
  if (!country) return null;
  const place = common.place(nameOf(country));
  const trustee = plans[0]?.parties.find(({ role, countries }) => role === "trustee" && countries.includes(country));
  return (
    <p class="panel off country-notice" role="status">
      {countriesOf(plans).includes(country) ? t.only(place) : t.noParty(place)} {trustee && t.custody(plain(trustee.name))} {more}
    </p>
  );
}
