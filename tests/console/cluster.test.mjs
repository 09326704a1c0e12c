// A workload on Kubernetes, and logs by ticket. Run by test_workloads.py; later tests read what earlier ones changed.
import assert from "node:assert/strict";
import { join } from "node:path";

import { showAll } from "./my-data-page.mjs";
import { given } from "./visitor.mjs";
import { check, chooseKey, figure, go, picture, row } from "./workload-pages.mjs";

const review = (page) => page.getByRole("link", { name: /^Review.*site, version 2$/ }).click();

check("a log reader requests a ticket, and sees no manifests or findings", { as: "party:mailer", path: "#/border" }, async (page) => {
  await figure(page, "site → logs", "Connections", "1 read");
  await row(page, "site → web").getByText("learns each client’s address").waitFor();
  await page.getByRole("button", { name: "Request a ticket" }).click();
  await page.getByRole("textbox", { name: "Engineer" }).fill(given.markup);
  await page.getByRole("textbox", { name: "Purpose" }).fill("errors since version 1");
  assert.equal(await page.getByLabel("Number of people").count(), 0);
  await page.getByRole("button", { name: "Send to oracle" }).click();
  await page.getByText("Awaiting approval by oracle").waitFor();
  await go(page, "#/workloads");
  await page.getByText("Failed: the trustee’s check").waitFor();
  assert.doesNotMatch(await page.locator("main").textContent(), /reached the listener|employee 4711|rollout failed/);
  await review(page);
  await page.getByText("The manifests are not public").waitFor();
});

check("the trustee approves the ticket, and can sign only the manifests of the statement", { as: "party:oracle", path: "#/border" }, async (page) => {
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: /^Approve/ }).click();
  await dialog.getByText(given.markup).waitFor();
  await chooseKey(dialog, "oracle");
  await dialog.getByRole("button", { name: "Sign and approve as oracle" }).click();
  await page.getByText("You approved ticket").waitFor();
  await go(page, "#/workloads");
  await page.getByText("The rollout failed").waitFor();
  const alter = async (route) => {
    const shown = await (await route.fetch()).json();
    await route.fulfill({ json: { ...shown, manifests: shown.manifests.replace("MODE", "MOOD") } });
  };
  await page.route("**/v1/modules/*", alter);
  await review(page);
  await page.getByText("Do not sign this release").waitFor();
  assert.equal(await page.locator("input[type=file]").count(), 0);
  await page.unroute("**/v1/modules/*");
  await go(page, "#/workloads");
  await review(page);
  await chooseKey(page, "oracle");
  await page.getByRole("button", { name: "Sign as oracle" }).click();
  await page.getByRole("button", { name: "Release the workload" }).click();
  await page.getByRole("button", { name: "Release now" }).click();
  await page.getByText("Version 2 has been in force since").waitFor();
  assert.deepEqual(await page.getByRole("region", { name: "Changes since version 1" }).locator("tbody tr").allTextContents(), [
    `ConfigMap/webdata.MODE"quiet""${given.markup}"`,
    "ConfigMap/new–Added",
    "ConfigMap/old–Removed",
  ]);
});

check("the auditor sees engineers and findings, withdraws version 1, and verifies", { as: "party:treasury", path: "#/workloads" }, async (page) => {
  await page.locator(".ticket-facts", { hasText: "to mailer" }).getByText("employee 4711").waitFor();
  await page.getByText("a pod reached the listener").waitFor();
  await page.getByRole("link", { name: /^Review.*site, version 1$/ }).click();
  await page.getByRole("button", { name: "Withdraw …" }).click();
  await page.getByRole("button", { name: "Withdraw now" }).click();
  await page.getByText("The release was withdrawn").waitFor();
  await go(page, "#/evidence?check=1");
  await page.reload();
  await page.locator(".verdict.good").waitFor();
  await go(page, "#/report");
  await figure(page, "site → logs", "Connections", "1 read");
  await page.getByText("cdn can receive data from a workload or its pages (Japan)").waitFor();
  if (process.env.HOLDFAST_SHOTS) await page.screenshot({ path: join(process.env.HOLDFAST_SHOTS, "possible-transfers.png") });
  await page.getByText("The cluster of “site” failed a border check").waitFor();
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: /JSON/ }).click()]);
  await download.saveAs(join(given.folder, "report.json"));
});

check("a person sees who can read the logs, and what their browser may contact", { as: "subject:u-1" }, async (page) => {
  await showAll(page);
  await page.locator(".card", { hasText: "mailer" }).getByText("Its engineers can read the logs").waitFor();
  await page.locator(".card", { hasText: "cdn" }).getByText("It also sees your IP address").waitFor();
  await page.getByText("possible from: Ireland and Japan").waitFor();
});

check("an origin has no figures, and counts as a recipient", { path: "#/border" }, async (page) => {
  await figure(page, "cdn.example", "Sent", "not counted");
  await figure(page, "cdn.example", "Limit", "No byte limit");
  await page.getByText("HTTPS for shop.example").waitFor();
  await page.getByText("May redirect to apps: app.shop://").waitFor();
  await page.locator(".country-totals tr", { hasText: "Japan" }).getByText("is not counted").waitFor();
  await page.getByRole("link", { name: "site → shop (https://cdn.example) not counted, cdn" }).waitFor();
  await go(page, "#/agreement");
  await page.getByText("site → cdn.example").first().waitFor();
  await page.getByText("phone apps ignore it").waitFor();
});

check("the agreement and the report say what external links open", { as: "party:treasury", path: "#/agreement" }, async (page) => {
  await page.getByText("May link to any site", { exact: true }).waitFor();
  await page.locator(".rules + p").getByText("No prohibition covers this").waitFor();
  await picture(page, "links-agreement");
  await go(page, "#/report");
  await page.locator(".possible-transfers").getByText("pass them data in the link").waitFor();
  await picture(page, "links-report");
});

check("My data says so in each language", { as: "subject:u-1", path: "#/my-data" }, async (page) => {
  await page.locator(".transfers").getByText("pass them data in the link").waitFor();
  await page.getByLabel("Language", { exact: true }).selectOption("fr");
  await page.locator(".transfers").getByText("des données dans le lien").waitFor();
  await picture(page, "links-my-data");
});
