import type { VNode } from "preact";
import { useEffect } from "preact/hooks";

import type { Outcome } from "../../log/outcomes";
import { Identity } from "../../parts/identity";
import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { save } from "../../parts/save";
import { callJson, useCall } from "../../session/session";
import { linkTo, useLog, useWords } from "../../state";
import { useLegalName } from "./use-names";

interface Recipient {
  party: string;
  app: boolean;
  finished: boolean;
  due?: string;
  overdue?: boolean;
  by_hand?: boolean;
  outcome?: Outcome;
}
/** The response of `GET /v1/erasures/{token}`. */
interface Progress {
  erased: string;
  legal_hold: boolean;
  recipients: Recipient[];
  unnotified?: string[];
  id_refused_until?: string;
  snapshots?: { workload: string; until?: string }[];
}

function RecipientRow({ party, app, finished, due, overdue, by_hand, outcome }: Recipient): VNode {
  const { t: all, day } = useWords();
  const t = all.erasures.receipt;
  const name = useLegalName()(party);
  const waiting = by_hand ? t.byHand : t.waiting;
  const state = finished ? t.confirmed : waiting;
  return (
    <li>
      <b>{app ? t.app(name) : name}</b>
      <br />
      {outcome ? t.outcomes[outcome] : state}. {due && (overdue ? t.overdue : t.due)(day(`${due}T12:00`))}
    </li>
  );
}

/** Those who may have a copy, those who handle people's requests, and the trustee. */
function WhomToAsk({ recipients, unnotified = [] }: Progress): VNode[] {
  const { t } = useWords();
  const log = useLog();
  const plans = log.phase === "open" ? log.adoptions.map(({ plan }) => plan) : [];
  const responsible = plans[0]?.parties.filter(({ role }) => role === "operator" || role === "trustee").map(({ name }) => name) ?? [];
  const names = new Set([...[...recipients, ...(plans[0]?.servedBy ?? [])].map(({ party }) => party), ...unnotified, ...responsible]);
  return [...names]
    .flatMap((name) => plans.flatMap(({ parties }) => parties).find((one) => one.name === name) ?? [])
    .map(({ name, role, legalName, contact }) => (
      <li key={name}>
        <span class="soft">{t.roles[role]}</span>
        <Identity legalName={legalName || name} contact={contact} />
      </li>
    ));
}

/** Who has finished an erasure. `isAlone`: the page was opened by the receipt's link. */
export function ErasureProgress({ token, isAlone = false }: { token: string; isAlone?: boolean }): VNode {
  const { t: all, day } = useWords();
  const t = all.erasures.receipt;
  const { value, refusal, again } = useCall(() => callJson<Progress>(`v1/erasures/${encodeURIComponent(token)}`), [token]);
  const legalName = useLegalName();
  const link = new URL(`./${linkTo("my-data", { receipt: token })}`, location.href).href;
  const successor = isAlone && refusal?.code === "handover.moved" && refusal.where?.startsWith("https://") ? refusal.where : "";
  useEffect(() => {
    // A successor that has taken this address over answers here itself.
    if (successor && !location.href.startsWith(successor)) location.replace(successor + linkTo("my-data", { receipt: token }));
  }, [successor, token]);
  const final = refusal && (t.refusals as Record<string, string>)[refusal.code];
  if (final) return <p role="alert">{final}</p>;
  return (
    <>
      {value && (
        <p>
          {t.erased(day(`${value.erased}T12:00`))} {isAlone && value.legal_hold && t.kept}
        </p>
      )}
      {value?.id_refused_until && <p>{t.remembered(day(`${value.id_refused_until}T12:00`))}</p>}
      {value?.snapshots?.map(({ workload, until }) => (
        <p key={workload}>{until ? t.snapshotsEnd(plain(workload), day(`${until}T12:00`)) : t.snapshotsOpen(plain(workload))}</p>
      ))}
      <h2>{t.others}</h2>
      {refusal && <RefusalPanel refusal={refusal} />}
      {!value && !refusal && <p role="status">{t.looking}</p>}
      {value && (
        <>
          {value.recipients.length === 0 && <p>{t.none}</p>}
          <ul class="rules" aria-live="polite">
            {value.recipients.map((one) => (
              <RecipientRow key={one.party} {...one} />
            ))}
            {value.unnotified?.map((party) => (
              <li key={party}>
                <b>{legalName(party)}</b>
                <br />
                {t.unnotified}
              </li>
            ))}
          </ul>
          <p class="soft">
            {value.recipients.length > 0 && t.claim} {value.recipients.some(({ outcome }) => outcome) && all.erasures.unsearched} {t.unlisted}
          </p>
          <h2>{t.ask}</h2>
          <ul class="rules">
            <WhomToAsk {...value} />
          </ul>
        </>
      )}
      <p>{t.keep}</p>
      <p>
        <a href={link}>
          <code>{link}</code>
        </a>
      </p>
      <p class="buttons">
        <button type="button" class="main" onClick={() => save("deletion-receipt.txt", "text/plain", `${link}\n`)}>
          {t.save}
        </button>
        <button type="button" onClick={again}>
          {t.again}
        </button>
      </p>
    </>
  );
}

export function ErasureReceipt({ token }: { token: string }): VNode {
  const { t } = useWords();
  return (
    <section class="panel empty">
      <h1>{t.erasures.receipt.title}</h1>
      <ErasureProgress key={token} token={token} isAlone />
    </section>
  );
}
