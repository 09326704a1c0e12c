/** Trustees, keyholders, handovers and gaps. */
export const custody = {
  title: "Who holds the data",
  trustees: "Trustees, earliest first",
  former: "Former trustee",
  present: "Present trustee",
  coming: "Handover in progress",
  since: (time: string) => `Since ${time}`,
  between: (start: string, end: string) => `From ${start} to ${end}`,
  byHandover: "Took over in a planned handover.",
  withoutHandover: "Took over without a handover from the previous trustee.",
  seeVersion: "See what the parties signed",
  newKey: (time: string) => `The log got a new signing key on ${time}.`,
  copying: "It may copy all data and keys. The present trustee still runs the service.",
  stopped: "The service here has stopped, so that the successor can take over.",
  address: "New address:",
  keptCopy: "The log cannot show whether a former trustee kept a copy of the data.",
  keyholders: "Who can open a backup",
  escrow: (threshold: string) =>
    `Keyholders keep encrypted backups in case the trustee fails. Each has one share of the key. Any ${threshold} of them together can read all the data in a backup, and the log would not show it.`,
  keyholder: "Keyholder",
  shareSince: "Keyholder since",
  copy: "Its backup",
  age: (span: string) => `${span} old`,
  fresh: "Less than a minute old",
  noCopy: "No backup yet",
  needsNoCopy: "Needs none, because it holds the data",
  overdue: "Overdue:",
  maxAge: (span: string) =>
    `A backup is overdue after ${span}. An old one lacks recent data and still contains people who were erased since, so ask its keyholder to fetch a new one. The ages rest on the keyholders’ word.`,
  signIn:
    "When signed in, the overseer and the trustee also see the age of each backup and snapshot, all handovers and rehearsals, and all declared losses of log entries.",
  matrix: (threshold: string, holders: string) =>
    `The table leaves out backups: any ${threshold} of ${holders} can open one together, and read all its data.`,
  signers: "Who can replace the trustee",
  signersText:
    "They need no signature from the trustee. Their version can also change the log’s key, the witnesses and the keyholders, and declare lost entries.",
  keyChanged: "The log has a new signing key, which the required parties approved.",
  gap: {
    title: (count: string) => `Up to ${count} log ${count === "1" ? "entry was" : "entries were"} lost`,
    declared: (time: string) => `The parties declared this on ${time}.`,
    effect: "Figures for the time before may be too low, and erasures or restrictions of that time may have been undone.",
    seen: "Some entries that this browser saw earlier are lost. The required parties have signed a declaration of the loss.",
  },
  history: {
    title: "Who else has had access to all the data",
    abandoned: "Could copy all data and keys for a handover that was abandoned",
    rehearser: "Allowed to open a backup of all data, to rehearse a recovery",
    passed: (time: string) => `Reported on ${time} that the rehearsal passed.`,
    failed: (time: string) => `Reported on ${time} that the rehearsal failed.`,
    noResult: "It has reported no result.",
    claim: "The log cannot show whether any of them kept a copy. A deletion is only that party’s claim.",
  },
  snapshots: {
    title: "Snapshots",
    heads: ["Workload", "Last good snapshot", "Last failure", "Last restore"],
    expired: "Expired:",
    terms: (every: string, keep: string) => `Taken at intervals of ${every}. Erased people stay in them for ${keep}.`,
    readers: "Anyone who can decrypt a backup can read all of the workload’s data.",
    off: "None. The workload’s own data is in no backup, and does not move to a new trustee.",
    volumes: "How volumes are saved and restored",
    mine: (workload: string, keep: string) =>
      `After an erasure, your data stays in the trustee’s snapshots of “${workload}” for up to ${keep}, and in a backup of them until it is replaced.`,
  },
  says: {
    allowed: (party: string, signers: string) => `${party} may open a backup to rehearse a recovery, by order of ${signers}`,
    passed: (party: string) => `${party} claimed that its rehearsal passed, and that it deleted the data`,
    failed: (party: string) => `${party} claimed that its rehearsal failed, and that it deleted the data`,
    settled: (party: string) => `${party} decided on the requests that a recovery could not match to people`,
    saved: (workload: string) => `A snapshot of “${workload}” was saved`,
    final: (workload: string) => `The last snapshot of “${workload}” was saved for a handover`,
    unsaved: (workload: string) => `A snapshot of “${workload}” failed`,
    restored: (workload: string) => `“${workload}” was restored from a snapshot`,
    fetched: (party: string) => `${party} fetched an encrypted backup`,
    stored: (party: string) => `${party} confirmed that it keeps only its newest backup`,
    started: (party: string, to: string) => `${party} allowed its successor, ${to}, to copy all data and keys`,
    stopped: (party: string, to: string, url: string) => `${party} stopped its service, which moves to ${to} at ${url}`,
    gap: (loss: string, parties: string) => `${loss}, as declared by ${parties}`,
  },
  proposal: {
    save: "Save the signed version",
    takeover:
      "This version names a new trustee, so this server cannot adopt it. Send the file to the new trustee, which adopts it when it takes over.",
    offline:
      "This version changes the log’s key, so a running server cannot adopt it. Send the file to the trustee, which adopts it while the server is stopped.",
  },
  mine: {
    title: "Who can open a backup of your data",
    text: (holders: string, threshold: string) =>
      `Encrypted backups are kept in case the trustee fails. The key is split between ${holders}. Any ${threshold} of them together can read your data. Data that you delete stays in each backup until its holder replaces it.`,
  },
};
