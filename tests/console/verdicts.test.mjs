// Compares the browser's checker with `holdfast verify` on every case of tests/cases/evidence. The two must agree, except for what
// console/src/log/not-checked.ts lists. EVIDENCE_CASES names the output of write_evidence_cases. Run in the console's folder.
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";

import { createServer } from "./vite.mjs";

const FOLDER = process.env.EVIDENCE_CASES, SOURCES = fileURLToPath(new URL("../cases/", import.meta.url));
const casesIn = (folder) => readdirSync(join(SOURCES, folder)).filter((name) => name.endsWith(".case")).map((name) => name.slice(0, -".case".length));
const CASES = ["honest", ...casesIn("evidence")];

/** The cases that the browser misses although it finds the same slug in others. Each needs a row with `isPartial`. */
const PARTIAL_MISSES = ["agreement-breaks-its-prohibition-by-record-keys", "entry-with-a-wrong-type", "shown-two-ways",
  "release-without-rehearsal", "release-after-failed-rehearsal", "replaced-release-starts-again"];

/** The slugs of `verify` that each finding of the browser stands for. */
const SLUGS_OF_FINDING = {
  forged: ["evidence.entry.forged"], kind: ["evidence.entry.malformed"], members: ["evidence.entry.malformed"], time: ["evidence.time.backwards"],
  "rules-backwards": ["evidence.rules.backwards"],
  "private-exposed": ["evidence.private.exposed"], "private-undeclared": ["evidence.private.undeclared"],
  "no-agreement": ["agreement.none"], version: ["agreement.version.stale"], succession: ["agreement.version.stale"],
  document: ["agreement.document.other", "agreement.document.forged", "agreement.document.missing"],
  quorum: ["agreement.quorum"], "first-quorum": ["agreement.key.untrusted"], signers: ["agreement.signers.wrong"], "log-key": ["agreement.log.other"],
  prohibition: ["agreement.prohibition.broken"], "rule-pack": ["agreement.under.hash", "agreement.under.unavailable"],
  party: ["party.wrong"], depositor: ["deposit.party", "deposit.undeclared"], collection: ["deposit.single", "release.collection"],
  flow: ["release.undeclared", "release.product", "job.undeclared"], "flow-kind": ["release.run", "release.aggregate"], recipient: ["release.recipient"],
  form: ["release.form"], lookup: ["release.lookup"], size: ["release.size", "job.size"], ended: ["agreement.ended", "flow.ended"],
  query: ["release.query"], reference: ["release.reference"], hold: ["hold.undeclared"], file: ["release.file"], link: ["release.link"],
  erased: ["subject.erased"], "erasure-unasked": ["erasure.unasked"], restricted: ["subject.restricted"], objected: ["subject.objected"], unconsented: ["subject.unconsented"],
  "sign-in": ["sign-in.undeclared", "sign-in.relay"], "handover-relay": ["agreement.succession.relay"],
  "job-running": ["job.running"], "job-unknown": ["job.unknown", "job.ended"], "job-agreement": ["job.agreement"], "job-product": ["job.product"],
  workload: ["workload.undeclared"], "workload-destination": ["workload.destination"], "workload-release": ["workload.release"],
  "workload-instance": ["workload.instance.unknown"], "workload-stopped": ["workload.instance.stopped"], "workload-machine": ["workload.machine"],
  "workload-access": ["workload.access"], "workload-rights": ["workload.rights"],
  "workload-check": ["workload.check"], "workload-snapshot": ["workload.snapshot.undeclared", "workload.snapshot.result", "workload.snapshot.unlogged"],
  rehearsal: ["escrow.rehearsal.order", "escrow.rehearsal.result"], "rehearsal-quorum": ["agreement.rehearsal.quorum"], "rehearsal-prohibited": ["agreement.rehearsal.prohibited"],
  "staff-power": ["staff.power"], "staff-name": ["staff.name"], "staff-delegation": ["staff.signer", "staff.key", "staff.undeclared", "staff.unknown"],
  moved: ["handover.moved"], successor: ["handover.successor", "agreement.succession.none"], "handover-address": ["handover.address"],
  "handover-collections": ["agreement.offline.collections"], "escrow-stale": ["escrow.backup.stale"], "gap-quorum": ["agreement.gap.quorum"], "gap-place": ["evidence.gap.wrong"],
};
/** If the tree itself is damaged, the two name different entries. One of these faults or findings must then reject the whole log. */
const REJECTIONS_OF_SLUG = {
  "evidence.checkpoint.malformed": ["malformed", "missing"], "evidence.checkpoint.signature": ["malformed", "signature", "log-key", "key"], "evidence.root.wrong": ["root"],
  "evidence.tile.missing": ["missing"], "evidence.tile.forged": ["root"], "evidence.entry.missing": ["malformed", "forged"], "evidence.entry.surplus": ["malformed"],
  "evidence.rollback": ["rewound"], "evidence.split-view": ["rewound"], "witness.quorum": ["unwitnessed"],
};

let vite, Log, Checker, Fault, NOT_CHECKED;
before(async () => {
  vite = await createServer({ server: { middlewareMode: true, ws: false, watch: null }, appType: "custom", logLevel: "error", optimizeDeps: { noDiscovery: true } });
  ({ Log } = await vite.ssrLoadModule("/src/log/log.ts"));
  ({ Checker } = await vite.ssrLoadModule("/src/log/check.ts"));
  ({ Fault } = await vite.ssrLoadModule("/src/log/fault.ts"));
  ({ NOT_CHECKED } = await vite.ssrLoadModule("/src/log/not-checked.ts"));
});
after(() => vite.close());

const verdictOf = (name) => JSON.parse(readFileSync(join(FOLDER, name, "verdict.json"), "utf8"));
const matches = (pattern, slug) => (pattern.endsWith(".*") ? slug.startsWith(pattern.slice(0, -1)) : slug === pattern);
/** True if the table says that the browser does not find this slug in this case. */
const isListed = (name, slug) =>
  Object.values(NOT_CHECKED).some(({ slugs, isPartial }) => slugs.some((pattern) => matches(pattern, slug)) && (!isPartial || PARTIAL_MISSES.includes(name)));

function filesIn(folder, prefix = "") {
  return readdirSync(join(folder, prefix), { withFileTypes: true }).flatMap((file) =>
    (file.isDirectory() ? filesIn(folder, `${prefix}${file.name}/`) : [[prefix + file.name, new Blob([readFileSync(join(folder, prefix, file.name))])]]));
}

/** What a browser remembers if it opened this log at the time of its newest entry. */
async function seenOf(folder) {
  const { log, opened: { key, size, root, newest } } = await Log.open({ files: new Map(filesIn(folder)) });
  return { key, size, root, at: newest, documents: (await log.adoptions()).map(({ document }) => document) };
}

/** Opens the case as the page opens a folder. A server publishes log.vkey; in a mirror without it the page takes the key from the agreement. */
async function open(name, { checkpoint_key: key }, hasKeyFile) {
  const files = new Map(filesIn(join(FOLDER, name, "log"))), seen = join(FOLDER, name, "seen");
  if (hasKeyFile) files.set("log.vkey", new Blob([`${key}\n`]));
  return Log.open({ files }, existsSync(seen) ? await seenOf(seen) : undefined);
}

/** What the page would show: the findings, and in `rejection` the code of whatever speaks against the log as a whole. */
async function check(name, verdict, hasKeyFile) {
  try {
    const { log, opened } = await open(name, verdict, hasKeyFile);
    if (opened.trouble) return { rejection: opened.trouble.code, findings: [] };
    const checked = await new Checker(log, verdict.parties).run(async () => undefined);
    return { ...checked, rejection: checked.witnessed?.isMet === false ? "unwitnessed" : undefined };
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    return { rejection: error.code, findings: [] };
  }
}

function compare(name, verdict, browser) {
  const both = `verify: ${JSON.stringify(verdict.findings)}\nbrowser: ${JSON.stringify([browser.rejection, browser.findings])}`;
  const expected = verdict.findings.filter(({ slug }) => !isListed(name, slug)), rejections = REJECTIONS_OF_SLUG[expected[0]?.slug];
  if (rejections) return assert.ok(rejections.includes(browser.rejection ?? browser.findings[0]?.code), `The browser does not reject this log.\n${both}`);
  // A mirror that has lost its first agreement has also lost the log's key, so the page cannot open it.
  if (browser.rejection === "missing" && expected[0]?.slug === "agreement.document.missing") return;
  assert.equal(browser.rejection, undefined, both);
  const isSame = (own, { index, slug }) => own.index === index && SLUGS_OF_FINDING[own.code]?.includes(slug);
  for (const finding of verdict.findings) {
    if (expected.includes(finding)) assert.ok(browser.findings.some((own) => isSame(own, finding)), `The browser misses ${finding.slug}, which not-checked.ts does not list.\n${both}`);
    else assert.ok(browser.findings.every((own) => own.index !== finding.index), `The browser finds ${finding.slug}, which not-checked.ts lists.\n${both}`);
  }
  assert.equal(browser.findings.length, expected.length, `The browser finds more than verify.\n${both}`);
  if (!verdict.good) return;
  assert.deepEqual(browser.replacedKeys, verdict.replaced_keys);
  assert.deepEqual(browser.missingKeys, []);
  assert.equal(browser.withheld > 0, verdict.partial);
}

for (const name of CASES) {
  test(name, async () => {
    const verdict = verdictOf(name);
    assert.equal(verdict.good, verdict.findings.length === 0);
    compare(name, verdict, await check(name, verdict, true));
    // Only the checkpoint, the first entry and the lineage decide which key the page takes for a mirror.
    const concernsKey = name === "honest" || existsSync(join(FOLDER, name, "log/lineage")) || verdict.findings.some(({ index = 0 }) => index === 0);
    if (concernsKey && !verdict.log_key_given) compare(name, verdict, await check(name, verdict, false));
  });
}

test("a case shows each listed slug to be missed, and each partial row to be partial", () => {
  const found = CASES.flatMap((name) => verdictOf(name).findings.map(({ slug }) => ({ name, slug, isMissed: isListed(name, slug) })));
  for (const { slugs, isPartial = false } of Object.values(NOT_CHECKED)) {
    for (const pattern of slugs) {
      const own = found.filter(({ slug }) => matches(pattern, slug));
      assert.ok(own.some(({ isMissed }) => isMissed), `No case needs ${pattern} in not-checked.ts.`);
      assert.equal(own.some(({ isMissed }) => !isMissed), isPartial, pattern);
    }
  }
  assert.deepEqual(PARTIAL_MISSES.filter((name) => !found.some((one) => one.name === name && one.isMissed)), []);
});

test("each language has a sentence for each row and each finding", async () => {
  for (const language of ["en", "fr"]) {
    const { check: texts } = (await vite.ssrLoadModule(`/src/text/${language}.ts`))[language];
    assert.deepEqual(Object.keys(texts.notChecked.gaps), Object.keys(NOT_CHECKED));
    assert.deepEqual(Object.keys(SLUGS_OF_FINDING).filter((code) => !texts.findings[code]), []);
  }
});

/** The document and the slugs of a case of the agreement language; tests/cases/agreement/README.md has the format. */
function readAgreementCase(name) {
  const [, ...parts] = readFileSync(join(SOURCES, "agreement", `${name}.case`), "utf8").split(/^=== (.*)\n/m);
  let document = readFileSync(join(SOURCES, "agreement/base.yaml"), "utf8"), slugs = [];
  for (let i = 0; i < parts.length; i += 2) {
    const [section, body] = parts.slice(i, i + 2);
    if (section === "document") document = body;
    if (section === "write") document = `\n${document}`.replace(`\n${parts[i - 1]}`, () => `\n${body}`).slice(1);
    if (section === "findings") slugs = Array.from(body.matchAll(/^\d+:\d+ ([\w.-]+)/gm), ([, slug]) => slug);
  }
  return { document, slugs };
}

test("the browser finds a broken prohibition in the same cases of the agreement language as the program", async () => {
  const { readPlan } = await vite.ssrLoadModule("/src/agreement/plan.ts"), { findBrokenProhibition } = await vite.ssrLoadModule("/src/agreement/prohibitions.ts");
  const cases = casesIn("agreement").map((name) => ({ name, ...readAgreementCase(name) })).filter(({ slugs }) => slugs.every((slug) => slug === "agreement.prohibition.broken"));
  const broken = cases.filter(({ slugs }) => slugs.length > 0).map(({ name }) => name);
  assert.ok(broken.length > 10 && cases.length - broken.length > 10);
  assert.deepEqual(cases.filter(({ document }) => findBrokenProhibition(readPlan(document))).map(({ name }) => name), broken);
});

test("a start from a backup is named by the check and the report", async () => {
  const name = "odd-restored-backup", verdict = verdictOf(name), { log } = await open(name, verdict, true), { makeReport } = await vite.ssrLoadModule("/src/log/report.ts");
  const entry = log.size - 2, { at } = JSON.parse((await log.entries(entry, entry + 1))[0]);
  for (const { restores } of [await check(name, verdict, true), await makeReport(log, 0, Date.parse(at) + 1, async () => undefined)]) {
    assert.deepEqual(restores, [{ entry, at }]);
  }
});

test("a declared gap is named on opening, by the check and by the report", async () => {
  const { makeReport } = await vite.ssrLoadModule("/src/log/report.ts");
  for (const name of ["odd-gap-by-order", "odd-succession-with-a-gap"]) {
    const verdict = verdictOf(name), { log, opened } = await open(name, verdict, true);
    assert.equal(opened.lost.from, 4);
    for (const { gaps } of [await check(name, verdict, true), await makeReport(log, 0, Date.parse(opened.newest) + 1, async () => undefined)]) {
      assert.deepEqual(gaps.map(({ from, to }) => [from, to]).sort(), [[2, 20], [4, 9]]);
    }
  }
});

test("a gap explains no loss in a log that begins with another agreement", async () => {
  const folder = join(FOLDER, "odd-succession-with-a-gap"), seen = { ...(await seenOf(join(folder, "seen"))), documents: ["0".repeat(64)] };
  const { opened } = await Log.open({ files: new Map(filesIn(join(folder, "log"))) }, seen);
  assert.equal(opened.trouble.code, "rewound");
});

test("the offline verifier finds its record of a log under another key", async () => {
  const [older, newer] = ["seen", "log"].map((name) => join(FOLDER, "odd-handover", name));
  const openAfter = async (folder, earlier) => (await Log.open({ files: new Map(filesIn(folder)) }, undefined, [await seenOf(earlier)])).opened;
  assert.equal((await openAfter(newer, older)).consistent, true);
  assert.equal((await openAfter(older, newer)).trouble.code, "key");
});

test("a receipt under a former key holds only if the log has its entry", async () => {
  const { checkReceiptIn, parseProof } = await vite.ssrLoadModule("/src/log/receipt.ts"), name = "odd-succession-with-a-gap";
  const { log } = await open(name, verdictOf(name), true), { log: former } = await Log.open({ files: new Map(filesIn(join(FOLDER, name, "seen"))) });
  const checkOld = async (index) => checkReceiptIn(log, parseProof(await former.proof(index)), (await former.leaves(0))[index]);
  assert.equal((await checkOld(3)).index, 3);
  await assert.rejects(checkOld(4), { code: "rewound" });
});
