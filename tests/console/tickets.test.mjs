// A flow that gives by request: its recipient asks, the trustee answers with its key, and everybody sees it.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";

import { showAll } from "./my-data-page.mjs";
import { callAs, given, looksGood, server, visit } from "./visitor.mjs";

const MARKUP = "<img src=x onerror=alert(1)>";
const panel = (page) => page.getByRole("region", { name: "Tickets" });
const dialog = (page) => page.getByRole("dialog");
const read = (ticket, subject) => callAs("bytedance", `/v1/flows/desk/subjects/${subject}`, "GET", { "Holdfast-Ticket": ticket });
const ask = async (purpose) => (await callAs("bytedance", "/v1/tickets", "POST", { "Content-Type": "application/json" }, JSON.stringify({ flow: "desk", purpose }))).ticket;
async function sign(page, button) {
  await dialog(page).locator("input[type=file]").setInputFiles(join(given.folder, "oracle.key"));
  await dialog(page).getByRole("button", { name: button }).click();
}
let ticket;

test("the recipient asks, for a purpose and within what is agreed", () => visit(async (page, _, said) => {
  await panel(page).getByText("There are no pending or open tickets").waitFor();
  await page.getByRole("button", { name: "Request a ticket" }).click();
  const send = dialog(page).getByRole("button", { name: "Send to oracle" }), people = dialog(page).getByLabel("Number of people");
  assert.ok(await send.isDisabled());
  await dialog(page).getByLabel("Purpose").fill(MARKUP);
  for (const wrong of ["", "0", "21", "1.5", "1e1", "five"]) {
    await people.fill(wrong);
    assert.ok(await send.isDisabled(), wrong);
  }
  await people.fill("5");
  await dialog(page).getByLabel("Duration").selectOption("120");
  await send.click();
  [ticket] = /\d+/.exec(await panel(page).getByText("You requested ticket").textContent());
  await panel(page).getByText(`Ticket ${ticket}: ${MARKUP}`).waitFor();
  await panel(page).getByText("5 people, for 2 hrs").waitFor();
  assert.equal(await page.getByRole("button", { name: "Approve" }).count(), 0);
  await assert.rejects(read(ticket, "u-2"), /ticket\.waits/);
  assert.deepEqual(said, []);
}, { as: "party:bytedance", path: "#/agreement" }));

test("the trustee approves it for less, sees what leaves by it, ends it, and refuses the next", () => visit(async (page, _, said) => {
  await page.getByRole("button", { name: `Approve … Ticket ${ticket}` }).click();
  await dialog(page).getByText("language Clear text").waitFor();
  await dialog(page).getByLabel("Number of people").fill("6");
  await dialog(page).locator("pre").waitFor({ state: "detached" });
  await dialog(page).getByLabel("Number of people").fill("1");
  await dialog(page).getByLabel("Duration").selectOption("30");
  await dialog(page).getByText(`order: approve ticket ${ticket} of flow desk with 1 subjects for 30m`).waitFor();
  await dialog(page).getByText(`holdfast ticket approve ${ticket} --subjects 1 --for 30m`).waitFor();
  await looksGood(page);
  await sign(page, "Sign and approve as oracle");
  await panel(page).getByText("Approved by oracle, open until").waitFor();
  await read(ticket, "u-2");
  await assert.rejects(read(ticket, "u-3"), /ticket\.spent/);
  await panel(page).getByText("1 release, about 1 person").waitFor();
  await page.getByRole("button", { name: `End … Ticket ${ticket}` }).click();
  await page.getByRole("button", { name: "End permanently" }).click();
  await panel(page).getByText(`You ended ticket ${ticket}`).waitFor();
  await assert.rejects(read(ticket, "u-2"), /ticket\.ended/);

  const next = await ask("curiosity");
  await page.getByRole("button", { name: `Refuse … Ticket ${next}` }).click();
  await dialog(page).getByLabel("Reason").fill("ask for the one who called");
  await sign(page, "Sign and refuse as oracle");
  await panel(page).getByText(`You refused ticket ${next}`).waitFor();
  await assert.rejects(read(next, "u-2"), /ask for the one who called/);
  assert.deepEqual(said, []);
}, { as: "party:oracle", path: "#/border" }));

test("who answers too late is told so in French, above the server's own words", () => visit(async (page) => {
  const late = await ask("a login that is lost");
  await page.goto(await server.linkForParty("oracle"));
  await page.locator(".finding", { hasText: `ticket ${late}.` }).getByRole("link", { name: "Approuver …" }).click();
  await dialog(page).waitFor();
  await callAs("bytedance", `/v1/tickets/${late}`, "DELETE");
  await sign(page, "Signer et approuver");
  await dialog(page).getByText("Ce ticket a reçu une réponse ou a pris fin entre-temps.").waitFor();
  assert.match(await dialog(page).locator("[lang=en]").textContent(), /is not awaiting approval/);
}, { locale: "fr-FR" }));

test("everybody sees what became of them, also in the report, and has no button", () => visit(async (page) => {
  await ask("x".repeat(300));
  await panel(page).getByText("Awaiting approval by oracle").waitFor();
  await panel(page).getByText("Refused or ended: 3").click();
  await panel(page).getByText("Reason: ask for the one who called").waitFor();
  assert.equal(await panel(page).getByRole("button").count(), 0);
  await looksGood(page);
  await page.goto(`${server.url}#/report?from=2000-01-01&to=2099-12-31`);
  await panel(page).getByRole("row", { name: MARKUP }).getByText("1 of 1").waitFor();
  await page.goto(await server.linkFor("u-2"));
  await showAll(page);
  await page.getByText("Another party had to approve the request first.").waitFor();
  await page.locator(".release", { hasText: "approve the request first" }).getByRole("button", { name: "Show each release" }).click();
  await page.getByText(/^bytedance: access to the data listed above, until \d.*Reason given: /).waitFor();
}, { path: "#/border" }));

test("a person hears who is told of their erasure, and the evidence says when that party has confirmed it", () => visit(async (page) => {
  await page.getByRole("button", { name: "Delete my data" }).click();
  await page.getByText("We will notify bytedance to delete the data they received").waitFor();
  await page.getByRole("checkbox").check();
  await page.getByRole("button", { name: "Delete permanently" }).click();
  await page.getByRole("heading", { name: "The trustee has deleted your records" }).waitFor();
  const { notices: [{ notice }] } = await callAs("bytedance", "/v1/notices", "GET");
  const { receipt } = await callAs("bytedance", `/v1/notices/${notice}/acknowledgement`);
  await page.goto(`${server.url}#/evidence?entry=${receipt}`);
  await page.getByRole("heading", { name: "bytedance confirmed 1 erasure of data it had received" }).waitFor();
}, { as: "subject:u-2" }));
