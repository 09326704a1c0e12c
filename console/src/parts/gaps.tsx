import type { VNode } from "preact";

import type { DeclaredGap } from "../log/api";
import { linkTo, useWords } from "../state";

export function Gaps({ gaps }: { gaps: DeclaredGap[] }): VNode {
  const { t, moment, number } = useWords();
  return (
    <>
      {gaps.map(({ from, to, at }) => (
        <p key={from} class="panel off gap">
          <b>⚠ {t.custody.gap.title(number(to - from))}.</b> {t.custody.gap.declared(moment(at))} {t.custody.gap.effect}{" "}
          <a href={linkTo("evidence", { entry: from })}>{t.evidence.number(number(from))}</a>
        </p>
      ))}
    </>
  );
}
