// My data's first screen, display names and choices about statistics. test_my_data.py makes the data.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";

import { fold, openDownloads, showAll, showsWholeExport } from "./my-data-page.mjs";
import { callAs, given, looksGood, visit } from "./visitor.mjs";

const phone = (subject) => ({ as: `subject:${subject}`, viewport: { width: 390, height: 844 } });

test("a person with many kinds of data gets a short page that loses no fact, in each language", () =>
  visit(async (page, _, said) => {
    assert.match(
      await page.locator(".transfers").innerText(),
      /^Some of your data went abroad\s+Recipients abroad: China\.\s+Statistics .*: China\./,
    );
    assert.deepEqual(await page.locator(".card h3:visible").allInnerTexts(), ["bytedance", "app-us"]);
    assert.ok((await page.locator("body").innerText()).split(/\s+/).length <= 400);
    assert.ok((await page.evaluate(() => document.documentElement.scrollHeight)) <= 4 * 844);
    await showAll(page);
    await showsWholeExport(page);
    const settings = fold(page, "Your settings");
    assert.deepEqual(await settings.locator("dt").allInnerTexts(), ["P2P enabled", "Avatar URL", given.markup, "Farbe"]);
    await settings.getByText(`${given.markup}: prefs.geo (Precise location)`).waitFor();
    await page.getByLabel("Language", { exact: true }).selectOption("fr");
    await fold(page, "Vos réglages").waitFor();
    await looksGood(page);
    await page.getByRole("button", { name: "Masquer tous les détails" }).click();
    await page.getByRole("button", { name: "Télécharger" }).click();
    await looksGood(page);
    assert.deepEqual(said, []);
  }, phone("u-1")));

test("a person objects to one statistic and consents to another", () =>
  visit(async (page) => {
    assert.match(await page.locator(".transfers").innerText(), /^No transfer of your data abroad is recorded\s+Statistics .*: China\.\s+Some facts/);
    await page.getByRole("button", { name: "Choices" }).click();
    assert.equal(await page.locator(":focus").innerText(), "Choose how your data is used");
    for (const [use, before, button, after] of [
      ["Measuring campaigns", "Allowed", "I object", "Objected"],
      ["Measuring content performance", "Needs consent", "I consent", "Consented"],
    ]) {
      await fold(page, use).getByText(before, { exact: true }).click();
      await fold(page, use).getByRole("button", { name: button }).click();
      await fold(page, use).getByText(after, { exact: true }).waitFor();
      await fold(page, use).getByText("Those already made do not change").waitFor();
    }
    const { choices } = await callAs("app-us", "/v1/subjects/u-2/choices", "GET");
    assert.deepEqual(choices, { "analytics.reporting.campaign_insights": "objected", "analytics.reporting.content_performance": "consented" });
  }, phone("u-2")));

test("the page, the download and the table name a file that is not copied yet", () =>
  visit(async (page) => {
    const line = `${given.markup} (Your settings). It has not been copied from the app yet.`;
    await page.getByText(line).waitFor();
    await page.getByRole("button", { name: "Download" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByText(line).waitFor();
    await looksGood(page);
    if (process.env.HOLDFAST_SHOTS) await page.screenshot({ path: `${process.env.HOLDFAST_SHOTS}/missing-files.png` });
    const [table] = await Promise.all([page.waitForEvent("download"), dialog.getByRole("button", { name: "Your settings" }).click()]);
    assert.match(await readFile(await table.path(), "utf8"), /missing files\r\n.*not copied from the app yet/);
  }, phone("u-2")));

test("a person with more records than a page takes sees their number, and downloads all", () =>
  visit(async (page) => {
    await showAll(page);
    await fold(page, "Views").getByText("300 records").waitFor();
    await fold(page, "Views").getByText("The download has everything.").waitFor();
    await openDownloads(page);
    const saved = async (name) => {
      const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name }).click()]);
      return readFile(await download.path(), "utf8");
    };
    assert.equal(JSON.parse(await saved("Download all (JSON)")).collections.views.records.length, 300);
    assert.equal((await saved("Views (CSV)")).split("\r\n").length, 302);
  }, phone("large")));
