// A browser that visits the console as anybody. Run in the console's folder, with what test_signed_in.py gives.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { request } from "node:https";
import { createRequire } from "node:module";
import { after, before } from "node:test";
import { join } from "node:path";

import { launch } from "./chromium.mjs";
import { IS_FULL } from "./level.mjs";

const require = createRequire(`${process.cwd()}/`);
const axe = readFileSync(require.resolve("axe-core/axe.min.js"), "utf8");

export const given = JSON.parse(process.env.CONSOLE_TEST);

/** Calls the server as a party does, by its certificate. */
export const callAs = (party, path, method = "POST", headers = {}, sent = "") => new Promise((resolve, reject) => {
  const file = (name) => readFileSync(join(given.dir, name));
  const own = { ca: file("tls/ca.crt"), cert: file(`clients/${party}.crt`), key: file(`clients/${party}.key`) };
  request(given.url + path, { method, headers, ...own }, async (answer) => {
    let body = "";
    for await (const piece of answer) body += piece;
    if (answer.statusCode < 300) resolve(body && JSON.parse(body));
    else reject(new Error(body));
  }).on("error", reject).end(sent);
});
/** Has the operator read one person through a flow, which adds an entry to the log. */
export const disclose = () => callAs("bytedance", "/v1/flows/support/subjects/u-2", "GET");
/** The address to sign in at. */
export const server = {
  url: given.console,
  /** A link that signs in, as an app gets it for its user. */
  linkFor: async (subject) => given.console + new URL((await callAs("app-us", `/v1/subjects/${subject}/links`)).url).hash,
  linkForParty: async (party) => given.console + new URL((await callAs(party, "/v1/console/links")).url).hash,
  endSession: async (page) => { await page.context().request.post(`${given.console}console-api/sign-out`, { headers: { "Holdfast-Console": "1" } }); },
};
let browser;
let policy, isCurrent;
before(async () => {
  const served = await fetch(given.console, { headers: { Accept: "text/html" } });
  isCurrent = (await served.text()) === readFileSync(join(given.dist, "index.html"), "utf8"); // it names the other files by their hashes
  policy = served.headers.get("Content-Security-Policy");
  browser = await launch(given.chromium, given.flags);
});
after(() => browser.close());

const TYPES = { html: "text/html; charset=utf-8", js: "text/javascript", css: "text/css", svg: "image/svg+xml" };
/** Has the browser take the pages from dist/ and all else from the server, so that a changed page needs no new program. */
const fromDist = (context) => context.route((url) => url.href.startsWith(given.console) && /^\/($|console\/)/.test(url.pathname), async (route) => {
  const name = new URL(route.request().url()).pathname.slice(1) || "index.html";
  await route.fulfill({ body: readFileSync(join(given.dist, name)), headers: { "Content-Type": TYPES[name.split(".").pop()], "Content-Security-Policy": policy } });
});

/** A browser of its own. `as`: "subject:u-1" or "party:treasury", signed in by a link. Nothing may be said on the console. */
export async function visit(run, { as, path = "#/", ...options } = {}) {
  const context = await browser.newContext({ locale: "en-GB", viewport: { width: 1280, height: 900 }, acceptDownloads: true, ...options });
  if (!isCurrent) await fromDist(context);
  const page = await context.newPage();
  page.setDefaultTimeout(120_000);
  const said = [];
  // After a pause the box for questions asks how what was typed can go on. The server may refuse that, and the browser tells.
  const isHalfTyped = (message) => message.location().url.endsWith("/v1/drafts/ask") && message.text().includes("status of 400");
  // Chromium gives this hint only if a form stays open for long enough. A key file's passphrase has no user name.
  const isHint = (message) => message.text().startsWith("[DOM] Password forms should have");
  page.on("console", (message) => isHalfTyped(message) || isHint(message) || said.push(message.text()));
  page.on("pageerror", (error) => said.push(error.message));
  try {
    if (as) {
      const [kind, name] = as.split(":");
      await page.goto(await (kind === "subject" ? server.linkFor(name) : server.linkForParty(name)));
      await page.getByRole("button", { name: "Sign out" }).waitFor();
    }
    if (!as || path !== "#/") await page.goto(server.url + path);
    await run(page, context, said);
  } finally {
    await context.close();
  }
}

const SCREENS = IS_FULL ? [[360, "light"], [2560], [768], [1440, "dark"]] : [[360, "light"], [1440]];
/** From a phone to a wide screen: axe finds nothing, and nothing runs over the edge. */
export async function looksGood(page) {
  await page.evaluate(axe);
  for (const [width, colorScheme] of SCREENS) {
    await page.setViewportSize({ width, height: 800 });
    await page.waitForFunction((wide) => document.documentElement.scrollWidth === wide, width); // pictures are drawn anew for a width
    if (!colorScheme) continue;
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    const { violations } = await page.evaluate("axe.run({ resultTypes: ['violations'] }).then(({ violations }) => ({ violations }))");
    assert.deepEqual(violations.map(({ id, nodes }) => [id, nodes[0].html, nodes[0].failureSummary]), []);
  }
}

/** The page looks good, and breaks no policy. */
export const isGood = (path, settled, as) => () => visit(async (page, _, said) => {
  await page.waitForSelector(settled);
  await looksGood(page);
  assert.deepEqual(said, []);
}, { as, path });

/** From its next load on the page does each second what it does now and then, so that no test waits for that. */
export const hurry = (context) => context.addInitScript(() => {
  const every = window.setInterval;
  window.setInterval = (act) => every(act, 1000);
});
