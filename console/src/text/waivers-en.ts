/** A name is "" if the waiver covers everything that lacks the protection. */
export const waivers = {
  title: "Protections that the parties have waived",
  reason: (reason: string): string => `Their reason: “${reason}”`,
  means: {
    auditors: (): string => "Anybody can link one person’s entries in the public log, by a pseudonym.",
    staff: (name: string): string =>
      `The administrators of ${name ? `“${name}”` : "the app"} can read everybody’s data without a ticket, from any country.`,
    isolated: (name: string): string => `${name ? `“${name}”` : "The app"} can let other sites read its pages in a visitor’s browser.`,
    "erase-within": (name: string): string =>
      `The recipient of ${name ? `the flow “${name}”` : "a flow without a deadline"} is not told when a person is erased.`,
    "newest-rules": (name: string): string => `${name ? `The rule pack “${name}”` : "A rule pack"} applies without its later corrections.`,
    rehearsal: (name: string): string => `A new release of ${name ? `“${name}”` : "the app"} runs on the live data without a rehearsal on a copy.`,
  },
};

export const preview = {
  title: "What you would agree to",
  stored: "What is stored",
  recipients: "Who gets what",
  abroad: "What goes abroad",
  destroyed: "What its adoption destroys",
  waivers: "Protections that it waives",
  nothing: "This version lists none.",
};
