import type { VNode } from "preact";

import { RefusalPanel } from "../../parts/refusal";
import { saveFrom } from "../../parts/save";
import { useWords } from "../../state";
import { useOwnLink } from "./file-links";

/** The browser downloads the archive itself, because it can be larger than a page's memory. */
export function SaveArchive({ subject, look }: { subject: string; look: "main" | "quiet" }): VNode {
  const t = useWords().t.files.mine;
  const { request, isBusy, refusal } = useOwnLink(subject);
  return (
    <>
      <button type="button" class={look} aria-disabled={isBusy} onClick={() => request(saveFrom)}>
        {t.zip}
      </button>
      {refusal && <RefusalPanel refusal={refusal} />}
    </>
  );
}
