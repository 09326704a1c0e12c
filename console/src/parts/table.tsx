import type { ComponentChildren, VNode } from "preact";

/** A column's heading. `[text, true]` is that of a column of numbers. */
export type Head = string | [string, boolean?];

export const numbers = (...heads: string[]): Head[] => heads.map((head) => [head, true]);

interface Properties {
  name: string;
  hasCaption?: boolean;
  class?: string;
  heads: Head[];
  /** The rows. */
  children: ComponentChildren;
}

/** A table that scrolls sideways, also by keyboard, where it does not fit. */
export function Table({ name, hasCaption, class: style, heads, children }: Properties): VNode {
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label={name}>
      <table class={style}>
        {hasCaption && <caption>{name}</caption>}
        <thead>
          <tr>
            {heads.map((head, i) => (
              <th key={i} scope="col" class={Array.isArray(head) && head[1] ? "n" : undefined}>
                {Array.isArray(head) ? head[0] : head}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}
