// How the server does, for trustee and overseer.
import assert from "node:assert/strict";
import { test } from "node:test";

import { callAs, hurry, isGood, visit } from "./visitor.mjs";

test("the page is good", isGood("#/health", ".trio", "party:treasury"));

test("the trustee sees how the server does, and what is missing, with the command for it", () => visit(async (page, context, said) => {
  await page.getByRole("heading", { name: "There is no recent backup" }).waitFor();
  await page.getByText(/^holdfast backup \/backup\/.* --as oracle$/).waitFor();
  await page.getByRole("region", { name: "Limits" }).getByText("3 of 200").waitFor();
  await assert.rejects(callAs("bytedance", "/v1/nothing", "GET"));
  await hurry(context);
  await page.reload();
  await page.locator(".tiles div", { hasText: /^Refused \(4xx\)[1-9]/ }).waitFor(); // since the server started, as the page says
  await page.getByText("Show the chart as a table").click(); // there once two samples were taken
  assert.ok(await page.locator(".curve svg").count());
  assert.deepEqual(said, []);
}, { as: "party:oracle", path: "#/health" }));

test("what needs a hand stands first, and the trustee confirms the clock by a button", () => visit(async (page) => {
  const notices = [{ party: "bytedance", waiting: 3, overdue: 2, due: "2026-01-01T00:00:00.000Z" }, { party: "app-us", waiting: 1, overdue: 0, due: "2100-01-01T00:00:00.000Z" }];
  await page.route("**/v1/clock", (route) => route.fulfill({ json: { receipt: 1 } }));
  await page.route("**/v1/status", async (route) => {
    const answer = await route.fetch(), status = await answer.json();
    status.clock["clock.stepped"] = "the clock was set by two hours";
    status.storage.bytes_free = 1e8;
    for (const what of ["server", "console"]) {
      status.attention.push({ kind: "certificate.expiring", id: what, severity: "warning", text: "", parties: [], entries: [], since: status.clock.time, values: { what } });
    }
    status.certificates["server-until"] = new Date(Date.now() + 3 * 86_400_000).toISOString();
    return route.fulfill({ response: answer, json: status });
  });
  await page.route("**/console-api/session", async (route) => {
    const answer = await route.fetch();
    return route.fulfill({ response: answer, json: { ...(await answer.json()), "certificate-until": new Date(Date.now() + 5 * 86_400_000).toISOString() } });
  });
  await page.goto(page.url().replace(/#.*/, "#/health"));
  await page.reload();
  await page.getByRole("heading", { name: "The disk is nearly full" }).waitFor();
  assert.deepEqual((await page.locator(".finding h3").allTextContents()).slice(0, 4),
    ["The disk is nearly full", "The server’s clock needs confirmation", "The server’s certificate expires soon", "The console’s certificate expires soon"]);
  await page.getByRole("button", { name: /^Confirm that the time is/ }).click();
  const [confirmed] = await Promise.all([page.waitForRequest("**/v1/clock"), page.getByRole("dialog").getByRole("button", { name: /^Confirm/ }).click()]);
  assert.match(confirmed.postDataJSON().time, /^\d{4}-/);
  await page.route("**/v1/orders", (route) => route.fulfill({ json: { suspended: [], notices } }));
  await page.getByRole("link", { name: "Overview" }).click();
  await page.locator(".stopped-now").getByText("bytedance is late confirming 2 erasures").waitFor();
  assert.equal(await page.getByText("app-us is late").count(), 0);
  await page.unrouteAll({ behavior: "ignoreErrors" });
}, { as: "party:oracle" }));

test("unreachable witnesses and servers, and the queues", () => visit(async (page) => {
  await page.route("**/v1/status", async (route) => {
    const answer = await route.fetch(), status = await answer.json();
    const ago = (seconds) => new Date(Date.parse(status.clock.time) - seconds * 1000).toISOString();
    status.witnesses = [{ witness: "gone", problem: "connection refused" }, { witness: "silent", "behind-since": ago(301) }, { witness: "busy", "behind-since": ago(2) }, { witness: "there" }];
    status.servers = [{ id: 1, name: "east", state: "leading" }, { id: 2, name: "west", state: "away" }, { id: 3, name: "north", state: "following" }];
    return route.fulfill({ response: answer, json: status });
  });
  await page.route("**/metrics", (route) => route.fulfill({ body: 'holdfast_statistic{name="evidence_waiting"} 12\nholdfast_statistic{name="erasures_waiting"} 7\n' }));
  await page.getByRole("link", { name: "Health" }).click();
  const found = (title) => page.locator(".finding", { hasText: title }), named = (title) => found(title).locator("b").allTextContents();
  await found("A server is unreachable").waitFor();
  assert.deepEqual(await named("A witness is unreachable"), ["gone", "silent"]);
  assert.deepEqual(await named("A server is unreachable"), ["west (2)"]);
  assert.deepEqual(await page.locator(".tiles div", { hasText: "waiting" }).allTextContents(), ["Entries waiting to be written12", "Erasures waiting7"]);
  await page.unrouteAll({ behavior: "ignoreErrors" });
}, { as: "party:oracle" }));

test("to the operator the page says that it is for others", () => visit(async (page) => {
  await page.getByRole("heading", { name: "You do not have access to this page" }).waitFor();
}, { as: "party:bytedance", path: "#/health" }));
