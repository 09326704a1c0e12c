// Videos and avatars of the made-up people. ffmpeg draws them, so the project contains no media files.

import { execFile } from "node:child_process";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { AUTHORS, VIDEO_POSTS, authorOf, person, postId } from "./made-up-activity.js";

function run(program: "ffmpeg" | "zip", ...args: string[]): Promise<unknown> {
  return promisify(execFile)(program, args).catch((error: NodeJS.ErrnoException) => {
    throw error.code === "ENOENT" ? new Error(`The demo needs ${program} to make its videos. Install the package ${program}.`) : error;
  });
}

/** One thread is enough, and `bitexact` leaves the encoder's name out of the files. */
function ffmpeg(source: string, ...output: string[]): Promise<unknown> {
  return run("ffmpeg", "-nostdin", "-v", "error", "-filter_threads", "1", "-f", "lavfi", "-i", source, "-threads", "1", "-bitexact", ...output);
}

/** Cuts a video into HLS segments in a new `folder`, and returns their archive. */
async function hlsArchive(video: string, folder: string): Promise<string> {
  await mkdir(folder);
  const hls = ["-hls_time", "2", "-hls_playlist_type", "vod", join(folder, "index.m3u8")];
  await run("ffmpeg", "-nostdin", "-v", "error", "-i", video, "-c", "copy", "-bitexact", ...hls);
  await run("zip", "-0", "--junk-paths", "--recurse-paths", `${folder}.zip`, folder);
  return `${folder}.zip`;
}

/** A head and shoulders, in another hue in each frame. */
const FIGURE = "clip(max(19-hypot(X-48,Y-38),35-hypot(X-48,Y-97)),0,1)";
const AVATARS = `color=s=96x96:r=1,format=yuv444p,geq=lum='105+Y/2+(120-Y/2)*${FIGURE}':cb='168-30*${FIGURE}':cr=108,hue=h=n*137`;

/** Generates the files in `folder`, and uploads each with `put`, which takes the arguments of `holdfast file put`. */
export async function uploadMadeUpFiles(folder: string, put: (...args: string[]) => Promise<unknown>): Promise<void> {
  const avatars = async () => {
    await ffmpeg(AVATARS, "-frames:v", String(AUTHORS), "-q:v", "2", "-start_number", "0", join(folder, "avatar-%d.jpg"));
    for (let number = 0; number < AUTHORS; ++number) await put("profile.avatar", person(number), join(folder, `avatar-${number}.jpg`));
  };
  const videos = async () => {
    for (const [number, { source }] of VIDEO_POSTS) {
      const file = join(folder, `video-${number}.mp4`);
      await ffmpeg(source, "-t", "12", "-c:v", "libx264", "-preset", "ultrafast", "-g", "12", "-pix_fmt", "yuv420p", "-movflags", "+faststart", file);
      await put("posts.upload", authorOf(number), file, "--record", postId(number));
      await put("posts.stream", authorOf(number), await hlsArchive(file, join(folder, `stream-${number}`)), "--record", postId(number));
    }
  };
  await Promise.all([avatars(), videos()]);
}
