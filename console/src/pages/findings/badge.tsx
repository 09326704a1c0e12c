import type { VNode } from "preact";

import { type Page, useWords } from "../../state";
import { useAwaiting } from "./store";

/** In the navigation: how many items on `page` await this party's signature. */
export function Badge({ page }: { page: Page }): VNode | null {
  const { t, number } = useWords();
  const count = useAwaiting().filter((one) => one === page).length;
  if (!count) return null;
  const text = t.parties.awaiting.count(number(count));
  return (
    <span class="badge" title={text}>
      <span aria-hidden="true">{number(count)}</span>
      <span class="hidden">, {text}</span>
    </span>
  );
}
