// Rules that hold for every text in the catalogues.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { createServer } from "./vite.mjs";

let server, catalogues, LETTERS, Words;
before(async () => {
  server = await createServer({
    server: { middlewareMode: true, ws: false, watch: null },
    appType: "custom",
    logLevel: "error",
    optimizeDeps: { noDiscovery: true },
  });
  const { LANGUAGES, loadTexts, textsOf } = await server.ssrLoadModule("/src/text/catalogue.ts");
  for (const language of Object.keys(LANGUAGES)) await loadTexts(language);
  catalogues = Object.fromEntries(Object.keys(LANGUAGES).map((language) => [language, textsOf(language)]));
  ({ Words } = await server.ssrLoadModule("/src/text/index.ts"));
  ({ LETTERS } = await server.ssrLoadModule("/src/agreement/sheet.ts"));
});
after(() => server.close());

/** Each parameter gets 1 as a number or as text, whichever its function compares it with. */
function withOnes(say) {
  const [, names = ""] = /^\(([^)]*)\)/.exec(String(say)) ?? [];
  // Vite makes "(0, module.s)(count," of an imported function's call.
  return say(
    ...names.split(", ").map((name) => ([`s(${name},`, `.s)(${name},`, `${name} === 1`].some((use) => String(say).includes(use)) ? 1 : "1")),
  );
}

/** Every text of a catalogue as [path, text]. */
function textsIn(node, path = "") {
  if (typeof node === "string") return [[path, node]];
  if (typeof node === "function") return [[path, withOnes(node) ?? ""]];
  return Object.entries(node).flatMap(([key, inner]) => textsIn(inner, `${path}/${key}`));
}
const matching = (catalogue, pattern) => textsIn(catalogue).filter(([, text]) => pattern.test(text));

test("a count of one takes the singular", () => {
  const plurals = {
    en: /\b1 (?:(?:new|more|full|module|unchanged) )?(?:people|(?!(?:is|was|has|its|as|stores|holds|approves|chooses|loses|shares|closes|stops|releases data|matches|goes|shows)\b)[a-z]+s)\b/,
    fr: /\b1 (?:(?:premiers|dernières|autres|nouvelles) )?(?:entrée|personne|fiche|enregistrement|valeur|envoi|remise|copie|ligne|jour|an|octet|caractère|trouvée|suite)s\b/,
  };
  for (const [language, catalogue] of Object.entries(catalogues)) assert.deepEqual(matching(catalogue, plurals[language]), []);
  assert.equal(catalogues.en.status.entries("1,000"), "1,000 entries");
});

test("a limit of one takes the singular", () => {
  globalThis.navigator ??= {};
  navigator.languages ??= ["en-GB"];
  const { limit } = new Words("en");
  assert.deepEqual(["1 records per day", "1 subjects per 1 months", "2000 subjects per day"].map(limit), [
    "1 record per day",
    "1 person in 1 month",
    "2,000 people per day",
  ]);
});

test("each mark's letter begins its label, and no label is also used for a flow's condition", () => {
  for (const { marks, agreement } of Object.values(catalogues)) {
    assert.deepEqual(Object.fromEntries(Object.entries(marks).map(([mark, [label]]) => [mark, label[0]])), LETTERS);
    assert.ok(!agreement.because.alone.request.toLowerCase().includes(marks.asked[0].toLowerCase()));
  }
});

test("the English text makes no absolute claim", () => {
  assert.ok(textsIn(catalogues.en).length > 1000);
  // "Never tested" is a fact that the log shows, and promises nothing.
  assert.deepEqual(matching(catalogues.en, /\b(nobody|no one|nothing|never(?! tested)|no personal data|anonymous)\b/i), []);
});

test("no text contains a shell command, because only the trustee sees those", () => {
  for (const catalogue of Object.values(catalogues))
    assert.deepEqual(matching(catalogue, /\b(holdfast|systemctl|journalctl|openssl|kubectl) [a-z-]/), []);
});

test("a server's message keeps its facts and loses its commands", async () => {
  const { withoutCommands } = await server.ssrLoadModule("/src/parts/server-text.ts");
  for (const [message, shown = message] of [
    ["no ticket is open (holdfast ticket ask desk)", "no ticket is open"],
    ["ticket 4 has ended; ask for another: holdfast ticket ask desk", "ticket 4 has ended; ask for another"],
    ["it was withdrawn; next: holdfast module release", "it was withdrawn"],
    ["no sandbox; run 'holdfast doctor' for details. Two layers are required", "no sandbox. Two layers are required"],
    ["restore a backup, or run 'holdfast repair' to see what it would drop", "restore a backup"],
    ["another holdfast process holds 'a.b'; stop it first"],
  ])
    assert.equal(withoutCommands(message), shown);
});

test("a finding has the same values in each language", () => {
  const valuesOf = ({ findings }) => Object.entries(findings.kinds).map(([kind, [, text]]) => [kind, text.match(/\{\w+\}/g)?.sort()]);
  assert.deepEqual(valuesOf(catalogues.fr), valuesOf(catalogues.en));
});
