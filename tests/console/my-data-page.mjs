// What the tests of My data share.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";

export const showAll = (page) => page.getByRole("button", { name: "Show all details" }).click();
export const openDownloads = (page) => page.getByRole("button", { name: "Download", exact: true }).click();
/** A line with its details. */
export const fold = (page, name) => page.getByRole("group", { name, exact: true });

/** Compares the page, whose details must be open, with the export that it was made from. */
export async function showsWholeExport(page) {
  await openDownloads(page);
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "(JSON)" }).click()]);
  await page.keyboard.press("Escape");
  const held = JSON.parse(await readFile(await download.path(), "utf8"));
  const more = page.getByRole("button", { name: /^Show all \d/ });
  while (await more.count()) await more.first().click();

  const collections = [...Object.values(held.collections), ...Object.values(held["referenced-in"] ?? {})].filter(({ records }) => records.length > 0);
  const records = collections.flatMap((one) => one.records);
  assert.equal(await page.locator(".record:visible").count(), records.length);
  const releases = await page.getByRole("region", { name: "Who received your data" }).locator(".release:visible").allInnerTexts();
  const signature = (times, ...facts) => [Number(times), ...facts.map(Boolean)].join();
  const marks = [/Purpose:/, /looked you up/, /also learned/, /name you as|in a search of/, /a file:/, /links to files/];
  assert.deepEqual(
    releases.map((text) => signature(/(\d+) times, most/.exec(text)?.[1] ?? 1, ...marks.map((mark) => mark.test(text)))).sort(),
    held.recipients
      .map((one) => signature(one.times, one.use, one["found-by"], one.also, one["referenced-by"] ?? one.query, one.file, one.linked))
      .sort(),
  );

  const destinations = (held.workloads ?? []).flatMap((one) => one.destinations);
  const parties = [...held.recipients, ...held.channels, ...(held.parties ?? []), ...destinations];
  const regions = new Intl.DisplayNames("en", { type: "region" });
  const facts = [
    ...records.flatMap(({ key, subject, as = [], fields }) => [
      key,
      subject,
      ...Object.entries(fields).map(([name, value]) => !as.includes(name) && (value?.name ?? value)),
    ]),
    ...collections.flatMap((one) => [one["legal-hold"], ...(one.withheld ?? [])].map((term) => term?.reason)),
    ...parties.flatMap((one) => [one.to, one["legal-name"], one.contact, one.address, ...(one.countries ?? []).map((code) => regions.of(code))]),
  ].filter((fact) => typeof fact === "string" && !/^\d{4}-\d\d-\d\d/.test(fact)); // The page writes dates out.
  const text = await page.locator("main").innerText();
  assert.deepEqual(
    facts.filter((fact) => !text.includes(fact)),
    [],
  );
  assert.doesNotMatch(text, /deposit times|subject ids|status and choices|person's activity/);
}
