// What the tests of the workloads' pages share.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";

import { given, visit } from "./visitor.mjs";

export const go = (page, hash) => page.evaluate((to) => (location.hash = to), hash);
export const row = (page, address) => page.locator(".endpoints tr", { hasText: address });
export const figure = (page, address, column, text) =>
  row(page, address).locator(`[data-label=${column}]`).getByText(text, { exact: true }).waitFor();
export const chooseKey = (scope, party) => scope.locator("form input[type=file]").setInputFiles(join(given.folder, `${party}.key`));
/** Visits as `options` say, and expects no message in the browser's console. */
export const check = (name, options, run) =>
  test(name, () =>
    visit(async (page, _, said) => {
      await run(page);
      assert.deepEqual(said, []);
    }, options),
  );

/** With HOLDFAST_SHOTS=FOLDER, saves the page at the widths of a phone and a desktop. */
export async function picture(page, name) {
  for (const width of process.env.HOLDFAST_SHOTS ? [390, 1280] : []) {
    await page.setViewportSize({ width, height: 900 });
    const fullPage = (await page.getByRole("dialog").count()) === 0;
    await page.screenshot({ path: join(process.env.HOLDFAST_SHOTS, `${name}-${width}.png`), fullPage });
  }
}
