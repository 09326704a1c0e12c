// The pieces of pages that show or upload a file.

import { type Kind, megabytesMax } from "./files.js";
import { type Markup, html } from "./html.js";

/** The picture, or else the first letter of the user name. It stands beside the name, so it has no text of its own. */
export function avatar(handle: string, hasPicture: boolean, link?: string): Markup {
  if (hasPicture) return html`<img class="avatar" src="${link ?? `/avatar?handle=${encodeURIComponent(handle)}`}" alt="" />`;
  return html`<span class="avatar" data-initial="${[...handle][0]}" aria-hidden="true"></span>`;
}

/** browser/video.ts loads `url` when the video comes into view. Without `crossorigin`, Chromium retries an ended link for 30 seconds. */
export function uploadedVideo(post: string, kind: "upload" | "stream", url: string, hasControls: boolean): Markup {
  return html`<video
      data-post="${post}"
      data-kind="${kind}"
      data-src="${url}"
      preload="metadata"
      crossorigin
      playsinline
      ${hasControls ? "controls" : "muted"}
    ></video>
    ${kind === "stream" && html`<script defer src="/hls.js"></script>`}
    <script type="module" src="/video.js"></script>`;
}

const INPUTS: Record<Kind, { label: string; path: string; accept: string; hint: string }> = {
  avatar: { label: "Picture", path: "/avatar/upload", accept: "image/*", hint: "It is cropped to a square." },
  video: { label: "Your video", path: "/posts/upload", accept: "video/mp4,video/quicktime", hint: `MP4 or MOV, up to ${megabytesMax("video")} MB.` },
};

/** The input has no name, so the form does not send the file. browser/upload.ts enables it and uploads. */
export function fileInput(kind: Kind, isRequired: boolean): Markup {
  const { label, path, accept, hint } = INPUTS[kind];
  return html`<p class="field">
      <label for="file">${label}</label>
      <input
        id="file"
        type="file"
        accept="${accept}"
        data-kind="${kind}"
        data-upload="${path}"
        aria-describedby="file-hint"
        disabled
        ${isRequired && "required"}
      />
      <small id="file-hint">${hint} Your browser first removes the place, time and camera details.</small>
    </p>
    <progress aria-label="Upload" hidden></progress>
    <p class="alert" role="alert" hidden></p>
    <script defer src="/tus.js"></script>
    <script type="module" src="/upload.js"></script>`;
}
