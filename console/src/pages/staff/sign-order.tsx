import type { VNode } from "preact";
import { useMemo } from "preact/hooks";

import { type Signer, signNote } from "../../session/key-file";
import { KeyForm } from "../../session/key-form";
import { call } from "../../session/session";
import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import { textAround } from "../orders/order";

interface Properties {
  agreement: string;
  party: string;
  does: "delegate" | "revoke";
  /** What follows "delegate staff" or "revoke staff". */
  terms: string;
  headers?: Record<string, string>;
  done: () => void;
}

/** Shows an order about staff, has the party's key sign it, and submits it. */
export function SignOrder({ agreement, party, does, terms, headers = {}, done }: Properties): VNode {
  const { orders, staff } = useWords().t;
  const text = useMemo(() => textAround(agreement, `${does} staff ${terms}`, Date.now(), ""), [terms]);
  const sign = async (_: string, signer: Signer): Promise<void> => {
    await call("v1/orders", { method: "POST", body: await signNote(text, signer), headers });
    done();
  };
  return (
    <>
      <p>{orders.text}</p>
      <pre tabIndex={0} aria-label={orders.text}>
        {text.split("\n").map(plain).join("\n")}
      </pre>
      <div class="apart">
        <KeyForm label={staff[does].sign} only={party} instead={`holdfast staff ${does}`} act={sign} />
      </div>
    </>
  );
}
