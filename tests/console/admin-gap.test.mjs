// An agreement with a public port and no term for staff. Run by test_admin_pages.py.
import assert from "node:assert/strict";

import { check, go, picture, row } from "./workload-pages.mjs";

check("the public pages say that the app's administrators are not counted", { path: "#/report" }, async (page) => {
  await page.locator(".possible-transfers").getByText("The app’s administrators can read anybody’s data from any country").waitFor();
  await row(page, "port 8000").getByText("The app’s administrators can read data here without a ticket").waitFor();
  await picture(page, "gap-report");
  await go(page, "#/agreement");
  await page.getByText("They need no ticket, because the agreement has no terms for staff").waitFor();
  await row(page, "port 8000").getByText("Closed on this port: /admin", { exact: true }).waitFor();
});

check("a person reads it too", { as: "subject:u-1" }, async (page) => {
  assert.match(await page.locator(".transfers").innerText(), /^Your data may have gone abroad\s.*The app’s administrators can read your data/s);
  await picture(page, "gap-my-data");
});
