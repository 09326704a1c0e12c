// Closed ports, snapshots, tickets and acknowledged findings. Run by test_attention.py; each test continues the one before.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before } from "node:test";
import { setTimeout as pause } from "node:timers/promises";

import { callAs, given, looksGood } from "./visitor.mjs";
import { check, go, picture } from "./workload-pages.mjs";

const JSON_TYPE = { "Content-Type": "application/json", "Holdfast-Protocol": "1" };
const containers = [{ name: "web", state: "running", restarts: 0 }];
let closedPorts = {};
let isRunning = true;
let gateway;
const report = () => {
  const { profile, path, headers, state } = given.gateway;
  return callAs(profile, `${path}/policy`, "POST", headers, JSON.stringify({ ...state, containers, closed_ports: closedPorts }));
};
before(() => {
  gateway = (async () => {
    while (isRunning) await report().then(() => pause(500));
  })();
});
after(async () => {
  isRunning = false;
  await gateway;
});

/** Has the page fetch its data now. */
async function reopen(page, hash) {
  await go(page, "#/agreement");
  await page.locator(".matrix").first().waitFor();
  await go(page, hash);
}
const poll = (page) => page.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
const card = (page, kind) => page.locator(`.finding[data-kind="${kind}"]`).first();
const listUnder = (page, title) => page.locator(`h2:text-is("${title}") + .findings`);

async function showsSnapshots(page) {
  await page.locator('[data-label="Last good snapshot"]').getByText(/\d{4}/).waitFor();
  assert.match(await page.locator('[data-label="Last proven snapshot"]').innerText(), /✓.*min/);
}

check(
  "the operator sees why the ports are closed, and a ticket without its engineer",
  { as: "party:bytedance", path: "#/workloads" },
  async (page) => {
    await page.getByText(/The ports (web and desk|desk and web) are closed\. The mirror has not confirmed/).waitFor();
    await page.locator(".ticket-facts", { hasText: "monthly figures" }).getByText("The staff port of “site” for support-ie").waitFor();
    assert.doesNotMatch(await page.locator("main").innerText(), /employee/);
    await page.getByRole("combobox", { name: "Language" }).selectOption("fr");
    await page.getByText(/sont fermés\. Le miroir n’a pas confirmé/).waitFor();
    await picture(page, "workloads-fr");
  },
);

check("the auditor sees snapshots, engineers, and each reason of a gateway", { as: "party:treasury", path: "#/workloads" }, async (page) => {
  const closed = page.locator(".closed-ports");
  await closed.getByText("The mirror has not confirmed").waitFor();
  await showsSnapshots(page);
  await page.locator(".ticket-facts", { hasText: "spam wave" }).getByText("employee 4711").waitFor();
  await page.locator(".ticket-facts", { hasText: "monthly figures" }).getByText("employee 815").waitFor();
  await picture(page, "workloads");
  await looksGood(page);

  for (let answer, count = 0; count < 2 || answer.check; count++) {
    const rights = { holders: ["7"], more: false, round: answer?.round ?? "", restored: false, failing: "" };
    answer = await callAs("app-us", "/v1/mirror/rights", "POST", JSON_TYPE, JSON.stringify(rights));
    assert.ok(count < 100);
  }
  const causes = /kPortClosures =\s*"(.*)"/.exec(readFileSync(given.protocol, "utf8"))[1].split(" ");
  const texts = new Set();
  for (const cause of causes) {
    closedPorts = { web: cause };
    await report();
    await reopen(page, "#/workloads");
    texts.add(await closed.getByText(/The port web is closed on machine-1\. \w/).innerText());
  }
  assert.equal(texts.size, causes.length, "each cause has its own text");
  closedPorts = {};
  await report();
  await reopen(page, "#/workloads");
  await page.getByText("Containers running").waitFor();
  assert.equal(await closed.count(), 0);

  await go(page, `#/workloads?hash=${given.proposed}`);
  await page.getByText("Digests of uploaded secrets").first().waitFor();
  await page
    .getByText(`TOKEN: ${"5e".repeat(32)}`)
    .first()
    .waitFor();
  await picture(page, "secrets");
  await looksGood(page);
});

check("the trustee acknowledges a finding, and sees it again when it gets worse", { as: "party:oracle", path: "#/findings" }, async (page) => {
  const dialog = page.getByRole("dialog");
  const [open, acknowledged] = ["Needs attention", "Acknowledged by your party"].map((title) => listUnder(page, title));
  await card(page, "mirror.failing").getByText("The mirror failed").waitFor();
  assert.match(await card(page, "ticket.waiting").locator(".ticket-facts", { hasText: "employee 815" }).innerText(), /monthly figures.*support-ie/s);

  const blocked = () =>
    callAs(given.gateway.profile, `${given.gateway.path}/reports`, "POST", given.gateway.headers, '{"traffic":{},"blocked":{"dns a.example":1}}');
  await blocked();
  await poll(page);
  await card(open, "workload.blocked").getByRole("button", { name: "Acknowledge" }).click();
  await blocked();
  await poll(page);
  await dialog.getByText("The finding has changed").waitFor();
  await dialog.getByRole("button", { name: "Cancel" }).click();
  for (const kind of ["mirror.failing", "workload.blocked"]) {
    await card(open, kind).getByRole("button", { name: "Acknowledge" }).click();
    await dialog.getByLabel(/^Note/).fill(given.note.replace(" ", "\n"));
    await picture(page, "acknowledge");
    await dialog.getByRole("button", { name: "Acknowledge" }).dblclick();
    await card(acknowledged, kind).getByText(given.note).waitFor();
    assert.equal(await card(open, kind).count(), 0);
  }
  await picture(page, "findings");
  await looksGood(page);

  await blocked();
  await go(page, "#/health");
  await card(listUnder(page, "Findings"), "workload.blocked").getByRole("button", { name: "Acknowledge" }).waitFor();
  await showsSnapshots(page);
  await picture(page, "health");
  await looksGood(page);
  await card(acknowledged, "mirror.failing")
    .getByRole("link", { name: /^Acknowledged on/ })
    .click();
  await page.getByText("oracle acknowledged a finding, with a private note").first().waitFor();
});

check(
  "another party's list keeps the finding, and an acknowledged list is no all-clear",
  { as: "party:treasury", path: "#/findings" },
  async (page) => {
    await card(listUnder(page, "Needs attention"), "mirror.failing").waitFor();
    assert.doesNotMatch(await page.locator("main").innerText(), /Müller/);
    // The mirror's silence can raise one more finding meanwhile.
    do {
      const { attention } = await callAs("treasury", "/v1/status", "GET");
      for (const { revision } of attention.filter((one) => one.revision))
        await callAs("treasury", "/v1/status", "POST", JSON_TYPE, JSON.stringify({ revision, note: "seen" }));
      await page.reload();
      await page.locator("[data-summary]:not([data-summary=loading])").waitFor();
    } while (await page.locator("[data-summary=attention]").count());
    assert.match(await page.locator("[data-summary]").getAttribute("data-summary"), /acknowledged|server/);
  },
);
