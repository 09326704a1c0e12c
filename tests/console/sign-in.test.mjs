// Getting in: by a key, by a link; and a session that ends.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";

import { fullTest } from "./level.mjs";
import { given, isGood, server, visit } from "./visitor.mjs";

const keyOf = (party) => join(given.folder, `${party}.key`);
const signedIn = (page, name) => page.locator(".account", { hasText: name }).getByRole("button", { name: "Sign out" }).waitFor();

test("the page to sign in is good", isGood("#/sign-in", ".sign-in-form"));

test("a party signs in with its key file, and begins on the findings", () => visit(async (page, _, said) => {
  const sent = [];
  page.on("request", (request) => sent.push(request.postData() ?? ""));
  await page.locator("input[type=file]").setInputFiles(keyOf("treasury"));
  await page.getByRole("button", { name: "Sign in as treasury" }).click();
  await signedIn(page, "treasury");
  await page.getByRole("heading", { name: "Findings" }).waitFor();
  assert.ok(sent.some((body) => body.includes("\u2014 treasury")), "a signature went");
  assert.ok(!sent.some((body) => body.includes("PRIVATE")), "the key did not");
  await page.getByRole("button", { name: "Sign out" }).click();
  await page.getByRole("banner").getByRole("link", { name: "Sign in" }).waitFor();
  assert.deepEqual(said, []);
}, { path: "#/sign-in" }));

test("a sign-in has navigated when the menu appears, and a stale response does not end it", () => visit(async (page, context) => {
  await context.addInitScript(() => {
    const menu = new Promise((resolve) => new MutationObserver(() => document.querySelector("nav a[href='#/health']") && resolve(location.hash))
      .observe(document, { childList: true, subtree: true }));
    const send = window.fetch;
    window.addressAtMenu = new Promise((resolve) => {
      const stale = async () => Response.json({ address: await menu });
      const read = Response.prototype.json;
      Response.prototype.json = async function json() {
        const told = await read.call(this);
        if (told.address) setTimeout(resolve, 0, told.address);
        return told;
      };
      window.fetch = (url, options) => (String(url).endsWith("console-api/session") ? stale() : send(url, options));
    });
  });
  await page.goto("about:blank");
  await page.goto(await server.linkForParty("treasury"));
  assert.equal(await page.evaluate("window.addressAtMenu"), "#/findings");
  await signedIn(page, "treasury");
  assert.equal(await page.getByRole("dialog", { name: "You were signed out" }).count(), 0);
}));

fullTest("a link opened twice goes on as who it signed in, and signs in nowhere else", () => visit(async (page) => {
  const link = await server.linkFor("u-1");
  for (let time = 0; time < 2; time += 1) {
    await page.goto("about:blank");
    await page.goto(link);
    await page.getByRole("button", { name: "Sign out" }).waitFor();
    await page.getByRole("heading", { name: "This link has expired or was already used" }).waitFor({ state: "detached" });
    await page.waitForURL(/#\/my-data/);
  }
  await visit(async (other) => {
    await other.goto(link);
    await other.getByRole("heading", { name: "This link has expired or was already used" }).waitFor();
  });
}));

test("a kept key signs in again, and no page can read it", () => visit(async (page) => {
  await page.locator("input[type=file]").setInputFiles(keyOf("oracle"));
  await page.getByRole("checkbox", { name: "Remember the key in this browser" }).check();
  await page.getByRole("button", { name: "Sign in as oracle" }).click();
  await signedIn(page, "oracle");
  await page.getByRole("button", { name: "Sign out" }).click();
  await page.getByRole("banner").getByRole("link", { name: "Sign in" }).click();
  const isReadable = await page.evaluate(() => new Promise((resolve) => {
    indexedDB.open("holdfast").onsuccess = ({ target }) => {
      target.result.transaction("keys").objectStore("keys").getAll().onsuccess = (event) => resolve(event.target.result.map((key) => key.extractable));
    };
  }));
  assert.deepEqual(isReadable, [false]);
  await page.getByRole("button", { name: "Sign in as oracle" }).click();
  await signedIn(page, "oracle");
  await page.getByRole("button", { name: "Sign out" }).click();
  await page.getByRole("banner").getByRole("link", { name: "Sign in" }).click();
  await page.getByRole("button", { name: "Forget this key" }).click();
  await page.getByRole("button", { name: "Sign in as oracle" }).waitFor({ state: "detached" });
}, { path: "#/sign-in" }));

test("a key under a passphrase is opened here; a wrong one, and a key of nobody, are told", () => visit(async (page) => {
  const files = page.locator("input[type=file]");
  await files.setInputFiles(given.sealedKey);
  await page.getByLabel("Key passphrase").fill("wrong");
  await page.keyboard.press("Enter");
  await page.getByText("The passphrase is incorrect.").waitFor();
  await page.getByLabel("Key passphrase").fill(given.passphrase);
  await page.keyboard.press("Enter");
  await page.getByText("This key does not belong to a party").waitFor(); // so it was opened, and is another than treasury's
  await files.setInputFiles(join(given.folder, "treasury.vkey"));
  await page.getByText("This is a public key.").waitFor();
}, { path: "#/sign-in" }));

test("a challenge for another address is not signed", () => visit(async (page) => {
  const sent = [];
  page.on("request", (request) => sent.push(request.url()));
  await page.route("**/console-api/challenge", async (route) => {
    const answer = await route.fetch(), told = await answer.json();
    return route.fulfill({ response: answer, json: { ...told, text: told.text.replace(/^at: .*$/m, "at: https://other.example/") } });
  });
  await page.locator("input[type=file]").setInputFiles(keyOf("treasury"));
  await page.getByRole("button", { name: "Sign in as treasury" }).click();
  await page.getByText("the server asked for a sign-in at https://other.example/").waitFor();
  assert.ok(!sent.some((url) => url.endsWith("/sign-in")), "no signature went");
}, { path: "#/sign-in" }));

test("a link signs in once, and vanishes from the address", () => visit(async (page, context) => {
  const link = await server.linkForParty("bytedance");
  await page.goto(link);
  await signedIn(page, "bytedance");
  assert.ok(!(await page.evaluate("location.href")).includes("enter"));
  await page.goBack();
  assert.ok(!(await page.evaluate("location.href")).includes("enter"));
  await context.clearCookies();
  await page.goto("about:blank");
  await page.goto(link);
  await page.getByRole("heading", { name: "This link has expired or was already used" }).waitFor();
}));

test("a session that ended says so, keeps the page as it is, and goes on after signing in again", () => visit(async (page) => {
  await page.getByRole("combobox", { name: "Event" }).selectOption("released");
  await server.endSession(page);
  await page.evaluate("document.dispatchEvent(new Event('visibilitychange'))");
  const dialog = page.getByRole("dialog", { name: "You were signed out" });
  await dialog.waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "Sign in again" }).click();
  await dialog.locator("input[type=file]").setInputFiles(keyOf("treasury"));
  await dialog.getByRole("button", { name: "Sign in as treasury" }).click();
  await dialog.waitFor({ state: "detached" });
  assert.equal(await page.getByRole("combobox", { name: "Event" }).inputValue(), "released");
  await signedIn(page, "treasury");
}, { as: "party:treasury", path: "#/evidence" }));

test("a login elsewhere that failed is told, as text", () => visit(async (page) => {
  await page.getByText("Sign-in failed").waitFor();
  await page.locator("code", { hasText: "openid.refused<b>" }).waitFor();
}, { path: "#/sign-in?failed=openid.refused%3Cb%3E" }));
