// Actions that cannot be undone, tickets and kept orders. Run by test_final_actions.py; each test continues the one before.
import assert from "node:assert/strict";
import { test } from "node:test";

import { callAs, given, server, visit } from "./visitor.mjs";
import { check, chooseKey, go, picture } from "./workload-pages.mjs";

const PHONE = { viewport: { width: 390, height: 700 } };
const button = (scope, name) => scope.getByRole("button", { name });
const dialog = (page) => page.getByRole("dialog");
const ticket = (page, purpose) => page.locator(".tickets li", { hasText: purpose });
const listed = async (purpose) => (await callAs("oracle", "/v1/tickets", "GET")).tickets.find((one) => one.purpose === purpose);

async function sign(page, party, name) {
  await chooseKey(dialog(page), party);
  await button(dialog(page), name).click();
}

/** A double click only opens the dialog, which names the consequence. Neither it nor Cancel changes anything. */
async function asksFirst(page, name, consequence, shot) {
  const changes = [];
  const note = (request) => request.method() !== "GET" && !request.url().includes("/drafts/") && changes.push(request.url());
  page.on("request", note);
  await button(page, name).dblclick();
  await dialog(page).getByText(consequence).waitFor();
  await picture(page, shot);
  // Wherever the second click lands, it does not act.
  for (const acts of await dialog(page).locator("[type=submit]:enabled").all()) await acts.dispatchEvent("click", { detail: 2 });
  await button(dialog(page), "Cancel").click();
  await page.locator("dialog").waitFor({ state: "detached" });
  page.off("request", note);
  assert.deepEqual(changes, []);
}

test("an approval that was cut stays cut after signing in again, and the ticket is ended only on purpose", () =>
  visit(
    async (page) => {
      await button(ticket(page, "slow pages"), /^Approve/).click();
      await dialog(page).getByText("Engineer: employee 4711").waitFor();
      await dialog(page).getByText("Logs of “site” to mailer, for 8 hrs").waitFor();
      await dialog(page).getByLabel("Duration").selectOption("15");
      await dialog(page).getByLabel("Reason").fill("only the last errors");
      await server.endSession(page);
      await page.evaluate("document.dispatchEvent(new Event('visibilitychange'))");
      const ended = dialog(page).filter({ hasText: "What you typed is still here" });
      await chooseKey(ended, "oracle");
      await button(ended, "Sign in as oracle").click();
      await ended.waitFor({ state: "detached" });
      assert.equal(await dialog(page).getByLabel("Duration").inputValue(), "15");
      await picture(page, "approve");
      await sign(page, "oracle", "Sign and approve as oracle");
      await ticket(page, "slow pages").getByText("Approved by oracle, open until").waitFor();
      const approved = await listed("slow pages");
      assert.deepEqual([approved.for, approved.reason], ["15m", "only the last errors"]);

      const end = `End … Ticket ${approved.ticket}`;
      await asksFirst(page, end, "it cannot be opened again", "end-ticket");
      await button(page, end).click();
      await button(dialog(page), "End permanently").click();
      await page.getByText("You ended ticket").waitFor();
      assert.equal((await listed("slow pages")).state, "ended");
    },
    { as: "party:oracle", path: "#/border", ...PHONE },
  ));

check("orders ask first, and Cancel holds while the key is still signing", { as: "party:oracle", path: "#/border" }, async (page) => {
  await button(page, "Suspend …").click();
  await dialog(page).getByLabel("Target").selectOption("flow support");
  await chooseKey(dialog(page), "oracle");
  await page.evaluate(() => {
    const { sign: real } = crypto.subtle;
    const held = new Promise((resolve) => (globalThis.finish = resolve));
    crypto.subtle.sign = (...all) => (globalThis.signed = held.then(() => real.apply(crypto.subtle, all)));
  });
  await button(page, "Sign and suspend as oracle").click();
  await page.waitForFunction(() => "signed" in globalThis);
  await button(dialog(page), "Cancel").click();
  await page.locator("dialog").waitFor({ state: "detached" });
  await page.evaluate("finish(), signed");
  await button(page, "Suspend …").click();
  await dialog(page).getByLabel("Target").selectOption("flow history");
  await sign(page, "oracle", "Sign and suspend as oracle");
  await dialog(page).getByText("Suspension in effect").waitFor();
  const { suspended } = await callAs("oracle", "/v1/orders", "GET");
  assert.equal(suspended.map(({ name }) => name).join(), "history");
  await page.keyboard.press("Escape");
  await asksFirst(page, "Resume … history", "cannot be taken back", "resume");
  await button(page, "Suspend …").click();
  await dialog(page).getByText("Open the order file").locator("input").setInputFiles(`${given.folder}/whole.order`);
  await asksFirst(page, "Submit the signed order …", "Flows, exports and listings to mailer are refused", "submit");
});

check("the first signer of an emergency sees Done after its review", { as: "party:treasury", path: "#/border" }, async (page) => {
  await button(page, "Open emergency access …").click();
  await dialog(page).getByLabel("Purpose").fill("a flood");
  await sign(page, "treasury", "Sign as treasury");
  await button(dialog(page), "Close").last().click();
  await page.getByRole("heading", { name: "Order awaiting signatures" }).waitFor();
  await asksFirst(page, "Dismiss …", "discards the order and its signatures", "dismiss");
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await button(page, "Copy the link").click();
  await button(page, "Copied").waitFor();
  const link = await page.evaluate("navigator.clipboard.readText()");
  await page.goto("about:blank");
  await visit(
    async (second) => {
      await second.goto(link);
      await button(second, "Review and sign …").click();
      await sign(second, "oracle", "Sign and open as oracle");
      await dialog(second).getByText("Emergency access opened").waitFor();
      await second.keyboard.press("Escape");
      await button(second, /^End emergency access/).click();
      await sign(second, "oracle", "Sign and end access as oracle");
      await dialog(second).getByText("Emergency access ended").waitFor();
    },
    { as: "party:oracle" },
  );
  await visit(
    async (third) => {
      await button(third, "Review … rescue").click();
      await dialog(third).getByLabel("Review findings").fill("no release");
      await sign(third, "bytedance", "Sign the review as bytedance");
      await dialog(third).getByText("Review recorded").waitFor();
    },
    { as: "party:bytedance", path: "#/border" },
  );
  await page.goto(`${server.url}#/border`);
  await page.getByRole("heading", { name: "Done: this order has been applied" }).waitFor();
  assert.doesNotMatch(await page.locator(".waiting").innerText(), /Still to sign|Copy the link/);
  await picture(page, "done");
});

check("releases, delegations and drafts ask first", { as: "party:treasury", path: "#/staff" }, async (page) => {
  await asksFirst(page, "Revoke … analyst", "end immediately", "revoke");
  await go(page, `#/workloads?hash=${given.running}`);
  await asksFirst(page, "Withdraw …", "it cannot be released again", "withdraw");
  await go(page, `#/workloads?hash=${given.proposed}`);
  await asksFirst(page, "Reject this proposal …", "cannot be released afterwards", "reject");
  await chooseKey(page, "treasury");
  await button(page, "Sign as treasury").click();
  await asksFirst(page, "Release the workload …", "replaces the one that runs", "release");
  await go(page, "#/proposals?write=1");
  await asksFirst(page, "Reset to the current agreement …", "Your changes to the draft are lost", "reset");
});

check("the last signer sees Adopt, which names the snapshots that it destroys", { as: "party:treasury", ...PHONE }, async (page) => {
  const path = `#/proposals?id=${given.proposal}`;
  await visit((other) => asksFirst(other, "Withdraw the proposal …", "deleted for all parties", "withdraw-proposal"), {
    as: "party:bytedance",
    path,
  });
  await go(page, path);
  await chooseKey(page, "treasury");
  await button(page, "Sign as treasury").click();
  await button(page, "Adopt this version …").waitFor();
  await page.locator(":focus", { hasText: "You have signed." }).waitFor();
  for (const shown of [page.getByText("You have signed."), button(page, "Adopt this version …")]) {
    const { y, height } = await shown.boundingBox();
    assert.ok(y >= 0 && y + height <= PHONE.viewport.height, String(y));
  }
  if (process.env.HOLDFAST_SHOTS) await page.screenshot({ path: `${process.env.HOLDFAST_SHOTS}/signed-390.png` });
  await asksFirst(page, "Adopt this version …", "1 of 2 snapshots is older than the new terms allow, and will be destroyed", "adopt");
  await button(page, "Adopt this version …").click();
  await dialog(page).getByRole("checkbox").check();
  await button(page, "Remove the data and adopt").click();
  await page.getByRole("heading", { name: "Version 2 is in force" }).waitFor();
});

check("each ended ticket says how it ended, and an auditor sees its engineer", { as: "party:treasury", path: "#/border" }, async (page) => {
  // A request expires after seven days, and a new server's clock cannot be that far behind.
  await page.route("**/v1/tickets", async (route) => {
    const { tickets } = await (await route.fetch()).json();
    await route.fulfill({ json: { tickets: [...tickets, { ...tickets[0], ticket: 1, purpose: "was overlooked", "signed-by": undefined }] } });
  });
  await page.reload();
  await page.getByText("Refused or ended: 5").click();
  await button(page, "Show all 5").click();
  const endings = {
    "ran out": /^Expired \d/,
    "was overlooked": "Expired without a decision",
    "slow pages": "Ended by oracle",
    "outlives the agreement": "Ended early",
    "by mistake": "Withdrawn by mailer before a decision",
  };
  for (const [purpose, ending] of Object.entries(endings)) await ticket(page, purpose).getByText(ending).waitFor();
  for (const text of ["Logs of “site” to mailer", "Engineer: employee 4711"]) await ticket(page, "ran out").getByText(text).waitFor();
  await page.getByLabel("Language", { exact: true }).selectOption("fr");
  await page.getByText("Expiré sans décision le").waitFor();
  await picture(page, "ended-fr");
});

check("another party sees the tickets without the engineer, and is refused nothing", { as: "party:bytedance", path: "#/border" }, async (page) => {
  await page.getByText("Refused or ended: 4").click();
  await ticket(page, "slow pages").getByText("Ended by oracle").waitFor();
  assert.doesNotMatch(await page.locator("main").textContent(), /employee 4711/);
});
