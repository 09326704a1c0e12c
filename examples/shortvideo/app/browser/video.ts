// Plays uploaded videos. A link ends when it expires or the agreement changes, so the player then asks for another and keeps its position.

import { post } from "./request.js";

const GONE = "This video is no longer available.";
const UNPLAYABLE = "Your browser cannot play this video.";
const UNREACHABLE = "This video cannot be loaded just now. Reload the page to try again.";

class Player {
  readonly #video: HTMLVideoElement;
  #isBusy = false;
  /** An error pauses the element, so it cannot tell afterwards whether it was playing. */
  #isPlaying = false;
  /** Where to continue once a new link has loaded. */
  #position: number | undefined;

  constructor(video: HTMLVideoElement) {
    this.#video = video;
    video.addEventListener("error", () => void this.ensureLink());
    video.addEventListener("pause", () => (this.#isPlaying &&= video.error !== null));
    // The browser may have buffered everything, and would play on after an erasure.
    video.addEventListener("play", () => {
      this.#isPlaying = true;
      void this.ensureLink();
    });
    video.addEventListener("loadedmetadata", () => {
      if (this.#position) video.currentTime = this.#position;
      this.#position = undefined;
      if (this.#isPlaying) video.play().catch(() => undefined); // The browser may want another click.
    });
  }

  /** Replaces the link only if it has ended. Each new link is an entry in the log, and a test of the old one is not. */
  async ensureLink(): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    try {
      const { src } = this.#video;
      if (!src || !(await fetch(src, { method: "HEAD" })).ok) await this.#renew();
      else if (this.#video.error) this.#giveUp(this.#video.error.code === MediaError.MEDIA_ERR_NETWORK ? UNREACHABLE : UNPLAYABLE);
    } catch {
      if (!this.#video.src || this.#video.error) this.#giveUp(UNREACHABLE);
    } finally {
      this.#isBusy = false;
    }
  }

  async #renew(): Promise<void> {
    const response = await post("/post/link", { id: this.#video.dataset.post ?? "" });
    if (!response.ok) return this.#giveUp([401, 403, 404].includes(response.status) ? GONE : UNREACHABLE);
    const { url } = (await response.json()) as { url: string };
    // The app's own URL does not change. If it has just failed, loading it again could go on for ever.
    if (new URL(url, location.href).href === this.#video.src) return this.#giveUp(UNREACHABLE);
    this.#position ??= this.#video.currentTime;
    this.#video.src = url;
  }

  #giveUp(reason: string): void {
    this.#video.removeAttribute("src");
    this.#video.load(); // Drops what was buffered.
    this.#video.replaceWith(Object.assign(document.createElement("p"), { className: "no-video", role: "status", textContent: reason }));
  }
}

// A video that nobody scrolls to needs no link.
const observer = new IntersectionObserver((entries) => {
  for (const { target } of entries.filter(({ isIntersecting }) => isIntersecting)) {
    observer.unobserve(target);
    void new Player(target as HTMLVideoElement).ensureLink();
  }
});
document.querySelectorAll("video[data-post]").forEach((video) => observer.observe(video));
