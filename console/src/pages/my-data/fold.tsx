import type { ComponentChildren, VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { useWords } from "../../state";

/** One line that opens its details. `note` is a count or a state. */
export function Fold({ title, note, children }: { title: string; note?: string; children: ComponentChildren }): VNode {
  return (
    <details class="fold-line" aria-label={title}>
      <summary>
        <h3>{title}</h3>
        {note && <span class="soft">{note}</span>}
      </summary>
      <div>{children}</div>
    </details>
  );
}

/** Opens or closes all details of the page. Printing opens them too, because closed ones are not printed. */
export function ShowAll(): VNode {
  const t = useWords().t.mySummary;
  const [isOpen, setOpen] = useState(false);
  const show = (open: boolean): void => {
    document.querySelectorAll<HTMLDetailsElement>("main details").forEach((details) => (details.open = open));
    setOpen(open);
  };
  useEffect(() => {
    const open = (): void => show(true);
    addEventListener("beforeprint", open);
    return () => removeEventListener("beforeprint", open);
  }, []);
  return (
    <button type="button" class="quiet show-all" onClick={() => show(!isOpen)}>
      {isOpen ? t.hideAll : t.showAll}
    </button>
  );
}
