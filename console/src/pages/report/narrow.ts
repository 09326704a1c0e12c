import type { Made } from "../../log/report";
import { countsTowards } from "../../parts/country-filter";

/** The report with only the recipients, flows, refusals and traffic of the parties that count towards `country`. */
export function narrowTo(country: string, made: Made): Made {
  if (!country) return made;
  const { told, traffic } = made;
  const isOfCountry = ({ party }: { party: { countries?: string[] } }): boolean => countsTowards(country, party.countries);
  const recipients = told.recipients.filter(isOfCountry);
  const figures = new Set(recipients.flatMap((recipient) => recipient.figures));
  return {
    ...made,
    told: {
      ...told,
      recipients,
      flows: told.flows.filter(({ from }) => figures.has(from.figure)),
      disclosures: told.disclosures.filter(isOfCountry),
      refusals: told.refusals.filter(isOfCountry),
      tickets: told.tickets.filter(({ staff }) => !staff || countsTowards(country, staff.countries)),
    },
    // Rights without a ticket can be used from any country.
    staffAccess: made.staffAccess.filter(({ countries }) => !countries || countsTowards(country, countries)),
    // A port for subjects has no place, and its users can be in any country.
    traffic: traffic.filter(({ place }) => !place || countsTowards(country, place.countries)),
  };
}
