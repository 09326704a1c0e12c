// Run by test_mirror_pages.py.
import { test } from "node:test";

import { showAll } from "./my-data-page.mjs";
import { callAs, looksGood, visit } from "./visitor.mjs";

for (const path of ["#/border", "#/agreement", "#/report"]) {
  test(`${path} says that it covers only the vault`, () =>
    visit((page) => page.getByText(/covers only the vault\. app-us .* not logged/).waitFor(), { path }));
}

let receipt;

test("a person learns that the app has the data too, and follows an erasure", () =>
  visit(
    async (page) => {
      await page.getByText("The app keeps its own copy.").waitFor();
      await showAll(page);
      await page.getByText("The app can read that database without a log entry").waitFor();
      await page.getByRole("button", { name: "Delete my data …" }).click();
      await page.getByText(/must delete or anonymise your account in its database within 7.days/).waitFor();
      await page.getByLabel("I understand").check();
      await page.getByRole("button", { name: "Delete permanently" }).click();
      await page.getByText(/The app \(app-us\)\s*Not finished yet/).waitFor();
      await looksGood(page);
      receipt = new URL(await page.getByRole("link", { name: /receipt=/ }).innerText()).hash;
    },
    { as: "subject:u-1" },
  ));

test("the receipt shows the app's outcome without a session, and the public pages count it", () =>
  visit(
    async (page) => {
      await page.getByText("Not finished yet").waitFor();
      const { notices } = await callAs("app-us", "/v1/notices", "GET");
      const said = JSON.stringify({ outcome: "residue-found", notices: [notices[0].notice] });
      await callAs("app-us", "/v1/notices/outcomes", "POST", { "Content-Type": "application/json" }, said);
      await page.getByRole("button", { name: "Check again" }).click();
      await page.getByText("some of your details remain").waitFor();
      await page.goto(page.url().slice(0, -3));
      await page.getByText("does not recognise the receipt").waitFor();
      await page.goto(new URL("#/report", page.url()).href);
      await page.reload();
      await page.getByText("app-us claimed the outcome “Residue found”").waitFor();
      await page.getByText("Residue found: 1").waitFor();
      await page.getByText(/own claim.*git history/).waitFor();
    },
    { path: receipt },
  ));

test("the receipt is in French too", () =>
  visit((page) => page.getByText("certaines de vos données subsistent").waitFor(), { path: receipt, locale: "fr-FR" }));
