import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { utf8 } from "../../log/bytes";
import { Confirm } from "../../parts/confirm";
import { plain } from "../../parts/plain";
import { Told } from "../../parts/told";
import { call } from "../../session/session";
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
  const reason = toReason(typed);
  const isLong = utf8.encode(reason).length > REASON_BYTES_MAX;
  const act = (): Promise<void> => call(`v1/proposals/${id}/declines`, { method: "POST", body: { reason } }).then(done);
  return (
    <Confirm title={t.title} action={t.submit} act={act} isReady={!isLong && reason !== ""} close={close}>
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
    </Confirm>
  );
}

/** Lets `party` decline a proposal or change its reason, if the server allows that. */
export function Decline({ proposal, party, done }: { proposal: Proposal; party: string; done: () => void }): VNode | null {
  const t = useWords().t.parties.decline;
  const [isOpen, setOpen] = useState(false);
  const [isSent, setSent] = useState(false);
  const earlier = proposal.declined.find((one) => one.party === party)?.reason ?? "";
  if (!proposal["may-decline"].includes(party)) return null;
  const sent = (): void => {
    setSent(true);
    done();
  };
  return (
    <div class="after">
      {isSent && !isOpen && <Told>✓ {t.done}</Told>}
      <button type="button" onClick={() => setOpen(true)}>
        {earlier ? t.change : t.title} …
      </button>
      {isOpen && <DeclineDialog id={proposal.id} earlier={earlier} close={() => setOpen(false)} done={sent} />}
    </div>
  );
}
