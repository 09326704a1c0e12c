// Legal names and contacts, totals by country, badges and declined proposals. test_parties.py provides the server.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";

import { IS_FULL } from "./level.mjs";
import { fold, showAll, showsWholeExport } from "./my-data-page.mjs";
import { callAs, given, hurry, looksGood, visit } from "./visitor.mjs";

const NAMES = { CN: "China", IE: "Ireland", US: "United States" };

/** Checks the layout and accessibility, always if `isNew` and otherwise in a full run. Saves screenshots on request. */
async function review(page, name, isNew = false) {
  if (isNew || IS_FULL) await looksGood(page);
  if (!process.env.HOLDFAST_SHOTS) return;
  await page.evaluate(() => scrollTo(0, 0));
  for (const width of [360, 1280]) {
    await page.setViewportSize({ width, height: 900 });
    await page.waitForFunction((wide) => document.documentElement.scrollWidth === wide, width);
    await page.screenshot({ path: join(process.env.HOLDFAST_SHOTS, `${name}-${width}.png`), fullPage: true });
  }
}

/** The country, releases, exports and links, people and records of each row. */
async function totals(page) {
  await page.locator(".country-totals").waitFor();
  return page
    .locator(".country-totals tbody tr")
    .evaluateAll((rows) => rows.map(({ cells }) => [cells[0].firstChild.textContent, ...[2, 3, 4, 5].map((i) => Number(cells[i].textContent))]));
}
const expected = (...codes) =>
  given.countries
    .filter(({ country }) => codes.includes(country))
    .map((row) => [NAMES[row.country], row.releases, row.exports_and_links, row.subjects, row.records]);
const choose = async (page, country) => {
  await page.getByRole("combobox", { name: "Country" }).selectOption({ label: country });
  await page.locator(".country-notice", { hasText: country }).waitFor();
};

test("totals by country equal the program's report, and the filter keeps only that country's parties", () =>
  visit(
    async (page, _, said) => {
      await page.locator(".flows").waitFor();
      assert.deepEqual(await totals(page), expected("CN", "IE", "US"));
      await review(page, "border");
      await choose(page, "Ireland");
      assert.deepEqual(await totals(page), expected("IE"));
      assert.match(await page.locator(".country-totals").innerText(), /app-us \(viewed from there\)/);
      assert.doesNotMatch(await page.locator(".flows").innerText(), /bytedance/);
      await page.getByRole("button", { name: "Earlier" }).click();
      await page.getByText("No releases or refusals").waitFor();
      assert.match(page.url(), /country=IE/);
      await page.goBack();
      await page.locator(".flows").getByText("account").waitFor();
      await review(page, "border-country", true);

      await page.getByRole("link", { name: "Report" }).click();
      await page.locator(".report").waitFor();
      assert.deepEqual(await totals(page), expected("CN", "IE", "US"));
      await page.getByRole("link", { name: "China" }).click();
      await page.locator(".country-notice").waitFor();
      assert.deepEqual(await totals(page), expected("CN"));
      assert.deepEqual(await page.locator(".report .identity > :first-child").allInnerTexts(), [given.markup, given.firstName]);
      assert.equal(await page.locator(".tiles dd").first().innerText(), "5");
      assert.doesNotMatch(await page.locator(".report").innerText(), /app-us/);
      await review(page, "report-country");
      await page.evaluate(() => (location.hash = "#/report?country=ru"));
      await page.getByText("The agreement has no party that counts towards Russia.").waitFor();
      assert.deepEqual(await totals(page), [["Russia", 0, 0, 0, 0]]);

      await page.getByRole("link", { name: "Agreement", exact: true }).click();
      await page.locator(".matrix").waitFor();
      await choose(page, "United States");
      assert.match(await page.locator(".country-notice").innerText(), /The trustee, oracle, is one of them/);
      assert.doesNotMatch(await page.locator(".matrix").innerText(), /bytedance/);
      await review(page, "agreement-country");
      assert.deepEqual(said, []);
    },
    { path: "#/border?unit=year", timezoneId: "UTC" },
  ));

test("a person sees legal names and contacts, and only an e-mail address or an https URL is a link", () =>
  visit(
    async (page, _, said) => {
      const links = (within) => within.locator(".identity a").evaluateAll((all) => all.map(({ href }) => href));
      const current = ["mailto:privacy@operator.example", "https://trustee.example/privacy?lang=en"];
      await showAll(page);
      await showsWholeExport(page);
      const contacts = fold(page, "Whom to contact");
      await contacts.getByText(given.script).waitFor();
      assert.deepEqual(await links(contacts), [...current, "mailto:old@operator.example"]);
      const first = page.locator(".card", { hasText: given.firstName }).first();
      await first.getByRole("button").click();
      await first.getByRole("status").getByText("✓").waitFor();
      assert.equal(await first.locator(".times li").count(), 1);
      await review(page, "my-data");
      await page.evaluate(() => (location.hash = "#/"));
      await page.locator(".checked").waitFor();
      await page.getByText(given.markup).waitFor();
      assert.deepEqual(await links(page), current);
      await review(page, "overview");
      assert.deepEqual(said, []);
    },
    { as: "subject:u-2" },
  ));

test("badges follow what awaits a signature, and the parties see each other's declines without a reload", () =>
  visit(
    async (page, context, said) => {
      const badge = (name, count) => {
        const link = page.getByRole("navigation").getByRole("link", { name });
        return count
          ? link.locator(".badge [aria-hidden]", { hasText: String(count) }).waitFor()
          : link.locator(".badge").waitFor({ state: "detached" });
      };
      const json = { "Content-Type": "application/json" };
      await hurry(context);
      await page.reload();
      await badge("Border", 1); // the emergency that awaits its review
      await badge("Modules", 1);
      await badge("Proposals", 0);
      const { id } = await callAs("bytedance", "/v1/proposals", "POST", { "Content-Type": "text/plain" }, given.next);
      const { ticket } = await callAs("bytedance", "/v1/tickets", "POST", json, JSON.stringify({ flow: "desk", purpose: "a lost login" }));
      await badge("Proposals", 1);
      await badge("Border", 2);
      await page.waitForFunction(() => document.title.startsWith("(4) "));
      await page.getByText("Awaits your signature", { exact: true }).waitFor();
      await callAs("bytedance", `/v1/tickets/${ticket}`, "DELETE");
      await badge("Border", 1);
      await callAs("treasury", `/v1/proposals/${id}/declines`, "POST", json, JSON.stringify({ reason: given.markup }));
      await page.locator(".declines").getByText(given.markup).waitFor();
      await review(page, "proposals");
      // The navigation is fullest in French, on the narrowest screen that has it beside the brand.
      await page.getByLabel("Language").selectOption("fr");
      await page.getByText("Refusée par treasury").waitFor();
      await page.setViewportSize({ width: 1201, height: 900 });
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 1201);
      await review(page, "proposals-fr");
      await page.getByLabel("Langue").selectOption("en");

      await page.getByRole("link", { name: /^Review/ }).click();
      await page.getByText("the legal name of 'bytedance' is \"Example Video GmbH\"").waitFor();
      await page.getByRole("button", { name: "Decline the proposal" }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByLabel("Reason").fill("é".repeat(251));
      await dialog.getByText("The reason is too long").waitFor();
      assert.ok(await dialog.getByRole("button", { name: "Decline" }).isDisabled());
      await dialog.getByLabel("Reason").fill("We have not seen\nthe register entry.");
      await review(page, "decline", true);
      await dialog.getByRole("button", { name: "Decline" }).click();
      await page.locator(".declines").getByText("We have not seen the register entry.").waitFor();
      await badge("Proposals", 0);
      await review(page, "declined");

      await page.locator("input[type=file]").setInputFiles(join(given.folder, "oracle.key"));
      await page.getByRole("button", { name: "Sign as oracle" }).click();
      await page.getByText("Declined by oracle").waitFor({ state: "detached" });
      await page.getByText("Declined by treasury").waitFor();
      await callAs("bytedance", `/v1/proposals/${id}`, "DELETE");
      await page.locator("p.panel.empty").waitFor();
      assert.deepEqual(said, []);
    },
    { as: "party:oracle", path: "#/proposals" },
  ));
