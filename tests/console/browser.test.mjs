// The console in a real browser, against the servers that test_browser.py started. Run in the console's folder.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { after, before, test } from "node:test";

import { launch } from "./chromium.mjs";
import { fullTest, IS_FULL } from "./level.mjs";

const require = createRequire(`${process.cwd()}/`);
const axe = readFileSync(require.resolve("axe-core/axe.min.js"), "utf8");
/** Addresses and files: see test_browser.py. */
const given = JSON.parse(process.env.CONSOLE_TEST);
const PAGES = { front: "#/", border: "#/border", agreement: "#/agreement", evidence: "#/evidence?entry=0" };

let browser;
before(async () => { browser = await launch(given.chromium); });
after(() => browser.close());

/** A page of its own, which must say nothing on the console: a policy that is broken would. */
async function visit(run, options = {}, address = given.honest, path = "#/") {
  const context = await browser.newContext({ locale: "en-GB", viewport: { width: 1280, height: 900 }, ...options });
  const page = await context.newPage();
  page.setDefaultTimeout(120_000);
  const said = [];
  // A mirror has nobody to sign in with, and the browser tells that there is no such file.
  page.on("console", (message) => message.location().url.endsWith("/console-api/session") || said.push(message.text()));
  page.on("pageerror", (error) => said.push(error.message));
  try {
    await page.goto(address + path);
    await run(page, context, said);
  } finally {
    await context.close();
  }
}

const settled = { front: ".checked", border: ".picture a", agreement: ".matrix button", evidence: ".detail" };

// The default run checks the light theme on the other pages (visitor.mjs).
for (const [colorScheme, width] of IS_FULL ? [["light", 360], ["dark", 1440]] : [["dark", 1440]]) {
  test(`every page, ${colorScheme}, ${width} wide: accessible, within its edges, quiet`, () => visit(async (page, _, said) => {
    await page.evaluate(axe);
    for (const [name, path] of Object.entries(PAGES)) {
      await page.goto(given.honest + path);
      await page.waitForSelector(settled[name]);
      const { violations } = await page.evaluate("axe.run({ resultTypes: ['violations'] }).then(({ violations }) => ({ violations }))");
      assert.deepEqual(violations.map(({ id, nodes }) => [name, id, nodes[0].html, nodes[0].failureSummary]), []);
      for (const other of IS_FULL ? [width, 2560, 768, width] : [360, width]) {
        await page.setViewportSize({ width: other, height: 800 });
        await page.waitForFunction((wide) => document.documentElement.scrollWidth === wide, other); // pictures are drawn anew for a width
      }
    }
    assert.deepEqual(said, []);
  }, { colorScheme, viewport: { width, height: 800 } }));
}

test("a cell of the matrix leads to the line of the agreement", () => visit(async (page) => {
  await page.locator(".matrix tr", { hasText: "user.contact.email" }).getByRole("button", { name: "Token" }).click();
  await page.locator(".reason").getByText("“support”").waitFor();
  await page.locator(".reason").getByRole("button", { name: /^Show line/ }).click();
  assert.match(await page.locator(".document [aria-current]").textContent(), /email: token/);
}, {}, given.honest, "#/agreement"));

fullTest("the answer lies above the table, its headings too", () => visit(async (page) => {
  await page.locator(".matrix button").first().click();
  const covered = await page.locator(".reason").evaluate((reason) => {
    const { left, top, width, height } = reason.getBoundingClientRect();
    const points = Array.from({ length: 40 }, (_, i) => [left + 8 + ((width - 16) * (i % 8)) / 7, top + 8 + ((height - 16) * Math.floor(i / 8)) / 4]);
    return points.map(([x, y]) => document.elementFromPoint(x, y)).filter((element) => !reason.contains(element)).map((element) => element?.outerHTML);
  });
  assert.deepEqual(covered, []);
}, { viewport: { width: 1280, height: 600 } }, given.honest, "#/agreement"));

test("what an agreement says stays text", () => visit(async (page) => {
  assert.ok((await page.locator(".document").textContent()).includes(given.markup));
  assert.equal(await page.locator("main img").count(), 0);
}, {}, given.honest, "#/agreement"));

test("the border shows releases and refusals, and leads to their entries", () => visit(async (page) => {
  await page.getByRole("link", { name: "support 3 releases, bytedance" }).getByText("3 releases").click();
  await page.getByText("3 entries found").waitFor();
  assert.equal(await page.locator(".row").count(), 3);
  await page.goto(`${given.honest}#/border`);
  await page.getByText("1: the flow belongs to another party").waitFor();
}, {}, given.honest, "#/border"));

fullTest("the browser's way back leads to the time that was shown before", () => visit(async (page) => {
  const shown = page.locator(".period strong"), day = await shown.textContent();
  await page.getByText("Week", { exact: true }).click();
  await page.getByRole("button", { name: "Earlier" }).click();
  await page.goBack();
  await page.goBack();
  await page.waitForFunction((text) => document.querySelector(".period strong")?.textContent === text, day);
}, {}, given.honest, "#/border"));

test("entries are found by what they are, and chosen by the keyboard", () => visit(async (page) => {
  await page.getByRole("combobox", { name: "Event" }).selectOption("agreement.adopted");
  await page.getByText("1 entry found").waitFor();
  await page.getByRole("listbox").focus();
  await page.keyboard.press("Home");
  await page.locator(".detail").getByText("came into force").waitFor();
  await page.getByRole("button", { name: "Clear filters" }).click();
  await page.getByRole("listbox").focus();
  await page.keyboard.press("ArrowUp");
  await page.locator(".detail .kicker", { hasText: "Entry 1" }).waitFor();
}, {}, given.honest, "#/evidence"));

test("a damaged link is told or passed over, and a page that fails leaves the others whole", () => visit(async (page, _, said) => {
  await page.waitForSelector(settled.border);
  assert.deepEqual(said, []);
  for (const [path, told] of [["border?order=zz", "This link does not contain an order"], ["evidence?entry=99999&until=x", "There is no entry with this number"],
                              ["report?from=2026-02-31", "an invalid date"], ["report?from=2026-02-01&to=2026-02-01", "Report for 1 February 2026"]]) {
    await page.goto(`${given.honest}#/${path}`);
    await page.getByText(told).waitFor();
  }
  await page.evaluate(() => { Intl.DateTimeFormat.prototype.formatRange = undefined; location.hash = "#/border?unit=week"; });
  await page.getByRole("heading", { name: "This page cannot be displayed" }).waitFor();
  await page.getByRole("link", { name: "Evidence", exact: true }).click();
  await page.getByLabel("Receipt number").fill("0,004");
  await page.keyboard.press("Enter");
  await page.locator(".detail .kicker", { hasText: "Entry 4" }).waitFor();
  assert.equal(await page.locator("main .lead").count(), 1);
}, { timezoneId: "Pacific/Auckland" }, given.honest, "#/border?at=1e99"));

test("a field of a new page keeps the focus that it gets at once", () => visit(async (page) => {
  // Only a page whose code is already loaded is drawn together with the frame.
  await page.locator(".row").first().waitFor();
  await page.goto(`${given.honest}#/border`);
  await page.waitForSelector(settled.border);
  await page.evaluate(() => {
    const observer = new MutationObserver(() => {
      const field = document.querySelector(".receipt-number input");
      if (!field) return;
      observer.disconnect();
      field.focus();
    });
    observer.observe(document.querySelector("main"), { childList: true, subtree: true });
  });
  await page.getByRole("link", { name: "Evidence", exact: true }).click();
  await page.locator(".row").first().waitFor();
  assert.equal(await page.locator(".receipt-number input:focus").count(), 1);
}, {}, given.honest, "#/evidence"));

test("an honest log is found right", () => visit(async (page) => {
  await page.locator(".verdict.good").getByText(/^✓ Checked \d+ entries: the signatures are valid and the releases match the agreement/).waitFor();
  await page.locator(".verdict.good").getByText("came from the trustee’s own log").waitFor();
}, {}, given.honest, "#/evidence?check=1"));

fullTest("a link to the check works on the page itself", () => visit(async (page) => {
  await page.getByRole("button", { name: "Check now" }).waitFor();
  await page.evaluate(() => { location.hash = "#/evidence?check=1"; });
  await page.locator(".verdict.good").waitFor();
}, {}, given.honest, "#/evidence"));

test("keys that are missing are asked for, and a first agreement that others signed is told, once the parties' keys are known", () => visit(async (page) => {
  await page.getByText("Enter the parties’ public keys").click();
  const keys = page.getByRole("textbox", { name: "Enter the parties’ public keys" });
  await keys.fill("no key");
  await page.getByText("Line 1 is not a valid key").waitFor();
  await keys.fill(given.keys.join("\n"));
  await page.getByRole("button", { name: "Check now" }).click();
  await page.locator(".verdict.good").waitFor();
  assert.equal(await page.getByText("came from the trustee’s own log").count(), 0);
  await keys.fill(given.keys[0]);
  await page.getByRole("button", { name: "Check now" }).click();
  await page.locator(".verdict.open").getByText("The keys of oracle and treasury are missing").waitFor();
  await keys.fill([...given.keys.slice(0, 2), given.otherKey].join("\n"));
  await page.getByRole("button", { name: "Check now" }).click();
  await page.locator(".verdict.bad").getByText("not signed with the keys that you entered").waitFor();
}, {}, given.honest, "#/evidence"));

test("a forged entry is found, and named", () => visit(async (page) => {
  await page.locator(".verdict.bad").getByText(`Entry ${given.forgedEntry}`).waitFor();
  await page.locator(".verdict.bad").getByText("differs from the one that was signed").waitFor();
  await page.getByRole("heading", { name: "An entry was changed" }).waitFor(); // above every page from now on
}, {}, given.forged, "#/evidence?check=1"));

test("a past that was rewritten is told", () => visit(async (page) => {
  await page.waitForSelector(".checked");
  await page.evaluate(() => {
    const seen = JSON.parse(localStorage.getItem("holdfast.seen"));
    localStorage.setItem("holdfast.seen", JSON.stringify({ ...seen, root: seen.root.replace(/^../, (byte) => (byte === "00" ? "01" : "00")) }));
  });
  await page.reload();
  await page.getByRole("heading", { name: "The log’s history was changed" }).waitFor();
  assert.equal(await page.locator(".checked").count(), 0);
}));

test("a receipt is checked, with its entry or without, and so is the data that came with it", () => visit(async (page) => {
  const files = page.locator("input[type=file]");
  await files.setInputFiles([given.receipt, given.entry]);
  await page.getByText("The receipt is valid").waitFor();
  await page.getByText("not fetched from the server").waitFor();
  await files.setInputFiles([given.receipt]);
  await page.getByText("it was fetched from this log").waitFor();
  await files.setInputFiles([given.receipt, given.otherReceipt, given.otherEntry]);
  assert.deepEqual(await Promise.all(given.numbers.map((entry) => page.getByText(`The receipt is valid: entry ${entry}`).waitFor())), [undefined, undefined]);
  await files.setInputFiles([given.receipt, given.otherEntry]);
  await page.getByText("The receipt is invalid").waitFor();

  await files.setInputFiles([given.receipt, given.entry, given.payload]);
  await page.getByText("Not checked yet: body.json").waitFor();
  await page.getByLabel("Salt").fill("00".repeat(16));
  await page.getByText("Does not match this entry").waitFor();
  await page.getByLabel("Salt").fill(` ${given.salt.toUpperCase()}`);
  await page.getByText("body.json matches this entry").waitFor();
  await files.setInputFiles([given.otherReceipt, given.payload]);
  await page.getByText("Does not match this entry").waitFor();
}, {}, given.honest, "#/evidence"));

test("a server without an agreement says what comes next", () => visit(async (page) => {
  await page.getByRole("heading", { name: "No agreement yet" }).waitFor();
  await page.locator(".next li", { hasText: "The trustee adopts it." }).waitFor();
}, {}, given.empty));

fullTest("before the first agreement nobody can sign in, and the page says what comes first", () => visit(async (page) => {
  await page.getByRole("heading", { name: "Sign-in is not available yet" }).waitFor();
  assert.deepEqual(await page.locator(".next li").allTextContents(), [
    "The parties agree on the text.", "The operator, trustee and overseer sign it in turn, each with their own key.", "The trustee adopts it.",
  ]);
}, {}, given.emptyConsole, "#/sign-in"));

test("without a connection what was there stays, and the page says so", () => visit(async (page, context) => {
  await page.waitForSelector(".checked");
  await context.setOffline(true);
  await page.evaluate("document.dispatchEvent(new Event('visibilitychange'))");
  await page.getByText("The server is not responding. This page shows data from").waitFor();
  assert.equal(await page.locator(".checked").count(), 1);
  await context.setOffline(false);
  await page.getByText("The server is not responding. This page shows data from").waitFor({ state: "detached" });
}));

test("the policy keeps out scripts and addresses that are not the server's own", () => visit(async (page) => {
  await page.waitForSelector(".checked");
  const kept = await page.evaluate(async () => {
    const broken = [];
    document.addEventListener("securitypolicyviolation", ({ effectiveDirective }) => broken.push(effectiveDirective));
    const attempts = [
      () => document.body.insertAdjacentHTML("beforeend", "<b>"),
      () => document.createElement("img").setAttribute("onerror", "1"),
      () => { document.createElement("script").src = "/console/other.js"; },
      () => fetch(new URL("/", "http://localhost:1")),
      () => { const style = document.createElement("style"); style.textContent = "b { color: red }"; document.head.append(style); },
    ];
    for (const attempt of attempts) await Promise.resolve().then(attempt).catch(() => undefined);
    for (let turn = 0; broken.length < attempts.length && turn < 6000; turn++) await new Promise((resolve) => setTimeout(resolve, 10)); // the events come in a later turn
    return broken;
  });
  assert.deepEqual(kept, ["require-trusted-types-for", "require-trusted-types-for", "require-trusted-types-for", "connect-src", "style-src-elem"]);
}));

test("the evidence's address as the server prints it is the page too", () => visit(async (page) => {
  await page.waitForSelector(".checked");
}, {}, given.honest, "log"));

test("in French, where the browser asks for it", () => visit(async (page) => {
  await page.getByRole("heading", { name: "Qui participe" }).waitFor();
  assert.equal(await page.getAttribute("html", "lang"), "fr");
}, { locale: "fr-FR" }));
