import { type ComponentChildren, Fragment, type VNode } from "preact";

import { pagesOf } from "../roles";
import { may, useSession, type Who } from "../session/session";
import { linkTo, useWords } from "../state";
import { Busy } from "./states";

/** Shows its children to whom they are for, and to others the way in. */
export function WithWho({ isFor, children }: { isFor: (who: Who) => boolean; children: (who: Who) => ComponentChildren }): VNode {
  const { t } = useWords();
  const session = useSession();
  if (session.phase === "asking") return <Busy text="…" />;
  if (session.phase !== "out" && isFor(session.who) && may(session.who, "read")) {
    const { who } = session;
    return <Fragment key={who.party || who.subject}>{children(who)}</Fragment>; // nothing of one is left for the next
  }
  const [title, text] = session.phase === "out" ? t.account.needed : t.account.other;
  return (
    <section class="panel empty">
      <h1>{title}</h1>
      <p>{text}</p>
      <p>{session.phase === "out" ? <a class="button main" href={linkTo("sign-in")}>{t.account.signIn}</a> : <a class="button" href={linkTo(pagesOf(session)[0]!)}>{t.pages[pagesOf(session)[0]!]}</a>}</p>
    </section>
  );
}
