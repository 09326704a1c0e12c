// The app has no films: a clip is a scene that the browser draws, and all about it follows from the video's name.

import { HttpError } from "./server.js";

export interface Clip {
  video: string;
  /** What browser/scenes.ts draws. */
  scene: string;
  seed: number;
  title: string;
  maker: string;
}

const SCENES: Record<string, string[]> = {
  tide: ["Night tide", "High water at two", "What the moon pulls", "Harbour, asleep", "Eleven waves"],
  dunes: ["Sun over the dunes", "Last light, far hills", "Where the road ends", "Warm sand", "A slow morning"],
  aurora: ["Green sky in March", "Northern lights, unfiltered", "The sky hums", "Cold and worth it", "Ribbons"],
  orbits: ["Pocket solar system", "Seven moons", "Everything turns", "A year in ten seconds", "Gravity, explained"],
  koi: ["Pond at noon", "Lunch for nine koi", "Round and round", "The big one is called Bill", "Still water"],
  sparks: ["Fireworks from the roof", "New year, again", "Loud even on mute", "One more rocket", "Grand finale"],
  rain: ["Rain on the night bus", "Window seat", "Umbrella weather", "City, out of focus", "Waiting for line 9"],
};
const MAKERS = ["slow.harbour", "tinyplanets", "ninth.floor", "pondlife", "lowtide", "the.late.bus", "hillwalker", "quiet.rockets", "north.of.here"];

/** The same numbers for the same text, well spread (FNV-1a). */
function hashOf(text: string): number {
  let hash = 2_166_136_261;
  for (const sign of text) hash = Math.imul(hash ^ (sign.codePointAt(0) ?? 0), 16_777_619);
  hash = Math.imul(hash ^ (hash >>> 15), 2_246_822_507);
  return (hash ^ (hash >>> 13)) >>> 0;
}

function pick<Item>(items: readonly Item[], number: number): Item {
  return items[number % items.length] as Item;
}

export function clipOf(video: string): Clip {
  const seed = hashOf(video);
  const [scene, titles] = pick(Object.entries(SCENES), seed);
  return { video, scene, seed, title: pick(titles, seed >>> 8), maker: pick(MAKERS, seed >>> 16) };
}

/** The catalogue is numbered by popularity. */
const POPULAR = 200;
const ROUND = 20;

/** A round of popular clips, drawn by chance. Nothing about a person goes into it. */
export function popularVideos(): string[] {
  const videos = new Set<string>();
  while (videos.size < ROUND) videos.add(`v${String(Math.floor(Math.random() * POPULAR)).padStart(6, "0")}`);
  return [...videos];
}

/** The video that a form or query names. */
export function videoIn(given: URLSearchParams): string {
  const video = given.get("video") ?? "";
  if (!/^v\d{6}$/.test(video)) throw new HttpError(404, "There is no such clip.");
  return video;
}
