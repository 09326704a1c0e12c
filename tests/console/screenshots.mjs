// The README's pictures. screenshots.py provides the server.
import { join } from "node:path";
import { test } from "node:test";

import { given, visit } from "./visitor.mjs";

/** Saves the page from its top to the bottom of the element `last`. */
async function saveDownTo(page, last, name) {
  const { y, height } = await page.locator(last).last().boundingBox();
  await page.screenshot({ path: join(given.images, name), fullPage: true, clip: { x: 0, y: 0, width: 1280, height: y + height + 16 } });
}

test("Findings and Border", () =>
  visit(
    async (page) => {
      await page.locator('[data-kind="refusals.burst"] .button').first().waitFor();
      await saveDownTo(page, ".findings", "console-findings.png");
      await page.getByRole("navigation").getByRole("link", { name: "Border" }).click();
      for (const part of [".stopped-now", ".tickets", ".clear-abroad", ".live"]) await page.waitForSelector(part);
      await saveDownTo(page, ".legend", "console-border.png");
    },
    { as: "party:treasury" },
  ));

test("My data on a phone", () =>
  visit(
    async (page) => {
      await page.waitForSelector(".rights");
      await page.screenshot({ path: join(given.images, "my-data.png") });
    },
    { as: `subject:${given.person}`, viewport: { width: 390, height: 844 } },
  ));
