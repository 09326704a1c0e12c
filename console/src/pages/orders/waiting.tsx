import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { powerFor } from "../../log/staff";
import { ConfirmButton } from "../../parts/confirm";
import { plain } from "../../parts/plain";
import { call, may as hasPower, useSession } from "../../session/session";
import { linkTo, type Open, refresh, replaceRoute, useRoute, useWords } from "../../state";
import Give, { Effect } from "./give";
import { HandOn } from "./hand-on";
import { type Handed, LASTS_MS, progressOf, readHanded, useIsLogged } from "./handed";
import { keepWaiting, useWaiting } from "./kept";
import { type About, lacking, maySign, nameOf, type Task, type Wish } from "./order";
import type { Stands } from "./standing";

const taskOf = ({ does }: Wish, about: About | undefined): Task =>
  (!about ? does === "open" ? { does, flows: [] } : { does: "stop" } : "flow" in about ? { does: does === "close" ? "close" : "review", about } : { does: "resume", about });

/** An order that others signed, or that this party signed first: what it brings about, whose signatures it has, and whose it needs. */
export default function Waiting({ log, stands }: { log: Open; stands: Stands }): VNode | null {
  const words = useWords(), { t: { orders, account, none }, moment, list } = words, t = orders.waiting;
  const session = useSession(), route = useRoute(), note = useWaiting(), { plan } = log.adoptions[0]!;
  const who = "who" in session ? session.who : undefined;
  const [read, setRead] = useState<{ of: string; handed?: Handed | undefined }>();
  const [isOpen, setOpen] = useState(false);
  useEffect(() => void readHanded(note, plan).then((handed) => setRead({ of: note, handed })), [note, plan]);
  const forget = (): void => {
    keepWaiting("");
    if (route.get("order")) replaceRoute(route.page, {});
  };
  const handed = read?.of === note ? read.handed : undefined, isLogged = useIsLogged(handed, log.opened.size);
  if (read?.of !== note) return null;
  if (!handed) return <section class="panel" role="alert"><p>{t.unread}</p><button type="button" onClick={forget}>{t.forget}</button></section>;
  const { wish } = handed.order, { about, isStanding, isMoot } = progressOf(handed, stands);
  const isGiven = isStanding || isLogged, isDone = isGiven || isMoot;
  const until = handed.order.signed + LASTS_MS, left = lacking(plan, wish, handed.signed, about);
  const isWhole = left?.count === 0;
  // Whoever has it may carry it to the server: the signatures count.
  const give = (): Promise<void> => call("v1/orders", { method: "POST", body: note }).then(stands.again).then(refresh);
  const isLate = until < Date.now(), may = who && hasPower(who, powerFor(`${wish.does} ${wish.what}`)) && maySign(plan, who.party, wish, about, handed.signed);
  const wants = <p><b>{orders.wants(wish, about && plain(nameOf(about)))}</b></p>, isPending = isGiven === false && !isMoot && !isLate;
  return (
    <section class="panel waiting" aria-label={t.title}>
      <h2>{isGiven ? `✓ ${t.done}` : isGiven === undefined ? t.looking : isMoot ? t.moot : isLate ? t.late : t.title}</h2>
      {wants}
      {handed.order.reason && <p><span class="soft">{orders.reason}</span> {plain(handed.order.reason)}</p>}
      <dl class="facts">
        <div><dt>{isGiven ? t.signedCopy : t.signed}</dt><dd>{handed.signed.length ? `✓ ${list(handed.signed.map(plain))}` : none}</dd></div>
        {!isDone && !isWhole && <div><dt>{t.left}</dt><dd>{words.lacking(left)}</dd></div>}
        {!isDone && <div><dt>{t.until}</dt><dd>{moment(until)}</dd></div>}
      </dl>
      {!isDone && !isLate && (
        <>
          {isWhole ? <div class="buttons"><ConfirmButton label={t.give} title={t.give} action={t.give} look="main" act={give}>{wants}<Effect plan={plan} wish={wish} about={about} /></ConfirmButton></div>
            : may ? <p><button type="button" class="main" onClick={() => setOpen(true)}>{t.sign} …</button></p>
            : who ? <p class="soft">{handed.signed.includes(who.party) ? t.yours : t.notYou}</p>
              : <p><a class="button main" href={linkTo("sign-in")}>{account.signIn}</a></p>}
          {!isWhole && <HandOn note={note} />}
        </>
      )}
      {isPending ? <ConfirmButton label={t.forget} title={t.forget} action={t.forget} look="quiet" act={() => Promise.resolve(forget())}>{wants}<p>{t.forgetText}</p></ConfirmButton>
        : <p><button type="button" class="quiet" onClick={forget}>{t.forget}</button></p>}
      {isOpen && who && <Give key={who.party} plan={plan} who={who} begun={handed} task={taskOf(wish, about)} standing={stands.standing} close={() => setOpen(false)} done={stands.again} />}
    </section>
  );
}
