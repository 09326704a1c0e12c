// The Findings page. test_findings_page.py provides the server.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";

import { callAs, given, hurry, looksGood, server, visit } from "./visitor.mjs";
import { check, chooseKey, go } from "./workload-pages.mjs";

const summary = (page, name) => page.locator(`[data-summary=${name}]`).waitFor();
const finding = (page, kind) => page.locator(`[data-kind="${kind}"]`);
const pollNow = (page) => page.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));

test("all is well only while the list is current and complete, and the log and the server are good", () =>
  visit(
    async (page, context) => {
      // The test machine may be short of disk space.
      const status = { ...(await callAs("treasury", "/v1/status", "GET")), storage: { bytes_free: 1e12 } };
      let respond = (route) => route.abort();
      await page.route("**/v1/status", (route) => respond(route));
      await hurry(context);
      await page.reload();
      await summary(page, "failed");
      const unknown = {
        kind: "new.kind",
        id: "1",
        severity: "warning",
        text: "<b>New</b>",
        parties: [],
        entries: [],
        since: "",
        reported_by: "mirror",
        values: {},
      };
      for (const [name, response] of [
        ["server", { json: { ...status, storage: { bytes_free: 1 } } }],
        ["attention", { json: { ...status, attention: [unknown] } }],
        ["stale", { status: 503, json: { code: "storage.corrupt", detail: "a file is damaged; run 'holdfast repair'" } }],
      ]) {
        respond = (route) => route.fulfill(response);
        await pollNow(page);
        await summary(page, name);
      }
      await page.getByRole("heading", { name: unknown.text }).waitFor();
      await page.getByText("a file is damaged", { exact: true }).waitFor();
      // The server recovers only after the click, because a poll that succeeded earlier would remove the button.
      await page.getByRole("button", { name: "Try again" }).click();
      respond = (route) => route.fulfill({ json: status });
      await pollNow(page);
      await page.getByText("All is well").waitFor();
      await new Promise((resolve) => (respond = resolve)); // this request gets no response
      await page.evaluate(() => {
        const { now } = Date;
        Date.now = () => now() + 60_000;
      });
      await summary(page, "stale");

      respond = (route) => route.fulfill({ json: status });
      await page.evaluate(() =>
        localStorage.setItem("holdfast.seen", JSON.stringify({ ...JSON.parse(localStorage.getItem("holdfast.seen")), root: "00".repeat(32) })),
      );
      await page.reload();
      await summary(page, "distrusted");
    },
    { as: "party:treasury" },
  ));

check("a link survives the sign-in, and the operator is told that its list is partial", { path: "#/evidence?entry=1" }, async (page) => {
  await page.getByRole("link", { name: "Sign in" }).click();
  await chooseKey(page.locator(".ways"), "bytedance");
  await page.getByRole("button", { name: "Sign in as bytedance" }).click();
  await page.waitForURL(`${server.url}#/evidence?entry=1`);
  await page.getByRole("link", { name: "Findings" }).click();
  await summary(page, "partial");
});

check("each button opens its form, and the signed action settles the finding", { as: "party:treasury" }, async (page) => {
  execFileSync(given.binary, [
    "emergency",
    "open",
    "rescue",
    "--for",
    "1h",
    "--purpose",
    "a flood",
    "--key",
    join(given.folder, "oracle.key"),
    "--dir",
    given.dir,
  ]);
  await callAs("bytedance", "/v1/flows/rescue/subjects/u-1", "GET");
  await callAs("bytedance", "/v1/tickets", "POST", { "Content-Type": "application/json" }, JSON.stringify({ flow: "desk", purpose: "a lost login" }));
  await Promise.all(Array.from({ length: 25 }, () => assert.rejects(callAs("bytedance", "/v1/flows/account/subjects/u-1", "GET"))));
  await hurry(page.context());
  await page.reload();
  await page.getByText("3 findings need attention, and 1 of them is urgent.").waitFor();
  await finding(page, "ticket.waiting").getByText("Who should act: treasury (you)").waitFor();
  await looksGood(page);
  await page.getByLabel("Language").selectOption("fr");
  await page.getByRole("heading", { name: "Un accès d’urgence est ouvert" }).waitFor();
  await looksGood(page);
  await page.getByLabel("Langue").selectOption("en");

  const dialog = page.getByRole("dialog");
  for (const [kind, name, order] of [
    ["ticket.waiting", "Approve", "approve ticket"],
    ["emergency.open", "End emergency access", "close"],
    ["emergency.unreviewed", "Review", "review"],
    ["refusals.burst", "Suspend bytedance", "suspend party bytedance"],
  ]) {
    await finding(page, kind).getByRole("link", { name }).click();
    if (order === "review") await dialog.getByLabel("Review findings").fill("one release");
    await dialog.getByText(`order: ${order}`).waitFor();
    assert.doesNotMatch(await page.locator("body").textContent(), /holdfast [a-z]/);
    await chooseKey(dialog, "treasury");
    await dialog.getByRole("button", { name: /as treasury$/ }).click();
    await dialog.locator("pre").waitFor({ state: "detached" });
    await page.goBack();
  }
  await finding(page, "suspension.ordered").getByText("treasury suspended the party bytedance.").waitFor();
  assert.deepEqual(await page.locator(".finding").evaluateAll((all) => all.map(({ dataset }) => dataset.kind).sort()), [
    "emergency.reviewed",
    "refusals.burst",
    "suspension.ordered",
  ]);

  for (const [name, settled] of Object.entries({
    health: ".trio",
    report: ".report",
    modules: ".empty",
    "evidence?check=1": ".verdict",
    "border?unit=year": ".clear-abroad",
  })) {
    await go(page, `#/${name}`);
    await page.waitForSelector(settled);
    assert.doesNotMatch(await page.locator("body").textContent(), /holdfast [a-z]|systemctl|journalctl/);
  }
  assert.match(await page.locator(".clear-abroad li").textContent(), /^C profile\.birthdateTo bytedance \(China\), through “rescue”/);
});
