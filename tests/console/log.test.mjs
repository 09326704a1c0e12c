// How the console reads a log that is longer than any that a test would write: its tree, paths, proofs and signatures.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { makeLog } from "./long-log.mjs";
import { createServer } from "./vite.mjs";

const SIZE = 66_000; // three levels of tiles, each with an unfinished one
const WIDTH = 256;
let server, hashes, tiles, notes, leaves, entry;

before(async () => {
  server = await createServer({ server: { middlewareMode: true, ws: false, watch: null }, appType: "custom", logLevel: "error", optimizeDeps: { noDiscovery: true } });
  hashes = await server.ssrLoadModule("/src/log/hashes.ts");
  tiles = await server.ssrLoadModule("/src/log/tiles.ts");
  notes = { ...(await server.ssrLoadModule("/src/log/note.ts")), ...(await server.ssrLoadModule("/src/log/checkpoint.ts")) };
  entry = (index) => new TextEncoder().encode(`{"entry":${index}}`);
  leaves = Array.from({ length: SIZE }, (_, index) => hashes.leafHash(entry(index)));
});
after(() => server.close());

/** RFC 6962 §2.1, word for word. */
function rootOf(from, to) {
  if (to - from === 1) return leaves[from];
  let split = 1;
  while (split * 2 < to - from) split *= 2;
  return hashes.nodeHash(rootOf(from, from + split), rootOf(from + split, to));
}

/** Answers as a server does; `change` may alter a file. */
function publish(change = (_, bytes) => bytes) {
  return async (path) => {
    const [, level, digits, width = WIDTH] = /^tile\/(\w+)\/([x\d/]+?)(?:\.p\/(\d+))?$/.exec(path);
    const first = Number(digits.replaceAll(/[x/]/g, "")) * WIDTH;
    const parts = Array.from({ length: Number(width) }, (_, i) => {
      if (level === "entries") return [0, entry(first + i).length, ...entry(first + i)];
      const wide = WIDTH ** Number(level);
      return [...rootOf((first + i) * wide, (first + i + 1) * wide)];
    });
    return change(path, Uint8Array.from(parts.flat()));
  };
}
const open = (fetch, root = rootOf(0, SIZE)) => tiles.Tree.open({ origin: "log.example", size: SIZE, root }, fetch);

test("paths are those of tlog-tiles", () => {
  assert.equal(tiles.tilePath(0, 1234067, 256), "tile/0/x001/x234/067");
  assert.equal(tiles.tilePath("entries", 0, 7), "tile/entries/000.p/7");
  assert.equal(tiles.tilePath(1, 1000, 256), "tile/1/x001/000");
});

test("a tree tells its root at every size that it had", async () => {
  const tree = await open(publish());
  for (const size of [1, 2, 255, 256, 257, 65_535, 65_536, 65_537, SIZE]) assert.deepEqual(await tree.rootOf(size), rootOf(0, size), String(size));
  assert.equal((await tree.bundle(257)).length, SIZE - 257 * WIDTH);
});

const withFlippedBit = (bytes, at) => bytes.map((byte, i) => (i === at ? byte ^ 1 : byte));

test("a changed entry is told apart from its neighbours, at the edge too", async () => {
  for (const number of [3, 257]) {
    const tree = await open(publish((path, bytes) => (path.startsWith("tile/entries") ? withFlippedBit(bytes, 12) : bytes)));
    assert.deepEqual((await tree.bundle(number)).slice(0, 3).map((one) => one === null), [true, false, false]);
  }
});

test("a changed hash leads to no root", async () => {
  const spoil = (wanted) => publish((path, bytes) => (path.startsWith(wanted) ? withFlippedBit(bytes, 0) : bytes));
  await assert.rejects(open(spoil("tile/1/001.p")), { code: "root" });
  const tree = await open(spoil("tile/0/000"));
  await assert.rejects(tree.rootOf(5), { code: "root" });
  await assert.rejects(open(publish(), rootOf(0, SIZE - 1)), { code: "root" });
});

test("a proof holds for its own entry only", () => {
  const path = (index, from, to) => {
    if (to - from === 1) return [];
    let split = 1;
    while (split * 2 < to - from) split *= 2;
    const middle = from + split;
    return index < middle ? [...path(index, from, middle), rootOf(middle, to)] : [...path(index, middle, to), rootOf(from, middle)];
  };
  for (const [index, size] of [[0, 1], [0, 7], [6, 7], [4, 7], [700, 1000], [999, 1000]]) {
    const proof = path(index, 0, size), root = rootOf(0, size);
    assert.ok(hashes.isIncluded(leaves[index], index, size, root, proof), `${index} of ${size}`);
    assert.ok(!hashes.isIncluded(leaves[index + 1], index, size, root, proof));
    assert.ok(!hashes.isIncluded(leaves[index], index, size, root, [...proof, root]));
    if (size > 1) assert.ok(!hashes.isIncluded(leaves[index], index === 0 ? 1 : index - 1, size, root, proof));
  }
});

test("a tree proves its entries", async () => {
  const tree = await open(publish()), root = rootOf(0, SIZE);
  for (const index of [0, 1, 255, 40_000, 65_535, 65_536, 65_999, SIZE - 1]) {
    assert.ok(hashes.isIncluded(leaves[index], index, SIZE, root, await tree.pathOf(index)), String(index));
  }
});

test("a checkpoint needs the log's own signature, by the browser and by the library alike", async () => {
  // The one in docs/openapi.yaml, which the C++ tests sign with a fixed key.
  const key = notes.parseKey("log.example/ev+eba61471+AQOhB7/zzhC+HXDdGOdLwJln5NYwm6UNXx3chmQSVTG4");
  const signed = "log.example/ev\n3\nLpVHl4uNpWDsqvB6sYnWeZ7MU80vVsLwGGbQH3C3ik8=\n\n" +
    "— log.example/ev 66YUcW2mE83IaFfSo4Q+P3Ff1sr3N+6gnhTPj7HNkq7V0LWIFrldM3Ri0PD18YkU72bQ55qCwD03gCk//HEuaMGecQQ=\n";
  const { subtle } = crypto;
  for (const own of [subtle, undefined]) {
    Object.defineProperty(crypto, "subtle", { value: own, configurable: true });
    assert.equal((await notes.openCheckpoint(signed, key)).size, 3);
    await assert.rejects(notes.openCheckpoint(signed.replace("\n3\n", "\n4\n"), key), { code: "signature" });
  }
  Object.defineProperty(crypto, "subtle", { value: subtle, configurable: true });
  assert.equal(notes.parseKey("log.example/ev+eba61472+AQOhB7/zzhC+HXDdGOdLwJln5NYwm6UNXx3chmQSVTG4"), undefined);
});

test("the first agreement is asked for before the tree is there, so that a first visit waits for fewer answers", { timeout: 60_000 }, async () => {
  const { Log } = await server.ssrLoadModule("/src/log/log.ts");
  const file = makeLog(SIZE), base = "http://log.example/", { fetch } = globalThis;
  let tell;
  const isAsked = new Promise((resolve) => { tell = resolve; });
  globalThis.fetch = async (url) => {
    const path = url.slice(base.length);
    if (path.startsWith("agreement/")) tell();
    if (/^tile\/\d/.test(path)) await isAsked;
    return new Response(file(path));
  };
  try {
    const { log } = await Log.open({ base });
    assert.deepEqual((await log.adoptions()).map(({ version }) => version), [1]);
  } finally {
    globalThis.fetch = fetch;
  }
});
