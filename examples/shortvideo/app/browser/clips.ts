// Plays the clip that is on the screen, and tells the app what was watched and liked. Every page has it, for its still pictures.

import { post } from "./request.js";
import { LOOP_SECONDS, draw } from "./scenes.js";

/** Who looks at a clip for less has swiped it away. */
const SHORTEST_SECONDS = 1;
const STILL_SECONDS = LOOP_SECONDS / 3;
const SAID_MS = 3_000;

function say(text: string): void {
  const line = document.querySelector(".said");
  if (!line) return;
  line.textContent = text;
  setTimeout(() => line.textContent === text && (line.textContent = ""), SAID_MS);
}

class Player {
  readonly #canvas: HTMLCanvasElement;
  readonly #button: HTMLButtonElement;
  readonly #progress: HTMLElement;
  #shown = false;
  #paused = matchMedia("(prefers-reduced-motion: reduce)").matches;
  #seconds = 0;
  #reported = 0;
  #last = 0;

  constructor(readonly clip: HTMLElement) {
    this.#canvas = clip.querySelector("canvas") as HTMLCanvasElement;
    this.#button = clip.querySelector(".play") as HTMLButtonElement;
    this.#progress = clip.querySelector(".progress") as HTMLElement;
    this.#button.addEventListener("click", () => this.#pause(!this.#paused));
    new ResizeObserver(() => draw(this.#canvas, this.#seconds)).observe(this.#canvas);
    this.#pause(this.#paused);
  }

  show(shown: boolean): void {
    if (shown === this.#shown) return;
    this.#shown = shown;
    if (shown) this.#play();
    else this.report();
  }

  report(): void {
    const watched = this.#seconds - this.#reported;
    if (watched < SHORTEST_SECONDS) return;
    this.#reported = this.#seconds;
    post("/watched", { video: this.clip.dataset.video ?? "", seconds: watched.toFixed(1) }).catch(() => undefined);
  }

  #pause(paused: boolean): void {
    this.#paused = paused;
    this.#button.setAttribute("aria-label", paused ? "Play" : "Pause");
    this.clip.classList.toggle("paused", paused);
    if (!paused && this.#shown) this.#play();
  }

  #play(): void {
    this.#last = performance.now();
    const frame = (now: number) => {
      if (!this.#shown || this.#paused) return;
      // A tab in the background draws nothing, and that time was not watched.
      this.#seconds += Math.min(now - this.#last, 250) / 1000;
      this.#last = now;
      draw(this.#canvas, this.#seconds);
      this.#progress.style.transform = `scaleX(${(this.#seconds / LOOP_SECONDS) % 1})`;
      requestAnimationFrame(frame);
    };
    requestAnimationFrame(frame);
  }
}

async function like(form: HTMLFormElement): Promise<void> {
  const button = form.querySelector("button") as HTMLButtonElement;
  const liked = button.getAttribute("aria-pressed") !== "true";
  button.setAttribute("aria-pressed", String(liked));
  const video = (form.elements.namedItem("video") as HTMLInputElement).value;
  const answer = await post("/liked", { video, liked: liked ? "yes" : "no" }).catch(() => undefined);
  if (answer?.ok) return say(liked ? "Liked" : "No longer liked");
  button.setAttribute("aria-pressed", String(!liked));
  say("That did not reach us. Try again in a moment.");
}

const players = new Map([...document.querySelectorAll<HTMLElement>(".clip")].map((clip) => [clip as Element, new Player(clip)]));
const observer = new IntersectionObserver(
  (entries) => entries.forEach((entry) => players.get(entry.target)?.show(entry.intersectionRatio >= 0.6)),
  { threshold: [0, 0.6] },
);
players.forEach((_, clip) => observer.observe(clip));
const reportAll = () => players.forEach((player) => player.report());
addEventListener("pagehide", reportAll);
document.addEventListener("visibilitychange", () => document.hidden && reportAll());

document.querySelectorAll<HTMLFormElement>("form.like").forEach((form) =>
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    void like(form);
  }),
);
document.querySelectorAll("time").forEach((time) => {
  time.textContent = new Date(time.dateTime).toLocaleString(undefined, { dateStyle: "medium", timeStyle: "short" });
});
document.querySelectorAll<HTMLCanvasElement>("canvas.still").forEach((canvas) => {
  new ResizeObserver(() => draw(canvas, STILL_SECONDS)).observe(canvas);
});
