// Confined workloads, for the public, the parties and a person. Run by test_workloads.py; later tests change what earlier ones read.
import assert from "node:assert/strict";

import { showAll, showsWholeExport } from "./my-data-page.mjs";
import { given, looksGood } from "./visitor.mjs";
import { check, chooseKey, figure, go, picture, row } from "./workload-pages.mjs";

check("the public sees connections abroad and what the assurances rest on, but no byte counts", { path: "#/border" }, async (page) => {
  await figure(page, "pay.example.ie:443", "Connections", "2");
  await figure(page, "pay.example.ie:443", "Sent", "unknown");
  await figure(page, "port 8000", "Connections", "unknown");
  await row(page, "pay.example.ie:443").getByText("Ireland, abroad").waitFor();
  assert.equal(await page.locator(".scroll:has(.flows)").evaluate((box) => box.scrollWidth - box.clientWidth), 0);
  await page.getByRole("link", { name: "site → pay (pay.example.ie:443) 2 connections, payments" }).press("Enter");
  await page.getByText("The workload “site” connected to payments through “pay”").first().waitFor();
  await go(page, "#/evidence?check=1");
  await page.getByText("PARTLY CHECKED").waitFor();
  await go(page, "#/evidence?kind=module.released");
  await page.getByText("Workload released, by bytedance").waitFor();
  await go(page, "#/report");
  await page.locator(".tiles div", { hasText: "of them abroad" }).getByText("1", { exact: true }).waitFor();
  await figure(page, "pay.example.ie:443", "Connections", "2");
  await go(page, "#/agreement");
  await page.getByText(/The column of site-us .* “site” also collects data from users/).waitFor();
  await page.getByText("Auditors (treasury) read each workload’s byte counts").waitFor();
  await page
    .locator(".matrix tr", { hasText: "user.content.private" })
    .getByRole("button", { name: /site → pay/ })
    .click();
  await page.getByText("can hold this data and send it through “pay”, for payments").waitFor();
  assert.match(
    await page.locator(".card", { hasText: "Rests on a party’s word" }).textContent(),
    /behind each host.*port for users.*declared categories/,
  );
});

check("a person sees who may have received their data", { as: "subject:u-1" }, async (page) => {
  const cards = page.getByRole("region", { name: "Who may have received your data" }).locator(".card");
  await cards.getByText("Ireland, abroad").waitFor();
  assert.deepEqual(await cards.getByRole("heading").allTextContents(), ["mailer", "payments", "oracle"]);
  assert.match(await page.locator(".transfers").innerText(), /Unrecorded access is or was possible from: .*Ireland/);
  await showAll(page);
  await showsWholeExport(page);
  await page.getByRole("button", { name: "Delete my data …" }).click();
  await page.getByText("This does not delete data in the app’s own database").waitFor();
});

check("the operator sees what runs, but no activity; the page is also in French", { as: "party:bytedance", path: "#/modules" }, async (page) => {
  await page.getByRole("heading", { name: "No modules" }).waitFor();
  await page.getByRole("link", { name: "Workloads" }).click();
  await page.getByText("Only auditors and the trustee see byte counts").waitFor();
  await page.getByText("machine-1", { exact: true }).waitFor();
  assert.equal(await page.getByRole("button", { name: /^Stop/ }).count(), 0);
  await page.getByLabel("Language").selectOption("fr");
  await row(page, "pay.example.ie:443").getByText("10 MiB par jour").waitFor();
});

check("the auditor reads bytes and blocked attempts, then reviews, signs and releases", { as: "party:treasury", path: "#/border" }, async (page) => {
  await figure(page, "pay.example.ie:443", "Sent", "6.8 KiB");
  await figure(page, "port 8000", "Connections", "41");
  await go(page, "#/evidence?check=1");
  await page.locator(".verdict.good").waitFor();
  await go(page, "#/workloads");
  assert.match(await row(page, "dns telemetry.example").textContent(), /^Lookups of a name that is not in the agreement.*example3/);
  await row(page, given.markup).getByText("Asked an agreed server for a different site").waitFor();
  await page.getByText(/“Sent” is a lower bound.*does not report its last minute.*“Reserved” is the upper bound/).waitFor();
  await page.locator('[data-label="Reserved in this window"]').getByText("8.8 KiB").waitFor();
  await looksGood(page);
  await page.getByRole("link", { name: /^Review.*site, version 2$/ }).click();
  await page.getByText("No report on images").waitFor();
  const changes = page.getByRole("region", { name: "Changes since version 1" });
  await changes.waitFor();
  assert.deepEqual(await changes.locator("tbody tr").allTextContents(), [
    `container/webEnvironment · MODE"quiet""${given.markup}"`,
    "container/webMemory limit1024 MiB2048 MiB",
    "container/database–Added",
    'container/webfiles./start:3"collect\\n""dump\\n"\n"upload\\n"',
  ]);
  assert.ok((await changes.boundingBox()).y < (await page.locator(".container").first().boundingBox()).y);
  await picture(page, "release-changes");
  const environment = page.locator(".container .facts > div", { hasText: "MODE=" });
  await environment.getByText("Changed.").waitFor();
  assert.equal(await environment.locator("dd").textContent(), `MODE=${given.markup}Changed. The release in force has: MODE=quiet`);
  for (const text of ['["gunicorn","site.wsgi"]', "media → /srv/media", "django-key", "New in this release", "limits {", "/etc/key (0600)"]) {
    await page.locator(".container").getByText(text).waitFor();
  }
  assert.doesNotMatch(await page.locator("main").textContent(), /module/i);
  assert.ok(await page.getByRole("button", { name: "Release the workload" }).isDisabled());
  await chooseKey(page, "treasury");
  await page.getByRole("button", { name: "Sign as treasury" }).click();
  await page.getByRole("button", { name: "Release the workload" }).click();
  await page.getByRole("button", { name: "Release now" }).click();
  await page.getByText("Version 2 has been in force since").waitFor();
});

check("the trustee closes a destination by suspending its party, and stops an instance", { as: "party:oracle", path: "#/border" }, async (page) => {
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Suspend …" }).click();
  await dialog.getByLabel("Target").selectOption("party payments");
  await chooseKey(dialog, "oracle");
  await dialog.getByRole("button", { name: "Sign and suspend as oracle" }).click();
  await dialog.getByRole("link", { name: /^Entry \d+$/ }).waitFor();
  await page.keyboard.press("Escape");
  await row(page, "pay.example.ie:443").getByText("Closed: a party is suspended").waitFor();
  assert.equal(await page.getByText("Closed: a party is suspended").count(), 1);
  await go(page, "#/workloads");
  await page.getByRole("button", { name: "Stop … machine-1" }).click();
  await dialog.getByRole("button", { name: "Stop now" }).click();
  await page.getByText("The stop is recorded").waitFor();
  await page.locator(".instances").getByText("Stopped").waitFor();
});
