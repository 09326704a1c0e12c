// An analyst creates a key, gets a delegation, works with it, and loses it.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";

import { callAs, given, looksGood, server, visit } from "./visitor.mjs";

const NAME = "Zoë <b>Núñez</b>";
const PASSPHRASE = "correct horse battery";
const button = (page, name) => page.getByRole("button", { name });
const chooseKey = (page, name) => page.locator(".sign-in-form input[type=file]").setInputFiles(join(given.folder, `${name}.key`));

async function checkBothLanguages(page, name) {
  for (const language of ["fr", "en"]) {
    await page.locator(".settings select").first().selectOption(language, { force: true });
    await page.locator(`html[lang=${language}]`).waitFor();
    await looksGood(page);
    if (process.env.HOLDFAST_SHOTS)
      await page.screenshot({ path: join(process.env.HOLDFAST_SHOTS, `staff-${name}-${language}.png`), fullPage: true });
  }
}

async function createKey(analyst) {
  await analyst.getByRole("link", { name: "Create a staff key" }).click();
  await analyst.getByRole("combobox", { name: "Your party" }).selectOption("treasury");
  await analyst.getByLabel("New passphrase").fill(PASSPHRASE);
  await analyst.getByLabel("Repeat the passphrase").fill("another passphrase");
  assert.ok(await button(analyst, "Create and save").isDisabled());
  await analyst.getByLabel("Repeat the passphrase").fill(PASSPHRASE);
  const [download] = await Promise.all([analyst.waitForEvent("download"), button(analyst, "Create and save").click()]);
  await download.saveAs(join(given.folder, "staff.key"));
  await checkBothLanguages(analyst, "key");
  return analyst.getByLabel("Public key").textContent();
}

async function fillDelegation(holder, key) {
  await holder.getByRole("link", { name: "Staff", exact: true }).click();
  await button(holder, "Delegate").click();
  await holder.getByLabel("Public key").fill(key.slice(0, -2));
  await holder.getByText("Paste the whole public key").waitFor();
  await holder.getByLabel("Public key").fill(key);
  await holder.getByLabel("Person’s name").fill(NAME);
  for (const name of ["Suspend", "Decide tickets", "Review emergencies"]) await holder.getByRole("checkbox", { name }).check();
  await chooseKey(holder, "treasury");
}

async function delegate(holder, key) {
  await fillDelegation(holder, key);
  await checkBothLanguages(holder, "delegate");
  await button(holder, "Sign and delegate as treasury").click();
  await button(holder, `Revoke … ${NAME}`).waitFor();
  await checkBothLanguages(holder, "list");
}

async function signIn(analyst) {
  await analyst.getByRole("link", { name: "Sign in" }).click();
  await chooseKey(analyst, "staff");
  await analyst.getByLabel("Key passphrase").fill(PASSPHRASE);
  await analyst.getByLabel("Remember the key").check();
  await button(analyst, "Sign in as treasury").click();
  await analyst.getByRole("banner").getByText(NAME).waitFor();
  await analyst.getByText("Powers were delegated to staff").waitFor({ state: "attached" });
  await checkBothLanguages(analyst, "findings");
}

async function work(analyst) {
  const sign = () => analyst.locator("dialog .kept .main").click();
  const close = async () => {
    await analyst.getByRole("dialog", { name: "✓" }).waitFor();
    await analyst.keyboard.press("Escape");
  };
  await analyst.goto(`${server.url}#/border`);
  await button(analyst, `Approve … Ticket ${given.ticket}`).click();
  await sign();
  await analyst.getByText("Approved by treasury, open until").waitFor();
  await button(analyst, "Review … rescue").click();
  await analyst.getByLabel("Review findings").fill("no releases");
  await sign();
  await close();
  await button(analyst, "Suspend …").click();
  await analyst.getByLabel("Target").selectOption("party bytedance");
  assert.equal(await analyst.locator("option[value^=certificate]").count(), 0);
  const signing = Promise.all([
    analyst.waitForEvent("download"),
    sign().then(() => analyst.getByRole("dialog", { name: "✓" }).getByRole("button", { name: /file/ }).click()),
  ]);
  const [order] = await signing;
  await order.saveAs(join(given.folder, "stop.order"));
  await close();
}

/** A suspension needs two parties here, so the trustee's browser must count the analyst's signature. */
async function cosign(trustee) {
  await button(trustee, "Suspend …").click();
  await trustee.locator("dialog input[type=file]").setInputFiles(join(given.folder, "stop.order"));
  await trustee.locator(".waiting").getByText("✓ treasury").waitFor();
  await trustee.locator(".waiting button.main").first().click();
  await chooseKey(trustee, "oracle");
  await trustee.locator("dialog button[type=submit]").click();
  await trustee.getByRole("dialog", { name: "✓" }).waitFor();
}

async function story(analyst, holder, said) {
  const key = await createKey(analyst);
  await delegate(holder, key);
  await signIn(analyst);
  await work(analyst);
  await visit(cosign, { as: "party:oracle", path: "#/border" });
  const { suspended, emergencies } = await callAs("treasury", "/v1/orders", "GET");
  assert.deepEqual([suspended[0]["signed-by"], emergencies], [["oracle", "treasury"], undefined]);
  await analyst.getByText("Releases to bytedance are suspended").first().waitFor();
  assert.equal(await button(analyst, "Resume").count(), 0);
  const named = `${NAME} (${key.split("+", 2).join("+")})`;
  for (const page of ["evidence", "report?from=2000-01-01&to=2099-12-31"]) {
    await analyst.goto(`${server.url}#/${page}`);
    await analyst
      .locator(`.page-${page.split("?")[0]}`)
      .getByText(`${named} approved`)
      .waitFor();
  }
  assert.deepEqual(said, [], "the pages request nothing that staff are refused");

  await button(holder, "Revoke").click();
  await chooseKey(holder, "treasury");
  await button(holder, "Sign and revoke as treasury").click();
  await holder.getByText("There are no delegations").waitFor();
  await analyst.goto(`${server.url}#/proposals`);
  await button(analyst, "Sign in as treasury").click();
  await analyst.getByText("This key has no current delegation").waitFor();

  await fillDelegation(holder, key);
  await holder.getByRole("checkbox", { name: /^Read/ }).uncheck();
  await button(holder, "Sign and delegate as treasury").click();
  await button(holder, "Revoke").waitFor();
  await button(analyst, "Sign in as treasury").click();
  await analyst.getByRole("main").getByRole("link", { name: "Border" }).click();
  await button(analyst, "Suspend …").waitFor();
  assert.equal(await analyst.getByRole("link", { name: "Findings" }).count(), 0);
}

test("an analyst needs only a browser", () =>
  visit((analyst, _, said) => visit((holder) => story(analyst, holder, said), { as: "party:treasury" }), { path: "#/sign-in" }));
