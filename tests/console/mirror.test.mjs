// Run by test_mirror_pages.py.
import { test } from "node:test";

import { visit } from "./visitor.mjs";

for (const path of ["#/border", "#/agreement", "#/report"]) {
  test(`${path} says that it covers only the vault`, () =>
    visit((page) => page.getByText(/covers only the vault\. app-us .* not logged/).waitFor(), { path }));
}

test("a person learns that the app has the data too, and follows an erasure", () =>
  visit(
    async (page) => {
      await page.getByText("The app can read that database without a log entry").waitFor();
      await page.getByRole("button", { name: "Delete my data …" }).click();
      await page.getByText(/must delete or anonymise your account in its database within 7.days/).waitFor();
    },
    { as: "subject:u-1" },
  ));
