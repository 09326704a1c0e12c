// The right person and the present state. With HOLDFAST_SHOTS=FOLDER, it also saves screenshots.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";

import { fold, openDownloads, showAll } from "./my-data-page.mjs";
import { callAs, given, server, visit } from "./visitor.mjs";

const PHONE = { width: 390, height: 800 };
const check = (name, as, run) => test(name, () => visit(run, { as: as.includes(":") ? as : `subject:${as}`, viewport: PHONE }));
const button = (page, name) => page.getByRole("button", { name });
const heading = (page, name) => page.getByRole("heading", { name });
const comeBack = (page) => page.evaluate("document.dispatchEvent(new Event('visibilitychange'))");
const read = (subject) => callAs("bytedance", `/v1/flows/support/subjects/${subject}`, "GET");
const sessionOf = async (page) => (await page.request.get(`${server.url}console-api/session`, { headers: { "Holdfast-Console": "1" } })).json();
const RECEIPT = "The trustee has deleted your records";

async function picture(page, name, fullPage = false) {
  if (!process.env.HOLDFAST_SHOTS) return;
  for (const size of [PHONE, { width: 1280, height: 800 }]) {
    await page.setViewportSize(size);
    await page.screenshot({ path: join(process.env.HOLDFAST_SHOTS, `${name}-${size.width}.png`), fullPage });
  }
  await page.setViewportSize(PHONE);
}

/** As a link that the person opens in another tab. */
async function signInElsewhere(page, subject) {
  const link = (await server.linkFor(subject)).split("/").pop();
  await page.request.post(`${server.url}console-api/enter`, { headers: { "Holdfast-Console": "1" }, data: { link } });
  await comeBack(page);
}

async function erase(page) {
  await button(page, "Delete my data").click();
  await page.getByRole("checkbox").check();
  await button(page, "Delete permanently").dblclick();
}

check("a link works with what mail programs append, and a used one ends somebody else's session", "ana", async (page) => {
  const used = await server.linkFor("ben");
  for (const link of [`${used}).`, used, (await server.linkFor("ben")).replace("#", "?utm_source=mail#")]) {
    await page.goto("about:blank");
    await page.goto(link);
    await page.getByText("Ben (ben)").waitFor();
  }
  await page.goto(`${await server.linkFor("ana")}?utm_source=mail&x=1`);
  await page.getByText("Ana (ana)").waitFor();
  await page.goto(used);
  await page.getByText("That session has been signed out.").waitFor();
  await picture(page, "used-link");
  await page.goto(`${server.url}#/my-data`);
  await page.reload();
  await heading(page, "Sign in to see this page").waitFor();

  await signInElsewhere(page, "ana");
  await page.goto("about:blank");
  await Promise.all([page.waitForResponse("**/sign-out"), page.goto(`${server.url}#/sign-in?failed=openid.refused`)]);
  assert.equal((await sessionOf(page)).subject, undefined);
});

check("signing out in one tab closes the person's data in another", "ana", async (page, context) => {
  await page.getByText("Ana (ana)").waitFor();
  const other = await context.newPage();
  await other.goto(`${server.url}#/my-data`);
  await Promise.all([other.waitForResponse("**/sign-out"), button(other, "Sign out").click()]);
  await comeBack(page);
  await heading(page, "Sign in to see this page").waitFor();
  assert.equal(await page.getByText("Ana (ana)").count(), 0);
});

check("a person reads their own text, legal names, and what a ticket was for", "ana", async (page) => {
  await page.getByText("Why, and until when").waitFor();
  await picture(page, "page", true);
  await showAll(page);
  const profile = await fold(page, "Profile").innerText();
  for (const text of [given.note, "2027-02-31", "1 April 1990"]) assert.ok(profile.includes(text), profile);
  await page.getByText(/^Example Support Ltd: access to the app’s staff pages, until \d.*Reason given: a wave of spam$/).waitFor();
  await fold(page, "Customer support").getByText("Recipients: Example Video Ltd").waitFor();
  assert.doesNotMatch(await page.locator("body").innerText(), /4711|docs\//);
  await picture(page, "details", true);

  const problem = { code: "store.failed", detail: "RocksDB: IO error" };
  await page.route("**/restriction", (route) => route.fulfill({ status: 500, json: problem }));
  await button(page, "Pause my data").click();
  assert.match(await page.getByRole("alert").innerText(), /^That did not work(?!.*RocksDB).*store\.failed/s);
});

check("a double click keeps a choice, and a saved choice shows although the refresh fails", "ana", async (page) => {
  await showAll(page);
  const use = fold(page, "Customer support");
  await page.route("**/export", (route) => route.abort());
  await button(use, "I object").click();
  await use.getByText("You objected on").waitFor();
  await button(use, "Withdraw my choice").click({ force: true, clickCount: 2 });
  await page.getByText("The choices that it shows are saved").waitFor();
  await button(page, "Pause my data").click({ trial: true });
  await assert.rejects(read("ana"), /subject\.objected/);
  assert.equal(await page.getByRole("alert").count(), 0);
  await picture(page, "saved");
  await button(use, "Withdraw my choice").click();
  await use.getByText("unless you object").waitFor();
  await read("ana");
});

check("a new sign-in fetches the present state, and does what was tapped, but only for the same person", "ben", async (page) => {
  await showAll(page);
  await button(page, "Pause my data").click();
  await page.getByText("You have paused").waitFor();
  await server.endSession(page);
  await callAs("app-us", "/v1/subjects/ben/restriction", "DELETE");
  await signInElsewhere(page, "ben");
  await page.getByText("You have paused").waitFor({ state: "detached" });

  await server.endSession(page);
  await button(page, "Pause my data").click();
  await heading(page, "You were signed out").waitFor();
  await signInElsewhere(page, "ben");
  await page.getByText("You have paused").waitFor();
  await assert.rejects(read("ben"), /subject\.restricted/);

  await server.endSession(page);
  await button(page, "Resume").click();
  await heading(page, "You were signed out").waitFor();
  const sent = [];
  page.on("request", (request) => sent.push(request.method()));
  await signInElsewhere(page, "ana");
  await page.getByText("Ana (ana)").waitFor();
  assert.ok(!sent.includes("DELETE"));
});

check("a form keeps its input through a new sign-in", "party:oracle", async (page) => {
  await page.goto(`${server.url}#/border`);
  await button(page, /^Approve/).click();
  const lasts = page.getByRole("dialog").getByRole("combobox");
  await lasts.selectOption("15");
  await server.endSession(page);
  await comeBack(page);
  const ended = page.getByRole("dialog", { name: "You were signed out" });
  await ended.locator("input[type=file]").setInputFiles(join(given.folder, "oracle.key"));
  await button(ended, "Sign in as oracle").click();
  await ended.waitFor({ state: "detached" });
  assert.equal(await lasts.inputValue(), "15");
});

check("the statement on transfers has a time, downloads are fresh, and a hanging request ends", "cleo", async (page) => {
  await page.getByText(/^As of \d/).waitFor();
  await read("cleo");
  await button(page, "Refresh").click();
  await page
    .getByText(/^2 times/)
    .first()
    .waitFor();
  await callAs("app-us", "/v1/collections/profile/subjects/cleo", "PUT", { "Content-Type": "application/json" }, '{"name": "Cleo New"}');
  await openDownloads(page);
  for (const name of ["Profile (CSV)", "Download all (JSON)"]) {
    const [download] = await Promise.all([page.waitForEvent("download"), button(page, name).click()]);
    assert.match(await readFile(await download.path(), "utf8"), /Cleo New/);
  }
  await page.clock.install();
  await page.route("**/export/link", () => undefined);
  await Promise.all([page.waitForRequest("**/export/link"), button(page, "Profile (CSV)").click()]);
  await page.clock.fastForward(30_000);
  await heading(page.getByRole("dialog"), "The server is not responding").waitFor();
  await picture(page, "download");
});

for (const [subject, recover] of [
  ["cleo", (page) => page.reload()],
  ["dan", (page) => button(page, "Delete permanently").click()],
]) {
  check(`${subject}'s receipt survives a lost response and a reload, and the next person does not see it`, subject, async (page) => {
    await page.route(`**/v1/subjects/${subject}`, (route) => route.fetch().then(() => route.abort()), { times: 1 });
    await erase(page);
    await page.getByRole("dialog").getByText(`(${subject})`).waitFor();
    await heading(page.getByRole("dialog"), "The server is not responding").waitFor();
    await recover(page);
    await heading(page, RECEIPT).waitFor();
    await page.reload();
    await heading(page, "Whom to ask about remaining copies").waitFor();
    await page.getByRole("link", { name: "privacy@video.example" }).waitFor();
    await picture(page, "receipt", true);
    const [address, link] = [page.url(), await page.getByRole("link", { name: /receipt=/ }).getAttribute("href")];

    await page.goto(`${server.url}#/my-data`);
    await heading(page, "Sign in to see this page").waitFor();
    await page.goto(await server.linkFor("ana"));
    await button(page, "Sign out").click();
    await page.goto(address);
    await heading(page, "Sign in to see this page").waitFor();
    await page.goto(`${link})?utm_source=mail`);
    await page.getByText("The trustee deleted your records on").waitFor();
  });
}

check("a sign-out that did not reach the server hides the data, and is repeated", "eve", async (page) => {
  await page.route("**/sign-out", (route) => route.abort(), { times: 1 });
  await button(page, "Sign out").click();
  await page.getByText("the server did not confirm it").waitFor();
  await picture(page, "sign-out");
  await Promise.all([page.waitForResponse("**/sign-out"), page.reload()]);
  await heading(page, "Sign in to see this page").waitFor();
  assert.equal((await sessionOf(page)).subject, undefined);
});

check("with the server stopped, Delete's error is in view, and an ended session says so", "eve", async (page, context) => {
  await page.clock.install();
  await page.reload({ waitUntil: "networkidle" });
  await page.getByText("Eve (eve)").waitFor();
  process.kill(given.pid, "SIGKILL");
  await context.unrouteAll();
  await page.setViewportSize({ width: 390, height: 500 });
  await erase(page);
  const alert = page.getByRole("dialog").getByRole("alert");
  await alert.evaluate(
    (panel) =>
      new Promise((resolve) => new IntersectionObserver(([seen]) => seen.intersectionRatio > 0.9 && resolve(), { threshold: 0.9 }).observe(panel)),
  );
  await picture(page, "delete");
  await button(page, "Cancel").click();
  await page.evaluate("location.hash = '#/report'");
  await heading(page, "The server is not responding").waitFor();
  await page.clock.fastForward("31:00");
  await heading(page, "You were signed out").waitFor();
  await picture(page, "ended");
  assert.equal(await page.getByText("This page has been updated").count(), 0);
});
