import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";

import type { Plan } from "../../agreement/plan";
import { Confirm } from "../../parts/confirm";
import { closeDialog, Dialog } from "../../parts/dialog";
import { plain } from "../../parts/plain";
import { ReasonField } from "../../parts/reason-field";
import { callJson, type Who } from "../../session/session";
import { refresh, useWords } from "../../state";
import { Choose, NOTHING, wishOf } from "./choose";
import { Given } from "./given";
import { HandOn } from "./hand-on";
import { type Handed, readHanded } from "./handed";
import { keepWaiting } from "./kept";
import { firstOpening, Open, type Opening, toOpen } from "./open";
import { type About, lacking, nameOf, orderText, type Standing, type Task, toReason, type Wish } from "./order";
import { SignText } from "./sign-text";
import { stillStopped } from "./standing";

interface Properties {
  plan: Plan;
  who: Who;
  task: Task;
  /** What is stopped now. */
  standing: Standing[];
  /** An order that others signed. */
  begun?: Handed;
  close: () => void;
  done: () => void;
}

function wishFor(task: Task, chosen: () => Wish | undefined, opening: Opening): Wish | undefined {
  switch (task.does) {
    case "stop": return chosen();
    case "open": return toOpen(opening);
    case "resume": return { does: "resume", what: "order", name: task.about.order };
    default: return { does: task.does, what: "emergency", name: task.about.order };
  }
}

/** Why it is done: an emergency, and its review, have to say. */
function Why({ does, reason, change }: { does: Task["does"]; reason: string; change: (reason: string) => void }): VNode {
  const { t: { orders: t } } = useWords();
  const label = does === "open" ? t.emergencies.purpose : does === "review" ? t.emergencies.found : t.why;
  return <ReasonField label={label} isNeeded={does === "open" || does === "review"} value={reason} change={change} />;
}

/** What an order brings about. */
export function Effect({ plan, wish, about }: { plan: Plan; wish: Wish; about: About | undefined }): VNode {
  const { orders: t, workloads } = useWords().t;
  return <p>{t.effect[wish.does === "suspend" ? wish.what : wish.does]!(plain(about ? nameOf(about) : wish.name))} {wish.what === "party" && plan.workloads.length > 0 && workloads.suspension}</p>;
}

/** A file that somebody else began: the page shows it as one that waits. */
function Load({ plan, close }: Pick<Properties, "plan" | "close">): VNode {
  const { t: { orders: t } } = useWords();
  const [isOther, setOther] = useState(false);
  const load = async (file: File | undefined): Promise<void> => {
    const handed = file && (await readHanded(await file.text(), plan));
    setOther(!handed);
    if (!handed) return;
    keepWaiting(handed.note);
    close();
  };
  return (
    <>
      <p class="soft small">{t.others} <label class="button">{t.load}<input type="file" class="hidden" onChange={(event) => { void load(event.currentTarget.files?.[0]); event.currentTarget.value = ""; }} /></label></p>
      {isOther && <p class="verdict bad" role="alert">{t.otherFile}</p>}
    </>
  );
}

/** Has a party stop or open something, or take that back, by its signature. The page shows the text that is signed, and no other is. */
export default function Give({ plan, who, task, standing, begun, close, done }: Properties): VNode {
  const words = useWords(), { t: { orders: t } } = words;
  const [choice, setChoice] = useState(task.does === "stop" && task.party ? { ...NOTHING, chosen: `party ${task.party}` } : NOTHING);
  const [opening, setOpening] = useState(() => firstOpening(plan, task.does === "open" ? task.flows : []));
  const [reason, setReason] = useState("");
  const [given, setGiven] = useState<{ at: string; receipt: number; still: Standing[] }>();
  const [signed, setSigned] = useState<Handed>();
  const about = "about" in task ? task.about : undefined;
  // The time of the signature is that of the last change: the text stays as it is while it is read.
  const written = useMemo(() => {
    const now = Date.now(), why = toReason(reason), wish = wishFor(task, () => wishOf(choice, now), opening);
    const isSaid = why !== "" || (task.does !== "open" && task.does !== "review");
    return wish && isSaid ? { wish, text: orderText(plan.name, { wish, signed: now, reason: why }) } : undefined;
  }, [about?.order, choice, opening, reason]);
  const wish = begun?.order.wish ?? written?.wish, text = begun?.text ?? written?.text ?? "", does = wish?.does ?? "suspend";
  const left = wish && lacking(plan, wish, [...(begun?.signed ?? []), who.party], about), isLast = left?.count === 0;

  const send = async (note: string): Promise<void> => {
    if (!isLast) return setSigned(await readHanded(note, plan));
    const { at, receipt } = await callJson<{ at: string; receipt: number }>("v1/orders", { method: "POST", body: note });
    setGiven({ at, receipt, still: task.does === "resume" ? stillStopped(standing, plan, task.about) : [] });
    done();
    void refresh(); // its entry is shown next
  };
  if (given) return <Given does={does} {...given} close={() => { if (begun) keepWaiting(""); close(); }} />;
  if (signed) {
    return (
      <Dialog title={`✓ ${t.signedSo}`} close={() => { keepWaiting(signed.note); close(); }} isWide>
        <p role="status"><b>{t.missing(words.lacking(left))}</b></p>
        <HandOn note={signed.note} />
        <button type="button" onClick={closeDialog}>{t.close}</button>
      </Dialog>
    );
  }
  return (
    <Confirm title={begun ? t.waiting.sign : t.tasks[task.does]} close={close}>
      {begun ? <p><b>{t.wants(begun.order.wish, about && plain(nameOf(about)))}</b></p> : about && <p>{"flow" in about ? t.emergencies[about.state](plain(about.flow)) : (t.what[about.what] ?? t.other)(plain(about.name))}</p>}
      {!begun && (
        <>
          {task.does === "stop" && <Choose plan={plan} who={who} choice={choice} change={setChoice} />}
          {task.does === "open" && <Open plan={plan} flows={task.flows} opening={opening} change={setOpening} />}
          <Why does={task.does} reason={reason} change={setReason} />
        </>
      )}
      {wish && (
        <>
          <Effect plan={plan} wish={wish} about={about} />
          {!isLast && <p class="verdict open">{t.notAlone(words.lacking(left))}</p>}
          <SignText text={text} lines={begun?.lines} party={who.party} label={isLast ? t.sign[does] : t.signFirst} instead={`holdfast ${["open", "close", "review"].includes(does) ? `emergency ${does}` : does}`} send={send} />
        </>
      )}
      {!begun && task.does === "stop" && <Load plan={plan} close={close} />}
    </Confirm>
  );
}
