import type { VNode } from "preact";
import { useState } from "preact/hooks";

import type { Plan } from "../../agreement/plan";
import { Confirm } from "../../parts/confirm";
import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import type { Refusal } from "../../session/api";
import { call, callJson, refusalOf } from "../../session/session";
import { useWords } from "../../state";
import { checkDraft, type Consequence } from "./draft";

export interface Adopted {
  receipt: number;
}

/** What the version does to the data that is held, and the question whether it may. */
function Consequences({ all, plan, adopt, close }: { all: Consequence[]; plan: Plan; adopt: () => Promise<void>; close: () => void }): VNode {
  const { t: { proposals, colon }, number, term } = useWords(), t = proposals.removes;
  const [isUnderstood, setUnderstood] = useState(false);
  const losses = all.filter((one) => one.destroys);
  const others = all.filter((one) => !one.destroys);
  const destroys = losses.length > 0;
  const item = ({ kind, name, count, held }: Consequence, i: number): VNode => {
    const [collectionName = "", field = ""] = name.split(".");
    const collection = plan.collections.find((one) => one.name === collectionName);
    const category = collection?.fields.find((one) => one.name === field)?.category;
    const say = kind !== "removed" ? t.kinds[kind] : collection?.key ? t.values : t.people;
    return <li key={i}>{category && <><b>{term(category)}</b> </>}<code>{plain(name)}</code>{colon}{say(number(count), number(held), count)}</li>;
  };
  return (
    <Confirm title={destroys ? t.title : all.length > 0 ? t.affects : proposals.adopt} action={destroys ? t.now : proposals.adoptSure} look={destroys ? "danger" : "main"} isReady={!destroys || isUnderstood} act={adopt} close={close}>
      <p>{proposals.adoptText} {proposals.adoptEnds}</p>
      {destroys && <><p>{t.text}</p><ul class="warnings">{losses.map(item)}</ul></>}
      {losses.some(({ kind }) => kind === "removed" || kind === "replaced") && <p class="soft">{t.instead}</p>}
      {destroys && others.length > 0 && <p>{t.also}</p>}
      {others.length > 0 && <ul class="warnings">{others.map(item)}</ul>}
      {destroys && <label class="check"><input type="checkbox" checked={isUnderstood} onChange={(event) => setUnderstood(event.currentTarget.checked)} /><span>{t.understood}</span></label>}
    </Confirm>
  );
}

/** Brings a proposal into force that all have signed, after the server has said what that does to the data. `plan`: in force now. */
export function Adopt({ id, plan, done }: { id: string; plan: Plan; done: (adopted: Adopted) => void }): VNode {
  const { t: { proposals: t } } = useWords();
  const [isBusy, setBusy] = useState(false);
  const [asked, setAsked] = useState<{ note: string; all: Consequence[] }>();
  const [refusal, setRefusal] = useState<Refusal>();
  const adopt = async (note: string, confirmed: Consequence[]): Promise<void> => {
    const headers = confirmed.some(({ destroys }) => destroys) ? { "Holdfast-Confirm": "data-loss" } : {};
    done(await callJson<Adopted>("v1/agreement", { method: "POST", body: note, headers }));
  };
  const look = async (): Promise<void> => {
    const note = await (await call(`v1/proposals/${id}`)).text();
    const { converted = [], consequences: all = [] } = await checkDraft(note);
    // What can't be converted keeps it from being adopted, and the answer says so.
    setAsked({ note, all: converted.some(({ unfit }) => unfit > 0) ? [] : all });
  };
  const begin = (): void => {
    setBusy(true);
    setRefusal(undefined);
    look().catch((error: unknown) => setRefusal(refusalOf(error))).finally(() => setBusy(false));
  };
  return (
    <>
      <button type="button" class="main" disabled={isBusy} onClick={begin}>{t.adopt} …</button>
      <p class="soft small" role="status">{isBusy ? t.looking : t.adoptText}</p>
      {asked && <Consequences all={asked.all} plan={plan} adopt={() => adopt(asked.note, asked.all)} close={() => setAsked(undefined)} />}
      {refusal && <RefusalPanel refusal={refusal} />}
    </>
  );
}
