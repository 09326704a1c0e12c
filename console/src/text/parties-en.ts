/** The texts about parties' contacts, totals by country, pending signatures and declined proposals. Numbers arrive formatted. */
export const parties = {
  contacts: {
    title: "Whom to contact",
    stated: "The parties state their legal names and contacts in the agreement. Holdfast does not verify them.",
  },

  countries: {
    country: "Country",
    all: "All countries",
    totals: "Totals by country",
    recipients: "Received by",
    handovers: "Exports and links",
    ties: { controlled: "controlled from there", viewed: "viewed from there", indirect: "through an owner or operator" },
    counts: (count: number, written: string) => `Also ${written} exact ${count === 1 ? "count" : "counts"}, which can be about anybody`,
    workloads: "Also workload traffic, which these figures do not include",
    rule: "A party counts in full towards each country in which it is located, or from which it is controlled, operated or viewed. The rows can therefore add up to more than the total. They do not include what a party passes on, or the trustee’s custody. Records and size count releases only.",
    only: (place: string) => `Showing only the parties that count towards ${place}.`,
    noParty: (place: string) => `The agreement has no party that counts towards ${place}.`,
    custody: (trustee: string) => `The trustee, ${trustee}, is one of them and holds all of the data.`,
    report: "Emergencies, tickets, changes, rights and custody are shown when you choose all countries. The JSON file always has all countries.",
    noEndpoints: "No destination or port leads to these parties.",
    reportNone: "These parties received no data through flows, exports or links in this period.",
  },

  awaiting: {
    count: (written: string) => (written === "1" ? "1 item awaits your signature" : `${written} items await your signature`),
    yours: "Awaits your signature",
  },

  decline: {
    title: "Decline the proposal",
    change: "Change your reason",
    text: "This tells the other parties that you will not sign this text. The proposal stays open, and you can still sign it later.",
    reason: "Reason",
    readers: "All parties can read the reason. It is not in the public log. Do not include personal data.",
    long: "The reason is too long. Shorten it to 500 characters, or fewer if it has accents or non-Latin letters.",
    submit: "Decline",
    done: "You have declined. The other parties can see your reason.",
    by: (party: string) => `Declined by ${party}`,
    blocked: "This proposal cannot be adopted unless a party that declined signs it.",
    signAnyway: "If you sign, your decline is withdrawn.",
  },
};
