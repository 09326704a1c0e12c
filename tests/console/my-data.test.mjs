// What a person sees and does with their own data.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";

import { fullTest } from "./level.mjs";
import { fold, openDownloads, showAll } from "./my-data-page.mjs";
import { callAs, given, isGood, server, visit } from "./visitor.mjs";

const saved = async (page, act) => {
  const [download] = await Promise.all([page.waitForEvent("download"), act()]);
  return { name: download.suggestedFilename(), text: await readFile(await download.path(), "utf8") };
};

test("the page is good", isGood("#/my-data", ".use", "subject:u-2"));

test("a person begins at their own data, and sees who got what, each time with its proof", () => visit(async (page, _, said) => {
  await page.getByRole("heading", { name: "Your data", exact: true }).waitFor();
  assert.equal(await page.getByRole("navigation").getByRole("link").count(), 2); // their own page, and a way to the open ones
  assert.ok((await fold(page, "Profile").textContent()).includes(given.markup));
  assert.equal(await page.locator("main img").count(), 0);
  await showAll(page);
  const card = page.locator(".card", { has: page.getByRole("heading", { name: "bytedance" }) }).locator(".release").first();
  await card.getByText("only the year").waitFor();
  await card.getByText(/^Once, on /).waitFor();
  await card.getByRole("button", { name: "Show each release" }).click();
  await card.getByText("verified each of these in the signed audit log").waitFor();
  assert.equal(await card.locator(".times li").count(), 1);
  const proof = await saved(page, () => card.getByRole("button", { name: "Save the proof" }).click());
  assert.match(proof.text, /^c2sp\.org\/tlog-proof@v1\nindex \d+\n/);
  assert.deepEqual(said, []);
}, { as: "subject:u-1" }));

test("a rate limit says what happened and when to try again", () => visit(async (page) => {
  await page.getByRole("heading", { name: "Your data", exact: true }).waitFor();
  await page.route("**/export", (route) => route.fulfill({ status: 429, headers: { "Retry-After": "90" }, json: { code: "subject.rate" } }), { times: 1 });
  await page.reload();
  const alert = page.getByRole("alert");
  await alert.getByRole("heading", { name: "Too many requests in a short time" }).waitFor();
  await alert.getByText("You can try again in 2 minutes.").waitFor();
  await alert.getByRole("button", { name: "Try again" }).click();
  await page.getByRole("heading", { name: "Your data", exact: true }).waitFor();
}, { as: "subject:u-2" }));

test("they take it along, as JSON and as tables", () => visit(async (page) => {
  await openDownloads(page);
  const whole = await saved(page, () => page.getByRole("button", { name: "Download all (JSON)" }).click());
  assert.equal(JSON.parse(whole.text).collections.views.records.length, 60);
  const table = await saved(page, () => page.getByRole("button", { name: "Views (CSV)" }).click());
  assert.equal(table.name, "views.csv");
  assert.equal(table.text.split("\r\n").length, 62);
  assert.match(table.text, /^\ufeffkey,deposited,video,watched,at\r\n/);
}, { as: "subject:u-1" }));

test("no value becomes a formula, whichever separator a spreadsheet splits at", async () => {
  const cells = [
    ["a;=1+1", `"a;'=1+1"`], ["=1+1", "'=1+1"], [" @SUM(1)", " '@SUM(1)"], ["a\t+A1", `"a\t'+A1"`], ["a\n-A1;b", `"a\n'-A1;b"`],
    ['a; "=1+1";', `"a; ""'=1+1"";"`], ["a;b", '"a;b"'], ["a,=1", '"a,=1"'], ["1 + 1 = 2", "1 + 1 = 2"], ["-12.5", "-12.5"], ["+1 415 555 0100", "+1 415 555 0100"],
  ];
  const rows = cells.map(([video], number) => `${JSON.stringify({ subject: "formulas", event: String(10 + number), video })}\n`);
  await callAs("app-us", "/v1/collections/views/import", "POST", { "Content-Type": "application/x-ndjson" }, rows.join(""));
  await visit(async (page) => {
    await openDownloads(page);
    const { text } = await saved(page, () => page.getByRole("button", { name: "Views (CSV)" }).click());
    assert.deepEqual(text.split("\r\n").slice(1, -1).map((row) => row.replace(/^\d+,[^,]+,/, "")), cells.map(([, cell]) => cell));
  }, { as: "subject:formulas" });
});

test("a number has the digits that were put in, however many, on the page and in what is taken along", () => visit(async (page) => {
  await showAll(page);
  await fold(page, "Profile").getByText(given.digits, { exact: true }).waitFor();
  await openDownloads(page);
  for (const name of ["Profile (CSV)", "Download all (JSON)"]) {
    assert.match((await saved(page, () => page.getByRole("button", { name }).click())).text, new RegExp(`\\b${given.digits}\\b`));
  }
}, { as: "subject:u-1" }));

test("they object and take that back, pause and go on", () => visit(async (page) => {
  await showAll(page);
  const use = page.locator(".use", { has: page.getByRole("heading", { name: "Customer support" }) });
  await use.getByRole("button", { name: "I object" }).click();
  await use.getByText("You objected on").waitFor();
  await use.getByRole("button", { name: "Withdraw my choice" }).click();
  await use.getByText("unless you object").waitFor();
  await page.getByRole("button", { name: "Pause my data" }).click();
  await page.getByText("You have paused the use of your data.").waitFor();
  await page.getByRole("button", { name: "Resume" }).click();
  await page.getByText("You have paused the use of your data.").waitFor({ state: "detached" });
}, { as: "subject:u-2" }));

test("before a no shuts out the app it is asked for; what nobody holds of them was given to nobody", () => visit(async (page) => {
  await showAll(page);
  const use = page.locator(".use", { has: page.getByRole("heading", { name: "Providing the service" }) });
  const ask = () => use.getByRole("button", { name: "I object …" }).click();
  await ask();
  const dialog = page.getByRole("dialog", { name: /^Object to / });
  await dialog.getByText("app-us will not be able to read your data for this purpose").waitFor();
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await ask();
  await dialog.getByRole("button", { name: "Object anyway" }).click();
  await use.getByText("You objected on").waitFor();
  await assert.rejects(callAs("app-us", "/v1/flows/account/subjects/u-2", "GET"), /subject\.objected/);
  await use.getByRole("button", { name: "Withdraw my choice" }).click();
  await use.getByText("unless you object").waitFor();
}, { as: "subject:u-2" }));

test("a person erases themselves, after a warning, and gets a receipt that holds", () => visit(async (page) => {
  await page.getByRole("button", { name: "Delete my data" }).click();
  const now = page.getByRole("button", { name: "Delete permanently" });
  await now.click();
  await page.locator("dialog input:invalid:focus").waitFor();
  await page.getByText(/Data already released to (app-us and bytedance|bytedance and app-us) is not deleted/).waitFor();
  await page.getByRole("checkbox").check();
  await now.click();
  await page.getByRole("heading", { name: "The trustee has deleted your records" }).waitFor();
  const receipt = await saved(page, () => page.getByRole("button", { name: "Save the proof" }).click());
  const entry = await saved(page, () => page.getByRole("button", { name: "Save the log entry" }).click());
  await page.goto(`${server.url}#/evidence`);
  await page.locator("input[type=file]").setInputFiles([receipt, entry].map(({ name, text }) => ({ name, mimeType: "text/plain", buffer: Buffer.from(text) })));
  await page.getByText("The receipt is valid").waitFor();
  await page.getByText("not fetched from the server").waitFor();
}, { as: "subject:u-3" }));

fullTest("who is not signed in, and a party, are told the way", () => visit(async (page) => {
  await page.getByRole("heading", { name: "You do not have access to this page" }).waitFor();
  await page.getByRole("button", { name: "Sign out" }).click();
  await page.getByRole("heading", { name: "Sign in to see this page" }).waitFor();
}, { as: "party:treasury", path: "#/my-data" }));
