// Sealed programs: looked at, signed, released and withdrawn by the parties.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";

import { given, isGood, visit } from "./visitor.mjs";

test("the list is good", isGood("#/modules", ".card", "party:oracle"));

test("the overseer reads what a program may do, signs exactly its statement, and has it run; the operator takes it back", async () => {
  let address;
  await visit(async (page, _, said) => {
    await page.getByRole("link", { name: /^Review.*feed-ranker, version 1$/ }).click();
    await page.getByRole("heading", { name: "feed-ranker, version 1" }).waitFor();
    address = await page.evaluate("location.hash");
    await page.getByText("Viewing and reading history and Language").waitFor();
    await page.getByText("Still to sign: treasury").waitFor();
    assert.ok(await page.getByRole("button", { name: "Release the module" }).isDisabled());
    const files = page.locator("form input[type=file]");
    await files.setInputFiles(join(given.folder, "oracle.key"));
    await page.getByText("This is another party’s key.").waitFor();
    assert.equal(await page.getByRole("button", { name: /^Sign as/ }).count(), 0);
    await files.setInputFiles(join(given.folder, "treasury.key"));
    await page.getByRole("button", { name: "Sign as treasury" }).click();
    await page.getByText("All required parties have signed.").waitFor();
    assert.match(await page.evaluate("document.activeElement.textContent"), /You have signed/);
    await page.reload();
    await page.getByText("You have signed.").waitFor(); // the server keeps no signature before the release
    const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Save the signed statement" }).click()]);
    assert.equal(JSON.parse(await readFile(await download.path(), "utf8")).signatures.length, 2);
    const stale = await page.context().newPage();
    await stale.goto(page.url());
    await stale.getByRole("button", { name: "Reject this proposal …" }).click();
    await page.getByRole("button", { name: "Release the module" }).click();
    await page.getByRole("button", { name: "Release now" }).click();
    await page.getByText("The module is now active.").waitFor();
    await page.getByText("Version 1 has been active since").waitFor();
    assert.deepEqual(said, []);
    await stale.getByRole("button", { name: "Reject now" }).click();
    await stale.getByText("released in the meantime").waitFor();
  }, { as: "party:treasury", path: "#/modules" });
  await visit(async (page) => {
    await page.getByRole("button", { name: "Withdraw …" }).click();
    await page.getByRole("button", { name: "Withdraw now" }).click();
    await page.getByText("The module was withdrawn, and flows have stopped running it.").waitFor();
    assert.equal(await page.locator(".lead").count() + await page.getByRole("button", { name: /Withdraw/ }).count(), 0); // nothing says that it runs
    await page.reload();
    await page.getByRole("heading", { name: "Module not found" }).waitFor();
    await page.getByRole("link", { name: "All modules" }).click();
    await page.getByRole("heading", { name: "No modules" }).waitFor();
  }, { as: "party:bytedance", path: address });
});
