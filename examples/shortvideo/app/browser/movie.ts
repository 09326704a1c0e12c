// Removes the place, time and device of a recording from an MP4 or QuickTime file (ISO/IEC 14496-12), without encoding it again.
// Metadata is overwritten with zeros in place, so every offset in the file stays valid. Only the index, `moov`, is read into memory.

const UNSUPPORTED = "This file is not an MP4 or MOV video, or it is damaged.";
const INDEX_BYTES_MAX = 64 << 20;
const TOP_LEVEL_BOXES_MAX = 20_000;
/** Top-level boxes that a player needs besides the index. All others are blanked. */
const PLAYED = ["ftyp", "mdat", "moof", "sidx", "mfra"];
const METADATA = ["udta", "meta", "uuid", "free", "skip"];
const DATED = ["mvhd", "tkhd", "mdhd"];

interface Box {
  type: string;
  start: number;
  content: number;
  end: number;
}

/** Bytes that replace as many at `start`. */
interface Patch {
  start: number;
  bytes: Blob;
}

function textAt(view: DataView, offset: number): string {
  return String.fromCharCode(...[0, 1, 2, 3].map((index) => view.getUint8(offset + index)));
}

/** `header` has the bytes from `start` on. A size of 0 means "up to `limit`", and 1 means that 64 bits follow. */
function boxOf(header: DataView, start: number, limit: number): Box {
  const size = header.getUint32(0);
  const content = start + (size === 1 ? 16 : 8);
  const end = size === 0 ? limit : start + (size === 1 ? Number(header.getBigUint64(8)) : size);
  if (end < content || end > limit) throw new Error(UNSUPPORTED);
  return { type: textAt(header, 4), start, content, end };
}

function childrenOf(index: DataView, parent: Box): Box[] {
  const boxes: Box[] = [];
  for (let start = parent.content; start + 8 <= parent.end; start = (boxes.at(-1) as Box).end) {
    boxes.push(boxOf(new DataView(index.buffer, start), start, parent.end));
  }
  return boxes;
}

/** Follows a path of box types. "a|b" accepts either. */
function descend(index: DataView, from: Box, ...path: string[]): Box {
  return path.reduce((parent, types) => {
    const child = childrenOf(index, parent).find(({ type }) => types.split("|").includes(type));
    if (!child) throw new Error(UNSUPPORTED);
    return child;
  }, from);
}

const ZEROS = new Blob([new Uint8Array(1 << 20)]);

function zeros(length: number): Blob {
  return new Blob([...Array<Blob>(Math.floor(length / ZEROS.size)).fill(ZEROS), ZEROS.slice(0, length % ZEROS.size)]);
}

/** Where a track's samples lie in the file, as offset and length of each chunk. */
function* chunksOf(index: DataView, track: Box): Generator<[number, number]> {
  const table = descend(index, track, "mdia", "minf", "stbl");
  const [offsets, runs, sizes] = [descend(index, table, "stco|co64"), descend(index, table, "stsc").content, descend(index, table, "stsz").content];
  const commonSize = index.getUint32(sizes + 4);
  for (let chunk = 0, run = 0, sample = 0; chunk < index.getUint32(offsets.content + 4); ++chunk) {
    if (run + 1 < index.getUint32(runs + 4) && index.getUint32(runs + 8 + 12 * (run + 1)) === chunk + 1) ++run;
    const samples = index.getUint32(runs + 12 + 12 * run);
    let length = commonSize * samples;
    for (const end = sample + samples; commonSize === 0 && sample < end; ++sample) length += index.getUint32(sizes + 12 + 4 * sample);
    const entries = offsets.content + 8;
    yield [offsets.type === "co64" ? Number(index.getBigUint64(entries + 8 * chunk)) : index.getUint32(entries + 4 * chunk), length];
  }
}

function blank(index: DataView, { start, content, end }: Box): void {
  const bytes = new Uint8Array(index.buffer);
  bytes.set(new TextEncoder().encode("free"), start + 4);
  bytes.fill(0, content, end);
}

function blankMetadata(index: DataView, parent: Box): void {
  for (const box of childrenOf(index, parent)) {
    if (METADATA.includes(box.type)) blank(index, box);
    else if (box.type === "trak" || box.type === "mdia") blankMetadata(index, box);
    else if (DATED.includes(box.type)) new Uint8Array(index.buffer).fill(0, box.content + 4, box.content + (index.getUint8(box.content) ? 20 : 12));
  }
}

/** Phones and action cameras also record places in tracks of their own, so only picture and sound are kept. */
async function indexPatches(file: Blob, { start, end }: Box): Promise<Patch[]> {
  if (end - start > INDEX_BYTES_MAX) throw new Error(UNSUPPORTED);
  const index = new DataView(await file.slice(start, end).arrayBuffer());
  const movie = boxOf(index, 0, index.byteLength);
  const boxes = childrenOf(index, movie);
  const kindOf = (track: Box) => textAt(index, descend(index, track, "mdia", "hdlr").content + 8);
  const tracks = boxes.filter(({ type }) => type === "trak");
  if (!tracks.some((track) => kindOf(track) === "vide")) throw new Error(UNSUPPORTED);
  const patches: Patch[] = [];
  for (const track of tracks.filter((each) => !["vide", "soun"].includes(kindOf(each)))) {
    // The index of a fragmented file does not list the samples.
    if (boxes.some(({ type }) => type === "mvex")) throw new Error("We cannot remove the extra data in this video. Export it as a plain MP4 file.");
    for (const [offset, length] of chunksOf(index, track)) {
      if (offset + length > file.size) throw new Error(UNSUPPORTED);
      patches.push({ start: offset, bytes: zeros(length) });
    }
    blank(index, track);
  }
  blankMetadata(index, movie);
  return [...patches, { start, bytes: new Blob([index.buffer]) }];
}

async function patchesOf(file: Blob): Promise<Patch[]> {
  const boxes: Box[] = [];
  for (let start = 0; start < file.size; start = (boxes.at(-1) as Box).end) {
    if (boxes.length === TOP_LEVEL_BOXES_MAX) throw new Error(UNSUPPORTED);
    boxes.push(boxOf(new DataView(await file.slice(start, start + 16).arrayBuffer()), start, file.size));
  }
  const movie = boxes.find(({ type }) => type === "moov");
  if (!movie) throw new Error(UNSUPPORTED);
  const blanked = boxes
    .filter((box) => box !== movie && !PLAYED.includes(box.type))
    .flatMap(({ start, content, end }) => [
      { start: start + 4, bytes: new Blob(["free"]) },
      { start: content, bytes: zeros(end - content) },
    ]);
  return [...blanked, ...(await indexPatches(file, movie))].sort((one, other) => one.start - other.start);
}

/** The result has the size of the file, and refers to it for everything that is unchanged. */
export async function cleanMovie(file: Blob): Promise<Blob> {
  const patches = await patchesOf(file).catch((error: unknown) => {
    throw error instanceof RangeError ? new Error(UNSUPPORTED) : error; // A box or table ends too early.
  });
  const parts: Blob[] = [];
  let offset = 0;
  for (const { start, bytes } of patches) {
    if (start < offset) throw new Error(UNSUPPORTED);
    parts.push(file.slice(offset, start), bytes);
    offset = start + bytes.size;
  }
  return new Blob([...parts, file.slice(offset)], { type: "video/mp4" });
}
