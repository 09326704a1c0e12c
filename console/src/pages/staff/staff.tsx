import type { VNode } from "preact";
import { useState } from "preact/hooks";

import type { Plan } from "../../agreement/plan";
import { type Delegation, shortKey } from "../../log/staff";
import { Confirm } from "../../parts/confirm";
import { capital, plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import { WithLog } from "../../parts/states";
import { Told } from "../../parts/told";
import { useCall, useSession, type Who } from "../../session/session";
import { refresh, useWords } from "../../state";
import { CreateKey } from "./create-key";
import { Delegable } from "./delegable";
import { Delegate } from "./delegate";
import { fetchDelegations } from "./delegations";
import { SignOrder } from "./sign-order";

type Task = { does: "delegate" } | { does: "revoke"; of: Delegation };
const labelOf = ({ name, key }: Delegation): string => plain(name ?? shortKey(key));

function Delegations({ plan, who }: { plan: Plan; who: Who | undefined }): VNode {
  const {
    t: { staff: t, orders },
    list,
    moment,
  } = useWords();
  const { value, refusal, again } = useCall(() => fetchDelegations(who), [who?.party, who?.staff?.key, plan.version]);
  const [task, setTask] = useState<Task>();
  const [last, setLast] = useState<Task["does"]>();
  const own = who?.staff ? undefined : plan.parties.find(({ name, delegable }) => name === who?.party && delegable.length > 0);
  const begin = (next?: Task): void => {
    setLast(undefined);
    setTask(next);
  };
  const done = (): void => {
    setLast(task?.does);
    setTask(undefined);
    again();
    void refresh();
  };
  return (
    <section class="panel tickets" aria-labelledby="delegations">
      <h2 id="delegations">{t.inForce}</h2>
      {last && <Told>✓ {t[last].done}</Told>}
      {refusal && <RefusalPanel refusal={refusal} again={again} />}
      {value?.length === 0 ? (
        <p class="soft">{t.none}</p>
      ) : (
        <ul class="rules">
          {value?.map((one) => (
            <li key={one.key}>
              <div>
                <b>
                  <bdi>{labelOf(one)}</bdi>
                </b>
                <small>
                  {capital(list(one.powers.map((power) => t.powers[power])))} · {orders.until(moment(one.until))}
                </small>
                {one.name && <small>{plain(shortKey(one.key))}</small>}
              </div>
              {one.party === own?.name && (
                <button type="button" onClick={() => begin({ does: "revoke", of: one })}>
                  {t.revoke.title} …<span class="hidden"> {labelOf(one)}</span>
                </button>
              )}
            </li>
          ))}
        </ul>
      )}
      {own && (
        <p>
          <button type="button" class="main" onClick={() => begin({ does: "delegate" })}>
            {t.delegate.title} …
          </button>
        </p>
      )}
      {own && task && (
        <Confirm title={t[task.does].title} close={() => begin()}>
          {task.does === "delegate" ? (
            <Delegate agreement={plan.name} party={own} done={done} />
          ) : (
            <>
              <p>{t.revoke.text(labelOf(task.of))}</p>
              <SignOrder agreement={plan.name} party={own.name} does="revoke" terms={`${task.of.key} of ${own.name}`} done={done} />
            </>
          )}
        </Confirm>
      )}
    </section>
  );
}

/** The page is public, because staff create their key here before they can sign in. */
export default function Staff(): VNode {
  const { staff: t, pages } = useWords().t;
  const session = useSession();
  return (
    <WithLog title={pages.staff}>
      {({ adoptions }) => {
        const { plan } = adoptions[0]!;
        const parties = plan.parties.filter(({ delegable }) => delegable.length > 0).map(({ name }) => name);
        return (
          <>
            <h1>{pages.staff}</h1>
            <p class="lead">{parties.length > 0 ? t.lead : t.notAllowed}</p>
            {parties.length > 0 && (
              <>
                <Delegations plan={plan} who={"who" in session ? session.who : undefined} />
                <section class="panel" aria-labelledby="new-key">
                  <h2 id="new-key">{t.create.title}</h2>
                  <CreateKey parties={parties} />
                </section>
                <Delegable plan={plan} />
              </>
            )}
          </>
        );
      }}
    </WithLog>
  );
}
