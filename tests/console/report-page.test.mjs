// The report as a page: for any period, printed, and saved as one file.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";

import { disclose, isGood, server, visit } from "./visitor.mjs";

const saved = async (page, name) => {
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name }).click()]);
  return readFile(await download.path(), "utf8");
};

test("the page is good", isGood("#/report", ".report .tiles"));

test("it is made for any period, and saved as a file that needs nothing", () => visit(async (page, context, said) => {
  await page.getByRole("heading", { name: /^Report for \d{4}$/ }).waitFor();
  const told = JSON.parse(await saved(page, "Save as JSON"));
  assert.equal(told.recipients[0].party.name, "bytedance");
  const file = await saved(page, "Save as HTML");
  assert.ok(!file.includes("<script") && !file.includes("<button"));
  const alone = await context.newPage();
  const asked = [];
  alone.on("request", (request) => asked.push(request.url()));
  await alone.setContent(file);
  await alone.getByRole("heading", { name: /^Report for \d{4}$/ }).waitFor();
  assert.deepEqual(asked, []);
  await alone.close();
  await page.getByRole("button", { name: "Last year" }).click();
  await page.getByText("The evidence does not cover this period").waitFor();
  for (const [now, week] of [["2021-01-03T23:59:00Z", "from=2020-12-21&to=2020-12-27"], ["2021-01-04T00:00:00Z", "from=2020-12-28&to=2021-01-03"]]) {
    await page.clock.setFixedTime(now);
    await page.getByRole("button", { name: "Last week" }).click();
    assert.equal(await page.evaluate("location.hash"), `#/report?${week}`);
  }
  assert.deepEqual(said, []);
}, { path: "#/report" }));

test("printed, only the report is on the paper", () => visit(async (page) => {
  await page.waitForSelector(".report .tiles");
  await page.emulateMedia({ media: "print" });
  assert.deepEqual(await page.locator("header, footer, .tools, .skip").evaluateAll((all) => all.filter((one) => one.checkVisibility()).length), 0);
}, { path: "#/report", colorScheme: "dark" }));

test("it starts at the newest checkpoint, and names that checkpoint while the log grows", () => visit(async (page) => {
  const addEntry = async () => {
    await disclose();
    return Number((await (await fetch(`${server.url}log/checkpoint`)).text()).split("\n")[1]);
  };
  const named = async () => JSON.parse(await saved(page, "Save as JSON")).evidence;
  await page.waitForSelector(".checked");
  const before = await addEntry();
  await page.evaluate("location.hash = '#/report'");
  const counted = await named();
  assert.ok(counted.size >= before);
  const later = await addEntry();
  await page.evaluate("dispatchEvent(new Event('online'))");
  await page.waitForFunction((size) => JSON.parse(localStorage.getItem("holdfast.seen")).size >= size, later);
  assert.ok((await saved(page, "Save as HTML")).includes(counted.root));
  assert.deepEqual(await named(), counted);
}));
