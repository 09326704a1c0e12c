// Run by test_counts.py. With HOLDFAST_SHOTS=FOLDER, it also saves screenshots and the printout.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";

import { IS_FULL } from "./level.mjs";
import { publish } from "./long-log.mjs";
import { seededLog } from "./seeded-log.mjs";
import { disclose, given, visit } from "./visitor.mjs";

const DAY = 86_400_000;
const SHOTS = process.env.HOLDFAST_SHOTS;
const isoDay = (time) => new Date(time).toISOString().slice(0, 10);
const sum = (rows, member) => rows.reduce((all, row) => all + row[member], 0);

async function picture(page, name) {
  for (const width of SHOTS ? [390, 1280] : []) {
    await page.setViewportSize({ width, height: 900 });
    await page.waitForFunction((wide) => document.documentElement.scrollWidth === wide, width);
    await page.screenshot({ path: join(SHOTS, `${name}-${width}.png`), fullPage: true });
  }
}

/** Goes by way of another page, so that no figure of the view before is read. */
async function go(page, hash) {
  await page.evaluate("location.hash = '#/sign-in'");
  await page.locator(".tiles, .found").first().waitFor({ state: "detached" });
  await page.evaluate((to) => (location.hash = to), hash);
}

async function tiles(page) {
  const figure = async (name) => Number(await page.locator(`.tiles div:has(dt:text-is("${name}")) dd`).innerText());
  await figure("Releases");
  await page.locator(".counting").waitFor({ state: "detached" });
  return { releases: await figure("Releases"), refused: await figure("Requests refused") };
}
const tally = async (page) => parseInt(await page.locator(".tally").innerText());

/** Runs `check` on a seeded log, with the program's report of any days of it. */
async function onSeeded(seed, timezoneId, check) {
  const { signers, files } = seededLog(seed);
  const site = await publish(files, given.dist);
  const report = async (from, to) => {
    const words = ["report", `${site.url}log`, ...signers.flatMap((key) => ["--party", key]), "--json", "--from", from, "--to", to];
    return JSON.parse((await promisify(execFile)(given.binary, words)).stdout);
  };
  try {
    await visit(
      async (page) => {
        await page.goto(site.url);
        await check(page, report);
      },
      { timezoneId },
    );
  } finally {
    site.close();
  }
}

for (const [seed, zone] of ["Europe/Paris", "America/St_Johns", ...(IS_FULL ? ["Pacific/Kiritimati"] : [])].entries()) {
  test(`the three pages have the program's figures in ${zone}`, () =>
    onSeeded(seed, zone, async (page, report) => {
      for (const [unit, from, days] of [
        ["week", "2026-03-23", 7],
        ["day", "2026-03-29", 1],
      ]) {
        const since = Date.parse(from);
        const until = since + days * DAY;
        const told = await report(from, isoDay(until - 1));
        const expected = { releases: sum(told.flows, "releases"), refused: sum(told.refusals, "requests") };
        assert.ok(expected.releases > 0 && expected.refused > 0);
        await go(page, `#/report?from=${from}&to=${isoDay(until - 1)}`);
        assert.deepEqual(await tiles(page), expected);
        assert.match(await page.locator(".report").innerText(), /^Report .*29 March 2026\s.*Whole days, in UTC/s);
        for (const [kind, figure] of Object.entries({ released: expected.releases, refused: expected.refused })) {
          await go(page, `#/evidence?kind=${kind}&since=${since}&until=${until}`);
          assert.equal(await tally(page), figure);
        }
        assert.match(await page.locator(".row .when:has(.tag)").first().innerText(), /29 Mar 2026, .* UTC$/);
        await go(page, `#/border?unit=${unit}&at=${until - 1}`);
        assert.deepEqual(await tiles(page), expected);
        assert.match(await page.locator(".period strong").innerText(), /29 March 2026 \(UTC\)$/);
        if (unit !== "week") continue;
        await picture(page, "border");
        await page.locator(".flows tr", { hasText: "bytedance" }).getByRole("link", { name: "Other requests" }).click();
        const others = told.refusals.filter(({ party, flow }) => party.name === "bytedance" && !flow);
        assert.equal(await tally(page), sum(others, "requests"));
      }
    }));
}

test("quiet days, today and typed days", () =>
  onSeeded(7, "Europe/Paris", async (page, report) => {
    for (const [from, to, text, covered] of [
      ["2026-03-18", "2026-03-19", "No data was released", true],
      ["2026-03-14", "2026-03-15", "does not cover this period", false],
      ["2026-04-06", "2026-04-07", "does not cover this period", false],
    ]) {
      assert.equal((await report(from, to)).period.covered, covered);
      await go(page, `#/report?from=${from}&to=${to}`);
      await page.getByText(text).waitFor();
      if (covered) await picture(page, "quiet");
    }
    await page.clock.install({ time: "2026-04-06T23:59:00Z" });
    await page.getByRole("button", { name: "Today" }).click();
    await page.getByRole("heading", { name: "Report for 6 April 2026" }).waitFor();
    await page.getByLabel("From", { exact: true }).pressSequentially("03032026");
    await page.getByRole("heading", { name: "Report from 3 March 2026 to 6 April 2026" }).waitFor();

    await go(page, "#/border");
    assert.deepEqual(await tiles(page), { releases: 0, refused: 0 });
    await page.getByText("6 April 2026 (UTC)").waitFor();
    await picture(page, "today");
    await page.setViewportSize({ width: 390, height: 900 });
    assert.ok((await page.locator(".period strong").boundingBox()).width > 120);
    await page.clock.fastForward("02:00");
    await page.getByText("7 April 2026 (UTC)").waitFor();
    await page.getByRole("link", { name: "Go to the latest entry" }).click();
    await page.getByText("5 April 2026 (UTC)").waitFor();

    await go(page, "#/evidence");
    await page.getByLabel("On or before").pressSequentially("01012027", { delay: 30 });
    assert.equal(await page.getByLabel("On or before").inputValue(), "2027-01-01");
    assert.equal(await page.evaluate("location.hash"), `#/evidence?until=${Date.parse("2027-01-02")}`);
  }));

test("/log/ opens the console, and Evidence says what was refused", () =>
  visit(
    async (page) => {
      await page.getByText("3 requests refused").waitFor();
      await page.getByText("bytedance was refused").nth(2).waitFor();
      assert.deepEqual(
        (await page.locator(".row .what").allInnerTexts()).map((text) => text.split(":")[0]),
        ["an erasure", "an export of a person’s data", "a read of a person’s data through “account”"].map((what) => `bytedance was refused ${what}`),
      );
      await picture(page, "refused");
      await go(page, "#/border");
      assert.deepEqual(await tiles(page), { releases: 1, refused: 3 });
    },
    { path: "log/#/evidence?kind=refused" },
  ));

test("an open report says when it was made, and offers the newer entries", () =>
  visit(
    async (page) => {
      const saved = async (name) => {
        const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name }).click()]);
        return readFile(await download.path(), "utf8");
      };
      const { releases } = await tiles(page);
      await disclose();
      await page.evaluate("dispatchEvent(new Event('online'))");
      await page.getByText("1 newer entry than this report").waitFor();
      await picture(page, "newer");
      assert.match(await saved("Save as HTML"), /Made on .* UTC, when the log’s last entry was from .* UTC/);
      await page.getByRole("button", { name: "Update the report" }).click();
      await page.locator(".newer").waitFor({ state: "detached" });
      const { flows, made } = JSON.parse(await saved("Save as JSON"));
      assert.deepEqual([sum(flows, "releases"), made.evidence_until], [releases + 1, flows[0].last]);
    },
    { path: "#/report" },
  ));

for (const party of ["", "oracle", "treasury"]) {
  test(`a ticket has its party, purpose, access and end, as ${party || "the public"} may see them`, () =>
    visit(
      async (page) => {
        const engineer = party ? "Engineer: employee 4711" : "Engineer: shown only to auditors and the trustee";
        await page.getByText(/approved ticket \d+ until .* UTC\. Data about 5 people through “desk”, for bytedance: a lost login/).waitFor();
        await page.getByText(/approved ticket .* The staff port of “site”, for support-ie.*: spam wave/).click();
        await page.locator(".ticket-told").getByText(engineer).waitFor();
        assert.match(
          await page.locator(".ticket-told").innerText(),
          /support-ie.*spam wave.*The staff port of “site”.*Approved by oracle.*Open until/s,
        );
        await picture(page, `ticket-${party}`);
        await go(page, "#/report");
        await page.locator(".administrators").getByText(engineer).waitFor();
        const rows = await page.getByRole("region", { name: "Tickets", exact: true }).locator("tbody tr").allInnerTexts();
        assert.match(rows[0], /bytedance.*Data about 5 people through “desk”.*a lost login.*Approved by oracle.*Open until/s);
        assert.match(rows[1], /Ended without a decision/);
        // No entry records that a ticket has expired.
        await page.clock.setFixedTime(Date.now() + DAY);
        await go(page, `#/evidence?entry=${given.tickets.open}`);
        assert.match(await page.locator(".ticket-told").innerText(), /Approved by oracle\s+Ended /);
      },
      { as: party && `party:${party}`, path: "#/evidence" },
    ));
}

test("on A4, every column stays on the paper, and French has one word for each figure", () =>
  visit(
    async (page) => {
      for (const language of ["en", "fr"]) {
        await page.emulateMedia({ media: "screen" });
        await page.getByLabel("Language", { exact: true }).selectOption(language);
        await page.getByText(language === "fr" ? "Qui a reçu quoi" : "Who received what").waitFor();
        await page.setViewportSize({ width: 688, height: 1000 }); // 210 mm less the margins
        await page.emulateMedia({ media: "print" });
        if (SHOTS) await page.pdf({ path: join(SHOTS, `report-${language}.pdf`), format: "A4" });
        const edges = await page.locator(".report table:visible").evaluateAll((all) => all.map((one) => one.getBoundingClientRect().right));
        assert.ok(edges.length > 8 && Math.max(...edges) <= 688, String(edges));
      }
      await page.emulateMedia({ media: "screen" });
      for (const [hash, ready] of Object.entries({ report: ".tiles", border: ".flows", "evidence?kind=released": ".tally" })) {
        await go(page, `#/${hash}`);
        await page.locator(ready).waitFor();
        const text = await page.locator("main").textContent();
        assert.match(text, /remises/i);
        assert.doesNotMatch(text, /envois?\b|enregistrements?\b/i);
        await picture(page, `fr-${hash.split("?")[0]}`);
      }
    },
    { as: "party:treasury", path: "#/report" },
  ));
