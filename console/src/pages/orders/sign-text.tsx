import type { VNode } from "preact";
import { useContext, useEffect, useRef } from "preact/hooks";

import { SetBusy } from "../../parts/confirm";
import { plain } from "../../parts/plain";
import { type Signer, signNote } from "../../session/key-file";
import { KeyForm } from "../../session/key-form";
import { useWords } from "../../state";

interface Properties {
  text: string;
  /** The signatures of other parties. */
  lines?: string | undefined;
  party: string;
  label: (party: string) => string;
  /** The command that does the same. */
  instead: string;
  send: (note: string) => Promise<void>;
}

/** Inside a `Confirm`: shows an order's text, and has the party's key sign it. */
export function SignText({ text, lines, party, label, instead, send }: Properties): VNode {
  const { orders } = useWords().t;
  const setBusy = useContext(SetBusy);
  const shown = useRef("");
  useEffect(() => {
    shown.current = text;
    return () => void (shown.current = "");
  }, [text]);
  const sign = async (_: string, signer: Signer): Promise<void> => {
    const note = await signNote(text, signer, lines);
    // A passphrase takes seconds to open a key. Meanwhile the signer may have cancelled, or changed the order.
    if (shown.current !== text) return;
    setBusy(true);
    await send(note).finally(() => setBusy(false));
  };
  return (
    <>
      <p>{orders.text}</p>
      <pre tabIndex={0} aria-label={orders.text}>
        {text.split("\n").map(plain).join("\n")}
      </pre>
      <div class="apart">
        <KeyForm label={label} only={party} instead={instead} act={sign} />
      </div>
    </>
  );
}
