// Tickets for the staff of a confined app, from the request to the report. Run by test_admin_pages.py; each test continues the one before.
import assert from "node:assert/strict";
import { join } from "node:path";

import { showAll, showsWholeExport } from "./my-data-page.mjs";
import { callAs, given, looksGood } from "./visitor.mjs";
import { check, chooseKey, go, picture, row } from "./workload-pages.mjs";

const UNTICKETED = "An account was found with administrator’s rights in “site”, but no ticket";

let round = "";
/** Plays a mirror whose app has these administrators. The server trusts a report only if it answers an earlier response. */
async function reportRights(...holders) {
  for (let answer, count = 0; count < 2 || (answer.check && answer.revoke.length === 0); count++) {
    const report = JSON.stringify({ holders, more: false, round, restored: false, failing: "" });
    answer = await callAs("app-us", "/v1/mirror/rights", "POST", { "Content-Type": "application/json", "Holdfast-Protocol": "1" }, report);
    round = answer.round;
    assert.ok(count < 100);
  }
}
const ticketRow = (page, purpose) => page.locator(".tickets li", { hasText: purpose });

async function ask(page, purpose, account) {
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Request a ticket …" }).click();
  await dialog.getByLabel(/^Engineer/).fill(given.markup);
  await dialog.getByLabel(/^Account/).fill(account);
  await dialog.getByLabel("Purpose").fill(purpose);
  await picture(page, "ask");
  await dialog.getByRole("button", { name: "Send to oracle" }).click();
  await page.getByText("Access begins when it is approved").waitFor();
}

check("the agreement shows the terms for staff, their port and what they can see", { path: "#/agreement" }, async (page) => {
  await page.getByText("Staff of support-ie, under a ticket that oracle approves for at most 8 hrs").waitFor();
  await page.getByText(/not confirmed within 5 min/).waitFor();
  await page.getByText("Service accounts that keep their rights without a ticket: 7.").waitFor();
  await row(page, "desk.example").getByText("Staff with an open ticket").waitFor();
  assert.equal(await page.getByText("without a ticket", { exact: false }).and(page.locator(".refused")).count(), 0);
  await picture(page, "agreement");
  await page
    .locator(".matrix")
    .getByRole("button", { name: /site → staff/ })
    .first()
    .click();
  await page.getByText("Staff can read it while they administer the app").waitFor();
});

check("staff ask for rights, and for the staff port alone", { as: "party:support-ie", path: "#/border" }, async (page) => {
  await ask(page, "spam wave", "12");
  await ticketRow(page, "spam wave").getByText("Administrator’s rights in “site” for support-ie").waitFor();
  await ask(page, "monthly figures", "");
  await ticketRow(page, "monthly figures").getByText("The staff port of “site” for support-ie").waitFor();
});

check(
  "the approver sees the engineer and the account, approves one and refuses the other",
  { as: "party:oracle", path: "#/border" },
  async (page) => {
    const dialog = page.getByRole("dialog");
    await ticketRow(page, "spam wave")
      .getByRole("button", { name: /^Approve/ })
      .click();
    await dialog.getByText(given.markup).waitFor();
    assert.match(await dialog.innerText(), /Account: 12.*support-ie \(Ireland\).*order: approve ticket \d+ to administer site for 1h/s);
    await picture(page, "approve");
    await chooseKey(dialog, "oracle");
    await dialog.getByRole("button", { name: "Sign and approve as oracle" }).click();
    await ticketRow(page, "spam wave").getByText("The rights have not been granted yet").waitFor();
    await reportRights("7", "12");
    await ticketRow(page, "spam wave").getByText("The account has administrator’s rights").waitFor();
    await ticketRow(page, "monthly figures")
      .getByRole("button", { name: /^Refuse/ })
      .click();
    await dialog.getByLabel("Reason").fill("not now");
    await chooseKey(dialog, "oracle");
    await dialog.getByRole("button", { name: "Sign and refuse as oracle" }).click();
    await page.getByText(/You refused ticket/).waitFor();
    await go(page, "#/workloads");
    await page.locator(".ticket-facts", { hasText: "Administrator’s rights" }).getByText("Account: 12").waitFor();
    await picture(page, "workloads");
  },
);

check("the list of entries opens with those that are newer than the page", {}, async (page) => {
  await page.locator(".checked").waitFor();
  await reportRights("7", "12", "13");
  await reportRights("7", "12");
  await go(page, "#/evidence?kind=workload.rights");
  await page.getByText(UNTICKETED).waitFor();
});

check("the overseer learns of the open ticket, and of rights without one", { as: "party:treasury" }, async (page) => {
  await page.locator("[data-kind='staff.admitted']").getByRole("link", { name: "See the tickets" }).waitFor();
  const finding = page.locator("[data-kind='staff.unticketed']");
  await finding.getByText("An administrator had no ticket").waitFor();
  await picture(page, "findings");
  await finding.getByRole("link", { name: "See the administrators’ entries" }).click();
  await page.getByText(UNTICKETED).waitFor();
  await go(page, "#/evidence?check=1");
  await page.locator(".verdict.good").waitFor();
});

check("staff get a link to their port, and end the ticket", { as: "party:support-ie", path: "#/border" }, async (page) => {
  // No gateway runs here, so the test answers in the server's place.
  const url = "https://desk.example/.holdfast/sign-in?link=00";
  const time = new Date().toISOString();
  await page.route("**/v1/tickets/*/links", (route) =>
    route.fulfill({ status: 201, json: { expires: time, until: time, links: [{ host: "desk.example", url }] } }),
  );
  const own = ticketRow(page, "spam wave");
  await picture(page, "border");
  await own.getByRole("button", { name: /^Open the staff port/ }).click();
  assert.equal(await page.getByRole("link", { name: "Open desk.example" }).getAttribute("href"), url);
  await picture(page, "links");
  await page.keyboard.press("Escape");
  await own.getByRole("button", { name: /^End/ }).click();
  await page.getByRole("button", { name: "End permanently" }).click();
  await own.getByText("The end of the rights is not confirmed yet").waitFor();
  await reportRights("7");
  await own.getByText("The rights have ended").waitFor({ state: "attached" });
});

check(
  "the report says who, why, how long and who approved; only an auditor sees the name",
  { as: "party:treasury", path: "#/report" },
  async (page) => {
    const section = page.getByRole("region", { name: "Who could administer the app" });
    await section.getByText(given.markup).first().waitFor();
    assert.match(
      await section.innerText(),
      /support-ie\s+Engineer: .*Ireland, abroad\s+spam wave.*Approved by oracle for 1 hr.*Rights granted.*Rights ended.*Refused by oracle\s+\d.* UTC\s+not now.*but no ticket/s,
    );
    assert.match(
      await page.locator(".possible-transfers").innerText(),
      /Until .* administrators could.*without a ticket.*support-ie \(Ireland\) had a/s,
    );
    const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: /JSON/ }).click()]);
    await download.saveAs(join(given.folder, "report.json"));
    await picture(page, "report");
    await looksGood(page);
    await page.getByLabel("Language", { exact: true }).selectOption("fr");
    await page.getByText("Approuvé par oracle pour 1").waitFor();
    await picture(page, "report-fr");
  },
);

check("the public sees the ticket without the name", { path: "#/report" }, async (page) => {
  await page.getByText("shown only to auditors and the trustee").first().waitFor();
  assert.ok(!(await page.locator("main").innerText()).includes(given.markup));
});

check("a person reads on which days whose staff could see their data", { as: "subject:u-1" }, async (page) => {
  const days = await page.getByRole("region", { name: "When the app’s staff could see your data" }).innerText();
  assert.match(days, /Staff of support-ie \(Ireland, abroad\) could see your data (on|from) \d+ \w+ \d{4}/);
  assert.match(days, /An administrator without approval could see your data/);
  assert.match(await page.locator(".transfers").innerText(), /staff could see your data from: Ireland.*Until .*, the app’s administrators could/s);
  await picture(page, "my-data");
  await showAll(page);
  await showsWholeExport(page);
  await looksGood(page);
});
