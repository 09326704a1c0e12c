/** The texts of My data's first screen and summary lines. Numbers arrive formatted. */
export const mySummary = {
  holder: (name: string, countries: string) => `${name} (${countries}) holds your data as trustee.`,
  appCopy: "The app keeps its own copy.",
  possibleAppCopy: "The app may keep its own copy.",
  actions: { download: "Download", choices: "Choices", erase: "Delete" },
  showAll: "Show all details",
  hideAll: "Hide all details",

  abroad: {
    verdicts: {
      yes: "Some of your data went abroad",
      possible: "Your data may have gone abroad",
      unrecorded: "No transfer of your data abroad is recorded",
    },
    ways: {
      held: (countries: string) => `The trustee itself counts as abroad: ${countries}.`,
      released: (countries: string) => `Recipients abroad: ${countries}.`,
      staff: (countries: string) => `The app’s staff could see your data from: ${countries}.`,
      reachable: (countries: string) => `Unrecorded access is or was possible from: ${countries}.`,
      lost: (countries: string) => `Releases that are not listed here may have gone to: ${countries}.`,
      statistics: (countries: string) => `Statistics about many people can go to: ${countries}.`,
      facts: (countries: string) => `Some facts, such as whether you have data here, can be learned from: ${countries}.`,
    },
    links: "Links to your files could be opened in any country.",
    administrators: (lastDay: string) =>
      `${lastDay ? `Until ${lastDay}, the app’s administrators could` : "The app’s administrators can"} read your data from any country, unrecorded.`,
    unticketed: "An administrator without approval could see your data from any country.",
    pages: "The app’s pages can or could send data to any country.",
    externalLinks:
      "The app’s pages can or could open sites in any country, even without a click, and pass them data in the link. This is not recorded.",
    restored: (day: string) => `The service was restored from a backup on ${day}, so earlier releases may be missing here.`,
    app: "This does not cover the app’s own copy.",
    explain: "What this means",
    meaning: (home: string) => `A party counts as abroad if it is based, controlled or accessed from outside the home region (${home}).`,
    limits:
      "The trustee records each release of your data. It cannot see what a recipient does afterwards. Statistics, backups and the app’s own traffic are not recorded for each person.",
    publicLog: "The public audit log can be read in any country. It does not show your name or your records.",
  },

  recipient: {
    requests: "access to your data",
    details: "What it received",
    releases: "Releases and proofs",
    how: "Details",
    covered: "It received these, if they were stored at the time:",
    everything: "It had access to all your data.",
    computed: "It received results that an approved program computed from your data.",
    forms: { clear: "in full", token: "as a code that replaces the value" } as Record<string, string>,
    storedWhen: (collections: string) => `when your records were stored (${collections})`,
    /** The keys are the export's words. */
    facts: {
      "subject ids": "your user ID",
      "a person's status and choices": "your choices and whether your data is paused",
      "the times of a person's activity": "when you were active",
    } as Record<string, string>,
  },

  kinds: {
    more: "More kinds of data",
    withheld: "withheld",
    technical: "Names and categories in the agreement",
  },

  choices: {
    states: {
      objected: "Objected",
      consented: "Consented",
      off: "Needs consent",
      partly: "Partly allowed",
      on: "Allowed",
      required: "Required",
      paused: "Paused",
    },
    whilePaused: "Your data is paused, so it is not released for this purpose.",
    own: (parties: string) => `Even if you object, ${parties} can show you your own data.`,
    statistics: "This includes statistics about many people. Those already made do not change.",
    models: "This includes computing a model from many people’s data. Models already made do not change.",
  },

  more: "More about your data",
  appDatabase: "The app’s own copy",
};
