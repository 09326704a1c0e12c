// Each staged kind of finding is on the overseer's first page, in both languages. findings_stage.py provides the server.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";

import { IS_FULL } from "./level.mjs";
import { given, looksGood, visit } from "./visitor.mjs";

const LEVELS = {
  en: { critical: "Urgent", warning: "Warning", info: "Note", resolved: "Resolved" },
  fr: { critical: "Urgent", warning: "Avertissement", info: "À savoir", resolved: "Résolu" },
};

const readRows = (rows) =>
  rows.map((row) => ({
    kind: row.dataset.kind,
    text: row.innerText,
    level: row.querySelector(".kicker").textContent.slice(2),
    isTranslated: !row.querySelector("[lang]"),
    isSelfReported: Boolean(row.querySelector(".self-reported")),
    actors: row.querySelector(".finding-facts b")?.textContent ?? "",
    entries: Array.from(row.querySelectorAll(".finding-facts a"), ({ hash }) => Number(hash.split("entry=")[1])),
    hasButton: Boolean(row.querySelector(".button")),
  }));

test("the overseer's first page has every finding of the server", () =>
  visit(
    async (page) => {
      await page.goto(given.console + new URL(given.link).hash);
      await page.locator(".finding .button").first().waitFor();
      for (const [language, levels] of Object.entries(LEVELS)) {
        await page.locator(".settings select").first().selectOption(language);
        await page.locator(`html[lang=${language}]`).waitFor();
        const rows = await page.locator(".finding").evaluateAll(readRows);
        assert.deepEqual(
          given.kinds.filter((kind) => !rows.some((row) => row.kind === kind)),
          [],
        );
        for (const [i, { kind, severity, parties, entries, values, reported_by: reporter }] of given.status.attention.entries()) {
          const { text, actors, ...row } = rows[i];
          const level = levels[values.resolved ? "resolved" : severity];
          assert.deepEqual(row, { kind, level, entries, isTranslated: true, isSelfReported: reporter !== "", hasButton: !values.resolved });
          assert.deepEqual(
            parties.filter((party) => !actors.includes(party)),
            [],
          );
          assert.doesNotMatch(text, /undefined|\bNaN\b|[{}]|holdfast [a-z]/);
        }
        if (process.env.HOLDFAST_SHOTS)
          await page.screenshot({ path: join(process.env.HOLDFAST_SHOTS, `findings-${given.status.log.entries}-${language}.png`), fullPage: true });
        if (IS_FULL) await looksGood(page);
      }
    },
    { path: "#/sign-in" },
  ));
