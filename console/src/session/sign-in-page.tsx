import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";

import { plain } from "../parts/plain";
import { RefusalPanel } from "../parts/refusal";
import { Busy, NoAgreement } from "../parts/states";
import { goHome } from "../roles";
import { useLog, useWords } from "../state";
import type { Refusal } from "./api";
import { MailForm } from "./mail-form";
import { enter, forgetLink, refusalOf, useLink, useSession } from "./session";
import { SignInForm } from "./sign-in-form";

const CONFIGURATION = "console:\n  listen: 127.0.0.1:8490";

/** Signs in by the link that the page was opened with. */
function Entering({ link }: { link: string }): VNode {
  const t = useWords().t.signIn;
  const [refusal, setRefusal] = useState<Refusal>();
  const [result, setResult] = useState<Awaited<ReturnType<typeof enter>>>();
  const go = (): void => {
    setRefusal(undefined);
    enter(link).then(setResult, (error: unknown) => setRefusal(refusalOf(error)));
  };
  useEffect(go, []);
  if (refusal) return <RefusalPanel refusal={refusal} again={go} isForPerson />;
  if (!result || result === "entered") return <Busy text={t.entering} />;
  return (
    <section class="panel bad" role="alert">
      <h2>{t.link.title}</h2>
      <p>{t.link.text}</p>
      {result === "ended-other" && <p>{t.link.other}</p>}
      <button type="button" onClick={forgetLink}>{t.title}</button>
    </section>
  );
}

function Ways(): VNode {
  const t = useWords().t.signIn;
  const session = useSession(), log = useLog();
  if (session.phase === "asking") return <Busy />;
  const { signIn } = session;
  if (session.phase === "out" && session.isMirror) return <p class="panel empty">{t.mirror}</p>;
  if (!signIn) {
    return (
      <section class="panel empty">
        <h2>{t.unset.title}</h2>
        <p>{t.unset.text}</p>
        <pre tabIndex={0}>{CONFIGURATION}</pre>
        <p class="soft small">{t.unset.more}</p>
        <p>{t.unset.party}</p>
      </section>
    );
  }
  if (!signIn.here) {
    return (
      <section class="panel empty">
        <h2>{t.elsewhere.title}</h2>
        <p>{t.elsewhere.text} <code>{signIn.url}</code></p>
        <p><a class="button main" href={`${signIn.url}#/sign-in`}>{t.elsewhere.go}</a></p>
      </section>
    );
  }
  if (log.phase === "open" && log.adoptions.length === 0) return <NoAgreement title={t.early.title} text={t.early.text} />;
  return (
    <div class="ways">
      <section class="panel" aria-labelledby="as-person">
        <h2 id="as-person">{t.person.title}</h2>
        <p>{t.person.text}</p>
        {signIn.oidc && <p><a class="button main" href="./console-api/oidc">{t.person.oidc(signIn.oidc.name)}</a></p>}
        {signIn.mail ? <MailForm /> : <p class="soft">{signIn.oidc ? t.person.link : t.person.linkOnly}</p>}
      </section>
      <section class="panel" aria-labelledby="as-party">
        <h2 id="as-party">{t.party.title}</h2>
        <p>{t.party.text}</p>
        <SignInForm />
      </section>
    </div>
  );
}

export default function SignInPage(): VNode {
  const t = useWords().t.signIn;
  const link = useLink(), session = useSession();
  const isIn = session.phase === "in" && !link;
  // A deferred effect would run after the menu appears, and undo a navigation that the user makes in between.
  useLayoutEffect(() => void (isIn && goHome()), [isIn]);
  const failed = new URLSearchParams(location.hash.split("?")[1]).get("failed");
  return (
    <>
      <h1>{t.title}</h1>
      <p class="lead">{t.lead}</p>
      {failed && <p class="verdict bad" role="alert"><b>✕ {t.failed}.</b> {failed === "openid.claim" ? t.unverified : t.failedText} <code>{plain(failed)}</code></p>}
      {link ? <Entering key={link} link={link} /> : <Ways />}
    </>
  );
}
