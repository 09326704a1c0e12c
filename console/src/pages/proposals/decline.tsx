import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { utf8 } from "../../log/bytes";
import { closeDialog, Dialog } from "../../parts/dialog";
import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { Told } from "../../parts/told";
import type { Refusal } from "../../session/api";
import { call, refusalOf } from "../../session/session";
import { useWords } from "../../state";
import { toReason } from "../orders/order";
import type { Proposal } from "./proposal";

/** As in src/trustee/governance/proposals.cc. */
const REASON_BYTES_MAX = 500;

/** Who has declined a proposal, and why. */
export function Declines({ proposal }: { proposal: Proposal }): VNode | null {
  const { t: common, moment } = useWords();
  const t = common.parties.decline;
  if (proposal.declined.length === 0) return null;
  return (
    <div class="declines">
      {proposal.declined.map(({ party, at, reason }) => (
        <figure key={party}>
          <figcaption>
            <b class="refused">✗ {t.by(plain(party))}</b> <span class="soft small">{moment(at)}</span>
          </figcaption>
          <blockquote dir="auto">{plain(reason)}</blockquote>
        </figure>
      ))}
      {proposal.blocked && <p>{t.blocked}</p>}
    </div>
  );
}

function DeclineDialog({ id, earlier, close, done }: { id: string; earlier: string; close: () => void; done: () => void }): VNode {
  const t = useWords().t.parties.decline;
  const [typed, setTyped] = useState(earlier);
  const [isBusy, setBusy] = useState(false);
  const [refusal, setRefusal] = useState<Refusal>();
  const reason = toReason(typed);
  const isLong = utf8.encode(reason).length > REASON_BYTES_MAX;
  const submit = async (): Promise<void> => {
    setBusy(true);
    setRefusal(undefined);
    await call(`v1/proposals/${id}/declines`, { method: "POST", body: { reason } }).then(done, (error: unknown) => setRefusal(refusalOf(error)));
    setBusy(false);
  };
  return (
    <Dialog title={t.title} close={close} isBusy={isBusy}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          void submit();
        }}
      >
        <p>{t.text}</p>
        <label class="field whole">
          {t.reason}
          <textarea class="prose" rows={4} required aria-invalid={isLong} value={typed} onInput={(event) => setTyped(event.currentTarget.value)} />
          <small>{t.readers}</small>
        </label>
        {isLong && (
          <p class="refused" role="alert">
            {t.long}
          </p>
        )}
        {refusal && <RefusalPanel refusal={refusal} />}
        <p class="buttons">
          <button type="submit" class="danger" disabled={isBusy || isLong || !reason}>
            {t.submit}
          </button>
          <button type="button" disabled={isBusy} onClick={closeDialog}>
            {t.cancel}
          </button>
        </p>
      </form>
    </Dialog>
  );
}

/** Lets `party` decline a proposal or change its reason, if the server allows that. */
export function Decline({ proposal, party, done }: { proposal: Proposal; party: string; done: () => void }): VNode | null {
  const t = useWords().t.parties.decline;
  const [step, setStep] = useState<"closed" | "open" | "sent">("closed");
  const earlier = proposal.declined.find((one) => one.party === party)?.reason ?? "";
  if (!proposal["may-decline"].includes(party)) return null;
  const sent = (): void => {
    setStep("sent");
    done();
  };
  return (
    <div class="after">
      {step === "sent" && <Told>✓ {t.done}</Told>}
      <button type="button" onClick={() => setStep("open")}>
        {earlier ? t.change : t.title} …
      </button>
      {step === "open" && <DeclineDialog id={proposal.id} earlier={earlier} close={() => setStep("closed")} done={sent} />}
    </div>
  );
}
