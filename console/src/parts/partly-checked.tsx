import type { VNode } from "preact";

import { PRIVATE_CHECKS } from "../log/private";
import { useWords } from "../state";
import { HowTo } from "./command";

/** Says that `count` entries were read without their private parts, and what cannot be checked without them. */
export function PartlyChecked({ count }: { count: number }): VNode {
  const { t: { partial: t }, number } = useWords();
  return (
    <>
      <p><b>{t.title}</b> · {t.text(count, number(count))}</p>
      <ul class="unchecked">{PRIVATE_CHECKS.map((name) => <li key={name}>{t.checks[name]}</li>)}</ul>
      <p>{t.how} {t.commandOnly} <HowTo page="oversee/verify" line="holdfast verify --as AUDITOR" /></p>
    </>
  );
}
