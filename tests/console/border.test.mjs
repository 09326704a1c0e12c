// What the border's picture makes of entries and agreements.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, test } from "node:test";

import { createServer } from "./vite.mjs";

const document = readFileSync(new URL("../e2e/agreement.yaml.in", import.meta.url), "utf8").replaceAll(/@[\w.]+@/g, "1");
const SUPPORT = /^ {2}support:\n(?: {4}.*\n)+/m;
let server, readPlan, lanesOf, Passages, cellsOf;

before(async () => {
  server = await createServer({ server: { middlewareMode: true, ws: false, watch: null }, appType: "custom", logLevel: "error", optimizeDeps: { noDiscovery: true } });
  ({ readPlan } = await server.ssrLoadModule("/src/agreement/plan.ts"));
  ({ cellsOf } = await server.ssrLoadModule("/src/agreement/analysis.ts"));
  ({ lanesOf } = await server.ssrLoadModule("/src/pages/lanes.ts"));
  ({ Passages } = await server.ssrLoadModule("/src/log/passages.ts"));
});
after(() => server.close());

/** The lane of support to bytedance, after a release that gave this. */
function supportAfter(plans, entry, analysis) {
  const passages = new Passages(0, 1000);
  if (entry) passages.add({ agreement: 1, at: new Date(5).toISOString(), kind: "released", party: "bytedance", to: "bytedance", flow: "support", subject: "s", records: 1, ...entry });
  const recipient = lanesOf(plans, passages.result(), analysis).find(({ name }) => name === "bytedance");
  return { abroad: recipient?.abroad, lane: recipient?.lanes.find(({ flow }) => flow === "support") };
}

test("a flow shows every form that it may give, the most revealing first", () => {
  const analysis = { flows: { support: ["clear", "token", "generalised"] } };
  assert.deepEqual(supportAfter([readPlan(document)], undefined, analysis).lane.marks, ["clear", "generalised", "token"]);
});

test("what went shows the form in which it went, whatever is agreed now", () => {
  const { lane } = supportAfter([readPlan(document)], { gives: { profile: { email: "token", zip: "redacted" } } });
  assert.deepEqual(lane.marks, ["token"]);
  const found = supportAfter([readPlan(document)], { gives: { profile: { birthdate: "year" } }, lookup: ["profile.email"] });
  assert.deepEqual(found.lane.marks, ["clear", "generalised"]);
  assert.deepEqual([lane.passage.clear, found.lane.passage.clear], [[], ["profile.email"]]);
});

test("what went by a flow, or to a party, that the agreement has no more still crossed the border", () => {
  const before = readPlan(document), gives = { profile: { email: "token" } };
  assert.match(document, SUPPORT);
  const withoutFlow = document.replace(SUPPORT, "");
  for (const now of [withoutFlow, withoutFlow.replace(/^ {2}bytedance: .*\n/m, "")]) {
    const { abroad, lane } = supportAfter([readPlan(now), before], { gives });
    assert.equal(abroad, true);
    assert.deepEqual([lane.isInForce, lane.passage.releases, lane.marks], [false, 1, ["token"]]);
    assert.equal(supportAfter([readPlan(now), before]).lane, undefined); // nothing went, and nothing may
  }
});

test("a release stays abroad when a later version's region includes its recipient", () => {
  const before = readPlan(document), now = { ...readPlan(document.replace(/(subjects:\s*\{?\s*)country: US(,?)/, (all, head, comma) => `${all}${comma ? " " : "\n  "}region: [US, CN]${comma}`)), version: 2 };
  assert.deepEqual(now.home, ["US", "CN"]);
  const passages = new Passages(0, 1000);
  passages.plans = [now, before];
  for (const agreement of [1, 1, 2]) passages.add({ agreement, at: new Date(5).toISOString(), kind: "released", party: "bytedance", to: "bytedance", flow: "support" });
  const places = lanesOf([now, before], passages.result()).filter(({ name }) => name === "bytedance");
  assert.deepEqual(places.map(({ abroad, lanes }) => [abroad, lanes.find(({ flow }) => flow === "support").passage.releases]), [[false, 1], [true, 2]]);
});

test("an expired way fills only a cell that would be empty", () => {
  const way = (category, mark, until) => ({ party: "p", category, mark, form: mark, until });
  const cells = [way("a", "clear", "2020-01-31"), way("a", "token"), way("b", "clear", "2020-01-31")];
  const on = (day) => [...cellsOf({ cells }, Date.parse(day)).values()].map(({ mark, isExpired }) => `${mark} ${isExpired}`);
  assert.deepEqual([on("2020-01-31"), on("2020-02-01")], [["clear false", "clear false"], ["token false", "clear true"]]);
});
