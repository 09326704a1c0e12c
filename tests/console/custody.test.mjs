// test_custody_pages.py describes the log. With HOLDFAST_SHOTS=FOLDER, the tests also save screenshots.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";

import { showAll } from "./my-data-page.mjs";
import { given, looksGood, server, visit } from "./visitor.mjs";

const GAP = "Up to 150 log entries were lost";
const shoot = (part, name) =>
  process.env.HOLDFAST_SHOTS && part.screenshot({ path: join(process.env.HOLDFAST_SHOTS, `${name}.png`), style: "header { position: static }" });
const holdersOn = (page) => page.locator("section:has(#holders)");

async function returnWith(page, seen) {
  await page.locator(".timeline").waitFor();
  await page.evaluate((text) => localStorage.setItem("holdfast.seen", text), JSON.stringify(seen));
  await page.reload();
}

test("the overseer sees the trustees, the gap, the handover and each copy", () =>
  visit(
    async (page, _, said) => {
      const steps = page.locator(".timeline li");
      const expected = [
        /Former trusteeoracle/,
        /Former trusteenewco.*planned handover/,
        /Present trusteeharbour.*without a handover/,
        /in progresskeystone/,
      ];
      await page.goto(`${server.url}#/`);
      for (const [i, hasText] of expected.entries()) await steps.nth(i).filter({ hasText }).waitFor();
      await page.getByText(GAP).waitFor();
      await page.getByRole("row", { name: /^treasury.*✓.* old/ }).waitFor();
      assert.doesNotMatch(await page.getByRole("row", { name: /^agent.*No backup yet/ }).textContent(), /Overdue/);
      await page.locator(".card", { hasText: /^agent.*rehearse a recovery.*no result/ }).waitFor();

      // The shortest max-age is an hour, so the test ages the copy in the response.
      await page.route("**/v1/status", async (route) => {
        const json = await (await route.fetch()).json();
        Object.assign(json.keyholders[0], { backup: 5, copied: new Date(Date.now() - 3 * 86_400_000).toISOString(), overdue: true });
        json.snapshots = [{ workload: "web", saved: json.keyholders[0].copied, failed: new Date().toISOString(), failing: true, overdue: true }];
        json.snapshots[0].test = { at: new Date().toISOString(), result: "failed", untested: ["vault", "ports"] };
        Object.assign(json.snapshots[0], { gaps: ["instant", "unlisted/accounts"], "test-overdue": true });
        json.snapshots[0].proven = { at: json.snapshots[0].saved, saved: json.snapshots[0].saved, expired: false };
        json.snapshots.push({ workload: "blog", saved: new Date().toISOString(), lost: true, gaps: ["omitted/cache"] });
        await route.fulfill({ json });
      });
      await page.reload();
      await page.getByRole("row", { name: /^agent.*Overdue: 3 days old/ }).waitFor();
      await page.getByRole("row", { name: /^web.*Overdue:.*⚠.*Failed:.*Not tested: the vault and ports/ }).waitFor();
      await page.getByRole("row", { name: /^web.*different times.*“accounts” is not saved.*✓ 3 days old/ }).waitFor();
      await page.getByRole("row", { name: /^blog.*Lost:.*excludes the volume “cache”.*Never tested/ }).waitFor();
      await looksGood(page);
      assert.deepEqual(said, []);
      await shoot(holdersOn(page), "custody");
      await page.setViewportSize({ width: 380, height: 800 });
      await shoot(holdersOn(page), "custody-phone");
    },
    { as: "party:treasury" },
  ));

test("the check, an old receipt and the report cover all three keys", () =>
  visit(
    async (page) => {
      assert.equal(await page.locator(".checking .verdict").getAttribute("role"), "status");
      await page.locator(".checking").getByText(GAP).waitFor();
      await page.locator(".drop input").setInputFiles(given.receipt);
      assert.equal(await page.locator(".drop .verdict").getAttribute("class"), "verdict good");
      await page.getByText("harbour allowed its successor, keystone, to copy all data and keys").waitFor();
      await shoot(page.locator("main"), "evidence");
      const day = (offset) => new Date(Date.now() + offset * 86_400_000).toISOString().slice(0, 10);
      await page.goto(`${server.url}#/report?from=${day(-1)}&to=${day(1)}`);
      await page.getByRole("cell", { name: "Stopped for a handover" }).waitFor();
      await page.getByText(GAP).waitFor();
    },
    { path: "#/evidence?check=1" },
  ));

test("a returning browser accepts the new key and the declared gap, and no other loss", () =>
  visit(async (page) => {
    await returnWith(page, given.kept);
    assert.match(await page.locator(".checked").textContent(), /is unchanged.*new signing key/);
    await returnWith(page, given.lost);
    await page.getByText("Some entries that this browser saw earlier are lost").waitFor();
    assert.doesNotMatch(await page.locator(".checked").textContent(), /unchanged/);
    await shoot(page.locator("main"), "overview-public");
    const remembered = JSON.parse(await page.evaluate(() => localStorage.getItem("holdfast.seen")));
    await returnWith(page, { ...remembered, root: given.lost.root });
    await page.getByRole("alert").getByText("The log’s history was changed").waitFor();
  }));

test("My data lists the keyholders", () =>
  visit(
    async (page) => {
      await showAll(page);
      assert.match(await page.getByText("The key is split between").textContent(), /agent .*harbour .*treasury .*Any 2 of them/);
      assert.ok((await page.getByText("Holds one share of the key").count()) >= 3);
      await page.locator("summary", { hasText: "keystone" }).waitFor();
      const others = page.getByRole("list", { name: "Who else has had access" }).locator("b");
      assert.deepEqual(await others.allTextContents(), ["oracle", "newco", "agent", "keystone"]);
      await shoot(page.locator("main"), "my-data");
    },
    { as: "subject:ana", path: "#/my-data" },
  ));
