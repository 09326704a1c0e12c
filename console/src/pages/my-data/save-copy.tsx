import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { RefusalPanel } from "../../parts/refusal";
import { save } from "../../parts/save";
import type { Refusal } from "../../session/api";
import { refusalOf } from "../../session/session";
import type { Copy, Source } from "./copy";

interface Properties {
  source: Source;
  label: string;
  look?: string;
  /** The file's name, type and content. The default is the whole export, which has no files. */
  toFile?: (copy: Copy) => Parameters<typeof save>;
}

/** Saves the present state, or says why it cannot. */
export function SaveCopy({ source, label, look, toFile = ({ text }) => ["my-data.json", "application/json", text] }: Properties): VNode {
  const [state, setState] = useState<Refusal | "busy">();
  const go = (): void => {
    if (state === "busy") return;
    setState("busy");
    const saved = source.current().then((copy) => void save(...toFile(copy)), refusalOf);
    void saved.then(setState);
  };
  return (
    <>
      <button type="button" class={look} aria-disabled={state === "busy"} onClick={go}>
        {label}
      </button>
      {typeof state === "object" && <RefusalPanel refusal={state} />}
    </>
  );
}
