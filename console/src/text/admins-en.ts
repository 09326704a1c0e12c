/** Everything that the console says about the administrators of a confined app. Numbers and times arrive formatted. */
type OfWorkload = Partial<Record<string, (workload: string) => string>>;
type OfTicket = Partial<Record<string, (workload: string, ticket: string) => string>>;

export const admins = {
  endpoint: "Administers the app, under a ticket",
  port: "Staff with an open ticket",
  portText: "by a single-use link",
  paths: (paths: string) => `Closed on this port: ${paths}`,
  uncountedPort: "The app’s administrators can read data here without a ticket",
  because: (workload: string, use: string) =>
    `The workload “${workload}” can hold this data. Staff can read it while they administer the app under an approved ticket, for ${use}.`,
  pseudonym: "Account (pseudonym)",

  terms: {
    title: "Administrators",
    missing: "They need no ticket, because the agreement has no terms for staff. They can read any data, from any country, and it is not counted.",
    who: (parties: string, approver: string, most: string) => `Staff of ${parties}, under a ticket that ${approver} approves for at most ${most}.`,
    mirror: (delay: string) => `The mirror grants and revokes their rights. The app’s ports close if an end is not confirmed within ${delay}.`,
    noRights: "A ticket opens only the staff ports. The operator states that the public ports have no privileged accounts.",
    except: (accounts: string) => `Service accounts that keep their rights without a ticket: ${accounts}.`,
  },
  rests: {
    rights: "The mirror gives an account administrator’s rights only under a ticket. It revokes other rights when it finds them.",
    port: "A staff port admits only holders of an open ticket.",
    keyboard: "The engineer that a ticket names is the one who administers the app, from the party’s own country.",
    roles: "The mirror’s mapping covers every privileged role of the app.",
    noRights: "The public ports have no privileged accounts.",
    uncounted: "Without terms for staff, the app’s administrators can read any data, from any country, and it is not counted.",
    open: "During a ticket, staff can read any data. Access that they leave behind, such as a token or a changed password, can outlast the ticket.",
  },

  source: (workload: string) => `Administration of “${workload}”`,
  access: {
    rights: (workload: string) => `Administrator’s rights in “${workload}”`,
    port: (workload: string) => `The staff port of “${workload}”`,
  },
  extent: (access: string, party: string, lasts: string) => `${access} for ${party}, for ${lasts}`,
  account: "Account",
  accountText: "The ID of the engineer’s own account in the app, such as 12, and not its user name.",
  accountOptional: "Leave it empty to use only the staff port.",
  accountCheck: "The account with this ID becomes an administrator. Holdfast does not verify that it belongs to the engineer.",
  accountGone: "no longer known",
  gives: (party: string, countries: string) =>
    `Staff of ${party} (${countries}) can then read any data that the app holds. Access that they leave behind, such as a token or a changed password, can outlast the ticket.`,
  requested: (ticket: number) => `You requested ticket ${ticket}. Access begins when it is approved.`,
  rights: {
    pending: "The rights have not been granted yet",
    granted: "The account has administrator’s rights",
    ending: "The end of the rights is not confirmed yet",
    ended: "The rights have ended",
  },
  links: {
    title: "Open the staff port",
    text: (expires: string, until: string) =>
      `Each link works once, until ${expires}. You then stay signed in until the ticket ends, at the latest ${until}.`,
    open: (host: string) => `Open ${host}`,
  },

  /** By the result of an entry that names a ticket. */
  says: {
    granted: (workload, ticket) => `An account got administrator’s rights in “${workload}” under ticket ${ticket}`,
    revoked: (workload, ticket) => `The administrator’s rights of ticket ${ticket} in “${workload}” were revoked`,
    confirmed: (workload, ticket) => `Ticket ${ticket} has ended, and left no rights in “${workload}”`,
    "signed-in": (workload, ticket) => `Staff signed in to the staff port of “${workload}” under ticket ${ticket}`,
  } as OfTicket,
  /** By the result of an entry without a ticket. */
  checks: {
    unticketed: (workload) => `An account was found with administrator’s rights in “${workload}”, but no ticket`,
    revoked: (workload) => `The rights of an account without a ticket in “${workload}” were revoked`,
    confirmed: (workload) => `The mirror confirmed that every administrator of “${workload}” has a ticket or is an agreed service account`,
  } as OfWorkload,

  report: {
    uncounted: (lastDay: string) =>
      `${lastDay ? `Until ${lastDay}, the app’s administrators could` : "The app’s administrators can"} read anybody’s data from any country, without a ticket or a log entry.`,
    unticketed: "An account had administrator’s rights without a ticket, and could read anybody’s data from any country.",
    admitted: (party: string, countries: string) =>
      `Staff of ${party} (${countries}) had a ticket to administer the app, and could read anybody’s data.`,
    title: "Who could administer the app",
    tickets: "Tickets for staff",
    text: "During a ticket, staff can read any data that the app holds. The log does not say whose data they opened. Names and places rest on their party’s word.",
    none: "No ticket for staff was requested or open in this period.",
    who: "Who",
    why: "Why",
    decision: "Decision",
    access: "Access",
    unnamed: "shown only to auditors and the trustee",
    waiting: "Awaiting a decision",
    undecided: "Ended without a decision",
    approved: (parties: string, lasts: string) => `Approved by ${parties}${lasts && ` for ${lasts}`}`,
    refused: (parties: string) => `Refused by ${parties}`,
    from: (time: string) => `From ${time}`,
    expires: (time: string) => `The request expires ${time}`,
    openUntil: (time: string) => `Open until ${time}`,
    ended: (time: string) => `Ended ${time}`,
    granted: (time: string) => `Rights granted ${time}`,
    ungranted: "No grant is logged",
    rightsEnded: (time: string) => `Rights ended ${time}`,
    unconfirmed: "The end of the rights is not confirmed",
    signIns: (count: string, last: string) => `${count} ${count === "1" ? "sign-in" : "sign-ins"} to the staff port, the last ${last}`,
    unused: "None",
    checks: "Checks for rights without a ticket",
    violation: (workload: string, result: string) => `An entry says “${result}” for “${workload}”, against the agreement`,
  },

  /** Simple words, for My data. */
  mine: {
    title: "When the app’s staff could see your data",
    text: "The log does not say whose data they opened. Days are in UTC.",
    ticket: (party: string, countries: string, days: string) => `Staff of ${party} (${countries}) could see your data ${days}.`,
    unticketed: (days: string) => `An administrator without approval could see your data. This was found ${days}.`,
    on: (day: string) => `on ${day}`,
    between: (first: string, last: string) => `from ${first} to ${last}`,
    earlier: "Earlier days",
    may: "Its staff can administer the app, with approval and for a limited time. They can then see your data.",
  },
};
