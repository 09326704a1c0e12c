// The pages on a log with files and links. test_file_pages.py makes the log, and checks the archive that is saved here.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";

import { fold, openDownloads, showAll, showsWholeExport } from "./my-data-page.mjs";
import { given, looksGood, server, visit } from "./visitor.mjs";
import { createServer } from "./vite.mjs";

const local = (name) => join(given.folder, name);
const link = JSON.parse(await readFile(local("link.json"), "utf8"));
const button = (page, name) => page.getByRole("button", { name, exact: true });
const region = (page, name) => page.getByRole("region", { name, exact: true });
const shoot = (page, name, fullPage = true) => given.shots && page.screenshot({ path: join(given.shots, `console-${name}.png`), fullPage });
async function download(page, from) {
  const [saved] = await Promise.all([page.waitForEvent("download"), from.click()]);
  return saved;
}

test("a person sees, plays and saves their files, and each is fetched only on a click", () =>
  visit(
    async (page, _, said) => {
      const links = [];
      page.on("request", (request) => /\/files\/\w+\/link$/.test(request.url()) && links.push(request.url()));
      await page.reload();
      await showAll(page);
      await showsWholeExport(page);
      assert.match(await fold(page, "Members").locator(".file").textContent(), /^me\.png[\d.]+ (kB|bytes) · image\/pngShowSave$/);
      assert.doesNotMatch(await page.locator("main").textContent(), /sha256/);
      assert.equal(await page.locator("main :is(img, video)").count(), 0);
      await shoot(page, "my-data");
      assert.deepEqual(links, []);

      await button(page, "Show: me.png").click();
      await page.waitForFunction(() => document.querySelector("dialog img")?.naturalWidth === 240);
      await shoot(page, "picture", false);
      await page.keyboard.press("Escape");

      await button(page, "Play: holiday.webm").click();
      await page.waitForFunction(() => document.querySelector("dialog video")?.currentTime > 0);
      const reached = await page.locator("video").evaluate(async (video) => {
        video.pause();
        video.currentTime = 6;
        await new Promise((resolve) => video.addEventListener("seeked", resolve));
        return [video.currentTime, video.videoWidth];
      });
      assert.deepEqual(reached, [6, 320]);
      await shoot(page, "video", false);
      await page.keyboard.press("Escape");
      await page.locator("video").waitFor({ state: "detached" });

      await button(page, "Play: broken.mp4").click();
      await page.getByRole("alert").getByText("This file cannot be shown here").waitFor();
      await page.keyboard.press("Escape");

      const video = await download(page, button(page, "Save: holiday.webm"));
      assert.equal(video.suggestedFilename(), "holiday.webm");
      assert.deepEqual(await readFile(await video.path()), await readFile(local("holiday.webm")));
      // Another person's HTML can only be saved, and its name stays text.
      assert.deepEqual(await page.locator(".file", { hasText: given.markup }).getByRole("button").allTextContents(), ["Save"]);
      assert.match(await readFile(await (await download(page, button(page, `Save: ${given.markup}`))).path(), "utf8"), /^<script>/);
      assert.equal(links.length, 5);

      await openDownloads(page);
      assert.match(
        await readFile(await (await download(page, button(page, "Clips (CSV)"))).path(), "utf8"),
        /,files\/clips\/\d+-holiday\.webm,1\r\n/,
      );
      await (await download(page, button(page, "Download all (ZIP)"))).saveAs(local("saved.zip"));
      await page.keyboard.press("Escape");

      // Each card finds exactly its own entries in the log.
      const cards = page.locator(".release");
      assert.equal(await cards.filter({ hasText: /It received a link to a file: .*Anybody who held the link/ }).count(), 2);
      assert.equal(await cards.filter({ hasText: "It downloaded a file:" }).count(), 2);
      assert.equal(await cards.filter({ hasText: "It received links to files:" }).count(), 3);
      for (const card of await cards.filter({ hasText: /(a file|to files):/ }).all()) {
        const [, times = "1"] = /(\d+) times, most recently/.exec(await card.textContent()) ?? [];
        await card.getByRole("button", { name: "Show each release" }).click();
        await card.locator(".good, .bad").waitFor();
        assert.equal(await card.locator(".times li").count(), Number(times), await card.textContent());
      }
      assert.match(
        await fold(page, "What else others can learn").locator("details", { hasText: "Anybody who holds a link" }).textContent(),
        /Can download the file.*\(watch\)\. A browser may show its cached copy for up to 5 mins/,
      );
      assert.doesNotMatch(await fold(page, "What else others can learn").locator("details", { hasText: "The public" }).textContent(), /download/);
      assert.equal(await page.locator("details li", { hasText: /whether one of your records (still )?exists/ }).count(), 2);
      await looksGood(page);
      assert.deepEqual(said, []);

      await page.setViewportSize({ width: 390, height: 800 });
      await fold(page, "Members").scrollIntoViewIfNeeded();
      await shoot(page, "my-data-phone", false);
      await button(page, "Delete my data …").click();
      await page.getByRole("dialog").getByText("Copies that people have already downloaded are not deleted").waitFor();
      assert.match(await page.getByText("other people attached to your records").textContent(), /: Likes\.$/);
      await button(page.getByRole("dialog"), "Download all (ZIP)").waitFor();
      await shoot(page, "erase-phone", false);
    },
    { as: "subject:ana" },
  ));

test("the public pages accept and describe downloads and links", () =>
  visit(
    async (page, _, said) => {
      await page
        .locator(".verdict.good")
        .getByText(/^✓ Checked \d+ entries/)
        .waitFor();
      await page.goto(`${server.url}#/evidence?kind=released`);
      await page.locator(".what", { hasText: "app-us downloaded the file “clips.video”" }).waitFor();
      await page.goto(`${server.url}#/evidence?entry=${await readFile(local("linked-entry"), "utf8")}`);
      await page.locator(".detail h2", { hasText: /clips\.by-caption.*, with links to files/ }).waitFor();
      await page.locator(".detail .facts", { hasText: "Links to filesclips.videoLink lasts15 mins" }).waitFor();
      await shoot(page, "evidence-linked");
      await page.goto(`${server.url}#/evidence?flow=watch&party=app-us&entry=${link.receipt}`);
      await page.locator(".detail h2", { hasText: "app-us received a link to the file “clips.video”" }).waitFor();
      assert.match(await page.locator(".detail .facts").textContent(), /Fileclips\.videoLink lasts2 minsAnybody who held the link/);
      assert.equal(await page.locator(".detail .gave li").count(), 1);
      assert.match(await page.locator(".flow-panel").textContent(), /Anybody who holds a link to “members\.avatar”.*up to 15 mins/);
      await shoot(page, "evidence");

      // A receipt commits to the file's hash, so the file itself can be checked against it.
      for (const [name, verdict] of [
        ["holiday.webm", "good"],
        ["me.png", "bad"],
      ]) {
        await page.locator(".drop input[type=file]").setInputFiles([local("link.tlog-proof"), local(name)]);
        await page.locator(".drop input[type=text]").fill(link.salt);
        await page.locator(`.drop .verdict.${verdict}`, { hasText: name }).waitFor();
      }

      await page.goto(`${server.url}#/`);
      await page.getByText("Some files also reach anybody who holds a link, in any country").waitFor();
      await page.goto(`${server.url}#/agreement`);
      await region(page, "Files that leave by links").waitFor();
      assert.deepEqual(await region(page, "Files that leave by links").getByRole("cell").allTextContents(), [
        "members.avatar, clips.video and letters.attachment",
        "app-us",
        "15 minsA browser may show its cached copy for up to 5 mins, even after an erasure.",
      ]);
      assert.match(await region(page, "Searches across people").textContent(), /words in “caption”.*“rank”Can be limited to a range/);
      assert.deepEqual(await region(page, "Records that belong to another record").getByRole("cell").allTextContents(), [
        "clips",
        "clip",
        "Any person",
      ]);
      await shoot(page, "agreement");
      await page.goto(`${server.url}#/border`);
      await page.getByRole("row").filter({ hasText: "watch" }).getByText("Links to files, up to 15 mins each").waitFor();
      await shoot(page, "border");
      await page.goto(`${server.url}#/report`);
      await page.getByRole("rowheader", { name: "Links to files, for anybody who holds one, through “watch” clips.video" }).first().waitFor();
      await shoot(page, "report");
      assert.deepEqual(said, []);
    },
    { path: "#/evidence?check=1" },
  ));

test("the checker finds files and links that the agreement does not allow", async (t) => {
  const vite = await createServer({
    server: { middlewareMode: true, ws: false, watch: null },
    appType: "custom",
    logLevel: "error",
    optimizeDeps: { noDiscovery: true },
  });
  t.after(() => vite.close());
  const { readPlan } = await vite.ssrLoadModule("/src/agreement/plan.ts");
  const { findBrokenProhibition } = await vite.ssrLoadModule("/src/agreement/prohibitions.ts");
  const { Rules } = await vite.ssrLoadModule("/src/log/rules.ts");
  const text = await readFile(local("media.yaml"), "utf8");
  const [linking, unlinked] = [text, text.replace("    links: 15m\n", "")].map(readPlan);
  const entry = { kind: "released", agreement: linking.version, at: new Date().toISOString(), party: "app-us", to: "app-us", flow: "watch" };
  const judge = (plan, members) => new Rules().judge(1, "released", { ...entry, ...members }, plan);
  assert.equal(judge(linking, { file: "clips.video", link: 900 }), undefined);
  assert.equal(judge(linking, { file: "clips.video", link: 901 }), "link");
  assert.equal(judge(unlinked, { file: "clips.video", link: 1 }), "link");
  for (const file of ["clips.caption", "complaints.screenshot", undefined]) assert.equal(judge(linking, { file, link: 1 }), "file");
  assert.equal(judge(linking, { linked: ["clips.video", "members.avatar"], link: 900 }), undefined);
  assert.equal(judge(linking, { linked: ["clips.video"], link: 901 }), "link");
  assert.equal(judge(linking, { linked: ["clips.video", "clips.caption"], link: 1 }), "file");
  for (const wrong of [{ linked: [] }, { link: undefined }, { file: "clips.video" }]) {
    assert.equal(judge(linking, { linked: ["clips.video"], link: 1, ...wrong }), "link");
  }

  const prohibitions = [{ category: "user.content.public", to: ["KP"], isAboutParty: false, unless: "", atMost: "" }];
  assert.equal(findBrokenProhibition({ ...linking, prohibitions }), prohibitions[0]);
  assert.equal(findBrokenProhibition({ ...unlinked, prohibitions }), undefined);

  // A like of the same person shows that they have a clip, whoever writes or reads it.
  const ofClips = [{ ...prohibitions[0], category: "user.biometric", to: ["treasury"], isAboutParty: true }];
  const plain = text.replace("rank: {type: integer, category: user.behavior}", "rank: {type: integer, category: user.biometric}");
  for (const shown of [
    plain.replace("likes:\n    from: [app-us]", "likes:\n    from: [treasury]"),
    plain.replace("flows:\n", "flows:\n  liked: {to: treasury, use: essential.service, gives: {likes: {emoji: clear}}}\n"),
  ]) {
    const broken = (yaml) => findBrokenProhibition({ ...readPlan(yaml), prohibitions: ofClips });
    assert.deepEqual([shown, shown.replace("field: clip}", "field: clip, same-subject: true}")].map(broken), [undefined, ofClips[0]]);
  }
});
