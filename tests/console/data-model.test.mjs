// The pages on a log with queries, counts, references and legal holds. test_data_model.py makes the log. The last test erases Ben.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";

import { fold, openDownloads, showAll, showsWholeExport } from "./my-data-page.mjs";
import { given, looksGood, server, visit } from "./visitor.mjs";

const region = (page, name) => page.getByRole("region", { name, exact: true });
const othersIn = (page, name) => fold(page, name).locator(".others");
const valuesOf = (within, text) => within.locator(".record", { hasText: text }).locator("dd").allTextContents();
const cellsOf = (table, text) => table.getByRole("row").filter({ hasText: text }).getByRole("cell").allTextContents();
async function saved(page, name) {
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name }).click()]);
  return readFile(await download.path(), "utf8");
}

test("the browser accepts the log, and describes each new entry", () =>
  visit(
    async (page, _, said) => {
      await page
        .locator(".verdict.good")
        .getByText(/^✓ Checked \d+ entries/)
        .waitFor();
      const open = async (filter, text) => {
        await page.goto(`${server.url}#/evidence?${filter}`);
        await page.locator(".what", { hasText: text }).first().click();
        await page.locator(".detail h2", { hasText: text }).waitFor();
        return page.locator(".detail").textContent();
      };
      assert.match(await open("kind=query.answered", "app-us received an exact count from “posts.by-tag”"), /Revealed by the index.*tags/);
      await open("kind=query.answered", "app-us queried “comments.by-video” through “social” and got no records");
      assert.match(await open("kind=released&flow=inbox", "names this person in “messages.sender”"), /separate entry with the same digest/);
      assert.match(await open("kind=released&flow=research", "by a query of “posts.by-tag”"), /Revealed by the index.*tags.*created/);
      assert.match(await open("kind=hold.placed", "a legal hold keeps records in “reports” until"), /Kept until/);
      assert.deepEqual(said, []);
    },
    { path: "#/evidence?check=1" },
  ));

test("the agreement shows indexes, references, withheld fields and holds", () =>
  visit(
    async (page, _, said) => {
      const indexes = region(page, "Searches across people");
      await indexes.waitFor();
      const [finds, queries, counts] = await cellsOf(indexes, "posts.by-tag");
      assert.equal(finds, "Records that match on “tags”Highest value first: “created”");
      assert.match(queries, /bytedance through “research”Reveals in the clear: “tags” and “created”/);
      assert.equal(counts, "app-us through “social”Reveals in the clear: “tags”");
      assert.deepEqual((await cellsOf(indexes, "follows.pair")).slice(1), ["No party", "No party"]);
      assert.deepEqual(await cellsOf(region(page, "Records about more than one person"), "messages"), ["sender", "The whole record is deleted."]);
      assert.deepEqual(await cellsOf(region(page, "Data withheld from people’s exports"), "reports"), [
        "The owner’s id, “id” and “text”",
        "The person named in “accused”",
        "This protects the person who made the report.",
      ]);
      assert.deepEqual(await cellsOf(region(page, "Legal holds"), "reports"), [
        "Legal claims, GDPR 17(3)(e)",
        "180 days",
        "Reports of abuse are kept as evidence.",
        "app-us through “moderation”",
      ]);
      await region(page, "Legal holds").getByRole("button").click();
      await page.locator(".document .shown", { hasText: "legal-hold: {basis" }).waitFor();
      await looksGood(page);
      assert.deepEqual(said, []);
    },
    { path: "#/agreement" },
  ));

test("the report lists queries, counts, references and held records", () =>
  visit(
    async (page) => {
      const table = region(page, "app-us: Other disclosures");
      await table.waitFor();
      assert.deepEqual((await cellsOf(table, "Exact counts through “social”follows.followers")).slice(0, 3), ["follows.followed", "1", "–"]);
      assert.equal((await cellsOf(table, "through “inbox”messages.sender"))[2], "1");
      await table.getByText("Queries without results through “social”").waitFor();
      assert.equal((await cellsOf(page, "kept under a legal hold after an erasure"))[1], "2");
    },
    { path: "#/report" },
  ));

test("a person sees the records that refer to them, what is withheld, and who received them", () =>
  visit(
    async (page, _, said) => {
      await showAll(page);
      await showsWholeExport(page);
      assert.deepEqual((await valuesOf(othersIn(page, "Messages"), "ana")).slice(0, 3), ["ana", "Sender", given.markup]);
      assert.equal(await page.locator("main img").count(), 0);
      assert.deepEqual(await valuesOf(othersIn(page, "Reports"), "Accused"), ["not shown", "Accused"]);
      await othersIn(page, "Reports").getByText("Stored since: not shown").waitFor();
      assert.match(await othersIn(page, "Blocks").textContent(), /Reason: Blocks are private\./);
      assert.match(await fold(page, "Login").textContent(), /Withheld from you: “Password”\. Reason: A copy of it would endanger your account\./);
      const text = await page.locator("main").textContent();
      assert.doesNotMatch(text, /secret-/);
      assert.ok(text.includes("[1,[2]]") && text.includes("During a pause, these records can still go to app-us for legal reasons: Reports."));
      await openDownloads(page);
      assert.match(await saved(page, "Messages that refer to you (CSV)"), /^\ufeffsubject,as,key,deposited,sender,text\r\nana,sender,m-1,/);
      await page.keyboard.press("Escape");

      // Each card finds exactly its own entries in the log.
      const cards = await page
        .locator(".release")
        .filter({ hasText: /in a search of|that name you as/ })
        .all();
      assert.ok(cards.length >= 10);
      for (const card of cards) {
        const [, times = "1"] = /(\d+) times, most recently/.exec(await card.textContent()) ?? [];
        await card.getByRole("button", { name: "Show each release" }).click();
        await card.locator(".good, .bad").waitFor();
        assert.equal(await card.locator(".times li").count(), Number(times), await card.textContent());
      }
      await looksGood(page);
      assert.deepEqual(said, []);
    },
    { as: "subject:ben" },
  ));

test("before and after an erasure, the person is told what is kept, why and until when", () =>
  visit(
    async (page) => {
      await page.getByRole("button", { name: "Delete my data …" }).click();
      const dialog = page.getByRole("dialog"),
        before = await dialog.textContent();
      assert.doesNotMatch(await dialog.getByText("This permanently deletes").textContent(), /Reports/);
      for (const name of ["Blocks", "Follows", "Messages"]) assert.match(await dialog.getByText("This also deletes").textContent(), new RegExp(name));
      assert.match(await dialog.getByText("without the reference to you").textContent(), /Comments/);
      await dialog.getByRole("checkbox").check();
      await dialog.getByRole("button", { name: "Delete permanently" }).click();
      await page.getByRole("heading", { name: "These records are kept" }).waitFor();
      const notice =
        /Reports: 2 records, until \d+ \w+ \d{4} at the latest\. This includes other people’s records that name you\.Reason: Reports of abuse.*Legal claims/;
      for (const text of [before, await page.locator("main").textContent()]) assert.match(text, notice);
      const [{ until }] = JSON.parse(await saved(page, "Save this notice")).kept;
      assert.equal(Math.round((Date.parse(until) - Date.now()) / 86_400_000), 180);
    },
    { as: "subject:ben" },
  ));
