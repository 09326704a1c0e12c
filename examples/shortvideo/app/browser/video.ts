// Plays uploaded videos. A link ends when it expires or the agreement changes, so the player then asks for another and keeps its position.

import type HlsPlayer from "hls.js";

import { post } from "./request.js";

/** The browser build of hls.js, which a page with an HLS video loads. */
declare const Hls: typeof HlsPlayer;

const GONE = "This video is no longer available.";
const UNPLAYABLE = "Your browser cannot play this video.";
const UNREACHABLE = "This video cannot be loaded just now. Reload the page to try again.";

class Player {
  readonly #video: HTMLVideoElement;
  #url = "";
  #hls: HlsPlayer | undefined;
  #isBusy = false;
  /** An error pauses the element, so it cannot tell afterwards whether it was playing. */
  #isPlaying = false;
  /** Where to continue once a new link has loaded. */
  #position: number | undefined;

  constructor(video: HTMLVideoElement) {
    this.#video = video;
    video.addEventListener("error", () => void this.#ensureLink(video.error?.code === MediaError.MEDIA_ERR_NETWORK ? UNREACHABLE : UNPLAYABLE));
    video.addEventListener("pause", () => (this.#isPlaying &&= video.error !== null));
    // The browser may have buffered everything, and would play on after an erasure.
    video.addEventListener("play", () => {
      this.#isPlaying = true;
      void this.#ensureLink();
    });
    video.addEventListener("loadedmetadata", () => {
      if (this.#position) video.currentTime = this.#position;
      this.#position = undefined;
      if (this.#isPlaying) video.play().catch(() => undefined); // The browser may want another click.
    });
  }

  load(url: string): void {
    this.#url = url;
    this.#hls?.destroy();
    // An iPhone without Media Source Extensions plays HLS by itself.
    if (this.#video.dataset.kind !== "stream" || !Hls.isSupported()) {
      this.#video.src = url;
      return;
    }
    this.#hls = new Hls({ enableWorker: false }); // The Content Security Policy allows no worker from a blob.
    this.#hls.on(Hls.Events.ERROR, (_, { fatal, type, response }) => {
      if (fatal || response?.code === 404) void this.#ensureLink(type === Hls.ErrorTypes.NETWORK_ERROR ? UNREACHABLE : UNPLAYABLE);
    });
    this.#hls.loadSource(url);
    this.#hls.attachMedia(this.#video);
  }

  /**
   * Replaces the link only if it has ended. Each new link is an entry in the log, and a test of the old one is not.
   * @param failure what to show if playback has failed for another reason
   */
  async #ensureLink(failure?: string): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    try {
      if (!(await fetch(this.#url, { method: "HEAD" })).ok) await this.#renew();
      else if (failure || this.#video.error) this.#giveUp(failure ?? UNPLAYABLE);
    } catch {
      if (failure || this.#video.error) this.#giveUp(UNREACHABLE);
    } finally {
      this.#isBusy = false;
    }
  }

  async #renew(): Promise<void> {
    const { post: id = "", kind = "" } = this.#video.dataset;
    const response = await post("/post/link", { id, kind });
    if (!response.ok) return this.#giveUp([401, 403, 404].includes(response.status) ? GONE : UNREACHABLE);
    const { url } = (await response.json()) as { url: string };
    // The app's own URL does not change. If it has just failed, loading it again could go on for ever.
    if (url === this.#url) return this.#giveUp(UNREACHABLE);
    this.#position ??= this.#video.currentTime;
    this.load(url);
  }

  #giveUp(reason: string): void {
    this.#hls?.destroy();
    this.#video.removeAttribute("src");
    this.#video.load(); // Drops what was buffered.
    this.#video.replaceWith(Object.assign(document.createElement("p"), { className: "no-video", role: "status", textContent: reason }));
  }
}

// A video that nobody scrolls to is not loaded.
const observer = new IntersectionObserver((entries) => {
  for (const { target } of entries.filter(({ isIntersecting }) => isIntersecting)) {
    observer.unobserve(target);
    const video = target as HTMLVideoElement;
    new Player(video).load(video.dataset.src ?? "");
  }
});
document.querySelectorAll("video[data-post]").forEach((video) => observer.observe(video));
