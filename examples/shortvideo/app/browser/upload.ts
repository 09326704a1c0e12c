// Uploads the file that a form has chosen. The app says where to: to Holdfast by an upload link, or to the app itself if that is confined.

import type * as Tus from "tus-js-client";

import { cleanMovie } from "./movie.js";
import { cleanPicture } from "./picture.js";
import { post } from "./request.js";

/** The browser build of tus-js-client, which the form loads. */
declare const tus: typeof Tus;

/** As `UploadTarget` in src/files.ts, with the page to open afterwards and the post that was created. */
interface Target {
  url: string;
  resumable: boolean;
  next: string;
  post?: string;
}

type OnProgress = (sentBytes: number) => void;

const RETRY_DELAYS_MS = [0, 1_000, 3_000, 5_000, 10_000, 20_000];

/** `status` is 0 without a response. */
function failure(status: number): Error {
  if (status === 0) return new Error("The upload failed because the connection was lost. Try again.");
  if (status === 401) return new Error("You are logged out. Log in and try again.");
  if (status === 404) return new Error("The upload was ended before it was complete. Try again.");
  if (status === 507) return new Error("There is no room for this file just now. Try again later.");
  return new Error(`The upload failed with error ${status}. Try again in a moment.`);
}

function sendResumably(file: Blob, uploadUrl: string, onProgress: OnProgress): Promise<void> {
  return new Promise((resolve, reject) => {
    new tus.Upload(file, {
      uploadUrl,
      retryDelays: RETRY_DELAYS_MS,
      storeFingerprintForResuming: false, // The link is a credential, and does not belong in localStorage.
      onProgress,
      onSuccess: () => resolve(),
      onError: (error) => reject(failure((error as Tus.DetailedError).originalResponse?.getStatus() ?? 0)),
    }).start();
  });
}

/** `fetch` does not report the progress of an upload. */
function sendAtOnce(file: Blob, url: string, onProgress: OnProgress): Promise<void> {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    request.open("PUT", url);
    request.setRequestHeader("X-Requested-By", "script");
    request.upload.onprogress = ({ loaded }) => onProgress(loaded);
    request.onloadend = () => (request.status === 204 ? resolve() : reject(failure(request.status)));
    request.send(file);
  });
}

async function targetFor(form: HTMLFormElement, path: string, size: number): Promise<Target> {
  const fields = Object.fromEntries(new FormData(form)) as Record<string, string>;
  const response = await post(path, { ...fields, size: String(size) }).catch(() => {
    throw failure(0);
  });
  const isJson = response.headers.get("Content-Type") === "application/json";
  if (response.ok && isJson) return (await response.json()) as Target;
  if (response.ok) throw new Error("You have paused the use of your data. Go on with it to upload.");
  const reason = await response.text();
  throw reason ? new Error(reason) : failure(response.status);
}

/** Returns the page to open next. */
async function upload(form: HTMLFormElement, input: HTMLInputElement, chosen: File, progress: HTMLProgressElement): Promise<string> {
  const file = await (input.dataset.kind === "video" ? cleanMovie(chosen) : cleanPicture(chosen));
  const target = await targetFor(form, input.dataset.upload ?? "", file.size);
  try {
    await (target.resumable ? sendResumably : sendAtOnce)(file, target.url, (sentBytes) => (progress.value = sentBytes / file.size));
  } catch (error) {
    // If this fails too, the author can delete the unfinished post on their profile.
    if (target.post) await post("/post/delete", { id: target.post }).catch(() => undefined);
    throw error;
  }
  return target.next;
}

function takeOver(input: HTMLInputElement): void {
  const form = input.form as HTMLFormElement;
  const progress = form.querySelector("progress") as HTMLProgressElement;
  const alert = form.querySelector(".alert") as HTMLElement;
  const button = form.querySelector("button") as HTMLButtonElement;
  const show = (isBusy: boolean, error = "") => {
    input.disabled = button.disabled = isBusy;
    progress.hidden = !isBusy;
    progress.removeAttribute("value");
    alert.textContent = error;
    alert.hidden = error === "";
  };
  input.addEventListener("change", () => form.classList.toggle("has-file", Boolean(input.files?.length)));
  form.addEventListener("submit", (event) => {
    const chosen = input.files?.[0];
    if (!chosen) return;
    event.preventDefault();
    show(true);
    upload(form, input, chosen, progress).then(
      (next) => location.assign(next),
      (error: Error) => show(false, error.message),
    );
  });
  // Without this script, the form would be sent without its file.
  show(false);
}

document.querySelectorAll<HTMLInputElement>("input[data-upload]").forEach(takeOver);
