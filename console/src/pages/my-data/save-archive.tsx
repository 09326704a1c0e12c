import type { VNode } from "preact";

import { RefusalPanel } from "../../parts/refusal";
import { save as saveBlob, saveFrom } from "../../parts/save";
import { call } from "../../session/session";
import { useOwnLink } from "./file-links";
import { type Held, isAbridged } from "./held";

/** The browser downloads what can be larger than a page's memory. The page fetches the rest itself, so that it can show a refusal. */
export function SaveArchive({ held, label, look, only }: { held: Held; label: string; look?: string; only?: string }): VNode {
  const save = async (archive: string): Promise<void> => {
    const address = only ? `${archive}?${new URLSearchParams({ only })}` : archive;
    if (!only || isAbridged(held)) return saveFrom(address);
    const response = await call(address);
    const name = /filename="([^"]*)"/.exec(response.headers.get("Content-Disposition") ?? "")?.[1];
    saveBlob(name ?? "my-data", response.headers.get("Content-Type") ?? "", await response.arrayBuffer());
  };
  const { request, isBusy, refusal } = useOwnLink(held.subject);
  return (
    <>
      <button type="button" class={look} aria-disabled={isBusy} onClick={() => request(save)}>
        {label}
      </button>
      {refusal && <RefusalPanel refusal={refusal} />}
    </>
  );
}
