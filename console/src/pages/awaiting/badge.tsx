import type { VNode } from "preact";

import { type Page, useWords } from "../../state";
import { awaiting } from "./store";

/** In the navigation: how many items on `page` await this party's signature. */
export function Badge({ page }: { page: Page }): VNode | null {
  const { t, number } = useWords();
  const count = awaiting.use().counts[page];
  if (!count) return null;
  const text = t.parties.awaiting.count(number(count));
  return (
    <span class="badge" title={text}>
      <span aria-hidden="true">{number(count)}</span>
      <span class="hidden">, {text}</span>
    </span>
  );
}
