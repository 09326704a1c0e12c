// Split entries, with and without their private parts. Run by test_auditors.py.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";

import { showAll } from "./my-data-page.mjs";
import { given, server, visit } from "./visitor.mjs";

const go = (page, hash) => page.evaluate((to) => { location.hash = to; }, hash);
const supportRow = (page) => page.locator("tr", { has: page.getByRole("link", { name: "support", exact: true }) });
const people = (page, text) => supportRow(page).locator("[data-label=People]").getByText(text, { exact: true }).waitFor();

test("the public is told what was not checked, and sees no wrong figure", () => visit(async (page, _, said) => {
  await page.getByText("PARTLY CHECKED").waitFor();
  assert.match(await page.locator(".verdict").textContent(), /limits on subjects, devices, records and sizes/);
  await page.getByText("bytedance received data about one person").first().waitFor();
  await go(page, "#/border");
  await people(page, "unknown");
  await page.locator("table").getByRole("link", { name: "Exports passed on" }).waitFor();
  await go(page, "#/report");
  await page.getByText("2 releases; people, records and size are unknown").waitFor();
  await page.getByRole("heading", { name: /^app-us/ }).waitFor();
  assert.deepEqual(said, []);
}, { path: "#/evidence?check=1" }));

test("an auditor sees every figure, and none after signing out", () => visit(async (page, _, said) => {
  await people(page, "2");
  await go(page, "#/evidence?check=1");
  await page.locator(".verdict.good").waitFor();
  await go(page, "#/report");
  await page.getByText(/^2 releases, 2 records, 2 people/).waitFor();
  assert.equal(await page.getByText("PARTLY CHECKED").count(), 0);
  await page.getByRole("button", { name: "Sign out" }).click();
  await page.getByRole("link", { name: "Sign in" }).first().waitFor();
  await go(page, "#/border");
  await people(page, "unknown");
  assert.deepEqual(said, []);
}, { as: "party:treasury", path: "#/border" }));

test("a person's export is checked against the commitments", () => visit(async (page, _, said) => {
  await page.getByText("about you against the signed audit log").waitFor();
  await showAll(page);
  for (const text of ["only the year", "It downloaded a copy of all your data", "It received a link to this page"]) {
    const card = page.locator(".release", { hasText: text });
    await card.getByRole("button", { name: "Show each release" }).click();
    await card.getByText("verified each of these in the signed audit log").waitFor();
    assert.equal(await card.locator(".times li").count(), 1);
  }
  await page.getByText("The public", { exact: true }).waitFor();
  await page.getByText("but not your pseudonym").waitFor();
  assert.deepEqual(said, []);
}, { as: "subject:u-1" }));

test("a changed private part in the export is found", () => visit(async (page) => {
  await page.route("**/export", async (route) => {
    const held = await (await route.fetch()).json();
    held.entries[0].private = held.entries[0].private.replace('"records":1', '"records":2');
    await route.fulfill({ json: held });
  });
  await page.goto(await server.linkFor("u-2"));
  await page.getByText("Your copy does not match the signed audit log").waitFor();
}));

test("a mirror's private parts are checked", () => visit(async (_, context) => {
  for (const [name, verdict] of [["honest", /^✓ Checked \d+ entries: the signatures are valid/], ["forged", /not the one that it commits to/], ["missing", /private part is missing/]]) {
    const page = await context.newPage();
    await page.goto(pathToFileURL(join(given.dist, "verifier.html")).href);
    await page.locator("input[webkitdirectory]").setInputFiles(join(given.folder, name));
    await page.locator(".status.good").waitFor({ state: "attached" });
    await go(page, "#/evidence?check=1");
    assert.match(await page.locator(".verdict").textContent(), verdict);
    await page.close();
  }
}));
