/** The texts of the Findings page. */
export const findings = {
  summary: {
    well: "All is well: no finding needs attention.",
    loading: "Checking what needs attention …",
    failed: "The findings could not be loaded, so the current state is unknown.",
    stale: "This list is out of date, so the current state is unknown.",
    distrusted: "Your browser found a problem in the audit log, so do not rely on this list.",
    unchecked: "The server reports no new findings, but your browser could not check the audit log.",
    server: "There are no new findings, but the trustee’s server needs attention.",
    acknowledged: "No new finding needs attention, but those that your party has acknowledged are not resolved.",
    partial: "None of the findings that your party can see needs attention.",
  },
  attention: (count: number, urgent: number) => {
    if (count === 1) return urgent ? "1 urgent finding needs attention." : "1 finding needs attention.";
    return `${count} findings need attention${urgent ? `, and ${urgent} of them ${urgent === 1 ? "is" : "are"} urgent` : ""}.`;
  },
  source: (time: string) => `Reported by the trustee’s server on ${time}.`,
  partial: "Your party does not have access to all findings about limits and erasures.",
  open: "Needs attention",
  notes: "For your information",
  resolved: "Resolved",
  acknowledge: {
    action: "Acknowledge",
    title: "Acknowledge this finding?",
    text: "It leaves your party’s list until it changes or returns. Other parties, the watcher and the log’s verification still report it.",
    changed: "The finding has changed since you opened this dialog. Cancel, and read it again.",
    note: "Note",
    readers: "The trustee stores the note. The server shows it only to your party. The public log gets your party’s name and a digest.",
    list: "Acknowledged by your party",
    done: (time: string) => `Acknowledged on ${time}`,
  },
  actors: (parties: string) => `Who should act: ${parties}`,
  you: (party: string) => `${party} (you)`,
  stranger: "callers outside the agreement",
  people: "people whose data is stored here",
  selfReported: "Self-reported",
  reporters: {
    gateway: "by the workload’s gateway, and not verified independently.",
    mirror: "by the recipient’s mirror, and not verified independently.",
    trustee: "by the trustee, and not recorded in the audit log.",
  } as Record<string, string>,
  targets: {
    party: "the party",
    flow: "the flow",
    module: "the sealed module",
    workload: "the workload",
    certificate: "the certificate",
    "certificates of": "the certificates of",
    bulk: "bulk prohibition",
  } as Record<string, string>,
  actions: {
    staff: "See the delegations",
    tickets: "See the tickets",
    rights: "See the administrators’ entries",
    approve: "Approve …",
    refuse: "Refuse …",
    close: "End emergency access …",
    review: "Review …",
    suspend: (party: string) => `Suspend ${party} …`,
    contact: (party: string) => `Contact ${party}`,
    extend: "Propose a later date",
    refusals: "See the refusals",
    releases: "See the flow’s releases",
    proposal: "Open the proposal",
    release: "Open the release",
    changes: "See what changed",
    border: "See the details",
    health: "See the server’s status",
    problems: "See the server’s problems",
    limits: "See the limits",
    workload: "See the workload",
    custody: "See who holds the data",
    check: "Check the audit log",
  },
  /**
   * A title and a text for each kind, or "kind:variant". {name} is one of the finding's values, and a part in [brackets] is left out if its
   * value is absent. Kinds that stay listed once they are resolved use the past tense.
   */
  condition: "Condition",
  conditionSteps: {
    "condition-begun": (party, name) => `${party} reported the condition “${name}”`,
    "condition-ended": (party, name) => `${party} reported the end of the condition “${name}”`,
    "condition-acknowledged": (party) => `${party} acknowledged a finding, with a private note`,
    "condition-confirmed": (party, name) =>
      /^erasures-/.test(name) ? `${party} asked the mirror for “${name}”` : `${party} confirmed the mirror’s pause “${name}”`,
  } as Record<string, (party: string, name: string) => string>,
  kinds: {
    "emergency.open": ["Emergency access is open", "{by} opened the flow “{flow}” to {to} until {until}. Releases so far: {releases}."],
    "emergency.unreviewed": [
      "Emergency access is awaiting review",
      "The access to the flow “{flow}” that {by} opened has ended. Releases to review: {releases}.",
    ],
    "emergency.reviewed": [
      "Emergency access was reviewed",
      "{reviewers} reviewed the access to the flow “{flow}” that {by} opened. Releases: {releases}.",
    ],
    "ticket.waiting": [
      "A ticket is awaiting a decision",
      "{party} requests access to “{flow}” with ticket {ticket}. The request expires on {until}.",
    ],
    "proposal.waiting": ["A proposal is awaiting signatures", "{by} proposed version {version} of the agreement."],
    "proposal.waiting:complete": [
      "A proposal is ready for adoption",
      "Version {version} of the agreement, proposed by {by}, has the required signatures.",
    ],
    "proposal.waiting:blocked": [
      "A proposal was declined",
      "Version {version} of the agreement, proposed by {by}, cannot be adopted unless a party that declined signs it.",
    ],
    "release.waiting": ["A sealed module is awaiting approval", "{by} submitted version {version} of “{name}”."],
    "release.waiting:workload": ["A workload release is awaiting approval", "{by} submitted version {version} of “{name}”."],
    "release.new": ["A sealed module was released", "Version {version} of “{name}” was approved to run."],
    "release.new:workload": ["A workload was released", "Version {version} of “{name}” was approved to run."],
    "agreement.adopted": ["The agreement was changed", "Version {version} was adopted."],
    "agreement.undecided": [
      "The agreement leaves protections undecided",
      "Version {version} neither has nor waives some protections ({count}), so the next version must decide. The editor lists them.",
    ],
    "agreement.ending": ["The agreement expires soon", "Its last day is {until}. After that, its flows refuse requests."],
    "agreement.ended": ["The agreement has expired", "Its last day was {until}. Its flows refuse requests until a new version is adopted."],
    "flow.ending": ["A flow expires soon", "The flow “{flow}” will refuse requests after {until}."],
    "flow.ended": ["A flow has expired", "The flow “{flow}” refuses requests. Its last day was {until}."],
    "key.replaced": ["A party’s key was replaced without its signature", "Ask {party} directly to confirm that this is its new key: {key}"],
    "suspension.ordered": ["A suspension was ordered", "{by} suspended {target}."],
    "suspension.lifted": ["A suspension was lifted", "{by} lifted a suspension of {target}."],
    "certificate.expiring:authority": [
      "The certificate authority must be renewed",
      "End of validity: {until}. The trustee can renew it, for example with: {command}",
    ],
    "certificate.expiring:server": [
      "The server’s certificate must be renewed",
      "End of validity: {until}. The trustee can renew it, for example with: {command}",
    ],
    "certificate.expiring:console": [
      "The console’s certificate must be renewed",
      "End of validity: {until}. The trustee can renew it, for example with: {command}",
    ],
    "certificate.expiring:https": [
      "An HTTPS certificate must be renewed",
      "It belongs to “{name}”. End of validity: {until}. The trustee can renew it, for example with: {command}",
    ],
    "certificate.expiring:gateway": [
      "A gateway’s certificate must be renewed",
      "It belongs to “{name}”. End of validity: {until}. The trustee can renew it, for example with: {command}",
    ],
    "certificate.expiring:client": [
      "A client certificate must be renewed",
      "It belongs to “{name}”. End of validity: {until}. The trustee can renew it, for example with: {command}",
    ],
    "certificate.revoked": ["A certificate was revoked", "{by} revoked {target}."],
    "erasure.unfinished": [
      "The trustee has not finished an erasure",
      "Erasures requested more than an hour ago and still unfinished: {count}. The server’s own log gives the trustee the cause.",
    ],
    "erasure.overdue": [
      "A recipient missed an erasure deadline",
      "{party} did not confirm[ by {due}] that it had deleted its copies.[ Erasures affected: {count}.]",
    ],
    "erasure.incomplete": ["An erasure was reported as incomplete", "{party} could not delete all of a person’s data.[ Erasures affected: {count}.]"],
    "erasure.residue": ["Data was found after an erasure", "{party} found remains of an erased person’s data.[ Erasures affected: {count}.]"],
    "erasure.unchecked": [
      "An erasure was not checked",
      "{party} did not check what remained of an erased person in the app.[ Erasures affected: {count}.]",
    ],
    "erasure.failing": [
      "An erasure is failing",
      "The mirror of {party} cannot erase somebody in the app. It keeps trying, and its output gives the reason.",
    ],
    "erasure.manual": ["An erasure waits for a person", "Somebody must delete an erased person in the app of {party} by hand."],
    "mirror.rolled-back": [
      "The app’s disk went back in time",
      "The disk of the app of {party} went back in time. Later writes are lost, and the erasures run again.",
    ],
    "erasure.returned": [
      "Erased accounts are back",
      "The app of {party} has erased people’s accounts again, as after a restore. They must be deleted, unless they are new sign-ups.",
    ],
    "mirror.failing": [
      "The mirror failed",
      "The mirror could not copy the app’s data, or did not report. Erasures may not reach the app until it works again.",
    ],
    "mirror.paused": [
      "The mirror waits for a decision",
      "The mirror of {party} has paused a step that cannot be undone ({pause}). {trustee} can confirm it on the command line.",
    ],
    "mirror.withholding": [
      "Some people’s data is withheld",
      "The app of {party} has lost accounts whose ids may go to other people. Their data is withheld until the mirror’s pauses are decided.",
    ],
    "backup.overdue": ["Backups are overdue", "The trustee is late in taking a checked backup or deleting an old one."],
    "recovery.unsettled": [
      "A recovery is not settled",
      "After a restore, flows withhold everybody whose requests may be lost, until the trustee repeats those and settles the recovery.",
    ],
    "refusals.burst": ["Many requests were refused", "The server refused {count} requests from {party}. The last was on {last}, because {reason}."],
    "limit.near": ["A limit is nearly reached", "The limit for {limit} is {text}. Used: {spent} of {amount}.[ It resets on {renews}.]"],
    "limit.reached": ["A limit has been reached", "The limit for {limit} is {text}, and requests beyond it are refused.[ It resets on {renews}.]"],
    "limit.refused": [
      "Requests beyond a limit were refused",
      "{party} requested more than the agreement allows[ through “{flow}”], most recently on {last}. Refusals: {count}.",
    ],
    "workload.blocked": [
      "A workload’s connections were blocked",
      "The gateway blocked network attempts of “{workload}” or its visitors, most recently on {last}.",
    ],
    "workload.blocked:outbound": [
      "A workload tried to reach something that is not agreed",
      "The gateway blocked such attempts by “{workload}”, most recently on {last}.",
    ],
    "workload.exec": [
      "The trustee ran a command in a workload",
      "The command ran in “{workload}” on {last}, and could read or change its data. The trustee can show what it was.",
    ],
    "workload.load": ["The trustee loaded data into a workload", "Loading existing data into “{workload}” began on {last}."],
    "border.failed": [
      "A border check failed",
      "The check on {last} could not confirm that the workload “{workload}” was confined. Data may have left without a log entry.",
    ],
    "snapshot.failed": ["A workload’s snapshot failed", "The data of “{workload}” could not be saved reliably on {last}."],
    "snapshot.overdue": ["A workload’s snapshot is overdue", "A snapshot of “{workload}” was due on {due}. Backups lack its recent data."],
    "snapshot.restored": [
      "A workload was restored from a snapshot",
      "The data of “{workload}” was reset to snapshot {snapshot}, which can contain people who were erased since.",
    ],
    "snapshot.restored:marked": [
      "A workload was restored from an unreliable snapshot",
      "The data of “{workload}” was reset to snapshot {snapshot}, which can lack files, and contain people who were erased since.",
    ],
    "snapshot.expiring": [
      "A workload is about to lose its only backup",
      "The last good snapshot of “{workload}” expires by {until}. The trustee must take a new one.",
    ],
    "snapshot.expiring:expired": [
      "A workload has no backup",
      "The last good snapshot of “{workload}” expired by {until}. The trustee must take a new one.",
    ],
    "upgrade.failed": [
      "A release failed its rehearsal",
      "Version {version} of “{workload}” failed on a copy of the data, so it does not replace what serves.",
    ],
    "upgrade.held": ["A release is still waiting", "Version {version} of “{workload}” has waited for its snapshot or rehearsal since {since}."],
    "upgrade.unrehearsed": [
      "A release started without a rehearsal",
      "The trustee let version {version} of “{workload}” start on the live data without passing a rehearsal.",
    ],
    "workload.degraded": ["A site answers mostly with errors", "The port “{port}” of “{workload}” is failing on {machine}."],
    "code.read": ["Code was read", "{party} read code of “{workload}”, last of version {version}."],
    "snapshot.missed": [
      "A release went ahead without a snapshot",
      "No good snapshot of “{workload}” was taken just before version {version}. Going back to an older one loses the changes since.",
    ],
    "snapshot.untested": [
      "A test restore is overdue",
      "A test of the snapshots of “{workload}” was due on {due}. It is unknown whether they restore.",
    ],
    "snapshot.lost": [
      "A workload’s snapshot is lost",
      "The store no longer has snapshot {snapshot} of “{workload}”. The trustee must take a new one.",
    ],
    "snapshot.unrestorable": [
      "A test restore failed",
      "Snapshot {snapshot} of “{workload}” failed its test on {last}, so it may not recover the workload.",
    ],
    "escrow.overdue": [
      "An escrow copy is overdue",
      "{party} was due to fetch a new backup by {due}. Without a recent copy, replacing the trustee against its will would lose data. The keyholder’s technical staff can fetch one.",
    ],
    "staff.delegated": ["Powers were delegated to staff", "{party} delegated to the key {key} until {until}."],
    "staff.admitted": ["Staff can administer the app", "Staff of {party} can read any data of “{workload}” until {until}, under ticket {ticket}."],
    "staff.unticketed": [
      "An administrator had no ticket",
      "Accounts found with administrator’s rights in “{workload}” but no ticket: {count}, most recently on {last}. Anybody’s data may have been read. Ask the operator how they got the rights.",
    ],
    "staff.unconfirmed": [
      "The app is closed to its users",
      "The ports of “{workload}” stay closed until the mirror confirms that every administrator has a ticket. The trustee must check the mirror.",
    ],
    "staff.unwatched": [
      "The app’s administrators are not being checked",
      "The mirror has stopped reporting. Approved tickets give no rights, and rights without a ticket are not found or revoked.",
    ],
    "rehearsal.allowed": ["A recovery rehearsal was allowed", "{party} was allowed to open a backup, with all of its data, until {until}."],
    "rehearsal.failed": ["A recovery rehearsal failed", "{party} could not recover the data from backup {backup}."],
    "handover.started": ["A handover to a new trustee was started", "{to} was given access to copy all of the data."],
    "trustee.changed": ["The trustee has changed", "{trustee} took over from {former} in a planned handover."],
    "trustee.changed:false": ["The trustee was replaced without a handover", "{trustee} took over from {former}, which may still hold the data."],
    "log.rekeyed": ["The audit log has a new signing key", "Ask the trustee directly to confirm this key: {key}"],
    "log.restored": [
      "The server was restored from a backup",
      "Entries and changes made after that backup may be missing. Ask the trustee what happened.",
    ],
    "log.gap": [
      "The audit log has a gap",
      "The parties declared a gap that begins at entry {from}. It covers up to {count} of the log’s entries, and may have undone erasures or restrictions.",
    ],
    "unknown.private": ["Limits and erasures were not assessed", "The private parts of the audit log were not available."],
    "unknown.history": ["This list may be incomplete", "Events before {before} may be missing from it. They are still in the audit log."],
    "unknown.proposals": ["Proposals could not be read", "A proposal may be awaiting signatures. Ask the trustee."],
  },
};

/** The texts about fields that left in the clear, on the Border page. */
export const clear = {
  title: "Fields sent abroad in the clear",
  none: "The releases and exports shown here sent no field abroad in the clear.",
  everything: "All fields of the people concerned",
  to: (party: string, countries: string, flow: string) => `To ${party} (${countries}), through “${flow}”`,
  entries: "See the entries",
  workloads: "A workload can also send data abroad. The audit log does not record which fields its connections carry.",
};
