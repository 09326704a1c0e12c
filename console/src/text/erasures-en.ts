/** The outcomes of erasures, and a person's receipt. */
export const erasures = {
  title: "Erasures in the app",
  none: "No erasure has an outcome yet.",
  since: "Since the log began, according to the server.",
  /** The name of each outcome, and what the party claims by it. */
  outcomes: {
    checked: ["Checked", "The mapped rows and files are gone, and a search of the database found no trace."],
    "residue-found": ["Residue found", "The account is gone, but the person’s content or details remain elsewhere in the app."],
    "partly-checked": ["Partly checked", "The mapped rows and files are gone, but the search was incomplete."],
    "not-checked": ["Not checked", "The notice was acknowledged without a check."],
    incomplete: ["Incomplete", "The app has deleted the person, but mapped rows or files remain."],
    kept: ["Kept by design", "The account is gone. The app keeps some rows or files on purpose, or has handed them to another user."],
  },
  claim: "An outcome is the mirroring party’s own claim, which the trustee cannot check.",
  unsearched:
    "Searched: the app’s database, for details such as e-mail addresses, and since Holdfast 0.7 for user names and ids. Not searched: free text, compressed or hashed data, unmapped files (such as git history), the database’s own files, caches, logs, CDNs and backups.",
  reported: (party: string, outcome: string, count: string): string =>
    `${party} claimed the outcome “${outcome}” for ${count || "some"} ${count === "1" ? "erasure" : "erasures"}`,
  recreated: (party: string, count: string, collection: string): string =>
    `${party} used ${count} erased ${count === "1" ? "person’s id" : "people’s ids"} again, in “${collection}”`,

  receipt: {
    title: "Your deletion receipt",
    erased: (time: string): string => `The trustee deleted your records on ${time}.`,
    kept: "Some records were kept under a legal hold, as you were told at that time.",
    remembered: (day: string): string =>
      `Until ${day}, the trustee keeps a mark computed from your id, only so that an old copy of your data cannot bring you back.`,
    snapshotsEnd: (app: string, day: string): string =>
      `The last snapshot of “${app}” that has your data ends by ${day}. A backup has it until it is replaced.`,
    snapshotsOpen: (app: string): string => `Snapshots of “${app}” can still have your data. The day on which the last one ends is not known yet.`,
    unnotified: "Received your data, and was not told of this deletion. Ask it to delete its copy.",
    others: "Copies that others hold",
    looking: "Checking who has finished …",
    app: (party: string): string => `The app (${party})`,
    waiting: "Not finished yet",
    byHand: "Somebody must delete your account there by hand. The trustee has been told, and you may be able to sign in until then",
    due: (time: string): string => `It must confirm by ${time}.`,
    overdue: (time: string): string => `It is late: it had to confirm by ${time}.`,
    confirmed: "Says that it has deleted its copy",
    outcomes: {
      checked: "Says that it has deleted your data, and that a search found no more",
      "residue-found": "Says that it has deleted your account, but that some of your details remain. Ask it to remove them",
      "partly-checked": "Says that it has deleted your account, but could not make sure that all your data is gone",
      "not-checked": "Has closed your request without checking that your data is gone",
      incomplete: "Not finished yet: some of your records or files remain",
      kept: "Says that it has deleted your account, but keeps some of your content on purpose or has handed it to another user",
    },
    claim: "The trustee cannot check what they say.",
    none: "The trustee has not notified anyone else of this deletion.",
    unlisted: "An app or a recipient that is not listed here was not notified, and may still have a copy. Ask it to delete that copy.",
    ask: "Whom to ask about remaining copies",
    again: "Check again",
    keep: "Keep this link to check later. It works without signing in, so anyone who has it can see this list. It does not show who you are.",
    save: "Save the link",
    refusals: {
      "erasure.token.unknown": "This server does not recognise the receipt. Check that you have the whole link.",
      "erasure.token.restored":
        "The server was restored from an older backup, and can no longer confirm this deletion. Ask the app or the trustee to delete your data again.",
    },
  },
};
