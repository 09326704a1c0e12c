// A next version of the agreement: written, proposed, signed by each party and brought into force. Last of its server's tests: it changes the agreement.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";

import { fullTest } from "./level.mjs";
import { given, isGood, server, visit } from "./visitor.mjs";

const keyOf = (party) => join(given.folder, `${party}.key`);
const draft = (page) => page.getByRole("textbox", { name: "Draft agreement" });

test("the pages are good", async () => {
  await isGood("#/proposals", ".empty", "party:oracle")();
  await isGood("#/proposals?write=1", ".state .good", "party:oracle")();
});

test("what is wrong with a draft, and what it opens, stands beside its line; questions about it are answered", () => visit(async (page, _, said) => {
  const text = await draft(page).inputValue();
  assert.match(text, /^version: 2$/m);
  await draft(page).fill(text.replace("email: token", "email: clear"));
  const note = page.locator(".margin .error", { hasText: "user.contact.email can reach CN" });
  await note.waitFor();
  await note.getByRole("button", { name: /^Line / }).click();
  assert.match(await draft(page).evaluate((area) => area.value.slice(area.selectionStart, area.selectionEnd)), /email: clear/);
  assert.ok(await page.getByRole("button", { name: "Submit the proposal" }).isDisabled());
  await draft(page).fill(text.replace("version: 2", "version: 7"));
  await page.locator(".margin .error", { hasText: "The next version must be version 2 of “us-users”." }).waitFor();
  await page.getByRole("button", { name: "Go to the first error" }).click();
  assert.equal(await draft(page).evaluate((area) => area.value.slice(area.selectionStart, area.selectionEnd)), "version: 7");
  assert.ok(await page.getByRole("button", { name: "Submit the proposal" }).isDisabled());
  await draft(page).fill(text.replace("agreement: {signed-by: [operator, trustee, overseer]}", "agreement: {signed-by: any 2}"));
  await page.locator(".margin .opens", { hasText: "a change must be signed by any 2" }).getByRole("button", { name: /^Line [1-9]/ }).click();
  assert.match(await draft(page).evaluate((area) => area.value.slice(area.selectionStart, area.selectionEnd)), /any 2/);
  await draft(page).fill(text.replace(/keep: \w+/, "keep: 2d"));
  await page.locator(".margin .opens", { hasText: "Destroys data" }).getByRole("button", { name: /^Line / }).click();
  assert.match(await draft(page).evaluate((area) => area.value.slice(area.selectionStart, area.selectionEnd)), /keep: 2d/);
  await page.getByLabel(/^Question/).fill("Can bytedance learn name?");
  await page.getByRole("button", { name: "Ask" }).click();
  await page.locator(".ask [role=status]").getByText(/bytedance/).first().waitFor();
  assert.deepEqual(said, []);
}, { as: "party:treasury", path: "#/proposals?write=1" }));

fullTest("a draft that was typed while the server was away is checked when it is back", () => visit(async (page, context) => {
  await page.getByText("No errors").waitFor();
  await context.route("**/v1/drafts/check", (route) => route.abort());
  await draft(page).fill(`${await draft(page).inputValue()}# typed while it was away\n`);
  await page.getByText("Not checked yet").waitFor();
  await context.unroute("**/v1/drafts/check");
  await page.getByText("No errors").waitFor();
  await page.getByRole("heading", { name: "The server is not responding" }).waitFor({ state: "detached" });
}, { as: "party:treasury", path: "#/proposals?write=1" }));

test("what was typed outlives the session", () => visit(async (page) => {
  const typed = `${await draft(page).inputValue()}# not lost\n`;
  await page.getByText("No errors").waitFor(); // else that check would find the session ended, and open the dialog under what is typed
  await server.endSession(page);
  await draft(page).fill(typed);
  const dialog = page.getByRole("dialog", { name: "You were signed out" });
  await dialog.locator("input[type=file]").setInputFiles(keyOf("treasury"));
  await dialog.getByRole("button", { name: "Sign in as treasury" }).click();
  await dialog.waitFor({ state: "detached" });
  assert.equal(await draft(page).inputValue(), typed);
  await page.getByText("No errors").waitFor(); // it is checked anew
  await page.reload();
  assert.equal(await draft(page).inputValue(), typed);
}, { as: "party:treasury", path: "#/proposals?write=1" }));

test("each party reads and signs a proposal, and the last one brings it into force", async () => {
  let address;
  await visit(async (page) => {
    await draft(page).fill((await draft(page).inputValue()).replace("birthdate: year", "birthdate: month"));
    await page.locator(".margin .opens").getByText("date_of_birth reaches 'bytedance'").waitFor();
    await page.getByRole("button", { name: "Submit the proposal" }).click();
    await page.getByRole("heading", { name: "Sign the proposal" }).waitFor();
    address = await page.evaluate("location.hash");
  }, { as: "party:bytedance", path: "#/proposals?write=1" });
  for (const party of ["bytedance", "oracle", "treasury"]) {
    await visit(async (page) => {
      await page.getByText("Changes that widen access, relax rules or destroy data").waitFor();
      assert.match(await page.locator(".document .fresh").last().textContent(), /birthdate: month/);
      await page.locator("form input[type=file]").setInputFiles(keyOf(party));
      await page.getByRole("button", { name: `Sign as ${party}` }).click();
      if (party !== "treasury") return page.getByText("You have signed.").waitFor();
      await page.getByRole("button", { name: "Adopt this version" }).click();
      await page.getByRole("button", { name: "Adopt now" }).click();
      await page.getByRole("heading", { name: "Version 2 is in force" }).waitFor();
    }, { as: `party:${party}`, path: address });
  }
});

test("two versions stand side by side, what the new one opens first, for whoever is not signed in too", () => visit(async (page, _, said) => {
  await page.getByRole("link", { name: "What changed since version 1" }).click();
  await page.getByRole("heading", { name: "What changed from version 1 to 2" }).waitFor();
  const first = page.locator(".rules li").first();
  await first.getByText("date_of_birth reaches 'bytedance'").waitFor();
  const row = page.locator(".versions tr", { has: page.locator("td.old") }).filter({ hasText: "birthdate" });
  assert.match(await row.locator("td.old").textContent(), /birthdate: year/);
  assert.match(await row.locator("td.now").textContent(), /birthdate: month/);
  await first.getByRole("button", { name: /^Line / }).click();
  assert.match(await page.locator(".versions [aria-current]").textContent(), /birthdate: month/);
  await page.getByRole("button", { name: /^Show \d+ unchanged lines?$/ }).first().click();
  assert.deepEqual(said, []);
}, { path: "#/agreement" }));

test("in French the page says in its own words who learns what, and which explanations come in English", () => visit(async (page) => {
  const row = page.locator(".shifts tr", { hasText: "Date de naissance" });
  await row.getByText("bytedance").waitFor();
  assert.deepEqual((await row.locator("td").allTextContents()).map((text) => text.replace(/\s/g, " ")), ["bytedance", "G Généralisé : l’année seulement", "G Généralisé : le mois et l’année seulement"]);
  await page.getByText("qui ne les donne qu’en anglais").waitFor();
}, { path: "#/agreement?version=2&since=1", locale: "fr-FR" }));

fullTest("the page of two versions is good", isGood("#/agreement?version=2&since=1", ".rules li"));

test("before values go, whoever brings a version into force is told of how many people, and asked", async () => {
  let address;
  await visit(async (page) => {
    await draft(page).fill((await draft(page).inputValue()).replace("language: {type: text, category: user.demographic.language}",
      "language: {type: boolean, category: user.demographic.language, convert: {else: removed}}"));
    await page.getByText("No errors").waitFor();
    await page.getByRole("button", { name: "Submit the proposal" }).click();
    await page.getByRole("heading", { name: "Sign the proposal" }).waitFor();
    address = await page.evaluate("location.hash");
  }, { as: "party:oracle", path: "#/proposals?write=1" });
  for (const party of ["bytedance", "oracle", "treasury"]) {
    await visit(async (page, _, said) => {
      await page.locator("form input[type=file]").setInputFiles(keyOf(party));
      await page.getByRole("button", { name: `Sign as ${party}` }).click();
      if (party !== "treasury") return page.getByText("You have signed.").waitFor();
      const question = page.getByRole("dialog", { name: "This permanently removes data" }), go = question.getByRole("button", { name: /^Remove the data/ });
      await page.getByRole("button", { name: "Adopt this version" }).click();
      await question.getByText(/(\d) of \1 people with this field lose its value/).waitFor();
      assert.ok(await go.isDisabled());
      await question.getByRole("button", { name: "Cancel" }).click();
      await page.getByRole("button", { name: "Adopt this version" }).click();
      await question.getByRole("checkbox").check();
      await go.click();
      await page.getByRole("heading", { name: /^✓ Version \d is in force/ }).waitFor();
      assert.deepEqual(said, []);
    }, { as: `party:${party}`, path: address });
  }
});
