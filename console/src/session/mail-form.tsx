import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { plain } from "../parts/plain";
import { RefusalPanel } from "../parts/refusal";
import { tab } from "../parts/tab";
import { useWords } from "../state";
import { type Refusal, send } from "./api";
import { refusalOf, signInBy } from "./session";

// A phone may reload the page while its owner reads the mail, so the tab keeps the request.
const ADDRESS = "mail.address";
const UNTIL = "mail.until";
const pendingAddress = (): string => (Number(tab.get(UNTIL)) > Date.now() ? tab.get(ADDRESS) : "");

function MailRefusal({ refusal }: { refusal: Refusal }): VNode {
  const { t } = useWords();
  const text = t.mailSignIn.faults[refusal.code];
  if (!text) return <RefusalPanel refusal={refusal} isForPerson />;
  return (
    <p class="verdict bad" role="alert">
      {text} {refusal.status === 429 && t.retryIn(Math.ceil(refusal.retryAfter / 60))}
    </p>
  );
}

/** Signs a person in: asks for their address, and then for the code that was mailed to it. */
export function MailForm(): VNode {
  const {
    t: { mailSignIn: t },
    language,
  } = useWords();
  const [address, setAddress] = useState(pendingAddress);
  const [step, setStep] = useState<"address" | "sent" | "resent">(address ? "sent" : "address");
  const [code, setCode] = useState("");
  const [isBusy, setBusy] = useState(false);
  const [refusal, setRefusal] = useState<Refusal>();
  const input = useRef<HTMLInputElement>(null);
  const hasCode = step !== "address";
  useLayoutEffect(() => void (address && input.current?.focus()), [step]);

  const run = (action: () => Promise<void>): void => {
    if (isBusy) return;
    setBusy(true);
    setRefusal(undefined);
    action()
      .catch((error: unknown) => setRefusal(refusalOf(error)))
      .finally(() => setBusy(false));
  };
  const request = async (): Promise<void> => {
    const response = await send("console-api/mail", { method: "POST", body: { address, language } });
    const { seconds } = (await response.json()) as { seconds: number };
    tab.set(ADDRESS, address);
    tab.set(UNTIL, String(Date.now() + seconds * 1000));
    setCode("");
    setStep(hasCode ? "resent" : "sent");
  };
  const enter = async (): Promise<void> => {
    await signInBy("console-api/mail/code", { address, code });
    tab.set(ADDRESS, "");
  };
  const changeAddress = (): void => {
    tab.set(ADDRESS, "");
    setRefusal(undefined);
    setStep("address");
  };

  return (
    <form
      class="mail-form"
      aria-busy={isBusy}
      onSubmit={(event) => {
        event.preventDefault();
        run(hasCode ? enter : request);
      }}
    >
      <p role="status">{hasCode && t[step](plain(address.trim()))}</p>
      {hasCode ? (
        <label key="code" class="field">
          {t.code}
          <input
            ref={input}
            name="code"
            required
            autocomplete="one-time-code"
            autocapitalize="characters"
            spellcheck={false}
            maxLength={40}
            value={code}
            aria-invalid={refusal?.code === "sign-in.code"}
            onInput={(event) => setCode(event.currentTarget.value)}
          />
        </label>
      ) : (
        // Browsers refuse international addresses in an input of the type "email".
        <label key="address" class="field">
          {t.address}
          <input
            ref={input}
            name="email"
            required
            inputMode="email"
            autocomplete="email"
            autocapitalize="none"
            spellcheck={false}
            maxLength={320}
            value={address}
            aria-invalid={refusal?.code === "sign-in.address"}
            onInput={(event) => setAddress(event.currentTarget.value)}
          />
        </label>
      )}
      {refusal && <MailRefusal refusal={refusal} />}
      <p class="buttons">
        <button type="submit" class="main">
          {hasCode ? t.enter : t.request}
        </button>
        {hasCode && (
          <button type="button" onClick={() => run(request)}>
            {t.resend}
          </button>
        )}
        {hasCode && (
          <button type="button" class="quiet" onClick={changeAddress}>
            {t.change}
          </button>
        )}
      </p>
      {hasCode && <p class="soft small">{t.help}</p>}
    </form>
  );
}
