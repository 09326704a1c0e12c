/** Everything that the console says about confined workloads. Numbers arrive formatted. */
const n = (written: string, one: string): string => `${written} ${written === "1" ? one : `${one}s`}`;

export const workloads = {
  title: "Workloads",
  one: "Workload",
  lead: "A workload is the operator’s own backend, run in containers or a Kubernetes cluster on the trustee’s machines. Its gateway lets it reach only the destinations and ports in the agreement.",
  none: "The current agreement declares no workloads.",
  confined: (workload: string) => `Runs confined, as the workload “${workload}”.`,

  runsAs: "Runs as",
  runsOn: "Runs on",
  runtimes: { runc: "Containers under runc", kubernetes: "A dedicated Kubernetes cluster" },
  signers: "Who signs a workload’s releases",
  collects: "Collects from users",
  collectsDeclared: "Declared by the operator. Holdfast cannot check this.",
  collectsAssumed: "Assumed, because the agreement does not narrow it.",
  holds: "Can hold",
  holdsText: "All of this counts as given to each party below.",

  endpoints: "Destinations, ports and log readers",
  noEndpoints: "The agreement lists no destinations, published ports or log readers.",
  columns: {
    endpoint: "Channel",
    party: "Party",
    use: "Purpose",
    limit: "Limit",
    connections: "Connections",
    sent: "Sent",
    reserved: "Reserved in this window",
    received: "Received",
    attempt: "Attempt",
  },
  destination: (address: string, protocol: string) => `Outbound to ${address}, ${protocol}`,
  port: (port: string) => `Inbound on port ${port}`,
  onlyFrom: (ranges: string) => `Only from ${ranges}`,
  proxyProtocol: "The workload learns each client’s address",
  subjects: "The app’s users",
  subjectsText: "in any country, on the operator’s word",
  closed: { suspended: "Closed: a party is suspended", expired: "Closed: the agreement has expired" },
  perAddress: "per address and hour",
  connections: (written: string) => n(written, "connection"),
  someTraffic: "traffic recorded",
  because: (endpoint: string, workload: string, use: string) =>
    `The workload “${workload}” can hold this data and send it through “${endpoint}”, for ${use}. Holdfast limits the bytes, and does not inspect their content.`,
  matrixText:
    "Whatever a workload can hold counts as given to the party behind each of its destinations, ports and origins, and to each party that may read its logs.",
  matrixOwn: (party: string, workload: string) =>
    `The column of ${party} shows only what it receives from Holdfast and other parties. Its workload “${workload}” also collects data from users directly, even where the column shows “–”.`,
  matrixAuditors: (auditors: string) =>
    `Auditors (${auditors}) read each workload’s byte counts and blocked attempts. A workload can spell out any data that it holds in them, which the table does not show.`,
  borderLead: "A workload’s connections and log reads have a band of fixed width, in the forms that the workload can hold.",
  mirror: (party: string): string =>
    `This covers only the vault. ${party} also keeps the data in plaintext in the app’s database, which the vault mirrors. Reads there are not logged, restrictions and objections do not bind the app, and the database’s backups are outside Holdfast.`,

  trafficTitle: "Workload traffic",
  trafficText:
    "Holdfast does not inspect this traffic. A connection or a log read can carry any data that the workload holds, about any number of people.",
  trafficBelow: "Workloads had traffic, which is listed below.",
  trafficPrivate: "Byte counts and inbound connections are in the private parts of entries.",
  trafficTotals:
    "Byte counts and inbound connections are the totals that gateways reported. They are lower bounds: gateways report once a minute, and an instance that crashes does not report its last minute.",

  browser: {
    hosts: (hosts: string) => `HTTPS for ${hosts}`,
    origin: (origin: string) => `From visitors’ browsers to ${origin}`,
    reportOnly: "Report-only: browsers block nothing",
    unlimited: "No byte limit",
    uncounted: "not counted",
    omitted: "What browsers send there is not counted",
    because: (origin: string, workload: string, use: string) =>
      `The pages of the workload “${workload}” can send this data to ${origin}, for ${use}. Holdfast does not limit or count it.`,
    enforced: "An HTTPS port tells browsers to contact only the listed sites, unless it is report-only.",
    dns: "The host names of an HTTPS port lead only to that port.",
    gaps: "Some browsers apply the list of sites only in part, and phone apps ignore it. Open or cached pages keep their old list.",
    none: "Pages can contact any site if their port is report-only or is not declared as HTTPS.",
  },

  rests: {
    title: "What the assurances rest on",
    enforced: "Enforced by Holdfast",
    enforcedItems: [
      "Only a release that the parties signed is started.",
      "The gateway connects only to the listed hosts and ports, within their byte limits.",
      "Each outbound connection is logged before its first byte.",
      "Suspending a party closes its connections.",
    ],
    word: "Rests on a party’s word",
    trustee: "The trustee runs the gateway unmodified, and keeps its key.",
    host: "The named party is the one behind each host.",
    partyPort: "Only the named party connects to its port. Holdfast checks only the address ranges, if any are listed.",
    subjectsPort: "The operator uses a port for users only to give people their own data. Holdfast does not check who connects.",
    collects: "The workload collects only the declared categories from users.",
    cluster: "The trustee gives the cluster no exit except the gateway, and gives the operator no credentials for it.",
    engineer: "Only the engineer that a ticket names reads the logs. Any certificate of that party can use the ticket.",
    openInCluster: [
      "The trustee’s administrators can read a cluster’s data without a log entry.",
      "A cluster can signal to the operator through whether and when a rollout succeeds.",
    ],
    open: "Not prevented",
    openItems: [
      "Data can leave in responses to users, through the operator’s code on their devices, through an account at a destination, or spelled into other fields.",
      "Containers share the machine’s kernel.",
      "Erasure in the vault does not reach a workload’s own database.",
    ],
  },

  unreleased: "No release is in force, so this workload cannot start.",
  instances: "Instances",
  noInstances: "No instance has been started.",
  states: {
    running: "Running",
    connected: "Gateway connected",
    degraded: "Degraded",
    finished: "Finished",
    "no contact": "No contact",
    stopped: "Stopped",
  },
  containerStates: { running: "running", restarting: "restarting", finished: "finished" },
  container: (name: string, state: string, restarts: string) => `Container ${name}: ${state}. Restarts: ${restarts}`,
  started: (version: string, time: string) => `Started ${time}, ${version}`,
  noContactText:
    "Its gateway has not called the server recently. A gateway without contact stops relaying, and closes its connections after 30 seconds.",
  stop: {
    open: "Stop",
    sure: (workload: string, machine: string) => `Stop “${workload}” on ${machine}?`,
    text: {
      kubernetes:
        "This gateway closes its connections, and its deployer stops. The cluster’s pods keep running; to remove them, withdraw the release instead.",
      runc: "Its gateway closes all connections and ends its containers. Volumes are kept. The workload can be started again; to prevent that, withdraw its release.",
    },
    now: "Stop now",
    cancel: "Cancel",
    done: "The stop is recorded",
  },
  releases: "Releases",
  noReleases: "No release has been submitted. The operator submits one with the Holdfast program.",

  activityPrivate:
    "Only auditors and the trustee see byte counts, blocked attempts and the states of containers, because a workload could spell data in them.",
  totals: "Traffic so far",
  totalsText:
    "Totals of all instances. “Sent” is a lower bound: gateways report once a minute, and an instance that crashes does not report its last minute. “Reserved” is the upper bound for a destination in its limit’s current window, because a gateway reserves bytes before it sends them.",
  blocked: "Blocked attempts",
  noneBlocked: "No blocked attempts have been reported.",
  blockedText: "The gateway refused these attempts. The workload chooses the names and addresses, so they may contain personal data.",
  /** By the first word of an attempt. */
  attempts: {
    dns: "Lookups of a name that is not in the agreement (one request often makes two)",
    tcp: "Tried to connect to an address that is not in the agreement",
    udp: "Sent a UDP datagram, but only TCP is allowed",
    "server-name": "Asked an agreed server for a different site",
    "not-tls": "Did not use TLS, which the agreement requires",
    limit: "A byte limit was reached",
    closed: "A connection was refused because the destination or port was closed at the time",
    range: "A client connected from outside the agreed address ranges",
    address: "The agreed name resolved to an address that the trustee has not allowed",
    unresolved: "The agreed name could not be resolved",
    unreachable: "The agreed server did not accept the connection",
    too: "Too many connections were open",
  },
  otherAttempt: "Another refused attempt",

  logs: {
    access: "The workload’s output, under a ticket",
    of: (workload: string) => `Logs of “${workload}”`,
    reads: (written: string) => n(written, "read"),
    because: (workload: string, use: string) =>
      `The workload “${workload}” can hold this data and write it to its logs. They can be read under an approved ticket, for ${use}.`,
    tickets: "Tickets for logs",
    source: "Access to",
    engineer: "Engineer",
    engineerText: "Only auditors and the trustee see this name. Holdfast does not verify it.",
    asked: (party: string, workload: string, purpose: string) => `${party} requested the logs of the workload “${workload}”: ${purpose}`,
    extent: (workload: string, party: string, lasts: string) => `Logs of “${workload}” to ${party}, for ${lasts}`,
    gives: (party: string) =>
      `${party} can then read the workload’s output. It can contain any data that the workload holds, about any number of people.`,
    anybody: "not counted",
  },

  cluster: {
    rollout: "Rollout",
    rolloutPrivate: "Only the operator, auditors and the trustee see its status.",
    rollouts: {
      "no-release": "No release is in force.",
      "no-deployer": "No deployer is in contact with the server.",
      pending: "Waiting: the deployer is importing images, or cannot reach the cluster yet.",
      "missing-image": "The trustee must provide an image. The cluster is unchanged.",
      "missing-secret": "The trustee must provide a secret. The cluster is unchanged.",
      refused: "Kubernetes rejected an object, and the cluster is unchanged. The trustee can see the reason.",
      "rolling-out": "In progress: the new version is starting.",
      failed: "The rollout failed or took too long. Pods of an earlier version may still be serving.",
      ready: "The rollout succeeded. Later failures of pods are not shown here.",
    },
    check: "Last border check",
    passed: "Passed: the trustee found no other exit, and no difference from the release.",
    failed: "Failed: the trustee’s check found a problem.",
    checkText: "A check tests one outside address at one moment. Only auditors see its findings here.",
    unchecked: "No check is recorded.",
    uncheckedLately: "The newest entries record no check.",
    allChecks: "All checks",
    intact: "The manifests match the hash in the statement.",
    altered: "The server sent manifests or a hash that do not match the statement. Do not sign this release.",
    withheld: "The manifests are not public. The operator, the trustee, overseers and the release’s reviewers can read them.",
    changes: (version: number) => `Changes since version ${version}`,
    changesText: "The server computed this comparison. The signatures cover the complete manifests below.",
    first: "There is no earlier release for this cluster, so every object is new.",
    unchanged: "The manifests and images are the same.",
    columns: { object: "Object and field", before: "Before", after: "After" },
    added: "Added",
    removed: "Removed",
    withdrawText:
      "The deployer removes this version’s pods, and it cannot be released again. If it is in force, the gateway closes, and all objects except volume claims are deleted.",
    manifests: "Manifests",
    images: "Images",
    imagesText: "Holdfast does not inspect the code in an image. The trustee provides the keys of Secrets that are not in the manifests.",
    warnings: "Warnings",
    trusteeKeys: (secret: string, keys: string) => `The trustee provides these keys of the Secret “${secret}”: ${keys}.`,
    service: (port: string, service: string) => `The port “${port}” leads to the Service “${service}”.`,
  },

  release: {
    containers: "Containers",
    containersText:
      "The signatures cover these settings and each image’s digest. Holdfast does not inspect the code in an image, and secrets are signed by name only. The statement is public.",
    settings: {
      image: "Image",
      command: "Command",
      environment: "Environment",
      user: "User",
      workdir: "Working directory",
      volumes: "Volumes",
      tmpfs: "Temporary folders",
      secrets: "Secrets",
      memory: "Memory limit",
      processes: "Process limit",
      restart: "Restart",
    },
    uncompared: "The release in force could not be loaded, so changes are not marked.",
    fromImage: "as in the image",
    changed: "Changed. The release in force has:",
    added: "New in this release",
    removed: (containers: string) => `Removed in this release: ${containers}`,
    termsText: "The current agreement sets these for every release of this workload.",
    undeclared: "The current agreement declares no workload with this name.",
  },
  /** Replaces the texts of the module review. */
  review: {
    back: "All workloads",
    gone: "Release not found",
    openText: "Viewing a release is recorded in the evidence.",
    states: { submitted: "Awaiting signatures", "in force": "In force", superseded: "Superseded" } as Record<string, string>,
    running: (version: number, time: string) => `Version ${version} has been in force since ${time}`,
    statement: "Statement",
    signText: "Your signature approves running these images with these settings. You are signing this exact text:",
    signedNow: "You have signed. This tab keeps your signature until the workload is released.",
    otherFile: "This file is not a statement for this release.",
    release: "Release the workload",
    releaseText: "This version then replaces the one that runs. In a cluster, earlier pods can keep running until the rollout succeeds.",
    released: "This release is now in force.",
    withdrawText: "Instances of this version lose their connections, and it cannot be released again.",
    withdrawn: "The release was withdrawn.",
  },

  /** A workload's releases use the entries of modules. */
  kinds: {
    "module.submitted": "Workload submitted",
    "module.shown": "Workload viewed",
    "module.released": "Workload released",
    "module.withdrawn": "Workload withdrawn",
  },
  eitherKinds: {
    "module.submitted": "Module or workload submitted",
    "module.shown": "Module or workload viewed",
    "module.released": "Module or workload released",
    "module.withdrawn": "Module or workload withdrawn",
  },
  says: {
    started: (workload: string, version: string, machine: string) => `The workload “${workload}”, ${version}, started on ${machine}`,
    stopped: (workload: string, party: string) => `${party} stopped an instance of the workload “${workload}”`,
    connected: (workload: string, destination: string, party: string) => `The workload “${workload}” connected to ${party} through “${destination}”`,
    reserved: (workload: string, destination: string, party: string) =>
      `The workload “${workload}” reserved bytes to send to ${party} through “${destination}”`,
    traffic: (workload: string, endpoint: string) => `The gateway of “${workload}” reported its totals for “${endpoint}”`,
    blocked: (workload: string) => `The gateway of “${workload}” reported blocked attempts`,
    logRead: (workload: string, party: string, ticket: string) =>
      `${party} read the output of the workload “${workload}”${ticket && ` under ticket ${ticket}`}`,
    passed: (workload: string, party: string) => `The cluster of “${workload}” passed a border check by ${party}`,
    failed: (workload: string, party: string) => `The cluster of “${workload}” failed a border check by ${party}`,
  },
  suspension: "Workloads that run as this party, and destinations and ports that lead to it, are closed too. It cannot read a workload’s logs.",

  /** Simple words, for My data. */
  mine: {
    title: "Who may have received your data from the app",
    text: "It is allowed to send data to these parties. Holdfast cannot see whose data it sends, and your choices below do not stop it.",
    none: "The agreement lists no other party that it may send data to.",
    origin: "The app’s pages can send it data from any visitor’s browser. It also sees your IP address.",
    logs: "Its engineers can read the logs of the app’s server, with approval and for a limited time. Logs may contain your data.",
    database: "The app’s server may keep its own copy of your data, which this page does not show.",
    choices: "Choices and pauses apply to the data stored here. They do not control what the app’s server does with its own copy.",
    erasure: "This does not delete data in the app’s own database, or data that the app sent to others. Ask the operator to delete it too.",
    mirror:
      "This data is copied from the app’s own database, which may hold more. The app can read that database without a log entry, and your choices here do not bind it. Its backups are outside Holdfast.",
    mirrorErasure: (time: string): string =>
      `The app is notified, and must delete or anonymise your account in its database within ${time}. This does not reach its backups, its other files, or data that it sent to others.`,
  },
};
