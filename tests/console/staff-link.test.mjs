// From a ticket in the console to the app behind a real gateway's staff port. Run by test_final_actions.py.
import assert from "node:assert/strict";

import { check, picture } from "./workload-pages.mjs";

check("a link admits one browser until the ticket ends", { as: "party:mailer", path: "#/border", ignoreHTTPSErrors: true }, async (page) => {
  await page.getByRole("button", { name: /^Open the staff port/ }).click();
  const link = page.getByRole("link", { name: "Open desk.example" });
  const url = await link.getAttribute("href");
  await picture(page, "staff-link");
  const [app] = await Promise.all([page.context().waitForEvent("page"), link.click()]);
  await app.getByRole("heading", { name: "Moderation queue" }).waitFor();
  assert.equal(app.url(), `${new URL(url).origin}/`);
  assert.deepEqual(await app.evaluate("[window.opener, document.referrer, document.cookie]"), [null, "", ""]);

  const other = await page.context().browser().newPage({ ignoreHTTPSErrors: true });
  assert.equal((await other.goto(url)).status(), 401);
  await other.close();

  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: /^End …/ }).click();
  await page.getByRole("button", { name: "End permanently" }).click();
  await page.getByText("You ended ticket").waitFor();
  // The gateway learns of the end within a second, and cuts the connections that are open.
  const deadline = Date.now() + 60_000;
  while ((await app.reload().catch(() => undefined))?.status() !== 401) assert.ok(Date.now() < deadline);
});
