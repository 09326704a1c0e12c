// What the border's picture makes of entries and agreements.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, test } from "node:test";

import { createServer } from "./vite.mjs";

const document = readFileSync(new URL("../e2e/agreement.yaml.in", import.meta.url), "utf8").replaceAll(/@[\w.]+@/g, "1");
const SUPPORT = /^ {2}support:\n(?: {4}.*\n)+/m;
let server, readPlan, lanesOf, Passages, makeSheet;

before(async () => {
  server = await createServer({ server: { middlewareMode: true, ws: false, watch: null }, appType: "custom", logLevel: "error", optimizeDeps: { noDiscovery: true } });
  ({ readPlan } = await server.ssrLoadModule("/src/agreement/plan.ts"));
  ({ makeSheet } = await server.ssrLoadModule("/src/agreement/sheet.ts"));
  ({ lanesOf } = await server.ssrLoadModule("/src/pages/lanes.ts"));
  ({ Passages } = await server.ssrLoadModule("/src/log/passages.ts"));
});
after(() => server.close());

/** The lane of support to bytedance, after a release that gave this. */
function supportAfter(plans, entry) {
  const passages = new Passages(0, 1000);
  if (entry) passages.add({ agreement: 1, at: new Date(5).toISOString(), kind: "released", party: "bytedance", to: "bytedance", flow: "support", subject: "s", records: 1, ...entry });
  const recipient = lanesOf(plans, passages.result()).find(({ name }) => name === "bytedance");
  return { abroad: recipient?.abroad, lane: recipient?.lanes.find(({ flow }) => flow === "support") };
}

test("a flow shows every form that it may give, the most revealing first", () => {
  assert.deepEqual(supportAfter([readPlan(document)]).lane.marks, ["clear", "generalised", "token"]);
  const redacted = document.replace("zip: first 3, language: clear", "zip: redacted, language: redacted").replace("birthdate: year", "birthdate: redacted");
  assert.deepEqual(supportAfter([readPlan(redacted)]).lane.marks, ["token"]);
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

test("the matrix marks the cells that only an expired flow fills", () => {
  const plan = readPlan(document.replace("  support:\n", "$&    until: 2020-01-31\n"));
  const expired = (at) => new Set(makeSheet(plan, Date.parse(at)).rows.flatMap(({ cells }) => cells.filter((cell) => cell?.isExpired).map(({ flow }) => flow)));
  assert.deepEqual([expired("2020-01-31"), expired("2020-02-01")], [new Set(), new Set(["support"])]);
});
