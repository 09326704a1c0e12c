// The comparison of images, a failed rehearsal and a degraded site. Run by test_workloads.py.
import assert from "node:assert/strict";

import { given, looksGood } from "./visitor.mjs";
import { check, go, picture } from "./workload-pages.mjs";

const review = (page) => page.getByRole("link", { name: /^Review.*site, version 3$/ }).click();

check("the auditor sees the failed step, the failing port and the changed files", { as: "party:treasury", path: "#/workloads" }, async (page) => {
  await page.getByText(/Version 2 is released, but failed its rehearsal.*finishing the tasks/).waitFor();
  await page.getByText("The release that may run is still version 1.").waitFor();
  await page.getByText("The port “web” answers mostly with errors.").waitFor();
  await picture(page, "held");
  await review(page);
  const folders = page.getByRole("region", { name: "Image of web, with 2,535 files" });
  await folders.waitFor();
  assert.deepEqual(await folders.locator("tbody tr").allTextContents(), ["/app8410"]);
  await page.getByText(given.markup, { exact: true }).waitFor();
  await page.getByText("curl: 8.1 → 8.2").waitFor();
  await looksGood(page);
  await picture(page, "comparison");
  await go(page, "#/evidence?check=1");
  await page.locator(".verdict.good").waitFor();
});

check("the operator sees who read which file, but neither step nor port", { as: "party:bytedance", path: "#/workloads" }, async (page) => {
  await page.getByText(/Version 2 is released, but failed its rehearsal/).waitFor();
  assert.doesNotMatch(await page.locator("main").innerText(), /finishing the tasks|mostly with errors/);
  await review(page);
  await page.getByText(/^oracle read 1 file, last on/).click();
  await page.getByText(`web:/app/${given.markup}`).waitFor();
});
