// The agreement and two flows have a last day, that of `history` is over, and the overseer's key was replaced without its signature.
import assert from "node:assert/strict";
import { test } from "node:test";

import { fullTest } from "./level.mjs";
import { given, looksGood, server, visit } from "./visitor.mjs";

const day = (name, locale = "en-GB") => new Date(given.lastDays[name]).toLocaleDateString(locale, { dateStyle: "long", timeZone: "UTC" });
const until = (name) => `Valid until ${day(name)} (UTC)`;
const ENDS = [`The agreement “us-users” · ${until("agreement")}`, `The flow “history” · Expired after ${day("history")} (UTC)`, `The flow “support” · ${until("support")}`];
const REPLACED = "The key of treasury was replaced without its signature";
const REPORT = `#/report?from=${given.lastDays.history}&to=${given.lastDays.support}`;

async function endsOn(page, name = "Expiry dates") {
  const list = page.getByRole("list", { name });
  await list.waitFor();
  return list.getByRole("listitem").allTextContents();
}

test("last days stand with the agreement and its flows, also west of Greenwich", () => visit(async (page) => {
  await page.locator(".figures").getByText(until("agreement")).waitFor();
  await page.goto(`${server.url}#/agreement`);
  assert.deepEqual(await endsOn(page), ENDS);
  await page.getByRole("row", { name: /user.contact.email/ }).getByRole("button", { name: "Token" }).click();
  await page.locator(".reason").getByText(until("support")).waitFor();
  await page.goto(`${server.url}#/border`);
  await page.getByRole("row", { name: /^account.*app-us/ }).getByText(until("agreement")).waitFor();
  await page.getByRole("row", { name: /^support/ }).filter({ hasText: until("support") }).getByRole("link").click();
  await page.locator(".flow-panel").getByText(until("support")).waitFor();
}, { timezoneId: "Pacific/Honolulu" }));

test("after a flow's last day the matrix says that it has expired", () => visit(async (page) => {
  await page.clock.setFixedTime(Date.parse(given.lastDays.support) + 2 * 86_400_000);
  await page.goto(`${server.url}#/agreement`);
  await page.getByRole("row", { name: /user.contact.email/ }).getByRole("button", { name: "“support” has expired" }).click();
  await page.locator(".reason").getByText(`Expired after ${day("support")} (UTC)`).waitFor();
  assert.doesNotMatch(await page.locator(".reason").textContent(), /until/i);
}));

test("the report and the verdict tell of the key", () => visit(async (page) => {
  assert.deepEqual(await endsOn(page), ENDS);
  await page.getByText(REPLACED).waitFor();
  await looksGood(page);
  await page.goto(`${server.url}#/evidence?check=1`);
  assert.match(await page.locator(".checking .verdict").textContent(), new RegExp(`${REPLACED}.*treasury\\+.*✓`));
  await looksGood(page);
}, { path: REPORT }));

test("the server's ends are findings where they are near", () => visit(async (page) => {
  await page.locator(".finding", { hasText: "A flow expires soon" }).getByText(day("support")).waitFor();
  await page.locator(".finding", { hasText: "A flow has expired" }).getByText("The flow “history”").waitFor();
  assert.equal(await page.getByText(day("agreement")).count(), 0);
}, { as: "party:oracle" }));

fullTest("in French", () => visit(async (page) => {
  assert.ok((await endsOn(page, "Les échéances"))[0].includes(day("agreement", "fr-FR")));
  await page.getByText("La clé de treasury a été remplacée sans sa signature").waitFor();
}, { path: REPORT, locale: "fr-FR" }));
