import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { Dialog } from "../../parts/dialog";
import { ownText, plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { saveFrom } from "../../parts/save";
import { useWords } from "../../state";
import { useOwnLink } from "./file-links";
import type { HeldFile } from "./held";

const MEDIA = ["image", "video", "audio"] as const;
type Medium = (typeof MEDIA)[number];

/** A file never becomes a document of this origin. An SVG is shown by an <img> element, which runs no script. */
function Player({ medium, address, name }: { medium: Medium; address: string; name: string }): VNode {
  const t = useWords().t.files.mine;
  const [hasFailed, setFailed] = useState(false);
  const common = { class: "player", src: address, onError: () => setFailed(true) };
  if (hasFailed) return <p role="alert">{t.unplayable}</p>;
  switch (medium) {
    case "image":
      return <img {...common} alt={name} />;
    case "video":
      return <video {...common} aria-label={name} controls autoplay playsInline />;
    case "audio":
      return <audio {...common} aria-label={name} controls autoplay />;
  }
}

/** A file field's value: its name, size and type, with buttons that fetch it. */
export function FileValue({ subject, file }: { subject: string; file: HeldFile }): VNode {
  const { t: all, bytes } = useWords();
  const t = all.files.mine;
  const { request, isBusy, refusal } = useOwnLink(subject, file.id);
  const [shown, setShown] = useState<string>();
  const name = ownText(file.name) || t.unnamed;
  const medium = MEDIA.find((one) => file.type.startsWith(`${one}/`));
  const button = (action: string, then: (address: string) => void): VNode => (
    <button type="button" class="quiet" aria-label={action + all.colon + name} aria-disabled={isBusy} onClick={() => request(then)}>
      {action}
    </button>
  );
  return (
    <section class="file">
      <b>{name}</b>
      <small>
        {bytes(file.size)} · {plain(file.type)}
      </small>
      {medium && button(t.actions[medium], setShown)}
      {button(t.save, saveFrom)}
      {refusal && <RefusalPanel refusal={refusal} />}
      {medium && shown && (
        <Dialog title={name} close={() => setShown(undefined)} isWide>
          <Player medium={medium} address={shown} name={name} />
        </Dialog>
      )}
    </section>
  );
}
