// Orders that take several signatures: each party signs in its own browser, and sees what waits and what it signs.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";

import { fullTest } from "./level.mjs";
import { callAs, given, server, visit } from "./visitor.mjs";

const keyOf = (party) => join(given.folder, `${party}.key`);
const disclose = (flow) => callAs("bytedance", `/v1/flows/${flow}/subjects/u-2`, "GET");
const waiting = (page) => page.getByRole("region", { name: "Order awaiting signatures" });
const stopped = (page) => page.getByRole("region", { name: "Suspensions" });
const dialog = (page) => page.getByRole("dialog");
let link, text;

async function sign(page, party, button) {
  await dialog(page).locator("form input[type=file]").setInputFiles(keyOf(party));
  await dialog(page).getByRole("button", { name: button }).click();
}

test("the first to sign is told that nothing happens yet, and gets a link for the others", () => visit(async (page, context, said) => {
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.getByRole("button", { name: "Suspend …" }).click();
  await dialog(page).getByLabel("Target").selectOption("party bytedance");
  await dialog(page).getByLabel("Reason").fill("the audit of 3 March");
  await dialog(page).getByText("The order also needs the signature of any 1 of bytedance and oracle.").waitFor();
  text = await dialog(page).locator("pre").textContent();
  await sign(page, "treasury", "Sign as treasury");
  await dialog(page).getByText("Still to sign: any 1 of bytedance and oracle").waitFor();
  await dialog(page).getByRole("button", { name: "Close" }).last().click();
  await waiting(page).getByText("You have signed.").waitFor();
  await waiting(page).getByRole("button", { name: "Copy the link" }).click();
  await waiting(page).getByRole("button", { name: "Copied" }).waitFor();
  link = await page.evaluate(() => navigator.clipboard.readText());
  await disclose("support");
  await page.reload(); // it is not lost
  await waiting(page).getByText("✓ treasury").waitFor();
  assert.deepEqual(said, []);
}, { as: "party:treasury", path: "#/border" }));

test("the second sees what waits before signing in, then exactly what was signed, and stops it", () => visit(async (page, _, said) => {
  await page.goto(link);
  await waiting(page).getByText("Suspend all releases to bytedance").waitFor();
  await waiting(page).getByText("✓ treasury").waitFor();
  await waiting(page).getByRole("link", { name: "Sign in" }).click();
  await page.locator("form input[type=file]").setInputFiles(keyOf("oracle"));
  await page.getByRole("button", { name: "Sign in as oracle" }).click();
  await waiting(page).getByRole("button", { name: "Review and sign …" }).click();
  assert.equal(await dialog(page).locator("pre").textContent(), text);
  await sign(page, "oracle", "Sign and suspend as oracle");
  await dialog(page).getByText("Suspension in effect").waitFor();
  await dialog(page).getByRole("button", { name: "Close" }).last().click();
  await stopped(page).getByText(/by order of oracle and treasury/).waitFor();
  await waiting(page).waitFor({ state: "detached" }); // The browser fires the dialog's close event some time after the click.
  await assert.rejects(disclose("support"), /party\.suspended/);
  assert.deepEqual(said, []);
}));

fullTest("who opens the link later is told that the order counts already", () => visit(async (page) => {
  await page.goto(link);
  await waiting(page).getByText("Done: this order has been applied").waitFor();
  assert.equal(await waiting(page).getByRole("link", { name: "Sign in" }).count(), 0);
  await waiting(page).getByRole("button", { name: "Dismiss" }).click();
  await waiting(page).waitFor({ state: "detached" });
  await page.reload();
  await stopped(page).waitFor();
  assert.equal(await waiting(page).count(), 0);
}));

test("an order that was changed after its signature is shown to nobody", () => visit(async (page) => {
  const note = Buffer.from(new URLSearchParams(link.split("?")[1]).get("order"), "base64url").toString();
  await page.goto(`${server.url}#/border?order=${Buffer.from(note.replace("party bytedance", "party app-us")).toString("base64url")}`);
  await page.getByText("This link does not contain an order").waitFor();
  assert.equal(await page.getByText("Suspend all releases to").count(), 0);
}));

test("two let it go on", async () => {
  let next;
  await visit(async (page, context) => {
    await context.grantPermissions(["clipboard-read", "clipboard-write"]);
    await page.getByRole("button", { name: "Resume … bytedance" }).click();
    await sign(page, "oracle", "Sign as oracle");
    await dialog(page).getByRole("button", { name: "Copy the link" }).click();
    await dialog(page).getByRole("button", { name: "Copied" }).waitFor();
    next = await page.evaluate(() => navigator.clipboard.readText());
  }, { as: "party:oracle", path: "#/border" });
  await visit(async (page) => {
    await page.goto(next);
    await waiting(page).getByText("Resume: bytedance").waitFor();
    await waiting(page).getByRole("button", { name: "Review and sign …" }).click();
    await sign(page, "treasury", "Sign and resume as treasury");
    await dialog(page).getByText("Suspension lifted").waitFor();
    await disclose("support");
  }, { as: "party:treasury" });
});

test("an emergency that another party declared by the program is signed here, and everybody sees it at first", async () => {
  await assert.rejects(disclose("rescue"), /flow\.shut/);
  await visit(async (page, _, said) => {
    await page.getByRole("button", { name: "Suspend …" }).click();
    await dialog(page).getByText("Open the order file").locator("input").setInputFiles(join(given.folder, "open.order"));
    await waiting(page).getByText("Open emergency access to the flow “rescue” for 4h").waitFor();
    await waiting(page).getByText("a person is missing").waitFor();
    await waiting(page).getByRole("button", { name: "Review and sign …" }).click();
    await sign(page, "treasury", "Sign and open as treasury");
    await dialog(page).getByText("Emergency access opened").waitFor();
    assert.deepEqual(said, []);
  }, { as: "party:treasury", path: "#/border" });
  await disclose("rescue");
  for (const path of ["#/", "#/border"]) {
    await visit(async (page) => {
      await stopped(page).getByText("The flow “rescue” is open for emergency access").waitFor();
      await stopped(page).getByText(/by order of oracle and treasury until/).waitFor();
    }, { path });
  }
});

test("who opened it ends the emergency, another party reviews it, and each page says how it stands", async () => {
  const health = (page, title) => page.goto(`${server.url}#/health`).then(() => page.getByRole("heading", { name: title }).waitFor());
  await visit(async (page, _, said) => {
    await health(page, "Emergency access is open");
    await page.getByRole("link", { name: "End emergency access …" }).click();
    assert.match(await dialog(page).locator("pre").textContent(), /\norder: close [0-9a-f]{64}\n/);
    await sign(page, "oracle", "Sign and end access as oracle");
    await dialog(page).getByText("Emergency access ended").waitFor();
    await dialog(page).getByRole("button", { name: "Close" }).last().click();
    await stopped(page).getByText("has ended and is awaiting review").waitFor();
    assert.equal(await stopped(page).getByRole("button", { name: /^Review …/ }).count(), 0); // who opened it does not review it
    await assert.rejects(disclose("rescue"), /flow\.shut/);
    await health(page, "Emergency access is awaiting review");
    assert.deepEqual(said, []);
  }, { as: "party:oracle", path: "#/border" });
  await visit(async (page) => {
    await stopped(page).getByRole("button", { name: "Review … rescue" }).click();
    assert.equal(await dialog(page).locator("pre").count(), 0); // it has to say something
    await dialog(page).getByLabel("Review findings").fill("one release, as it should be");
    await sign(page, "bytedance", "Sign the review as bytedance");
    await dialog(page).getByText("Review recorded").waitFor();
    await dialog(page).getByRole("button", { name: "Close" }).last().click();
    await page.getByText("is awaiting review").waitFor({ state: "detached" });
    await page.goto(`${server.url}#/report`);
    const row = page.getByRole("region", { name: "Emergencies" }).getByRole("row").last();
    await row.getByText("bytedance: one release, as it should be").waitFor();
    await row.getByText("a person is missing").waitFor();
    await page.getByText("oracle and treasury opened emergency access to “rescue” for 4").waitFor();
  }, { as: "party:bytedance", path: "#/border" });
});

test("a flow is opened from the console too, and the first of two is told that it is not open yet", () => visit(async (page) => {
  await page.getByRole("button", { name: "Open emergency access …" }).click();
  await dialog(page).getByLabel("Duration").selectOption({ index: 1 });
  await dialog(page).getByLabel("Purpose:").fill("a flood");
  assert.match(await dialog(page).locator("pre").textContent(), /\norder: open flow rescue for 2h\n.*\nreason: a flood\n$/);
  await sign(page, "treasury", "Sign as treasury");
  await dialog(page).getByText("The order is not in effect yet").waitFor();
}, { as: "party:treasury", path: "#/agreement" }));
