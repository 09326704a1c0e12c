// Stopping what goes to a party by one signature, and letting it go on.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";

import { fullTest, IS_FULL } from "./level.mjs";
import { callAs, disclose, given, isGood, visit } from "./visitor.mjs";

const key = join(given.folder, "treasury.key");
const panel = (page) => page.getByRole("region", { name: "Suspensions" });

async function sign(page, button, own = key) {
  const dialog = page.getByRole("dialog");
  await dialog.locator("form input[type=file]").setInputFiles(own);
  await dialog.getByRole("button", { name: button }).click();
  await dialog.getByRole("link", { name: /^Entry \d+$/ }).waitFor();
  await dialog.getByRole("button", { name: "Close" }).last().click();
}

test("the overseer stops all that goes to a party; the page shows what is signed", () => visit(async (page, _, said) => {
  await disclose();
  await page.getByRole("button", { name: "Suspend …" }).click();
  const dialog = page.getByRole("dialog", { name: "Suspend" });
  await dialog.getByLabel("Target").selectOption("party bytedance");
  await dialog.getByLabel("Reason").fill("the audit\u202e of 3 March");
  const text = await dialog.locator("pre").textContent();
  assert.match(text, /^Holdfast order\nagreement: us-users\norder: suspend party bytedance\nsigned: \d{4}-\d\d-\d\dT[\d:.]+Z\nreason: the audit of 3 March\n$/);
  const sent = page.waitForRequest((request) => request.url().endsWith("/v1/orders") && request.method() === "POST");
  await sign(page, "Sign and suspend as treasury");
  assert.ok((await sent).postData().startsWith(`${text}\n\u2014 treasury `));
  await panel(page).getByText("Releases to bytedance are suspended").waitFor();
  await assert.rejects(disclose, /party\.suspended/);
  assert.deepEqual(said, []);
}, { as: "party:treasury", path: "#/border" }));

test("everybody sees what is stopped, by whom, and only who may has the button", async () => {
  for (const [path, as] of [["#/"], ["#/border", "party:bytedance"], ...(IS_FULL ? [["#/border"], ["#/agreement"]] : [])]) {
    await visit(async (page) => {
      await panel(page).getByText("the audit of 3 March").waitFor();
      await panel(page).getByText(/by order of treasury/).waitFor();
      assert.equal(await panel(page).getByRole("button", { name: "Resume" }).count(), 0);
    }, { path, ...(as && { as }) });
  }
  await isGood("#/border", ".stopped-now button", "party:treasury")();
});

test("it goes on by another signature", () => visit(async (page) => {
  await page.getByRole("button", { name: "Resume … bytedance" }).click();
  assert.match(await page.getByRole("dialog").locator("pre").textContent(), /\norder: resume [0-9a-f]{64}\n/);
  await sign(page, "Sign and resume as treasury");
  await panel(page).getByText("Releases to bytedance are suspended").waitFor({ state: "detached" });
  await disclose();
}, { as: "party:treasury", path: "#/agreement" }));

test("the overseer revokes a certificate by its number, for good", () => visit(async (page, _, said) => {
  await callAs("spare", "/v1/flows/account/subjects/u-2", "GET");
  await page.getByRole("button", { name: "Suspend …" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Target").selectOption("certificate app-us");
  await dialog.getByLabel("Serial number").fill("no number");
  assert.equal(await dialog.locator("pre").count(), 0);
  await dialog.getByLabel("Serial number").fill(given.spareSerial.toLowerCase().replace(/..(?=.)/g, "$&:"));
  await dialog.getByLabel("Duration").selectOption("Permanent");
  assert.ok((await dialog.locator("pre").textContent()).includes(`\norder: revoke certificate ${given.spareSerial} of app-us\n`));
  await sign(page, "Sign and revoke as treasury");
  await panel(page).getByText("1 order revokes certificates permanently").click();
  await panel(page).getByText(`The certificate ${given.spareSerial} is blocked`).waitFor();
  await assert.rejects(callAs("spare", "/v1/flows/account/subjects/u-2", "GET"));
  await callAs("app-us", "/v1/flows/account/subjects/u-2", "GET");
  assert.deepEqual(said, []);
}, { as: "party:treasury", path: "#/border" }));

fullTest("a party revokes all its own certificates from before a day, and can stop nothing else", () => visit(async (page) => {
  await page.getByRole("button", { name: "Block a certificate …" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Target").waitFor();
  assert.deepEqual(await dialog.getByLabel("Target").locator("option").allTextContents(), ["Choose …", "bytedance: one certificate", "bytedance: all earlier certificates"]);
  await dialog.getByLabel("Target").selectOption("certificates bytedance");
  await dialog.getByLabel("Issued before").fill("2020-01-01");
  assert.match(await dialog.locator("pre").textContent(), /\norder: revoke certificates of bytedance before 2020-01-01T00:00:00\.000Z\n/);
  await sign(page, "Sign and revoke as bytedance", join(given.folder, "bytedance.key"));
  await panel(page).getByText("2 orders revoke certificates permanently").waitFor();
}, { as: "party:bytedance", path: "#/agreement" }));

fullTest("what two orders stopped does not go on when one of them is lifted, and the page says so", () => visit(async (page) => {
  const dialog = page.getByRole("dialog");
  for (const choice of ["flow support", "party bytedance"]) {
    await page.getByRole("button", { name: "Suspend …" }).click();
    await dialog.getByLabel("Target").selectOption(choice);
    await sign(page, "Sign and suspend as treasury");
  }
  await page.getByRole("button", { name: "Resume … support" }).click();
  await dialog.locator("form input[type=file]").setInputFiles(key);
  await dialog.getByRole("button", { name: "Sign and resume as treasury" }).click();
  await dialog.getByRole("heading", { name: "This order is lifted, but releases have not resumed" }).waitFor();
  await dialog.getByText("Releases to bytedance are suspended").waitFor();
  await dialog.getByRole("button", { name: "Close" }).last().click();
  await page.getByRole("button", { name: "Resume … bytedance" }).click();
  await sign(page, "Sign and resume as treasury");
  await disclose();
}, { as: "party:treasury", path: "#/border" }));
