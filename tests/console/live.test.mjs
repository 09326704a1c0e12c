// The border's page follows the log: by the server's stream, and by asking now and then where there is none.
import assert from "node:assert/strict";
import { test } from "node:test";

import { fullTest } from "./level.mjs";
import { disclose, hurry, visit } from "./visitor.mjs";

const STREAM = "**/console-api/log-size";
/** How many releases the picture tells of. */
const count = (page) => page.locator(".picture a").filter({ hasText: /^support/ }).textContent().then((text) => Number(/(\d+) releases?/.exec(text)[1]));
const comes = (page, releases) => page.locator(".picture a").filter({ hasText: new RegExp(`^support ${releases} releases`) }).waitFor();

test("a release appears by itself, and nothing but the log is asked for it", () => visit(async (page, context, said) => {
  await context.addInitScript(() => { window.setInterval = () => 0; }); // so that the page can't ask by itself
  await page.reload();
  await page.getByText("Live", { exact: true }).waitFor();
  const before = await count(page), asked = [];
  page.on("request", (request) => asked.push(new URL(request.url()).pathname));
  await disclose();
  await comes(page, before + 1);
  assert.deepEqual(asked.filter((path) => !/^\/(log|console)\//.test(path)), []);
  // Of another page, and in a tab out of sight, there is no need for it.
  const ended = page.waitForEvent("requestfailed", (request) => request.url().endsWith("/log-size"));
  await page.getByRole("link", { name: "Agreement" }).click();
  await ended;
  assert.deepEqual(said, []);
}, { path: "#/border" }));

fullTest("a page that the browser keeps for the way back holds no stream, and goes on when it is back", () => visit(async (page) => {
  await page.getByText("Live", { exact: true }).waitFor();
  const turn = (name) => page.evaluate((type) => dispatchEvent(new PageTransitionEvent(type, { persisted: true })), name);
  const isStream = (request) => request.url().endsWith("/log-size");
  const [ended] = await Promise.all([page.waitForEvent("requestfailed", isStream), turn("pagehide")]);
  assert.ok(ended);
  await Promise.all([page.waitForRequest(isStream), turn("pageshow")]);
  await page.getByText("Live", { exact: true }).waitFor();
}, { path: "#/border" }));

test("where too many follow already, the page asks now and then", () => visit(async (page, context, said) => {
  await context.route(STREAM, (route) => route.fulfill({ status: 204 }));
  await hurry(context);
  const refused = page.waitForResponse(STREAM);
  await page.reload();
  await refused;
  const before = await count(page);
  await disclose();
  await comes(page, before + 1);
  assert.equal(await page.getByText("Live", { exact: true }).count(), 0);
  assert.deepEqual(said, []);
}, { path: "#/border" }));
