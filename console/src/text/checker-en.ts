import type { GapName } from "../log/not-checked";

/** The list under "Not checked here": one item for each row of log/not-checked.ts. */
export const notChecked = {
  title: "Not checked here:",
  gaps: {
    limits: "that releases stay within the limits and legal thresholds on people, devices, records, lookups and counts",
    budgets: "that aggregates stay within their privacy budgets",
    suspensions:
      "that a suspended party, flow or module is not used, also by a workload, and that a party whose certificates are revoked gets no data",
    orders: "that each order is authentic, valid and signed by the required parties",
    emergencies: "that an emergency flow is used only in an emergency that was properly declared and reviewed",
    tickets: "that tickets are properly requested and approved, and that each release or log read that needs one has an open one",
    modules: "that sealed modules and workloads are properly signed and released, and that only the current module and product are used",
    workloads:
      "that a workload starts the signed images on the agreed runtime and stays within its byte limits, and that its lists of blocked attempts and findings are well formed",
    notices: "that acknowledgements of erasure notices match the notices",
    uses: "that each objection and consent names a known use",
    language: "that an agreement is valid in the agreement language and complies with its rule packs",
    channels: "that an agreement’s prohibitions also hold for record keys, subject ids, deposit times, the trustee and the auditors",
    encoding: "that each value in an entry has the right type and encoding",
    views: "that checkpoints which other people hold belong to this same history",
  } satisfies Record<GapName, string>,
  how: "holdfast verify checks all of these, and needs no page from the trustee.",
};

/** Findings of log/check.ts, log/rules.ts and log/subjects.ts, by their codes. */
export const ruleFindings = {
  members: "It lacks a member that its kind requires, or has one that its kind does not allow.",
  "log-key": "The agreement names another key for this log than the one that signs it.",
  prohibition: "The agreement breaks one of its own prohibitions.",
  "rule-pack": "A rule pack that the agreement adopts is missing or was changed.",
  "flow-kind": "Its flow is of another kind: a flow gives fields, runs a module or releases aggregates.",
  collection: "It is about individual records of a collection for which that was not agreed.",
  lookup: "Its flow may not look people up by these fields.",
  query: "Its flow may not use this index in this way.",
  reference: "Its flow gives no collection with this reference to another person.",
  file: "Its flow gives no file of this name in the clear.",
  link: "Its flow makes no links to files, or only shorter ones.",
  hold: "The agreement in force has no legal hold on this collection, or a shorter one.",
  size: "It is larger than its flow allows.",
  erased: "It is about a person who had already asked to be erased.",
  "erasure-unasked": "It completes an erasure that was not requested, or that was already complete.",
  restricted: "It uses the data of a person whose processing was restricted.",
  objected: "The person had objected to this use.",
  unconsented: "The person had not consented to this use.",
  "job-running": "It starts a job while another job makes the same product.",
  "job-unknown": "It ends a job that was not running.",
  "job-agreement": "It keeps the product of a job that started under another version of the agreement.",
  "job-product": "The product is not the one that the job’s flow makes.",
  workload: "The agreement in force declares no such workload.",
  "workload-destination": "The agreement in force gives the workload no such destination or port, or names another party for it.",
  "workload-release": "The workload ran a release that was not in force.",
  "workload-instance": "It names an instance that was not started, or that a later start replaced.",
  "workload-stopped": "It names an instance that was already stopped.",
  "workload-check": "The checked workload is not a cluster, or the result contradicts the findings.",
  "workload-machine": "Its machine name is invalid.",
};
