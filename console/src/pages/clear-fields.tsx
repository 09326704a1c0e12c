import type { VNode } from "preact";

import type { Plan } from "../agreement/plan";
import { hasUncountedAdministrators } from "../agreement/workloads";
import { HANDOVER_MARK } from "../log/api";
import { MarkSign } from "../parts/marks";
import { plain } from "../parts/plain";
import { useWords } from "../state";
import { isOfWorkload, type Lane, type Recipient } from "./lanes";

const WHOLE_PERSON = ["exports", "link"].map((channel) => HANDOVER_MARK + channel);

/** The fields that a lane's entries released unmasked. */
export function ClearFields({ lane: { flow, passage } }: { lane: Lane }): VNode {
  const { t } = useWords();
  return <>{WHOLE_PERSON.includes(flow) ? t.clear.everything : passage.clear.map(plain).join(", ")}</>;
}

/** Names the fields that went abroad unmasked. `recipients` must cover the whole period. */
export function ClearAbroad({ recipients, link, plan }: { recipients: Recipient[]; link: (lane: Lane) => string; plan: Plan }): VNode {
  const { t, party, channel, countries } = useWords();
  const abroad = recipients.filter((one) => one.abroad).flatMap(({ lanes }) => lanes);
  const clear = abroad.filter(({ passage }) => passage.clear.length > 0);
  return (
    <section class="panel clear-abroad" aria-labelledby="clear-abroad">
      <h2 id="clear-abroad">{t.clear.title}</h2>
      {clear.length === 0 ? (
        <p>{t.clear.none}</p>
      ) : (
        <ul class="rules">
          {clear.map((lane) => (
            <li key={lane.key}>
              <div>
                <MarkSign mark="clear" />{" "}
                <b>
                  <ClearFields lane={lane} />
                </b>
                <small>
                  {t.clear.to(party(lane.party), countries(lane.place?.countries ?? []), channel(lane.flow))} ·{" "}
                  <a href={link(lane)}>{t.clear.entries}</a>
                </small>
              </div>
            </li>
          ))}
        </ul>
      )}
      {abroad.some(isOfWorkload) && <p class="soft small">{t.clear.workloads}</p>}
      {plan.workloads.some(hasUncountedAdministrators) && <p class="small">{t.admins.report.uncounted("")}</p>}
    </section>
  );
}
