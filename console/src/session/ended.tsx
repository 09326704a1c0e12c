import type { VNode } from "preact";

import { Dialog } from "../parts/dialog";
import { useWords } from "../state";
import { MailForm } from "./mail-form";
import { type Session, signOut } from "./session";
import { SignInForm } from "./sign-in-form";

/** Over the page, which stays as it is until somebody signs in again. */
export default function Ended({ session, close }: { session: Extract<Session, { who: unknown }>; close: () => void }): VNode {
  const { t: { signIn: t } } = useWords();
  const { who, signIn } = session;
  return (
    <Dialog title={t.ended.title} close={close}>
      <p>{t.ended.text}</p>
      {who.party ? <SignInForm only={who.party} /> : (
        <>
          {signIn?.oidc && <p><a class="button main" href="./console-api/oidc" target="_blank" rel="noopener">{t.person.oidc(signIn.oidc.name)}<span class="hidden"> ({t.newTab})</span></a></p>}
          {signIn?.mail ? <MailForm /> : <p>{t.ended.person}</p>}
        </>
      )}
      <button type="button" class="quiet" onClick={signOut}>{t.ended.leave}</button>
    </Dialog>
  );
}
