// What needs no page: how questions are read, where a change stands, and what a no to a use does.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { createServer } from "./vite.mjs";

let server;
const load = (path) => server.ssrLoadModule(path);
before(async () => {
  server = await createServer({ server: { middlewareMode: true, ws: false, watch: null }, appType: "custom", logLevel: "error", optimizeDeps: { noDiscovery: true } });
});
after(() => server.close());

test("a question may begin with a capital letter, end with its mark, and call data by their everyday name", async () => {
  const [{ toQuestion }, { en }, { fr }] = await Promise.all([load("/src/parts/question.ts"), load("/src/text/en.ts"), load("/src/text/fr.ts")]);
  for (const [typed, read, { terms } = en] of [
    ["Can bytedance learn e-mail?", "can bytedance learn user.contact.email"],
    ["who can learn email", "who can learn user.contact.email"],
    ["Who can learn Code postal as token", "who can learn user.contact.address.postal_code as token", fr],
    ["why can CN not learn postal code by support", "why can CN not learn user.contact.address.postal_code by support"],
    ["who can learn profile.email", "who can learn profile.email"],
    ["who can learn xyz", "who can learn xyz"],
    ["who can learn ", "who can learn "],
    ["What can CN learn", "what can CN learn"],
  ]) assert.equal(toQuestion(typed, terms), read);
});

test("a change of who signs stands at its line", async () => {
  const { placeOf } = await load("/src/pages/proposals/places.ts");
  const document = "agreement: us\nlog: x\nchanges:\n  # who signs\n  agreement: {signed-by: any 2}\n  suspend: {signed-by: any 1}\nflows:\n  agreement:\n";
  assert.equal(placeOf(document, "a change must be signed by any 2 of operator, trustee and overseer; before: all"), 5);
  assert.equal(placeOf(document, "a suspension must be signed by any 1; before: it was not possible"), 6);
  assert.equal(placeOf(document, "nobody can bring about a module any more; before: it had to be signed by operator"), 3);
  assert.equal(placeOf(document, "the evidence log's key has changed"), 2);
  assert.equal(placeOf(document, "the evidence must be cosigned by any 1; before: nobody"), 0);
});

test("a changed retention period points to `keep`, or to the collection if both are on one line", async () => {
  const { refineLine } = await load("/src/pages/proposals/places.ts");
  const document = "collections:\n  views: {from: app, keep: 1d}\n  profile:\n    fields:\n      keep: {type: text}\n\n# shorter\n    keep: 1y\nflows:\n";
  assert.equal(refineLine(document, "'profile' is kept for 1y; before: 5y", 3), 8);
  assert.equal(refineLine(document, "'views' is kept for 1d; before: 2d", 2), 2);
  assert.equal(refineLine(document, "'profile' holds one record; before: many", 3), 3);
});

test("a no says who goes on getting data, and why, and whether it shuts out the app", async () => {
  const { usesOf } = await load("/src/pages/my-data/uses.ts");
  const flow = (use, to, basis = "", other = {}) => ({ kind: "gives", toSubject: false, by: "", use, to, basis, ...other });
  const plan = { servedBy: [{ party: "app" }], flows: [
    flow("essential.service", "app"), flow("essential.service", "bank", "contract"), flow("essential.service.payments", "tax", "legal obligation"),
    flow("essential.service", "clinic", "vital interests", { by: "emergency" }), flow("marketing.mail", "shop", "consent"), flow("marketing", "shop", "contract"),
    flow("essential.service", "app", "", { toSubject: true }),
  ] };
  const said = (choices = []) => Object.fromEntries(usesOf(plan, choices).map((use) => [use.use, use]));
  const { "essential.service": service, "marketing.mail": mail, marketing } = said();
  assert.deepEqual(service.stays, [{ why: "contract", parties: ["bank"] }, { why: "legal obligation", parties: ["tax"] }, { why: "emergency", parties: ["clinic"] },
    { why: "own", parties: ["app"] }]);
  assert.deepEqual([mail.unasked, service.unasked.includes("app")], [[], true]);
  assert.deepEqual([service.shutsOut, mail.shutsOut, marketing.stays, mail.asksAlways], [["app"], [], [], true]);
  // Who objects to all and then asks for one gets the one.
  const later = said([{ use: "marketing", choice: "objected" }, { use: "marketing.mail", choice: "consented" }]);
  assert.deepEqual(later.marketing.stays, [{ why: "consent", parties: ["shop"] }]);
});

test("a flow is not among a person's uses after its last day", async () => {
  const { usesOf } = await load("/src/pages/my-data/uses.ts");
  const flow = (use, to, until) => ({ kind: "gives", toSubject: false, by: "", basis: "", use, to, until });
  const plan = { until: "", servedBy: [], flows: [flow("analytics", "lab", "2020-01-31"), flow("marketing", "shop", "2020-01-31"), flow("marketing", "app", "")] };
  const usesOn = (day) => usesOf(plan, [], false, Date.parse(day)).map(({ use, parties }) => [use, parties]);
  assert.deepEqual(usesOn("2020-01-31"), [["analytics", ["lab"]], ["marketing", ["shop", "app"]]]);
  assert.deepEqual(usesOn("2020-02-01"), [["marketing", ["app"]]]);
});

test("statistics, jobs and a flow to the person that needs consent each offer a choice", async () => {
  const { usesOf } = await load("/src/pages/my-data/uses.ts");
  const flows = [
    { use: "analytics", kind: "aggregate" }, { use: "finance", kind: "aggregate", basis: "legal obligation" },
    { use: "train_ai_system", kind: "run", makes: "model" }, { use: "functional", kind: "gives", toSubject: true, basis: "consent" },
  ];
  assert.deepEqual(usesOf({ servedBy: [], flows }, []).map((one) => [one.use, one.mayEnd, one.asks, one.hasStatistics, one.hasJobs]), [
    ["analytics", true, false, true, false], ["finance", false, false, true, false],
    ["train_ai_system", true, false, false, true], ["functional", true, true, false, false],
  ]);
});

test("whether data went abroad covers control, onward sharing and the channels without an entry for each person", async () => {
  const [{ judgeAbroad }, { readPlan }] = await Promise.all([load("/src/pages/my-data/abroad.ts"), load("/src/agreement/plan.ts")]);
  const plan = ({ trustee = "", port = "" } = {}) => readPlan(`{
    ${port && `workloads: {site: {party: app, staff: {rights: none}, ports: {web: {to: subjects, ${port}}}}},`} subjects: {country: DE, region: EU}, parties: {
    keeper: {role: trustee, country: FR, ${trustee}}, app: {role: recipient, country: DE}, maker: {role: operator, country: CN}}}`);
  const app = { to: "app", countries: ["DE"], abroad: false }, maker = { to: "maker", countries: ["CN"], abroad: true };
  const by = (channel) => ({ channels: [{ ...maker, channel }] });
  for (const [expected, held, plans = [plan()], onward = {}] of [
    ["unrecorded", { recipients: [app], channels: [{ channel: "log" }, { channel: "file-link" }] }],
    ["yes, released CN", { recipients: [app, maker], ...by("flow-errors") }],
    ["yes, released US", { recipients: [{ ...app, countries: ["DE", "US"], abroad: true }] }],
    ["yes, released IE", { recipients: [{ ...app, countries: ["IE"], abroad: true }] }],
    ["yes, held US", {}, [plan({ trustee: "controlled-by: [US]" })]],
    ["possible, reachable CN", { recipients: [app] }, [plan()], { app: ["CN"] }],
    ["possible, reachable CN", { holders: [maker] }],
    ["possible", { recipients: [{ ...app, linked: ["posts.video"] }] }],
    ...["destination", "workload-logs", "mirror", "escrow", "module-log", "a-new-kind"].map((channel) => ["possible, reachable CN", by(channel)]),
    ["possible, lost CN", { restored: { countries: ["CN"], links: false } }],
    ["possible", { restored: { countries: [], links: true } }],
    ["unrecorded", { restored: { countries: [], links: false } }],
    ["unrecorded", {}, [plan({ port: "https: {hosts: [a.example], isolated: true}" })]],
    ["possible", {}, [plan({ port: "https: {hosts: [a.example]}" })]],
    ["possible", {}, [plan({ port: "https: {hosts: [a.example], isolated: true, app-redirects: [app.shop://]}" })]],
    ["possible", {}, [plan(), plan({ port: "https: {hosts: [a.example], isolated: true, report-only: true}" })]],
    ["possible", {}, [plan({ port: "port: 80" })]],
    ["unrecorded, statistics CN", by("aggregate")],
    ["unrecorded, facts CN", by("audit")],
  ]) {
    const { verdict, ways } = judgeAbroad({ recipients: [], ...held }, plans, [{ onward, lesser_channels: ["aggregate", "audit", "flow-errors"] }]);
    assert.equal([verdict, ...ways.map(({ way, countries }) => `${way} ${countries}`)].join(", "), expected, JSON.stringify(held));
  }
});

test("a report names standing channels, holders, links and lost entries", async () => {
  const [{ findUncounted }, { readPlan }] = await Promise.all([load("/src/pages/report/uncounted.ts"), load("/src/agreement/plan.ts")]);
  const plan = readPlan(`{subjects: {country: DE}, parties: {keeper: {role: trustee, country: DE},
    app: {role: recipient, country: DE, shares-with: [maker]}, maker: {role: operator, country: CN}}}`);
  const analysis = { onward: { app: ["CN"] }, linking_flows: ["watch"], release_countries: ["CN"] };
  const find = (made, standing = []) => findUncounted({ told: { flows: [], recipients: [] }, restores: [], gaps: [], holders: [], ...made }, [plan], [{ ...analysis, standing }]);
  assert.deepEqual(find(), { ways: [], lost: [], hasLinks: false });
  assert.deepEqual(find({ restores: [{}] }), { ways: [], lost: ["CN"], hasLinks: true });
  assert.deepEqual(find({ told: { flows: [{ flow: "watch", releases: 1 }], recipients: [{ party: { name: "app" } }] } }),
    { ways: [{ party: "app", way: "onward", countries: ["CN"] }], lost: [], hasLinks: true });
  const { ways } = find({ holders: [{ party: "next", countries: ["US"] }] },
    [["maker", "escrow"], ["app", "mirror"], ["app", "a-new-kind"]].map(([party, channel]) => ({ party, channel, countries: ["CN"] })));
  assert.deepEqual(ways.map((one) => Object.values(one).join(" ")), ["maker escrow CN", "app mirror CN", "app other CN", "next custody US"]);
});

test("a name without a display name is spelt out", async () => {
  const { spellOut } = await load("/src/pages/my-data/names.ts");
  assert.deepEqual(["p_2_p_enabled", "p2p", "s_3_key", "column_2_fa", "address_2", "last-login-ip", "video_id"].map(spellOut),
    ["P2P enabled", "P2P", "S3 key", "Column 2FA", "Address 2", "Last login IP", "Video ID"]);
});
