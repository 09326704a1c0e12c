import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import type { Plan } from "../../agreement/plan";
import { powerFor } from "../../log/staff";
import { plain } from "../../parts/plain";
import { RefusalPanel } from "../../parts/refusal";
import type { Refusal } from "../../session/api";
import { call, may as hasPower, refusalOf, useSession } from "../../session/session";
import { linkTo, replaceRoute, useRoute, useWords } from "../../state";
import Give from "./give";
import { HandOn } from "./hand-on";
import { type Handed, LASTS_MS, progressOf, readHanded } from "./handed";
import { keepWaiting, useWaiting } from "./kept";
import { type About, lacking, maySign, nameOf, type Task, type Wish } from "./order";
import type { Stands } from "./standing";

const taskOf = ({ does }: Wish, about: About | undefined): Task =>
  (!about ? does === "open" ? { does, flows: [] } : { does: "stop" } : "flow" in about ? { does: does === "close" ? "close" : "review", about } : { does: "resume", about });

/** An order that others signed, or that this party signed first: what it brings about, whose signatures it has, and whose it needs. */
export default function Waiting({ plan, stands }: { plan: Plan; stands: Stands }): VNode | null {
  const words = useWords(), { t: { orders, account, none }, moment, list } = words, t = orders.waiting;
  const session = useSession(), route = useRoute(), note = useWaiting();
  const who = session.phase === "in" ? session.who : undefined;
  const [read, setRead] = useState<{ of: string; handed?: Handed | undefined }>();
  const [isOpen, setOpen] = useState(false);
  const [refusal, setRefusal] = useState<Refusal>();
  useEffect(() => void readHanded(note, plan).then((handed) => setRead({ of: note, handed })), [note, plan]);
  const forget = (): void => {
    keepWaiting("");
    if (route.get("order")) replaceRoute(route.page, {});
  };
  const handed = read?.of === note ? read.handed : undefined;
  if (read?.of !== note) return null;
  if (!handed) return <section class="panel" role="alert"><p>{t.unread}</p><button type="button" onClick={forget}>{t.forget}</button></section>;
  const { wish } = handed.order, { about, isDone } = progressOf(handed, stands);
  const until = handed.order.signed + LASTS_MS, left = lacking(plan, wish, handed.signed, about);
  const isWhole = left?.count === 0;
  // Whoever has it may carry it to the server: the signatures count.
  const give = (): void => void call("v1/orders", { method: "POST", body: note }).then(stands.again, (error: unknown) => setRefusal(refusalOf(error)));
  const isLate = until < Date.now(), may = who && hasPower(who, powerFor(`${wish.does} ${wish.what}`)) && maySign(plan, who.party, wish, about, handed.signed);
  return (
    <section class="panel waiting" aria-label={t.title}>
      <h2>{isDone ? t.done : isLate ? t.late : t.title}</h2>
      <p><b>{orders.wants(wish, about && plain(nameOf(about)))}</b></p>
      {handed.order.reason && <p><span class="soft">{orders.reason}</span> {plain(handed.order.reason)}</p>}
      <dl class="facts">
        <div><dt>{t.signed}</dt><dd>{handed.signed.length ? `✓ ${list(handed.signed.map(plain))}` : none}</dd></div>
        {!isDone && !isWhole && <div><dt>{t.left}</dt><dd>{words.lacking(left)}</dd></div>}
        {!isDone && <div><dt>{t.until}</dt><dd>{moment(until)}</dd></div>}
      </dl>
      {!isDone && !isLate && (
        <>
          {isWhole ? <p><button type="button" class="main" onClick={give}>{t.give}</button></p> : may ? <p><button type="button" class="main" onClick={() => setOpen(true)}>{t.sign} …</button></p>
            : who ? <p class="soft">{handed.signed.includes(who.party) ? t.yours : t.notYou}</p>
              : <p><a class="button main" href={linkTo("sign-in")}>{account.signIn}</a></p>}
          {refusal && <RefusalPanel refusal={refusal} />}
          {!isWhole && <HandOn note={note} />}
        </>
      )}
      <p><button type="button" class="quiet" onClick={forget}>{t.forget}</button></p>
      {isOpen && who && <Give plan={plan} who={who} begun={handed} task={taskOf(wish, about)} standing={stands.standing} close={() => setOpen(false)} done={stands.again} />}
    </section>
  );
}
