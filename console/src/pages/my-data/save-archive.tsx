import type { VNode } from "preact";

import { RefusalPanel } from "../../parts/refusal";
import { saveFrom } from "../../parts/save";
import { useOwnLink } from "./file-links";

/** The browser downloads the archive, or `only` a part of it, by itself, because each can be larger than a page's memory. */
export function SaveArchive({ subject, label, look, only }: { subject: string; label: string; look?: string; only?: string }): VNode {
  const save = (address: string): void => saveFrom(only ? `${address}?${new URLSearchParams({ only })}` : address);
  const { request, isBusy, refusal } = useOwnLink(subject);
  return (
    <>
      <button type="button" class={look} aria-disabled={isBusy} onClick={() => request(save)}>
        {label}
      </button>
      {refusal && <RefusalPanel refusal={refusal} />}
    </>
  );
}
