import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { lazily } from "../parts/lazily";
import { plain } from "../parts/plain";
import { linkTo, useRoute, useWords } from "../state";
import { signOut, useSession } from "./session";

const Ended = lazily(() => import("./ended"));

/** Who is signed in, and the way in or out. */
export function Account(): VNode | null {
  const { t } = useWords();
  const session = useSession(), { page } = useRoute();
  if (session.phase === "asking" || (session.phase === "out" && session.isMirror)) return null;
  if (session.phase === "out") return <a class="button account" href={linkTo("sign-in")} aria-current={page === "sign-in" ? "page" : undefined}>{t.account.signIn}</a>;
  const { party, subject, until, staff } = session.who;
  return (
    <p class="account">
      <span class="hidden">{t.account.as} </span><b>{staff && <><bdi>{plain(staff.name)}</bdi> · </>}{party ? plain(party) : <bdi>{plain(subject)}</bdi>}</b>
      {(until || session.isEnded) && <button type="button" class="quiet" onClick={signOut}>{t.account.signOut}</button>}
    </p>
  );
}

/** Says that the session is over, and how to go on. */
export function EndedSession(): VNode | null {
  const { t, moment } = useWords();
  const session = useSession();
  const [isOpen, setOpen] = useState(true);
  useEffect(() => setOpen(true), [session]);
  useEffect(() => void (session.phase === "in" && Ended.prepare()), [session.phase]); // A server that stops ends the session, and cannot serve it then.
  if (session.phase === "out" && session.lingers) return <p class="panel off" role="status">{t.account.lingers(moment(session.lingers))}</p>;
  if (session.phase !== "in" || !session.isEnded) return null;
  if (isOpen) return <Ended session={session} close={() => setOpen(false)} />;
  return (
    <p class="panel off" role="status">{t.refusals["session.none"]![0]}. <button type="button" onClick={() => setOpen(true)}>{t.account.again}</button></p>
  );
}
