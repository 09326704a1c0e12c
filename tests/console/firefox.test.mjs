// The main paths in Firefox, on the pages that the program carries. Run in the console's folder by test_firefox.py.
import assert from "node:assert/strict";
import { mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { createRequire } from "node:module";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";

const { launch } = createRequire(`${process.cwd()}/`)("puppeteer-core");
const given = JSON.parse(process.env.CONSOLE_TEST);
const TIMEOUT_MS = 120_000;

/** Waits for the one file in `folder`, and takes it away. Firefox creates it empty, and fills it from a second file. */
async function takeDownload(folder) {
  for (const end = Date.now() + TIMEOUT_MS; Date.now() < end; await pause(100)) {
    const names = await readdir(folder);
    const text = names.length === 1 && !names[0].endsWith(".part") && (await readFile(join(folder, names[0]), "utf8"));
    if (text) return rm(join(folder, names[0])).then(() => text);
  }
  throw new Error("no download arrived");
}

test("overview, check, Evidence, Report, a key's sign-in and My data", async (context) => {
  const downloads = await mkdtemp(join(given.folder, "downloads-"));
  const extraPrefsFirefox = { "browser.download.folderList": 2, "browser.download.dir": downloads, "intl.accept_languages": "en-GB" };
  const browser = await launch({ browser: "firefox", executablePath: given.firefox, extraPrefsFirefox, timeout: TIMEOUT_MS });
  context.after(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(TIMEOUT_MS);
  const errors = [];
  page.on("pageerror", (error) => errors.push(error.message));
  const go = (hash) => page.evaluate((to) => (location.hash = to), hash);
  const find = (selector, text = "") =>
    page.waitForFunction(
      (within, wanted) => [...document.querySelectorAll(within)].find((one) => one.checkVisibility() && one.textContent.includes(wanted)),
      { polling: 100 },
      selector,
      text,
    );
  const press = async (text, selector = "button:enabled") => (await find(selector, text)).click();
  const fits = async (name) => {
    for (const width of [390, 1280]) {
      await page.setViewport({ width, height: 900 });
      await page.waitForFunction(() => document.documentElement.scrollWidth <= innerWidth);
      if (process.env.HOLDFAST_SHOTS) await page.screenshot({ path: join(process.env.HOLDFAST_SHOTS, `firefox-${name}-${width}.png`) });
    }
  };

  await page.goto(given.console);
  await find(".checked");
  await fits("overview");

  await go("#/evidence?check=1");
  await find(".verdict.good", "the signatures are valid");
  await go("#/evidence?entry=0");
  await find(".detail");
  await fits("evidence");

  await go("#/report");
  await find(".report .tiles");
  await fits("report");
  await press("Save as JSON");
  assert.equal(JSON.parse(await takeDownload(downloads)).recipients[0].party.name, "bytedance");

  await go("#/sign-in");
  await (await page.waitForSelector("input[type=file]")).uploadFile(join(given.folder, "treasury.key"));
  await press("Sign in as treasury");
  await find("h1", "Findings");
  await press("Sign out");
  await find("header a", "Sign in");

  await go(new URL(given.link).hash);
  await press("Show all details");
  await find("main", "Zoë Firefox");
  await fits("my-data");
  await press("Download");
  await press("(JSON)", "dialog button:enabled");
  assert.match(await takeDownload(downloads), /Zoë Firefox/);
  assert.deepEqual(errors, []);
});
