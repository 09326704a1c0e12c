import type { VNode } from "preact";

import { linkTo, useLog, useWords } from "../state";
import { KeyForm } from "./key-form";
import { signIn } from "./sign";

/** Signs a party in with its key. `only`: the party that was signed in before. */
export function SignInForm({ only }: { only?: string }): VNode {
  const { signIn: t, staff } = useWords().t, log = useLog();
  const hasStaff = !only && log.phase === "open" && log.adoptions[0]?.plan.parties.some(({ delegable }) => delegable.length > 0);
  return (
    <>
      {hasStaff && <p>{staff.signIn} <a href={linkTo("staff")}>{staff.create.title}</a></p>}
      <KeyForm label={t.party.go} act={signIn} instead="holdfast console" {...(only && { only })} />
    </>
  );
}
