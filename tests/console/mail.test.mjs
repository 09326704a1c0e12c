// Run by test_mail_pages.py, which saves each mail under its recipient's address.
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";

import { given, looksGood, visit } from "./visitor.mjs";

async function mailTo(address) {
  const file = join(given.inbox, address);
  for (const end = Date.now() + 120_000; !existsSync(file) && Date.now() < end;) await setTimeout(50);
  return readFileSync(file, "utf8");
}

const TEXTS = {
  en: { address: "Your e-mail address", other: "Use another address", mail: /code is (\S+)/, wrong: "This code is wrong" },
  fr: { address: "Votre adresse e-mail", other: "Utiliser une autre adresse", mail: /connexion est (\S+)/, wrong: "Ce code est incorrect" },
};

for (const [locale, texts] of Object.entries(TEXTS)) {
  test(`a person corrects a typo, reloads, and enters the code (${locale})`, () =>
    visit(
      async (page) => {
        const address = page.getByLabel(texts.address);
        const code = page.locator("[autocomplete=one-time-code]:focus");
        const submit = (field, text) => field.fill(text).then(() => field.press("Enter"));
        await submit(address, "typo@example.org");
        await page.getByRole("button", { name: texts.other }).click();
        await looksGood(page);
        await submit(address, `${locale.toUpperCase()}@example.org `);
        await code.waitFor();
        await page.reload();
        await submit(code, "0000");
        await page.getByRole("alert").getByText(texts.wrong).waitFor();
        await looksGood(page);
        await submit(code, texts.mail.exec(await mailTo(`${locale}@example.org`))[1]);
        await page.waitForURL(/my-data/);
        await page.getByText("mailer").first().waitFor();
        assert.equal(await page.evaluate(() => sessionStorage.getItem("holdfast.mail.address")), null);
      },
      { path: "#/sign-in", locale, viewport: { width: 390, height: 844 } },
    ));
}

test("the public pages show the relay", () =>
  visit(async (page, _, said) => {
    for (const [path, text] of [
      ["agreement", "sign-in code"],
      ["border", "Requests for sign-in mail"],
      ["evidence", "If the address was known, it went to mailer"],
    ]) {
      await page.goto(`${given.console}#/${path}`);
      await page.getByText(text).locator("visible=true").first().waitFor();
    }
    assert.deepEqual(said, []);
  }));
