// The program's analysis on the pages. test_analysis_pages.py provides the server.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";

import { fold, showAll } from "./my-data-page.mjs";
import { callAs, given, server, visit } from "./visitor.mjs";

const PHONE = { viewport: { width: 390, height: 800 } };
const BIRTH = "user.demographic.date_of_birth";
const WORDS = { clear: /clear/i, token: /token/i, year: /the year/, month: /month/ };

/** The text of what reaches bytedance, the first column. */
const cellOf = (page, category) =>
  page
    .locator(".matrix tr", { has: page.getByText(category, { exact: true }) })
    .locator("td")
    .first()
    .innerText();
const shoot = (page, name) =>
  process.env.HOLDFAST_SHOTS && page.screenshot({ path: join(process.env.HOLDFAST_SHOTS, `${name}.png`), fullPage: true });

for (const timezoneId of ["Pacific/Kiritimati", "America/Los_Angeles"]) {
  test(`each version's table has the forms that ask gives, in ${timezoneId}`, () =>
    visit(
      async (page) => {
        for (const [version, forms] of Object.entries(given.expected)) {
          await page.goto(`${server.url}#/agreement?version=${version}`);
          await page.getByText(`Version ${version},`).waitFor();
          for (const [category, form] of Object.entries(forms)) {
            assert.match(await cellOf(page, category), WORDS[form] ?? new RegExp(form), `version ${version}: ${category}`);
          }
        }
        assert.match(await page.locator(".claim").innerText(), /claim of the trustee’s server/);
      },
      { timezoneId },
    ));
}

test("a year beside a month does not narrow access", () =>
  visit(
    async (page) => {
      await page.locator(".shifts").waitFor();
      assert.match(await page.locator(".shifts tr", { hasText: "birth" }).innerText(), /the year[^]*month/);
      await shoot(page, "shifts");
      await page.goto(`${server.url}#/agreement?since=2&version=3`);
      await page.getByText("for analytics").first().waitFor();
      await page.locator(".shifts").waitFor({ state: "detached" });
    },
    { path: "#/agreement?since=1&version=2", ...PHONE },
  ));

test("without the server's analysis, a page says so and gives no verdict", () =>
  visit(async (page, context) => {
    await context.route("**/console-api/analysis/*", (route) => route.abort());
    await page.goto(await server.linkFor("u-1"));
    await page.getByText("This page cannot show who can learn what.").waitFor();
    assert.equal(await page.locator(".transfers").count(), 0);
    await context.unroute("**/console-api/analysis/*");
    await page.getByRole("button", { name: "Try again" }).click();
    await page.locator(".transfers").waitFor();
  }, PHONE));

test("a saved page shows the analysis of the program that saved it, or says that it has none", () =>
  visit(async (page) => {
    const open = async (name) => {
      await page.goto(`file://${join(given.folder, name)}`);
      await page.locator("#folder ~ label input").setInputFiles(join(given.folder, "copy"));
      await page.getByRole("link", { name: "Agreement", exact: true }).first().waitFor();
      await page.evaluate(() => (location.hash = "#/agreement?version=3"));
    };
    await open("with.html");
    assert.match(await cellOf(page, BIRTH), /month/);
    assert.match(await page.locator(".claim").innerText(), /program that saved this page/);
    await shoot(page, "saved");
    await open("without.html");
    await page.getByText("Save it again, with the option --log.").waitFor();
  }));

test("a use that an objection does not stop stays Required, and a pause shows on each use", async () => {
  const isReleased = (flow) =>
    callAs("app-us", `/v1/flows/${flow}/subjects/u-1`, "GET").then(
      () => true,
      () => false,
    );
  await callAs("app-us", "/v1/subjects/u-1/choices/essential.service", "PUT", { "Content-Type": "application/json" }, '{"choice":"objected"}');
  assert.deepEqual([await isReleased("account"), await isReleased("guard")], [false, true]);
  await visit(
    async (page) => {
      await showAll(page);
      const security = await fold(page, "Security").innerText();
      assert.match(security, /Required/);
      assert.doesNotMatch(security, /not released|objected/i);
      assert.match(await fold(page, "Providing the service").innerText(), /Objected[^]*the law requires it[^]*show you your own data/);
      await shoot(page, "objected");
      await callAs("app-us", "/v1/subjects/u-1/restriction", "PUT");
      assert.equal(await isReleased("guard"), false);
      await page.reload();
      await fold(page, "Security").getByText("Paused", { exact: true }).waitFor();
      assert.doesNotMatch((await page.locator(".use").allInnerTexts()).join(), /Allowed|Required/);
    },
    { as: "subject:u-1", ...PHONE },
  );
});
