import type { ComponentChildren, VNode } from "preact";

import { plain } from "../../parts/plain";
import { useWords } from "../../state";
import type { Addressed } from "./held";

/** `items` are about one party. Its short name stays visible, because the rest of the page and the log use it. */
export function PartyCard({
  items,
  isAbroad,
  children,
}: {
  items: [Addressed, ...Addressed[]];
  isAbroad: boolean;
  children: ComponentChildren;
}): VNode {
  const { t, countries } = useWords();
  const [{ to, "legal-name": legalName }] = items;
  return (
    <li class={`card ${isAbroad ? "abroad" : ""}`}>
      <h3>
        <bdi>{plain(legalName ?? to)}</bdi>
      </h3>
      <p class="place">
        {legalName && `${plain(to)} · `}
        {countries([...new Set(items.flatMap((one) => one.countries ?? []))])}
        {isAbroad && `, ${t.agreement.abroad}`}
      </p>
      {children}
    </li>
  );
}
