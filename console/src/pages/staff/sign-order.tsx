import type { VNode } from "preact";
import { useMemo } from "preact/hooks";

import { call } from "../../session/session";
import { useWords } from "../../state";
import { textAround } from "../orders/order";
import { SignText } from "../orders/sign-text";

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
  const { staff } = useWords().t;
  const text = useMemo(() => textAround(agreement, `${does} staff ${terms}`, Date.now(), ""), [terms]);
  const send = async (body: string): Promise<void> => {
    await call("v1/orders", { method: "POST", body, headers });
    done();
  };
  return <SignText text={text} party={party} label={staff[does].sign} instead={`holdfast staff ${does}`} send={send} />;
}
